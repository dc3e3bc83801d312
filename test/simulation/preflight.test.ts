import assert from "node:assert/strict";
import { z } from "zod";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { defineProbe, loadKinds } from "../../runner/kinds/index.ts";
import { judge } from "../judged.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { verdictText } from "../verdict-text.ts";
import { quickCluster, quickPlatform, type DrawnLife } from "./life.ts";
import { fair, live } from "./live.ts";
import { Scene } from "./scene.ts";
import { addTargetGroup } from "./target-groups.ts";

const { faults: faultKinds } = await loadKinds();
const unrelated = defineProbe({
  summary: "is good whatever happens",
  example: {},
  schema: z.strictObject({}),
  defaults: { everyMs: 2_000, timeoutMs: 1_000 },
  open: async (_spec, { name }) => ({
    streams: [{ name, check: async () => ({ value: "good" }) }],
    close: async () => {},
  }),
});

interface Situation {
  readonly faults: readonly object[];
  readonly hasCluster?: boolean;
  readonly denied?: string;
  before?(aws: FakeAws, scene: Scene): unknown;
}

async function run({ faults, hasCluster, denied, before }: Situation) {
  const fleet = { role: "worker", keptBy: "group", spansZones: {} } as const;
  const life = {
    seed: 1,
    weather: { ...fair, denied },
    hasWatchdog: false,
    accidents: [],
    platform: { ...quickPlatform, membersByZone: [1, 1, 1], ...(hasCluster ? { cluster: quickCluster } : { fleet }) },
    drill: {
      name: "several",
      title: "Several faults",
      why: "One may be in the way of another.",
      probes: { unrelated: { kind: "unrelated" } },
      baseline: { for: "2s" },
      faults,
      slos: [{ name: "nothing else suffers", probe: "unrelated", always: true }],
      limits: { quorumLoss: "expected", bystanders: ["etcd", "worker"], podsOfWorkload: "all" },
      recovery: { timeout: "5m", stableFor: "2s", undoTimeout: "4m" },
    },
  } as DrawnLife;
  const scene = new Scene(life);
  const { aws } = scene.platform;
  before?.(aws, scene);
  let suspended: readonly string[] = [];
  scene.onRunEnded = () => (suspended = aws.groups.get("worker")!.suspended);
  const { ending, journal, story } = await live(life, { faults: faultKinds, probes: { unrelated } }, scene);
  const verdict = ending.how === "ended" ? judge(parseJournal(journal, "journal")).verdict : undefined;
  return {
    exitCode: verdict?.exitCode ?? (ending.how === "refused" ? 3 : undefined),
    said: verdict ? verdictText(verdict) : JSON.stringify(ending),
    journal,
    suspended,
    // Trying an undo changes nothing.
    changes: aws.changes.filter((change) => !/^(ResumeProcesses|UpdateAutoScalingGroup)/.test(change)),
    /** When the story last tells of it, in seconds. */
    lastAt: (what: RegExp) => Number.parseFloat(story.findLast((line) => what.test(line)) ?? ""),
  };
}

const worker = { names: ["i-w1"] };
const pods = { owner: "deployment/web" };
const stop = { id: "stop", kind: "instance-stop", for: "30s", select: worker };
const suspend = { id: "suspend", kind: "asg-suspend", for: "10s", select: { names: ["worker"] } };
const keep = { ...suspend, id: "keep", processes: ["HealthCheck", "ReplaceUnhealthy"] };

describe("a drill whose last fault can't work", () => {
  const first = { id: "first", kind: "instance-terminate", select: { names: ["i-3"] } };
  const twice = (fault: object, other: object = {}) => [
    { ...fault, id: "one", for: "30s" },
    { ...fault, ...other, id: "two", at: "10s", for: "30s", overlaps: true },
  ];
  const rows: readonly [when: string, situation: Situation, why: RegExp][] = [
    ["its undo is denied", { faults: [suspend], denied: "resume" }, /its undo needs autoscaling:ResumeProcesses/],
    [
      "its undo may not read the group's health checks",
      {
        faults: [keep, stop],
        denied: "targets",
        before: ({ groups }) => Object.assign(groups.get("worker")!, { healthCheckedBy: ["arn:web"] }),
      },
      /couldn't tell when the machines of group worker are healthy again/,
    ],
    [
      "it protects a group behind a Classic Load Balancer",
      {
        faults: [keep, stop],
        before: ({ groups }) => Object.assign(groups.get("worker")!, { otherHealthCheck: "a Classic Load Balancer" }),
      },
      /doesn't read the health checks of a Classic Load Balancer/,
    ],
    [
      "an admission policy rejects it",
      {
        faults: [{ id: "kill", kind: "pod-kill", at: "10s", select: { ...pods, pick: 1 } }],
        hasCluster: true,
        before: ({ kubernetes }) => (kubernetes.admits = () => false),
      },
      /fault kill: it would be rejected/,
    ],
    ["another has its group", { faults: twice(suspend, { processes: ["Terminate"] }) }, /one changes worker at the/],
    ["another has its instance", { faults: twice(stop) }, /fault two: fault one changes worker-1 at the same time/],
    [
      "another has its subnet",
      { faults: twice({ kind: "zone-partition", select: { role: "worker", zone: "eu-west-1a" } }) },
      /fault one changes subnet-a at the same time/,
    ],
    [
      "another kind has its pod",
      {
        faults: twice({ kind: "container-signal", select: { ...pods, pick: "all" } }, { kind: "network-deny" }),
        hasCluster: true,
      },
      /fault two: fault one changes \S+ at the same time/,
    ],
  ];
  for (const [when, situation, why] of rows)
    it(`is refused before its first if ${when}`, async () => {
      const { exitCode, said, changes } = await run({ ...situation, faults: [first, ...situation.faults] });
      assert.match(said, why);
      assert.deepEqual([exitCode, changes], [3, []]);
    });
});

