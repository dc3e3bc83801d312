import { judgeDay, type DayBodies, type DayEntry } from "../../runner/campaigns/index.ts";
import type { DrillRunner } from "./drill-runner.ts";

/**
 * Drills that may have left something broken when they ended, and of which nothing is left by now: `firedrill recover`
 * or the watchdog has restored it since.
 *
 * @param judged what the run's own journal says today
 */
export async function restoredSince(
  entries: readonly DayEntry[],
  judged: DrillRunner["judged"],
): Promise<DayBodies["drill.restored"][]> {
  const { steps } = entries[0] as DayEntry & { type: "day.started" };
  const restored: DayBodies["drill.restored"][] = [];
  for (const { planned, runId, mayBeLeft } of judgeDay(entries).drills) {
    const run = mayBeLeft && runId !== null ? await judged(runId) : null;
    if (run?.open.length === 0) restored.push({ step: steps.indexOf(planned), run });
  }
  return restored;
}
