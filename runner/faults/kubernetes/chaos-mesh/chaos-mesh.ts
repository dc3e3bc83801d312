import { z } from "zod";
import { selectSchema } from "../../../../scenarios/select.ts";
import { time, type Pod, type Target } from "../../../core/index.ts";
import {
  clusterOf,
  defineFault,
  inNamespaces,
  inventoryRules,
  matchPods,
  pickFrom,
  podSelects,
  podTarget,
  requireOnCluster,
  Secrets,
  type FaultContext,
  type FaultState,
  type ObserveContext,
} from "../../../kinds/index.ts";
import {
  chaosKinds,
  chaosResource,
  chaosVersion,
  isGone,
  kubectl,
  membersByPod,
  meshFacts,
  podMeshOf,
  type ChaosKind,
  type KubernetesClient,
  type KubernetesObject,
  type ObjectRef,
  type PodRef,
  type World,
} from "../../../platform/index.ts";
import { damageOfChaos } from "./chaos-mesh-damage.ts";
import { isAllInjected, isForced, phaseOf, readChaos, stillOpen, type ChaosObject } from "./chaos-mesh-status.ts";
import { annotationMarks, isOwn, lookUntilFound, withoutMarks, type TagContext } from "../../../undoing/index.ts";
import { objectName, requireAdmitted } from "../../undo-records.ts";
import { createOwned } from "../objects/create.ts";
import { podNames, podRefSchema, readPod, readPodWithRetry, refOfPod, seenToEnd } from "../objects/pods.ts";

const record = z.strictObject({
  chaos: z.enum(chaosKinds),
  namespace: z.string(),
  pods: z.array(podRefSchema),
  peers: z.array(podRefSchema),
  spec: z.record(z.string(), z.unknown()),
});
type Experiment = z.output<typeof record>;
type Settings = Pick<Experiment, "chaos" | "spec"> & { readonly peers?: object | undefined };

const marks = annotationMarks({
  record,
  mark: record.pick({ chaos: true }),
  creates: ({ chaos }) => chaosResource(chaos),
  defaults: { pods: [], peers: [], spec: {} },
});

/** Keys that firedrill sets itself, so that the fault hits exactly what the guard counted. */
const ownKeys = ["selector", "mode", "value", "target", "duration", "scheduler", "remoteCluster"];
const peerSchema = selectSchema
  .pick({ namespace: true, labels: true, owner: true, names: true, role: true, notRole: true, pick: true })
  .extend({
    role: selectSchema.shape.role.describe("The pod that holds a role under `roleLookups` at the moment of injection"),
  });

/**
 * How long the controller may take to inject everything, and how long after the fault's duration it recovers on its
 * own.
 */
const injectsWithinMs = 60_000;
const graceMs = 2 * 60_000;
const lookAgainMs = 500;

