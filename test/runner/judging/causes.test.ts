import assert from "node:assert/strict";
import type { Milestone } from "../../../runner/journal/entries.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, instance, JournalBuilder, timeline } from "../journal-builder.ts";
import { sampleTarget } from "../sample-platform.ts";
import { verdictText } from "../../verdict-text.ts";

type Told = [facet: Milestone["facet"], state: string, seen: number, detail?: Milestone["detail"]];

const capacity =
  "We currently do not have sufficient m4.large capacity in the Availability Zone you requested (eu-west-1b). Our system will be working on provisioning additional capacity. Launching EC2 instance failed.";
const noCapacity =
  "Auto Scaling could not launch a machine for peer-1: “We currently do not have sufficient m4.large capacity in the Availability Zone you requested (eu-west-1b)”";
const refused: Told = ["group", "activity: Failed", 900, { id: "a", group: instance(1).group!, message: capacity }];
const gone: Told[] = [
  ["member", "down", 100, { why: "no answer" }],
  ["instance", "terminated", 500, { id: instance(1).id }],
  ["volume", "available", 500, { id: "vol-1" }],
];
const replaced: Told = ["instance", "running", 2_000, { id: "i-new" }];
const attached: Told = ["volume", "attached", 2_500, { id: "vol-1", instance: "i-new" }];

interface Case {
  readonly targets?: readonly Target[];
  readonly told: readonly Told[];
  /** The probe that goes bad at the fault, and for how long. */
  readonly probe?: string;
  readonly badMs?: number;
  readonly why?: string;
  readonly undone?: boolean;
  readonly limit?: string;
}

const probes = {
  writes: { kind: "etcd-write", every: "100ms", timeout: "1s" },
  members: { kind: "etcd-members", every: "100ms", timeout: "1s" },
  groups: { kind: "asg-capacity", every: "100ms", timeout: "1s" },
  pods: { kind: "pods-ready", every: "100ms", timeout: "1s" },
  gone: { kind: "pods-gone", every: "100ms", timeout: "1s" },
};

/** Targets are hit at 0, and each gets the same history. */
function run({
  targets = [instance(1)],
  told,
  probe = "members",
  badMs = 20_000,
  why = "down",
  undone = false,
  limit = "5s",
}: Case): JudgedRun {
  const slo = probe === "writes" ? { longestOutage: limit } : { recoversWithin: limit };
  const journal = new JournalBuilder(
    drill({ probes, slos: [{ name: "all is back", probe, ...slo }], recovery: { timeout: "10m", stableFor: "2s" } }),
  );
  journal.fault(0, "it", targets, undone ? { some: "record" } : null);
  const every = { everyMs: 100 };
  journal.observe(probe, [
    ...answers(-5_800, 0, "g", every),
    ...answers(0, badMs, "b", { ...every, why }),
    ...answers(badMs, 20_000, "g", every),
  ]);
  for (const { name, kind, id } of targets) {
    for (const [facet, state, seen, detail] of told) {
      journal.milestone({
        facet,
        subject: name,
        state,
        detail: { ...(kind === "pod" ? { uid: id } : {}), ...detail },
        notYet: seen - 100,
        seen,
        source: "test",
      });
    }
  }
  if (undone) journal.undone(4_000, "it", "the network is back");
  return judge(journal.end(10, 20_000).entries);
}

function expectCause(expected: string | RegExp | undefined, one: Case): void {
  const { slos, verdict } = run(one);
  const { cause } = slos[0]!;
  if (expected instanceof RegExp) assert.match(String(cause), expected);
  else assert.equal(cause, expected);
  if (cause !== undefined)
    assert.ok(verdictText(verdict).toLowerCase().includes(cause.toLowerCase()), verdictText(verdict));
}

const noSpace = "etcdserver: mvcc: database space exceeded";
const cutOff = [7, 8].map((index): Target => ({ ...instance(index, "eu-west-1c"), survives: true }));
const pod = sampleTarget("pod", "web-1", { id: "u-1", namespace: "shop", workload: "deployment/web" });

