/** Finds a workload by any name that a person would type. */
import {
  ExpectedError,
  formatWorkloadId,
  isDaemon,
  listed,
  ownerRefsOf,
  parseRef,
  topOwnerOf,
  type Cluster,
  type Pod,
} from "../../runner/core/index.ts";
import { isOwnPod } from "../../runner/kinds/index.ts";
import { nearest } from "../../scenarios/nearest.ts";
import { workloadKindOf } from "../../scenarios/parameters.ts";

export interface NamedWorkload {
  readonly namespace: string;
  readonly ref: string;
  readonly pods: readonly Pod[];
  /** Nothing else owns it. */
  readonly isTop: boolean;
}

const maxListed = 12;

/** Whatever owns pods, once for each of its names, sorted. */
export function namedWorkloads({ pods, workloads }: Pick<Cluster, "pods" | "workloads">): NamedWorkload[] {
  const found = new Map<string, NamedWorkload & { pods: Pod[] }>();
  for (const one of [...workloads, ...pods.filter((pod) => !pod.terminating && !isOwnPod(pod))]) {
    for (const ref of ownerRefsOf(one)) {
      const key = formatWorkloadId(one.namespace, ref);
      const entry = found.get(key) ?? { namespace: one.namespace, ref, pods: [], isTop: ref === topOwnerOf(one) };
      found.set(key, entry);
      if ("phase" in one) entry.pods.push(one);
    }
  }
  return [...found.keys()].sort().map((key) => found.get(key)!);
}

export function runsOnEveryNode(workload: NamedWorkload): boolean {
  return isDaemon(workload) || (workload.pods.length > 0 && workload.pods.every(isDaemon));
}

/** @param text `web`, `deploy/web`, `shop/web` or `shop/deploy/web` */
function workloadsCalled(text: string, all: readonly NamedWorkload[]): NamedWorkload[] {
  const [name, second, third, ...rest] = text.split("/").reverse();
  const matching = all.filter(({ namespace, ref }) => {
    if (parseRef(ref).name !== name || rest.length > 0) return false;
    if (second === undefined) return true;
    const isKind = ref === `${workloadKindOf(second)}/${name}`;
    return third === undefined ? isKind || namespace === second : isKind && namespace === third;
  });
  // An operator often gives its StatefulSet its own name, and a Rollout may take its template from an empty Deployment.
  const isCovered = (one: NamedWorkload): boolean =>
    matching.some(
      (other) =>
        other !== one &&
        other.isTop &&
        other.namespace === one.namespace &&
        other.pods.length > 0 &&
        (one.pods.length === 0 || (one.pods.length === other.pods.length && other.pods.includes(one.pods[0]!))),
    );
  return matching.filter((one) => !isCovered(one));
}

/** The shortest name that means only this workload. */
export function shortestName(workload: NamedWorkload, all: readonly NamedWorkload[]): string {
  const { namespace, ref } = workload;
  const isClear = (text: string): boolean => {
    const [first, ...others] = workloadsCalled(text, all);
    return first === workload && others.length === 0;
  };
  return [parseRef(ref).name, `${namespace}/${parseRef(ref).name}`].find(isClear) ?? formatWorkloadId(namespace, ref);
}

export function candidatesText(all: readonly NamedWorkload[]): string {
  const top = all.filter(({ isTop, pods }) => isTop && pods.some(({ apart }) => !apart));
  const names = top.map((one, index) => (index <= maxListed ? shortestName(one, all) : one.ref));
  return names.length === 0
    ? "there are none"
    : `there ${names.length === 1 ? "is" : "are"} ${listed(names, maxListed)}`;
}

/**
 * @param what such as `workload in namespace shop`
 * @throws ExpectedError with the candidates, unless exactly one has that name
 */
export function requireWorkload(
  parameter: string,
  text: string,
  all: readonly NamedWorkload[],
  what: string,
): NamedWorkload {
  const found = workloadsCalled(text, all);
  if (found.length === 1) return found[0]!;
  const names = (some: readonly NamedWorkload[]): string[] => some.map((one) => shortestName(one, all));
  if (found.length > 1)
    throw new ExpectedError(`${parameter}=${text} is ambiguous; give one of ${listed(names(found), maxListed)}`);
  const near = nearest(
    text.split("/").at(-1)!,
    all.map(({ ref }) => parseRef(ref).name),
  );
  const hint =
    near === undefined
      ? candidatesText(all)
      : `did you mean ${names(workloadsCalled(near, all).slice(0, 3)).join(" or ")}?`;
  throw new ExpectedError(`${parameter}=${text} matches no ${what}; ${hint}`);
}
