import { z } from "zod";
import type { ZoneChoice } from "../../../../scenarios/select.ts";
import { ExpectedError, shortName, subnetsOf, type Inventory } from "../../../core/index.ts";
import {
  defineFault,
  matchInstances,
  matchMembers,
  requireInstances,
  runningInstances,
  targetOf,
  type ActiveCheck,
  type InjectContext,
} from "../../../kinds/index.ts";
import { codeOf, ruleText } from "../../../platform/index.ts";
import { alreadyTagged, onceVisible, taggedRecord, undoWithinMs, waitOutStaleTags } from "../../../undoing/index.ts";
import {
  checkPartitioned,
  evidenceActions,
  findUnresponsive,
  isChecked,
  planVerification,
  portSchema,
} from "../evidence/verification.ts";
import { podsIn, subnetBystanders } from "../subnets/subnet-bystanders.ts";
import { subnetsToCut } from "./zone-subnets.ts";
import {
  aclOf,
  describePartition,
  noRoomForRules,
  ownAcls,
  partitionRecord,
  restoreByHand,
  restoreSubnets,
  rulesAgainst,
  type PartitionRecord,
} from "../subnets/network-acls.ts";

const cutOff = { survives: true, silenced: true, isCutOff: true } as const;

/** Network ACLs are stateless: open connections break at once, in both directions. */
export default defineFault({
  name: "zone-partition",
  summary: "cuts the subnets of a zone off with a network ACL",
  undoneBy: "restoring the original ACL",
  triesUndo: true,
  notes: [
    "Every subnet in which a selected machine has an interface is cut off, unless `subnets` leaves it out. `otherSubnets` adds more. Other machines in those subnets are cut off too, and are called bystanders. The limits, opt-in, `deny` and the quorum check apply to them, and `limits.bystanders` has to allow their roles.",
    "A pod can have an address in such a subnet although its node is elsewhere, as on Fargate. That pod is a bystander with the role `pods`. The plan always lists the pods that have their own network interface. It lists all other pods too if the environment has `kubernetes`, and either `deny` or `optIn.labels`. Without those keys, some pods may be cut off without appearing in the plan.",
    "Everything else in the subnets, except the account's load balancers, is a bystander too, with the role `databases`, `caches`, `nat-gateways`, `aws-services`, `managed-instances` or `unknown-owners`.",
  ],
  example: { scope: "all", for: "2m", select: { role: "etcd", zone: "any" } },
  schema: z.strictObject({
    scope: z
      .enum(["zone", "all"])
      .default("zone")
      .describe(
        "`zone` cuts the zone off from the other zones of its VPC. `all` cuts each subnet off from everything outside it. An ACL can't block the VPC's DNS resolver, so that stays reachable",
      ),
    subnets: z
      .record(z.string(), z.string().min(1))
      .optional()
      .describe("Only the subnets with these tags; defaults to all subnets of the selected machines"),
    otherSubnets: z
      .union([z.literal("all"), z.record(z.string(), z.string().min(1))], {
        error: "give all, or tags such as { tier: data }",
      })
      .optional()
      .describe(
        "More subnets to cut off, in the same zone and VPC: `all`, or those with these tags. They are cut off even if `subnets` leaves them out",
      ),
    port: portSchema,
  }),
  selects: ["role", "zone", "tags", "names", "leader"],
  permissions: {
    iam: [
      "ec2:DescribeInstances",
      "ec2:DescribeSubnets",
      "ec2:DescribeNetworkAcls",
      "ec2:DescribeNetworkInterfaces",
      "ec2:CreateNetworkAcl",
      "ec2:CreateNetworkAclEntry",
      "ec2:CreateTags",
      "ec2:ReplaceNetworkAclAssociation",
      "ec2:DeleteNetworkAcl",
    ],
    optionalIam: evidenceActions,
  },
  hitsZone: true,
  wording: { participle: "cut off" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { inventory, world } = context;
    const { leader, ...rest } = spec.select ?? {};
    const zone = leader === true ? zoneOfLeader(inventory, rest.zone) : rest.zone;
    if (typeof zone !== "string") {
      const reason =
        "choose the zone to cut off with select.zone, or with select.leader: true for the zone of the etcd leader";
      throw ExpectedError.ofFault(spec.id, reason);
    }
    const found = matchInstances(inventory, { ...rest, zone });
    requireInstances(found, spec, inventory);
    const ec2 = await world.ec2();
    const { ids: subnetIds, subnets: mine } = await subnetsToCut(spec, zone, found, world);
    const isThere = (instance: (typeof found)[number]): boolean =>
      subnetsOf(instance).some((subnet) => subnetIds.includes(subnet));
    const selected = found.filter(isThere);
    const vpcs = [...new Set(mine.map(({ vpc }) => vpc))];
    const vpc = vpcs[0]!;
    const all = await ec2.subnets({ "vpc-id": [vpc] });
    const { acls, marked } = await waitOutStaleTags(context, async () => {
      const now = await ec2.networkAcls({ "vpc-id": [vpc] });
      const theirs = now.filter(({ associations }) => associations.some(({ subnet }) => subnetIds.includes(subnet)));
      return { acls: now, marked: theirs.flatMap(({ id, tags }) => alreadyTagged(`network ACL ${id}`, tags) ?? []) };
    });
    const others = spec.scope === "zone" ? all.filter((subnet) => subnet.zone !== zone) : [];
    const subnets = subnetIds.map((id) => ({ id, original: aclOf(id, acls)?.id ?? "" }));
    const denied = others.flatMap(({ cidrs }) => cidrs).sort();
    const originals = acls.filter(({ id }) => subnets.some(({ original }) => original === id));
    const bystanders = runningInstances(inventory).filter(
      (instance) => isThere(instance) && !selected.some(({ id }) => id === instance.id),
    );
    const inside = [...selected, ...bystanders];
    const hit = (instance: (typeof selected)[number]) => ({ ...targetOf(instance, inventory), ...cutOff });
    const machines = inside.map(hit);
    const unlisted = await subnetBystanders(subnetIds, zone, context);
    const pods = podsIn(mine, machines, inventory).map((pod) => ({ ...pod, ...cutOff }));
    /** By machine: where it has an interface that is not cut off. */
    const elsewhere: Record<string, string> = {};
    for (const instance of inside) {
      const open = subnetsOf(instance).filter((subnet) => !subnetIds.includes(subnet));
      if (open.length > 0)
        elsewhere[instance.id] =
          `${shortName(instance.name)} also has an interface in ${open.join(" and ")}, which is not cut off`;
    }
    const expected = {
      ...(spec.scope === "all" ? { effect: "cut-off" as const } : { effect: "split" as const, across: denied }),
      port: spec.port,
      required: selected.flatMap(({ id }) => (id in elsewhere ? id : [])),
      stillReachable: inside.flatMap(({ id, subnet = "" }) => (subnetIds.includes(subnet) ? [] : id)),
    };
    const { evidence, ...verification } = await planVerification(machines, expected, context);
    context.plan({
      targets: [...machines, ...pods],
      subnets: subnetIds,
      ...verification,
      bystanders: [...bystanders.map(hit), ...pods, ...unlisted.bystanders],
      ...(unlisted.names.length > 0 && { alsoHit: unlisted.names }),
      says: [
        describePartition(spec.scope, zone, subnetIds),
        ...Object.values(elsewhere),
        ...(unlisted.names.length > 0 ? [`also in these subnets and cut off: ${unlisted.names.join(", ")}`] : []),
      ].join("; "),
      objections: [
        ...(vpcs.length > 1
          ? [
              `the subnets are in ${vpcs.length} VPCs (${vpcs.join(", ")}), but an ACL belongs to a single VPC; use one fault per VPC, and choose its subnets by their tags with the key subnets`,
            ]
          : []),
        ...(spec.scope === "zone"
          ? originals.flatMap((acl) => noRoomForRules(acl, rulesAgainst(denied, acl.rules), world.environment))
          : []),
        ...ownAcls.noRoom({ vpc, subnets, scope: spec.scope }, context),
        ...subnets
          // Only the ACLs of the first VPC were read.
          .filter(({ original }) => original === "" && vpcs.length === 1)
          .map(({ id }) => `subnet ${id} has no network ACL according to EC2`),
        ...marked,
        ...unlisted.objections,
      ],
    });
    const known = acls.map(({ id }) => id).sort();
    return { vpc, subnets, denied, known, scope: spec.scope, own: [], evidence, elsewhere };
  },

  async inject(_settings, context) {
    const { state, targets, world, clock, signal } = context;
    const { vpc, subnets, scope, denied = [] } = state;
    const ec2 = await world.ec2();
    const now = await ec2.networkAcls({ "association.subnet-id": subnets.map(({ id }) => id) }, signal);
    const moves = subnets.map(({ id, original }) => {
      const acl = aclOf(id, now);
      if (acl?.id !== original) {
        throw new Error(
          `subnet ${id} has a different network ACL (${acl?.id ?? "none"}) than at planning time (${original})`,
        );
      }
      return {
        id,
        original,
        association: acl.association,
        rules: scope === "all" ? [] : rulesAgainst(denied, acl.rules),
        like: scope === "all" ? "" : original,
      };
    });

    const tags = ownAcls.tagsFor({ vpc, subnets, scope }, context);
    const own = new Map<string, string>();
    for (const { like, rules } of moves) {
      if (own.has(like)) continue;
      const acl = await ec2.createNetworkAcl(vpc, tags, signal);
      own.set(like, acl);
      await context.save({ ...state, own: [...own.values()] });
      for (const rule of rules) await onceVisible(clock, signal, () => ec2.addAclRule(acl, rule, signal));
    }
    const made = {
      ...state,
      own: [...own.values()],
      carry: [...new Set(moves.flatMap(({ rules }) => rules.map(ruleText)))],
    };
    await context.save(made);

    const associations: Record<string, string> = {};
    const ids = targets.map(({ id }) => id);
    await context.strike(ids, async () => {
      for (const move of moves) associations[move.id] = await moveSubnet(move, own.get(move.like)!, context);
    });
    await context.save({ ...made, ties: associations });
  },

  /** If a machine is still reachable through another interface, only what runs on it can show that it was cut off. */
  async isActive(_settings, context) {
    const { targets, planned } = context;
    const { elsewhere, evidence } = context.state;
    const seen = await checkPartitioned({ ...context, targets: targets.filter(({ kind }) => kind !== "pod") });
    const isCutOff = seen.some(({ id, active }) => active && !(id in elsewhere));
    const pods = targets
      .filter(({ kind }) => kind === "pod")
      .map(({ id, name }) => ({
        id,
        active: isCutOff,
        inForce: true,
        says: `${name} shares a subnet with the machines`,
      }));
    return [...seen, ...pods].map((one: ActiveCheck) => {
      const open = elsewhere[one.id];
      if (open === undefined) return one;
      // For a bystander, it is enough to see that its subnet is cut off.
      const active = planned.bystanders?.some(({ id }) => id === one.id)
        ? one.active || isCutOff
        : one.active && isChecked(one.id, evidence);
      return { ...one, active, partly: true, says: `${one.says}; ${open}` };
    });
  },

  checkRecovery: (_settings, context) => findUnresponsive(context),
  undo: (_settings, context) => restoreSubnets(context.state, context),

  observesFromNodes: true,
  timeouts: { undoMs: undoWithinMs },
  ...taggedRecord(partitionRecord, [ownAcls]),
  byHand: restoreByHand,
});

/** Moves a subnet from its original ACL to ours, and returns the id of the new association. */
async function moveSubnet(
  { id, original, association }: PartitionRecord["subnets"][number] & { readonly association: string },
  own: string,
  { world, clock, signal }: InjectContext,
): Promise<string> {
  const ec2 = await world.ec2();
  let current = association;
  return onceVisible(clock, signal, async () => {
    try {
      return await ec2.replaceAclAssociation(current, own, signal);
    } catch (error) {
      // The id was stale, from before an earlier run: every replacement changes it.
      if (codeOf(error) === "InvalidAssociationID.NotFound") {
        const acl = aclOf(id, await ec2.networkAcls({ "association.subnet-id": [id] }, signal));
        if (acl?.id === original) current = acl.association;
      }
      throw error;
    }
  });
}

/** The leader's current zone; undefined if there is no leader, or it is not in the named zone. */
function zoneOfLeader(inventory: Inventory, named: ZoneChoice | undefined): string | undefined {
  const [leader] = matchMembers(inventory, { leader: true });
  return named === undefined || named === leader?.zone ? leader?.zone : undefined;
}
