/** The pods that a workload's controller makes from a template, once admission has added to them. */
import { formatWorkloadId, hashOf, hasKind, isDaemon, parseRef, type Labels } from "../../../core/index.ts";
import { defaultTolerations, labelsOf, workloadIdOf, type PodMaker } from "../../../kubernetes-model/index.ts";
import { podNameLabel } from "../../reading/services.ts";
import type { PodNeeds, SeenPod, SeenWorkload, Snapshot, WorkloadSpec } from "../../snapshot.ts";
import type { Draft } from "./draft.ts";

export type Workload = SeenWorkload & { readonly spec: WorkloadSpec };

export const idOf = ({ namespace, ref }: Pick<SeenWorkload, "namespace" | "ref">): string =>
  formatWorkloadId(namespace, ref);
export const isStateful = ({ ref }: SeenWorkload): boolean => hasKind(ref, "statefulset");

function sampleOf(workload: SeenWorkload | undefined, { pods }: Snapshot): SeenPod | undefined {
  const own = pods.filter((pod) => pod.workload === workload?.ref && pod.namespace === workload?.namespace);
  return own.find(({ ready }) => ready) ?? own[0];
}

const builtInPriorities = new Map([
  ["system-cluster-critical", 2_000_000_000],
  ["system-node-critical", 2_000_001_000],
]);

/** Undefined if no pod shows what its priority class stands for. */
export function priorityOf({ priorityClass }: WorkloadSpec, snapshot: Snapshot): number | undefined {
  const pod = sampleOf(
    snapshot.workloads.find(({ spec, wants }) => wants > 0 && spec?.priorityClass === priorityClass),
    snapshot,
  );
  if (pod) return snapshot.needs[pod.needs]!.priority;
  return priorityClass === undefined ? 0 : builtInPriorities.get(priorityClass);
}

const without = (labels: Labels, others: Labels = {}): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => !(key in others)));

/**
 * What its pods will need. Whatever a live pod has beyond its template, such as a sidecar, is taken to be added again.
 * For a new workload, a neighbour in a mesh shows that.
 */
export function admittedNeeds(next: Workload, live: Workload | undefined, snapshot: Snapshot): PodNeeds {
  const meshed = new Set(snapshot.meshes?.flatMap(({ workloads }) => workloads));
  const model = live?.wants
    ? live
    : snapshot.workloads.find((one) => one.namespace === next.namespace && meshed.has(idOf(one)));
  const { needs } = next.spec;
  const declared = model?.spec?.needs ?? needs;
  const actual = snapshot.needs[sampleOf(model, snapshot)?.needs ?? -1] ?? declared;
  const tolerations = [
    ...needs.tolerations,
    ...actual.tolerations.filter(
      ({ key }) => !key?.startsWith("node.kubernetes.io/") && !declared.tolerations.some((one) => one.key === key),
    ),
  ];
  return {
    ...needs,
    cpuMilli: needs.cpuMilli + Math.max(0, actual.cpuMilli - declared.cpuMilli),
    memoryBytes: needs.memoryBytes + Math.max(0, actual.memoryBytes - declared.memoryBytes),
    priority: priorityOf(next.spec, snapshot) ?? actual.priority,
    selector: { ...without(actual.selector, declared.selector), ...needs.selector },
    tolerations: [...tolerations, ...defaultTolerations(needs, isDaemon(next))],
  };
}

export function podMaker(
  next: Workload,
  live: Workload | undefined,
  rolls: boolean,
  { before, after }: Draft,
): PodMaker {
  const { namespace, ref, spec } = next;
  const needs = after.needs.push(admittedNeeds(next, live, before)) - 1;
  const sample = sampleOf(live, before);
  const revisionLabel = hasKind(ref, "deployment") ? "pod-template-hash" : "controller-revision-hash";
  const revision = (!rolls && sample && labelsOf(sample, before)[revisionLabel]) || hashOf(spec).slice(0, 10);
  return (slot) => {
    const name =
      typeof slot === "number" ? `${parseRef(ref).name}-${isStateful(next) ? "" : "new-"}${slot}` : slot.name;
    const labels = {
      // Such as the role that a database's members give themselves.
      ...(typeof slot !== "number" && without(labelsOf(slot, before), live?.spec.labels)),
      ...spec.labels,
      [revisionLabel]: revision,
      ...(isStateful(next) && { [podNameLabel]: name }),
    };
    const claims = [...spec.claimTemplates.map((template) => `${template}-${name}`), ...spec.claims];
    return {
      namespace,
      name,
      workload: ref,
      ready: false,
      needs,
      labels: after.podLabels.push(labels) - 1,
      ...(claims.length > 0 && { claims }),
    };
  };
}

export const workloadsOf = (pods: readonly SeenPod[]): string[] => [...new Set(pods.map(workloadIdOf))];
