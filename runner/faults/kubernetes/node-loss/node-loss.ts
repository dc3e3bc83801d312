import { z } from "zod";
import { lostDisks, byName, count, type Instance } from "../../../core/index.ts";
import {
  clusterOf,
  defineFault,
  eksOperator,
  isOwnPod,
  managedObjections,
  matchNodes,
  nodeInventoryRules,
  pickFrom,
  podTarget,
  requireTargets,
  targetOf,
} from "../../../kinds/index.ts";
import { isTerminalPhase } from "../../../kubernetes-model/index.ts";
import { checkStates, termination } from "../../aws/instances/termination.ts";

/** The API is not notified: the node just stops renewing its lease. */
export default defineFault({
  name: "node-loss",
  summary: "terminates the EC2 instances of Kubernetes nodes",
  description: "All pods on them are lost. Instances are found by the `spec.providerID` of the nodes.",
  example: { select: { zone: "any", pick: 1 } },
  schema: z.strictObject({}),
  selects: ["node", "labels", "zone", "notZone", "names", "pick"],
  needs: ["kubernetes"],
  permissions: { iam: termination.permissions.iam, rbac: nodeInventoryRules },
  wording: { participle: "terminated" },
  isSelfVerifying: true,

  async pick(spec, { inventory, rng, world }) {
    const select = spec.select ?? {};
    const cluster = clusterOf(inventory, spec.id);
    const picked = pickFrom(matchNodes(cluster, select), select.pick ?? "all", rng);
    requireTargets(picked, spec.select, spec.id, "node", cluster.nodes);
    const machines = picked.map((node) => ({
      node,
      instance: inventory.instances.find(({ id, state }) => id === node.instanceId && state === "running"),
    }));
    const instances = machines.flatMap(({ instance }): Instance[] => (instance ? [instance] : []));
    const unlisted = machines.filter(({ instance }) => !instance).map(({ node }) => node);
    const autoMode = unlisted.filter(({ labels }) => labels["eks.amazonaws.com/compute-type"] === "auto");
    const lost = new Set(picked.map(({ name }) => name));
    const pods = cluster.pods.filter(
      (pod) => pod.node !== undefined && lost.has(pod.node) && !isTerminalPhase(pod.phase) && !isOwnPod(pod),
    );
    return {
      targets: [
        ...machines.flatMap(({ node, instance }) =>
          instance ? [{ ...targetOf(instance, inventory), node: node.name }] : [],
        ),
        ...pods.map(podTarget).sort(byName),
      ],
      says: `${termination.says(instances, inventory)}: node ${picked.map(({ name }) => name).join(", ")} with ${count(pods.length, "pod")}`,
      damage: lostDisks(instances),
      objections: [
        ...managedObjections(autoMode.map(({ name }) => ({ name, managedBy: eksOperator }))),
        ...unlisted.filter((node) => !autoMode.includes(node)).map((node) => noMachine(node.name, node.instanceId)),
        ...(await termination.objections(instances, world)),
      ],
    };
  },

  inject(_settings, context) {
    const machines = context.targets.filter(({ kind }) => kind === "instance");
    return termination.inject(machines, context);
  },

  /** A pod is lost with the machine of its node. */
  async isActive(_settings, context) {
    const { targets } = context;
    const machines = await checkStates(targets, context);
    const nodeOf = new Map(targets.map(({ id, node }) => [id, node]));
    return targets.flatMap(({ kind, id, name, node }) => {
      const machine = machines.find((seen) => (kind === "instance" ? seen.id === id : nodeOf.get(seen.id) === node));
      if (!machine) return [];
      return [
        kind === "instance"
          ? machine
          : { id, active: machine.active, says: `${name} was on ${node}, and ${machine.says}` },
      ];
    });
  },
});

function noMachine(node: string, instanceId: string | undefined): string {
  if (instanceId === undefined)
    return `node ${node} has no spec.providerID that names an EC2 instance: its machine can't be found`;
  return `node ${node} is instance ${instanceId}, which EC2 does not list as running here; does this cluster belong to this AWS account?`;
}
