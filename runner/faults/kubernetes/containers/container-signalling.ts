import { z } from "zod";
import { allFinished, count, type Pod, type Target } from "../../../core/index.ts";
import {
  inNamespaces,
  inventoryRules,
  podTarget,
  type ActiveCheck,
  type FaultDefinition,
  type InjectContext,
  type ObserveContext,
  type PlanContext,
  type PlanDetails,
} from "../../../kinds/index.ts";
import { applicationOf, isConflict, isGone, resources, type V1Pod } from "../../../platform/index.ts";
import { annotationMarks, retry, withoutMarks } from "../../../undoing/index.ts";
import { hangRemedies, othersServe } from "../objects/pod-remedies.ts";
import { runtimeIdOf } from "./container-cgroup.ts";
import {
  containerId,
  hasExited,
  lookInto,
  seenFromInside,
  unseenSignal,
  type ContainerBefore,
  type SignalName,
} from "./container-processes.ts";
import {
  containerNames,
  containerOf,
  containerSchema,
  containerStatusOf,
  goneWithinMs,
  noSuchContainer,
  readPod,
} from "../objects/pods.ts";
import { helperStartMs } from "./ephemeral-containers.ts";
import { byExec } from "./signal-by-exec.ts";
import { fromEphemeralContainer } from "./signal-from-ephemeral.ts";
import { fromNode } from "./signal-from-node.ts";
import { signalMark, signalTarget, wayNames, type SignalTarget, type WayName } from "./signal-way.ts";
import { preflightMarks } from "../objects/dry-runs.ts";

const ways = { exec: byExec, node: fromNode, "ephemeral-container": fromEphemeralContainer };
const wayOf = ({ via = "exec" }: SignalTarget) => ways[via];

/** The keys that the faults which send signals share. */
export const signallingKeys = {
  container: containerSchema,
  via: z
    .enum(wayNames)
    .optional()
    .describe("How the signal gets there; defaults to the first of these that can deliver it"),
};

const record = z.strictObject({ pods: z.array(signalTarget) });
const marks = annotationMarks({
  record,
  mark: signalMark,
  changes: { list: "pods", resource: resources.pods },
  alsoOnMachines: true,
});

interface SignalState extends z.output<typeof record> {
  readonly signal: SignalName;
  /** By pod uid. */
  readonly before: Readonly<Record<string, ContainerBefore>>;
}

interface Signalling {
  readonly signal: SignalName;
  readonly container?: string | undefined;
  readonly via?: WayName | undefined;
}

/**
 * Plans to send a signal to a container of each of these pods. STOP is undone by CONT.
 *
 * @param where text to append to the pod names
 */
export async function planSignals(
  picked: readonly Pod[],
  request: Signalling,
  context: Pick<PlanContext, "world" | "inventory">,
  where = "",
): Promise<{ state: SignalState; plan: PlanDetails & { readonly says: string } }> {
  const { signal } = request;
  const looks = await Promise.all(picked.map((pod) => chooseWay(pod, request, context)));
  const pods = looks.map(({ target }) => target);
  const routes = [...Map.groupBy(looks, (one) => ("says" in one ? ` ${one.says}` : ""))].map(
    ([how, same], _index, all) =>
      `${containerNames(same.map(({ target }) => target))}${all.length === 1 ? where : ""}${how}`,
  );
  const stops = signal === "STOP";
  const isApplication = picked.every((pod, index) => pods[index]!.container === applicationOf(pod));
  const unobservable = unseenSignal(signal);
  const plan: PlanDetails & { readonly says: string } = {
    targets: picked.map((pod, index) => ({
      ...podTarget(pod),
      container: pods[index]!.container,
      survives: true as const,
      ...(stops && { silenced: true as const }),
    })),
    says: `send ${signal} to ${routes.join(", and to ")}; ${stops ? "undone by CONT" : "not undone: the kubelet restarts a container that exits"}`,
    ...(pods.some(({ via }) => via === "ephemeral-container") && { waitsMs: helperStartMs }),
    ...(signal === "KILL" ? { participle: "killed" } : !stops && { how: `SIG${signal}` }),
    ...(!stops && { isIrreversible: true }),
    ...(stops && isApplication && othersServe(picked, context.inventory) && { remedies: hangRemedies(picked) }),
    ...(unobservable === undefined ? { effectWithinMs: goneWithinMs(picked) } : { unobservable }),
    objections: looks.flatMap((one) => ("refused" in one ? [one.refused] : [])),
  };
  const before = Object.fromEntries(looks.flatMap((one) => ("before" in one ? [[one.target.uid, one.before]] : [])));
  return { plan, state: { signal, pods, before } };
}

