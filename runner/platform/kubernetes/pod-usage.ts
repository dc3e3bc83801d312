/** What pods use and request, as a HorizontalPodAutoscaler reads it. */
import type { V1Pod } from "@kubernetes/client-node";
import { amountOf } from "../../kubernetes-model/index.ts";
import { resources, type Scope } from "./api.ts";
import type { KubernetesClient, KubernetesObject } from "./client.ts";
import { containersOf } from "./objects.ts";

type Quantities = Readonly<Record<string, string>>;

/** By container, then by resource: cores of `cpu`, bytes of `memory`. */
export type Amounts = ReadonlyMap<string, Quantities>;

export interface PodUsage {
  /** Changes with each new sample. */
  readonly timestamp: string;
  readonly used: Amounts;
}

interface PodMetrics extends KubernetesObject {
  readonly timestamp: string;
  readonly containers: readonly { readonly name: string; readonly usage: Quantities }[];
}

/** By the name of the pod. @throws KubernetesFailure, also if there is no metrics API */
export async function listPodUsage(
  client: KubernetesClient,
  scope: Scope,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, PodUsage>> {
  const entryOf = ({ metadata, timestamp, containers }: PodMetrics) =>
    [metadata?.name ?? "", { timestamp, used: new Map(containers.map(({ name, usage }) => [name, usage])) }] as const;
  return new Map(await client.all({ base: "/apis/metrics.k8s.io/v1beta1", name: "pods" }, scope, entryOf, { signal }));
}

/** By the name of the pod. @throws KubernetesFailure */
export async function listPodRequests(
  client: KubernetesClient,
  scope: Scope,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Amounts>> {
  const entryOf = ({ metadata, spec }: V1Pod) =>
    [
      metadata?.name ?? "",
      new Map(containersOf(spec).map((one) => [one.name, one.resources?.requests ?? {}])),
    ] as const;
  return new Map(await client.all({ ...resources.pods, unread: [] }, scope, entryOf, { signal }));
}

/** The sum over all containers, or the amount of one. NaN if any of them lacks it. */
export function totalAmount(amounts: Amounts | undefined, resource: string, container?: string): number {
  const counted = amounts && container === undefined ? [...amounts.values()] : [amounts?.get(container ?? "")];
  return counted.reduce((sum, one) => sum + (one?.[resource] === undefined ? Number.NaN : amountOf(one[resource])), 0);
}
