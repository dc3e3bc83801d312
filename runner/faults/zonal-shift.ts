import { z } from 'zod';
import { ExpectedError, listed } from '../core/index.ts';
import { defineFault, type FaultContext, type InjectContext } from '../kinds/index.ts';
import { codeOf, type ZonalShift, type ZonalShiftClient } from '../platform/index.ts';
import { awsCommand, balancerName, cancelShiftByHand, isShiftOf, lateMs, lookUntilFound, notBegun, onceVisible, readLeft, shiftComment, undoWithinMs, waitOutStaleTags, waitUntil, zonalShift } from '../recovery/index.ts';

/** A shift says by itself what it moves, and from where. */
const left = z.strictObject({ balancer: z.string() });
const record = z.strictObject({
  fault: z.string(),
  /** The ARNs of the load balancers. */
  balancers: z.array(z.string()),
  zone: z.string(),
  zoneId: z.string(),
  minutes: z.number(),
  /** The ids of the shifts that were begun; left out by journals that don't tell. */
  own: z.array(z.string()).optional(),
});
const settings = z.object({ names: z.record(z.string(), z.string()) });

/** The shift ends by itself this long after all else should have ended it: not even a lost machine leaves it for long. */
const graceMinutes = 15;
/** What AWS lets it last at the most, in minutes: three days. */
const mostMinutes = 72 * 60;
/** Clients may keep what a name led to for a minute. */
const effectWithinMs = 3 * 60_000;
const endsWithinMs = 60_000;

/** What an operator does about a zone that is ill, when nobody can say yet what is wrong with it. */
export default defineFault({
  responds: true,
  summary: "moves load balancers' traffic away from a zone",
  description: 'By a zonal shift of the Application Recovery Controller (ARC). It takes effect once the name of the load balancer leads to no address in that zone any more.',
  undoneBy: 'cancelling the shift; if that never happens, it ends by itself 15 minutes after it should have been cancelled',
  example: { select: { names: ['front'], zone: 'any' } },
  schema: z.strictObject({}),
  selects: ['names', 'zone'],
  permissions: {
    iam: [
      'arc-zonal-shift:CancelZonalShift', 'arc-zonal-shift:GetManagedResource', 'arc-zonal-shift:ListZonalShifts', 'arc-zonal-shift:StartZonalShift',
      'ec2:DescribeNetworkInterfaces', 'elasticloadbalancing:DescribeLoadBalancers', 'elasticloadbalancing:DescribeTags',
    ],
  },

  async plan(spec, context) {
    const { world, lastsMs } = context;
    const { names, zone } = spec.select ?? {};
    if (typeof zone !== 'string') throw new ExpectedError(`response ${spec.id}: select.zone is missing; give the zone that traffic is to be moved away from, such as $zone`);
    const [balancing, shifts, ec2] = [await world.loadBalancing(), await world.zonalShift(), await world.ec2()];
    const all = (await balancing.balancers()).filter(({ type, zones }) => type !== 'gateway' && zones.includes(zone));
    const picked = all.filter(({ name, arn }) => names === undefined || names.includes(name) || names.includes(arn));
    if (picked.length === 0) throw new ExpectedError(`response ${spec.id}: the selection matches no load balancer in ${zone}; there are ${listed(all.map(({ name }) => name), 3)}`);
    const { marked } = await waitOutStaleTags(context, async () => ({ marked: (await Promise.all(picked.map((one) => whyNot(one, shifts)))).flat() }));
    const zoneId = (await ec2.zoneIds())[zone];
    const tags = await Promise.all(picked.map(({ arn }) => balancing.tags(arn)));
    const minutes = Math.min(mostMinutes, Math.ceil(lastsMs / 60_000) + graceMinutes);
    return {
      targets: picked.map(({ name, arn }, index) => ({ kind: 'load-balancer' as const, name, id: arn, zone: '', roles: [], group: undefined, etcdMember: undefined, survives: true as const, tags: tags[index]! })),
      says: `move traffic of load balancer ${listed(picked.map(({ name }) => name), 3)} away from ${zone} (StartZonalShift, undone by CancelZonalShift, which can't be tried before; it ends by itself after ${minutes} min)`,
      undo: { fault: spec.id, balancers: picked.map(({ arn }) => arn), zone, zoneId: zoneId ?? '', minutes, own: [] },
      settings: { names: Object.fromEntries(picked.map(({ arn, dnsName = '' }) => [arn, dnsName])) },
      effectWithinMs,
      objections: [
        ...marked,
        ...(zoneId === undefined ? [`EC2 does not tell the id of zone ${zone}; look again: firedrill plan`] : []),
        ...picked.flatMap(({ name, zones }) => (zones.length < 2 ? [`load balancer ${name} is in ${zone} alone, and there is nowhere to move its traffic`] : [])),
      ],
    };
  },

  async inject({ undo }, context) {
    const planned = record.parse(undo);
    const own: string[] = [];
    for (const balancer of planned.balancers) {
      own.push(await context.strike([balancer], () => begin(balancer, planned, context)));
      await context.amend({ ...planned, own: [...own] });
    }
  },

  async observe({ targets, undo, settings: given }, { world, signal }) {
    const { zone } = record.parse(undo);
    const { names } = settings.parse(given);
    const [dns, ec2] = [await world.dns(), await world.ec2()];
    return Promise.all(
      targets.map(async ({ id, name }) => {
        const [leadsTo, nodes] = await Promise.all([dns.addresses(names[id]!, signal), ec2.balancerAddresses(id, signal)]);
        const inZone = nodes.filter((node) => node.zone === zone).map(({ address }) => address);
        if (inZone.length === 0 || leadsTo.length === 0) return { id, took: false, inForce: true, says: `${inZone.length === 0 ? `EC2 tells of no address of load balancer ${name} in ${zone}` : `the name of load balancer ${name} leads nowhere`}` };
        const took = !leadsTo.some((address) => inZone.includes(address));
        return { id, took, says: `the name of load balancer ${name} leads ${took ? 'nowhere in' : 'on into'} ${zone}` };
      }),
    );
  },

  undoWithinMs,
  async undo(undoRecord, context) {
    const { fault, balancers, zone, own } = record.parse(undoRecord);
    const { world, signal } = context;
    const shifts = await world.zonalShift();
    const active = async (): Promise<ZonalShift[]> => (await Promise.all(balancers.map((balancer) => shifts.active(balancer, signal)))).flat();
    const ours = async (): Promise<string[]> => (await active()).flatMap((one) => (isShiftOf(one, fault, context) || own?.includes(one.id) ? [one.id] : []));
    // One that was begun and never told of has our comment.
    const found = own?.length === balancers.length ? [] : await lookUntilFound(context.clock, signal, ours, own ? showsWithinMs : lateMs);
    const begun = [...new Set([...(own ?? []), ...found])];
    if (begun.length === 0) return notBegun;
    const cancelled = await Promise.all(begun.map((id) => cancel(id, shifts, context)));
    await waitUntil(context, endsWithinMs, `traffic of load balancer ${listed(balancers.map(balancerName), 3)} is still moved away from ${zone}`, async () => (await ours()).length === 0);
    for (const { resource, awayFrom } of await active()) context.notAsBefore?.(`somebody else has moved traffic of load balancer ${balancerName(resource)} away from ${awayFrom} meanwhile`);
    return cancelled.some(Boolean) ? `traffic of load balancer ${listed(balancers.map(balancerName), 3)} may go to ${zone} again` : 'nothing to undo: the shift had ended before';
  },

  fromTags(fault, things) {
    const found = readLeft(things, zonalShift, left);
    return { fault, balancers: found.map(({ left: { balancer } }) => balancer), zone: 'its zone', zoneId: '', minutes: 0, own: found.map(({ id }) => id) };
  },

  byHand(undoRecord, environment, run) {
    const { fault, balancers, own } = record.parse(undoRecord);
    if (own?.length === balancers.length) return own.map((id) => cancelShiftByHand(environment, id));
    return balancers.map((balancer) => {
      const query = `"items[?starts_with(comment, 'firedrill ${run.id} ${fault} ')].zonalShiftId"`;
      return cancelShiftByHand(environment, `"$(${awsCommand(environment, 'arc-zonal-shift', 'list-zonal-shifts', '--status', 'ACTIVE', '--resource-identifier', balancer, '--query', query, '--output', 'text')})"`);
    });
  },
});

