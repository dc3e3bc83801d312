import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import {
  ExpectedError,
  isOwnedBy,
  matchesPatterns,
  messageOf,
  sum,
  type Answer,
  type ClusterWatch,
  type WatchedCollection,
  type WatchedNode,
  type WatchedPod,
  type WatchedWorkload,
} from "../../../core/index.ts";
import {
  defineProbe,
  describeSelect,
  heartbeatRule,
  inNamespaces,
  isOwnPod,
  labelSelectorOf,
  matchesZone,
  matchPods,
  podNodesRule,
  workloadKey,
  type ProbeContext,
} from "../../../kinds/index.ts";
import { firstLevel, isActivePod, type ReplicaLevel } from "../../../kubernetes-model/index.ts";
import { atLeastSchema, wantedOfThoseThere, type AtLeast } from "../../counts.ts";
import { answerOf, PodTally, type Count } from "../watching/standing.ts";
import { podsPrediction } from "../../predictions.ts";
import { requireKubernetes, watchedStream } from "../watching/watches.ts";
import { answerAtLevel, followLeavingDaemons, followLevels, type LeavingDaemons } from "../watching/replica-levels.ts";
import { withSpared } from "../../lost-zones.ts";
import { needsEach, selectedPods } from "../../affected-by.ts";
import { collectionsOf, keyOfWorkload, ownerMatcher } from "../watching/custom-workloads.ts";

const none: Count = { good: 0, unknown: 0 };

