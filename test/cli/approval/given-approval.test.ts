import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import { approvalText } from "../../../cli/approval/approval-file.ts";
import { ofOtherSigners } from "../../../cli/approve/approve.ts";
import { givenApproval } from "../../../cli/approval/given-approval.ts";
import { signWithSsh } from "../../../runner/core/ssh-signature.ts";
import { userAtHost, userMarker, whoRuns } from "../../../cli/who-runs.ts";
import type { Environment } from "../../../runner/environment/environment.ts";
import { drillFingerprint, whyNotApproved } from "../../../runner/planning/approval.ts";
import { sampleEnvironment } from "../../runner/sample-platform.ts";
import { sampleScenario } from "../../runner/sample-scenario.ts";
import { tempFolder, put, setVariable } from "../../scratch.ts";
import { allowSigners, makeKey, type SshKey } from "./ssh-keys.ts";

const plan = `7-${"0123456789abcdef".repeat(4)}`;
/** It differs only after the first 64 bits. */
const otherPlan = `${plan.slice(0, -1)}0`;
const at = "2026-12-01T09:00:00.000Z";
const words = { approves: `plan ${plan}`, drill: "quick", environment: "staging", by: "second@ops-2", at };
const hourMs = 3_600_000;
const scenario = sampleScenario();

