/** What a zonal shift can move: how each type of resource is found, and how the shift shows on it. */
import {
  commandLines,
  count,
  ExpectedError,
  listed,
  NothingSelected,
  type FaultPlan,
  type Target,
} from "../../../core/index.ts";
import type { ActiveCheck, ObserveContext, PlanContext } from "../../../kinds/index.ts";
import { awsCommand, resources, type World } from "../../../platform/index.ts";

interface Selection {
  /** Of the response. */
  readonly id: string;
  readonly zone: string;
  readonly names: readonly string[] | undefined;
}

/** What the check of a shift compares with. */
interface Baseline {
  /** By ARN: the DNS names of the load balancers. */
  readonly dnsNames?: Readonly<Record<string, string>>;
  /** The groups' members, or the cluster's cordoned nodes, before the shift. */
  readonly earlier?: readonly string[];
}

interface Shiftable {
  /** How to allow zonal shifts. */
  readonly howToEnable: string;
  /** The ids of the targets are their ARNs. */
  plan(
    selection: Selection,
    context: PlanContext,
  ): Promise<Pick<FaultPlan, "targets" | "objections" | "effectWithinMs"> & { readonly baseline: Baseline }>;
  check(
    state: Baseline & { readonly zone: string; readonly zoneId: string },
    context: ObserveContext & { readonly targets: readonly Target[] },
  ): Promise<ActiveCheck[]>;
}

function targetOf(
  kind: Target["kind"],
  { name, arn, tags }: { name: string; arn: string; tags: Target["tags"] },
): Target {
  return { kind, name, id: arn, zone: "", roles: [], group: undefined, etcdMember: undefined, survives: true, tags };
}

async function isApplied(arn: string, zoneId: string, { world, signal }: ObserveContext): Promise<boolean> {
  return (await (await world.zonalShift()).movedFrom(arn, signal))?.includes(zoneId) === true;
}

/** The check of a shift that may be in force, but that nothing can show. */
function unproven(id: string, says: string): ActiveCheck {
  return { id, active: false, inForce: true, says };
}

const loadBalancer: Shiftable = {
  howToEnable: "set its attribute zonal_shift.config.enabled to true",

  async plan({ id, zone, names }, { world }) {
    const balancing = await world.loadBalancing();
    const all = (await balancing.balancers()).filter(({ type, zones }) => type !== "gateway" && zones.includes(zone));
    const picked = all.filter(({ name, arn }) => names === undefined || names.includes(name) || names.includes(arn));
    const known = all.map(({ name }) => name);
    if (picked.length === 0)
      throw new NothingSelected(
        `response ${id}: the selection matches no load balancer in ${zone}; there are ${listed(known, 3)}`,
      );
    return {
      targets: await Promise.all(
        picked.map(async (one) => targetOf("load-balancer", { ...one, tags: await balancing.tags(one.arn) })),
      ),
      baseline: { dnsNames: Object.fromEntries(picked.map(({ arn, dnsName = "" }) => [arn, dnsName])) },
      objections: picked.flatMap(({ name, zones }) =>
        zones.length < 2 ? [`load balancer ${name} is only in ${zone}, so there is nowhere to move its traffic`] : [],
      ),
    };
  },

  async check({ zone, dnsNames = {} }, { targets, world, signal }) {
    const [dns, ec2] = [await world.dns(), await world.ec2()];
    return Promise.all(
      targets.map(async ({ id, name }) => {
        const [leadsTo, nodes] = await Promise.all([
          dns.addresses(dnsNames[id]!, signal),
          ec2.balancerAddresses(id, signal),
        ]);
        const inZone = nodes.filter((node) => node.zone === zone).map(({ address }) => address);
        if (inZone.length === 0) return unproven(id, `EC2 reports no address for load balancer ${name} in ${zone}`);
        if (leadsTo.length === 0) return unproven(id, `the name of load balancer ${name} does not resolve`);
        const active = !leadsTo.some((address) => inZone.includes(address));
        return {
          id,
          active,
          says: `the name of load balancer ${name} ${active ? "no longer" : "still"} resolves to an address in ${zone}`,
        };
      }),
    );
  },
};

