// A fault may repeat hundreds of times, so reports for people let a few repeats stand for all.
import { idInDrill, isRepeat, parseFaultId } from "../../runner/core/fault-step.ts";
import type { FaultFacts, RunFacts } from "../../runner/judging/index.ts";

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

type Run = Drill & Pick<RunFacts, "faults" | "waterfall">;

/**
 * The run with only the telling repeats of each fault: the first, the one with the slowest recovery, and the first and
 * the last that went wrong.
 */
export function withKeyRepeats<R extends Run>(run: R): R {
  const kept = new Set([
    ...slowestOfRepeats(run.waterfall, run, ({ whole }) => whole?.max ?? Infinity).map(({ fault }) => fault),
    ...byRepeatedFault(run.faults, run, ({ id }) => id).flatMap((steps) =>
      [steps[0], steps.find(wentWrong), steps.findLast(wentWrong)].flatMap((step) => step?.id ?? []),
    ),
  ]);
  const faults = run.faults.filter(({ id }) => kept.has(id));
  return { ...run, faults, waterfall: run.waterfall.filter(({ fault }) => kept.has(fault)) };
}

function wentWrong({ injectedMs, open, effect }: FaultFacts): boolean {
  return injectedMs === null || open || effect?.over !== undefined || (effect?.value ?? "seen") !== "seen";
}
