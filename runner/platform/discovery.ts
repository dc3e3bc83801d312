import {
  machineOfNode,
  matchesPatterns,
  rolesOf,
  type Cluster,
  type EtcdMember,
  type Group,
  type GroupMember,
  type Instance,
  type Inventory,
  type Node,
  type Volume,
} from "../core/index.ts";
import {
  describeScope,
  instancesAt,
  readFleet,
  readVolumes,
  wholeScope,
  withRoles,
  type Fleet,
  type Focus,
} from "./aws-discovery.ts";
import type { Activity } from "./aws/index.ts";
import { discoverEtcd, isAmong, machineHostsOf } from "./etcd/index.ts";
import { readHostedTasks } from "./hosted-tasks.ts";
import { readableNamespaces, type ListingOptions } from "./kubernetes/index.ts";
import type { World } from "./world.ts";

/**
 * Reads the platform through its APIs. etcd members that don't answer are included, with the reason.
 *
 * @throws ExpectedError if an API can't be reached, or no etcd member returns the member list
 */
export async function takeInventory(world: World, needs: Needs, signal?: AbortSignal): Promise<Inventory> {
  const { aws, etcd: asksEtcd, kubernetes } = world.environment;
  // Loading a library can take seconds, during which no response is read, so all are loaded before the first request.
  await Promise.all([
    ...(aws ? [world.ec2(), world.autoScaling()] : []),
    ...(asksEtcd ? [world.etcd()] : []),
    ...(kubernetes && needs.kubernetes ? [world.kubernetes()] : []),
  ]);
  const scope = describeScope(world.environment);
  const focus = needs.wholeRegion ? undefined : (needs.focus ?? (scope === undefined ? undefined : wholeScope));
  const [own, etcd, cluster] = await Promise.all([
    aws ? discoverAws(world, focus, signal) : { instances: [], groups: [], volumes: [] },
    asksEtcd ? discoverEtcd(world) : undefined,
    kubernetes && needs.kubernetes ? discoverKubernetes(world, needs, signal) : undefined,
  ]);
  signal?.throwIfAborted();
  const platform =
    aws && focus && !needs.skipsGuard
      ? { ...own, ...(await withGuarded(own, { etcd, kubernetes: cluster }, world, signal)) }
      : own;
  const machines = allMachines(world, platform.instances);
  const reached = await reachedAmong(machines, world, cluster?.nodes);
  // A command needs no way to the machines that it is given.
  const hasMachines =
    world.environment.reach ??
    ((world.environment.commands ?? world.environment.plugins) && !world.environment.aws && machines.length > 0);
  return {
    ...platform,
    ...(needs.hostedTasks && (await readHostedTasks(world, platform.instances, signal))),
    ...(scope !== undefined && { scope }),
    ...(needs.focus && { isFocused: true }),
    etcd: etcd && { ...etcd, members: withInstances(etcd.members, [...new Set([...machines, ...reached])]) },
    ...(cluster ? { kubernetes: cluster } : {}),
    ...(hasMachines ? { machines: reached } : {}),
    ...(!hasMachines && machines.length > platform.instances.length && { lacksReach: true }),
  };
}

/**
 * The machines on which a fault may have left something: those that the environment file lists, and running instances
 * that have a role in it.
 */
export async function reachedMachines(world: World): Promise<Instance[]> {
  const { environment } = world;
  const instances = environment.aws ? withRoles(await (await world.ec2()).instances(), [], world).instances : [];
  const hasRoles = Object.keys(environment.roles).length > 0;
  // Systems Manager only lets us run commands on those that have opted in.
  const wanted = (environment.reach?.ssm && environment.optIn?.tags) ?? {};
  const meant = instances.filter(
    ({ state, roles, tags }) => state === "running" && (!hasRoles || roles.length > 0) && matchesPatterns(tags, wanted),
  );
  return reachedAmong([...meant, ...listedMachines(environment)], world);
}

/** These instances, and the machines that the environment file lists. */
export function allMachines({ environment }: Pick<World, "environment">, instances: readonly Instance[]): Instance[] {
  return [...instances, ...listedMachines(environment)];
}

/**
 * The machines on which commands can be run. Pods reach the cluster's nodes and nothing else. A node that no other
 * source knows gets its labels as tags.
 */
