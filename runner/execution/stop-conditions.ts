import type { Scenario } from "../../scenarios/schema.ts";
import type { Clock } from "../core/index.ts";
import type { Ending } from "../journal/index.ts";
import type { StreamState } from "./ask-repeatedly.ts";
import type { Recording } from "./record.ts";

const lookEveryMs = 50;

/** Calls `onMet` for the first one that is met, unless `ending` is aborted by then. Returns a function that stops watching. */
export function watchStopConditions(
  { journal, words, scenario, clock }: Recording & { readonly scenario: Scenario; readonly clock: Clock },
  streams: readonly StreamState[],
  ending: AbortSignal,
  onMet: (because: Ending) => void,
): () => void {
  let takeBack = (): void => {};
  const look = (): void => {
    if (ending.aborted) return;
    for (const { probe, badFor } of scenario.abort) {
      const bad = streams.find(
        (stream) => stream.probe === probe && clock.now() - (stream.badSince ?? Infinity) >= badFor,
      );
      if (!bad) continue;
      // Its last answer may be unknown: that doesn't end a bad streak.
      const because: Ending = {
        code: "stop-condition",
        trouble: { ...bad.trouble()!, value: "bad" },
        badForMs: badFor,
      };
      journal.append("abort", { reason: words.ending(because), because });
      return onMet(because);
    }
    takeBack = clock.schedule(clock.now() + lookEveryMs, look);
  };
  look();
  return () => takeBack();
}
