import { z } from "zod";
import { shortName } from "../../../core/index.ts";
import { defineFault, machineSelects, pickInstances, targetOf, type FaultContext } from "../../../kinds/index.ts";
import { awsCommand, codeOf, type Ec2Client, type NetworkInterface } from "../../../platform/index.ts";
import {
  alreadyTagged,
  createdResources,
  onceVisible,
  ownershipFilter,
  ownIds,
  ownRecord,
  removeOnceFree,
  taggedRecord,
  undoWithinMs,
  waitOutStaleTags,
  type UndoContext,
} from "../../../undoing/index.ts";
import {
  checkIsolated,
  evidenceActions,
  findUnresponsive,
  planVerification,
  portSchema,
} from "../evidence/verification.ts";

/** Stored on our security group, which is created before any interface is moved to it. */
const left = z.strictObject({
  vpc: z.string(),
  interfaces: z.array(
    z.strictObject({ id: z.string(), instance: z.string(), name: z.string(), groups: z.array(z.string()) }),
  ),
});
const record = left.extend({ own: ownRecord });
const securityGroup = createdResources({
  type: "security-group",
  noun: "security group",
  left,
  claims: ({ interfaces }) => interfaces.map(({ id }) => id),
});
type Isolation = z.output<typeof record>;
type Interface = Isolation["interfaces"][number];

