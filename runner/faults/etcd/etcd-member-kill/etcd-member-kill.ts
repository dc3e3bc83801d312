import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import { lostDisks, ExpectedError, type Inventory, type Target } from "../../../core/index.ts";
import {
  byMemberId,
  defineFault,
  leaderOf,
  machineSelects,
  matchesLeadership,
  matchesZone,
  matchMembers,
  nodeInventoryRules,
  pickFrom,
  podTarget,
  requireInstances,
  targetOf,
} from "../../../kinds/index.ts";
import { inPod, type PodMember, type World } from "../../../platform/index.ts";
import { podKilling, seenToEnd } from "../../kubernetes/objects/pods.ts";
import { checkStates, termination } from "../../aws/instances/termination.ts";
import { preflightDeletions } from "../../kubernetes/objects/dry-runs.ts";

/** For a static pod this kills the node's machine, since deleting its mirror pod does nothing. */
export default defineFault({
  name: "etcd-member-kill",
  summary: "kills etcd members with the instances or pods they run on",
  notes: [
    "A static pod can't be killed through the Kubernetes API, so the EC2 instance of its node is terminated. If there is none, the drill is refused.",
  ],
  example: { select: { leader: true } },
  schema: z.strictObject({}),
  selects: machineSelects,
  permissions: {
    ...termination.permissions,
    rbac: [...nodeInventoryRules, ...podKilling.permissions.rbac],
    eitherPlatform: true,
  },
  standardFailure: () => "killed",
  wording: { participle: "terminated" },
  isSelfVerifying: true,

  async pick(spec, { inventory, rng, world }) {
    if (!inventory.etcd)
      throw ExpectedError.ofFault(spec.id, "the environment file names no etcd, so there is no member to kill");
    const select = spec.select ?? {};
    const inPods = await matchPodMembers(inventory, select, world);
    const hosts = [
      ...matchMembers(inventory, select).map(({ member, instance, zone }) => ({
        instance,
        zone,
        pod: undefined,
        target: targetOf(instance, inventory, member),
      })),
      ...inPods.members.map(({ member, pod, instance, zone }) => {
        const target: Target = instance
          ? { ...targetOf(instance, inventory), ...(pod.node === undefined ? {} : { node: pod.node }) }
          : podTarget(pod);
        return { instance, zone, pod, target: { ...target, etcdMember: member.id } };
      }),
    ];
    const picked = pickFrom(hosts, select.pick ?? "all", rng);
    requireInstances(picked, spec, inventory, "etcd member on a running EC2 instance or in a pod");
    const instances = picked.flatMap(({ instance }) => instance ?? []);
    const pods = picked.flatMap(({ pod, instance }) => (pod && !instance ? [pod] : []));
    const stuck = pods.filter(({ mirror }) => mirror);
    return {
      targets: picked.map(({ target }) => target),
      says: [
        ...(instances.length > 0 ? [termination.says(instances, inventory)] : []),
        ...(pods.length > 0 ? [podKilling.says(pods, 0)] : []),
      ].join("; "),
      damage: lostDisks(instances),
      objections: [
        ...inPods.objections,
        ...(instances.length > 0 ? await termination.objections(instances, world) : []),
        ...stuck.map(
          ({ name, node }) =>
            `${name} is a static pod, and EC2 does not list the machine of its node ${node} as running`,
        ),
      ],
    };
  },

  preflight: preflightDeletions,

  async inject(_settings, context) {
    const machines = context.targets.filter(({ kind }) => kind === "instance");
    const pods = context.targets.filter(({ kind }) => kind === "pod");
    await Promise.all([
      machines.length > 0 ? termination.inject(machines, context) : undefined,
      pods.length > 0 ? podKilling.inject(pods, 0, context) : undefined,
    ]);
  },

  async isActive(_settings, context) {
    const { targets } = context;
    const pods = targets.filter(({ kind }) => kind === "pod");
    const machines = targets.filter(({ kind }) => kind === "instance");
    const seen = await Promise.all([
      machines.length > 0 ? checkStates(machines, context) : [],
      seenToEnd(pods, context),
    ]);
    return seen.flat();
  },
});

/**
 * The members that run as pods and match a selection, before `pick`. Kubernetes is only queried if the environment has
 * a cluster and some member has no machine of its own.
 */
async function matchPodMembers(
  inventory: Inventory,
  select: Select,
  world: World,
): Promise<{ members: PodMember[]; objections: string[] }> {
  // A member that doesn't answer is down with its machine, and Kubernetes may be down with etcd.
  const homeless =
    inventory.etcd?.members.filter(({ instanceId, status }) => instanceId === undefined && status !== undefined) ?? [];
  const { kubernetes } = world.environment;
  // Roles and tags only apply to machines.
  if (!kubernetes || homeless.length === 0 || select.role !== undefined || select.tags !== undefined)
    return { members: [], objections: [] };
  const cluster = await (await world.kubernetes()).cluster();
  const leader = leaderOf(inventory);
  const members = homeless
    .sort(byMemberId)
    .flatMap((member) => inPod(member, cluster, inventory))
    .filter(({ member }) => matchesLeadership(member, select, leader))
    .filter(({ zone }) => matchesZone(zone, select))
    .filter(
      ({ member, pod }) =>
        select.names === undefined ||
        select.names.some((name) => [member.name, member.id, pod.name, pod.uid].includes(name)),
    );
  const other = members.length > 0 && kubernetes.clusterUid !== undefined && kubernetes.clusterUid !== cluster.uid;
  return {
    members,
    objections: other
      ? [
          `context ${kubernetes.context} points to Kubernetes cluster ${cluster.uid}, but the environment file expects ${kubernetes.clusterUid}`,
        ]
      : [],
  };
}