export async function reachedAmong(
  machines: readonly Instance[],
  world: World,
  known?: readonly Node[],
): Promise<Instance[]> {
  const { reach, roles } = world.environment;
  if (!reach?.kubernetes) return [...machines];
  const nodes = known ?? (await (await world.kubernetes()).nodes());
  return nodes.map((node) => {
    const { name, address, zone, labels, ready } = node;
    return (
      machineOfNode(node, machines) ?? {
        id: name,
        name,
        address,
        zone,
        tags: labels,
        roles: rolesOf(labels, roles),
        state: ready ? "running" : "not ready",
        group: undefined,
        volumes: [],
      }
    );
  });
}

/** The machines that only the environment file lists. */
export function listedMachines({ machines = [], roles }: World["environment"]): Instance[] {
  return machines.map(({ name, address, zone, roles: own, tags }) => ({
    id: name,
    name,
    address,
    zone,
    tags,
    roles: [...new Set([...own, ...rolesOf(tags, roles)])],
    state: "running",
    group: undefined,
    volumes: [],
  }));
}

/** What to read besides AWS and etcd, which are always read if the environment names them. */
export interface Needs extends Pick<ListingOptions, "inspect"> {
  readonly kubernetes: boolean;
  /**
   * The namespaces whose pods and workloads are needed: all of the cluster when left out; `readable`: see
   * {@link readableNamespaces}.
   */
  readonly namespaces?: readonly string[] | "readable" | undefined;
  /** What to read of AWS; by default all of `aws.scope`. */
  readonly focus?: Focus | undefined;
  /** For a fault that hits more than it selects: read the region, whatever the scope and the focus. */
  readonly wholeRegion?: boolean;
  /** For a fault that may take machines down: also read the ECS tasks on them. */
  readonly hostedTasks?: boolean;
  /** Nothing will be planned on it, so the machines of etcd and of nodes needn't be added to the focus. */
  readonly skipsGuard?: boolean;
}

/** The environment's namespaces, if nothing else in its cluster is visible. */
export async function visibleNamespaces(world: World): Promise<readonly string[] | undefined> {
  return world.environment.kubernetes && (await world.kubernetes()).connection.limitedTo?.();
}

async function discoverKubernetes(
  world: World,
  { namespaces, inspect }: Needs,
  signal: AbortSignal | undefined,
): Promise<Cluster> {
  const client = await world.kubernetes();
  const listed = namespaces === "readable" ? await readableNamespaces(client, { signal }) : namespaces;
  const cluster = await client.cluster({ signal, namespaces: listed, ...(inspect && { inspect }) });
  return namespaces === "readable" && listed ? { ...cluster, readableNamespaces: listed } : cluster;
}

async function discoverAws(
  world: World,
  focus: Focus | undefined,
  signal: AbortSignal | undefined,
): Promise<Fleet & Pick<Inventory, "volumes">> {
  const ec2 = await world.ec2();
  const [fleet, all] = await Promise.all([
    readFleet(world, focus, signal),
    focus ? undefined : ec2.volumes(signal ? { signal } : {}),
  ]);
  const attached = fleet.instances.flatMap(({ volumes }) => volumes.map(({ id }) => id));
  return { ...fleet, volumes: all ?? (await readVolumes(world, attached, signal)) };
}

/** Adds what the guard must know wherever it is: the machines of etcd's members, of nodes, and of firedrill itself. */
export async function withGuarded(
  fleet: Fleet,
  { etcd, kubernetes }: Pick<Inventory, "etcd" | "kubernetes">,
  world: World,
  signal: AbortSignal | undefined,
): Promise<Fleet> {
  const members = withInstances(etcd?.members ?? [], allMachines(world, fleet.instances));
  const ownNode = world.ownPlace?.node;
  const hosts = [
    ...members.flatMap((member) =>
      member.instanceId === undefined ? machineHostsOf(member, members, () => true) : [],
    ),
    ...(ownNode === undefined ? [] : [/^ip-(\d+(?:-\d+){3})/.exec(ownNode)?.[1]?.replaceAll("-", ".") ?? ownNode]),
  ];
  const nodes =
    kubernetes?.nodes ?? (world.environment.reach?.kubernetes ? await (await world.kubernetes()).nodes() : []);
  const known = new Set(fleet.instances.map(({ id }) => id));
  const ids = [
    ...nodes.flatMap(({ instanceId }) => instanceId ?? []),
    ...(ownNode?.startsWith("i-") ? [ownNode] : []),
    ...(hosts.length === 0 ? [] : await instancesAt(world, hosts, signal)),
  ].filter((id) => !known.has(id));
  if (ids.length === 0) return fleet;
  const { instances, groups } = await readFleet(world, { ids }, signal);
  return {
    instances: [...fleet.instances, ...instances.filter(({ id }) => !known.has(id))],
    groups: [...fleet.groups, ...groups.filter(({ name }) => !fleet.groups.some((one) => one.name === name))],
  };
}

