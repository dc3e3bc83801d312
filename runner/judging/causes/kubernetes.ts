import { keptByFinalizer } from "../../core/index.ts";
import { waitIn } from "../run-history.ts";
import { gistOf, type FindCause, type Trouble } from "./trouble.ts";

/** A controller normally removes its finalizer within this time. */
const finalizesWithinMs = 1_000;

interface Held {
  readonly name: string;
  readonly workload: string;
  /** What several pods share: their messages name the pod or its image. */
  readonly reason: string;
  readonly why: string;
  readonly finalizers: readonly string[];
}

const namesOf = (pods: readonly Held[]): string[] => [...new Set(pods.map(({ name }) => name))];

function heldUp({ history, fromMs, toMs }: Trouble): Held[] {
  const pods = Map.groupBy(
    history.milestones.filter(({ facet, seen }) => facet === "pod" && seen >= 0),
    ({ detail }) => detail?.["uid"],
  );
  return [...pods.values()].flatMap((life) => {
    const last = life.findLast(({ state }) => state === "waiting");
    if (!last) return [];
    const why = String(last.detail?.["why"]);
    const { reason, finalizers } = waitIn(last.detail);
    const over = life.find(({ state, seen }) => (state === "ready" || state === "gone") && seen >= last.seen);
    const fits = over ? over.seen > fromMs && over.seen <= toMs && toMs < Infinity : toMs === Infinity;
    const isPassing = reason === keptByFinalizer && over !== undefined && over.seen - last.seen < finalizesWithinMs;
    return fits && !isPassing
      ? [{ name: last.subject, workload: String(last.detail?.["workload"]), reason, why, finalizers }]
      : [];
  });
}

/** A pod can't be deleted, started or scheduled: its finalizers, the kubelet or the scheduler say why. */
export const podWaits: FindCause = (trouble) => {
  const { layer, waitsForDeletion } = trouble.probe.traits;
  // An API server may itself run in pods.
  if (layer !== undefined && layer !== "api-server") return undefined;
  const { kept = [], waiting = [] } = Object.groupBy(heldUp(trouble), ({ reason }) =>
    reason === keptByFinalizer ? "kept" : "waiting",
  );
  // Only a StatefulSet waits for a pod to be gone before replacing it.
  const inTheWay = kept.filter(({ workload }) => waitsForDeletion || workload.startsWith("statefulset/"));
  if (inTheWay.length > 0)
    return {
      code: "pod-kept",
      targets: namesOf(inTheWay),
      finalizers: [...new Set(inTheWay.flatMap(({ finalizers }) => finalizers))],
    };
  if (waitsForDeletion) return undefined;
  const [most] = [...Map.groupBy(waiting, ({ reason }) => reason).values()].sort((a, b) => b.length - a.length);
  return most && { code: "pod-waits", targets: namesOf(most), why: gistOf(most[0]!.why) };
};