export default defineFault({
  name: "chaos-mesh",
  summary: "breaks pods with a Chaos Mesh experiment",
  description:
    "It needs Chaos Mesh 2 in the cluster. If firedrill and its watchdog both die, Chaos Mesh ends the fault by itself, two minutes after the latest time at which firedrill would have undone it.",
  undoneBy: "deleting the object and waiting until Chaos Mesh has recovered every pod",
  notes: [
    "Experiments that run code or falsify data need `data/<namespace>/<workload>` under `allowLoss` in the environment. These are `JVMChaos`, `IOChaos` other than `latency` and `fault`, `HTTPChaos` with `replace` or `patch`, and `StressChaos` with options for stress-ng.",
    "`HTTPChaos` may do nothing to a pod in a service mesh, whatever its status says. The drill can then only pass if a probe notices the fault, so prefer `route-error` and `route-delay`.",
    "firedrill gives Chaos Mesh the names of the pods, including `peers`, so it hits exactly those that the guard has checked. Chaos Mesh's experiments on clouds and physical machines are not supported, as they have no pods to check.",
  ],
  example: {
    chaos: "NetworkChaos",
    spec: { action: "delay", delay: { latency: "200ms" } },
    for: "2m",
    select: { namespace: "shop", owner: "deployment/web", pick: 1 },
  },
  schema: z.strictObject({
    chaos: z.enum(chaosKinds).describe("The kind of object"),
    spec: z
      .record(z.string(), z.unknown())
      // In HTTPChaos, `target` is not a selector but a string: requests or responses.
      .refine((spec) => ownKeys.every((key) => !(key in spec) || (key === "target" && typeof spec[key] === "string")), {
        error: `leave out ${ownKeys.join(", ")}: use select, peers and for instead`,
      })
      .describe(
        "The object's `spec`. Leave out `scheduler`, `remoteCluster`, and the fields that `select`, `peers` and `for` replace",
      ),
    peers: peerSchema
      .optional()
      .describe(
        "Limits a `NetworkChaos` to the traffic between the selected pods and these pods. Chaos Mesh calls this `target`",
      ),
  }),
  involves: ({ select = {}, peers }) => (peers ? [select, peers] : [select]),
  selects: podSelects,
  needs: ["kubernetes"],
  permissions: {
    rbac: [
      ...inventoryRules,
      inNamespaces("", ["pods"], ["get"]),
      inNamespaces(
        "chaos-mesh.org",
        chaosKinds.map((kind) => chaosResource(kind).name),
        ["create", "delete", "get", "list"],
      ),
    ],
  },
  wording: { clause: "Chaos Mesh disrupted {targets}" },
  isSelfVerifying: true,
  ...marks.recovery,

  async prepare(spec, { inventory, rng, world, plan }) {
    const cluster = clusterOf(inventory, spec.id);
    const select = spec.select ?? {};
    const picked = pickFrom(matchPods(cluster, select), select.pick ?? "all", rng);
    requireOnCluster(picked, spec, "pod", inventory);
    const others = spec.peers ? matchPods(cluster, spec.peers).filter((pod) => !picked.includes(pod)) : [];
    const peers = pickFrom(others, spec.peers?.pick ?? "all", rng);
    if (spec.peers) requireOnCluster(peers, { id: spec.id, select: spec.peers }, "other pod", inventory);
    const { namespace } = picked[0]!;
    const members = membersByPod(inventory);
    const targetOf = (pod: Pod) => ({
      ...podTarget(pod),
      etcdMember: members.get(pod.uid),
      ...(kills(spec) ? {} : { survives: true as const, ...silences(spec) }),
    });
    const state = {
      chaos: spec.chaos,
      namespace,
      pods: picked.map(refOfPod),
      peers: peers.map(refOfPod),
      spec: secretsOf(world, spec.id).sealSettings(spec.spec),
    };
    const settings = mainSettings(state.spec);
    plan({
      targets: [...picked, ...peers].map(targetOf),
      how: [spec.chaos, ...settings].join(", "),
      says: `have Chaos Mesh inject ${spec.chaos}${settings.length > 0 ? ` (${settings.join(", ")})` : ""} into ${podNames(picked)}${peers.length > 0 ? `, between them and ${podNames(peers)}` : ""} (undone by deleting the object, so that Chaos Mesh recovers the pods)`,
      ...(kills(spec) && { undoOnlyCleansUp: true as const }),
      damage: damageOfChaos(spec.chaos, spec.spec, picked),
      waitsMs: injectsWithinMs,
      objections: [
        ...(spec.peers && spec.chaos !== "NetworkChaos"
          ? [`peers only works with NetworkChaos, not with ${spec.chaos}`]
          : []),
        ...(await inTheWay(await world.kubernetes(), spec.chaos, [...picked, ...peers])),
      ],
    });
    return state;
  },

  async preflight(_settings, context) {
    const { resource, namespace } = refFor(context.state, context);
    const client = await context.world.kubernetes();
    const options = { signal: context.signal, dryRun: true };
    await requireAdmitted(
      "it",
      () => client.create(resource, namespace, objectFor(context.state, context), options),
      context,
    );
  },

  async inject(_settings, context) {
    const { state } = context;
    // Chaos Mesh selects pods by name, and a new pod may have taken a name since planning.
    const [pods, peers] = [await stillThere(state.pods, context), await stillThere(state.peers, context)];
    context.spareTargets(
      [...state.pods, ...state.peers]
        .filter((pod) => !pods.includes(pod) && !peers.includes(pod))
        .map(({ uid }) => uid),
      "it is gone",
    );
    if (pods.length === 0) return;
    // Without a target, the chaos would apply to all of their traffic.
    if (state.peers.length > 0 && peers.length === 0) throw new Error("none of the peers exists any more");
    const ref = refFor(state, context);
    const object = objectFor({ ...state, pods, peers }, context);
    const uids = [...pods, ...peers].map(({ uid }) => uid);
    await context.strike(uids, async () => {
      await createOwned(ref, object, context);
      context.allMarked?.();
      await untilInjected(ref, context);
    });
  },

  /** What the controller reports for each pod, and whether it is still the same pod. */
  async isActive(_settings, context) {
    const { targets, state } = context;
    if (kills(state)) return seenToEnd(targets, context);
    const chaos = await findChaos(refFor(state, context), context);
    return Promise.all(
      targets.map(async (target) => {
        const { id, name } = target;
        const pod = await readPod(target, context);
        if (!pod) return { id, active: false, inForce: true, says: `${name} is gone` };
        const phase = chaos && phaseOf(chaos, target);
        // It intercepts plain HTTP on the pod's interface, where a mesh's traffic is encrypted or on another port.
        const mesh = state.chaos === "HTTPChaos" && podMeshOf(pod);
        return {
          id,
          ...(mesh && { mayMiss: true as const }),
          active: phase?.isInjected ?? false,
          says: `Chaos Mesh reports for ${name}: ${phase?.says ?? "nothing"}${mesh ? `, but requests through ${meshFacts[mesh.kind].title} may bypass it (route-error and route-delay work there)` : ""}`,
        };
      }),
    );
  },

  async undo(_settings, context) {
    const { fault, state, clock, signal } = context;
    const client = await context.world.kubernetes();
    const ref = refFor(state, context);
    const what = `${state.chaos} ${ref.name} in ${ref.namespace}`;
    const [own] = await lookUntilFound(clock, signal, async () => {
      const object = await client.find<KubernetesObject>(ref, { signal });
      return object && isOwn(object, fault, context) ? [object] : [];
    });
    if (!own && (await client.find(ref, { signal }))) throw new Error(withoutMarks(what));
    if (!kills(state)) await tellGone(state.pods, context);
    if (!own) {
      if (!kills(state)) context.hadEnded?.(`${what} was deleted by someone else`);
      return `nothing to delete: this run has no ${state.chaos}`;
    }
    const uid = own.metadata?.uid ?? "";
    await client.remove(ref, uid, { signal });
    // The object only disappears once the controller has recovered the last pod.
    for (;;) {
      const chaos = await findChaos(ref, context);
      if (chaos?.metadata.uid !== uid) return `deleted ${what}, and Chaos Mesh has recovered its pods`;
      if (isForced(chaos))
        throw new Error(
          `someone forced Chaos Mesh to drop ${what} without recovering: ${stillOpen(chaos, "Not Injected")}; restart these pods`,
        );
      context.awaits?.(
        `${what} is deleted, but Chaos Mesh has not recovered it: ${stillOpen(chaos, "Not Injected") || "it reports nothing"}; check that its controller is running`,
      );
      await clock.sleep(lookAgainMs, signal);
    }
  },

  byHand(state, context) {
    const { resource, namespace, name } = refFor(state, context);
    return [kubectl(context.environment, "-n", namespace, "delete", resource.name, name)];
  },
});

