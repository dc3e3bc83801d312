import type { Target } from "../../runner/core/shapes.ts";
import type { Ending, Entry, Outcome, RawObservation } from "../../runner/journal/index.ts";
import { answers, drill, instance, JournalBuilder } from "../runner/journal-builder.ts";

const fine = answers(-5_000, 10_000);
const downFor = (ms: number): RawObservation[] => [
  ...answers(-5_000, 0),
  ...answers(0, ms, "b"),
  ...answers(ms, 10_000),
];
const pod: Target = {
  kind: "pod",
  name: "web-86d77fdf8f-hmppf",
  id: "uid-1",
  zone: "eu-west-1a",
  roles: [],
  namespace: "shop",
  workload: "deployment/web",
};

/** One etcd member is terminated, and the probe `writes` sees this. */
function memberLost(writes: readonly RawObservation[], slo: object = { longestOutage: "5s" }): JournalBuilder {
  return new JournalBuilder(drill({ slos: [{ name: "writes go on", probe: "writes", ...slo }] }))
    .fault(0, "zone", [instance(3)])
    .observe("writes", writes);
}

function cutOff(): JournalBuilder {
  return new JournalBuilder()
    .fault(0, "zone", [{ ...instance(3), survives: true }], {}, "zone-partition")
    .observe("writes", fine);
}

function undone(journal: JournalBuilder, more: object = {}): JournalBuilder {
  return journal.add(5_000, "fault.undone", { fault: "zone", verified: true, said: "restored", ...more });
}

function ended(journal: JournalBuilder, outcome?: Outcome, reason?: string, missing?: string[]): Entry[] {
  return journal.end(1_000, 10_000, outcome, reason, missing).entries;
}

function endedFor(journal: JournalBuilder, outcome: Outcome, because: Ending): Entry[] {
  return ended(journal, outcome).map((entry) => (entry.type === "run.ended" ? { ...entry, because } : entry));
}

const refused = { stream: "writes", kind: "etcd-write", value: "bad", why: "connection refused" } as const;

function noBaselineWhileStalled(writes: readonly RawObservation[], troubles: (typeof refused)[]): Entry[] {
  return endedFor(new JournalBuilder().observe("writes", writes), "no-baseline", {
    code: "no-baseline",
    forMs: 5_000,
    withinMs: 60_000,
    troubles,
    stalled: { forMs: 40_000, ofMs: 60_000 },
  });
}

function podKilled(): Entry[] {
  const probes = {
    served: { kind: "http", every: "20ms", timeout: "1s" },
    workload: { kind: "workload-available", every: "20ms", timeout: "1s" },
  };
  const slos = [
    { name: "customers are served", probe: "served", always: true },
    { name: "all replicas are available", probe: "workload", recoversWithin: "1m" },
  ];
  const journal = new JournalBuilder(drill({ probes, slos })).add(-5_000, "asked", {
    probe: "workload",
    workloads: [{ namespace: "shop", workload: "deployment/web", pods: 6, way: "direct" }],
  });
  journal.fault(0, "zone", [pod], null, "pod-kill").observe("served", fine).observe("workload", downFor(2_200));
  for (const [state, seen] of [
    ["created", 100],
    ["ready", 2_270],
  ] as const) {
    journal.milestone({
      facet: "pod",
      subject: "web-86d77fdf8f-x2k9q",
      state,
      detail: { uid: "uid-2", namespace: "shop", workload: "deployment/web" },
      notYet: seen - 80,
      seen,
      source: "kubernetes",
    });
  }
  return ended(journal);
}

function membersStayDown(): Entry[] {
  const journal = new JournalBuilder(
    drill({
      probes: { members: { kind: "etcd-members", every: "1s", timeout: "1s" } },
      slos: [{ name: "every member is back", probe: "members", recoversWithin: "2m" }],
    }),
  ).fault(
    0,
    "zone",
    [4, 7, 8, 9].map((index) => instance(index)),
  );
  journal.observe("members", [
    ...answers(-5_000, 0, "g", { everyMs: 1_000 }),
    ...answers(0, 186_000, "b", { everyMs: 1_000 }),
  ]);
  for (let index = 1; index <= 9; index += 1)
    journal.milestone({
      facet: "member",
      subject: `peer-${index}`,
      state: "up",
      notYet: null,
      seen: -4_000,
      source: "etcd",
    });
  for (const index of [4, 7, 8, 9]) {
    journal.milestone({
      facet: "member",
      subject: `peer-${index}`,
      state: "down",
      notYet: 0,
      seen: 500,
      source: "etcd",
    });
    journal.milestone({
      facet: "instance",
      subject: `peer-${index}`,
      state: "terminated",
      detail: { id: instance(index).id },
      notYet: 0,
      seen: 900,
      source: "ec2",
    });
  }
  return journal.end(1_000, 186_000).entries;
}

