import { z } from "zod";
import { advice, commandLines, ExpectedError, listed } from "../../../core/index.ts";
import { defineFault, type FaultContext, type InjectContext } from "../../../kinds/index.ts";
import { awsCommand, codeOf, type ZonalShift, type ZonalShiftClient } from "../../../platform/index.ts";
import {
  cancelShiftByHand,
  isShiftOf,
  lateMs,
  lookUntilFound,
  notBegun,
  onceVisible,
  ownRecord,
  shiftComment,
  shiftedResource,
  storedOn,
  taggedRecord,
  undoWithinMs,
  waitOutStaleTags,
  waitUntil,
  zonalShift,
} from "../../../undoing/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { shiftable, shiftedNodes } from "./shiftable.ts";
import { awsLookup } from "../../undo-records.ts";

const schema = z.strictObject({
  resource: z
    .enum(["load-balancer", "group", "eks-cluster"])
    .optional()
    .describe(
      "The type of resource in `select.names`: load balancers (the default), Auto Scaling Groups or an EKS cluster. Give full names, without `*`. Without names, all load balancers in the zone are shifted, except Gateway Load Balancers",
    ),
});

/** The shift itself records what it moves and from where. */
const left = z.strictObject({ balancer: z.string() }).transform(({ balancer }) => ({ balancers: [balancer] }));
const record = z.strictObject({
  /** The ARNs of what is shifted, of any type. */
  balancers: z.array(z.string()),
  zone: z.string(),
  zoneId: z.string(),
  minutes: z.number(),
  own: ownRecord,
});

/**
 * The shift expires this long after it should have been cancelled, so it ends even if the machine that runs firedrill
 * is lost.
 */
const graceMinutes = 15;
/** The longest shift that AWS allows: three days. */
const mostMinutes = 72 * 60;
/** Clients may cache DNS answers for a minute. */
const effectWithinMs = 3 * 60_000;
const endsWithinMs = 60_000;
/** EKS polls for shifts. */
const nodesReturnWithinMs = 3 * 60_000;