describe("an approval @linux", () => {
  let folder: string;
  let second: SshKey;
  let signers: string;

  beforeEach(() => {
    folder = tempFolder();
    // These decide which keys count as the user's own.
    setVariable("HOME", join(folder, "home"));
    setVariable("SSH_AUTH_SOCK", undefined);
    second = makeKey(join(folder, "elsewhere"), "second");
    signers = allowSigners(join(folder, "signers"), `second@example.com namespaces="firedrill" ${second.publicKey}`);
  });

  const write = (text: string): string => put(folder, "given.approval", text);
  const signed = async (key = second, said: object = {}, options = {}): Promise<string> => {
    const text = approvalText({ ...words, ...said });
    return text + (await signWithSsh(text, key.file, options));
  };
  const unsigned = { signatures: 0 };
  const forApprovals = { namespace: "firedrill-approval" };
  const given = (text: string, environment: Environment) =>
    givenApproval({ plan, approval: write(text), out: folder }, environment, scenario);
  /** The guard's refusals, this many hours after the approval. */
  const refusalsIn = async (environment: Environment, text: string, hours = 1): Promise<string> => {
    const [approval, nowMs] = [await given(text, environment), Date.parse(at) + hours * hourMs];
    return whyNotApproved({ scenario, environment, planHash: plan, approval, nowMs }).join("\n");
  };
  const refusals = (text: string, requireApproval: unknown, hours?: number): Promise<string> =>
    refusalsIn(sampleEnvironment({ requireApproval }), text, hours);

  it("is accepted from another person, and verified when an allowed key signed it", async () => {
    assert.equal(await refusals(approvalText(words), unsigned), "");
    assert.equal(await refusals(await signed(), { signers }), "");
    const approval = await given(await signed(), sampleEnvironment({ requireApproval: { signers } }));
    assert.deepEqual([approval?.by, approval?.verified, approval?.at], ["second@example.com", true, at]);
    assert.match(approval?.key ?? "", /^SHA256:/);
  });

  it("doesn't count where no signers are named, even if it is signed, and the refusal has the line to add", async () => {
    assert.match(
      await refusals(approvalText(words), true),
      /forge one; .* "requireApproval: \{ signers: approvers \}"/,
    );
    assert.match(
      await refusals(await signed(), { validHours: 2 }),
      /add under requireApproval .* "signers: approvers"/,
    );
  });

  it("is accepted with Windows line endings, as email leaves them", async () => {
    assert.equal(await refusals((await signed()).replaceAll("\n", "\r\n"), { signers }), "");
  });

  it("is found next to the runs, under its plan's name", async () => {
    put(folder, `${plan}.approval`, approvalText(words));
    const found = async (requireApproval?: unknown) =>
      (await givenApproval({ plan, out: folder }, sampleEnvironment({ requireApproval }), scenario))?.by;
    assert.deepEqual(
      [await found(true), await found(), await found({ folder: join(folder, "elsewhere") })],
      [words.by, undefined, undefined],
    );
  });

  describe("of the drill", () => {
    const ofDrill = (environment: Environment, changes = {}): string =>
      `drill ${drillFingerprint({ ...scenario, ...changes }, environment)}`;
    const days = { ...unsigned, drillDays: 30 };

    it("covers every plan of the drill for as many days as the environment allows", async () => {
      const text = approvalText({ ...words, approves: ofDrill(sampleEnvironment()) });
      assert.equal(await refusals(text, days, 29 * 24), "");
      assert.match(await refusals(text, days, 31 * 24), /is only valid for 30 days/);
      assert.match(
        await refusals(text, unsigned),
        /is for the whole drill, but environment staging only accepts approvals of plans \(requireApproval\.drillDays\)/,
      );
    });

    it("is found in the approvals folder, without a plan", async () => {
      const environment = sampleEnvironment({ requireApproval: { ...days, folder } });
      const approves = ofDrill(environment);
      put(folder, `${approves.slice("drill ".length)}.approval`, approvalText({ ...words, approves }));
      assert.equal((await givenApproval({ out: "elsewhere" }, environment, scenario))?.by, words.by);
    });

    it("survives a new description, but not another fault, limit or environment", async () => {
      const environment = sampleEnvironment();
      const hash = ofDrill(environment);
      assert.equal(ofDrill(environment, { title: "Another", why: "another" }), hash);
      assert.notEqual(ofDrill(environment, { limits: { ...scenario.limits, instances: 99 } }), hash);
      assert.notEqual(ofDrill(sampleEnvironment({ name: "production" })), hash);
      assert.match(
        await refusals(approvalText({ ...words, approves: ofDrill(environment, { faults: [] }) }), days),
        /^the approval by second@ops-2 is for \S+, but this is plan /,
      );
    });
  });

  const refused: [what: string, text: () => Promise<string>, rule: () => unknown, says: RegExp, hours?: number][] = [
    [
      "without a required signature",
      async () => approvalText(words),
      () => ({ signers }),
      /^the approval by second@ops-2 is not signed, but environment staging requires a signature/,
    ],
    [
      "that was changed after it was signed",
      async () => (await signed()).replace("staging", "production"),
      () => ({ signers }),
      /can't be trusted: its signature does not match its text/,
    ],
    [
      "by a key that is not allowed",
      async () => signed(makeKey(join(folder, "elsewhere"), "third")),
      () => ({ signers }),
      /can't be trusted: .*signers doesn't allow key SHA256:/,
    ],
    [
      "by a key that is allowed for git alone",
      async () => signed(),
      () => ({ signers: allowSigners(join(folder, "git"), `second@example.com namespaces="git" ${second.publicKey}`) }),
      /can't be trusted: .*git doesn't allow key SHA256:/,
    ],
    [
      "by an expired key",
      async () => signed(),
      () => ({
        signers: allowSigners(join(folder, "old"), `second@example.com valid-before="20200101" ${second.publicKey}`),
      }),
      /can't be trusted: .*old doesn't allow key SHA256:/,
    ],
    [
      "by the user who runs the drill",
      async () => approvalText({ ...words, by: userAtHost() }),
      () => unsigned,
      /^whoever runs a drill can't approve it, and .* has approved it/,
    ],
    [
      "of another plan",
      async () => approvalText({ ...words, approves: `plan ${otherPlan}` }),
      () => unsigned,
      /^the approval by second@ops-2 is for 7-\w+e0, but this is plan 7-\w+ef/,
    ],
    ["that is older than a day", async () => approvalText(words), () => unsigned, /is only valid for 24 h/, 24.1],
    [
      "that is older than the environment allows",
      async () => approvalText(words),
      () => ({ ...unsigned, validHours: 2 }),
      /is only valid for 2 h/,
      2.1,
    ],
    ["dated in the future", async () => approvalText(words), () => unsigned, /is in the future: the clock of one/, -1],
  ];
  for (const [what, text, rule, says, hours] of refused) {
    it(`is refused: one ${what}`, async () => assert.match(await refusals(await text(), rule(), hours), says));
  }

  it("is refused when signed with one of the runner's own keys, even if only its private half is there", async () => {
    const own = makeKey(join(folder, "home/.ssh"), "id_ed25519");
    allowSigners(signers, `both@example.com ${own.publicKey}`);
    assert.match(
      await refusals(await signed(own), { signers }),
      /^whoever runs a drill can't approve it, and the key that approved it, SHA256:\S+, is one of yours/,
    );
    rmSync(`${own.file}.pub`);
    assert.match(await refusals(await signed(own), { signers }), /is one of yours/);
  });

  describe("where journals are signed", () => {
    const said = (text: string, signingKey: string): Promise<string> =>
      refusalsIn(sampleEnvironment({ requireApproval: { signers }, signingKey }), text);

    it("is never accepted from the journal's signing key, even if the signers file allows it", async () => {
      allowSigners(signers, `drills@example.com ${second.publicKey}`);
      assert.match(
        await said(await signed(second, {}, forApprovals), second.file),
        /^whoever runs a drill can't approve it, .* signs this environment's journals$/,
      );
    });

    it("needs a key that may approve, not one that may only sign journals", async () => {
      const { file: own } = makeKey(join(folder, "elsewhere"), "journals");
      assert.match(await said(await signed(), own), /it is signed for journals/);
      const signature = await signed(second, {}, forApprovals);
      assert.match(await said(signature, own), /an approver's line there has namespaces="firedrill-approval"$/);
      allowSigners(signers, `second@example.com namespaces="firedrill-approval" ${second.publicKey}`);
      assert.equal(await said(signature, own), "");
    });
  });

  describe("in a protected environment with signers", () => {
    let keys: Record<"first" | "spare" | "second" | "journals" | "stranger", SshKey>;
    beforeEach(() => {
      const elsewhere = (name: string): SshKey => makeKey(join(folder, "elsewhere"), name);
      keys = {
        first: makeKey(join(folder, "home/.ssh"), "id_ed25519"),
        spare: elsewhere("spare"),
        second,
        journals: elsewhere("journals"),
        stranger: elsewhere("stranger"),
      };
      const names = { first: "first", spare: "second", second: "second", journals: "drills" };
      allowSigners(
        signers,
        ...Object.entries(names).map(
          ([key, name]) =>
            `${name}@example.com namespaces="firedrill-approval" ${keys[key as keyof typeof names].publicKey}`,
        ),
      );
    });
    const guarded = (rule: object = {}): Environment =>
      sampleEnvironment({ protected: true, signingKey: keys.journals.file, requireApproval: { signers, ...rule } });
    const by = (name: keyof typeof keys, said = {}): Promise<string> => signed(keys[name], said, forApprovals);
    const said = async (texts: readonly Promise<string>[], environment = guarded()): Promise<string> =>
      refusalsIn(environment, (await Promise.all(texts)).join(""));

    it("refuses an approver's own run from a machine without their key, and names the missing line", async () => {
      assert.match(
        await said([by("second")]),
        /^only second@example\.com has signed plan \S+, and environment staging requires two signers.*set requireApproval\.signatures: 1\)$/,
      );
      assert.equal(await said([by("second")], guarded({ signatures: 1 })), "");
    });

    it("needs two signers, one of whom may be the runner, and records both", async () => {
      assert.match(await said([by("first")]), /^only first@example\.com has signed/);
      assert.equal(
        await said([by("first", { by: userAtHost() }), by("stranger"), by("second", { by: userAtHost() })]),
        "",
      );
      const approval = await givenApproval(
        { plan, approval: join(folder, "given.approval"), out: folder },
        guarded(),
        scenario,
      );
      assert.deepEqual([approval?.by, approval?.cosigner?.by], ["second@example.com", "first@example.com"]);
    });

    const others: [what: string, text: () => Promise<string>, says: RegExp][] = [
      ["the same key again", () => by("second", { by: "other@ops-3" }), /^only second@example\.com has signed/],
      ["another key of the same person", () => by("spare"), /^only second@example\.com has signed/],
      ["the key that signs journals", () => by("journals"), /signs this environment's journals/],
      ["a key that isn't listed", () => by("stranger"), /can't be trusted/],
      ["an unsigned approval", async () => approvalText(words), /is not signed/],
      ["a signature of another plan", () => by("first", { approves: `plan ${otherPlan}` }), /is for 7-\w+e0/],
      ["an expired approval", () => by("first", { at: "2026-11-01T09:00:00.000Z" }), /valid for 24 h/],
    ];
    for (const [what, text, says] of others)
      it(`doesn't count as the other signer: ${what}`, async () =>
        assert.match(await said([by("second"), text()]), says));

    it("keeps the other signer's approval when one is added, and replaces one's own", async () => {
      const [kept, text] = [await by("first"), approvalText(words)];
      const file = write(kept + (await by("spare")) + (await by("stranger")));
      const adding = async (key: SshKey): Promise<string[]> =>
        ofOtherSigners(
          file,
          { hash: plan, text, signature: await signWithSsh(text, key.file, forApprovals) },
          guarded(),
        );
      assert.deepEqual(await adding(second), [kept]);
      await assert.rejects(adding(keys.stranger), /this approval would not count/);
    });

    it("can't be required without a list of signers", () => {
      assert.throws(() => sampleEnvironment({ requireApproval: { signatures: 2 } }), /needs requireApproval\.signers/);
    });
  });

  it("is recognized as the runner's own, whatever name a variable gives", async () => {
    const text = approvalText({ ...words, by: userAtHost() });
    setVariable(userMarker, "somebody-else");
    assert.match(await refusals(text, unsigned), /^whoever runs a drill can't approve it/);
    assert.equal(whoRuns(sampleEnvironment(), process.env).user, userInfo().username);
  });

  it("is bad input when the file is something else, or no plan is named", async () => {
    const environment = sampleEnvironment({ requireApproval: true });
    for (const text of [
      "",
      "approves: x",
      `${approvalText(words)}by: somebody\n`,
      readFileSync(`${second.file}.pub`, "utf8"),
    ]) {
      await assert.rejects(given(text, environment), /is not an approval; give the file that firedrill approve wrote/);
    }
    const shortened = approvalText({ ...words, approves: `plan ${plan.slice(0, 18)}` });
    await assert.rejects(given(shortened, environment), /covers only a shortened hash, .*; approve it again/);
    await assert.rejects(
      givenApproval({ approval: write(approvalText(words)), out: folder }, environment, scenario),
      /approves one plan; add --plan 7-0123456789abcdef/,
    );
    await assert.rejects(
      givenApproval({ plan, approval: join(folder, "nothing"), out: folder }, environment, scenario),
      /nothing can't be read: ENOENT/,
    );
  });
});
