import { z } from "zod";
import { shortName } from "../core/index.ts";
import { defineFault, matchMachines, pickFrom, requireInstances, targetOf, type FaultContext } from "../kinds/index.ts";
import { codeOf, type Ec2Client, type NetworkInterface } from "../platform/index.ts";
import {
  alreadyTagged,
  awsCommand,
  inTags,
  waitOutStaleTags,
  ownershipFilter,
  ownershipTagsFor,
  noRoomFor,
  onceVisible,
  ownIds,
  readLeft,
  removeOnceFree,
  undoWithinMs,
} from "../recovery/index.ts";
import { planDoors, seenIsolated } from "./shared/etcd-sightings.ts";

/** Stored on our security group, which is created before any interface is moved to it. */
const left = z.strictObject({
  vpc: z.string(),
  interfaces: z.array(
    z.strictObject({ id: z.string(), instance: z.string(), name: z.string(), groups: z.array(z.string()) }),
  ),
});
const record = left.extend({
  fault: z.string(),
  lastsMs: z.number(),
  /** The ids of our security groups: empty until it is created, absent from journals that don't record it. */
  own: z.array(z.string()).optional(),
});
type Isolation = z.output<typeof record>;

/** Blocks new connections to and from these machines. */
export default defineFault({
  summary: "blocks new connections to and from EC2 instances",
  description: "Replaces their security groups with an empty one. Connections that are already open may survive.",
  undoneBy: "restoring the original security groups",
  triesUndo: true,
  example: { for: "1m", select: { role: "etcd", follower: true, pick: 1 } },
  schema: z.strictObject({}),
  selects: ["role", "zone", "notZone", "tags", "names", "leader", "follower", "pick"],
  permissions: {
    iam: [
      "ec2:DescribeInstances",
      "ec2:DescribeNetworkInterfaces",
      "ec2:DescribeSecurityGroups",
      "ec2:CreateSecurityGroup",
      "ec2:CreateTags",
      "ec2:RevokeSecurityGroupEgress",
      "ec2:ModifyNetworkInterfaceAttribute",
      "ec2:DeleteSecurityGroup",
    ],
  },

  async plan(spec, context) {
    const { inventory, rng, world } = context;
    const select = spec.select ?? {};
    const picked = pickFrom(matchMachines(inventory, select), select.pick ?? "all", rng);
    requireInstances(picked, spec, inventory);
    const ec2 = await world.ec2();
    const nameOf = (id: string | undefined): string =>
      shortName(picked.find((instance) => instance.id === id)?.name ?? "");
    const { found, marked } = await waitOutStaleTags(context, async () => {
      const interfaces = await ec2.networkInterfaces({ "attachment.instance-id": picked.map(({ id }) => id) });
      return { found: interfaces, marked: await notTheirOwn(ec2, interfaces, nameOf) };
    });
    const vpcs = [...new Set(found.map(({ vpc }) => vpc))];
    const toUndo = {
      vpc: vpcs[0] ?? "",
      interfaces: found.map(({ id, instance, groups }) => ({
        id,
        instance: instance ?? "",
        name: nameOf(instance),
        groups: [...groups],
      })),
    };
    const bare = picked.filter(({ id }) => !found.some(({ instance }) => instance === id));
    const targets = picked.map((instance) => ({
      ...targetOf(instance, inventory),
      survives: true as const,
      silenced: true as const,
      isCutOff: true as const,
    }));
    return {
      targets,
      ...(await planDoors(targets, inventory, world)),
      says:
        `isolate ${picked.map(({ name }) => shortName(name)).join(", ")}: replace their security groups with an empty one ` +
        "(ModifyNetworkInterfaceAttribute, undone by restoring the original groups); open, tracked connections stay open",
      undo: { fault: spec.id, lastsMs: spec.for ?? 0, ...toUndo, own: [] },
      objections: [
        ...(vpcs.length > 1
          ? [
              `the instances are in ${vpcs.length} VPCs (${vpcs.join(", ")}), but a security group belongs to a single VPC; use one fault per VPC`,
            ]
          : []),
        ...marked,
        ...noRoomFor("our security group", undefined, toUndo, world.environment.name),
        ...bare.map(({ name }) => `${shortName(name)} has no network interface according to EC2`),
      ],
    };
  },

  async inject({ undo }, context) {
    const planned = record.parse(undo);
    const { fault, lastsMs, vpc, interfaces } = planned;
    const { world, clock, run, signal } = context;
    const ec2 = await world.ec2();
    const own = await ec2.createSecurityGroup(
      {
        name: nameFor(fault, run),
        description: "created by firedrill: allows no traffic",
        vpc,
        tags: inTags(ownershipTagsFor(fault, lastsMs, { vpc, interfaces }, context)),
      },
      signal,
    );
    await context.amend({ ...planned, own: [own] });
    await onceVisible(clock, signal, () => ec2.revokeDefaultEgress(own, signal));
    for (const [instance, ofIt] of Map.groupBy(interfaces, (one) => one.instance)) {
      await context.strike([instance], async () => {
        for (const { id } of ofIt) await onceVisible(clock, signal, () => ec2.setInterfaceGroups(id, [own], signal));
      });
    }
  },

  observe: seenIsolated,

  undoWithinMs,
  async undo(undoRecord, context) {
    const { fault, vpc, own: known, interfaces } = record.parse(undoRecord);
    const { world, run, signal } = context;
    const ec2 = await world.ec2();
    const ids = await ownIds(
      known,
      async () => [
        ...(await ec2.securityGroups({ "group-name": [nameFor(fault, run)], "vpc-id": [vpc] }, signal)),
        ...(await ec2.securityGroups(ownershipFilter(fault, context), signal)),
      ],
      context,
    );
    const said = new Map<string, string>();
    const changed = new Map<string, string>();
    const restore = (inUse: boolean): Promise<void> =>
      restoreInterfaces(ec2, interfaces, { own: ids, inUse, said, changed }, signal);
    if (ids.length === 0) {
      await restore(false);
      return [...said.values(), "this run created no security group: nothing was cut off"].join("; ");
    }
    await removeOnceFree(
      {
        ids,
        restore,
        remove: (id) => ec2.deleteSecurityGroup(id, signal),
        otherwise: `the security groups of ${interfaces.map(({ name, id }) => `${name} (${id})`).join(", ")} are not restored: something still uses ours (${ids.join(", ")})`,
        async strangers() {
          const under = (await ec2.networkInterfaces({ "group-id": ids }, signal)).filter(
            ({ id }) => !interfaces.some((one) => one.id === id),
          );
          return under.length === 0
            ? undefined
            : `someone has attached ${under.map(({ id }) => id).join(", ")} to our security group ${ids.join(", ")}, which allows no traffic; move it to other groups and delete ours`;
        },
      },
      context,
    );
    for (const what of changed.values()) context.notAsBefore?.(what);
    // EC2 deleted our group, so nothing was using it.
    for (const { id, name } of interfaces)
      if (!said.has(id) && !changed.has(id))
        context.hadEnded?.(`the security groups of ${name} were restored by someone else`);
    return [...said.values(), "deleted our security group"].join("; ");
  },

  fromTags(fault, things) {
    const found = readLeft(things, "security-group", left);
    return {
      fault,
      lastsMs: 0,
      vpc: found[0]?.left.vpc ?? "",
      interfaces: found.flatMap(({ left: { interfaces } }) => interfaces),
      own: found.map(({ id }) => id),
    };
  },

  byHand: (undoRecord, environment) =>
    record
      .parse(undoRecord)
      .interfaces.map(({ id, groups }) =>
        awsCommand(
          environment,
          "ec2",
          "modify-network-interface-attribute",
          "--network-interface-id",
          id,
          "--groups",
          ...groups,
        ),
      ),
});