describe("the cause of a broken SLO", () => {
  it("is a group's failed launch, in EC2's words, for the group and what would run on it", () => {
    expectCause(noCapacity, { told: [...gone, refused], probe: "groups" });
    expectCause(noCapacity, { told: [...gone, refused], probe: "members" });
  });

  it("is a failed launch even if a later one succeeded too late", () => {
    expectCause(noCapacity, {
      told: [...gone, refused, ["instance", "running", 7_000, { id: "i-new" }]],
      probe: "groups",
      badMs: 7_100,
    });
  });

  it("is never something that happened after the recovery", () => {
    expectCause(undefined, { told: [...gone, refused], probe: "members", badMs: 7_100 });
  });

  it("is not one member's problem if a majority suffices", () => {
    const { slos } = run({ told: [...gone, refused], probe: "writes" });
    assert.equal(slos[0]!.cause, noCapacity, "without a plan nobody knows the majority");
    const journal = new JournalBuilder(
      drill({ probes, slos: [{ name: "writes", probe: "writes", longestOutage: "5s" }] }),
    );
    const quorum = { voters: 9, down: 0, taken: 1, needed: 5, holds: true };
    journal.add(-20, "plan", {
      plan: { faults: [], blastRadius: { instances: 1, zonesLost: [], etcdMembersDown: 1 }, quorum, zones: {} },
    });
    journal.fault(0, "it", [instance(1)]).observe("writes", timeline(-5_800, "g", 0, "b", 20_000));
    for (const [facet, state, seen, detail] of [...gone, refused])
      journal.milestone({ facet, subject: "peer-1", state, detail: { ...detail }, notYet: 0, seen, source: "test" });
    assert.equal(judge(journal.end(10, 20_000).entries).slos[0]!.cause, undefined);
  });

  it("is a machine that never launched, or isn't running", () => {
    expectCause("no replacement for peer-1 was seen in EC2", { told: gone });
    expectCause("EC2 reports the replacement for peer-1 as “pending”", {
      told: [...gone, ["instance", "pending", 900, { id: "i-new" }]],
    });
  });

  it("is an unattached volume, except for the groups", () => {
    expectCause("EC2 reports the volume of peer-1 as “available”, not attached", { told: [...gone, replaced] });
    expectCause(undefined, { told: [...gone, replaced], probe: "groups" });
  });

  it("is a zone that is still cut off after the undo", () => {
    const told: Told[] = [["member", "down", 300, { why: "no answer" }]];
    expectCause("zone eu-west-1c is still cut off, although firedrill has removed its own change", {
      targets: cutOff,
      told,
      undone: true,
    });
    expectCause("peer-7 still does not answer firedrill's checks, although firedrill has removed its own change", {
      targets: cutOff.slice(0, 1),
      told,
      undone: true,
    });
  });

  it("is an etcd that doesn't start although it has all it needs", () => {
    expectCause("etcd does not come up on peer-1: connection refused", {
      told: [...gone, replaced, attached, ["member", "down", 3_000, { why: "connection refused" }]],
    });
  });

  it("is an etcd that rejects its disk, if it exited after each start", () => {
    const [starts, ends] = [
      (seen: number): Told => ["member", "starting", seen],
      (seen: number): Told => ["member", "down", seen, { why: "connection refused" }],
    ];
    const once: Told[] = [...gone, replaced, attached, starts(3_000), ends(3_200)];
    expectCause(/: connection refused$/, { told: once });
    expectCause("etcd does not come up on peer-1: it exits after every start", {
      told: [...once, starts(4_200), ends(4_400)],
    });
  });

  it("is etcd's alarm, even if writes were back in time", () => {
    const said = "etcd refused writes: “etcdserver: mvcc: database space exceeded” (alarm NOSPACE)";
    expectCause(said, { told: [], probe: "writes", why: noSpace });
    const { verdict, slos } = run({ told: [], probe: "writes", why: noSpace, badMs: 2_000 });
    assert.deepEqual([verdict.value, slos[0]!.cause], ["held", said]);
    assert.ok(verdictText(verdict).includes(said), verdictText(verdict));
  });

  it("is etcd's alarm in the headline, whatever the SLO asks for", () => {
    for (const slo of [
      { recoversWithin: "5s" },
      { availability: "80%" },
      { errorBudget: { slo: "80%", window: "1h", spend: "100%" } },
    ]) {
      const journal = new JournalBuilder(
        drill({ probes, slos: [{ name: "writes go on", probe: "writes", ...slo }] }),
      ).fault(0, "it", [instance(1)]);
      journal.observe("writes", [
        ...answers(-5_800, 0),
        ...answers(0, 2_000, "b", { why: noSpace }),
        ...answers(2_000, 20_000),
      ]);
      const { verdict } = judge(journal.end(10, 20_000).entries);
      assert.match(verdictText(verdict), /^Held: .*^Cause: etcd refused writes: .* \(alarm NOSPACE\)/ms);
    }
  });

  it("is the fault itself if that makes etcd refuse writes, and no surprise if they were back in time", () => {
    const causes = (badMs: number, limit: string): (string | undefined)[] => {
      const journal = new JournalBuilder(
        drill({ probes, slos: [{ name: "writes go on", probe: "writes", longestOutage: limit }] }),
      ).fault(0, "space", [{ ...instance(1), kind: "member", survives: true }], { some: "record" }, "etcd-space");
      journal.observe("writes", [
        ...answers(-5_800, 0),
        ...answers(0, badMs, "b", { why: noSpace }),
        ...answers(badMs, 20_000),
      ]);
      journal.undone(10_000, "space", "ended the alarm");
      return judge(journal.end(10, 20_000).entries).slos.map(({ cause }) => cause);
    };
    assert.deepEqual(causes(9_900, "15s"), [undefined]);
    assert.deepEqual(causes(9_900, "5s"), [
      "etcd refused writes: “etcdserver: mvcc: database space exceeded” (alarm NOSPACE, raised by fault space)",
    ]);
    assert.deepEqual(causes(15_000, "5s"), [
      "etcd refused writes: “etcdserver: mvcc: database space exceeded” (alarm NOSPACE)",
    ]);
  });

  it("is also given for a run that it aborted", () => {
    const journal = new JournalBuilder(
      drill({ probes, slos: [{ name: "writes go on", probe: "writes", longestOutage: "5s" }] }),
    ).fault(0, "it", [instance(1)]);
    journal.observe("writes", [...answers(-5_800, 0), ...answers(0, 20_000, "b", { why: noSpace })]);
    const told = judge(journal.end(10, 20_000, "aborted", "writes was bad for 20 s").entries).verdict;
    assert.match(
      verdictText(told),
      /^Broken: The run was aborted\..*SLO broken: .*^Recovery: not recovered.*^Cause: etcd refused writes: .* \(alarm NOSPACE\)/ms,
    );
  });

  it("is what keeps a pod from running, in Kubernetes's words", () => {
    const waits = (why: string): Case => ({
      targets: [pod],
      told: [
        ["pod", "created", 200],
        ["pod", "waiting", 400, { why }],
      ],
      probe: "pods",
    });
    expectCause(
      `Kubernetes (ImagePullBackOff on pod/web-1): “Back-off pulling image "shop/web:2"”`,
      waits('ImagePullBackOff: Back-off pulling image "shop/web:2"'),
    );
    expectCause(
      /^Kubernetes \(Unschedulable on pod\/web-1\): “0\/9 nodes are available: 9 Insufficient cpu/,
      waits("Unschedulable: 0/9 nodes are available: 9 Insufficient cpu. preemption: not helpful"),
    );
  });

  it("is the finalizer that keeps a pod, whatever other pods wait for", () => {
    const others = ["u-2", "u-3"].map((uid): Told => [
      "pod",
      "waiting",
      500,
      { uid, why: "Unschedulable: 0/9 nodes are available" },
    ]);
    const told = (workload: string): Told[] => [
      ["pod", "waiting", 400, { workload, why: "Finalizer: example.com/backup" }],
      ...others,
    ];
    const held = "pod web-1 couldn't be deleted, held by the finalizer example.com/backup";
    expectCause(held, { targets: [pod], told: told("deployment/web"), probe: "gone" });
    expectCause(held, { targets: [pod], told: told("statefulset/web"), probe: "pods" });
    // Today's journals have the facts beside the text.
    const facts = { workload: "deployment/web", why: "anything", reason: "Finalizer", finalizers: "a.io/x,b.io/y" };
    expectCause(/held by the finalizer a.io\/x, b.io\/y$/, {
      targets: [pod],
      told: [["pod", "waiting", 400, facts]],
      probe: "gone",
    });
    // A Deployment creates another pod anyway.
    expectCause(/^Kubernetes \(Unschedulable/, { targets: [pod], told: told("deployment/web"), probe: "pods" });
  });

  it("is how far the replacement got, if nothing explains why it is stuck", () => {
    const told: Told[] = [
      ["pod", "gone", 300],
      ["pod", "created", 400, { uid: "u-2", workload: "deployment/web", namespace: "shop" }],
    ];
    expectCause("Kubernetes did not schedule the replacement for web-1", {
      targets: [pod],
      told,
      probe: "pods",
    });
  });

  it("is the slowest step if everything came back too late", () => {
    const told: Told[] = [
      ...gone,
      ["instance", "running", 9_000, { id: "i-new" }],
      ["volume", "attached", 9_500, { id: "vol-1", instance: "i-new" }],
      ["member", "up", 10_000],
    ];
    expectCause("the replacement for peer-1 took 8.5 s to start", { told, badMs: 10_000 });
  });
});