export default defineFault({
  name: "zonal-shift",
  responds: true,
  summary: "moves traffic, or groups' launches, away from a zone",
  description:
    "It uses a zonal shift of the Application Recovery Controller (ARC). It goes under the drill's `respond`, as it responds to a fault. For a load balancer, it has taken effect once the DNS name no longer resolves to an address in that zone. For an Auto Scaling Group, it has taken effect once the group launches only in other zones. For an EKS cluster, it has taken effect once EKS has cordoned the nodes in that zone.",
  notes: [
    "Shifting an Auto Scaling Group moves no traffic, so shift its load balancer too. Shifting an EKS cluster affects every pod in the zone, so all of those pods have to pass the environment's `deny` and `optIn.labels`.",
  ],
  undoneBy:
    "cancelling the shift. If it is never cancelled, the shift ends by itself about 15 minutes after the undo was due",
  example: { select: { names: ["front"], zone: "any" } },
  schema,
  selects: ["names", "zone"],
  permissions: {
    iam: [
      "arc-zonal-shift:CancelZonalShift",
      "arc-zonal-shift:GetManagedResource",
      "arc-zonal-shift:ListZonalShifts",
      "arc-zonal-shift:StartZonalShift",
    ],
  },
  conditionalPermissions: [
    {
      neededFor: "load balancers",
      whenSet: ({ resource = "load-balancer" }) => resource === "load-balancer",
      iam: [
        "ec2:DescribeNetworkInterfaces",
        "elasticloadbalancing:DescribeLoadBalancers",
        "elasticloadbalancing:DescribeTags",
      ],
    },
    {
      neededFor: "groups",
      whenSet: ({ resource }) => resource === "group",
      iam: ["autoscaling:DescribeAutoScalingGroups"],
    },
    {
      neededFor: "an EKS cluster",
      whenSet: ({ resource }) => resource === "eks-cluster",
      iam: ["eks:DescribeCluster"],
      rbac: [{ apiGroups: [""], resources: ["nodes"], verbs: ["list"], namespaced: false }],
    },
  ],
  aws: {
    namedResources: {
      types: ["ALB", "NLB"],
      names: ({ select, resource = "load-balancer" }) => (resource === "load-balancer" ? select?.names : []),
      shifted({ select: { names = [] } = {}, resource }) {
        if (resource === "group")
          return names.map((name) => ({
            service: "autoscaling",
            path: `autoScalingGroup:*:autoScalingGroupName/${name}`,
          }));
        return resource === "eks-cluster" ? names.map((name) => ({ service: "eks", path: `cluster/${name}` })) : [];
      },
    },
  },
  wording: { clause: "traffic of {targets} was shifted away from a zone" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { world, lastsMs } = context;
    const { names, zone } = spec.select ?? {};
    if (typeof zone !== "string")
      throw new ExpectedError(
        `response ${spec.id}: select.zone is missing; give the zone to move traffic away from, such as $zone`,
      );
    const [shifts, ec2] = [await world.zonalShift(), await world.ec2()];
    const { baseline, ...found } = await shiftable[spec.resource ?? "load-balancer"].plan(
      { id: spec.id, zone, names },
      context,
    );
    const arns = found.targets.map(({ id }) => id);
    const { marked } = await waitOutStaleTags(context, async () => ({
      marked: (await Promise.all(arns.map((arn) => whyNot(arn, shifts, world.environment)))).flat(),
    }));
    const zoneId = (await ec2.zoneIds())[zone];
    const minutes = Math.min(mostMinutes, Math.ceil(lastsMs / 60_000) + graceMinutes);
    context.plan({
      ...found,
      says: `move ${whatMoves(arns)} away from ${zone} (StartZonalShift, undone by CancelZonalShift, which can't be tested in advance; it expires after ${minutes} min)`,
      effectWithinMs: Math.max(effectWithinMs, found.effectWithinMs ?? 0),
      objections: [
        ...marked,
        ...(zoneId === undefined ? [`EC2 did not report the id of zone ${zone}; try again: ${advice("plan")}`] : []),
        ...found.objections,
      ],
    });
    return { balancers: arns, zone, zoneId: zoneId ?? "", minutes, own: [], ...baseline };
  },

  async inject(_settings, context) {
    const { state } = context;
    const own: string[] = [];
    for (const balancer of state.balancers) {
      own.push(await context.strike([balancer], () => startShift(balancer, state, context)));
      await context.save({ ...state, own });
    }
  },

  isActive: ({ resource = "load-balancer" }, context) => shiftable[resource].check(context.state, context),

  async undo(_settings, context) {
    const { fault, state, world, signal } = context;
    const { balancers, zone, own } = state;
    const shifts = await world.zonalShift();
    const active = async (): Promise<ZonalShift[]> =>
      (await Promise.all(balancers.map((balancer) => shifts.active(balancer, signal)))).flat();
    const ours = async (): Promise<string[]> =>
      (await active()).flatMap((one) => (isShiftOf(one, fault, context) || own?.includes(one.id) ? [one.id] : []));
    // A shift whose start was never confirmed can be found by our comment.
    const found =
      own?.length === balancers.length
        ? []
        : await lookUntilFound(context.clock, signal, ours, own ? showsWithinMs : lateMs);
    const begun = [...new Set([...(own ?? []), ...found])];
    if (begun.length === 0) return notBegun;
    const cancelled = await Promise.all(
      begun.map(async (id) => {
        const wasActive = await cancel(id, shifts, context);
        context.progress?.done(id);
        return wasActive;
      }),
    );
    await waitUntil(
      context,
      endsWithinMs,
      `${whatMoves(balancers)} is still shifted away from ${zone}`,
      async () => (await ours()).length === 0,
    );
    for (const { resource, awayFrom } of await active())
      context.notAsBefore?.(`someone else has shifted ${whatMoves([resource])} away from ${awayFrom} in the meantime`);
    const cluster = balancers.find((arn) => shiftedResource(arn).kind === "eks-cluster");
    if (cluster !== undefined && world.environment.kubernetes)
      await waitUntil(
        context,
        nodesReturnWithinMs,
        `the shift has ended, but EKS still keeps pods off the nodes in ${zone}`,
        // Taints that stay may belong to someone else's shift, or to an autoshift.
        async () =>
          (await shiftedNodes(world, signal)).length === 0 ||
          Boolean((await shifts.movedFrom(cluster, signal))?.length),
      );
    return cancelled.some(Boolean)
      ? `${whatMoves(balancers)} may go to ${zone} again`
      : "nothing to undo: the shift had already ended";
  },

  timeouts: { undoMs: undoWithinMs },
  earlyEnd: "watched",
  ...taggedRecord(record, [storedOn(zonalShift, left, "own")], { zone: "its zone", zoneId: "", minutes: 0 }),
  byHand({ balancers, own }, { fault, environment, run, isPending }) {
    if (own?.length === balancers.length) return own.filter(isPending).map((id) => cancelShiftByHand(environment, id));
    const listing = ["arc-zonal-shift", "list-zonal-shifts", "--status", "ACTIVE", "--resource-identifier"];
    const query = `items[?starts_with(comment, 'firedrill ${run.id} ${fault} ')].zonalShiftId`;
    return balancers.map((arn) => cancelShiftByHand(environment, awsLookup(environment, [...listing, arn], query)));
  },
});

