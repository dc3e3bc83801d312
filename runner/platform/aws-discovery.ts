/** Reads an account's instances, groups and volumes: all, those of `aws.scope`, or those that a drill concerns. */
import {
  matchesPattern,
  matchesPatterns,
  poolOf,
  rolesOf,
  tagOfPool,
  type Group,
  type Instance,
  type Inventory,
  type Volume,
} from "../core/index.ts";
import { codeOf, listLimits, type Ec2Instance } from "./aws/index.ts";
import type { World } from "./world.ts";

type Patterns = Readonly<Record<string, string>>;
type ListedGroup = Omit<Group, "roles">;
export type Fleet = Pick<Inventory, "instances" | "groups">;

/** A part of the account. Whatever it has is read with its whole group or pool, so that replacements are seen. */
export interface Focus {
  /** The machines in the scope that have all tags of one entry. */
  readonly instanceTags?: readonly Patterns[];
  /** The groups in the scope that have all tags of one entry, and a name that matches if it has `names`. */
  readonly groupSelects?: readonly { readonly tags: Patterns; readonly names?: readonly string[] | undefined }[];
  /** These three are read whether or not they are in the scope. */
  readonly ids?: readonly string[];
  readonly groups?: readonly string[];
  readonly pools?: readonly string[];
}

export const wholeScope: Focus = { instanceTags: [{}], groupSelects: [{ tags: {} }] };

const groupTag = "aws:autoscaling:groupName";
/** The client splits longer lists. This only tells when another query takes fewer calls. */
const idsPerCall = listLimits["ec2 filter values"];
/** One listing is cheaper than more filtered ones than this. */
const maxQueries = 3;
/** Up to this size, one call for everything costs least, and sees a new machine before a filter on its tags would. */
const smallAccount = { instances: 200, groups: 50 };

/** Whether a run on this platform should poll only what it concerns. */
export function needsFocus({ instances, groups, scope, isFocused }: Inventory): boolean {
  return (
    Boolean(scope ?? isFocused) || instances.length > smallAccount.instances || groups.length > smallAccount.groups
  );
}

/** `aws.scope` for messages: `vpc-0a1b, team=shop`. Undefined if it narrows nothing. */
export function describeScope({ aws }: World["environment"]): string | undefined {
  const { vpcs = [], tags = {} } = aws?.scope ?? {};
  return [...vpcs, ...Object.entries(tags).map((tag) => tag.join("="))].join(", ") || undefined;
}

/** The instances and groups of a focus, or without one of the region. Those outside the scope are marked. */
export async function readFleet(world: World, focus: Focus | undefined, signal?: AbortSignal): Promise<Fleet> {
  const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
  const options = signal ? { signal } : {};
  const scope = await scopeOf(world, signal);
  const [instances, groups] = focus
    ? await readFocus(world, focus, scope, options)
    : await Promise.all([ec2.instances(options), autoScaling.groups(options)]);
  const fleet = withRoles(instances, groups, world);
  const used = new Set(fleet.instances.filter(scope.hasInstance).map(({ group }) => group));
  return {
    instances: fleet.instances.map((one) => (scope.hasInstance(one) ? one : { ...one, isOutOfScope: true })),
    groups: fleet.groups.map((one) =>
      scope.hasGroup(one) || used.has(one.name) ? one : { ...one, isOutOfScope: true },
    ),
  };
}

/** The instances in the scope, including the managed ones that EC2 hides by default. */
export async function listWithManaged(
  world: World,
  { zone, signal }: { readonly zone?: string; readonly signal?: AbortSignal | undefined } = {},
): Promise<Instance[]> {
  const [ec2, scope] = await Promise.all([world.ec2(), scopeOf(world, signal)]);
  const list = (filters: Record<string, readonly string[]>) =>
    includingManaged((withManaged) => ec2.instances({ filters, withManaged, ...(signal && { signal }) }));
  const inZone = zone === undefined ? [] : await list({ ...scope.filters, "availability-zone": [zone] });
  // An empty zone passes for one in which nothing runs, and in moto 5.1 that filter never matches.
  const found = inZone.length > 0 ? inZone : await list(scope.filters);
  return withRoles(
    found.filter((one) => one.zone === (zone ?? one.zone) && scope.hasInstance(one)),
    [],
    world,
  ).instances;
}