/** What was begun a moment ago may not be told of yet. */
const showsWithinMs = 15_000;

/** Why the traffic of a load balancer can't be moved now; nothing when it can. */
async function whyNot({ arn, name }: { readonly arn: string; readonly name: string }, shifts: ZonalShiftClient): Promise<string[]> {
  const movedFrom = await shifts.movedFrom(arn);
  if (!movedFrom) return [`load balancer ${name} allows no zonal shift; set its attribute zonal_shift.config.enabled to true`];
  return movedFrom.map((zone) => `traffic of load balancer ${name} is moved away from ${zone} already; cancel that first, or wait for its end: aws arc-zonal-shift list-zonal-shifts --status ACTIVE`);
}

/** An attempt whose answer was lost has begun it all the same: the next one is told of a conflict with our own. */
async function begin(resource: string, { fault, zoneId: awayFrom, minutes }: z.output<typeof record>, context: InjectContext): Promise<string> {
  const { world, signal } = context;
  const shifts = await world.zonalShift();
  try {
    return await shifts.start({ resource, awayFrom, minutes, comment: shiftComment(fault, context) }, signal);
  } catch (error) {
    if (codeOf(error) !== 'ConflictException') throw error;
    const own = (await shifts.active(resource, signal)).find((one) => isShiftOf(one, fault, context));
    if (!own) throw error;
    return own.id;
  }
}

/** @returns whether it was in force until now */
async function cancel(id: string, shifts: ZonalShiftClient, { clock, signal }: FaultContext): Promise<boolean> {
  try {
    return await onceVisible(clock, signal, () => shifts.cancel(id, signal));
  } catch (error) {
    // One that ended long ago is forgotten. What is in force is looked for afterwards, whatever this says.
    if (codeOf(error) !== 'ResourceNotFoundException') throw error;
    return false;
  }
}
