import type { Select } from "../../../../scenarios/select.ts";
import { isNodeOf, type PlannedHits } from "../../../kinds/index.ts";
import type { RegisteredTarget } from "../../../platform/index.ts";
import { readInBatches, selectTargetGroups } from "./target-groups.ts";

/**
 * Whether a fault hits a registered target of the selected target groups, or of a load balancer behind them. Not if they
 * can't be read: the probe's own checks then say why.
 */
export async function hitsRegisteredTarget({ names }: Select, hits: PlannedHits): Promise<boolean> {
  const registered = await registeredTargets(names, hits).catch((): RegisteredTarget[] => []);
  const hit = new Set(idsOf(hits));
  // Only IP targets have a zone. They need not be on a known machine, and are cut off with their subnet.
  const cutOff = new Set(
    hits.hit.flatMap(({ kind, isCutOff, zone }) => (kind === "instance" && isCutOff ? [zone] : [])),
  );
  return registered.some(({ id, zone }) => hit.has(id) || (zone !== undefined && cutOff.has(zone)));
}

async function registeredTargets(names: Select["names"], { world }: PlannedHits): Promise<RegisteredTarget[]> {
  const client = await world.loadBalancing();
  const all = await client.targetGroups();
  const targetsIn = async (groups: typeof all): Promise<RegisteredTarget[]> =>
    (await readInBatches(groups, ({ arn }) => client.targets(arn))).flat();
  const own = await targetsIn(selectTargetGroups(all, names, world));
  return [...own, ...(await targetsIn(all.filter(({ balancers }) => own.some(({ id }) => balancers.includes(id)))))];
}

/** The instance ids and addresses by which target groups may know what is hit. */
function idsOf({ hit, inventory: { instances, kubernetes } }: PlannedHits): (string | undefined)[] {
  const ids = new Set(hit.map(({ id, machine = id }) => machine));
  const nodes = kubernetes?.nodes.filter((node) => hit.some((target) => isNodeOf(target, node))) ?? [];
  const pods =
    kubernetes?.pods.filter(({ uid, node }) => ids.has(uid) || nodes.some(({ name }) => name === node)) ?? [];
  // A pod in its node's network has the machine's address.
  const machines = instances.filter(
    ({ id, address }) =>
      ids.has(id) || nodes.some(({ instanceId }) => instanceId === id) || pods.some((pod) => pod.address === address),
  );
  return [
    ...machines.flatMap(({ id, secondary = [] }) => [id, ...secondary]),
    ...[...machines, ...pods].flatMap(({ address, addresses = [] }) => [address, ...addresses]),
  ];
}