/** `PodChaos` that kills the pods, leaving nothing to recover. */
function kills({ chaos, spec }: Settings): boolean {
  return chaos === "PodChaos" && spec["action"] === "pod-kill";
}

/**
 * Whether the pods stop answering entirely. A partition from specific peers, or in one direction, lets other traffic
 * through.
 */
function silences({ chaos, spec, peers }: Settings): Pick<Target, "silenced" | "isCutOff"> {
  if (chaos === "PodChaos" && spec["action"] === "pod-failure") return { silenced: true };
  const isFromAll = peers === undefined && spec["target"] === undefined && spec["externalTargets"] === undefined;
  return chaos === "NetworkChaos" && spec["action"] === "partition" && isFromAll
    ? { silenced: true, isCutOff: true }
    : {};
}

function refFor(
  { chaos, namespace }: Experiment,
  context: Pick<FaultContext, "run"> & { readonly fault: string },
): ObjectRef & { readonly namespace: string } {
  return { resource: chaosResource(chaos), namespace, name: objectName(context.fault, context) };
}

const allSecrets = new WeakMap<World["mask"], Map<string, Secrets>>();

/** The undo record only refers to the secrets in a spec, such as header values. Only the injection needs them. */
function secretsOf(world: World, fault: string): Secrets {
  const byFault = allSecrets.get(world.mask) ?? allSecrets.set(world.mask, new Map()).get(world.mask)!;
  if (!byFault.has(fault)) byFault.set(fault, new Secrets(world));
  return byFault.get(fault)!;
}

