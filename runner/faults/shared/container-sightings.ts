import { z } from "zod";
import type { FaultPlan, Target } from "../../core/index.ts";
import type { ObserveContext, Sighting } from "../../kinds/index.ts";
import type { V1Pod } from "../../platform/index.ts";
import { lookInto, type ContainerProcess, type SignalName } from "./container-processes.ts";
import { readPod } from "./pod-sightings.ts";

/** The state of a container before the signal. */
const before = z.object({
  container: z.string(),
  /** The runtime's container id, which changes on every restart; undefined if the kubelet doesn't report it. */
  id: z.string().optional(),
  /** The processes that the signal is for. */
  processes: z.array(z.object({ pid: z.number(), started: z.string(), name: z.string() })),
});
export type ContainerBefore = z.output<typeof before>;
const all = z.record(z.string(), before);

/** Signals whose meaning is up to the program. */
const anyMeaning: readonly SignalName[] = ["HUP", "USR1", "USR2"];

/** Why the effect of a signal can't be observed; undefined if it can. */
export function unseenSignal(signal: SignalName): string | undefined {
  return anyMeaning.includes(signal)
    ? `what a process does on ${signal} is up to the program and can't be seen from outside`
    : undefined;
}

/** The runtime's id of a running container. */
export function containerId({ status }: V1Pod, container: string): string | undefined {
  const found = status?.containerStatuses?.find(({ name }) => name === container);
  return found?.state?.terminated ? undefined : found?.containerID;
}

/**
 * Checks whether a signal had its effect: the process is stopped, or has exited. The kubelet reports restarted
 * containers; otherwise a shell in the container lists the processes.
 */
export async function seenSignal(signal: SignalName, plan: FaultPlan, context: ObserveContext): Promise<Sighting[]> {
  const containers = all.parse(plan.before);
  return Promise.all(plan.targets.map((target) => seenIn(target, signal, containers[target.id]!, context)));
}

async function seenIn(
  target: Target,
  signal: SignalName,
  { container, id: wasId, processes }: ContainerBefore,
  context: ObserveContext,
): Promise<Sighting> {
  const { id, name, namespace = "" } = target;
  const stops = signal === "STOP";
  const pod = await readPod(target, context);
  // A process that was killed while stopped, for example by a health check, does not count as resumed.
  if (!pod) return { id, took: !stops, inForce: true, says: `${name} is gone` };
  if (wasId !== undefined && containerId(pod, container) !== wasId)
    return { id, took: !stops, inForce: true, says: `${container} of ${name} has exited` };
  const client = await context.world.kubernetes();
  const look = await lookInto(
    client,
    { namespace, pod: name, container, isShared: pod.spec?.shareProcessNamespace },
    context.signal,
  );
  if ("refused" in look) return { id, took: false, says: `${name}: ${look.refused}` };
  const now = processes.map((process) => ({ process, is: look.processes.find((one) => isSame(one, process)) }));
  const hit = now.find(({ is }) => (stops ? is?.state === "T" : !is))?.process;
  const [first] = processes;
  if (!hit) return { id, took: false, says: `${first?.name} (${first?.pid}) of ${name} is still running` };
  return { id, took: true, says: `${hit.name} (${hit.pid}) of ${name} ${stops ? "is stopped" : "has exited"}` };
}

function isSame(one: ContainerProcess, other: Pick<ContainerProcess, "pid" | "started">): boolean {
  return one.pid === other.pid && one.started === other.started;
}
