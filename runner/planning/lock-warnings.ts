import type { Inventory, Plan } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { allMachines } from "../platform/index.ts";

/** One for each fault that hits the host of `lock.ssh`. It is no refusal: the undo doesn't need that lock. */
export function lockHostWarnings(
  { faults }: Pick<Plan, "faults">,
  { instances }: Pick<Inventory, "instances">,
  environment: Environment,
): string[] {
  const host = environment.lock?.ssh?.host;
  if (host === undefined) return [];
  const ids = allMachines({ environment }, instances)
    .filter(({ id, name, address }) => [id, name, address].includes(host))
    .map(({ id }) => id);
  return faults
    .filter(({ targets }) =>
      targets.some(
        (one) => ids.includes(one.machine ?? one.id) || [one.host, one.kind === "node" && one.name].includes(host),
      ),
    )
    .map(
      ({ id }) =>
        `fault ${id} hits ${host}, which keeps the lock: if ssh stops working there, firedrill stop only works on this machine, and the run is ended within a minute; set lock.ssh.host to a host that no drill hits`,
    );
}
