import { z } from "zod";
import { selectSchema } from "../../../../scenarios/select.ts";
import { time, type Pod, type Target } from "../../../core/index.ts";
import {
  clusterOf,
  definePlatformFault,
  inNamespaces,
  inventoryRules,
  matchPods,
  pickFrom,
  podSelects,
  podTarget,
  requireOnCluster,
  Secrets,
  type FaultContext,
} from "../../../kinds/index.ts";
import {
  chaosKinds,
  chaosResource,
  chaosVersion,
  isConflict,
  isGone,
  kubectl,
  membersByPod,
  meshFacts,
  podMeshOf,
  resources,
  type ChaosKind,
  type KubernetesClient,
  type KubernetesObject,
  type ObjectRef,
  type V1Pod,
  type World,
} from "../../../platform/index.ts";
import { isAllInjected, isForced, phaseOf, readChaos, stillOpen, type ChaosObject } from "./chaos-mesh-status.ts";
import {
  annotationsFor,
  isOwn,
  lookUntilFound,
  retry,
  readLeft,
  withoutMarks,
  type TagContext,
} from "../../../undoing/index.ts";
import { objectName, requireAdmitted } from "../../undo-records.ts";
import { podNames, readPod, seenToEnd } from "../objects/pods.ts";

const podRefs = z.array(z.strictObject({ namespace: z.string(), name: z.string(), uid: z.string() }));
const left = z.strictObject({ chaos: z.enum(chaosKinds) });
const record = left.extend({
  fault: z.string(),
  lastsMs: z.number(),
  namespace: z.string(),
  pods: podRefs,
  peers: podRefs,
  spec: z.record(z.string(), z.unknown()),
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

export default definePlatformFault<{
  chaos: ChaosKind;
  spec: Record<string, unknown>;
  peers?: z.output<typeof peerSchema>;
}>({
  summary: "breaks pods with a Chaos Mesh experiment",
  description:
    "Needs Chaos Mesh 2 in the cluster. If firedrill and its watchdog both die, Chaos Mesh ends the fault two minutes after its time limit.",
  undoneBy: "deleting the object and waiting until Chaos Mesh has recovered every pod",
  notes: [
    "`HTTPChaos` may do nothing to a pod in a service mesh, whatever its status says. Such a drill is only held if a probe notices the fault; prefer `route-error` and `route-delay`.",
    "Pods are passed by name, so the guard counts exactly those that Chaos Mesh selects, including `peers`. Kinds for clouds and physical machines are not supported, as they have no pods to count.",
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
      .describe("Its `spec`, without `scheduler`, `remoteCluster` and what `select`, `peers` and `for` replace"),
    peers: peerSchema
      .optional()
      .describe("For `NetworkChaos`: only between the selected pods and these; `target` in Chaos Mesh"),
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
  traits: { wording: { clause: "Chaos Mesh disrupted {targets}" } },

  async plan(spec, { inventory, rng, world, lastsMs }) {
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
    const action = typeof spec.spec["action"] === "string" ? ` (${spec.spec["action"]})` : "";
    return {
      targets: [...picked, ...peers].map(targetOf),
      how: [spec.chaos, spec.spec["action"]].filter((one) => typeof one === "string").join(", "),
      says: `have Chaos Mesh inject ${spec.chaos}${action} into ${podNames(picked)}${peers.length > 0 ? `, between them and ${podNames(peers)}` : ""} (undone by deleting the object, so that Chaos Mesh recovers the pods)`,
      undo: {
        fault: spec.id,
        lastsMs,
        chaos: spec.chaos,
        namespace,
        pods: picked.map(refOf),
        peers: peers.map(refOf),
        spec: secretsOf(world, spec.id).sealSettings(spec.spec),
      },
      ...(kills(spec) && { undoOnlyCleansUp: true as const }),
      waitsMs: injectsWithinMs,
      objections: [
        ...(spec.peers && spec.chaos !== "NetworkChaos"
          ? [`peers only works with NetworkChaos, not with ${spec.chaos}`]
          : []),
        ...(await inTheWay(await world.kubernetes(), spec.chaos, [...picked, ...peers])),
      ],
    };
  },

  async preflight({ undo }, context) {
    const known = record.parse(undo);
    const { resource, namespace } = refFor(known, context);
    const client = await context.world.kubernetes();
    const options = { signal: context.signal, dryRun: true };
    await requireAdmitted("it", () => client.create(resource, namespace, objectFor(known, context), options), context);
  },

  async inject({ undo }, context) {
    const known = record.parse(undo);
    const { fault } = known;
    const client = await context.world.kubernetes();
    // Chaos Mesh selects pods by name, and a new pod may have taken a name since planning.
    const [pods, peers] = [
      await stillThere(known.pods, client, context),
      await stillThere(known.peers, client, context),
    ];
    context.spare(
      [...known.pods, ...known.peers]
        .filter((pod) => !pods.includes(pod) && !peers.includes(pod))
        .map(({ uid }) => uid),
      "it is gone",
    );
    if (pods.length === 0) return;
    // Without a target, the chaos would apply to all of their traffic.
    if (known.peers.length > 0 && peers.length === 0) throw new Error("none of the peers exists any more");
    const ref = refFor(known, context);
    const object = objectFor({ ...known, pods, peers }, context);
    await context.strike(
      [...pods, ...peers].map(({ uid }) => uid),
      async () => {
        try {
          await retry(context, () => client.create(ref.resource, ref.namespace, object, { signal: context.signal }));
        } catch (error) {
          // An earlier attempt may have succeeded.
          const there = isConflict(error) ? await client.find(ref, { signal: context.signal }) : undefined;
          if (!there || !isOwn(there, fault, context)) throw error;
        }
        context.allMarked?.();
        await untilInjected(client, ref, context);
      },
    );
  },

  /** What the controller reports for each pod, and whether it is still the same pod. */
  async observe({ targets, undo }, context) {
    const known = record.parse(undo);
    if (kills(known)) return seenToEnd(targets, context);
    const client = await context.world.kubernetes();
    const chaos = await findChaos(client, refFor(known, context), context);
    return Promise.all(
      targets.map(async (target) => {
        const { id, name } = target;
        const pod = await readPod(target, context);
        if (!pod) return { id, took: false, inForce: true, says: `${name} is gone` };
        const phase = chaos && phaseOf(chaos, target);
        // It intercepts plain HTTP on the pod's interface, where a mesh's traffic is encrypted or on another port.
        const mesh = known.chaos === "HTTPChaos" && podMeshOf(pod);
        return {
          id,
          ...(mesh && { mayMiss: true as const }),
          took: phase?.isInjected ?? false,
          says: `Chaos Mesh reports for ${name}: ${phase?.says ?? "nothing"}${mesh ? `, but requests through ${meshFacts[mesh.kind].title} may bypass it (route-error and route-delay work there)` : ""}`,
        };
      }),
    );
  },

  async undo(undoRecord, context) {
    const known = record.parse(undoRecord);
    const { clock, signal } = context;
    const client = await context.world.kubernetes();
    const ref = refFor(known, context);
    const what = `${known.chaos} ${ref.name} in ${ref.namespace}`;
    const [own] = await lookUntilFound(clock, signal, async () => {
      const object = await client.find<KubernetesObject>(ref, { signal });
      return object && isOwn(object, known.fault, context) ? [object] : [];
    });
    if (!own && (await client.find(ref, { signal }))) throw new Error(withoutMarks(what));
    if (!kills(known)) await tellGone(known.pods, client, context);
    if (!own) {
      if (!kills(known)) context.hadEnded?.(`${what} was deleted by someone else`);
      return `nothing to delete: this run has no ${known.chaos}`;
    }
    const uid = own.metadata?.uid ?? "";
    await client.remove(ref, uid, { signal });
    // The object only disappears once the controller has recovered the last pod.
    for (;;) {
      const chaos = await findChaos(client, ref, context);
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

  fromTags(fault, things) {
    const thing = things[0]!;
    const { chaos } = left.parse(thing.left);
    readLeft(things, chaosResource(chaos).name, left);
    return { fault, lastsMs: 0, chaos, namespace: thing.namespace ?? "", pods: [], peers: [], spec: {} };
  },

  byHand(undoRecord, environment, run) {
    const known = record.parse(undoRecord);
    const { resource, namespace, name } = refFor(known, { run });
    return [kubectl(environment, "-n", namespace, "delete", resource.name, name)];
  },
});

type PodRef = z.output<typeof podRefs>[number];

function refOf({ namespace, name, uid }: Pod): PodRef {
  return { namespace, name, uid };
}

/** `PodChaos` that kills the pods, leaving nothing to recover. */
function kills({
  chaos,
  spec,
}: {
  readonly chaos: ChaosKind;
  readonly spec: Readonly<Record<string, unknown>>;
}): boolean {
  return chaos === "PodChaos" && spec["action"] === "pod-kill";
}

/**
 * Whether the pods stop answering entirely. A partition from specific peers, or in one direction, lets other traffic
 * through.
 */
function silences({
  chaos,
  spec,
  peers,
}: {
  readonly chaos: ChaosKind;
  readonly spec: Readonly<Record<string, unknown>>;
  readonly peers?: object | undefined;
}): Pick<Target, "silenced" | "isCutOff"> {
  if (chaos === "PodChaos" && spec["action"] === "pod-failure") return { silenced: true };
  const isFromAll = peers === undefined && spec["target"] === undefined && spec["externalTargets"] === undefined;
  return chaos === "NetworkChaos" && spec["action"] === "partition" && isFromAll
    ? { silenced: true, isCutOff: true }
    : {};
}

function refFor(
  { fault, chaos, namespace }: Pick<z.output<typeof record>, "fault" | "chaos" | "namespace">,
  context: Pick<FaultContext, "run">,
): ObjectRef & { readonly namespace: string } {
  return { resource: chaosResource(chaos), namespace, name: objectName(fault, context) };
}

const allSecrets = new WeakMap<World["mask"], Map<string, Secrets>>();

/** The undo record only refers to the secrets in a spec, such as header values. Only the injection needs them. */
function secretsOf(world: World, fault: string): Secrets {
  const byFault = allSecrets.get(world.mask) ?? allSecrets.set(world.mask, new Map()).get(world.mask)!;
  if (!byFault.has(fault)) byFault.set(fault, new Secrets(world));
  return byFault.get(fault)!;
}

function objectFor(known: z.output<typeof record>, context: TagContext & { readonly world: World }): object {
  const { fault, lastsMs, chaos, spec, pods, peers } = known;
  return {
    apiVersion: chaosVersion,
    kind: chaos,
    metadata: {
      name: objectName(fault, context),
      annotations: annotationsFor(fault, lastsMs, { chaos }, context),
      labels: { "app.kubernetes.io/managed-by": "firedrill" },
    },
    spec: {
      ...secretsOf(context.world, fault).open(spec),
      ...selecting(pods),
      ...(peers.length > 0 ? { target: selecting(peers) } : {}),
      ...(kills(known) ? {} : { duration: `${Math.ceil((lastsMs + graceMs) / 1_000)}s` }),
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

async function stillThere(pods: readonly PodRef[], client: KubernetesClient, context: FaultContext): Promise<PodRef[]> {
  const { signal } = context;
  const live = await Promise.all(
    pods.map(({ namespace, name }) =>
      retry(context, () => client.find<V1Pod>({ resource: resources.pods, namespace, name }, { signal })),
    ),
  );
  return pods.filter(({ uid }, index) => live[index]?.metadata?.uid === uid);
}

async function tellGone(pods: readonly PodRef[], client: KubernetesClient, context: FaultContext): Promise<void> {
  const there = await stillThere(pods, client, context);
  for (const pod of pods) if (!there.includes(pod)) context.notAsBefore?.(`pod ${pod.name} no longer exists`);
}

async function findChaos(
  client: KubernetesClient,
  ref: ObjectRef,
  { signal }: Pick<FaultContext, "signal">,
): Promise<ChaosObject | undefined> {
  const object = await client.find(ref, { signal });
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
        const busy = pods.filter((pod) => phaseOf(object, pod)?.says.startsWith("Injected"));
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
async function untilInjected(
  client: KubernetesClient,
  ref: ObjectRef,
  { clock, signal, stopping }: Pick<FaultContext, "clock" | "signal" | "stopping">,
): Promise<void> {
  const untilMs = clock.now() + injectsWithinMs;
  for (;;) {
    const chaos = await findChaos(client, ref, { signal });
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
