import type { Bar } from "../core/index.ts";
import {
  absenceSchema,
  targetRecordSchema,
  type EntryBodies,
  type TargetCheck,
  type TargetRecord,
} from "../journal/index.ts";
import type { FaultHistory } from "./run-history.ts";

// A newer firedrill may have written codes that this one doesn't know. They never make a target count as back.

export function readRecord(record: TargetRecord): TargetRecord {
  return targetRecordSchema.safeParse(record).data ?? { id: record.id, requires: [] };
}

/** @param zeroMs the time of the first fault */
export function readCheck(check: TargetCheck, zeroMs: number): TargetCheck {
  const [notYet, seen] = [check.notYet, check.seen].map((ms) => (ms === undefined ? ms : ms - zeroMs));
  const absent = check.absent.map(
    (one) => absenceSchema.safeParse(one).data ?? { code: "recorded" as const, text: JSON.stringify(one) },
  );
  return { ...check, absent, notYet, seen };
}

/** Adds to a measurement a target that somebody else has removed. */
export function addRemoved(
  work: FaultHistory | undefined,
  { target, record }: EntryBodies["others.took"],
  at: Bar,
): void {
  if (!work) return;
  work.targets = [...work.targets, target];
  if (record) (work.records ??= new Map()).set(target.id, readRecord(record));
  work.hits = new Map([...work.hits, [target.id, at]]);
}

/** An entry replaces any that was written for its Lease while that was still idle. */
export function addLeaderless(
  faults: ReadonlyMap<string, FaultHistory>,
  { fault, lease, from, to, holder, checked }: EntryBodies["leaderless"],
  zeroMs: number,
): void {
  const barOf = ({ notYet, seen }: typeof from): Bar => ({ min: notYet - zeroMs, max: seen - zeroMs });
  const gap = { lease, from: barOf(from), to: to ? barOf(to) : null, holder, checkedMs: checked - zeroMs };
  for (const one of faults.values()) {
    const kept = one.leaderless?.filter((old) => old.to !== null || old.lease !== lease) ?? [];
    one.leaderless = one.id === fault ? [...kept, gap] : kept;
  }
}