/** An EC2 that doesn't know the parameter hides nothing. */
export async function includingManaged<T>(list: (withManaged?: true) => Promise<T>): Promise<T> {
  try {
    return await list(true);
  } catch (error) {
    if (codeOf(error) !== "UnknownParameter") throw error;
    return list();
  }
}

/** The groups in the scope. Without one, this needs no permission on EC2. */
export async function readGroups(world: World, signal: AbortSignal): Promise<Group[]> {
  const { groups } = world.environment.aws?.scope
    ? await readFleet(world, wholeScope, signal)
    : withRoles([], await (await world.autoScaling()).groups({ signal }), world);
  return groups.filter(({ isOutOfScope }) => !isOutOfScope);
}

/** The volumes with these ids, and perhaps others. */
export async function readVolumes(world: World, ids: readonly string[], signal?: AbortSignal): Promise<Volume[]> {
  return (await world.ec2()).volumes({ ...(ids.length <= 5 * idsPerCall && { ids }), ...(signal && { signal }) });
}

/** The ids of the instances with one of these names or addresses, wherever they are. */
export async function instancesAt(world: World, hosts: readonly string[], signal?: AbortSignal): Promise<string[]> {
  const ec2 = await world.ec2();
  const { addresses = [], names = [] } = Object.groupBy(hosts, (one) => (/^[\d.]+$/.test(one) ? "addresses" : "names"));
  const found = await Promise.all(
    Object.entries({ "private-ip-address": addresses, "private-dns-name": names, "tag:Name": names }).map(
      ([name, values]) => ec2.instances({ filters: { [name]: values }, ...(signal && { signal }) }),
    ),
  );
  return found.flat().map(({ id }) => id);
}

/** Gives instances and groups the roles of the environment file, and instances their group. */
export function withRoles(
  instances: readonly Ec2Instance[],
  groups: readonly ListedGroup[],
  { environment: { roles } }: Pick<World, "environment">,
): { instances: Instance[]; groups: Group[] } {
  const groupOf = new Map(groups.flatMap((group) => group.members.map((member) => [member.instanceId, group.name])));
  return {
    instances: instances.map((instance) => ({
      ...instance,
      roles: rolesOf(instance.tags, roles),
      group: groupOf.get(instance.id) ?? instance.tags[groupTag],
    })),
    groups: groups.map((group) => ({ ...group, roles: rolesOf(group.tags, roles) })),
  };
}

type Scope = Awaited<ReturnType<typeof scopeOf>>;

/** Read once: a group in a newer subnet is in the scope through its machines. */
const scopeSubnets = new WeakMap<World, ReadonlySet<string>>();

async function scopeOf(world: World, signal: AbortSignal | undefined) {
  const { vpcs, tags = {} } = world.environment.aws?.scope ?? {};
  // A group names its subnets, but not its VPC.
  if (vpcs && !scopeSubnets.has(world)) {
    const found = await (await world.ec2()).subnets({ "vpc-id": vpcs }, signal);
    scopeSubnets.set(world, new Set(found.map(({ id }) => id)));
  }
  const subnets = scopeSubnets.get(world);
  return {
    tags,
    filters: { ...(vpcs && { "vpc-id": vpcs }), ...tagFilters([tags])[0] },
    hasInstance: (one: Ec2Instance) => matchesPatterns(one.tags, tags) && (vpcs?.includes(one.vpc ?? "") ?? true),
    hasGroup: (one: ListedGroup) =>
      matchesPatterns(one.tags, tags) && (!subnets || (one.subnets ?? []).some((id) => subnets.has(id))),
  };
}

