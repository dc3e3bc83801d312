/**
 * Whether an application starts without its dependency. Rules would reach a new pod only after it has started, so the
 * container is restarted in a pod that already has them.
 */
import { z } from "zod";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import type { DependencyUse, Pod } from "../../../core/index.ts";
import { clusterOf, matchPods, pickPods, type InjectContext, type PlanContext } from "../../../kinds/index.ts";
import { applicationOf, resources, type PodRef, type V1Pod } from "../../../platform/index.ts";
import { containerOf, containerStatusOf } from "../../kubernetes/objects/pods.ts";
import { byExec } from "../../kubernetes/containers/signal-by-exec.ts";
import { fromEphemeralContainer } from "../../kubernetes/containers/signal-from-ephemeral.ts";
import { signalMark } from "../../kubernetes/containers/signal-way.ts";

export const restartSchema = signalMark.extend({ restartCount: z.int() });
export type Restart = z.output<typeof restartSchema>;

/** The kubelet waits longer with each restart of a container. */
export async function pickLeastRestarted(spec: FaultSpec, context: PlanContext): Promise<Pod[]> {
  const { id, select = {} } = spec;
  const { inventory, world } = context;
  const cluster = clusterOf(inventory, id);
  const ready = matchPods(cluster, select).filter((pod) => pod.ready);
  if (typeof select.pick !== "number" || ready.length <= select.pick) return pickPods(spec, context);
  const client = await world.kubernetes();
  const counts = await Promise.all(
    ready.map(async (pod) => {
      const live = await client.find<V1Pod>({ resource: resources.pods, namespace: pod.namespace, name: pod.name });
      return (live && containerStatusOf(live, applicationOf(pod))?.restartCount) ?? 0;
    }),
  );
  const max = counts.toSorted((a, b) => a - b)[select.pick - 1]!;
  const pods = ready.filter((_pod, index) => counts[index]! <= max);
  return pickPods(spec, { ...context, inventory: { ...inventory, kubernetes: { ...cluster, pods } } });
}

/** Changes nothing. */
export async function planRestart(
  pod: Pod,
  live: V1Pod,
  context: PlanContext,
): Promise<{ readonly restart: Restart } | { readonly refused: string }> {
  const container = applicationOf(pod);
  const refuse = (why: string) => ({ refused: `${container} of ${pod.name} can't be restarted: ${why}` });
  if (live.spec?.restartPolicy === "Never") return refuse("its restartPolicy is Never");
  if (live.spec?.hostPID) return refuse("it shares its node's process namespace");
  const restartCount = containerStatusOf(live, container)?.restartCount ?? 0;
  const killed = await fromEphemeralContainer.preflight({ pod, live, container, signal: "KILL" }, context);
  if (!("refused" in killed)) return { restart: { container, ...killed.target, restartCount } };
  // From inside, PID 1 only takes a signal that it handles.
  const stopped = await byExec.preflight({ pod, live, container, signal: "TERM" }, context);
  if ("refused" in stopped) return refuse(`${stopped.refused}. From an ephemeral container: ${killed.refused}`);
  return { restart: { container, via: "exec", restartCount } };
}

/** @returns the call that ends the container */
export function prepareRestart(pod: PodRef, restart: Restart, context: InjectContext): Promise<() => Promise<void>> {
  const [way, signal] =
    restart.via === "exec" ? ([byExec, "TERM"] as const) : ([fromEphemeralContainer, "KILL"] as const);
  return way.prepare({ ...pod, ...restart }, signal, undefined, context);
}

/** These only set up a mesh. */
const meshSetup = new Set([
  "istio-init",
  "istio-validation",
  "istio-proxy",
  "linkerd-init",
  "linkerd-network-validator",
  "linkerd-proxy",
]);

export function restartOutcome(
  live: V1Pod,
  { container, restartCount }: Restart,
): Pick<DependencyUse, "start" | "keptState" | "kept"> {
  const status = containerStatusOf(live, container);
  const starts = (status?.restartCount ?? 0) - restartCount;
  if (!status || starts < 1) return { start: "not-restarted" };
  const { initContainers = [], containers = [], volumes = [] } = live.spec ?? {};
  const mounted = new Set(containerOf(live, container)?.volumeMounts?.map(({ name }) => name));
  const hasOthers = [...initContainers, ...containers].some(({ name }) => name !== container && !meshSetup.has(name));
  const hasVolumes = volumes.some(({ name, emptyDir, ephemeral }) => mounted.has(name) && (emptyDir ?? ephemeral));
  const kept = hasOthers ? "containers" : hasVolumes ? "volumes" : undefined;
  const hasCrashed = starts > 1 || !status.state?.running;
  return {
    start: hasCrashed ? "crashed" : status.ready ? "ready" : "not-ready",
    ...(kept && { keptState: true, kept }),
  };
}
