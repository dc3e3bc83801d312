import { amountOf, type CpuAmounts, type V1Container, type V1Pod } from "../../platform/index.ts";

/** The kernel's minimum quota, 1 ms per 100 ms: a kubelet never sets a lower limit. */
const leastMilli = 10;

type Amounts = Readonly<Record<string, string>>;

/** In millicores; `1`, `1000m` and `1e3m` are the same. */
const milli = (quantity: string | undefined): number => Math.round(amountOf(quantity) * 1000);

export const isSameCpu = (one: string | undefined, other: string | undefined): boolean => milli(one) === milli(other);

export function containerOf({ spec }: V1Pod, name: string): V1Container | undefined {
  return spec?.containers.find((container) => container.name === name);
}

/** The CPU limit that the kubelet reports as applied; undefined until it reports one. */
export function limitInForce({ status }: V1Pod, container: string): string | undefined {
  return status?.containerStatuses?.find(({ name }) => name === container)?.resources?.limits?.["cpu"];
}

/** A container's lowered and current CPU amounts, or why they can't be lowered. */
export type Lowering = { readonly original: CpuAmounts; readonly to: CpuAmounts } | { readonly refused: string };

/**
 * Works out a lower CPU limit. The request stays the same unless it would exceed the limit or change the pod's QoS
 * class, neither of which is allowed.
 *
 * @param to `100m`, or a percentage of the current limit such as `10%`
 */
export function lowerCpu(pod: V1Pod, container: string, to: string): Lowering {
  const found = containerOf(pod, container);
  if (!found)
    return {
      refused: `has no container ${container}; it has ${pod.spec?.containers.map(({ name }) => name).join(", ")}`,
    };
  const limit = found.resources?.limits?.["cpu"];
  const request = found.resources?.requests?.["cpu"];
  if (limit === undefined) {
    const needed = "set one in its workload's template, as large as a node if it should never throttle";
    return {
      refused: `has no CPU limit for ${container}: Kubernetes would let firedrill add one, but not remove it; ${needed}`,
    };
  }
  const policy = found.resizePolicy?.find(({ resourceName }) => resourceName === "cpu")?.restartPolicy;
  if (policy === "RestartContainer")
    return {
      refused: `has the resizePolicy RestartContainer for the CPU of ${container}: it would be restarted, not throttled`,
    };
  const wanted = to.endsWith("%") ? Math.floor((milli(limit) * Number(to.slice(0, -1))) / 100) : milli(to);
  if (wanted < leastMilli)
    return { refused: `would get a CPU limit of ${wanted}m for ${container}; the minimum is ${leastMilli}m` };
  if (wanted >= milli(limit))
    return { refused: `has a CPU limit of ${limit} for ${container}: ${wanted}m is not lower` };
  for (const asked of request === undefined ? [undefined] : [Math.min(milli(request), wanted), wanted - 1]) {
    const keepsRequest = asked === undefined || asked === milli(request);
    const next: CpuAmounts = { limit: `${wanted}m`, ...(keepsRequest ? {} : { request: `${asked}m` }) };
    if (isGuaranteed(pod) !== isGuaranteed(pod, found.name, next)) continue;
    return { original: { limit, ...(keepsRequest ? {} : { request: request! }) }, to: next };
  }
  return {
    refused: `would change its QoS class with a CPU limit of ${wanted}m for ${container}, which Kubernetes does not allow`,
  };
}

/**
 * Whether every container requests exactly its limits (QoS class Guaranteed). The other classes only differ in whether
 * anything is set at all.
 */
function isGuaranteed({ spec }: V1Pod, changed?: string, cpu?: CpuAmounts): boolean {
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  return containers.every(({ name, resources }) => {
    const isChanged = cpu !== undefined && name === changed;
    const limits: Amounts = { ...resources?.limits, ...(isChanged ? { cpu: cpu.limit } : {}) };
    const requests: Amounts = {
      ...limits,
      ...resources?.requests,
      ...(isChanged && cpu.request !== undefined ? { cpu: cpu.request } : {}),
    };
    return ["cpu", "memory"].every((of) => amountOf(limits[of]) > 0 && amountOf(requests[of]) === amountOf(limits[of]));
  });
}

/**
 * Why a kubelet hasn't applied a resize.
 *
 * @param generation of the pod after the request; conditions for earlier generations are ignored
 */
export function resizeObstacle(
  { status }: V1Pod,
  generation: number | undefined,
): { readonly final: boolean; readonly text: string } | undefined {
  for (const { type, status: is, reason, message, observedGeneration } of status?.conditions ?? []) {
    if (
      is !== "True" ||
      (generation !== undefined && observedGeneration !== undefined && observedGeneration < generation)
    )
      continue;
    const said = message === undefined ? "" : `: ${message}`;
    if (type === "PodResizePending")
      return { final: reason === "Infeasible", text: `its kubelet reports ${reason}${said}` };
    if (type === "PodResizeInProgress" && reason === "Error")
      return { final: false, text: `its kubelet reports an error while resizing${said}` };
  }
  return undefined;
}
