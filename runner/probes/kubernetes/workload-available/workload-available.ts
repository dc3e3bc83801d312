import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import {
  ExpectedError,
  isOwnedBy,
  matchesPatterns,
  type Answer,
  type WatchedWorkload,
  type WatchScope,
} from "../../../core/index.ts";
import {
  defineProbe,
  describeSelect,
  heartbeatRule,
  inNamespaces,
  podNodesRule,
  workloadKey,
} from "../../../kinds/index.ts";
import { atLeastSchema, countText, namesOf, wantedOf, type AtLeast } from "../../counts.ts";
import { answerOf, PodTally, type Count } from "../watching/standing.ts";
import { podsPrediction } from "../../predictions.ts";
import { needsEach, selectedPods } from "../../affected-by.ts";
import { podsIfAllowed, requireKubernetes, watchedStream } from "../watching/watches.ts";
import { answerAtLevel, followLeavingDaemons, followLevels } from "../watching/replica-levels.ts";
import {
  collectionsOf,
  inferWorkloads,
  keyOfWorkload,
  ownerMatcher,
  podsOfOthers,
  trackCustomRollouts,
} from "../watching/custom-workloads.ts";
import { unlessForbidden } from "../../../platform/index.ts";

/** A replica counts only if both its controller and the pod's own standing say that it is ready. */
export default defineProbe<{ atLeast?: AtLeast }>({
  summary: "checks that workloads have all their pods available",
  description:
    "It watches Deployments, StatefulSets, DaemonSets and Argo Rollouts. It also watches a custom resource's pods if they have `restartPolicy: Always`. It also watches a Job if `select.owner` names it. A Job's pods count as available while they run and after they have succeeded. For a custom resource that creates its pods directly, the probe always expects as many pods as at the start. Other workloads have a number of replicas. If a fault scales such a workload down, the removed pods count as missing. If an autoscaler or a person scales it, the probe expects the new number of pods. Scaling down during an outage doesn't count as a recovery. In a drill that has a `command` fault, the probe always expects the original number, because the command may have done the scaling. A rollout only counts as an outage while replicas are missing. Unless you set `atLeast`, the rollout also has to finish before the workload has recovered. If a Deployment, StatefulSet or DaemonSet is created during the run, the probe starts watching it once it is available.",
  example: { select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({
    atLeast: atLeastSchema
      .optional()
      .describe(
        "How many pods of each workload must be available, of any version, such as `4` or `75%`; defaults to all, on the newest version",
      ),
  }),
  traits: {
    wording: { failed: "replicas were unavailable", still: "replicas were still unavailable" },
    recoverySteps: ["ready"],
  },
  affectedBy: selectedPods,
  needsTargets: needsEach,
  selects: ["namespace", "labels", "names", "owner"],
  permissions: {
    iam: [],
    rbac: [inNamespaces("apps", ["deployments", "statefulsets", "daemonsets"], ["list", "watch"])],
    optionalRbac: [
      heartbeatRule,
      inNamespaces("apps", ["replicasets"], ["list", "watch"]),
      inNamespaces("", ["pods"], ["list", "watch"]),
      podNodesRule,
    ],
  },
  needs: ["kubernetes"],
  checksPodsDirectly: true,
  defaults: { everyMs: 500, timeoutMs: 3000 },

  async preflight({ select = {} }, { name, kubernetes }) {
    const lists = await Promise.all(scopesOf(select).map((scope) => kubernetes!.list(scope)));
    if (lists.flat().some((workload) => matches(workload, select))) return;
    const { namespace } = select;
    const [pods = [], replicaSets = []] = await Promise.all([
      unlessForbidden(kubernetes!.list({ collection: "pods", namespace })),
      unlessForbidden(kubernetes!.list({ collection: "replicasets", namespace })),
    ]);
    const inferred = inferWorkloads(podsOfOthers(pods, lists.flat(), select), replicaSets);
    requireSome(
      inferred.filter((workload) => matches(workload, select)),
      select,
      name,
    );
  },

  // A workload's labels are not those of its pods.
  predict: ({ select = {}, atLeast }, input) =>
    select.labels || select.names ? undefined : podsPrediction(select, atLeast, input),

  async open(spec, context) {
    const { name, clock, timeoutMs, hit } = context;
    const select: Select = spec.select ?? {};
    const cluster = requireKubernetes(context);
    const collections = await Promise.all(scopesOf(select).map((scope) => cluster.open(scope)));
    const builtIn = (): WatchedWorkload[] => collections.flatMap(({ items }) => [...items.values()]);
    const there = await podsIfAllowed(context, select.namespace);
    const isOwned = await ownerMatcher(cluster, select);
    const others = podsOfOthers(there?.pods.items.values() ?? [], builtIn(), select).filter(isOwned);
    const replicaSets =
      others.length > 0
        ? await unlessForbidden(cluster.open({ collection: "replicasets", namespace: select.namespace }))
        : undefined;
    const meant = (): WatchedWorkload[] =>
      [...builtIn(), ...inferWorkloads(others, replicaSets?.items.values() ?? [])].filter((workload) =>
        matches(workload, select),
      );
    const atFirst = requireSome(meant(), select, name);
    const daemons = there && followLeavingDaemons(context, there);
    const levelOf = followLevels(atFirst, "available", context, daemons);
    const refs = new Set(atFirst.map(keyOfWorkload));
    const tally =
      there &&
      new PodTally({
        context,
        ...there,
        workloads: meant,
        keyOf: (pod) => [workloadKey(pod)].find((key) => refs.has(key) && !daemons?.isLeaving(pod)),
      });

    const hasStarted = new Set(refs);
    const replacingNow = trackCustomRollouts(() => replicaSets?.items.values() ?? []);

    const judge = (): Answer => {
      const now = meant();
      const counts = tally?.counts();
      const gone = atFirst
        .filter((first) => !now.some((workload) => keyOfWorkload(workload) === keyOfWorkload(first)))
        .map(({ ref }) => `${ref} is gone`);
      const found = now.map((workload): Answer => {
        const key = keyOfWorkload(workload);
        const count = counts && refs.has(key) ? (counts.get(key) ?? { good: 0, unknown: 0 }) : undefined;
        const level = levelOf(workload);
        const own = stateOf({ ...workload, desired: level.required }, spec.atLeast, count, tally?.why);
        const state = own.value === "good" ? answerAtLevel(workload.ref, level, spec.atLeast) : own;
        if (state.value === "good" && workload.available > 0) hasStarted.add(key);
        return hasStarted.has(key) ? state : { ...state, value: "good" };
      });
      const complaints = [...gone, ...found.flatMap(({ value, why = "" }) => (value === "bad" ? [why] : []))];
      if (complaints.length > 0)
        return { value: "bad", why: [namesOf(complaints), ...(tally?.reasons() ?? [])].join("; ") };
      const replacing = spec.atLeast === undefined ? replacingNow() : undefined;
      const rollouts = now.flatMap((workload, index) => {
        const key = keyOfWorkload(workload);
        if (replacing?.has(key)) return `${workload.ref}: some pods are still on an older version`;
        return (
          rolloutOf({ ...workload, desired: daemons?.sizeOf(workload) ?? workload.desired }, spec.atLeast) ??
          found[index]!.why ??
          []
        );
      });
      return (
        found.find(({ value }) => value === "unknown") ?? {
          value: "good",
          ...(rollouts.length > 0 && { inProgress: true, why: namesOf(rollouts) }),
        }
      );
    };
    return {
      streams: [
        watchedStream({
          name,
          clock,
          timeoutMs,
          collections: [...collections, ...(replicaSets ? [replicaSets] : []), ...(tally?.collections ?? [])],
          judge,
          hit,
        }),
      ],
      async close() {
        daemons?.close();
        tally?.close();
      },
    };
  },
});

/** Not filtered by label: the pods of a workload that is filtered out would pass for those of a custom resource. */
function scopesOf(select: Select): WatchScope<"deployments" | "statefulsets" | "daemonsets">[] {
  return collectionsOf(select).map((collection) => ({ collection, namespace: select.namespace }));
}

function requireSome(workloads: readonly WatchedWorkload[], select: Select, probe: string): readonly WatchedWorkload[] {
  if (workloads.length > 0) return workloads;
  throw ExpectedError.ofProbe(probe, `select ${describeSelect(select)} matches no workload`);
}

function matches(workload: WatchedWorkload, { names, labels = {}, owner }: Select): boolean {
  return (
    (names?.includes(workload.name) ?? true) && isOwnedBy(workload, owner) && matchesPatterns(workload.labels, labels)
  );
}

/** What `kubectl rollout status` would still wait for; with `atLeast`, any version will do. */
function rolloutOf(
  { ref, desired, updated, all, observed }: WatchedWorkload,
  atLeast: AtLeast | undefined,
): string | undefined {
  if (!observed) return `${ref}: its controller has not processed the latest change`;
  if (atLeast !== undefined) return undefined;
  if (updated < desired) return `${ref}: ${countText(updated, desired, "up to date")}`;
  return all > updated ? `${ref}: ${all - updated} still on an older version` : undefined;
}

/** @param count its pods by standing; undefined if we may not watch them */
function stateOf(
  { ref, desired, ready, available }: WatchedWorkload,
  atLeast: AtLeast | undefined,
  count: Count | undefined,
  whyUnknown = "",
): Answer {
  const bad = (what: string): Answer => ({ value: "bad", why: `${ref}: ${what}` });
  const wanted = wantedOf(atLeast, desired);
  if (ready < wanted) return bad(countText(ready, wanted, "ready", desired));
  if (available < wanted) return bad(countText(available, wanted, "available", desired));
  const stands = answerOf(count ?? { good: available, unknown: 0 }, wanted, "ready", whyUnknown, desired);
  return stands.value === "bad" ? bad(stands.why!) : stands;
}
