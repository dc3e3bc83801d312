import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun, VerdictFields } from "../../runner/judging/index.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { judge } from "../judged.ts";
import { quickCluster, quickPlatform, type DrawnFault, type DrawnLife } from "./life.ts";
import { fair, live, type Lived } from "./live.ts";
import { claims, verdictIsTrue } from "./verdict-is-true.ts";

const kinds = await loadKinds();

interface Judged {
  readonly lived: Lived;
  readonly run: JudgedRun;
  readonly fields: VerdictFields;
}

/** Runs a drill whose verdict has to be true. */
async function ran(faults: readonly DrawnFault[], more: Partial<DrawnLife> = {}): Promise<Judged> {
  const drill = {
    name: "truth",
    title: "A drill with a known course",
    why: "To compare its verdict with what happened.",
    probes: {
      members: { kind: "etcd-members", every: "1s", timeout: "1s" },
      requests: { kind: "http", url: "http://web.shop/", rate: "5/s", every: "1s", timeout: "2s" },
    },
    baseline: { for: "2s" },
    faults,
    slos: [
      { name: "every member is back", probe: "members", recoversWithin: "60s" },
      { name: "requests succeed", probe: "requests", longestOutage: "5s" },
    ],
    recovery: { timeout: "70s", stableFor: "2s" },
  };
  const platform = { ...quickPlatform, cluster: quickCluster };
  const lived = await live(
    { seed: 1, platform, drill, weather: fair, hasWatchdog: false, accidents: [], ...more },
    kinds,
  );
  const run = judge(parseJournal(lived.journal, "journal"));
  assert.deepEqual(verdictIsTrue(lived, run), []);
  return { lived, run, fields: run.verdict.fields! };
}

const powerOff = { id: "off", kind: "command", run: "power-off", for: "45s", select: { names: ["peer-1"] } };
const stop = { id: "stop", kind: "instance-stop", at: "3s", for: "5s", select: { names: ["peer-4"] } };

/** What the invariant says about the run if its verdict had these fields. */
const objections = ({ lived, run, fields }: Judged, forged: VerdictFields): string =>
  verdictIsTrue(lived, { ...run, verdict: { ...run.verdict, fields: { ...fields, ...forged } } }).join("\n");

describe("the verdict of a run that ended early", () => {
  it("has the time for which a fault was in force, if the next one fails", async () => {
    const { run, fields } = await ran([powerOff, stop], { weather: { ...fair, denied: "stop" } });
    assert.equal(run.verdict.exitCode, 5);
    assert.match(fields.fault![0]!, /peer-1 .*for 3(\.\d)? s, starting at/);
    assert.match(
      fields.fault![1]!,
      /^fault “stop” \(instance-stop\) could not be injected; it may have hit etcd member peer-4/,
    );
  });

  it("has that time after Ctrl-C", async () => {
    const { fields } = await ran([powerOff], { accidents: [{ what: "interrupted", atMs: 15_000 }] });
    assert.match(fields.fault![0]!, /peer-1 .*for 1[0-3] s, starting at/);
  });

  it("has no duration if it was killed, and doesn't claim to know whether the fault is in force", async () => {
    const { fields } = await ran([powerOff], { accidents: [{ what: "killed", withItsMachine: false, atMs: 15_000 }] });
    assert.match(fields.fault![0]!, / at [\d:]+ UTC; no undo was confirmed;/);
    assert.deepEqual(fields.recovery, ["not confirmed: the fault may still be in force"]);
  });
});

describe("the verdict of a power loss that was undone", () => {
  const power = { id: "power", kind: "zone-power-loss", for: "5s", select: { role: "etcd", zone: "any" } };
  const recoveryWith = async (sabotage: readonly string[]): Promise<string> =>
    (await ran([power], { platform: { ...quickPlatform, cluster: quickCluster, sabotage } })).fields.recovery!.join(
      "\n",
    );

  it("says that new machines replaced the lost ones only if they did", async () => {
    assert.match(await recoveryWith([]), /^3 new machines replaced peer-\d, peer-\d and peer-\d$/m);
    assert.doesNotMatch(await recoveryWith(["no-replacement"]), /new machines? replaced/);
  });
});

describe("the verdict of a fault on processes", () => {
  const follower = { select: { names: ["peer-1"] } };

  it("says that the pauses were short and repeated", async () => {
    const { verdict } = (await ran([{ id: "gc", kind: "process-pause", for: "6s", ...follower }])).run;
    assert.doesNotMatch(verdict.fields!.fault![0]!, /every/);
    const stutter = { id: "gc", kind: "process-pause", for: "6s", pause: "400ms", every: "1s", ...follower };
    assert.match((await ran([stutter])).fields.fault![0]!, /was paused \(for 400ms every 1s\) for/);
  });

  it("names each of them, and how many etcd members they are", async () => {
    const select = { names: ["peer-1", "peer-2", "peer-3", "peer-4"] };
    const { fields } = await ran([{ id: "hang", kind: "process-pause", for: "5s", select }]);
    assert.match(
      fields.fault![0]!,
      /^4 processes \(etcd on peer-1, .*, etcd on peer-4; 4 of 9 etcd members\) were paused/,
    );
  });

  it("says that a killed one was restarted", async () => {
    const { fields } = await ran([{ id: "crash", kind: "process-kill", ...follower }]);
    assert.ok(fields.recovery!.includes("etcd on peer-1 was restarted"), fields.recovery!.join("\n"));
  });
});

