import type { Entry } from "../../runner/journal/entries.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { isFair } from "./life.ts";
import type { Lived } from "./live.ts";

/**
 * What others have ended while it was to last has not shown what the drill says, where nothing kept the undo from
 * seeing that.
 */
export function showsWhatItSays(
  { life, scenario, endedEarly }: Lived,
  run: JudgedRun | undefined,
  entries: readonly Entry[],
): string[] {
  if (run?.verdict.value !== "held" || !isFair(life)) return [];
  return endedEarly.flatMap(({ kind, atMs }) => {
    const missed = scenario.faults.filter((fault) => {
      const injected = entries.find((entry) => entry.type === "fault.injected" && entry.fault === fault.id);
      return fault.kind === kind && injected !== undefined && injected.t < atMs && atMs < injected.t + (fault.for ?? 0);
    });
    return missed.map(({ id }) => `it is held, and fault ${id} was ended by others before its time`);
  });
}