const group: Shiftable = {
  howToEnable: "set ZonalShiftEnabled in its AvailabilityZoneImpairmentPolicy",

  async plan({ id, zone, names }, { world, signal, lastsMs }) {
    if (!names?.length)
      throw new ExpectedError(
        `response ${id}: select.names is missing; give the full names of the Auto Scaling Groups`,
      );
    const found = await (await world.autoScaling()).groups({ names, signal });
    const picked = [...new Set(names)].map((name) => {
      const one = found.find((other) => other.name === name);
      if (one?.arn !== undefined) return { ...one, arn: one.arn };
      throw new NothingSelected(`response ${id}: there is no Auto Scaling Group named ${name}; give its full name`);
    });
    return {
      targets: picked.map((one) => targetOf("group", one)),
      // Only a launch shows it, whenever that comes.
      effectWithinMs: lastsMs,
      baseline: { earlier: picked.flatMap(({ members }) => members.map(({ instanceId }) => instanceId)).sort() },
      objections: picked.flatMap(({ name, zones }) => {
        if (!zones.includes(zone))
          return [
            `group ${name} does not launch in ${zone}, or a fault already keeps it out; leave it out of the shift`,
          ];
        return zones.length < 2 ? [`group ${name} is only in ${zone}, so it has nowhere else to launch`] : [];
      }),
    };
  },

  async check({ zone, zoneId, earlier = [] }, context) {
    const { targets, world, signal } = context;
    const groups = await (await world.autoScaling()).groups({ names: targets.map(({ name }) => name), signal });
    return Promise.all(
      targets.map(async ({ id, name }): Promise<ActiveCheck> => {
        const members = groups.find((one) => one.name === name)?.members;
        if (!members || !(await isApplied(id, zoneId, context)))
          return { id, active: false, says: `AWS has not applied the shift to group ${name}` };
        const launched = members.filter(({ instanceId }) => !earlier.includes(instanceId));
        const inZone = launched.find((member) => member.zone === zone);
        if (inZone) return { id, active: false, says: `group ${name} still launched ${inZone.instanceId} in ${zone}` };
        return launched.length === 0
          ? unproven(id, `AWS reports group ${name} as shifted, but it has launched nothing that could show it`)
          : { id, active: true, says: `group ${name} launched ${count(launched.length, "machine")}, none in ${zone}` };
      }),
    );
  },
};

interface TaintedNode {
  readonly metadata?: { readonly name?: string };
  readonly spec?: { readonly taints?: readonly { readonly key: string }[] };
}

/** The names of the nodes that EKS has tainted for a shift. */
export async function shiftedNodes(world: World, signal: AbortSignal): Promise<readonly string[]> {
  const nameIfShifted = ({ metadata, spec }: TaintedNode): string | undefined =>
    spec?.taints?.some(({ key }) => key === "eks-arc-zonal-shift/impaired-zone") ? metadata?.name : undefined;
  return (await world.kubernetes()).all(resources.nodes, {}, nameIfShifted, { signal });
}

const eksCluster: Shiftable = {
  howToEnable: "set enabled to true in its zonalShiftConfig",

  async plan({ id, zone, names: [name, ...others] = [] }, { world, inventory, signal }) {
    if (name === undefined || others.length > 0)
      throw new ExpectedError(`response ${id}: select.names must be the name of one EKS cluster, the environment's`);
    const cluster = await (await world.eks()).cluster(name, signal);
    if (!cluster)
      throw new NothingSelected(
        `response ${id}: there is no EKS cluster named ${name}; list the clusters with:${commandLines(awsCommand(world.environment, "eks", "list-clusters"))}`,
      );
    const kubernetes = await world.kubernetes();
    const nodes = await kubernetes.nodes({ signal });
    const machines = new Set(nodes.map(({ instanceId }) => instanceId));
    // The guard reads the environment's cluster. Through a tunnel, only its machines show which one that is.
    const isOwn =
      inventory.instances.some((one) => machines.has(one.id) && one.tags["aws:eks:cluster-name"] === name) ||
      URL.parse(cluster.endpoint)?.host === new URL(kubernetes.connection.server).host;
    const hasRoom = nodes.some((node) => node.zone !== zone && node.ready && !node.unschedulable);
    return {
      targets: [{ ...targetOf("eks-cluster", cluster), zone }],
      baseline: { earlier: nodes.flatMap((node) => (node.unschedulable ? [node.name] : [])).sort() },
      objections: [
        ...(isOwn
          ? []
          : [`EKS cluster ${name} is not the cluster that the environment reaches; check kubernetes.context`]),
        ...(hasRoom ? [] : [`no node outside ${zone} is ready for pods, so there is nowhere to move the traffic`]),
      ],
    };
  },

  async check({ zone, zoneId, earlier = [] }, context) {
    const { targets, world, signal } = context;
    const { id, name } = targets[0]!;
    if (!(await isApplied(id, zoneId, context)))
      return [{ id, active: false, says: `AWS has not applied the shift to EKS cluster ${name}` }];
    const kubernetes = await world.kubernetes();
    const [all, tainted] = await Promise.all([kubernetes.nodes({ signal }), shiftedNodes(world, signal)]);
    // A cordon from before the shift shows nothing.
    const nodes = all.filter(
      (node) => node.zone === zone && (tainted.includes(node.name) || !earlier.includes(node.name)),
    );
    const open = nodes.find((node) => !node.unschedulable && !tainted.includes(node.name));
    if (open) return [{ id, active: false, says: `node ${open.name} in ${zone} is not cordoned` }];
    return nodes.length === 0
      ? [unproven(id, `AWS reports EKS cluster ${name} as shifted, but no node in ${zone} can show it`)]
      : [{ id, active: true, says: `the nodes of EKS cluster ${name} in ${zone} are cordoned` }];
  },
};

/** By the kind of their targets. */
export const shiftable = { "load-balancer": loadBalancer, group, "eks-cluster": eksCluster };