/** What the faults that send signals have in common. */
export const signalling = {
  ...marks.recovery,
  isSelfVerifying: true,
  needs: ["kubernetes"],
  permissions: {
    rbac: [
      ...inventoryRules,
      inNamespaces("", ["pods"], ["get", "patch"]),
      inNamespaces("", ["pods/exec"], ["create", "get"]),
    ],
    optionalRbac: [
      {
        ...inNamespaces("", ["pods/ephemeralcontainers"], ["patch"]),
        neededFor: "signals to PID 1 or to an image without a shell, unless reach covers the node",
      },
    ],
  },
  observesFromNodes: true,

  async preflight(settings, context) {
    if (context.state.signal === "STOP") await preflightMarks(settings, context);
  },

  async inject(_settings, context) {
    const { signal, pods } = context.state;
    const freeze = signal === "STOP" ? context : undefined;
    const present = await (freeze ? marks.annotatePods(context) : spareMissing(pods, context));
    context.allMarked?.();
    const sends = await allFinished(present.map((target) => wayOf(target).prepare(target, signal, freeze, context)));
    await allFinished(present.map(({ uid }, index) => context.strike([uid], sends[index]!)));
  },

  isActive: (_settings, context) =>
    Promise.all(context.targets.map((target) => checkEffect(target, context.state, context))),

  async undo(_settings, context) {
    const own = await marks.findMarked<V1Pod>(context);
    const resume = async (target: SignalTarget): Promise<string[]> => {
      const { uid, name, container, runtimeId } = target;
      const marked = own.find(({ ref }) => ref.uid === uid);
      const live = marked?.object ?? (await readPod({ ...target, id: uid }, context));
      // A node or an ephemeral container has its own proof of whose freeze it is.
      if (marked || target.via) await wayOf(target).resume(target, live, context);
      else if (live && (await isStopped(target, context))) throw new Error(withoutMarks(`pod ${name}`));
      context.progress?.done(uid);
      if (!marked) return [];
      await marks.remove(marked, context);
      const exited = runtimeId
        ? runtimeIdOf(marked.object, container) !== runtimeId
        : hasExited(marked.object, container);
      return [exited ? `nothing to resume in ${name}: the frozen ${container} has exited` : `resumed ${name}`];
    };
    const said = (await allFinished(context.state.pods.map(resume))).flat();
    return said.join("; ") || "nothing to resume: no pod has the annotations of this run";
  },

  reaches: ({ pods }) => pods.flatMap(({ machine }) => machine ?? []),

  byHand: ({ pods }, context) =>
    pods.filter(({ uid }) => context.isPending(uid)).map((target) => wayOf(target).byHand(target, context)),
} satisfies Omit<FaultDefinition<z.ZodObject, SignalState, z.output<typeof record>>, "name" | "schema">;

