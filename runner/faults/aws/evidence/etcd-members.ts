import { z } from "zod";
import type { EtcdMember, FaultPlan, Inventory, Target } from "../../../core/index.ts";
import { leaderOf, type ObserveContext, type EffectCheck } from "../../../kinds/index.ts";
import { EtcdFailure, isEndpointOf, type EtcdFleet, type EtcdSelf, type World } from "../../../platform/index.ts";
import { observeStates } from "../instances/termination.ts";

/** By instance: its etcd member, whether that was the leader, and its client port if firedrill can reach it. */
const membersSchema = z.record(
  z.string(),
  z.strictObject({
    member: z.string(),
    led: z.boolean(),
    door: z.strictObject({ host: z.string(), port: z.number() }).optional(),
  }),
);
type Hosted = z.output<typeof membersSchema>[string];
type Door = NonNullable<Hosted["door"]>;

/**
 * Plans how to verify that machines are cut off or restarting: through their etcd members, if firedrill can reach them,
 * or through the other members, which have to elect a new leader. Undefined if neither can tell.
 */
export async function planByMembers(
  targets: readonly Target[],
  inventory: Inventory,
  world: World,
): Promise<Pick<FaultPlan, "before" | "verifiedBy"> | undefined> {
  const doors =
    inventory.etcd && world.environment.etcd
      ? await findDoors(inventory.etcd.members, await world.etcd())
      : new Map<string, Door>();
  const leader = leaderOf(inventory);
  const hosted = targets.flatMap(({ id, etcdMember }): [string, Hosted][] => {
    if (etcdMember === undefined) return [];
    const door = doors.get(etcdMember);
    return [[id, { member: etcdMember, led: etcdMember === leader, ...(door && { door }) }]];
  });
  const own = new Set(hosted.map(([, { member }]) => member));
  const othersTell = inventory.etcd?.members.some(({ id, status }) => status !== undefined && !own.has(id)) === true;
  if (hosted.some(([, { door, led }]) => door !== undefined || (led && othersTell)))
    return { before: Object.fromEntries(hosted), verifiedBy: "asking the etcd members" };
  return undefined;
}

/**
 * Maps endpoints to members by asking them: the advertised client URLs may differ from those in the environment file.
 */
async function findDoors(members: readonly EtcdMember[], fleet: EtcdFleet): Promise<Map<string, Door>> {
  const answers = await fleet.statuses(answersWithinMs, silentMs);
  return new Map(
    members.flatMap((member): [string, Door][] => {
      if (!member.status) return [];
      const own = fleet.members.find((client, index) => {
        const answer = answers[index];
        return answer === undefined || answer instanceof EtcdFailure
          ? isEndpointOf(member, client)
          : answer.memberId === member.id && !isHere(client);
      });
      return own ? [[member.id, { host: own.host, port: own.port }]] : [];
    }),
  );
}

/** A local tunnel accepts connections no matter what happens to the machine behind it. */
function isHere({ host }: Door): boolean {
  return host === "localhost" || host === "::1" || host.startsWith("127.");
}

/**
 * Machines whose security groups allow nothing: new connections must fail. Open ones survive, so a leader may carry on
 * as if nothing had happened, in which case it was not hit.
 */
export function seenIsolated(plan: FaultPlan, context: ObserveContext): Promise<EffectCheck[]> {
  return seenBy(plan, context, ({ name, member, led, isOpen, statuses }) => {
    if (isOpen) return { took: false, says: `${name} still accepts new connections` };
    if (statuses.some(({ leader }) => leader === member))
      return { took: false, inForce: true, says: `${name} still leads etcd over connections that were already open` };
    if (isOpen === false)
      return {
        took: true,
        partly: true,
        says: `${name} accepted no new connections, but existing ones may have survived`,
      };
    return led ? replaced(name, statuses, member) : undefined;
  });
}

/**
 * Machines in a partitioned zone: firedrill can't reach them either, or their members have lost the others, or the
 * others have lost them.
 */