function objectFor(state: Experiment, context: TagContext & FaultState<Experiment>): object {
  const { fault, lastsMs } = context;
  const { chaos, spec, pods, peers } = state;
  return {
    apiVersion: chaosVersion,
    kind: chaos,
    metadata: {
      name: objectName(fault, context),
      annotations: marks.annotations(context),
      labels: { "app.kubernetes.io/managed-by": "firedrill" },
    },
    spec: {
      ...secretsOf(context.world, fault).open(spec),
      ...selecting(pods),
      ...(peers.length > 0 ? { target: selecting(peers) } : {}),
      ...(kills(state) ? {} : { duration: `${Math.ceil((lastsMs + graceMs) / 1_000)}s` }),
    },
  };
}

function selecting(pods: readonly PodRef[]) {
  const names = Map.groupBy(pods, ({ namespace }) => namespace);
  return {
    mode: "all",
    selector: {
      pods: Object.fromEntries([...names].map(([namespace, some]) => [namespace, some.map(({ name }) => name)])),
    },
  };
}

async function stillThere(pods: readonly PodRef[], context: FaultContext): Promise<PodRef[]> {
  const live = await Promise.all(pods.map((pod) => readPodWithRetry(pod, context)));
  return pods.filter((_pod, index) => live[index]);
}

async function tellGone(pods: readonly PodRef[], context: FaultContext): Promise<void> {
  const there = await stillThere(pods, context);
  for (const pod of pods) if (!there.includes(pod)) context.notAsBefore?.(`pod ${pod.name} no longer exists`);
}

async function findChaos(ref: ObjectRef, { world, signal }: ObserveContext): Promise<ChaosObject | undefined> {
  const object = await (await world.kubernetes()).find(ref, { signal });
  return object && readChaos(object);
}

/**
 * Objects if Chaos Mesh is missing, or if another object of this kind is active on these pods: recovering one would
 * recover both.
 */
async function inTheWay(client: KubernetesClient, chaos: ChaosKind, pods: readonly Pod[]): Promise<string[]> {
  const objections: string[] = [];
  for (const namespace of new Set(pods.map((pod) => pod.namespace))) {
    try {
      const others = await client.all<KubernetesObject, { name: string; object: ChaosObject }>(
        chaosResource(chaos),
        { namespace },
        (object) => ({ name: object.metadata?.name ?? "", object: readChaos(object) }),
      );
      for (const { name, object } of others) {
        const busy = pods.filter((pod) => phaseOf(object, pod)?.phase.startsWith("Injected"));
        if (busy.length > 0)
          objections.push(
            `${chaos} ${name} in ${namespace} is already active on ${podNames(busy)}; delete it, or wait until it ends`,
          );
      }
    } catch (error) {
      if (!isGone(error)) throw error;
      return [`this cluster has no ${chaos} resource; install Chaos Mesh 2, or use a built-in fault`];
    }
  }
  return objections;
}

/** @throws Error with the controller's status on timeout; the abort reason of either signal */
async function untilInjected(ref: ObjectRef, context: FaultContext): Promise<void> {
  const { clock, signal, stopping } = context;
  const untilMs = clock.now() + injectsWithinMs;
  for (;;) {
    const chaos = await findChaos(ref, context);
    if (chaos && isAllInjected(chaos)) return;
    stopping?.throwIfAborted();
    if (clock.now() >= untilMs) {
      const open = chaos
        ? stillOpen(chaos, "Injected") ||
          "it selected no pods; check that its controller is running and allowed to work in this namespace"
        : "the object is gone";
      throw new Error(`Chaos Mesh did not finish injecting within ${time(injectsWithinMs)}: ${open}`);
    }
    await clock.sleep(lookAgainMs, signal);
  }
}

/** The experiment's action and its amounts, such as `delay` and `latency 200ms`. Other values can be long. */
function mainSettings(spec: object): string[] {
  return Object.entries(spec).flatMap(([key, value]: [string, unknown]) => {
    if (typeof value === "object")
      return value === null || Array.isArray(value) || /headers$/.test(key) ? [] : mainSettings(value);
    if (typeof value !== "string" && typeof value !== "number") return [];
    if (key === "action") return String(value);
    return /^-?[\d.]+[a-z%]{0,4}$/i.test(String(value)) ? `${key} ${value}` : [];
  });
}
