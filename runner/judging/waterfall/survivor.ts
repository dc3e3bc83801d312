import type { Bar, Target } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import type { FaultHistory } from "../run-history.ts";
import { stepOf, type Step, type WaterfallInput } from "./steps.ts";

/** The last steps of a machine that is there after its fault as it was before; each that is listed has to be seen. */
export const survivorEnds: readonly string[] = ["volume attached", "machine running again", "node ready", "restored"];

/**
 * Whether the very machine that was stopped runs again: where its group was told to leave it alone, nothing replaces
 * it.
 */
export function runsAgain(target: Target, own: readonly Milestone[]): boolean {
  const { back } = stopOf(target, own);
  return back !== undefined;
}

/**
 * How a machine came back that nothing replaces: stopped, and running again; gone for Kubernetes, and ready again;
 * where neither of them saw anything, when the undo had looked that all was as before.
 *
 * @param own the target's milestones from the fault on
 */
export function survivorSteps(
  target: Target,
  fault: FaultHistory,
  own: readonly Milestone[],
  begun: Bar,
  { changes, milestones }: WaterfallInput,
): Step[] {
  const { stopped, back } = stopOf(target, own);
  const node = milestones.filter(
    ({ facet, subject, seen }) => facet === "node" && subject === target.node && seen >= begun.min,
  );
  const lost = node.find(({ state }) => state === "not ready" || state === "gone");
  const ready = lost && node.find(({ state, seen }) => state === "ready" && seen >= lost.seen);
  const seen = [
    ...(stopped
      ? [stepOf("machine stopped", stopped, begun, "ec2"), stepOf("machine running again", back, begun, "ec2")]
      : []),
    ...(lost ? [stepOf("node lost", lost, begun, "kubernetes"), stepOf("node ready", ready, begun, "kubernetes")] : []),
  ];
  if (seen.length > 0 || fault.undone?.verified !== true) return seen;
  const { atMs, said } = fault.undone;
  const firstMs = changes.find((change) => change.fault === fault.id && change.during === "undo")?.atMs ?? begun.max;
  return [
    {
      step: "restored",
      at: { min: Math.min(firstMs, atMs), max: atMs },
      source: "journal",
      remark: { code: "detail", detail: said },
    },
  ];
}

function stopOf(
  { id }: Target,
  own: readonly Milestone[],
): { stopped?: Milestone | undefined; back?: Milestone | undefined } {
  const states = own.filter(({ facet, detail }) => facet === "instance" && detail?.["id"] === id);
  const stopped = states.findIndex(({ state }) => state === "stopping" || state === "stopped");
  return stopped < 0
    ? {}
    : { stopped: states[stopped], back: states.slice(stopped).find(({ state }) => state === "running") };
}