export default defineFault({
  name: "instance-isolate",
  summary: "blocks new connections to and from EC2 instances",
  description: "It replaces their security groups with an empty one. Connections that are already open may survive.",
  undoneBy: "restoring the original security groups",
  triesUndo: true,
  example: { for: "1m", select: { role: "etcd", follower: true, pick: 1 } },
  schema: z.strictObject({ port: portSchema }),
  selects: machineSelects,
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
    optionalIam: evidenceActions,
  },
  wording: { participle: "closed to new connections" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { inventory, world } = context;
    const picked = pickInstances(spec, context);
    const ec2 = await world.ec2();
    const nameOf = (id: string | undefined): string =>
      shortName(picked.find((instance) => instance.id === id)?.name ?? "");
    const { found, marked } = await waitOutStaleTags(context, async () => {
      const interfaces = await ec2.networkInterfaces({ "attachment.instance-id": picked.map(({ id }) => id) });
      return {
        found: interfaces.toSorted((a, b) => (a.id < b.id ? -1 : 1)),
        marked: await unrestorableGroups(ec2, interfaces, nameOf),
      };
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
    const { evidence, ...verification } = await planVerification(
      targets,
      { effect: "isolated", port: spec.port },
      context,
    );
    context.plan({
      targets,
      ...verification,
      says:
        `isolate ${picked.map(({ name }) => shortName(name)).join(", ")}: replace their security groups with an empty one ` +
        "(ModifyNetworkInterfaceAttribute, undone by restoring the original groups); open, tracked connections stay open",
      objections: [
        ...(vpcs.length > 1
          ? [
              `the instances are in ${vpcs.length} VPCs (${vpcs.join(", ")}), but a security group belongs to a single VPC; use one fault per VPC`,
            ]
          : []),
        ...marked,
        ...securityGroup.noRoom(toUndo, context),
        ...bare.map(({ name }) => `${shortName(name)} has no network interface according to EC2`),
      ],
    });
    return { ...toUndo, own: [], evidence };
  },

  async inject(_settings, context) {
    const { fault, state, world, clock, run, signal } = context;
    const { vpc, interfaces } = state;
    const ec2 = await world.ec2();
    const own = await ec2.createSecurityGroup(
      {
        name: nameFor(fault, run),
        description: "created by firedrill: allows no traffic",
        vpc,
        tags: securityGroup.tagsFor(state, context),
      },
      signal,
    );
    await context.save({ ...state, own: [own] });
    await onceVisible(clock, signal, () => ec2.revokeDefaultEgress(own, signal));
    for (const [instance, ofIt] of Map.groupBy(interfaces, (one) => one.instance)) {
      await context.strike([instance], async () => {
        for (const { id } of ofIt) await onceVisible(clock, signal, () => ec2.setInterfaceGroups(id, [own], signal));
      });
    }
  },

  isActive: (_settings, context) => checkIsolated(context),
  checkRecovery: (_settings, context) => findUnresponsive(context),

  async undo(_settings, context) {
    const { state, world, signal } = context;
    const { interfaces } = state;
    const ec2 = await world.ec2();
    const own = await findOwnGroups(state, ec2, context);
    const outcomes = new Map<string, Outcome>();
    const restore = async (inUse: boolean): Promise<void> => {
      const live = await ec2.networkInterfaces({ "network-interface-id": interfaces.map(({ id }) => id) }, signal);
      for (const one of interfaces) {
        const current = live.find(({ id }) => id === one.id)?.groups;
        const { said } = outcomes.get(one.id) ?? {};
        outcomes.set(one.id, await restoreInterface(one, { current, said }, { ec2, own, inUse, signal }));
        if (outcomes.get(one.id)!.said !== undefined) context.progress?.done(one.id);
      }
    };
    const summary = (last: string) => [...[...outcomes.values()].flatMap(({ said }) => said ?? []), last].join("; ");
    if (own.length === 0) {
      await restore(false);
      return summary("this run created no security group: nothing was cut off");
    }
    await removeOnceFree(
      {
        ids: own,
        restore,
        remove: (id) => ec2.deleteSecurityGroup(id, signal),
        otherwise: `the security groups of ${interfaces.map(({ name, id }) => `${name} (${id})`).join(", ")} are not restored: something still uses ours (${own.join(", ")})`,
        strangers: () => othersUsing(own, interfaces, ec2, signal),
      },
      context,
    );
    for (const { id, name } of interfaces) {
      const { said, differs } = outcomes.get(id)!;
      if (differs) context.notAsBefore?.(differs);
      // EC2 deleted our group although we never took it off this interface.
      else if (!said) context.hadEnded?.(`the security groups of ${name} were restored by someone else`);
    }
    return summary("deleted our security group");
  },

  observesFromNodes: true,
  timeouts: { undoMs: undoWithinMs },
  ...taggedRecord(record, [securityGroup]),
  byHand: ({ interfaces }, { environment, isPending }) =>
    interfaces
      .filter(({ id }) => isPending(id))
      .map(({ id, groups }) =>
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
async function unrestorableGroups(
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
      if (!group) return `${what} does not exist: EC2 is still reporting stale data; try again in a few minutes`;
      return alreadyTagged(what, group.tags) ?? [];
    }),
  );
}

/** Lets us find the group before its tags are visible. */
function nameFor(fault: string, run: FaultContext["run"]): string {
  return `firedrill ${run.id} ${fault}`;
}

function findOwnGroups({ vpc, own }: Isolation, ec2: Ec2Client, context: UndoContext): Promise<string[]> {
  const { fault, run, signal } = context;
  const search = async () => [
    ...(await ec2.securityGroups({ "group-name": [nameFor(fault, run)], "vpc-id": [vpc] }, signal)),
    ...(await ec2.securityGroups(ownershipFilter(context), signal)),
  ];
  return ownIds(own, search, context);
}

/** What a human must do if interfaces that we did not isolate keep our group from being deleted. */
async function othersUsing(
  own: readonly string[],
  isolated: readonly Interface[],
  ec2: Ec2Client,
  signal: AbortSignal,
): Promise<string | undefined> {
  const using = await ec2.networkInterfaces({ "group-id": own }, signal);
  const others = using.map(({ id }) => id).filter((id) => !isolated.some((one) => one.id === id));
  if (others.length === 0) return undefined;
  return `someone has attached ${others.join(", ")} to our security group ${own.join(", ")}, which allows no traffic; move it to other groups and delete ours`;
}

interface Outcome {
  readonly said: string | undefined;
  /** How it differs from its original state. */
  readonly differs?: string;
}

interface Attempt {
  readonly ec2: Ec2Client;
  readonly own: readonly string[];
  /** EC2 says our group is still in use, so an interface that looks restored may be stale data. */
  readonly inUse: boolean;
  readonly signal: AbortSignal;
}

/**
 * Takes our group off an interface, and keeps what others have assigned since.
 *
 * @param current undefined if the interface is gone
 * @param said the outcome of the previous attempt
 */
async function restoreInterface(
  one: Interface,
  { current, said }: { readonly current: readonly string[] | undefined; readonly said: string | undefined },
  attempt: Attempt,
): Promise<Outcome> {
  const { id, name, groups: original } = one;
  if (!current) {
    // A group with load balancer health checks replaces an isolated machine. Its record shows whether that worked.
    const [instance] = await attempt.ec2.instances({ ids: [one.instance], signal: attempt.signal });
    return ["shutting-down", "terminated"].includes(instance?.state ?? "terminated")
      ? { said: `${name} was terminated, so it has no security groups to restore` }
      : { said, differs: `${name} no longer has interface ${id}` };
  }
  const others = current.filter((group) => !attempt.own.includes(group));
  const hasOurs = others.length < current.length;
  const isOriginal = sameGroups(others, original);

  if (!hasOurs && !isOriginal) {
    // If an earlier attempt left it like this, its outcome still applies.
    const what =
      said ?? `${name} has security groups that someone else assigned (${others.join(", ")}): left unchanged`;
    return { said: what, differs: what };
  }
  if (!hasOurs && !attempt.inUse) return { said };

  const keepsOthers = hasOurs && others.length > 0;
  const deleted = await setGroups(one, keepsOthers ? others : original, attempt);
  const done = keepsOthers
    ? `${name} keeps the groups that someone else assigned (${others.join(", ")}), without our group`
    : `restored the security groups of ${name}`;
  const what = deleted.length === 0 ? done : `${done}, except ${deleted.join(", ")}, which someone has deleted`;
  const isRestored = deleted.length === 0 && (isOriginal || !keepsOthers);
  return isRestored ? { said: what } : { said: what, differs: what };
}

/**
 * While the machine was in our group, its original groups may have been unused, so someone could have deleted them.
 *
 * @returns the groups that no longer exist; the others are restored
 */
async function setGroups(
  { id, name }: Interface,
  groups: readonly string[],
  { ec2, signal }: Attempt,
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
