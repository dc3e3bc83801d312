/** Whether the faults with `during` or `until` met the moments that they were timed to. */
import { idInDrill, parseFaultId } from "../core/index.ts";
import type { Doubt, Qualification } from "./facts/run.ts";
import type { History } from "./run-history.ts";

/**
 * The faults with this key that were injected, and not once seen to meet their moment. A kill that missed its `during`
 * leaves the run inconclusive. A fault that ended before its `until` has still tested an absence, and qualifies a pass.
 */
export function missedMoments(key: "during" | "until", { plan, faults, notes }: History): (Doubt & Qualification)[] {
  return (plan?.faults ?? []).flatMap(({ id, moment }) => {
    if (moment?.key !== key || !faults.some((fault) => idInDrill(fault) === id)) return [];
    const tries = notes.flatMap(({ fact }) =>
      fact.code === "moment" && idInDrill(parseFaultId(fact.fault)) === id ? fact : [],
    );
    if (tries.some(({ isReached }) => isReached)) return [];
    const why = tries.at(-1)?.says;
    return [{ code: "missed-moment", fault: id, moment: moment.says, ...(why !== undefined && { why }) }];
  });
}
