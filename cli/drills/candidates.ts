/** What a drill's parameters could be on a platform, for suggestions. A run never uses these. */
import { formatWorkloadId, hasKind, matchesPatterns, parseRef, type Inventory } from "../../runner/core/index.ts";
import { parameterFor, workloadTypes, type Declarations } from "../../scenarios/parameters.ts";
import type { Lookup, Values } from "./parameters.ts";
import { runsOnEveryNode, shortestName, type NamedWorkload } from "./workload-names.ts";

/** These bound the work, whatever the size of the cluster. */
const maxNamespaces = 8;
const maxTried = 6;

export interface Candidate {
  readonly workload: NamedWorkload;
  /** As `--set` takes it. */
  readonly name: string;
}

/** The workloads that are most likely to fit, best first. Of those that are alike, one stands for all. */
export async function candidateWorkloads(lookup: Lookup, { kubernetes }: Inventory): Promise<Candidate[]> {
  const { optIn, kubernetes: { namespaces: allowed } = {} } = lookup.environment;
  const searched = lookup.workloads.filter(({ namespace }) => !allowed?.length || allowed.includes(namespace));
  const labelsOf = new Map([
    ...(kubernetes?.namespaces ?? []).map(({ name, labels }) => [name, labels] as const),
    ...[...(kubernetes?.workloads ?? []), ...(kubernetes?.customResources ?? [])].map(
      ({ namespace, ref, labels }) => [formatWorkloadId(namespace, ref), labels] as const,
    ),
  ]);
  const scored = searched
    .filter(
      ({ isTop, namespace, pods }) =>
        isTop && pods.some(({ apart }) => !apart) && (allowed?.length || !namespace.startsWith("kube-")),
    )
    .map((workload) => {
      const { namespace, ref, pods } = workload;
      const labels = [labelsOf.get(namespace), labelsOf.get(formatWorkloadId(namespace, ref)), pods[0]!.labels];
      const isOptedIn = labels.some((own = {}) => matchesPatterns(own, optIn?.labels ?? {}));
      const hasSpare = pods.length > 1 && pods.every(({ ready }) => ready);
      // A database is nobody's first choice.
      const isStateless = hasKind(ref, "deployment", "rollout");
      return {
        workload,
        score: 16 * Number(isOptedIn) + 8 * Number(hasSpare) + 2 * Number(isStateless) + Number(!!pods[0]!.mesh),
      };
    })
    .sort((a, b) => b.score - a.score);
  const [daemons, others] = [true, false].map((is) =>
    scored.filter(({ workload }) => runsOnEveryNode(workload) === is),
  ) as [typeof scored, typeof scored];
  for (const [namespace, some] of [...Map.groupBy(others, ({ workload }) => workload.namespace)].slice(
    0,
    maxNamespaces,
  )) {
    const slices = (await lookup.slices(namespace)) ?? [];
    const served = new Set(slices.flatMap(({ endpoints }) => endpoints.map(({ podUid }) => podUid)));
    for (const one of some) one.score += 4 * Number(one.workload.pods.some(({ uid }) => served.has(uid)));
  }
  return [others.sort((a, b) => b.score - a.score), daemons].flatMap((some) => {
    const shapes = Map.groupBy(
      some,
      ({ workload: { ref, pods }, score }) => `${score} ${parseRef(ref).kind} ${pods[0]!.mesh?.kind}`,
    );
    const varied = new Set([...[...shapes.values()].map(([first]) => first!), ...some]);
    return [...varied].slice(0, maxTried).map(({ workload }) => ({ workload, name: shortestName(workload, searched) }));
  });
}

/** The `--set` values to try a drill with, in order; none if the platform has nothing that it could name. */
export function valuesToTry(
  declared: Declarations,
  candidates: readonly Candidate[],
  lookup: Lookup,
  { groups }: Inventory,
): Values[] {
  const group = parameterFor(declared, "auto-scaling-group");
  const spare = groups.filter(({ desired }) => desired > 1).slice(0, maxTried);
  if (group !== undefined && spare.length > 0) return spare.map(({ name }) => ({ [group]: name }));
  const key = parameterFor(declared, ...workloadTypes);
  if (key === undefined || !lookup.environment.kubernetes) return [{}];
  const { names, default: ref } = declared.get(key)!;
  const namespace = declared.get(parameterFor(declared, "namespace") ?? "")?.default;
  const hasDefault = lookup.workloads.some((one) => one.ref === ref && one.namespace === namespace);
  const node = parameterFor(declared, "node");
  return [
    ...(hasDefault ? [{}] : []),
    ...candidates
      .filter(({ workload }) => runsOnEveryNode(workload) === (names === "daemonset"))
      .flatMap(({ workload, name }): Values[] => {
        if (node === undefined) return [{ [key]: name }];
        const nodes = new Set(workload.pods.flatMap((pod) => pod.node ?? []));
        return [...nodes].sort().map((one) => ({ [key]: name, [node]: one }));
      })
      .slice(0, maxTried),
  ];
}
