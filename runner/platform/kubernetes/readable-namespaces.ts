import { forEachConcurrently } from "../../core/index.ts";
import { groupOf, mayWe, resources } from "./api.ts";
import type { KubernetesClient } from "./client.ts";
import type { CallOptions } from "./connection.ts";

const inventoried = ["deployments", "statefulsets", "daemonsets", "replicasets", "pods"] as const;
const maxReviewsAtOnce = 8;

/**
 * Where these credentials may list pods and workloads: undefined for the whole cluster, or else some of the allowed
 * namespaces. The roles for a drill only cover those that it selects.
 */
export async function readableNamespaces(
  client: Pick<KubernetesClient, "connection" | "namespaces">,
  options?: CallOptions,
): Promise<readonly string[] | undefined> {
  const { connection } = client;
  const mayRead = async (namespace: string | undefined): Promise<boolean> => {
    for (const resource of inventoried) {
      const right = { apiGroup: groupOf(resources[resource]), resource, verb: "list", namespace };
      if (!(await mayWe(right, connection, options))) return false;
    }
    return true;
  };
  const limit = await connection.limitedTo?.(options);
  if (!limit && (await mayRead(undefined))) return undefined;

  const allowed = limit ?? connection.environment?.namespaces;
  const candidates = allowed?.length ? allowed.map((name) => ({ name })) : await client.namespaces(options);
  const readable: string[] = [];
  const failures = await forEachConcurrently(candidates, maxReviewsAtOnce, async ({ name }) => {
    if (await mayRead(name)) readable.push(name);
  });
  if (failures.length > 0) throw failures[0];
  return readable.sort();
}
