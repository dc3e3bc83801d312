import type { Scenario } from "../../scenarios/schema.ts";
import type { Clock } from "../core/index.ts";
import { workOfOthers } from "../judging/index.ts";
import type { Recording } from "./record.ts";

/**
 * Measures while others work. The journal records this as a fault without targets, from which all times count.
 *
 * @param stopping aborts when the run has to end
 * @throws the reason of `stopping`
 */
export async function observeOthers(
  {
    journal,
    words,
    scenario,
    clock,
  }: Recording & { readonly scenario: Pick<Scenario, "observe">; readonly clock: Clock },
  stopping: AbortSignal,
): Promise<void> {
  const { id, kind } = workOfOthers;
  const forMs = scenario.observe ?? 0;
  journal.append("fault.intent", { fault: id, kind, says: words.measuring(forMs), sum: "", targets: [], undo: null });
  try {
    await clock.sleep(forMs, stopping);
  } finally {
    journal.append("fault.injected", { fault: id });
  }
}
