import { keptByFinalizer } from "../../core/index.ts";
import { waitIn } from "../recorded-texts.ts";
import { gistOf, type FindCause, type Trouble } from "./trouble.ts";

/** A controller takes its finalizer off within this time, in milliseconds. */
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

/** The pods that were held up for as long as the trouble lasted. */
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

/** A pod can't go, can't run, or finds no node: its finalizers, the kubelet or the scheduler say why. */
export const podWaits: FindCause = (trouble) => {
  const { kind } = trouble.probe;
  if (/^(etcd|asg|instances|volumes|nodes)-/.test(kind)) return undefined;
  const { kept = [], waiting = [] } = Object.groupBy(heldUp(trouble), ({ reason }) =>
    reason === keptByFinalizer ? "kept" : "waiting",
  );
  // Only a StatefulSet waits for a pod to go before it makes the next.
  const inTheWay = kept.filter(({ workload }) => kind === "pods-gone" || workload.startsWith("statefulset/"));
  if (inTheWay.length > 0)
    return {
      code: "pod-kept",
      targets: namesOf(inTheWay),
      finalizers: [...new Set(inTheWay.flatMap(({ finalizers }) => finalizers))],
    };
  if (kind === "pods-gone") return undefined;
  const [most] = [...Map.groupBy(waiting, ({ reason }) => reason).values()].sort((a, b) => b.length - a.length);
  return most && { code: "pod-waits", targets: namesOf(most), why: gistOf(most[0]!.why) };
};
