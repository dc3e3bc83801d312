// A machine that runs, and is InService, may still fail its load balancer's health checks.
import { poolOf, shortName, type Instance, type Inventory } from "../core/index.ts";
import type { Absence, Requirement } from "../journal/index.ts";
import { membersThere, unitsOf, type RegisteredTarget, type TargetGroup } from "../platform/index.ts";
import { runningIn } from "./serving.ts";

export type Registration = Extract<Requirement, { code: "target-group" }>;

/** A target group with its targets. */
export interface TargetHealth extends TargetGroup {
  readonly targets: readonly RegisteredTarget[];
}

/** With `externalTrafficPolicy: Local`, a node's health only says whether it has one of a Service's pods. */
export function followsPods({ port, checkPort = 0 }: RegisteredTarget): boolean {
  return checkPort !== port && checkPort >= 30_000 && checkPort <= 32_767;
}

/** Nothing checks the targets of a group that a release has taken off its load balancer. */
export function isRetired(targets: readonly RegisteredTarget[]): boolean {
  return targets.length > 0 && targets.every(({ reason }) => reason === "Target.NotInUse");
}

const isHealthy = ({ state }: RegisteredTarget): boolean => state === "healthy";
const isFailing = ({ state }: RegisteredTarget): boolean => state === "unhealthy" || state === "initial";

/** The requirement of a machine that is a healthy target there. */
export function registrationOf(machine: Instance, health: TargetHealth, { groups }: Inventory): Registration[] {
  const { arn, name, targets, noticedMs } = health;
  const healthy = targets.filter(isHealthy);
  const own = healthy.find(({ id }) => id === machine.id || id === machine.address);
  if (!own || followsPods(own)) return [];
  const group = groups.find((one) => one.name === machine.group && one.targetGroups?.includes(arn));
  const members = group?.members.filter(({ instanceId }) => healthy.some(({ id }) => id === instanceId));
  return [
    {
      code: "target-group",
      id: `${arn} ${machine.id}`,
      arn,
      name,
      machine: machine.id,
      registeredAs: own.id,
      owner: machine.group ?? poolOf(machine),
      serving: members ? unitsOf(members) : healthy.length,
      noticedMs,
      ...(group && { isAttached: true }),
      ...(targets.some(({ state }) => state === "unhealthy") && { hasStandbys: true }),
    },
  ];
}

/** Nothing is absent if the machine is healthy again, or others have taken its place. Pure. */
export function notServing(
  was: Registration,
  targets: readonly RegisteredTarget[],
  { inventory, killed }: { readonly inventory: Inventory; readonly killed: ReadonlySet<string> },
): Absence[] {
  const { name, owner = "" } = was;
  const machine = inventory.instances.find(({ id, state }) => id === was.machine && state === "running");
  const own = targets.filter(({ id }) => id === was.registeredAs);
  if (machine && !killed.has(machine.id) && own.length > 0) {
    if (own.every(isHealthy)) return [];
    const state = own.find(isFailing)?.state;
    if (state && !was.hasStandbys) return [{ code: "target", name, machine: shortName(machine.name), state }];
  }
  if (isRetired(targets)) return [];
  const healthy = targets.filter((one) => isHealthy(one) && !killed.has(one.id)).map(({ id }) => id);
  // A standby's reason says nothing about the fault.
  const why = was.hasStandbys
    ? undefined
    : targets.find(({ id, state }) => state === "unhealthy" && !killed.has(id))?.description;
  const short = (has: number, of: number): Absence[] =>
    has < of ? [{ code: "target-group", name, has, of, ...(why !== undefined && { why }) }] : [];
  if (was.isAttached) {
    const group = inventory.groups.find((one) => one.name === owner);
    if (!group?.targetGroups?.includes(was.arn)) return [];
    const members = membersThere(group, inventory, killed).filter(({ instanceId }) => healthy.includes(instanceId));
    return short(unitsOf(members), Math.min(was.serving, group.desired));
  }
  // Whether its group or pool may have shrunk is up to that one's own requirement.
  const peers = runningIn(owner, inventory).filter(({ id }) => !killed.has(id));
  const serves = ({ id, address = id }: Instance): boolean => healthy.includes(id) || healthy.includes(address);
  return peers.length > 0 && peers.every(serves) ? [] : short(healthy.length, was.serving);
}
