/** Risks that only a change reveals: many workloads have no budget, but losing one is a step back. */
import { count, formatWorkloadId, isDaemon, parseRef } from "../../../core/index.ts";
import {
  budgetSelects,
  labelsOf,
  matchesSelector,
  minHealthy,
  stopsAllPods,
  workloadIdOf,
} from "../../../kubernetes-model/index.ts";
import { identify } from "../../risk.ts";
import type { SeenPod, Snapshot } from "../../snapshot.ts";
import type { Revealed } from "../overlay.ts";
import { serviceIdOf, type Graphs } from "./links/graph.ts";
import { carriesTraffic } from "./links/traffic.ts";
import { idOf, type Workload } from "./pods.ts";

export const zoneKey = "topology.kubernetes.io/zone";
export const hostnameKey = "kubernetes.io/hostname";

/** 2 if its pods must be apart by this label of nodes, 1 if that is preferred, else 0. */
export function spreadStrength({ namespace, spec: { rules, labels }, wants }: Workload, key: string): number {
  const strengths = rules
    .filter(({ topologyKey }) => topologyKey === key || (key === hostnameKey && topologyKey === zoneKey))
    .filter(
      ({ kind, namespaces, selector }) =>
        kind !== "affinity" && namespaces.includes(namespace) && matchesSelector(selector, labels),
    )
    .map(({ required, maxSkew = 1 }) => (required ? (maxSkew < Math.max(2, wants) ? 2 : 0) : 1));
  return Math.max(0, ...strengths);
}

interface State {
  readonly workload: Workload;
  readonly pods: readonly SeenPod[];
  readonly budgets: Snapshot["budgets"];
  /** The fewest replicas that it may be scaled to. */
  readonly min: number;
}

type Loss = Pick<Revealed, "says" | "leads" | "fix">;
type Check = (was: State | undefined, is: State) => Loss | false;

/** By the kind of risk. Each `says` follows the workload's name. */
const checks: Readonly<Record<string, Check>> = {
  unschedulable(was, { pods }) {
    const pendingIn = (some: readonly SeenPod[] = []): number => some.filter(({ node }) => node === undefined).length;
    return (
      pendingIn(pods) > pendingIn(was?.pods) && {
        says: "gets pods that no node can take",
        leads: "They stay Pending, and its rollout doesn't finish, until a suitable node is added.",
        fix: "Check its requests, claims and placement rules. If only the extra pod of a rollout has no place, set maxUnavailable to 1.",
      }
    );
  },
  "budget-dropped"(was, is) {
    const protecting = (state?: State) => state?.budgets.find((budget) => minHealthy(budget) > 0);
    return (
      protecting(was) !== undefined &&
      is.workload.wants > 1 &&
      !protecting(is) && {
        says: "is no longer protected by a disruption budget",
        leads: "Draining nodes may evict all its pods at once.",
        fix: "Keep a PodDisruptionBudget that selects its pods and leaves at least one running.",
      }
    );
  },
  "budgets-overlap": (was, { budgets }) =>
    budgets.length > Math.max(1, was?.budgets.length ?? 0) && {
      says: `is covered by ${budgets.length} disruption budgets`,
      leads: "Kubernetes refuses to evict a pod with more than one, so its nodes can't be drained.",
      fix: "Keep only one of them.",
    },
  "spread-dropped"(was, { workload }) {
    if (!was || workload.wants < 2) return false;
    const key = was.workload.spec.rules
      .map(({ topologyKey }) => topologyKey)
      .find((one) => spreadStrength(workload, one) < spreadStrength(was.workload, one));
    if (key === undefined) return false;
    const isPreferred = spreadStrength(workload, key) > 0;
    const domains = { [zoneKey]: "zones", [hostnameKey]: "nodes" }[key] ?? key;
    return {
      says: `is no longer ${isPreferred ? "required to" : "configured to"} spread over ${domains}`,
      leads: "This rollout, or any later one, may put all its pods in one place.",
      fix: "Keep its topology spread constraint or pod anti-affinity, with a selector that matches its pods.",
    };
  },
  "rollout-at-once"(was, { workload }) {
    const stopsAll = ({ ref, spec, wants }: Workload): boolean => stopsAllPods(ref, spec.strategy, wants);
    return (
      was !== undefined &&
      workload.wants > 0 &&
      !isDaemon(workload) &&
      stopsAll(workload) &&
      !stopsAll(was.workload) && {
        says: "goes down in every rollout from now on",
        leads: "All its pods are stopped before a new one is ready.",
        fix: "Use RollingUpdate, with maxUnavailable below the number of replicas.",
      }
    );
  },
  "scales-to-one": (was, { min, workload }) =>
    was !== undefined &&
    was.min > 1 &&
    min < 2 &&
    workload.wants > 1 && {
      says: `may be scaled down to ${count(min, "replica")}`,
      leads: "Whenever its load is low, the loss of one node takes it down.",
      fix: "Set minReplicas to at least 2.",
    },
};

