import { pods, startInformer, type Client } from "../kubernetes/client/index.ts";
import { brokers } from "../kubernetes/names.ts";
import type { Pod } from "../kubernetes/objects.ts";
import type { DnsZone } from "./dns.ts";

/**
 * As the DNS of a cluster does for a headless Service: the name of each broker's pod leads to the address that it has
 * now.
 */
export function followBrokers(client: Client, zone: Pick<DnsZone, "point" | "withdraw">): void {
  const nameOf = ({ metadata }: Pod): string =>
    `${metadata.name}.${brokers.name}.${brokers.namespace}.svc.cluster.local`;
  const point = (pod: Pod): void => {
    if (pod.status?.podIP !== undefined) zone.point(nameOf(pod), pod.metadata.uid!, pod.status.podIP);
  };
  startInformer(client, pods, { namespace: brokers.namespace }).on({
    added: point,
    changed: point,
    deleted: (pod) => zone.withdraw(nameOf(pod), pod.metadata.uid!),
  });
}
