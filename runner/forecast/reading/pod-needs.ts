import { amountOf, type V1NodeSelector, type V1Pod, type V1PodSpec } from "../../platform/index.ts";
import type { NodeTerm, PodNeeds } from "../snapshot.ts";

type Requests = Readonly<Record<string, string>>;

/** What the scheduler considers about a pod. */
export function needsOf({ metadata, spec }: Pick<V1Pod, "metadata" | "spec">): PodNeeds {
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

/** Init containers run one at a time before the others, except sidecars, which keep running alongside them. */
function requested(spec: V1PodSpec | undefined, resource: string): number {
  const of = (requests: Requests | undefined): number => amountOf(requests?.[resource]);
  let beside = 0;
  let most = 0;
  for (const { resources, restartPolicy } of spec?.initContainers ?? []) {
    const own = of(resources?.requests);
    if (restartPolicy === "Always") beside += own;
    else most = Math.max(most, beside + own);
  }
  const together = (spec?.containers ?? []).reduce((sum, { resources }) => sum + of(resources?.requests), beside);
  return Math.max(most, together) + of(spec?.overhead);
}

export function termsOf(selector: V1NodeSelector | undefined): NodeTerm[] | undefined {
  return selector?.nodeSelectorTerms.map(({ matchExpressions = [], matchFields = [] }) => ({
    labels: matchExpressions.map(requirementOf),
    fields: matchFields.map(requirementOf),
  }));
}

function requirementOf({
  key,
  operator,
  values = [],
}: {
  readonly key: string;
  readonly operator: string;
  readonly values?: string[];
}): NodeTerm["labels"][number] {
  return { key, operator, values };
}

const counted = new Set(["cpu", "memory"]);

/** Other scheduling constraints, which can't be evaluated from nodes and their capacity alone. */
function unclearIn(spec: V1PodSpec | undefined, labels: Readonly<Record<string, string>>): string | undefined {
  const other = spec?.containers
    .flatMap(({ resources }) => Object.keys(resources?.requests ?? {}))
    .find((resource) => !counted.has(resource));
  if (other !== undefined) return `request for ${other}`;
  if (spec?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length)
    return "required pod affinity";
  // Anti-affinity to its own workload doesn't block a pod once none of the others is left.
  const avoids = spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const isOwn = avoids.every(
    ({ labelSelector: { matchLabels = {}, matchExpressions = [] } = {} }) =>
      Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
      matchExpressions.every(
        ({ key, operator, values = [] }) => operator === "In" && values.includes(labels[key] ?? ""),
      ),
  );
  return isOwn ? undefined : "required anti-affinity to other pods";
}
