import type { Inventory, Plan, PlannedFault, Target } from "../../../runner/core/index.ts";
import { nodeTarget, podTarget, targetOf } from "../../../runner/kinds/index.ts";
import type { GuardInput } from "../../../runner/planning/guard.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";

/** The environment's section for the sample cluster. */
export const kubernetes = { kubeconfig: "/k", context: "staging", clusterUid: "cluster-1" };

/** What the sample platform reports about itself. */
export const identity = {
  accountId: "123456789012",
  regions: ["eu-west-1"],
  groupAccounts: [],
  etcdClusterId: "cafe",
  clusterUid: "cluster-1",
};

export function machinesOf(inventory: Inventory, ...numbers: number[]): Target[] {
  return inventory.instances
    .filter(({ id }) => numbers.includes(Number(id.slice(2))))
    .map((instance) => targetOf(instance, inventory));
}

export function podsOf(inventory: Inventory, ...names: string[]): Target[] {
  return inventory.kubernetes!.pods.filter(({ name }) => names.includes(name)).map(podTarget);
}

export function nodesOf(inventory: Inventory, ...numbers: number[]): Target[] {
  return inventory.kubernetes!.nodes.filter(({ name }) => numbers.includes(Number(name.slice(5)))).map(nodeTarget);
}

export function faultOn(targets: readonly Target[], more: Partial<PlannedFault> = {}): PlannedFault {
  const says = `kill ${targets.map(({ id }) => id).join(", ")}`;
  return { id: "f", kind: "instance-terminate", when: "0s", says, undo: null, targets, objections: [], ...more };
}

export function planOf(...faults: PlannedFault[]): Plan {
  const instances = faults.flatMap(({ targets }) => targets).length;
  return { faults, zones: {}, blastRadius: { instances, zonesLost: [], etcdMembersDown: 0 }, quorum: null };
}

/** The guard's input for the sample drill in the sample environment. */
export function guardInput(
  inventory: Inventory,
  faults: readonly PlannedFault[],
  more: Partial<GuardInput> = {},
): GuardInput {
  const [scenario, environment] = [sampleScenario(), sampleEnvironment()];
  return { scenario, environment, inventory, before: inventory, faults, hit: [], identity, ...more };
}
