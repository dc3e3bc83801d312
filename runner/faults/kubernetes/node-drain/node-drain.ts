import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import {
  count,
  formatWorkloadId,
  isDaemon,
  listed,
  parseWorkloadId,
  type Cluster,
  type Node,
  type Pod,
} from "../../../core/index.ts";
import {
  clusterOf,
  defineFault,
  inCluster,
  matchNodes,
  matchPods,
  nodeInventoryRules,
  nodeTarget,
  pickFrom,
  podTarget,
  requireTargets,
  type PlanContext,
} from "../../../kinds/index.ts";
import { mostDown, podLimitOf, workloadSums } from "../../../planning/index.ts";
import { kubectl, resources, type V1Node, type V1Pod, type World } from "../../../platform/index.ts";
import { annotationMarks, ifUnchanged } from "../../../undoing/index.ts";
import { askBudgets, evictionRules } from "../objects/eviction.ts";
import { goneWithinMs, podKilling, podNames, seenToEnd } from "../objects/pods.ts";
import { othersServe, shutdownRemedies } from "../objects/pod-remedies.ts";
import { preflightDeletions, preflightEvictions, preflightPatch } from "../objects/dry-runs.ts";
import { budgetRule, drain } from "./drain.ts";

const marks = annotationMarks({
  /** The record lists the nodes that were not already cordoned. */
  record: z.strictObject({ nodes: z.array(z.strictObject({ name: z.string(), uid: z.string() })) }),
  mark: z.strictObject({}),
  changes: { list: "nodes", resource: resources.nodes },
});