function statesOf(snapshot: Snapshot): Map<string, State> {
  const podsOf = Map.groupBy(snapshot.pods, workloadIdOf);
  const budgetsIn = Map.groupBy(snapshot.budgets, ({ namespace }) => namespace);
  const minOf = new Map(
    snapshot.autoscalers?.map(({ namespace, workload, min }) => [formatWorkloadId(namespace, workload), min]),
  );
  return new Map(
    snapshot.workloads
      .filter((workload): workload is Workload => workload.spec !== undefined)
      .map((workload) => {
        const id = idOf(workload);
        const pods = podsOf.get(id) ?? [];
        const selecting = (pod: SeenPod) =>
          (budgetsIn.get(pod.namespace) ?? []).filter((budget) => budgetSelects(budget, labelsOf(pod, snapshot)));
        // A primary and its replicas may each have their own.
        const [budgets = []] = [...Map.groupBy(pods, ({ labels }) => labels).values()]
          .map(([pod]) => selecting(pod!))
          .sort((a, b) => b.length - a.length);
        return [id, { workload, pods, budgets, min: minOf.get(id) ?? workload.wants }];
      }),
  );
}

/** What has got worse between two snapshots, beyond what their forecasts show. */
export function lostSafeguards(before: Snapshot, after: Snapshot, links?: Graphs): Revealed[] {
  const old = statesOf(before);
  for (const [is, was] of links?.renamed ?? []) {
    const state = old.get(serviceIdOf(links!.before.objects.get(was)!));
    if (state) old.set(serviceIdOf(links!.after.objects.get(is)!), state);
  }
  const ofWorkloads = [...statesOf(after)].flatMap(([id, state]) =>
    Object.entries(checks).flatMap(([kind, check]): Revealed[] => {
      const loss = check(old.get(id), state);
      if (!loss) return [];
      const object = `${state.workload.namespace}/${parseRef(state.workload.ref).name}`;
      return [{ ...identify(kind, id), ...loss, severity: "medium", says: `${object} ${loss.says}` }];
    }),
  );
  return [...deletedInUse(before, after, links), ...ofWorkloads];
}

function deletedInUse(before: Snapshot, after: Snapshot, links: Graphs | undefined): Revealed[] {
  const services = new Set(after.services.map(({ namespace, name }) => `${namespace}/${name}`));
  const claims = new Set(after.volumes.map(({ namespace, claim }) => `${namespace}/${claim}`));
  const used = new Set(
    before.pods.flatMap(({ namespace, claims: own = [] }) => own.map((claim) => `${namespace}/${claim}`)),
  );
  return [
    ...before.services
      .filter(({ namespace, name, ready }) => ready > 0 && !services.has(`${namespace}/${name}`))
      .filter(({ namespace, name }) => !links || carriesTraffic(links.before, `Service ${namespace}/${name}`))
      .map(({ namespace, name }): Revealed => ({
        ...identify("service-deleted", `${namespace}/${name}`),
        severity: "high",
        says: `the Service ${namespace}/${name} no longer exists`,
        leads: "Whatever still calls it fails.",
        fix: "Keep it, or accept this risk if nothing calls it any more.",
      })),
    ...before.volumes
      .map(({ namespace, claim }) => `${namespace}/${claim}`)
      .filter((name) => !claims.has(name))
      .map((name): Revealed => ({
        ...identify("claim-deleted", name),
        severity: "high",
        says: `the claim ${name}${used.has(name) ? ", which is in use," : ""} is deleted`,
        leads: "No new pod can mount it, and its data may be deleted with it.",
        fix: "Keep it, or accept this risk if its data is no longer needed.",
      })),
  ];
}