export default defineProbe<{ atLeast?: AtLeast }>({
  summary: "checks that workloads have all their pods ready",
  description:
    "Killed pods never count, but their replacements do. A Job's pod that succeeds during the run also counts as ready.",
  example: { select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({
    atLeast: atLeastSchema
      .optional()
      .describe(
        "How many pods must be ready, such as `4` or `90%`; defaults to the desired replicas of their Deployments, StatefulSets and DaemonSets. For other workloads, or with `node`, `zone` or `notZone`, it defaults to as many as were ready at the start. If an autoscaler changes the number of replicas, the probe expects the new number. Scaling down during an outage doesn't count as a recovery. In a drill that has a `command` fault, the probe always expects the original number, because the command may have done the scaling",
      ),
  }),
  traits: { wording: { failed: "pods were not ready", still: "pods were still not ready" }, recoverySteps: ["ready"] },
  affectedBy: selectedPods,
  needsTargets: needsEach,
  selects: ["namespace", "labels", "owner", "node", "zone", "notZone"],
  permissions: {
    iam: [],
    rbac: [
      inNamespaces("", ["pods"], ["list", "watch"]),
      inNamespaces("apps", ["deployments", "statefulsets", "daemonsets"], ["list"]),
      podNodesRule,
    ],
    optionalRbac: [heartbeatRule, inNamespaces("apps", ["deployments", "statefulsets", "daemonsets"], ["watch"])],
  },
  needs: ["kubernetes"],
  checksPodsDirectly: true,
  defaults: { everyMs: 500, timeoutMs: 3000 },

  async preflight({ select = {}, atLeast }, { name, inventory, kubernetes }) {
    if (typeof atLeast === "number" || matchPods(inventory.kubernetes!, select).length > 0) return;
    if ((await desiredBy(kubernetes!, select)) > 0) return;
    // The inventory only has the namespaces that faults hit.
    const pods = await kubernetes!.list({
      collection: "pods",
      namespace: select.namespace,
      labelSelector: labelSelectorOf(select.labels),
    });
    const isOwned = await ownerMatcher(kubernetes!, select);
    const zones = zonesOf(inventory.kubernetes!.nodes);
    if (!pods.some((pod) => isActivePod(pod) && isOwned(pod) && matches(pod, select, zones)))
      throw nothingMeant(select, name);
  },

  predict: ({ select = {}, atLeast }, input) => podsPrediction(select, atLeast, input),

  async open(spec, context) {
    const { name, clock, timeoutMs, hit } = context;
    const cluster = requireKubernetes(context);
    const select: Select = spec.select ?? {};
    const { namespace, labels } = select;
    const pods = await cluster.open({ collection: "pods", namespace, labelSelector: labelSelectorOf(labels) });
    const nodes = await cluster.open({ collection: "nodes" });
    const isOwned = await ownerMatcher(cluster, select);
    let zones = zonesOf(nodes.items.values());
    const meant = [...pods.items.values()].filter(
      (pod) => isActivePod(pod) && isOwned(pod) && matches(pod, select, zones),
    );
    const daemons = followLeavingDaemons(context, { pods, nodes });
    const workloads =
      typeof spec.atLeast === "number" || isPlace(select) ? undefined : await follow(context, select, daemons);
    // Pods that are normally set apart count if there are no others.
    const onlyApart = meant.length > 0 && meant.every(({ apart }) => apart);
    const counts = (pod: WatchedPod): boolean =>
      (onlyApart || !pod.apart) && !(workloads?.collections.length && daemons.isLeaving(pod));
    const before = meant.filter((pod) => pod.ready && counts(pod));
    const most = workloads && mostOf(workloads, before);
    const first = most ? sum([...most().values()]) : 0;
    if (meant.length === 0 && first === 0 && typeof spec.atLeast !== "number") throw nothingMeant(select, name);
    const end = nodes.onChange(() => (zones = zonesOf(nodes.items.values())));
    const tally = new PodTally({
      context,
      pods,
      nodes,
      workloads: () => workloads?.collections.flatMap(({ items }) => [...items.values()]) ?? [],
      keyOf: (pod) => (counts(pod) && isOwned(pod) && matches(pod, select, zones) ? keyOf(pod) : undefined),
    });

    const judge = (): Answer => {
      const of = tally.counts();
      // Surplus pods of one workload don't make up for missing pods of another.
      const desired = most?.();
      const counted = desired
        ? [...desired].map(([key, atMost]) => atMostOf(withSpared(of.get(key) ?? none), atMost))
        : [...of.values()].map(withSpared);
      const count = { good: sum(counted.map(({ good }) => good)), unknown: sum(counted.map(({ unknown }) => unknown)) };
      const there = desired ? sum([...desired.values()]) : before.length;
      const levels = workloads?.levels() ?? [];
      const isWaking = levels.some(({ level }) => level.desired > 0);
      const wanted = (first > 0 || isWaking) && there === 0 ? 0 : wantedOfThoseThere(spec.atLeast, there);
      const answer = answerOf(count, wanted, "ready", tally.why, there);
      if (answer.value === "bad") return { ...answer, why: [answer.why, ...tally.reasons()].join("; ") };
      const all = [answer, ...levels.map(({ workload, level }) => answerAtLevel(workload.ref, level, spec.atLeast))];
      return all.find(({ value }) => value === "unknown") ?? all.find(({ inProgress }) => inProgress) ?? answer;
    };
    return {
      streams: [
        watchedStream({
          name,
          clock,
          timeoutMs,
          collections: [...tally.collections, ...(workloads?.collections ?? [])],
          judge,
          hit,
        }),
      ],
      async close() {
        end();
        daemons.close();
        tally.close();
      },
    };
  },
});

function nothingMeant(select: Select, probe: string): ExpectedError {
  const reason = `select ${describeSelect(select)} matches no pod, and no workload that would create one`;
  return ExpectedError.ofProbe(probe, reason);
}

type Zones = ReadonlyMap<string | undefined, string>;

function zonesOf(nodes: Iterable<Pick<WatchedNode, "name" | "zone">>): Zones {
  return new Map([...nodes].map(({ name, zone }) => [name, zone]));
}

function matches(pod: WatchedPod, select: Select, zones: Zones): boolean {
  const { labels = {}, node } = select;
  if (isOwnPod(pod)) return false;
  if (node !== undefined && pod.node !== node) return false;
  return matchesPatterns(pod.labels, labels) && matchesZone(zones.get(pod.node), select);
}

/** The workload that a pod counts towards, whatever its version; pods without one count together. */
function keyOf(pod: WatchedPod): string {
  return pod.workload === undefined ? "" : workloadKey(pod);
}

function atMostOf({ good, unknown }: Count, most: number): Count {
  return { good: Math.min(most, good), unknown: Math.min(most, good + unknown) - Math.min(most, good) };
}

function add(counts: Map<string, number>, pod: WatchedPod): void {
  const key = keyOf(pod);
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

/**
 * The most pods that count per workload, so that a surplus can't hide a shortfall elsewhere: its desired replicas or,
 * for kinds that we don't read, the number ready at the start. Bare pods only count if there is no workload that we
 * read.
 */
function mostOf({ levels }: Followed, ready: readonly WatchedPod[]): () => ReadonlyMap<string, number> {
  const wanted = () => new Map(levels().map(({ workload, level }) => [keyOfWorkload(workload), level.required]));
  const workloads = wanted();
  const others = new Map<string, number>();
  for (const pod of ready)
    if (workloads.size === 0 || (pod.workload !== undefined && !workloads.has(keyOf(pod)))) add(others, pod);
  return () => new Map([...wanted(), ...others]);
}

/** Workloads don't specify how many of their pods run on a node or in a zone. */
function isPlace({ node, zone, notZone }: Select): boolean {
  return node !== undefined || zone !== undefined || notZone !== undefined;
}

function isMeant(workload: WatchedWorkload, { labels = {}, owner }: Select): boolean {
  return isOwnedBy(workload, owner) && matchesPatterns(workload.podLabels, labels);
}

/**
 * The total desired replicas of the matching workloads; 0 when selecting by node or zone, which workloads don't
 * specify.
 */
async function desiredBy(cluster: Pick<ClusterWatch, "list">, select: Select): Promise<number> {
  if (isPlace(select)) return 0;
  const lists = await Promise.all(
    collectionsOf(select).map((collection) => cluster.list({ collection, namespace: select.namespace })),
  );
  return sum(lists.flat().flatMap((workload) => (isMeant(workload, select) ? [workload.desired] : [])));
}

interface Followed {
  readonly collections: readonly WatchedCollection<WatchedWorkload>[];
  /** Of each workload that existed at the start. */
  levels(): readonly { readonly workload: WatchedWorkload; readonly level: ReplicaLevel }[];
}

/**
 * Follows the desired replicas as others scale them; keeps the initial values if these credentials may list but not
 * watch.
 */
async function follow(context: ProbeContext, select: Select, daemons: LeavingDaemons): Promise<Followed> {
  const cluster = requireKubernetes(context);
  const scopes = collectionsOf(select).map((collection) => ({ collection, namespace: select.namespace }));
  try {
    const collections = await Promise.all(scopes.map((scope) => cluster.open(scope)));
    const atFirst = collections
      .flatMap(({ items }) => [...items.values()])
      .filter((workload) => isMeant(workload, select));
    const levelOf = followLevels(atFirst, "ready", context, daemons);
    return {
      collections,
      levels: () =>
        atFirst
          .map((first) => collections.flatMap(({ items }) => items.get(first.uid) ?? [])[0] ?? first)
          .map((workload) => ({ workload, level: levelOf(workload) })),
    };
  } catch (error) {
    context.note(`probe ${context.name} uses the replica counts from the start of the run: ${messageOf(error)}`);
    const lists = await Promise.all(scopes.map((scope) => cluster.list(scope)));
    const meant = lists.flat().filter((workload) => isMeant(workload, select));
    const levels = meant.map((workload) => ({ workload, level: firstLevel(workload) }));
    return { collections: [], levels: () => levels };
  }
}
