import type { Select } from "../../../../scenarios/select.ts";
import { isNodeOf, type Affects, type AffectsContext } from "../../../kinds/index.ts";
import type { RegisteredTarget } from "../../../platform/index.ts";
import { readInBatches, selectTargetGroups } from "./target-groups.ts";

/**
 * The registered targets of the selected target groups, and of load balancers behind them. None if they can't be read:
 * the probe's own checks then say why.
 */
export async function registeredIn({ names }: Select, context: AffectsContext): Promise<Affects> {
  const registered = await registeredTargets(names, context).catch((): RegisteredTarget[] => []);
  const ids = new Set<string | undefined>(registered.map(({ id }) => id));
  // Only IP targets have a zone. They need not be on a known machine, and are cut off with their subnet.
  const zones = new Set(registered.map(({ zone }) => zone));
  const { instances, kubernetes } = context.inventory;
  // A pod in its node's network has the machine's address.
  const machines = instances.filter(({ id, address, addresses = [], secondary = [] }) =>
    [id, address, ...addresses, ...secondary].some((one) => ids.has(one)),
  );
  const pods = (kubernetes?.pods ?? []).filter(
    ({ address, addresses = [] }) =>
      [address, ...addresses].some((one) => ids.has(one)) || machines.some((one) => address && one.address === address),
  );
  const own = new Set([...machines.map(({ id }) => id), ...pods.map(({ uid }) => uid)]);
  const nodes = (kubernetes?.nodes ?? []).filter(
    ({ name, instanceId = "" }) => own.has(instanceId) || pods.some(({ node }) => node === name),
  );
  return (target) =>
    own.has(target.machine ?? target.id) ||
    nodes.some((node) => isNodeOf(target, node)) ||
    (target.kind === "instance" && target.isCutOff && zones.has(target.zone))
      ? "yes"
      : "unknown";
}

async function registeredTargets(names: Select["names"], { world }: AffectsContext): Promise<RegisteredTarget[]> {
  const client = await world.loadBalancing();
  const all = await client.targetGroups();
  const targetsIn = async (groups: typeof all): Promise<RegisteredTarget[]> =>
    (await readInBatches(groups, ({ arn }) => client.targets(arn))).flat();
  const own = await targetsIn(selectTargetGroups(all, names, world));
  return [...own, ...(await targetsIn(all.filter(({ balancers }) => own.some(({ id }) => balancers.includes(id)))))];
}