export default defineFault({
  name: "node-drain",
  summary: "cordons Kubernetes nodes and evicts their pods",
  undoneBy: "uncordoning the nodes that it cordoned",
  notes: [
    "It works like `kubectl drain --ignore-daemonsets`. It normally skips nodes that have no pod to evict. With `workloads` and no `pick`, it cordons every matching node. DaemonSet, static and finished pods stay. The drill is refused if a pod has no controller, unless `force` is set.",
    "The drain is complete once every evicted pod is gone. It fails if a disruption budget still refuses an eviction after `within`, or if a pod is still there a minute after its grace period. The drill is then broken, whatever its SLOs say.",
    "If `select.pick` is a number, firedrill prefers nodes whose pods the environment allows it to evict.",
    "With `workloads`, the drill can't pass if a new pod of those workloads is on a drained node when the fault is undone. If you drain a whole zone, those pods have to leave the zone, so a new node in the same zone doesn't help.",
  ],
  example: { for: "2m", select: { zone: "any", pick: 1 } },
  schema: z.strictObject({
    within: positiveDuration
      .default(30_000)
      .describe("How long to retry an eviction that a disruption budget refuses, before the drain has failed"),
    force: z
      .boolean()
      .default(false)
      .describe(
        "Also evicts pods that no controller would recreate. The environment has to list them under `allowLoss`. Without it, the drill is refused if there are such pods",
      ),
    deleteEmptyDirData: z
      .boolean()
      .default(true)
      .describe("Evicts pods even though their `emptyDir` volumes are lost; with `false` the drill is refused instead"),
    workloads: z
      .array(z.string().regex(/^[^/]+\/[^/]+\/[^/]+$/, { error: "give namespace/kind/name: shop/deployment/web" }))
      .min(1)
      .optional()
      .describe(
        "Removes only the pods of these workloads, such as `shop/deployment/web`. If `select` has no `pick`, all selected nodes are cordoned, even those without such a pod",
      ),
    kill: z
      .boolean()
      .optional()
      .describe("Deletes the pods instead, with a grace period of 0 and whatever their disruption budgets say"),
  }),
  involves: ({ select = {}, workloads = [] }) => [
    select,
    ...workloads.map(parseWorkloadId).map(({ namespace, ref }) => ({ namespace, owner: ref })),
  ],
  selects: ["node", "labels", "zone", "notZone", "names", "pick"],
  needs: ["kubernetes"],
  permissions: {
    rbac: [...nodeInventoryRules, ...evictionRules, inCluster("", ["nodes"], ["get", "patch"])],
    optionalRbac: [budgetRule],
  },
  conditionalPermissions: [
    { neededFor: "kill: true", ...podKilling.permissions, whenSet: ({ kill }) => kill === true },
  ],
  wording: { participle: "drained" },
  isSelfVerifying: true,
  ...marks.recovery,

  async prepare(spec, context) {
    const { inventory, rng, world } = context;
    const select = spec.select ?? {};
    const cluster = clusterOf(inventory, spec.id);
    const { workloads, kill } = spec;
    const movable = matchPods(cluster, {}).filter((pod) => !pod.mirror && !isDaemon(pod) && isAmong(pod, workloads));
    const evictable = movable.filter(({ workload }) => !kill || spec.force || workload !== undefined);
    // Draining an empty node would prove nothing.
    const matched = matchNodes(cluster, select);
    const occupied = matched.filter(({ name }) => evictable.some(({ node }) => node === name));
    const { pick = "all" } = select;
    const drawn = workloads && pick === "all" && occupied.length > 0 ? matched : pickFrom(occupied, pick, rng);
    const byNode = Map.groupBy(evictable, ({ node }) => node);
    const podsOn = ({ name }: Node): Pod[] => byNode.get(name) ?? [];
    const isAllowed = (node: Node): boolean => mayEvict(podsOn(node), spec.force, context);
    const isGentle = (node: Node): boolean => isAllowed(node) && keepsShares(podsOn(node), cluster, world);
    const isBetter = [isGentle, isAllowed].find((is) => occupied.filter(is).length >= Math.max(1, drawn.length));
    const isRedrawn = typeof pick === "number" && isBetter && !drawn.every(isBetter);
    const picked = isRedrawn ? pickFrom(occupied.filter(isBetter), pick, rng) : drawn;
    requireTargets(picked, spec.select, spec.id, "node with a pod to evict", cluster.nodes);
    const isThere = ({ node }: Pod): boolean => picked.some(({ name }) => name === node);
    const pods = evictable.filter(isThere);
    const alone = pods.filter(({ workload }) => workload === undefined);
    const [losing, budgets] = await Promise.all([withEmptyDir(pods, world), askBudgets(kill ? [] : pods, world)]);
    const cordons = picked.filter(({ unschedulable }) => !unschedulable);
    const removal = kill
      ? `${podKilling.says(pods, 0)}; other pods stay`
      : `evict ${count(pods.length, "pod")} (not undone); ${workloads ? "other" : "DaemonSet and static"} pods stay; ` +
        `the drain fails if a disruption budget still refuses after ${formatDuration(spec.within)}${budgets.says}`;
    const names = picked.map(({ name }) => name);
    context.plan({
      targets: [...picked.map((node) => ({ ...nodeTarget(node), survives: true as const })), ...pods.map(podTarget)],
      says:
        `drain ${names.join(", ")}: cordon (undone by uncordon) and ${removal}` +
        (spec.force && alone.length > 0 ? `; nothing replaces ${podNames(alone)}` : "") +
        (losing.length === 0 ? "" : `; the emptyDir volumes of ${podNames(losing)} are lost`),
      movesTargets: true,
      ...(!kill && othersServe(pods, inventory) && { remedies: shutdownRemedies(pods) }),
      ...(!kill && !workloads && { isMaintenance: true }),
      ...(!kill && { waitsMs: spec.within + goneWithinMs(pods) }),
      effectWithinMs: goneWithinMs(pods, kill ? 0 : undefined),
      objections: [
        ...budgets.objections,
        ...(spec.force || alone.length === 0
          ? []
          : [`no controller would recreate ${podNames(alone)}; select another node, or set force to true`]),
        ...(spec.deleteEmptyDirData || losing.length === 0
          ? []
          : [`the emptyDir volumes of ${podNames(losing)} would be lost, which deleteEmptyDirData: false forbids`]),
        ...cordons.flatMap((node) => marks.objection(`node ${node.name}`, node) ?? []),
      ],
    });
    return { nodes: cordons.map(({ name, uid }) => ({ name, uid })), drained: pick === "all" ? select : { names } };
  },

  async preflight(settings, context) {
    for (const node of context.state.nodes) {
      const { name, uid } = node;
      const ref = { resource: resources.nodes, name };
      const metadata = { uid, annotations: marks.annotations(context, node) };
      await preflightPatch("its undo", ref, marks.removal({ uid }, { spec: { unschedulable: null } }), context);
      await preflightPatch("it", ref, { metadata, spec: { unschedulable: true } }, context);
    }
    await (settings.kill ? preflightDeletions : preflightEvictions)(settings, context);
  },

  async inject({ kill, within }, context) {
    const { targets, state, planned } = context;
    for (const node of state.nodes)
      await context.strike([node.uid], () => marks.annotate(node, context, { spec: { unschedulable: true } }));
    const pods = targets.filter(({ kind }) => kind === "pod");
    if (kill) return podKilling.inject(pods, 0, context);
    await drain(targets, { withinMs: within, goneWithinMs: planned.effectWithinMs ?? 0 }, context);
  },

  async isActive(_settings, context) {
    const { targets } = context;
    const client = await context.world.kubernetes();
    const nodes = targets
      .filter(({ kind }) => kind === "node")
      .map(async ({ id, name }) => {
        const node = await client.find<V1Node>({ resource: resources.nodes, name }, { signal: context.signal });
        const active = node?.metadata?.uid !== id || node.spec?.unschedulable === true;
        return { id, active, says: active ? `${name} is cordoned` : `${name} is not cordoned` };
      });
    const pods = targets.filter(({ kind }) => kind === "pod");
    return [...(await Promise.all(nodes)), ...(await seenToEnd(pods, context))];
  },

  /** A cordon keeps out no pod that tolerates it, and doesn't cover a node that joins later. */
  async finalCheck({ workloads }, { targets, state, world, signal }) {
    if (!workloads) return [];
    const namespaces = [...new Set(workloads.map((id) => parseWorkloadId(id).namespace))];
    const cluster = await (await world.kubernetes()).cluster({ signal, namespaces });
    const nodes = new Set<string | undefined>(matchNodes(cluster, state.drained).map(({ name }) => name));
    const back = matchPods(cluster, {}).filter(
      (pod) => nodes.has(pod.node) && isAmong(pod, workloads) && !targets.some(({ id }) => id === pod.uid),
    );
    return back.length === 0
      ? []
      : [`${podNames(back)} started on ${listed([...new Set(back.map(({ node }) => node!))])}`];
  },

  async undo(_settings, context) {
    if (context.state.nodes.length === 0) return "nothing to uncordon: all were already cordoned";
    const client = await context.world.kubernetes();
    // Autoscalers remove empty nodes. Whether one that is gone is missed is for its target record to say.
    const { notAsBefore: _, ...allowingRemoval } = context;
    const isCordoned = ({ spec }: V1Node): boolean => spec?.unschedulable === true;
    const own = await marks.findMarked(allowingRemoval, isCordoned);
    if (own.length === 0) return "nothing to uncordon: no node has the annotations of this run";
    const said: string[] = [];
    for (const { ref, object } of own) {
      const cordoned = isCordoned(object);
      const others = `${ref.name} was uncordoned by someone else`;
      if (!cordoned) context.hadEnded?.(others);
      // null removes the key, as uncordon does.
      const patch = marks.removal(ifUnchanged(object), cordoned ? { spec: { unschedulable: null } } : {});
      const { spec } = await client.merge<V1Node>(ref, patch, { signal: context.signal });
      if (spec?.unschedulable === true) throw new Error(`node ${ref.name} is still cordoned`);
      context.progress?.done(ref.uid);
      said.push(cordoned ? `uncordoned ${ref.name}` : others);
    }
    return said.join("; ");
  },

  byHand: ({ nodes }, { environment, isPending }) =>
    nodes.filter(({ uid }) => isPending(uid)).map(({ name }) => kubectl(environment, "uncordon", name)),
});

