import type { Bar, Target } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import { hitBar } from "../history.ts";
import { inTurn, type Lost } from "./in-turn.ts";
import { isNamesake, isOf, type WaterfallInput } from "./steps.ts";

/**
 * The machine that came for each that was lost: one of its name, or else any of its group. Many may have one name, so
 * it is told by turns. One that ended before it had ever run replaced nobody.
 *
 * @returns instance ids, by {@link lossKey}
 */
export function newcomersOf({ faults, milestones }: WaterfallInput): ReadonlyMap<string, string> {
  const lives = Map.groupBy(
    milestones.filter(({ facet }) => facet === "instance"),
    ({ detail }) => detail?.["id"],
  );
  const arrivals = [...lives.values()].filter((life) => !hasFailed(life)).map(([first]) => first!);
  const lost: (Lost & { readonly target: Target })[] = faults.flatMap((fault) => {
    const machines = fault.targets.filter(({ kind, survives }) => kind === "instance" && !survives);
    return machines.map((target) => {
      const begun = hitBar(fault, target);
      const fits = (one: Milestone): boolean => one.detail?.["id"] !== target.id && isNamesake(one, target);
      return { key: lossKey(target, begun), atMs: begun.min, fits, target };
    });
  });
  const named = inTurn(
    lost.map(({ target, fits, ...one }) => ({
      ...one,
      fits: (newcomer) => isOf(newcomer.subject, target) && fits(newcomer),
    })),
    arrivals,
    idOf,
  );
  const taken = new Set(named.values());
  const others = inTurn(
    lost.filter(({ key }) => !named.has(key)),
    arrivals.filter((one) => !taken.has(idOf(one))),
    idOf,
  );
  return new Map([...named, ...others]);
}

function idOf({ detail }: Milestone): string {
  return String(detail?.["id"]);
}

/** Something may be lost more than once, by several faults. */
export function lossKey({ id }: Target, { min }: Bar): string {
  return `${id} ${min}`;
}

function hasFailed(life: readonly Milestone[]): boolean {
  return life.at(-1)?.state === "terminated" && life.every(({ state }) => state !== "running");
}