/** Spares the pods that are gone or were replaced, and returns the others. */
async function spareMissing(pods: readonly SignalTarget[], context: InjectContext): Promise<SignalTarget[]> {
  const client = await context.world.kubernetes();
  const present: SignalTarget[] = [];
  for (const pod of pods) {
    const { namespace, name, uid } = pod;
    try {
      const current = await retry(context, () => client.podUid({ namespace, name }, { signal: context.signal }));
      if (current === uid) present.push(pod);
      else context.spareTargets([uid], `${name} was replaced`);
    } catch (error) {
      if (!isGone(error) && !isConflict(error)) throw error;
      context.spareTargets([uid], `${name} is gone`);
    }
  }
  return present;
}

/** False if the container can't be inspected. */
async function isStopped(
  { namespace, name, container, isShared }: SignalTarget,
  { world, signal }: ObserveContext,
): Promise<boolean> {
  const look = await lookInto(await world.kubernetes(), { namespace, pod: name, container, isShared }, signal);
  return "processes" in look && look.processes.some(({ state }) => state === "T");
}

async function checkEffect(target: Target, state: SignalState, context: ObserveContext): Promise<ActiveCheck> {
  const { id, name } = target;
  const { signal } = state;
  const hit = state.pods.find(({ uid }) => uid === id)!;
  const before = state.before[id]!;
  const stops = signal === "STOP";
  const what = `${hit.container} of ${name}`;
  // A process that was killed while stopped, for example by a health check, does not count as resumed.
  const ended = (says: string): ActiveCheck => ({ id, active: !stops, inForce: true, isHealed: stops, says });
  const pod = await readPod(target, context);
  if (!pod) return { ...ended(`${name} is gone`), isHealed: false };
  if (before.id !== undefined && containerId(pod, hit.container) !== before.id) {
    const restarts = containerStatusOf(pod, hit.container)?.restartCount;
    return ended(`${what} has exited${restarts ? ` (${count(restarts, "restart")} so far)` : ""}`);
  }
  const way = wayOf(hit);
  if (!way.mainProcess) return seenFromInside(target, pod, signal, before, context);
  if (!stops) return { id, active: false, says: `${what} is still running` };
  const main = await way.mainProcess(hit, pod, context);
  if (!main) return ended(`${what} has exited`);
  return { id, active: main.isStopped, says: `${main.name} in ${what} is ${main.isStopped ? "stopped" : "running"}` };
}

type Choice = { readonly target: SignalTarget } & (
  | { readonly says: string; readonly before: ContainerBefore }
  | { readonly refused: string }
);

/** The first way that is open, or what would open each. Changes nothing. */
async function chooseWay(
  pod: Pod,
  { signal, container = applicationOf(pod), via: wanted }: Signalling,
  context: Pick<PlanContext, "world" | "inventory">,
): Promise<Choice> {
  const { namespace, name, uid } = pod;
  const target = { namespace, name, uid, container };
  const refuse = (refused: string): Choice => ({ target, refused });
  const live = await (await context.world.kubernetes()).find<V1Pod>({ resource: resources.pods, namespace, name });
  if (!live) return refuse(`${name} is gone`);
  if (!containerOf(live, container)) return refuse(`${name} ${noSuchContainer(live, container)}`);
  const marked = marks.objection(`pod ${name}`, live.metadata);
  if (marked !== undefined) return refuse(marked);
  if (live.spec?.hostPID)
    return refuse(`${name} shares its node's process namespace: a signal would reach the node's processes too`);
  if (hasExited(live, container)) return refuse(`container ${container} of ${name} is not running`);
  const obstacles: string[] = [];
  for (const via of wanted ? [wanted] : wayNames) {
    const found = await ways[via].preflight({ pod, live, container, signal }, context);
    if ("refused" in found && found.isFinal) return refuse(`${name}: ${found.refused}`);
    if ("refused" in found) obstacles.push(`Via ${via}: ${found.refused}`);
    else
      return {
        target: { ...target, ...found.target, ...(via !== "exec" && { via }) },
        says: found.says,
        before: { container, id: containerId(live, container), processes: [], ...found.before },
      };
  }
  return refuse([`${signal} can't be sent to container ${container} of ${name}`, ...obstacles].join(". "));
}
