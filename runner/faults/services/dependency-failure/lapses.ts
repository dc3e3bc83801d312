import { listed, type Pod } from "../../../core/index.ts";
import type { FaultState, ObserveContext } from "../../../kinds/index.ts";
import { ownerOf, resources, type V1Pod } from "../../../platform/index.ts";
import { findDestination, type Destination } from "./destination.ts";
import { dependencyName, type Failure } from "./settings.ts";

/** What a fault on pods covered when it was planned. */
export interface Coverage {
  /** By the namespace of the pods. */
  readonly destinations: Readonly<Record<string, Destination>>;
  /** The uids of all pods of the workloads that are hit as a whole. */
  readonly whole: readonly string[];
}

export const isSibling = (
  a: Partial<Pick<Pod, "workload">> & { readonly namespace?: string | undefined },
  b: typeof a,
): boolean => a.workload !== undefined && a.workload === b.workload && a.namespace === b.namespace;

/** What has let pods reach the dependency although the fault was in force. */
export async function lapsesInPods(
  { to, mode }: Failure,
  context: ObserveContext & FaultState<Coverage>,
): Promise<string[]> {
  const { destinations, whole } = context.state;
  const client = await context.world.kubernetes();
  const uncovered = ({ metadata, status }: V1Pod): string | undefined => {
    const pod = { namespace: metadata?.namespace, workload: ownerOf(metadata) };
    const isNew = status?.phase === "Running" && !metadata?.deletionTimestamp && !whole.includes(metadata?.uid ?? "");
    return isNew && context.targets.some((one) => whole.includes(one.id) && isSibling(one, pod))
      ? metadata?.name
      : undefined;
  };
  const lapses: string[] = [];
  for (const [namespace, { peers }] of Object.entries(destinations)) {
    const [pods, now] = await Promise.all([
      client.all(resources.pods, { namespace }, uncovered, { signal: context.signal }),
      findDestination(to, namespace, context),
    ]);
    if (pods.length > 0) lapses.push(`${listed(pods)} started meanwhile, and could reach ${dependencyName(to)}`);
    const added = now.peers.find(({ host }) => !peers.some((old) => old.host === host));
    if (added && mode !== "unresolved") lapses.push(`${dependencyName(to)} got a new address, ${added.host}`);
  }
  return lapses;
}
