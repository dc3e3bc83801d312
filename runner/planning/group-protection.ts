// Which machines of a drill their Auto Scaling Groups may replace, and which it protects from that.
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import {
  disksLostIfReplaced,
  isInForceFor,
  listed,
  shortName,
  slotsOf,
  type Instance,
  type Inventory,
  type Plan,
  type PlannedFault,
  type Target,
  type Refusal,
} from "../core/index.ts";
import { protectedGroups, type Kinds } from "../kinds/index.ts";
import { replacingProcesses } from "../platform/index.ts";
import type { DamageBy } from "./damage.ts";

interface Planned {
  readonly scenario: Scenario;
  readonly faults: readonly PlannedFault[];
  readonly kinds: Kinds;
}

function protectedBy({ kind, undo }: PlannedFault, kinds: Kinds) {
  return protectedGroups(kinds.faults[kind], undo);
}

/** The inventory as a fault will find it, with the protection that the planned faults give its groups by then. */
export function withProtection(inventory: Inventory, spec: FaultSpec, { scenario, faults, kinds }: Planned): Inventory {
  const protections = slotsOf(scenario, { faults })
    .filter((slot) => isInForceFor(slot, spec, scenario))
    .flatMap(({ fault }) => protectedBy(fault, kinds));
  if (protections.length === 0) return inventory;
  const groups = inventory.groups.map((group) => {
    const added = protections.flatMap(({ name, suspended }) => (name === group.name ? suspended : []));
    return { ...group, suspended: [...group.suspended, ...added] };
  });
  return { ...inventory, groups };
}

/** The machines that are meant to outlive each fault, but which their groups may terminate meanwhile. */
function mayBeReplaced(
  { scenario, faults, kinds }: Planned,
  inventory: Inventory,
): { readonly id: string; readonly machines: readonly Instance[] }[] {
  return faults.flatMap((fault, index) => {
    const spec = scenario.faults.find(({ id }) => id === fault.id)!;
    const { groups } = withProtection(inventory, spec, { scenario, faults: faults.slice(0, index + 1), kinds });
    const isAtRisk = ({ kind, survives, silenced, isCutOff, group: name }: Target): boolean => {
      const group = groups.find((one) => one.name === name);
      if (!group || !(survives ?? fault.maySurvive)) return false;
      if (group.suspended.some((process) => replacingProcesses.includes(process))) return false;
      // EC2's own checks only fail when the whole machine is down.
      const isDown = kind === "instance" && silenced && !isCutOff;
      return Boolean(isDown || group.healthCheckedBy?.length || group.otherHealthCheck);
    };
    const ids = new Set(fault.targets.filter(isAtRisk).map(({ id, machine = id }) => machine));
    const serving = new Set(
      groups.flatMap(({ members }) => members.flatMap((one) => (one.lifecycle === "Standby" ? [] : one.instanceId))),
    );
    const machines = inventory.instances.filter(({ id }) => ids.has(id) && serving.has(id));
    return machines.length === 0 ? [] : [{ id: fault.id, machines }];
  });
}

const toPrevent = "to prevent that, begin with an asg-suspend of HealthCheck and ReplaceUnhealthy";

/** Names those machines. */
export function replacementWarnings(planned: Planned, inventory: Inventory): string[] {
  return mayBeReplaced(planned, inventory).map(({ id, machines }) => {
    const names = listed([...new Set(machines.map(({ name }) => shortName(name)))], 4);
    return `fault ${id}: Auto Scaling may terminate and replace ${names} on a failed health check; ${toPrevent}`;
  });
}

/** The disks that would go with those machines. They need the same consent as if the fault terminated them itself. */
export function replacementDamage(planned: Planned, inventory: Inventory): DamageBy[] {
  return mayBeReplaced(planned, inventory).flatMap(({ id, machines }) =>
    disksLostIfReplaced(machines).map(({ loss, says }) => ({
      loss,
      says: `Auto Scaling may replace what it hits on a failed health check (${toPrevent}), and ${says}`,
      subject: { kind: "fault" as const, id },
    })),
  );
}

/** A protection can only end once the machines are known to be healthy. */
export function unreadableHealthChecks({ faults }: Plan, { groups }: Inventory, kinds: Kinds): Refusal[] {
  const hit = new Set(faults.flatMap(({ targets }) => targets.map(({ group }) => group)));
  return faults.flatMap((fault) =>
    protectedBy(fault, kinds).flatMap(({ name }) => {
      const check = hit.has(name) && groups.find((one) => one.name === name)?.otherHealthCheck;
      if (!check) return [];
      const message = `its undo couldn't tell when the machines of group ${shortName(name)} are healthy again, as firedrill doesn't read the health checks of ${check}; select other groups, or let this one replace its machines`;
      return { code: "other", subject: { kind: "fault", id: fault.id }, message };
    }),
  );
}