/** A shift that was just started may not be visible yet. */
const showsWithinMs = 15_000;

const nouns = { "load-balancer": "load balancer", group: "group", "eks-cluster": "EKS cluster" };

/** Such as `traffic of load balancer front`. One response shifts resources of one type. */
function whatMoves(arns: readonly string[]): string {
  const { kind } = shiftedResource(arns[0] ?? "");
  const names = arns.map((arn) => shiftedResource(arn).name);
  return `${kind === "group" ? "new capacity" : "traffic"} of ${nouns[kind]} ${listed(names, 3)}`;
}

async function whyNot(arn: string, shifts: ZonalShiftClient, environment: Environment): Promise<string[]> {
  const { kind, name } = shiftedResource(arn);
  const movedFrom = await shifts.movedFrom(arn);
  if (!movedFrom) return [`${nouns[kind]} ${name} does not allow zonal shifts; ${shiftable[kind].howToEnable}`];
  const listing = awsCommand(environment, "arc-zonal-shift", "list-zonal-shifts", "--status", "ACTIVE");
  return movedFrom.map(
    (zone) =>
      `${whatMoves([arn])} is already shifted away from ${zone}; cancel that shift first, or wait until it ends; list the shifts with:${commandLines(listing)}`,
  );
}

/** An attempt whose answer was lost may have started the shift; the retry then conflicts with our own. */
async function startShift(
  resource: string,
  { zoneId: awayFrom, minutes }: z.output<typeof record>,
  context: InjectContext & { readonly fault: string },
): Promise<string> {
  const { fault, world, signal } = context;
  const shifts = await world.zonalShift();
  try {
    return await shifts.start({ resource, awayFrom, minutes, comment: shiftComment(fault, context) }, signal);
  } catch (error) {
    if (codeOf(error) !== "ConflictException") throw error;
    const own = (await shifts.active(resource, signal)).find((one) => isShiftOf(one, fault, context));
    if (!own) throw error;
    return own.id;
  }
}

/** @returns whether it was still active */
async function cancel(id: string, shifts: ZonalShiftClient, { clock, signal }: FaultContext): Promise<boolean> {
  try {
    return await onceVisible(clock, signal, () => shifts.cancel(id, signal));
  } catch (error) {
    // AWS forgets shifts that ended long ago. Active ones are checked for afterwards in any case.
    if (codeOf(error) !== "ResourceNotFoundException") throw error;
    return false;
  }
}