/** Whether the drill and the environment let each of these pods go. The guard has the last word. */
function mayEvict(pods: readonly Pod[], force: boolean, { world, isAllowed }: PlanContext): boolean {
  return pods.every(
    (pod) =>
      (force || pod.workload !== undefined) &&
      world.environment.kubernetes?.namespaces?.includes(pod.namespace) !== false &&
      isAllowed?.(podTarget(pod)) !== false,
  );
}

/** Whether every workload stays within the environment's `podsOfWorkload` if these pods go at once, or keeps a pod. */
function keepsShares(pods: readonly Pod[], cluster: Cluster, { environment }: World): boolean {
  return workloadSums(pods.map(podTarget), cluster).every(
    (sum) => sum.down + sum.taken <= mostDown(podLimitOf(environment, sum), sum.desired),
  );
}

function isAmong({ namespace, workload }: Pod, workloads: readonly string[] | undefined): boolean {
  return workloads?.includes(formatWorkloadId(namespace, workload)) ?? true;
}

/** The pods that use an emptyDir. The inventory has no pod volumes, so the pods of their nodes are read again. */
async function withEmptyDir(pods: readonly Pod[], world: World): Promise<Pod[]> {
  const client = await world.kubernetes();
  const { base, name } = resources.pods;
  const nodes = [...new Set(pods.flatMap(({ node }) => node ?? []))];
  const having = await Promise.all(
    nodes.map((node) =>
      client.all<V1Pod, string>({ base, name }, { fieldSelector: `spec.nodeName=${node}` }, ({ metadata, spec }) =>
        spec?.volumes?.some(({ emptyDir }) => emptyDir) ? metadata?.uid : undefined,
      ),
    ),
  );
  const uids = new Set(having.flat());
  return pods.filter(({ uid }) => uids.has(uid));
}
