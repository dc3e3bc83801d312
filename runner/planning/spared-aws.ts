/**
 * What lives in a zone of AWS besides the inventory's machines. Everything in a VPC has a network interface. A resource
 * without one, such as an S3 directory bucket, is missed.
 */
import { withDeadline, type Clock, type Inventory, type ManagedResource, type ManagedService } from "../core/index.ts";
import {
  includingManaged,
  isDenied,
  listManaged,
  serviceRole,
  type NetworkInterface,
  type World,
} from "../platform/index.ts";

export interface SurveyInput {
  readonly world: World;
  readonly clock: Clock;
  readonly inventory: Inventory;
}

export interface Hit {
  readonly ids: ReadonlySet<string>;
  readonly subnets: ReadonlySet<string>;
}

export interface Resident {
  readonly type: string;
  readonly id: string;
  readonly name: string;
  readonly zone: string;
}

const listWithinMs = 20_000;

/** A service's own list has names and roles, which the interfaces with these descriptions lack. */
const services: Readonly<Record<ManagedService, { readonly type: string; readonly description: RegExp }>> = {
  rds: { type: "database", description: /^RDSNetworkInterface$/ },
  elasticache: { type: "cache", description: /^ElastiCache(?! Serverless)/ },
  ecs: { type: "ECS task", description: /^arn:[\w-]+:ecs:/ },
};

const typesByRole: Readonly<Record<string, string>> = {
  databases: "database",
  caches: "cache",
  "nat-gateways": "NAT gateway",
  "load-balancers": "load balancer node",
};

export async function sparedOnAws(
  zones: readonly string[],
  hit: Hit,
  { world, clock, inventory }: SurveyInput,
): Promise<{ residents: Resident[]; unknown: string[] }> {
  const names = Object.keys(services) as ManagedService[];
  const list = <T>(call: (signal: AbortSignal) => Promise<T>) =>
    withDeadline(clock, listWithinMs, "listing what else is in the zone", call);
  const [found, ...listings] = await Promise.allSettled([
    list((signal) => interfacesIn(zones, world, signal)),
    ...names.map((service) => list((signal) => listManaged(world, service, { signal }))),
  ]);
  const interfaces = found.status === "fulfilled" ? found.value : [];
  const isCut = ({ id, instance = id, subnet = "" }: NetworkInterface): boolean =>
    hit.ids.has(instance) || hit.subnets.has(subnet);
  const residents: Resident[] = [];
  const named = new Set<NetworkInterface>();
  for (const [index, service] of names.entries()) {
    const listing = listings[index]!;
    const own = interfaces.filter(
      ({ description = "", account }) =>
        services[service].description.test(description) &&
        [undefined, world.environment.aws?.accountId].includes(account),
    );
    // The interfaces stand in for a list that can't be read, and they alone show who is in a subnet that is cut.
    if (listing.status === "rejected" || listing.value.length === 0) continue;
    if (own.some(({ subnet = "" }) => hit.subnets.has(subnet))) continue;
    residents.push(...listing.value.flatMap((resource) => sparedMembers(resource, hit)));
    for (const one of own) named.add(one);
  }
  const known = new Set(inventory.instances.map(({ id }) => id));
  // A pod's own interface goes down with its node.
  const others = interfaces.filter(
    (one) => !named.has(one) && !isCut(one) && !known.has(one.instance ?? "") && serviceRole(one) !== "pods",
  );
  const unlisted = (reason: unknown): string =>
    `what has only a network interface (ec2:DescribeNetworkInterfaces ${isDenied(reason) ? "is not allowed" : "failed"})`;
  return {
    residents: [...residents, ...others.map(residentBehind)],
    unknown: found.status === "rejected" ? [unlisted(found.reason)] : [],
  };
}

async function interfacesIn(zones: readonly string[], world: World, signal: AbortSignal) {
  const ec2 = await world.ec2();
  const all = await includingManaged((managed) =>
    ec2.networkInterfaces({ "availability-zone": zones }, signal, managed),
  );
  return all.filter(({ isDetached }) => !isDetached);
}

/** A failover only takes the primary away. A task goes down with its machine. */
function sparedMembers(
  { service, id, name, members, status, noFailover, host = "" }: ManagedResource,
  { ids }: Hit,
): Resident[] {
  if (ids.has(host)) return [];
  const { type } = services[service];
  // Either keeps a fault from hitting it.
  const obstacle = status === "available" ? "" : ` with status “${status}”`;
  const note = noFailover !== undefined && service !== "ecs" ? " without failover" : obstacle;
  return members
    .filter(({ isPrimary }) => !(ids.has(id) && isPrimary))
    .map(({ isPrimary, zone, name: member }) =>
      isPrimary === false
        ? { type: `${type} replica`, id: `${id} ${member} replica`, name, zone }
        : { type, id: `${id} ${member}`, name: `${name}${note}`, zone },
    );
}

function residentBehind(one: NetworkInterface): Resident {
  const { id, instance, description = id, zone = "" } = one;
  if (instance !== undefined) return { type: "machine", id: instance, name: instance, zone };
  const service = Object.values(services).find((each) => each.description.test(description));
  const type = service?.type ?? typesByRole[serviceRole(one) ?? ""];
  if (type === undefined) return { type: "network interface", id, name: description, zone };
  const name = /^(?:Interface for NAT Gateway |ELB (?:\w+\/)?|ElastiCache (?:Serverless )?)([^/]+)/.exec(
    description,
  )?.[1];
  return { type, id, name: name ?? id, zone };
}
