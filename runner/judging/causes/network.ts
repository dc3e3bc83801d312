import type { Milestone } from "../../journal/index.ts";
import { eachHeldUp, isOfMachines, type FindCause, type Missed } from "./trouble.ts";

/** What is still cut off although its undo was verified: AWS shows the original rules, but packets follow others. */
export const stillCutOff: FindCause = (trouble) => {
  if (isOfMachines(trouble.probe.kind)) return undefined;
  const found = eachHeldUp(trouble, ({ target, fault, news }) => {
    if (!target.survives || fault.undone?.verified !== true) return undefined;
    // Security groups leave open connections alone: a member may answer on those, and take no new ones.
    const last = (["member", "door", "node"] as const).flatMap(
      (wanted) => news.findLast(({ facet }) => facet === wanted) ?? [],
    );
    return last.some(isSilent) ? { what: fault.id } : undefined;
  });
  if (!found) return undefined;
  const zone = wholeZone(found.missed);
  return { code: "still-cut-off", ...found.who, fault: found.what, ...(zone !== undefined && { zone }) };
};

/** A refused connection means that the host was reached. */
function isSilent({ facet, state, detail }: Milestone): boolean {
  if (facet === "member") return state === "down" && detail?.["why"] !== "connection refused";
  return facet === "door" ? state === "closed" : state === "not ready";
}

/** The zone that a fault was about, where all that it hit there is still unreachable. */
function wholeZone(missed: readonly Missed[]): string | undefined {
  const [{ target, fault }] = missed as [Missed, ...Missed[]];
  const isWhole =
    missed.length > 1 &&
    missed.length === fault.targets.length &&
    fault.targets.every(({ zone }) => zone === target.zone);
  return isWhole && target.zone !== "" ? target.zone : undefined;
}