/**
 * Groups that belong to a run or no longer exist: the undo would leave the machine cut off, or could not restore them.
 */
async function notTheirOwn(
  ec2: Ec2Client,
  interfaces: readonly NetworkInterface[],
  nameOf: (instance: string | undefined) => string,
): Promise<string[]> {
  const ids = [...new Set(interfaces.flatMap(({ groups }) => groups))];
  const there = ids.length === 0 ? [] : await ec2.securityGroups({ "group-id": ids });
  return interfaces.flatMap(({ instance, groups }) =>
    groups.flatMap((id) => {
      const group = there.find((one) => one.id === id);
      const what = `security group ${id} of ${nameOf(instance)}`;
      return (
        (group
          ? alreadyTagged(what, group.tags)
          : `${what} does not exist: EC2 is still reporting stale data; try again in a few minutes`) ?? []
      );
    }),
  );
}

/** Lets us find the group before its tags are visible. */
function nameFor(fault: string, run: FaultContext["run"]): string {
  return `firedrill ${run.id} ${fault}`;
}

interface Restoring {
  readonly own: readonly string[];
  /** EC2 says our group is still in use, so an interface that looks restored is stale data from before the change. */
  readonly inUse: boolean;
  /** By interface. */
  readonly said: Map<string, string>;
  /** Changes made by others, by interface. */
  readonly changed: Map<string, string>;
}

