/** What a pod asks of its node, and of the pods around it. */
import type { V1NodeSelector, V1NodeSelectorRequirement, V1Pod, V1PodSpec } from "@kubernetes/client-node";
import type { Constraints } from "./cluster.ts";
import { amountOf } from "./quantities.ts";
import { labelSelector, type NodeTerm, type PlacementRule, type PodNeeds } from "./schemas.ts";
import { matchesSelector } from "./selectors.ts";

type Requests = Readonly<Record<string, string>>;

export function podNeedsOf({ metadata, spec }: Pick<V1Pod, "metadata" | "spec">): PodNeeds {
  const terms = termsOf(spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution);
  const unclear = unclearIn(spec, metadata?.labels ?? {});
  return {
    cpuMilli: Math.round(requested(spec, "cpu") * 1_000),
    memoryBytes: Math.round(requested(spec, "memory")),
    priority: spec?.priority ?? 0,
    selector: spec?.nodeSelector ?? {},
    ...(terms === undefined ? {} : { nodeTerms: terms }),
    tolerations: (spec?.tolerations ?? []).map(({ key, operator, value, effect, tolerationSeconds }) => ({
      key,
      operator,
      value,
      effect,
      seconds: tolerationSeconds,
    })),
    ...(unclear === undefined ? {} : { unclear }),
  };
}

/** In a template, a limit without a request stands for both. */
function requestsOf(resources: V1PodSpec["resources"]): Requests {
  return { ...resources?.limits, ...resources?.requests };
}

/** Init containers run one at a time before the others, except sidecars, which keep running alongside them. */
function requested(spec: V1PodSpec | undefined, resource: string): number {
  const of = (requests: Requests | undefined): number => amountOf(requests?.[resource]);
  // A request of the whole pod replaces those of its containers.
  if (spec?.resources?.requests?.[resource] !== undefined) return of(spec.resources.requests) + of(spec.overhead);
  let beside = 0;
  let most = 0;
  for (const { resources, restartPolicy } of spec?.initContainers ?? []) {
    const own = of(requestsOf(resources));
    if (restartPolicy === "Always") beside += own;
    else most = Math.max(most, beside + own);
  }
  const together = (spec?.containers ?? []).reduce((sum, { resources }) => sum + of(requestsOf(resources)), beside);
  return Math.max(most, together) + of(spec?.overhead);
}

export function termsOf(selector: V1NodeSelector | undefined): NodeTerm[] | undefined {
  return selector?.nodeSelectorTerms.map(({ matchExpressions = [], matchFields = [] }) => ({
    labels: matchExpressions.map(requirementOf),
    fields: matchFields.map(requirementOf),
  }));
}

function requirementOf({ key, operator, values = [] }: V1NodeSelectorRequirement): NodeTerm["labels"][number] {
  return { key, operator, values };
}

const counted = new Set(["cpu", "memory"]);

/** Other scheduling constraints, which can't be evaluated from nodes and their capacity alone. */
function unclearIn(spec: V1PodSpec | undefined, labels: Readonly<Record<string, string>>): string | undefined {
  const other = [spec ?? {}, ...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
    .flatMap(({ resources }: Pick<V1PodSpec, "resources">) => Object.keys(requestsOf(resources)))
    .find((resource) => !counted.has(resource));
  if (other !== undefined) return `request for ${other}`;
  if (spec?.resourceClaims?.length) return "resource claim";
  if (spec?.topologySpreadConstraints?.some(({ whenUnsatisfiable }) => whenUnsatisfiable === "DoNotSchedule"))
    // Not about a run: it names a setting.
    return "topology spread constraint (DoNotSchedule)";
  if (spec?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length)
    return "required pod affinity";
  // Anti-affinity to its own workload doesn't block a pod once none of the others is left.
  const avoids = spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const isOwn = avoids.every(
    ({ labelSelector: selector }) =>
      matchesSelector(selector, labels) && !selector?.matchExpressions?.some(({ operator }) => operator !== "In"),
  );
  // Not about a run: it names a setting.
  return isOwn ? undefined : "required anti-affinity to other pods";
}

/** Saved snapshots hold only the words of {@link unclearIn}, so this is the one place that decodes them. */
export const hasUnclearResource = ({ unclear = "" }: PodNeeds): boolean =>
  /^(request for|resource claim)/.test(unclear);

export function constraintsOf(pod: V1PodSpec | undefined, namespace: string): Constraints {
  const ports = [...(pod?.containers ?? []), ...(pod?.initContainers ?? [])].flatMap((one) => one.ports ?? []);
  return {
    rules: rulesOf(pod, namespace),
    hostPorts: ports.flatMap(({ protocol = "TCP", hostPort, containerPort }) =>
      hostPort || pod?.hostNetwork ? [`${protocol}:${hostPort || containerPort}`] : [],
    ),
  };
}

/** A rule without a selector matches no pod. */
const nothing = { matchExpressions: [{ key: "", operator: "Exists" }] };

function rulesOf(pod: V1PodSpec | undefined, namespace: string): PlacementRule[] {
  const spread = (pod?.topologySpreadConstraints ?? []).map((rule): PlacementRule => ({
    kind: "spread",
    required: rule.whenUnsatisfiable !== "ScheduleAnyway",
    topologyKey: rule.topologyKey,
    selector: labelSelector.parse(rule.labelSelector ?? nothing),
    sameLabels: rule.matchLabelKeys ?? [],
    namespaces: [namespace],
    maxSkew: rule.maxSkew,
    minDomains: rule.minDomains ?? 1,
    honorsTaints: rule.nodeTaintsPolicy === "Honor",
    ...(rule.nodeAffinityPolicy === "Ignore" && { unclear: "nodeAffinityPolicy" }),
  }));
  const terms = (["affinity", "anti-affinity"] as const).flatMap((kind) => {
    const {
      requiredDuringSchedulingIgnoredDuringExecution: required = [],
      preferredDuringSchedulingIgnoredDuringExecution: weighted = [],
    } = (kind === "affinity" ? pod?.affinity?.podAffinity : pod?.affinity?.podAntiAffinity) ?? {};
    return [...required, ...weighted.map(({ podAffinityTerm }) => podAffinityTerm)].map(
      (term, index): PlacementRule => ({
        kind,
        required: index < required.length,
        topologyKey: term.topologyKey,
        selector: labelSelector.parse(term.labelSelector ?? nothing),
        sameLabels: term.matchLabelKeys ?? [],
        namespaces: term.namespaces?.length ? term.namespaces : [namespace],
        ...(term.namespaceSelector && { unclear: "namespaceSelector" }),
        ...(term.mismatchLabelKeys?.length && { unclear: "mismatchLabelKeys" }),
      }),
    );
  });
  return [...spread, ...terms];
}
