import type { Milestone } from "../../../runner/journal/entries.ts";
import type { Recovery } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, instance, JournalBuilder, timeline } from "../journal-builder.ts";

export type Seen = [
  facet: Milestone["facet"],
  state: string,
  notYet: number | null,
  seen: number,
  detail?: Milestone["detail"],
];

export const sources = {
  instance: "ec2",
  volume: "ec2",
  group: "autoscaling",
  dns: "dns",
  member: "etcd",
  door: "tcp",
  leader: "etcd",
  holder: "probe",
  pod: "kubernetes",
  endpoint: "kubernetes",
  workload: "kubernetes",
  node: "kubernetes",
};
export const old = instance(1).id;
export const next = "i-1111";

export const before: Seen[] = [
  ["instance", "running", null, -5_000, { id: old }],
  ["member", "up", null, -5_000],
  ["leader", "peer-1", null, -5_000, { term: 3 }],
];
export const leaderless: Seen[] = [
  ["leader", "none", -50, 60, { term: 3 }],
  ["leader", "peer-2", 1_150, 1_250, { term: 4 }],
];
export const replaced: Seen[] = [
  ["dns", "10.200.1.5", null, 200],
  ["volume", "attached", null, 300, { id: "vol-1", instance: old }],
  ["group", "InService", null, 300, { id: old, healthy: true }],
  ["member", "down", -50, 150],
  ["instance", "terminated", 400, 900, { id: old }],
  ["group", "Terminating", 900, 1_400, { id: old, healthy: false }],
  ["volume", "available", 900, 1_400, { id: "vol-1" }],
  ["instance", "pending", 1_400, 1_900, { id: next }],
  ["instance", "running", 2_400, 2_900, { id: next }],
  ["dns", "10.200.1.77", 2_900, 3_150],
  ["volume", "attached", 2_900, 3_400, { id: "vol-1", instance: next }],
  ["member", "behind", 4_000, 4_250, { lag: 120 }],
  ["member", "up", 4_250, 4_500, { lag: 0 }],
];

/** `peer-1` is lost at 0, with the given milestones. Writes are down for 1.24 s, groups for the given time. */
export function recovery(
  milestones: readonly Seen[],
  target = instance(1),
  { groupsBadMs = 0, scenario = drill(), rules = 2 } = {},
): Recovery {
  const journal = new JournalBuilder(scenario, { rules }).fault(0, "zone", [target]);
  journal.observe("writes", timeline(-5_800, "g", 5, "b", 1_245, "g", 10_000));
  const slow = { everyMs: 500, latencyMs: 20 };
  journal.observe("groups", [
    ...answers(-5_800, 0, "g", slow),
    ...answers(0, groupsBadMs, "b", slow),
    ...answers(groupsBadMs, 10_000, "g", slow),
  ]);
  for (const [facet, state, notYet, seen, detail] of milestones) {
    const subject = facet === "leader" ? "cluster" : "peer-1";
    journal.milestone({ facet, subject, state, ...(detail ? { detail } : {}), notYet, seen, source: sources[facet] });
  }
  return judge(journal.end(1_000, 10_000).entries).waterfall[0]!;
}

export function step(of: Recovery, name: string) {
  return of.steps.find((one) => one.step === name);
}