describe("the verdict of a run with a slow injection", () => {
  it("gives bounds for when the fault began and how long it lasted", async () => {
    const platform = { ...quickPlatform, cluster: quickCluster, lateEffects: { injectionsMs: [20_000] } };
    const { fields } = await ran([powerOff], { platform });
    assert.match(fields.fault![0]!, /for at least 45 s, starting between [\d:]+ and [\d:]+ UTC;/);
  });
});

describe("the comparison of a verdict with the simulation's truth", () => {
  let interrupted: Judged;
  let line: string;
  before(async () => {
    interrupted = await ran([powerOff], { accidents: [{ what: "interrupted", atMs: 15_000 }] });
    line = interrupted.fields.fault![0]!;
  });

  it("objects to a planned duration", () => {
    const fault = [line.replace(/for \d+ s/, "for 45 s")];
    assert.match(objections(interrupted, { fault }), /^duration: .* it lasted 1\d\.\d s \(powered off\)$/);
  });

  it("objects to a target that was not hit, and misses the one that was", () => {
    const said = objections(interrupted, { fault: [line.replace("peer-1", "peer-2")] });
    assert.match(said, /^targets: .* peer-2 was not hit\ntargets: .* leaves out peer-1$/);
  });

  it("objects if a fault that is still in force is passed over", async () => {
    const killed = await ran([powerOff], { accidents: [{ what: "killed", withItsMachine: false, atMs: 15_000 }] });
    assert.match(objections(killed, { recovery: ["unknown"] }), /^left in force: peer-1 is powered off/);
  });

  it("accepts a cause that did happen", async () => {
    const platform = { ...quickPlatform, cluster: quickCluster, sabotage: ["no-replacement"] };
    const { fields } = await ran([{ id: "f", kind: "instance-terminate", select: { names: ["peer-1"] } }], {
      platform,
    });
    assert.match(fields.cause!.join(), claims["refused launch"]![1]);
    assert.match(fields.recovery![0]!, /^not recovered/);
  });

  // A pod is killed, and everything is well long before the run ends.
  describe("objects to a false claim about", () => {
    let killed: Judged;
    before(async () => {
      const select = { namespace: "shop", owner: "deployment/web", pick: 1 };
      const { lived, ...rest } = await ran([{ id: "f", kind: "pod-kill", select }]);
      const promotions = [{ name: "worker-2", atMs: 0 }];
      const [first] = lived.requests;
      const requests = [{ ...first!, outcome: "refused" }, ...lived.requests.slice(1), { ...first!, fromMs: 60_000 }];
      killed = { ...rest, lived: { ...lived, tookMs: lived.tookMs + 60_000, promotions, requests } };
    });
    const lies: Record<keyof typeof claims, (fault: string) => string> = {
      targets: (fault) => fault.replace(/pod \S+/, "4 pods of web"),
      start: (fault) => fault.replace(/03:04:\d\d/, "03:03:00"),
      duration: (fault) => fault.replace(" at ", " for 30 s, starting at "),
      "early end": () => "pod web-abc-99 was frozen at 03:04:05 UTC; something else ended that within 1 s",
      "no undo": (fault) => `${fault}; this has not been undone`,
      "failed requests": () => "500 of 600 requests failed",
      recovered: () => "everything had recovered 20 ms after the fault",
      "not recovered": () => "not recovered when the run ended: requests were still failing",
      "served again": () => "users were served again for the last 10 min of the measurement",
      "until the undo": () => "requests were still failing when firedrill undid the fault",
      failover: () => "worker-2 became the primary after 50 s",
      "no failover": () => "nobody else was seen to take over from worker-1 as the primary",
      timeouts: () => "500 requests timed out",
      refusals: () => "500 connections were refused",
      resets: () => "500 requests lost their connection",
      statuses: () => "the server answered HTTP 503 to 500 requests",
      alarm: () => "etcd refused writes (alarm NOSPACE)",
      "no replacement": () => "no replacement for peer-1 was seen in EC2",
      "refused launch": () => "Auto Scaling could not launch a machine for peer-1",
      "no volume": () => "EC2 reports the volume of peer-1 as “available”, not attached",
      "kept pod": () => "pod web-abc-1 couldn't be deleted",
      "stalled recovery": () => "the recovery of web-abc-1 stalled between “gone” and “created”",
      budget: () => "disruption budget web refused the eviction of pod web-abc-1 for 5 s",
    };
    for (const [name, [field]] of Object.entries(claims))
      it(name, () => {
        const { lived, fields } = killed;
        const life = { ...lived.life, platform: quickPlatform };
        const said = objections(
          { ...killed, lived: { ...lived, life } },
          { [field]: [lies[name]!(fields.fault![0]!)] },
        );
        assert.match(said, new RegExp(`^${name}: `, "m"));
      });
  });
});
