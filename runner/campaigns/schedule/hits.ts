import { basename, join } from "node:path";
import { formatDuration } from "../../../scenarios/duration.ts";
import { listed, Refused, type PlannedFault, type Target } from "../../core/index.ts";
import { platformKey } from "../../environment/index.ts";
import type { RunStore } from "../../history/index.ts";
import { entriesIfAny, runStamp, type Entry } from "../../journal/index.ts";
import { runNames } from "../../recovery/index.ts";
import type { ScheduleRecord } from "./state.ts";

/** When each group was last hit. UTC, milliseconds since 1970. */
type Hits = ReadonlyMap<string, { readonly atMs: number; readonly run: string }>;

/** No run lasts longer, so older ones can be skipped. */
const longestRunMs = 24 * 3_600_000;

/**
 * The group that a target counts towards: a machine's Auto Scaling Group, a pod's workload, a task's service,
 * a shard's replication group, or else the target itself.
 */
export function groupOf({ kind, group, workload, namespace, name, managed }: Target): string {
  if (managed?.service) return `service ${managed.service.name} in ${managed.service.cluster}`;
  // A shard's members are listed with tags, and its replication group without.
  if (kind === "cache") return `cache ${managed?.related.find(({ tags }) => !tags)?.name ?? name}`;
  if (group !== undefined) return `group ${group}`;
  if (workload !== undefined) return `${workload} in ${namespace ?? "(unknown)"}`;
  return `${kind} ${name}`;
}

/** The groups that a run hit, leaving out spared targets. */
export function hitsOf(entries: readonly Entry[]): [group: string, atMs: number][] {
  const intents = new Map(
    entries.flatMap((entry) => (entry.type === "fault.intent" ? [[entry.fault, entry.targets] as const] : [])),
  );
  return entries.flatMap((entry) => {
    // A failed injection may still have hit something.
    if (entry.type !== "fault.injected" && entry.type !== "fault.failed") return [];
    const spared = entry.type === "fault.injected" ? (entry.spared ?? []) : [];
    const targets = intents.get(entry.fault)?.filter(({ id }) => !spared.includes(id)) ?? [];
    return targets.map((target): [string, number] => [groupOf(target), Date.parse(entry.at)]);
  });
}

/** What a run has hit, for the schedule's state. */
export function hitsOfRun(folder: string): { group: string; at: string }[] {
  return [...new Map(hitsOf(entriesIfAny(folder)))].map(([group, atMs]) => ({
    group,
    at: new Date(atMs).toISOString(),
  }));
}

/**
 * What was hit on one platform (`platformKey`) since a given time: by the runs in a folder, including manual ones, by
 * those in the store, and according to a schedule's state.
 */
export async function recentHits(
  out: string,
  sinceMs: number,
  platform: string,
  records: readonly ScheduleRecord[] = [],
  listStored?: RunStore["list"],
): Promise<Hits> {
  const hits = new Map<string, { atMs: number; run: string }>();
  const add = (group: string, atMs: number, run: string): void => {
    if (atMs >= sinceMs && atMs > (hits.get(group)?.atMs ?? 0)) hits.set(group, { atMs, run });
  };
  for (const [index, record] of records.entries()) {
    // A drill whose scheduler died counts as having hit all that it planned to.
    if (record.type !== "finished" && (record.type !== "begun" || records[index + 1]?.type === "finished")) continue;
    const run = record.type === "finished" && record.run !== undefined ? basename(record.run) : record.slot;
    for (const { group, at } of record.hits ?? []) add(group, Date.parse(at), run);
  }
  const earliest = runStamp(sinceMs - longestRunMs);
  const { manifests = [], unreadable = [] } = (await listStored?.((name) => name >= earliest)) ?? {};
  if (unreadable[0]) throw new Refused([`run ${unreadable[0].folder} can't be read: ${unreadable[0].why}`]);
  for (const { name, run } of manifests)
    for (const { group, at } of run?.groups ?? []) add(group, Date.parse(at), name);
  for (const name of await runNames(out)) {
    if (/^\d{8}T\d{6}Z/.test(name) && name < earliest) continue;
    // A run without a first entry has hit nothing.
    const entries = entriesIfAny(join(out, name));
    const started = entries.find((entry) => entry.type === "run.started");
    if (!started || platformKey(started.environment) !== platform) continue;
    for (const [group, atMs] of hitsOf(entries)) add(group, atMs, name);
  }
  return hits;
}

/** Why a plan must wait: it would hit a group that was hit less than `betweenMs` ago. Undefined if it can go ahead. */
export function tooSoon(
  faults: readonly Pick<PlannedFault, "targets">[],
  hits: Hits,
  betweenMs: number,
  nowMs: number,
): string | undefined {
  const groups = [...new Set(faults.flatMap(({ targets }) => targets.map(groupOf)))];
  const recent = groups.flatMap((group) => {
    const hit = hits.get(group);
    return hit && nowMs - hit.atMs < betweenMs ? [{ group, ...hit }] : [];
  });
  if (recent.length === 0) return undefined;
  const freeMs = Math.max(...recent.map(({ atMs }) => atMs)) + betweenMs;
  const which = listed(
    recent.map(({ group, atMs, run }) => `${group} (${new Date(atMs).toISOString()}, run ${run})`),
    3,
  );
  // Not about a run: a refusal before one.
  return `it would hit what was hit less than ${formatDuration(betweenMs)} ago (betweenKills): ${which}; it can run from ${new Date(freeMs).toISOString()}`;
}
