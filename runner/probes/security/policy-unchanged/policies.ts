import { shortName, type Instance } from "../../../core/index.ts";
import { codeOf, ruleEntry, type Ec2Client, type NetworkAcl, type World } from "../../../platform/index.ts";
import { isOfExperiment } from "../../../undoing/index.ts";

type GroupRules = Awaited<ReturnType<Ec2Client["groupRules"]>>[number];
type RouteTable = Awaited<ReturnType<Ec2Client["routeTables"]>>[number];

/** A snapshot of everything that decides which packets reach the selected machines. */
interface PacketPolicies {
  readonly machines: readonly { readonly name: string; readonly subnet: string; readonly groups: readonly string[] }[];
  readonly vpcs: readonly string[];
  /** For the whole VPCs: a machine may be replaced in another subnet. */
  readonly acls: readonly NetworkAcl[];
  readonly tables: readonly RouteTable[];
  readonly groups: readonly GroupRules[];
}

/** Four EC2 calls. The `known` VPCs are included even if they currently have no machine. */
export async function packetPolicies(
  ec2: Ec2Client,
  instances: readonly Instance[],
  { known = [], signal }: { readonly known?: readonly string[]; readonly signal?: AbortSignal } = {},
): Promise<PacketPolicies> {
  const interfaces =
    instances.length === 0
      ? []
      : await ec2.networkInterfaces({ "attachment.instance-id": instances.map(({ id }) => id) }, signal);
  const vpcs = [...new Set([...known, ...interfaces.map(({ vpc }) => vpc)])];
  const within = { "vpc-id": vpcs };
  const [acls, tables, groups] = await Promise.all([
    ec2.networkAcls(within, signal),
    ec2.routeTables(within, signal),
    ec2.groupRules(within, signal),
  ]);
  const machines = instances.flatMap(({ id, name, group, subnet = "" }) =>
    // A replacement may have a different name, but is in the same group.
    interfaces.flatMap(({ instance, groups: own }) =>
      instance === id ? [{ name: shortName(group ?? name), subnet, groups: own }] : [],
    ),
  );
  return { vpcs, machines, acls, tables, groups };
}

/** @param own the ids of what firedrill itself put in place */
export function packetDrift(before: PacketPolicies, now: PacketPolicies, own: ReadonlySet<string>): string[] {
  const subnets = [...new Set([...before.machines, ...now.machines].map(({ subnet }) => subnet))];
  const nameOf = (id: string): string => {
    const name = [...now.groups, ...before.groups].find((group) => group.id === id)?.name;
    return name === undefined ? id : `${name} (${id})`;
  };
  const ofMachines = now.machines.flatMap(({ name, groups }) => {
    const alike = before.machines.filter((one) => one.name === name);
    const known = alike.length > 0 ? alike : before.machines;
    if (groups.some((id) => own.has(id)) || known.some((one) => one.groups.join() === groups.join())) return [];
    return [changed(`security groups of ${name}`, listed(known[0]?.groups.map(nameOf)), listed(groups.map(nameOf)))];
  });
  const aclOf = (id: string, { acls }: PacketPolicies): NetworkAcl | undefined =>
    acls.find(({ associations }) => associations.some(({ subnet }) => subnet === id));
  const ofSubnets = subnets.flatMap((id) => {
    const [acl, aclNow] = [aclOf(id, before), aclOf(id, now)];
    const [table, tableNow] = [tableOf(id, before), tableOf(id, now)];
    return [
      ...(acl?.id === aclNow?.id || own.has(aclNow?.id ?? "")
        ? []
        : [
            changed(
              `network ACL of ${id}`,
              acl?.id,
              aclNow && isOfExperiment(aclNow) ? `${aclNow.id} from an AWS FIS experiment` : aclNow?.id,
            ),
          ]),
      ...(table?.id === tableNow?.id ? [] : [changed(`route table of ${id}`, table?.id, tableNow?.id)]),
    ];
  });
  const inAcls = [...new Set(subnets.map((id) => aclOf(id, before)?.id))].flatMap((id) =>
    fieldDrift(`network ACL ${id}`, aclFields(before, id), aclFields(now, id)),
  );
  const inTables = [...new Set(subnets.map((id) => tableOf(id, before)?.id))].flatMap((id) =>
    fieldDrift(
      `route table ${id}`,
      before.tables.find((one) => one.id === id)?.routes,
      now.tables.find((one) => one.id === id)?.routes,
    ),
  );
  const inGroups = [...new Set([...before.machines, ...now.machines].flatMap(({ groups }) => groups))].flatMap((id) => {
    const old = before.groups.find((one) => one.id === id);
    return old
      ? fieldDrift(
          `security group ${nameOf(id)}`,
          groupFields(old),
          groupFields(now.groups.find((one) => one.id === id)),
        )
      : [];
  });
  return [...ofMachines, ...inGroups, ...ofSubnets, ...inAcls, ...inTables];
}

