import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createMask, type PlannedFault } from "../../../runner/core/index.ts";
import { readEnvironment } from "../../../runner/environment/environment-file.ts";
import {
  drillFingerprint,
  fingerprint,
  isSameFault,
  seedOf,
  type Fingerprinted,
} from "../../../runner/planning/approval.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { faultOn, machinesOf, planOf } from "./sample-plan.ts";
import { scratchFolder } from "../scratch.ts";

const targets = machinesOf(samplePlatform(), 1, 2);
const fault = faultOn(targets, { kind: "instance-stop", undo: { ids: ["a", "b"], was: { x: 1, y: 2 } } });
const plan = planOf(fault);
const base: Fingerprinted = {
  scenario: sampleScenario(),
  environment: sampleEnvironment(),
  identity: { accountId: "123456789012", etcdClusterId: "cafe" },
  plan,
  seed: 7,
};
const withEnvironment = (change: Record<string, unknown>): Fingerprinted => ({
  ...base,
  environment: sampleEnvironment(change),
});
const withFault = (change: Partial<PlannedFault>): Fingerprinted => ({
  ...base,
  plan: { ...plan, faults: [{ ...fault, ...change }] },
});

describe("the hash of a plan", () => {
  it("is its seed and a full SHA-256", () => {
    assert.match(fingerprint(base), /^7-[0-9a-f]{64}$/);
    assert.equal(seedOf(fingerprint(base)), 7);
    const sha256 = "0123456789abcdef".repeat(4);
    const others = ["", "7", "7-", "7-0123456789abcdef", `7-${sha256.toUpperCase()}`];
    for (const text of [...others, ...["x", "4294967296", "-1"].map((seed) => `${seed}-${sha256}`)])
      assert.equal(seedOf(text), undefined, text);
  });

  const same: [string, Fingerprinted][] = [
    ["targets come in another order", withFault({ targets: targets.toReversed() })],
    [
      "a target has become the leader of something",
      withFault({ targets: targets.map((target) => ({ ...target, etcdMember: "beef" })) }),
    ],
    ["keys stand in another order", withFault({ undo: { was: { y: 2, x: 1 }, ids: ["a", "b"] } })],
    [
      "the drill is told in other words",
      { ...base, scenario: sampleScenario({ title: "Another title", why: "Because." }) },
    ],
    [
      "somebody else logs in, and tells others",
      withEnvironment({
        aws: { ...base.environment.aws, profile: "second" },
        etcd: { ...base.environment.etcd, username: "second" },
        signingKey: "key",
        reportUrl: "https://reports.example.com",
      }),
    ],
  ];
  for (const [name, other] of same) it(`stays when ${name}`, () => assert.equal(fingerprint(other), fingerprint(base)));

  const different: [string, Fingerprinted][] = [
    ["a target is another", withFault({ targets: [targets[0]!, { ...targets[1]!, id: "i-999" }] })],
    ["a target is missing", withFault({ targets: targets.slice(1) })],
    ["what is to be put back is another", withFault({ undo: { ids: ["a", "b"], was: { x: 1, y: 3 } } })],
    ["it is done in another way", withFault({ kind: "instance-terminate" })],
    ["it is done with other settings", withFault({ settings: { signal: "STOP" } })],
    ["the seed is another", { ...base, seed: 8 }],
    ["the drill asks for other limits", { ...base, scenario: sampleScenario({ limits: { quorumLoss: "expected" } }) }],
    ["the drill waits longer", { ...base, scenario: sampleScenario({ recovery: { timeout: 1, stableFor: 1 } }) }],
    ["it is another account", { ...base, identity: { accountId: "999999999999", etcdClusterId: "cafe" } }],
    ["it is another environment", withEnvironment({ name: "production" })],
    ["machines are reached in another way", withEnvironment({ reach: { local: {} } })],
    ["a machine has another address", withEnvironment({ machines: [{ name: "m-1", address: "10.0.0.9" }] })],
    ["a role means others", withEnvironment({ roles: { etcd: { role: "*" } } })],
    ["the environment allows more", withEnvironment({ limits: { instances: 99 } })],
    [
      "the watchdog has another image",
      withEnvironment({ watchdog: { job: { namespace: "n", image: "other", serviceAccount: "s" } } }),
    ],
  ];
  for (const [name, other] of different)
    it(`changes when ${name}`, () => assert.notEqual(fingerprint(other), fingerprint(base)));

  it("changes with a command and its script, and is the same in every checkout", async () => {
    const hashes = async (change: object = {}, script = "true"): Promise<string[]> => {
      const file = join(scratchFolder(), "staging.yaml");
      writeFileSync(join(file, "../flip.sh"), script);
      writeFileSync(join(file, "../flipped"), file);
      writeFileSync(
        file,
        JSON.stringify({ name: "staging", commands: { flip: { run: ["./flip.sh", "flipped"], ...change } } }),
      );
      const environment = await readEnvironment(file, { variables: {}, mask: createMask() });
      return [fingerprint({ ...base, environment }), drillFingerprint(base.scenario, environment)];
    };
    const usual = await hashes();
    assert.deepEqual(await hashes(), usual);
    const others = [
      hashes({ run: ["./flip.sh", "all"] }),
      hashes({ inForce: ["true"] }),
      hashes({ undo: ["true"] }),
      hashes({ folder: ".." }),
      hashes({}, "false"),
    ];
    for (const other of await Promise.all(others))
      assert.deepEqual(
        other.filter((hash) => usual.includes(hash)),
        [],
      );
  });

  it("of one fault shows whether that has changed", () => {
    assert.ok(isSameFault(fault, { ...fault, says: "in other words" }));
    assert.ok(!isSameFault(fault, { ...fault, targets: [] }));
  });
});
