import { z } from "zod";
import { ExpectedError, type Target } from "../core/index.ts";
import {
  defineFault,
  matchMembers,
  nodeInventoryRules,
  pickFrom,
  podTarget,
  requireInstances,
  targetOf,
} from "../kinds/index.ts";
import { matchPodMembers } from "./shared/etcd-pods.ts";
import { podKilling } from "./shared/pod-killing.ts";
import { seenToEnd } from "./shared/pod-sightings.ts";
import { termination } from "./shared/termination.ts";

/**
 * Kills etcd members, selected by their role in the cluster, along with the machine or pod that hosts them. For a
 * static pod that is the node's machine, since deleting its mirror pod does nothing.
 */
export default defineFault({
  summary: "kills etcd members with the instances or pods they run on",
  example: { select: { leader: true } },
  schema: z.strictObject({}),
  selects: ["role", "zone", "notZone", "tags", "names", "leader", "follower", "pick"],
  permissions: {
    ...termination.permissions,
    rbac: [...nodeInventoryRules, ...podKilling.permissions.rbac],
    either: true,
  },

  async plan(spec, { inventory, rng, world }) {
    if (!inventory.etcd)
      throw new ExpectedError(`fault ${spec.id}: the environment file names no etcd, so there is no member to kill`);
    const select = spec.select ?? {};
    const inPods = await matchPodMembers(inventory, select, world);
    const hosts = [
      ...matchMembers(inventory, select).map(({ instance, zone }) => ({
        instance,
        zone,
        pod: undefined,
        target: targetOf(instance, inventory),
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
      undo: null,
      objections: [
        ...inPods.objections,
        ...(await termination.objections(instances, world)),
        ...stuck.map(
          ({ name, node }) =>
            `${name} is a static pod, and EC2 does not list the machine of its node ${node} as running`,
        ),
      ],
    };
  },

  async inject(plan, context) {
    const machines = plan.targets.filter(({ kind }) => kind === "instance");
    const pods = plan.targets.filter(({ kind }) => kind === "pod");
    await Promise.all([
      machines.length > 0 ? termination.inject({ targets: machines }, context) : undefined,
      pods.length > 0 ? podKilling.inject(pods, 0, context) : undefined,
    ]);
  },

  async observe({ targets }, context) {
    const pods = targets.filter(({ kind }) => kind === "pod");
    const machines = targets.filter(({ kind }) => kind === "instance");
    const seen = await Promise.all([
      machines.length > 0 ? termination.observe({ targets: machines }, context) : [],
      pods.length > 0 ? seenToEnd(pods, context) : [],
    ]);
    return seen.flat();
  },
});