/** A small journal for each way in which a verdict can come about. */
export const verdictJournals = {
  "held: nobody noticed": podKilled(),
  "held: a short outage": ended(memberLost(downFor(1_160))),
  "held: for a while nobody could see": ended(
    memberLost([...answers(-5_000, 2_000), ...answers(3_000, 10_000)]).blind(2_000, 3_000),
  ),
  "held: answers were slow, and none failed": ended(
    memberLost([
      ...answers(-5_000, 0),
      ...answers(0, 4_000, "g", { everyMs: 160, latencyMs: 150 }),
      ...answers(4_000, 10_000),
    ]),
  ),
  "broken: an outage that was too long": ended(memberLost(downFor(7_300))),
  "broken: a recovery that was too slow": ended(memberLost(downFor(7_300), { recoversWithin: "5s" })),
  "broken: no recovery": membersStayDown(),
  "broken: too few good answers": ended(memberLost(downFor(7_860), { availability: "65%" })),
  "broken: a single bad answer": ended(
    memberLost([...answers(-5_000, 2_000), ...answers(2_000, 2_020, "b"), ...answers(2_020, 10_000)], { always: true }),
  ),
  "broken: too slow": ended(memberLost(answers(-5_000, 10_000, "g", { latencyMs: 18 }), { latency: { p99: "10ms" } })),
  "inconclusive: too close to call": ended(memberLost(downFor(5_000))),
  "inconclusive: no data": ended(memberLost(answers(-5_000, -100))),
  "inconclusive: the fault hit nothing": ended(
    new JournalBuilder()
      .add(0, "fault.intent", { fault: "zone", kind: "pod-evict", says: "evict", sum: "", targets: [pod], undo: null })
      .add(8, "fault.injected", {
        fault: "zone",
        spared: [pod.id],
        why: { [pod.id]: "the disruption budget allows no eviction" },
      })
      .observe("writes", fine),
  ),
  "inconclusive: something is not back": ended(memberLost(fine), "finished", "", [
    "group peer-3 has no machine in service",
  ]),
  "inconclusive: others changed something": ended(undone(cutOff(), { notAsBefore: ["subnet-0b1c2d was deleted"] })),
  "inconclusive: a gap in the journal": ended(memberLost(fine)).filter(({ seq }) => seq !== 1),
  "inconclusive: the run was killed": cutOff().entries,
  "inconclusive: the run was killed, and cleaned up later": undone(cutOff()).add(5_001, "note", {
    text: "",
    cleanedUpBy: "firedrill recover",
  }).entries,
  "inconclusive: no steady baseline": endedFor(
    new JournalBuilder().observe("writes", answers(-5_000, 0, "b")),
    "no-baseline",
    {
      code: "no-baseline",
      forMs: 5_000,
      withinMs: 60_000,
      troubles: [refused],
    },
  ),
  "inconclusive: no steady baseline on a busy machine": noBaselineWhileStalled(answers(-5_000, 0), []),
  "inconclusive: failing probes on a busy machine": noBaselineWhileStalled(answers(-5_000, 0, "b"), [refused]),
  "inconclusive: undone by somebody else": ended(undone(cutOff()), "not-undone", "fault zone: AWS did not answer"),
  aborted: endedFor(memberLost(downFor(7_300)), "aborted", {
    code: "stop-condition",
    trouble: refused,
    badForMs: 7_000,
  }),
  "a rolling fault that stopped early": endedFor(memberLost(fine), "failed", {
    code: "halted",
    at: "timeout",
    timeoutMs: 12_000,
    troubles: [{ stream: "members", kind: "etcd-members", value: "bad", why: "down: peer-3" }],
    absent: [{ code: "group", name: "peer-3", counts: "machines", has: 0, of: 1 }],
  }),
  "a fault that could not be injected": endedFor(memberLost(fine), "failed", {
    code: "not-injected",
    fault: "extra",
    why: "the API did not answer",
  }),
  "interrupted while a probe is failing": ended(
    undone(cutOff().observe("quorum", answers(-5_800, 10_000, "b"))),
    "interrupted",
    "Ctrl-C",
  ),
  "interrupted, with no check after the undo": undone(
    new JournalBuilder()
      .fault(0, "zone", [{ ...instance(3), survives: true }], {}, "zone-partition")
      .observe("writes", [...answers(-5_000, 0), ...answers(0, 5_000, "b")]),
  ).end(1_000, 5_100, "interrupted", "Ctrl-C").entries,
  interrupted: ended(undone(cutOff()), "interrupted", "Ctrl-C"),
  "not undone": ended(cutOff(), "not-undone", "fault zone: AWS did not answer"),
} satisfies Record<string, readonly Entry[]>;
