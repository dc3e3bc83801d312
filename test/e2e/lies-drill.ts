import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RunsFolder } from "./firedrill.ts";

/** For each of the lab's lies: what must happen to expose it, and the check that finds it. */
export const lies = [
  { sabotage: "etcd-stale-reads", lost: "a follower", check: "linearizability" },
  { sabotage: "etcd-watch-gap", lost: "a follower", check: "watch" },
  { sabotage: "etcd-lost-write", lost: "all", check: "linearizability" },
] as const;

/** `nobody`: a member is cut off for a moment, and none is lost. */
export type Lost = (typeof lies)[number]["lost"] | "nobody";

/**
 * Writes a drill that checks etcd's consistency while members are lost, and returns its path. The targets don't matter:
 * the liar survives, unless all members restart from their disks.
 */
export function writeLiesDrill(runs: RunsFolder, lost: Lost): string {
  const path = join(runs.drills(), "etcd-lies.yaml");
  const down = lost === "all" ? 9 : 1;
  const fault = {
    all: "kind: instance-terminate, at: 3s, select: { role: etcd, pick: all }",
    "a follower": "kind: instance-terminate, at: 3s, select: { names: [peer-9] }",
    nobody: "kind: instance-isolate, at: 1s, for: 2s, select: { names: [peer-9] }",
  }[lost];
  writeFileSync(
    path,
    `name: etcd-lies
title: Does etcd stay consistent while members are lost?
why: So that the instrument itself is tested.
tags: [etcd]
probes:
  members: { kind: etcd-members, every: 250ms }
  consistency: { kind: etcd-consistency, rate: 40/s }
baseline: { for: 2s }
faults:
  - { id: members, ${fault} }
slos:
  - { name: etcd stays consistent, probe: consistency, consistent: true }
limits: { zones: 3, instances: ${down}, etcdMembersDown: ${down}, quorumLoss: ${lost === "all" ? "expected" : "refuse"} }
recovery: { timeout: 90s, stableFor: 2s }
`,
  );
  return path;
}
