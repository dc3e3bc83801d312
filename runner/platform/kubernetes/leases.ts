/** Leader elections through Leases, as client-go and its ports hold them. */
import type { V1Lease } from "@kubernetes/client-node";
import { hasKind, type Pod } from "../../core/index.ts";
import { mayWe, resources } from "./api.ts";
import type { KubernetesClient } from "./client.ts";
import type { CallOptions } from "./connection.ts";

export interface Lease {
  readonly namespace: string;
  readonly name: string;
  /** Empty once it has been released. */
  readonly holder: string;
  /** By its holder's clock, in UTC. */
  readonly renewedAt: string;
  /** How long it is valid after a renewal. */
  readonly lastsMs: number;
}

export interface Leader {
  readonly lease: Lease;
  readonly pod: Pod;
}

/** Renewals are stamped by their holder's clock, which may be this far behind ours. */
const clockToleranceMs = 60_000;

export function leaseOf({ metadata, spec }: V1Lease): Lease {
  return {
    namespace: metadata?.namespace ?? "",
    name: metadata?.name ?? "",
    holder: spec?.holderIdentity ?? "",
    renewedAt: String(spec?.renewTime ?? ""),
    lastsMs: (spec?.leaseDurationSeconds ?? 0) * 1_000,
  };
}

/** The pod whose name is the holder's identity, or begins it: `web-5d4f-x2x9q_0c1e…`. The longest name wins. */
export function podHolding<T extends Pick<Pod, "name">>(
  { holder }: Pick<Lease, "holder">,
  pods: readonly T[],
): T | undefined {
  return pods
    .filter(({ name }) => holder.startsWith(name) && !/[a-z0-9]/i.test(holder.charAt(name.length)))
    .sort((a, b) => b.name.length - a.name.length)[0];
}

/**
 * Which of these pods lead, as of `nowMs` on the wall clock. Many controllers keep their Lease in kube-system, so that
 * is searched too if the credentials allow it.
 *
 * @param pods all pods of the namespace
 * @throws KubernetesFailure: 403 if the namespace's Leases may not be listed
 */
export async function leadersAmong(
  pods: readonly Pod[],
  namespace: string,
  client: KubernetesClient,
  { nowMs, ...options }: CallOptions & { readonly nowMs: number },
): Promise<Leader[]> {
  const leadersIn = async (place: string, candidates: readonly Pod[]): Promise<Leader[]> =>
    (await client.all(resources.leases, { namespace: place }, leaseOf, options)).flatMap((lease) => {
      const pod = podHolding(lease, candidates);
      const isRenewed = Date.parse(lease.renewedAt) + lease.lastsMs + clockToleranceMs > nowMs;
      // A Lease that is named after its pod is a heartbeat, which nobody takes over.
      return pod && isRenewed && !lease.name.includes(pod.name) ? [{ lease, pod }] : [];
    });
  const access = { apiGroup: "coordination.k8s.io", resource: "leases", verb: "list", namespace: "kube-system" };
  const [own, seesSystem] = await Promise.all([
    leadersIn(namespace, pods),
    namespace !== access.namespace && mayWe(access, client.connection, options),
  ]);
  // Names such as db-0 repeat across namespaces; generated ones don't.
  const generated = pods.filter(({ workload }) =>
    hasKind(workload, "deployment", "replicaset", "rollout", "daemonset"),
  );
  return seesSystem ? [...own, ...(await leadersIn(access.namespace, generated))] : own;
}
