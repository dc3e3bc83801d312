/** What Auto Scaling does to a group's machines once its size or zones have changed. */
import type { SeenGroup } from "../../snapshot.ts";
import { markReplaced, plannedRoles } from "./instances.ts";
import { Undecided } from "./plan.ts";
import { checkCapacity } from "./safeguards.ts";
import type { Step } from "./step.ts";

export function emptyGroup(name: string): SeenGroup {
  return { name, min: 0, max: 0, desired: 0, zones: [], suspended: [], machines: [] };
}

export function concernGroup(step: Step, { name, machines }: SeenGroup): void {
  step.resources.push(name);
  step.machines.push(...machines);
}

export function destroyGroup(step: Step, { name, machines }: SeenGroup): void {
  step.disrupt(step.destruction, machines);
  for (const id of machines) step.draft.removeMachine(id);
  step.draft.groups.delete(name);
}

/**
 * Launches, terminates and moves machines until the group is as wanted.
 *
 * @param wanted the new settings, with the old machines
 * @returns the ids of the new machines
 */
export function settleGroup(step: Step, old: SeenGroup, wanted: SeenGroup): string[] {
  const { draft, resource } = step;
  const group = { ...wanted, desired: Math.min(Math.max(wanted.desired, wanted.min), wanted.max) };
  const { zones, desired, suspended } = group;
  if (zones.length === 0) throw Undecided.because("the plan shows no zones for it", "availability_zones");
  const moves = old.zones.some((zone) => !zones.includes(zone)) || zones.some((zone) => !old.zones.includes(zone));
  if (resource.action === "create") step.say(`is created with a size of ${desired} in ${zones.join(", ")}`, "create");
  else {
    step.sayZones(old.zones, zones);
    saySize(step, old, group);
  }
  checkCapacity(step, old, desired);

  const isFresh = resource.action !== "update";
  const runs = (process: string): boolean => isFresh || !suspended.includes(process);
  const resumes = (process: string): boolean => old.suspended.includes(process) && runs(process);
  const spread = spreadOf(step, group);
  const resizes = isFresh || desired !== old.desired || resumes("Launch") || resumes("Terminate");
  // Machines that are missing now are not expected to appear because the size has changed.
  const missing = isFresh || resumes("Launch") ? 0 : Math.max(0, old.desired - old.machines.length);
  const surplus = resizes ? old.machines.length - desired : 0;
  const removed = surplus > 0 && runs("Terminate") ? scaleIn(step, group, spread, surplus) : new Set();
  const added = -surplus > missing && runs("Launch") ? scaleOut(step, group, spread, -surplus - missing) : [];
  if (isFresh || moves || resumes("AZRebalance")) {
    if (["AZRebalance", "Launch", "Terminate"].every(runs)) rebalance(step, group, spread, added);
    else if (!zones.includes(spread.fullest()))
      step.undetermined("it has machines in a zone that it leaves, and can't rebalance", "suspended_processes");
  }
  const kept = old.machines.filter((id) => !removed.has(id));
  const vacated = (old.subnets ?? [])
    .filter((id) => !group.subnets?.includes(id))
    .map((id) => draft.subnetZones.get(id));
  const stranded = kept.filter(
    (id) => !draft.replaced.has(id) && draft.isOccupied(id) && vacated.includes(draft.machines.get(id)?.zone),
  );
  step.disrupt("may replace the machines in the subnets that it leaves", stranded);
  draft.groups.set(group.name, { ...group, machines: [...kept, ...added] });
  step.machines.push(...added);
  return added;
}

function saySize(step: Step, old: SeenGroup, { desired, max }: SeenGroup): void {
  const size = `${desired} ${desired === 1 ? "machine" : "machines"}`;
  if (desired !== old.desired)
    step.say(`${desired < old.desired ? "shrinks" : "grows"} from ${old.desired} to ${size}`);
  else if (max !== old.max) step.say(`changes its maximum from ${old.max} to ${max}`);
}

type Spread = ReturnType<typeof spreadOf>;

