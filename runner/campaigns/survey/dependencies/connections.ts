/** A pod's outbound TCP connections, from the kernel's tables. Those that closed within a minute are still there. */
import {
  containersOf,
  isProxyContainer,
  outboundSockets,
  readSocketTables,
  type KubernetesClient,
  type V1Pod,
} from "../../../platform/index.ts";
import type { Address } from "./addresses.ts";
import type { Reading } from "./source.ts";

/** Fewer may be somebody's check, such as the one that `firedrill init` makes from inside a pod. */
const minClosed = 3;
const dnsPort = 53;

/** Runs `cat` in the first container that has it. Nothing is added to the pod, so a plan may do this. */
export async function readConnections(
  client: Pick<KubernetesClient, "exec">,
  { metadata: { namespace = "", name = "" } = {}, spec }: V1Pod,
): Promise<Reading> {
  if (spec?.hostNetwork) return { found: [], unread: [{ code: "host-network" }] };
  const containers = containersOf(spec);
  const proxyUser = containers.find((one) => isProxyContainer(one.name))?.securityContext?.runAsUser;
  for (const { name: container } of containers) {
    const tables = await readSocketTables(client, { namespace, pod: name, container });
    if (tables !== undefined)
      return { found: outboundIn(tables, proxyUser).map((one) => ({ ...one, where: name })), unread: [] };
  }
  return { found: [], unread: [{ code: "no-program" }] };
}

/** @param proxyUser the uid of a mesh's proxy, which connects to its control plane, and repeats the application's calls */
export function outboundIn(tables: string, proxyUser?: number): Address[] {
  const outbound = outboundSockets(tables).filter(({ user, to }) => user !== proxyUser && to.port !== dnsPort);
  return [...Map.groupBy(outbound, ({ to }) => `${to.host} ${to.port}`).values()]
    .filter((same) => same.length >= minClosed || same.some(({ state }) => state !== "time-wait"))
    .map(([first]) => first!.to);
}
