import type { Inventory, PlannedFault, Target } from "../core/index.ts";
import { machinesIn } from "../kinds/index.ts";

/**
 * Faults that leave a zone its machines and network, however few machines it has: they hit a process, a disk, a clock
 * or their resources. With any other fault, including those whose effect is unknown, a zone is lost with its last
 * machine.
 */
const sparesZones: ReadonlySet<string> = new Set([
  "clock-skew",
  "cpu-pressure",
  "disk-fail",
  "disk-fill",
  "disk-slow",
  "dns-failure",
  "memory-pressure",
  "process-kill",
  "process-pause",
  "service-stop",
  "volume-detach",
]);

/** The machines that these faults take from their zones. */
export function takenFromZones(faults: readonly Pick<PlannedFault, "kind" | "targets">[]): Target[] {
  return faults.flatMap(({ kind, targets }) =>
    sparesZones.has(kind) ? [] : targets.filter((target) => target.kind === "instance" || target.kind === "process"),
  );
}

/** Zones in which all machines of the targeted kind are hit, by one fault or by all together. */
export function zonesLost(faults: readonly PlannedFault[], inventory: Inventory): string[] {
  // A zone that one fault takes out entirely stays lost, even if another fault hits only some machines of another kind
  // there.
  const lost = [faults, ...faults.map((fault) => [fault])].flatMap((some) => lostWith(takenFromZones(some), inventory));
  return [...new Set(lost)].sort();
}

function lostWith(machines: readonly Target[], inventory: Inventory): string[] {
  const hit = new Set(machines.map(machineOf));
  const roles = new Set(machines.flatMap((target) => target.roles));
  const nodeIds = new Set(
    machines.some(({ node }) => node !== undefined)
      ? inventory.kubernetes?.nodes.map(({ instanceId }) => instanceId)
      : [],
  );
  // A machine that the environment lists may have no zone.
  const zones = new Set(machines.flatMap(({ zone }) => (zone === "" ? [] : [zone])));
  return [...zones].filter((zone) =>
    machinesIn(inventory).instances.every((instance) => {
      // Machines without a role count as one kind.
      const alike =
        nodeIds.has(instance.id) ||
        (roles.size === 0 ? instance.roles.length === 0 : instance.roles.some((role) => roles.has(role)));
      const concerned = instance.zone === zone && instance.state === "running" && alike;
      return !concerned || hit.has(instance.id);
    }),
  );
}

/** What is hit on a machine counts as that machine. */
export function machineOf({ id, machine = id }: Target): string {
  return machine;
}
