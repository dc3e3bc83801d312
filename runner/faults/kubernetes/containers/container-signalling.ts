import { z } from "zod";
import { count, type FaultPlan, type Pod, type Target } from "../../../core/index.ts";
import {
  inNamespaces,
  inventoryRules,
  podTarget,
  type EffectCheck,
  type FaultDefinition,
  type ObserveContext,
  type PlanContext,
} from "../../../kinds/index.ts";
import { applicationOf, isConflict, isGone, resources, type V1Pod } from "../../../platform/index.ts";
import {
  alreadyAnnotated,
  annotationsFor,
  forgetPods,
  noAnnotations,
  ownAmong,
  patiently,
  readLeft,
  withoutMarks,
} from "../../../undoing/index.ts";
import { refOfMachine } from "../../undo-records.ts";
import { runtimeIdOf } from "./container-cgroup.ts";
import {
  containerBefore,
  containerId,
  hasExited,
  lookInto,
  seenFromInside,
  signalNames,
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
import { allFinished, helperStartMs } from "./ephemeral-containers.ts";
import { byExec } from "./signal-by-exec.ts";
import { fromEphemeralContainer } from "./signal-from-ephemeral.ts";
import { fromNode } from "./signal-from-node.ts";
import { signalMark, signalTarget, wayNames, type SignalTarget, type WayName } from "./signal-way.ts";
import { preflightMarks } from "../objects/dry-runs.ts";
import { claimsPods } from "../../undo-records.ts";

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

const record = z.strictObject({ fault: z.string(), lastsMs: z.number(), pods: z.array(signalTarget) });
const settings = z.object({ signal: z.enum(signalNames), pods: z.array(signalTarget) });

interface Signalling {
  readonly id: string;
  readonly lastsMs: number;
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
): Promise<FaultPlan> {
  const { id, lastsMs, signal } = request;
  const looks = await Promise.all(picked.map((pod) => chooseWay(pod, request, context)));
  const pods = looks.map(({ target }) => target);
  const routes = [...Map.groupBy(looks, (one) => ("says" in one ? ` ${one.says}` : ""))].map(
    ([how, same], _index, all) =>
      `${containerNames(same.map(({ target }) => target))}${all.length === 1 ? where : ""}${how}`,
  );
  const stops = signal === "STOP";
  const unobservable = unseenSignal(signal);
  return {
    targets: picked.map((pod, index) => ({
      ...podTarget(pod),
      container: pods[index]!.container,
      survives: true as const,
      ...(stops && { silenced: true as const }),
    })),
    says: `send ${signal} to ${routes.join(", and to ")}; ${stops ? "undone by CONT" : "not undone: the kubelet restarts a container that exits"}`,
    ...(pods.some(({ via }) => via === "ephemeral-container") && { waitsMs: helperStartMs }),
    ...(signal === "KILL" && { participle: "killed" }),
    undo: stops ? { fault: id, lastsMs, pods } : null,
    settings: { signal, pods },
    before: Object.fromEntries(
      looks.flatMap((one, index) => ("before" in one ? [[picked[index]!.uid, one.before]] : [])),
    ),
    ...(unobservable === undefined ? { effectWithinMs: goneWithinMs(picked) } : { unobservable }),
    objections: looks.flatMap((one) => ("refused" in one ? [one.refused] : [])),
  };
}

export const signalling = {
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

  claims: claimsPods,
  preflight: preflightMarks,

  async inject({ undo, settings: given }, context) {
    const { signal: name, pods } = settings.parse(given);
    const client = await context.world.kubernetes();
    const { signal } = context;
    const gone: string[] = [];
    const freeze = undo ? record.parse(undo) : undefined;
    const present: SignalTarget[] = [];
    for (const target of pods) {
      const { namespace, name: pod, uid, machine: _machine, ...mark } = target;
      try {
        if (freeze) {
          const patch = { metadata: { uid, annotations: annotationsFor(freeze.fault, freeze.lastsMs, mark, context) } };
          await patiently(context, () =>
            client.merge({ resource: resources.pods, namespace, name: pod }, patch, { signal }),
          );
        } else if ((await patiently(context, () => client.podUid({ namespace, name: pod }, { signal }))) !== uid) {
          context.spare([uid], `${pod} was replaced`);
          continue;
        }
      } catch (error) {
        if (!isGone(error) && !isConflict(error)) throw error;
        gone.push(uid);
        context.spare([uid], `${pod} is gone`);
        continue;
      }
      present.push(target);
    }
    if (freeze) await forgetPods(freeze, gone, context);
    context.allMarked?.();
    const sends = await allFinished(present.map((target) => wayOf(target).prepare(target, name, freeze, context)));
    await allFinished(present.map(({ uid }, index) => context.strike([uid], sends[index]!)));
  },

  async observe(plan, context) {
    const { signal, pods } = settings.parse(plan.settings);
    const before = z.record(z.string(), containerBefore).parse(plan.before);
    return Promise.all(
      plan.targets.map((target) =>
        checkEffect(
          target,
          pods.find(({ uid }) => uid === target.id)!,
          signal,
          before[target.id]!,
          context,
        ),
      ),
    );
  },

  async undo(undoRecord, context) {
    const freeze = record.parse(undoRecord);
    const { fault, pods } = freeze;
    const { signal } = context;
    const client = await context.world.kubernetes();
    const own = await ownAmong<V1Pod>(
      client,
      pods.map(({ namespace, name, uid }) => ({ resource: resources.pods, namespace, name, uid })),
      fault,
      context,
    );
    const resume = async (target: SignalTarget): Promise<string[]> => {
      const { uid, name, container, runtimeId } = target;
      const marked = own.find(({ ref }) => ref.uid === uid);
      const live = marked?.object ?? (await readPod({ ...target, id: uid }, context));
      // A node or an ephemeral container has its own proof of whose freeze it is.
      if (marked || target.via) await wayOf(target).resume(target, live, freeze, context);
      else if (live && (await isStopped(target, context))) throw new Error(withoutMarks(`pod ${name}`));
      context.progress?.done(uid);
      if (!marked) return [];
      await client.merge(marked.ref, { metadata: { uid, annotations: noAnnotations } }, { signal });
      const exited = runtimeId
        ? runtimeIdOf(marked.object, container) !== runtimeId
        : hasExited(marked.object, container);
      return [exited ? `nothing to resume in ${name}: the frozen ${container} has exited` : `resumed ${name}`];
    };
    const said = (await allFinished(pods.map(resume))).flat();
    return said.join("; ") || "nothing to resume: no pod has the annotations of this run";
  },

  fromTags(fault, things) {
    const { machines = [], others = [] } = Object.groupBy(things, ({ type }) =>
      type === "machine" ? "machines" : "others",
    );
    const pods = [
      ...readLeft(others, "pods", signalMark).map(({ namespace = "", name, id: uid, left }) => ({
        namespace,
        name,
        uid,
        ...left,
      })),
      ...readLeft(machines, "machine", signalTarget).map(({ left, ...found }) => ({
        ...left,
        machine: refOfMachine(found),
      })),
    ];
    return { fault, lastsMs: 0, pods: [...new Map(pods.map((pod) => [pod.uid, pod])).values()] };
  },

  reaches: (undoRecord) => record.parse(undoRecord).pods.flatMap(({ machine }) => machine ?? []),

  byHand(undoRecord, environment, run, isPending) {
    const freeze = record.parse(undoRecord);
    return freeze.pods
      .filter(({ uid }) => isPending(uid))
      .map((target) => wayOf(target).byHand(target, freeze, environment, run));
  },
} satisfies Omit<FaultDefinition, "summary" | "example" | "schema" | "selects" | "needs" | "plan">;

/** False if the container can't be inspected. */
async function isStopped(
  { namespace, name, container, isShared }: SignalTarget,
  { world, signal }: ObserveContext,
): Promise<boolean> {
  const look = await lookInto(await world.kubernetes(), { namespace, pod: name, container, isShared }, signal);
  return "processes" in look && look.processes.some(({ state }) => state === "T");
}

async function checkEffect(
  target: Target,
  hit: SignalTarget,
  signal: SignalName,
  before: ContainerBefore,
  context: ObserveContext,
): Promise<EffectCheck> {
  const { id, name } = target;
  const stops = signal === "STOP";
  const what = `${hit.container} of ${name}`;
  // A process that was killed while stopped, for example by a health check, does not count as resumed.
  const ended = (says: string): EffectCheck => ({ id, took: !stops, inForce: true, isHealed: stops, says });
  const pod = await readPod(target, context);
  if (!pod) return { ...ended(`${name} is gone`), isHealed: false };
  if (before.id !== undefined && containerId(pod, hit.container) !== before.id) {
    const restarts = containerStatusOf(pod, hit.container)?.restartCount;
    return ended(`${what} has exited${restarts ? ` (${count(restarts, "restart")} so far)` : ""}`);
  }
  const way = wayOf(hit);
  if (!way.mainProcess) return seenFromInside(target, pod, signal, before, context);
  if (!stops) return { id, took: false, says: `${what} is still running` };
  const main = await way.mainProcess(hit, pod, context);
  if (!main) return ended(`${what} has exited`);
  return { id, took: main.isStopped, says: `${main.name} in ${what} is ${main.isStopped ? "stopped" : "running"}` };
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
  const marked = alreadyAnnotated(`pod ${name}`, live.metadata?.annotations);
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
