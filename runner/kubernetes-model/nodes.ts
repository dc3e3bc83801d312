/** Which nodes a pod may run on, whatever else runs there. */
import type { V1Node } from "@kubernetes/client-node";
import type { ClusterWorkload } from "./cluster.ts";
import { amountOf } from "./quantities.ts";
import { isReady } from "./readiness.ts";
import type { NodeTerm, PlacementRule, PodNeeds, SeenNode } from "./schemas.ts";
import { matchesSelector } from "./selectors.ts";

type Tolerant = Pick<PodNeeds, "tolerations">;
type Toleration = PodNeeds["tolerations"][number];
type Taint = SeenNode["taints"][number];
type NamedNode = Pick<SeenNode, "name" | "labels">;

export function seenNodeOf({ metadata, spec, status }: V1Node): SeenNode {
  const machine = /\/(i-[0-9a-z]+)$/.exec(spec?.providerID ?? "")?.[1];
  const room = status?.allocatable ?? status?.capacity;
  const address = status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
  return {
    name: metadata?.name ?? "",
    zone: metadata?.labels?.["topology.kubernetes.io/zone"] ?? "",
    ready: isReady({ status }),
    cordoned: spec?.unschedulable ?? false,
    ...(address === undefined ? {} : { address }),
    ...(machine === undefined ? {} : { machine }),
    labels: metadata?.labels ?? {},
    taints: (spec?.taints ?? []).map(({ key, value = "", effect }) => ({ key, value, effect })),
    cpuMilli: Math.round(amountOf(room?.["cpu"]) * 1_000),
    memoryBytes: amountOf(room?.["memory"]),
    pods: amountOf(room?.["pods"]),
  };
}

/** Regardless of free capacity. */
export function mayRunOn(needs: PodNeeds, node: SeenNode): boolean {
  return node.ready && (!node.cordoned || toleratesCordon(needs)) && belongsOn(needs, node);
}

/** By its labels and taints alone, as a DaemonSet chooses its nodes. */
export function belongsOn(needs: PodNeeds, node: SeenNode): boolean {
  return selectsNode(needs, node) && toleratesNode(needs, node);
}

export function selectsNode(
  { selector, nodeTerms }: Pick<PodNeeds, "selector" | "nodeTerms">,
  node: NamedNode,
): boolean {
  return matchesSelector({ matchLabels: selector }, node.labels) && matchesTerms(nodeTerms, node);
}

/** @param terms undefined matches any node */
export function matchesTerms(terms: readonly NodeTerm[] | undefined, node: NamedNode): boolean {
  return (
    terms === undefined ||
    terms.some(
      ({ labels, fields }) =>
        labels.length + fields.length > 0 &&
        matchesSelector({ matchExpressions: labels }, node.labels) &&
        matchesSelector({ matchExpressions: fields }, { "metadata.name": node.name }),
    )
  );
}

export function toleratesNode({ tolerations }: Tolerant, { taints }: Pick<SeenNode, "taints">): boolean {
  return taints.every(
    (taint) => taint.effect === "PreferNoSchedule" || tolerations.some((one) => tolerates(one, taint)),
  );
}

function tolerates({ key, operator = "Equal", value = "", effect }: Toleration, taint: Taint): boolean {
  if (effect !== undefined && effect !== "" && effect !== taint.effect) return false;
  if (key === undefined || key === "") return operator === "Exists";
  return key === taint.key && (operator === "Exists" || value === taint.value);
}

const taintFor = (condition: string, effect: string): Taint => ({
  key: `node.kubernetes.io/${condition}`,
  value: "",
  effect,
});

export function toleratesCordon(needs: Tolerant): boolean {
  return toleratesNode(needs, { taints: [taintFor("unschedulable", "NoSchedule")] });
}

/** How long a pod stays on an unreachable node before it is replaced. */
export function staysOnLostNodeMs({ tolerations }: Tolerant): number {
  const own = tolerations.filter((one) => tolerates(one, taintFor("unreachable", "NoExecute")));
  return own.length === 0 ? 0 : 1_000 * Math.min(...own.map(({ seconds = Infinity }) => seconds));
}

/** Those that admission, or the DaemonSet controller, adds to a template's. */
export function defaultTolerations(needs: Tolerant, isDaemon: boolean): Toleration[] {
  const conditions = [
    "not-ready",
    "unreachable",
    // Not a kind: these are conditions of a node.
    ...(isDaemon ? ["unschedulable", "disk-pressure", "memory-pressure", "pid-pressure"] : []),
  ];
  return conditions
    .map((condition) => taintFor(condition, "NoExecute"))
    .filter((taint) => !toleratesNode(needs, { taints: [taint] }))
    .map(({ key, effect }) => ({ key, operator: "Exists", ...(!isDaemon && { effect, seconds: 300 }) }));
}

/** Whether something is seen that adds nodes for Pending pods. */
export function scalesNodes({
  nodes,
  workloads,
}: {
  readonly nodes: readonly NamedNode[];
  readonly workloads: readonly Pick<ClusterWorkload, "ref" | "wants">[];
}): boolean {
  return (
    nodes.some(
      ({ labels }) => "karpenter.sh/nodepool" in labels || labels["eks.amazonaws.com/compute-type"] === "fargate",
    ) || workloads.some(({ ref, wants }) => wants > 0 && /cluster-autoscaler|karpenter/.test(ref))
  );
}

/** A new node is in no new zone, and has no pods to be near to. */
export function isMetByNewNode({ kind, required, topologyKey, minDomains = 1 }: PlacementRule): boolean {
  return (
    !required ||
    (kind === "spread" ? minDomains === 1 : kind === "anti-affinity" && topologyKey === "kubernetes.io/hostname")
  );
}