/** Only touches interfaces that still have our group: changes that others have made since are kept. */
async function restoreInterfaces(
  ec2: Ec2Client,
  interfaces: Isolation["interfaces"],
  { own, inUse, said, changed }: Restoring,
  signal: AbortSignal,
): Promise<void> {
  changed.clear();
  const there = await ec2.networkInterfaces({ "network-interface-id": interfaces.map(({ id }) => id) }, signal);
  for (const { id, name } of interfaces)
    if (!there.some((one) => one.id === id)) changed.set(id, `${name} no longer has interface ${id}`);
  for (const now of there) {
    const { name, groups } = interfaces.find(({ id }) => id === now.id)!;
    const others = now.groups.filter((id) => !own.includes(id));
    const isOurs = others.length < now.groups.length;
    const isAsBefore = !isOurs && sameGroups(others, groups);
    if (!isOurs && !isAsBefore) {
      const what = `${name} has security groups that someone else assigned (${others.join(", ")}): left unchanged`;
      // This may be what remains after we removed our group from someone else's selection.
      if (!said.has(now.id)) said.set(now.id, what);
      changed.set(now.id, said.get(now.id)!);
    }
    if (!isOurs && !(isAsBefore && inUse)) continue;
    const isTheirs = others.length > 0 && isOurs;
    const lost = await setGroups(ec2, { ...now, name }, isTheirs ? others : groups, signal);
    said.set(
      now.id,
      isTheirs
        ? `${name} keeps the groups that someone else assigned (${others.join(", ")}), without our group`
        : `restored the security groups of ${name}`,
    );
    if (lost.length === 0) continue;
    said.set(now.id, `${said.get(now.id)}, except ${lost.join(", ")}, which someone has deleted`);
    changed.set(now.id, said.get(now.id)!);
  }
}

/**
 * While the machine was in our group, its original groups may have been unused, so someone could have deleted them.
 *
 * @returns the groups that no longer exist; the others are restored
 */
async function setGroups(
  ec2: Ec2Client,
  { id, name }: { readonly id: string; readonly name: string },
  groups: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  try {
    await ec2.setInterfaceGroups(id, groups, signal);
    return [];
  } catch (error) {
    if (!/Group.*NotFound/.test(codeOf(error))) throw error;
    const there = (await ec2.securityGroups({ "group-id": groups }, signal)).map((group) => group.id);
    if (there.length === 0)
      throw new Error(
        `${name} is still cut off: someone has deleted all of its original security groups (${groups.join(", ")}); assign other groups to its interface ${id}`,
        { cause: error },
      );
    await ec2.setInterfaceGroups(id, there, signal);
    return groups.filter((group) => !there.includes(group));
  }
}

function sameGroups(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((id) => other.includes(id));
}