/** A group's machines by zone. A zone that the group has left counts as the fullest until it is empty. */
function spreadOf({ draft }: Step, { zones, machines }: SeenGroup) {
  const byZone = new Map([
    ...zones.toSorted().map((zone): [string, string[]] => [zone, []]),
    ...Map.groupBy(
      machines.filter((id) => draft.machines.has(id)),
      (id) => draft.machines.get(id)!.zone,
    ),
  ]);
  const machinesIn = (zone: string): string[] => byZone.get(zone)!;
  const load = (zone: string): number => {
    const { length } = machinesIn(zone);
    return zones.includes(zone) ? length : length > 0 ? Infinity : -1;
  };
  return {
    machinesIn,
    load,
    fullest: () => [...byZone.keys()].reduce((a, b) => (load(b) >= load(a) ? b : a)),
    emptiest: () => zones.toSorted().reduce((a, b) => (load(b) < load(a) ? b : a)),
  };
}

function scaleIn(step: Step, { machines, zones, desired }: SeenGroup, spread: Spread, count: number): Set<string> {
  const { draft } = step;
  const outside = machines.filter((id) => !zones.includes(draft.machines.get(id)?.zone ?? ""));
  const isCertain = desired === 0 || outside.length === count;
  // AWS chooses the machines. That matters if they differ in what they run, or if others rely on which zones are left.
  const sharesTargets = (id: string) =>
    draft.registrations.get(id)?.some((name) => draft.targetGroups.get(name)?.targets?.length !== machines.length);
  if (!isCertain && machines.some((id) => draft.isOccupied(id) || (desired < zones.length && sharesTargets(id))))
    step.undetermined(
      "AWS chooses which machines are terminated",
      step.changes("scaling_config") ? "scaling_config" : "desired_capacity",
    );
  const removed = Array.from({ length: count }).flatMap(() => spread.machinesIn(spread.fullest()).pop() ?? []);
  step.disruptions.push({
    description: `terminates ${count} of its machines`,
    machines: { ids: isCertain ? removed : machines, count, isFinal: true },
  });
  for (const id of removed) draft.removeMachine(id);
  return new Set(removed);
}

function scaleOut(step: Step, { name, machines, subnets }: SeenGroup, spread: Spread, count: number): string[] {
  const { draft } = step;
  const model = draft.machines.get(machines[0] ?? "");
  const { roles = plannedRoles(step), diesWithIt = [] } = model ?? {};
  if (machines.some((id) => draft.stateful.has(id) && !draft.nodes.has(id)))
    step.undetermined("its new machines may or may not become members", "desired_capacity");
  return Array.from({ length: count }, (_, index) => {
    const [id, zone] = [`${name} (new ${index + 1})`, spread.emptiest()];
    draft.addMachine({ id, name: id, zone, group: name, roles, diesWithIt }, model?.id);
    takeAddress(step, subnets, zone);
    spread.machinesIn(zone).push(id);
    return id;
  });
}

/** Where a machine ends up is open if its zone has no address for it. */
function takeAddress(step: Step, ids: SeenGroup["subnets"], zone: string): void {
  const { subnets } = step.draft;
  const own = (ids ?? []).flatMap((id) => subnets.get(id) ?? []).filter((one) => one.zone === zone);
  const [roomiest] = own.sort((a, b) => b.freeAddresses - a.freeAddresses);
  if (roomiest?.freeAddresses === 0) step.undetermined("its subnets have too few free addresses");
  else if (roomiest) subnets.set(roomiest.id, { ...roomiest, freeAddresses: roomiest.freeAddresses - 1 });
}

function rebalance(step: Step, { subnets }: SeenGroup, spread: Spread, added: readonly string[]): void {
  const { draft } = step;
  const moved: string[] = [];
  while (spread.load(spread.fullest()) - spread.load(spread.emptiest()) > 1) {
    const [from, to] = [spread.fullest(), spread.emptiest()];
    const id = spread.machinesIn(from).pop()!;
    spread.machinesIn(to).push(id);
    draft.moveMachine(id, to);
    takeAddress(step, subnets, to);
    if (!added.includes(id)) moved.push(id);
  }
  if (step.resource.action !== "update") return;
  // Rebalancing launches before it terminates.
  step.disrupt(
    "replaces machines to move them to another zone",
    moved.filter((id) => draft.isOccupied(id)),
  );
  markReplaced(step, moved);
}