describe("a sound drill with several faults", () => {
  const isolate = { id: "isolate", kind: "instance-isolate", for: "30s", select: worker };
  const rows: readonly [what: string, faults: readonly object[]][] = [
    ["on one group, one right after the other", [suspend, { ...suspend, id: "again", at: "10s" }]],
    ["on different instances at once", [stop, { ...stop, id: "too", select: { names: ["i-w3"] } }]],
    ["that change different things of one instance", [isolate, { ...stop, at: "10s", overlaps: true }]],
  ];
  for (const [what, faults] of rows)
    it(`has all injected ${what}`, async () => {
      const { journal, said } = await run({ faults });
      assert.equal(journal.match(/"type":"fault\.injected"/g)?.length, faults.length, said);
    });
});

describe("a group that asg-suspend keeps from replacing its machines", () => {
  const resumed = /ResumeProcesses worker/;
  const failing =
    (id: string, forMs: number, noticedMs = 30_000): Situation["before"] =>
    ({ groups, targetGroups }, scene) => {
      const fromMs = scene.clock.now() + 10_000;
      addTargetGroup(scene, (one) => one.id !== id || scene.clock.now() < fromMs || scene.clock.now() > fromMs + forMs);
      Object.assign(targetGroups[0]!, { noticedMs });
      Object.assign(groups.get("worker")!, { healthCheckedBy: [targetGroups[0]!.arn] });
    };

  it("stays suspended beyond `for` while a member is stopped, which then comes back itself", async () => {
    const { exitCode, said, journal, lastAt } = await run({ faults: [keep, stop] });
    assert.equal(exitCode, 0, said);
    assert.match(journal, /"protecting"/);
    assert.doesNotMatch(journal, /treats a stopped instance as dead/);
    assert.ok(lastAt(resumed) > lastAt(/StartInstances i-w1/));
    assert.ok(Number.isNaN(lastAt(/terminates it/)));
  });

  it("is resumed on time if the other fault hits no member", async () => {
    const { lastAt } = await run({ faults: [keep, { ...stop, select: { names: ["i-3"] } }] });
    assert.ok(lastAt(resumed) < 20);
  });

  const pause = { id: "pause", kind: "process-pause", for: "60s", process: { port: 8080 }, select: worker };
  const reboot = { id: "reboot", kind: "instance-reboot", select: worker };
  const rows: readonly [what: string, situation: Situation, untilS: number][] = [
    ["a process on a member is paused", { faults: [keep, pause] }, 60],
    ["a member that wasn't hit fails its load balancer", { faults: [keep], before: failing("i-w2", 90_000) }, 100],
    [
      "its load balancer may not have noticed a reboot",
      { faults: [keep, reboot], before: failing("none", 0, 150_000) },
      150,
    ],
  ];
  for (const [what, situation, untilS] of rows)
    it(`stays suspended while ${what}`, async () => {
      const { lastAt, suspended, said } = await run(situation);
      assert.ok(lastAt(resumed) > untilS && lastAt(resumed) < untilS + 20, `${lastAt(resumed)} s: ${said}`);
      assert.deepEqual(suspended, []);
    });

  it("stays suspended, with exit code 6 and the cause, if a member doesn't recover in time", async () => {
    const { exitCode, said, suspended } = await run({ faults: [keep, stop], before: failing("i-w1", 400_000) });
    assert.match(said, /worker-1 \(i-w1\) is unhealthy in target group web/);
    assert.deepEqual([exitCode, suspended], [6, keep.processes]);
  });
});