/** Each step asks only for what the earlier ones haven't returned, so one group usually takes two calls. */
async function readFocus(
  world: World,
  focus: Focus,
  scope: Scope,
  options: { readonly signal?: AbortSignal },
): Promise<[Ec2Instance[], ListedGroup[]]> {
  const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
  const { instanceTags = [], groupSelects = [] } = focus;
  const instances = new Map<string, Ec2Instance>();
  const groups = new Map<string, ListedGroup>();

  const addTagged = async (wanted: readonly Patterns[], within?: Scope): Promise<void> => {
    const lists = fewQueries(tagFilters(wanted)).map((own) =>
      ec2.instances({ filters: { ...within?.filters, ...own }, ...options }),
    );
    for (const one of (await Promise.all(lists)).flat())
      if (wanted.some((tags) => matchesPatterns(one.tags, tags)) && (within?.hasInstance(one) ?? true))
        instances.set(one.id, one);
  };
  const addSelectedGroups = async (): Promise<void> => {
    const lists = fewQueries(groupSelects.map(({ tags }) => tags)).map((own) =>
      autoScaling.groups({ tags: { ...scope.tags, ...own }, ...options }),
    );
    const isSelected = ({ tags: own, name }: ListedGroup): boolean =>
      groupSelects.some(
        ({ tags, names = ["*"] }) => matchesPatterns(own, tags) && names.some((one) => matchesPattern(name, one)),
      );
    for (const one of (await Promise.all(lists)).flat())
      if (scope.hasGroup(one) && isSelected(one)) groups.set(one.name, one);
  };
  const askedGroups = new Set<string>();
  const askedPools = new Set<string>();
  const askedIds = new Set<string>();
  const addOwners = async (): Promise<void> => {
    const alive = [...instances.values()].filter(({ state }) => state !== "terminated");
    const owners = [...(focus.groups ?? []), ...alive.flatMap(({ tags }) => tags[groupTag] ?? [])];
    const names = notYetAsked(owners, askedGroups).filter((name) => !groups.has(name));
    const pools = [
      ...(focus.pools ?? []),
      ...alive.flatMap(({ tags }) => poolOf({ tags, group: tags[groupTag] }) ?? []),
    ];
    const [found] = await Promise.all([
      names.length === 0 ? [] : autoScaling.groups({ names, ...options }),
      addTagged(notYetAsked(pools, askedPools).map(tagOfPool)),
    ]);
    for (const one of found) groups.set(one.name, one);
  };
  // By id, because a filter on tags finds a new machine late, and one on VPCs loses a terminated one.
  const addMembers = async (): Promise<void> => {
    const isMissing = (id: string): boolean => !instances.has(id);
    const members = [...groups.values()].flatMap((group) => group.members.map(({ instanceId }) => instanceId));
    if (members.filter(isMissing).length > idsPerCall)
      await addTagged([...groups.keys()].map((name) => ({ [groupTag]: name })));
    const ids = notYetAsked([...(focus.ids ?? []), ...members], askedIds).filter(isMissing);
    if (ids.length === 0) return;
    for (const one of await ec2.instances({ ids, ...options })) instances.set(one.id, one);
  };

  await Promise.all([addTagged(instanceTags, scope), addSelectedGroups()]);
  // The second round is for the groups and pools of machines that were only known by id.
  for (const step of [addOwners, addMembers, addOwners, addMembers]) await step();
  return [[...instances.values()], [...groups.values()]];
}

/** Adds them to `asked`. */
function notYetAsked(wanted: readonly string[], asked: Set<string>): string[] {
  const fresh = [...new Set(wanted)].filter((one) => !asked.has(one));
  for (const one of fresh) asked.add(one);
  return fresh;
}

/** One query for all entries with the same keys. It may match more than they do. */
function tagFilters(wanted: readonly Patterns[]): Record<string, string[]>[] {
  const alike = Map.groupBy(wanted, (tags) => JSON.stringify(Object.keys(tags).sort()));
  // To EC2, a backslash is an escape, and `?` stands for any character.
  const valuesOf = (some: readonly Patterns[], key: string) => some.map((tags) => tags[key]!.replaceAll("\\", "?"));
  return [...alike.values()].map((some) =>
    Object.fromEntries(Object.keys(some[0]!).map((key) => [`tag:${key}`, [...new Set(valuesOf(some, key))]])),
  );
}

/** The distinct queries, or a single one for everything if that is cheaper. */
function fewQueries<T>(queries: readonly Readonly<Record<string, T>>[]): Readonly<Record<string, T>>[] {
  const distinct = new Map(queries.map((query) => [JSON.stringify(query), query]));
  return distinct.has("{}") || distinct.size > maxQueries ? [{}] : [...distinct.values()];
}
