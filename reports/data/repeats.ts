// A fault may repeat hundreds of times, so reports for people let a few repeats stand for all.
import { idInDrill, isRepeat, parseFaultId } from "../../runner/core/fault-step.ts";
import type { JudgedRun, RunFacts } from "../../runner/judging/index.ts";

type Drill = Pick<RunFacts, "scenario">;

/** Groups items by their fault. The repeats of one fault form a group, and any other item is alone in its own. */
export function byRepeatedFault<T>(
  items: readonly T[],
  { scenario }: Drill,
  faultOf: (item: T) => string | undefined,
): T[][] {
  const groups = Map.groupBy(items, (item, index) => {
    const ref = parseFaultId(faultOf(item) ?? "");
    return isRepeat(ref, scenario) ? idInDrill(ref) : index;
  });
  return [...groups.values()];
}

/** Keeps the item with the longest time among those about the repeats of a fault, and all other items. */
export function slowestOfRepeats<T extends { readonly fault: string }>(
  items: readonly T[],
  run: Drill,
  msOf: (item: T) => number,
): T[] {
  return byRepeatedFault(items, run, ({ fault }) => fault).map((some) =>
    some.reduce((slowest, item) => (msOf(item) > msOf(slowest) ? item : slowest)),
  );
}

/** What a run has of its faults both before and after it is put into words. */
interface Recoveries {
  readonly faults: readonly (RunFacts | JudgedRun)["faults"][number][];
  readonly waterfall: readonly Pick<RunFacts["waterfall"][number], "fault" | "whole">[];
}

/**
 * The run with only the telling repeats of each fault: the first, the one with the slowest recovery, and the first and
 * the last that went wrong.
 */
export function withKeyRepeats<R extends RunFacts | JudgedRun>(run: R): R {
  const all: Recoveries = run;
  const kept = new Set([
    ...slowestOfRepeats(all.waterfall, run, ({ whole }) => whole?.max ?? Infinity).map(({ fault }) => fault),
    ...byRepeatedFault(all.faults, run, ({ id }) => id).flatMap((steps) =>
      [steps[0], steps.find(wentWrong), steps.findLast(wentWrong)].flatMap((step) => step?.id ?? []),
    ),
  ]);
  const faults = all.faults.filter(({ id }) => kept.has(id));
  return { ...run, faults, waterfall: all.waterfall.filter(({ fault }) => kept.has(fault)) };
}

function wentWrong({ injectedMs, open, effect }: Recoveries["faults"][number]): boolean {
  return injectedMs === null || open || effect?.over !== undefined || (effect?.value ?? "seen") !== "seen";
}
