import assert from "node:assert/strict";
import type { RawObservation } from "../../../runner/journal/entries.ts";
import type { JudgedSlo } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, JournalBuilder, timeline } from "../journal-builder.ts";

export const endMs = 20_000;

export type Change = (journal: JournalBuilder) => void;

/** Judges one SLO on the answers of `writes` (every 20 ms); fault at 0, recovery phase until 20 s. */
export function judged(
  slo: Record<string, unknown>,
  rows: readonly RawObservation[],
  change: Change = () => {},
): JudgedSlo {
  const journal = new JournalBuilder(drill({ slos: [{ name: "the SLO", probe: "writes", ...slo }] }));
  journal.fault(0, "zone").observe("writes", [...answers(-5_800, 0), ...rows]);
  change(journal);
  return judge(journal.end(1_000, endMs).entries).slos[0]!;
}

/** Good, except for refusals from 100 ms on. */
export const outOf = (lengthMs: number): RawObservation[] => timeline(0, "g", 100, "b", 100 + lengthMs, "g", endMs);
export const allGood = answers(0, endMs);

export function says(slo: JudgedSlo, expected: Partial<JudgedSlo>): void {
  for (const [key, value] of Object.entries(expected)) assert.deepEqual(slo[key as keyof JudgedSlo], value, key);
}
