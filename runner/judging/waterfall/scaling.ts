/** The steps of a scale-up. An autoscaler often needs several rounds, as overloaded pods hide how high the load is. */
import type { Bar } from "../../core/index.ts";
import type { EntryBodies } from "../../journal/index.ts";
import { barOf, detailOf, type Step } from "./steps.ts";

type Change = EntryBodies["scaling"];

/** `stage` is its name without the number of its round. */
export type ScalingStep = Step & { readonly stage: string };

/**
 * @param changes the state before the fault, and each change until it ended
 * @param carriedMs what became ready after this wasn't waited for, and has no steps
 */
export function scalingSteps(changes: readonly Change[], begun: Bar, carriedMs: number): ScalingStep[] {
  const first = changes[0]!;
  const isGroup = first.namespace === undefined;
  const readyBy = (ms: number): number =>
    Math.max(...changes.map(({ notYet, reading }) => (notYet <= ms ? reading.ready : 0)));
  const needed = [readyBy(carriedMs), readyBy(Infinity)].find((ready) => ready > first.reading.desired) ?? Infinity;
  const steps: ScalingStep[] = [];
  const add = (stage: string, change: Change | undefined, detail?: string): void => {
    const earlier = steps.filter((one) => one.stage === stage).length;
    const remark = change && detailOf(detail);
    steps.push({
      stage,
      step: earlier === 0 ? stage : `${stage} (${earlier + 1})`,
      at: change ? barOf(change, begun) : null,
      source: isGroup ? "autoscaling" : "kubernetes",
      ...(remark && { remark }),
    });
  };

  const rose = riseIn(changes);
  if (rose) add("metric rose", rose);
  for (let [rest, size] = [changes, first.reading.desired]; size < needed;) {
    const from = rest.findIndex(({ reading }) => reading.desired > size);
    if (from < 0) {
      if (rest === changes) add("autoscaler decided", undefined);
      break;
    }
    rest = rest.slice(from);
    const to = rest.findIndex(({ reading: { ready, desired } }) => ready > size && ready >= Math.min(desired, needed));
    const round = to < 0 ? rest : rest.slice(0, to + 1);
    add(
      "autoscaler decided",
      round[0],
      [...new Set([size, ...round.map(({ reading }) => reading.desired)])].join(" → "),
    );
    const placed = round.findLast(
      (one, index) => pendingIn(one) < pendingIn(round[index - 1]) && (to >= 0 || pendingIn(one) === 0),
    );
    if (placed || (to < 0 && pendingIn(round.at(-1)) > 0))
      add("waiting for a node", placed, round.at(-1)!.reading.newNodes?.join(", "));
    add(isGroup ? "machine in service" : "pod ready", rest[to], `${rest[to]?.reading.ready} ready`);
    if (to < 0) break;
    size = rest[to]!.reading.ready;
    rest = rest.slice(to + 1);
  }
  return steps;
}

function pendingIn(change: Change | undefined): number {
  return change?.reading.pending ?? 0;
}

/** Undefined if the metric was high before, or only the decision showed that it had risen. */
function riseIn(changes: readonly Change[]): Change | undefined {
  const rose = changes.find(({ reading }) => reading.isAboveTarget);
  const decided = changes.find(({ reading }) => reading.desired > changes[0]!.reading.desired);
  if (!rose || rose === changes[0] || rose === decided) return undefined;
  // The autoscaler may read a sample before the next poll does.
  const seen = Math.min(rose.seen, decided?.seen ?? Infinity);
  return rose.notYet <= seen ? { ...rose, seen } : undefined;
}