export function seenPartitioned(plan: FaultPlan, context: ObserveContext): Promise<EffectCheck[]> {
  const inside = new Set(Object.values(membersSchema.parse(plan.before)).map(({ member }) => member));
  return seenBy(plan, context, ({ name, member, led, isOpen, statuses }) => {
    const own = statuses.find(({ memberId }) => memberId === member);
    if (own && own.leader === undefined) return { took: true, says: `the etcd member on ${name} has lost its leader` };
    const others = statuses.filter(({ memberId }) => !inside.has(memberId));
    if (own && others.length > 0 && others.every(({ leader }) => leader !== own.leader))
      return {
        took: true,
        says: `the etcd member on ${name} and those of other zones no longer follow the same leader`,
      };
    if (own || isOpen)
      return {
        took: false,
        inForce: !own || others.length === 0,
        says: `the etcd member on ${name} still follows the same leader as the others`,
      };
    if (isOpen === false) return { took: true, says: `${name} accepts no connections` };
    return led ? replaced(name, others, member) : undefined;
  });
}

/**
 * Rebooting machines, which EC2 reports as running throughout: nothing listens on the client port until etcd is back.
 */
export function seenRestarting(plan: FaultPlan, context: ObserveContext): Promise<EffectCheck[]> {
  return seenBy(plan, context, ({ name, member, led, isOpen, statuses }) => {
    if (isOpen === undefined) return led ? replaced(name, statuses, member) : undefined;
    return {
      took: !isOpen,
      says: isOpen ? `${name} still accepts connections` : `${name} accepted no connections while it restarted`,
    };
  });
}

/** Judges a leader that firedrill can't reach by what the other members report. */
function replaced(name: string, others: readonly EtcdSelf[], member: string): Omit<EffectCheck, "id"> {
  if (others.length === 0)
    return { took: false, inForce: true, says: `no etcd member reports whether ${name} is still the leader` };
  if (others.some(({ leader }) => leader === member)) return { took: false, says: `${name} still leads etcd` };
  return { took: true, says: `the etcd member on ${name} is no longer the leader` };
}

interface Seen extends Omit<Hosted, "door"> {
  readonly name: string;
  /** Whether it accepts a new connection; existing ones prove nothing. Undefined if there is no way to try. */
  readonly isOpen: boolean | undefined;
  /** From all members that answer. */
  readonly statuses: readonly EtcdSelf[];
}

const answersWithinMs = 1_000;
const silentMs = 500;
const connectsWithinMs = 600;

/**
 * A machine that can't be checked is judged by the others, which were hit the same way. All checks run in parallel, as
 * the fault may be short.
 */
async function seenBy(
  { targets, before }: FaultPlan,
  context: ObserveContext,
  judge: (seen: Seen) => Omit<EffectCheck, "id"> | undefined,
): Promise<EffectCheck[]> {
  const hosted = membersSchema.parse(before);
  const fleet = await context.world.etcd();
  const [states, answers, open] = await Promise.all([
    observeStates(targets, context),
    fleet.statuses(answersWithinMs, silentMs),
    Promise.all(targets.map(async ({ id }) => hosted[id]?.door && takesConnections(hosted[id].door, fleet))),
  ]);
  // A terminated machine accepts no connections either.
  const ended = states.filter(({ took }) => took);
  if (ended.length > 0) return ended.map((one) => ({ ...one, took: false, inForce: true }));
  const statuses = answers.filter((one): one is EtcdSelf => !(one instanceof EtcdFailure));
  const isHit = ({ host, port }: Door): boolean =>
    Object.values(hosted).some(({ door }) => door?.host === host && door.port === port);
  if (statuses.length === 0 && !open.includes(true) && !fleet.members.every(isHit))
    throw new Error("firedrill can't reach the etcd members that were not hit either");
  const looks = new Map(
    targets.flatMap(({ id, name }, index) => {
      const look = hosted[id] && judge({ ...hosted[id], name, isOpen: open[index], statuses });
      return look ? [[id, look] as const] : [];
    }),
  );
  const all = looks.size > 0 && [...looks.values()].every(({ took }) => took);
  const isInForce = [...looks.values()].every(({ took, inForce = took }) => inForce);
  return targets.map(({ id, name }) => ({
    id,
    ...(looks.get(id) ?? {
      took: all,
      inForce: isInForce,
      says: `${name} can't be checked; ${all ? "the others were" : "not all others were"} hit`,
    }),
  }));
}

/** Makes two attempts, as a packet may get lost. */
async function takesConnections({ host, port }: Door, { members }: EtcdFleet): Promise<boolean> {
  const member = members.find((one) => one.host === host && one.port === port);
  const tries = await Promise.all([1, 2].map(async () => member?.takesConnections(connectsWithinMs)));
  return tries.includes(true);
}
