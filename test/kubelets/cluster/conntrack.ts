import type { V1ServiceList } from "@kubernetes/client-node";
import { api } from "./api.ts";
import { nodes } from "./layout.ts";
import { onNode, run } from "./processes.ts";

/** Not every kernel has /proc/net/nf_conntrack. */
const listUnanswered = ["conntrack", "--dump", "--proto", "tcp", "--state", "SYN_SENT"];

/**
 * The source address of each unanswered connection to a namespace's Services that is still tracked. For two minutes, a
 * new one from the same port goes to the same pod, even if that is gone.
 */
export async function unansweredCallersOf(namespace: string): Promise<string[]> {
  const services = await api<V1ServiceList>(`/api/v1/namespaces/${namespace}/services`);
  const machines = ["control-plane", ...nodes.map(({ name }) => name)];
  const tables = await Promise.all(machines.map((name) => run(onNode(name, ...listUnanswered))));
  return [...tables.join("").matchAll(/SYN_SENT src=(\S+) dst=(\S+)/g)]
    .filter(([, , destination]) => services.items.some(({ spec }) => spec!.clusterIP === destination))
    .map(([, source]) => source!);
}
