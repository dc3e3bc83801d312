import { absenceSchema, targetRecordSchema, type TargetCheck, type TargetRecord } from "../journal/index.ts";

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