/**
 * Finds the machine of each member: by its host name, which is the machine's `Name` tag or its name in the VPC, or by
 * an address.
 */
export function withInstances(members: readonly EtcdMember[], instances: readonly Instance[]): EtcdMember[] {
  const alive = instances.filter((instance) => instance.state === "running" || instance.state === "pending");
  const isMachine = (host: string): boolean => alive.some((one) => one.name === host || isAmong([host], one));
  return members.map((member) => {
    const matches = machineHostsOf(member, members, isMachine)
      .flatMap((host) => [alive.filter(({ name }) => name === host), alive.filter((one) => isAmong([host], one))])
      .filter(({ length }) => length > 0);
    // Names need not be unique, and VPCs may use the same addresses.
    const tieBreakers: ((instance: Instance) => boolean)[] = [
      ...matches.map((some) => (one: Instance) => some.includes(one)),
      ({ state }) => state === "running",
      ({ roles, subnet }) => roles.length > 0 || subnet === undefined,
    ];
    const best = tieBreakers.reduce((left, fits) => (left.some(fits) ? left.filter(fits) : left), matches[0] ?? []);
    // The environment file may list one computer twice, but two instances are two computers.
    const isAmbiguous = best.filter(({ subnet }) => subnet !== undefined).length > 1;
    return { ...member, instanceId: isAmbiguous ? undefined : best[0]?.id };
  });
}

/**
 * The members of a group that really exist. The group's own list isn't enough: it includes dead instances for a while.
 *
 * @param gone the ids of instances that are known to be going, or gone
 */
export function membersThere(
  { members }: Pick<Group, "members">,
  { instances }: Pick<Inventory, "instances">,
  gone: ReadonlySet<string> = new Set(),
): GroupMember[] {
  const running = new Set(instances.flatMap(({ id, state }) => (state === "running" ? [id] : [])));
  return members.filter(
    ({ instanceId, lifecycle, healthy }) =>
      lifecycle === "InService" && healthy && running.has(instanceId) && !gone.has(instanceId),
  );
}

/** Whether a group's latest launch failed. An autoscaler that lowers the group's size then has given up. */
export function launchesFail(group: string, activities: readonly Activity[]): boolean {
  const [latest] = activities
    .filter((one) => one.group === group && /^Launching/i.test(one.description))
    .sort((a, b) => b.startedAtMs - a.startedAtMs);
  return latest?.status === "Failed" || latest?.status === "Cancelled";
}

/** In capacity units, which count weights if instances have them. */
export function unitsOf(members: readonly Pick<GroupMember, "weight">[]): number {
  return members.reduce((units, { weight = 1 }) => units + weight, 0);
}

/** Instances and groups at some moment between the two clock times. */
export interface PlatformView {
  readonly instances: readonly Instance[];
  readonly groups: readonly Group[];
  readonly askedMs: number;
  readonly seenMs: number;
}

/**
 * The single poller of the platform's APIs: probes share its results, so that the APIs aren't queried for each of them.
 * In a large account, a probe only finds there what it has declared in `polls`, and what faults may hit.
 */
export interface PlatformWatch {
  /** The newest view; undefined before the first. */
  latest(): PlatformView | undefined;
  /**
   * A view requested after this call, so that it is no older than now.
   *
   * @throws what the API's client threw; the signal's reason
   */
  next(signal: AbortSignal): Promise<PlatformView>;
  /** The address of a machine in the newest view, or of one that the plan saw and that isn't polled. */
  addressOf(id: string): string | undefined;
  /** The same for volumes. */
  nextVolumes(signal: AbortSignal): Promise<readonly Volume[]>;
  /** The latest activities that Auto Scaling has reported; they arrive a few seconds late. */
  activities(): readonly Activity[];
  close(): Promise<void>;
}