/** The fields whose values differ, or a single entry if the whole resource is new or gone. */
export function fieldDrift(
  what: string,
  before: Readonly<Record<string, string>> | undefined,
  now: Readonly<Record<string, string>> | undefined,
): string[] {
  if (!before) return now ? [`${what} is new`] : [];
  if (!now) return [`${what} is gone`];
  const fields = [...new Set([...Object.keys(before), ...Object.keys(now)])].sort();
  return fields.flatMap((field) =>
    before[field] === now[field] ? [] : [changed(`${what}, ${field}`, before[field], now[field])],
  );
}

const changed = (field: string, was: string | undefined, is: string | undefined): string =>
  `${field}: ${is ?? "nothing"}, was ${was ?? "nothing"}`;

const listed = (names: readonly string[] | undefined): string | undefined =>
  names && names.length > 0 ? names.join(" and ") : undefined;

function tableOf(subnet: string, { tables, acls }: PacketPolicies): RouteTable | undefined {
  const vpc = acls.find(({ associations }) => associations.some((one) => one.subnet === subnet))?.vpc;
  return (
    tables.find(({ subnets }) => subnets.includes(subnet)) ?? tables.find((table) => table.isMain && table.vpc === vpc)
  );
}

/** Keyed by direction and number, which identify a rule: `in 100`. */
function aclFields({ acls }: PacketPolicies, id: string | undefined): Record<string, string> | undefined {
  const rules = acls.find((one) => one.id === id)?.rules;
  return rules && Object.fromEntries(rules.map(ruleEntry));
}

const groupFields = (group: GroupRules | undefined): Record<string, string> | undefined =>
  group && Object.fromEntries(group.rules.map((rule) => [rule, "allowed"]));

export type Things = ReadonlyMap<string, Readonly<Record<string, string>>>;

const profileName = (arn: string | undefined): string => arn?.split("/").at(-1) ?? "none";

/**
 * Reads the machines' permissions: the roles of the instance profiles that they had at the start, and which profile
 * each has now.
 *
 * @param machines the current machines; one that is down keeps its last known state
 */
export function readerOfRoles(
  world: World,
  machines: () => readonly Instance[],
): (signal?: AbortSignal) => Promise<Things> {
  const worn = new Map<string, string>();
  let profiles: readonly string[] | undefined;
  return async (signal) => {
    // A replacement may have a different name, but is in the same group.
    for (const [name, alike] of Map.groupBy(machines(), ({ group, name: own }) => shortName(group ?? own))) {
      worn.set(name, [...new Set(alike.map(({ profile }) => profileName(profile)))].sort().join(" and "));
    }
    profiles ??= [
      ...new Set(machines().flatMap(({ profile }) => (profile === undefined ? [] : [profileName(profile)]))),
    ];
    const things = new Map(
      [...worn].map(([name, profile]) => [name, { "instance profile": profile }] as [string, Record<string, string>]),
    );
    for (const profile of profiles) {
      const role = await (await world.iam()).machineRole(profile, signal);
      things.set(`instance profile ${profile}`, { role: role?.name ?? "none" });
      if (!role) continue;
      things.set(
        `role ${role.name}`,
        Object.fromEntries(Object.entries(role.attached).map(([arn, version]) => [`attached ${arn}`, version])),
      );
      things.set(`trust policy of role ${role.name}`, flatFields(role.trust));
      for (const [name, policy] of Object.entries(role.inline))
        things.set(`policy ${name} of role ${role.name}`, flatFields(policy));
    }
    return things;
  };
}

/** Reads who may use these buckets. One that is gone is left out. */
export async function readBuckets(world: World, buckets: readonly string[], signal?: AbortSignal): Promise<Things> {
  const s3 = await world.s3();
  const things = new Map<string, Record<string, string>>();
  await Promise.all(
    buckets.map(async (bucket) => {
      try {
        const { policy, publicAccessBlock } = await s3.access(bucket, signal);
        things.set(`bucket ${bucket}`, {});
        if (policy !== undefined) things.set(`policy of bucket ${bucket}`, flatFields(policy));
        if (publicAccessBlock) things.set(`public access block of bucket ${bucket}`, flatFields(publicAccessBlock));
      } catch (error) {
        if (codeOf(error) !== "NoSuchBucket") throw error;
      }
    }),
  );
  return things;
}

/** An object's values by path, such as `spec.ingress[0].ports[0].port`; empty lists and objects get a path too. */
export function flatFields(value: unknown, path = ""): Record<string, string> {
  if (value === undefined) return {};
  if (typeof value !== "object" || value === null) return { [path]: String(value) };
  const parts = Array.isArray(value)
    ? value.map((one, index) => flatFields(one, `${path}[${index}]`))
    : Object.entries(value).map(([key, one]) => flatFields(one, path === "" ? key : `${path}.${key}`));
  const all = Object.assign({}, ...parts) as Record<string, string>;
  return Object.keys(all).length > 0 ? all : { [path]: Array.isArray(value) ? "[]" : "{}" };
}
