import { isIP } from "node:net";
import { z } from "zod";
import { ExpectedError, parseNamespacedName } from "../../../core/index.ts";
import { resources, type V1EndpointSlice, type V1Service, type World } from "../../../platform/index.ts";
import { cidrSchema, hostSchema, type Dependency } from "./settings.ts";

/** Where a dependency is. */
const destinationSchema = z.object({
  /** Addresses, ranges, or names that the target resolves. Without a port, all are meant. */
  peers: z.array(z.object({ host: z.union([hostSchema, cidrSchema]), port: z.int().optional() })),
  /** What applications may look up, with any search domain. The first is the one to check. */
  names: z.array(hostSchema),
  /** The pods behind a Service. */
  backends: z.object({ namespace: z.string(), labels: z.record(z.string(), z.string()) }).optional(),
});
export type Destination = z.output<typeof destinationSchema>;

export const isName = (host: string): boolean => isIP(host) === 0 && !host.includes("/");

const peer = (host: string, port: number | undefined) => ({ host, ...(port !== undefined && { port }) });

/** For a host or a range. */
export function directDestination({ cidr = "", host = cidr, port }: Dependency): Destination {
  return { peers: [peer(host, port)], names: isName(host) ? [host] : [] };
}

/**
 * A Service's own addresses, and its endpoints: those are dialled directly if it is headless, and by proxies and
 * balancers that work on sockets.
 *
 * @throws ExpectedError if there is no such Service or port
 */
export async function findDestination(
  to: Dependency,
  ownNamespace: string,
  { world, signal }: { readonly world: World; readonly signal?: AbortSignal | undefined },
): Promise<Destination> {
  if (to.service === undefined) return directDestination(to);
  const { name, namespace: given } = parseNamespacedName(to.service);
  const namespace = given || ownNamespace;
  const client = await world.kubernetes();
  const service = await client.find<V1Service>({ resource: resources.services, namespace, name }, { signal });
  if (!service) throw new ExpectedError(`there is no Service ${name} in ${namespace}; check to.service`);
  const {
    externalName,
    clusterIP = "",
    clusterIPs = [clusterIP],
    externalIPs = [],
    ports: all = [],
    selector = {},
  } = service.spec ?? {};
  const domain = `${name}.${namespace}.svc`;
  // Istio's DNS proxy also answers for the short forms.
  const names = [domain, `${name}.${namespace}`, ...(namespace === ownNamespace ? [name] : [])];
  if (externalName) return destinationSchema.parse({ peers: [peer(externalName, to.port)], names });

  const ports = all.filter(({ port }) => port === (to.port ?? port));
  if (ports.length === 0 && all.length > 0)
    throw new ExpectedError(`Service ${name} has no port ${to.port}; it has ${all.map(({ port }) => port).join(", ")}`);
  const scope = { namespace, labelSelector: `kubernetes.io/service-name=${name}` };
  const slices = await client.all(resources.endpointslices, scope, (slice: V1EndpointSlice) => slice, { signal });
  const endpoints = slices.flatMap((slice) => {
    const matching = slice.ports?.filter((one) => ports.some((port) => (port.name ?? "") === (one.name ?? "")));
    const targetPorts = all.length === 0 ? [to.port] : (matching ?? []).map(({ port }) => port);
    // The API sends null for an empty slice.
    return ((slice.endpoints as V1EndpointSlice["endpoints"] | null) ?? []).map((one) => ({ ...one, targetPorts }));
  });
  const balancers = (service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
  const own = [...clusterIPs, ...externalIPs, ...balancers].filter((address) => isIP(address) !== 0);
  return destinationSchema.parse({
    peers: [
      ...own.flatMap((address) => ports.map(({ port }) => peer(address, port))),
      ...endpoints.flatMap(({ addresses, targetPorts }) =>
        addresses.flatMap((address) => targetPorts.map((port) => peer(address, port))),
      ),
    ],
    names: [
      ...names,
      ...endpoints.flatMap(({ hostname }) => (hostname ? `${hostname}.${domain}` : [])),
      ...ports.flatMap((port) => (port.name ? `_${port.name}._${port.protocol ?? "TCP"}.${domain}` : [])),
    ],
    ...(Object.keys(selector).length > 0 && { backends: { namespace, labels: selector } }),
  });
}
