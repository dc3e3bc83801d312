import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { byName, ExpectedError, type Inventory, type Target } from "../../../core/index.ts";
import {
  leaderOf,
  machinesIn,
  matchesLeadership,
  pickFrom,
  requireTargets,
  type PlanContext,
} from "../../../kinds/index.ts";

export const memberSelects = ["names", "leader", "follower", "pick"] as const;

/** All members, sorted by name, wherever they run. @throws ExpectedError if none is known */
export function memberTargets(fault: string, inventory: Inventory): Target[] {
  const members = inventory.etcd?.members ?? [];
  if (members.length === 0)
    throw ExpectedError.ofFault(fault, "the environment file names no etcd, or none of its members answers");
  const machines = new Map(machinesIn(inventory).instances.map((machine) => [machine.id, machine]));
  return members
    .map(({ id, name, instanceId = "" }): Target => {
      const { zone = "", roles = [] } = machines.get(instanceId) ?? {};
      return { kind: "member", name: name || id, id, zone, roles, group: undefined, etcdMember: id, survives: true };
    })
    .sort(byName);
}

/** The selected voters, with the leader last. @throws ExpectedError if too few match */
export function pickVoters(
  { id, select = {} }: FaultSpec,
  defaultPick: 1 | "all",
  { inventory, rng }: PlanContext,
): Target[] {
  const all = memberTargets(id, inventory);
  const leader = leaderOf(inventory);
  const matching = all.filter((target) => {
    const member = inventory.etcd!.members.find((one) => one.id === target.id)!;
    const isNamed = select.names?.some((name) => name === target.name || name === target.id) ?? true;
    return isNamed && !member.learner && matchesLeadership(member, select, leader);
  });
  const picked = pickFrom(matching, select.pick ?? defaultPick, rng);
  requireTargets(picked, select, id, "voting etcd member", all);
  return picked.sort((a, b) => Number(a.id === leader) - Number(b.id === leader));
}

/** A chore is verified by a healthy cluster at its end, so it has to begin with one. */
export function unhealthyVoters(inventory: Inventory): string[] {
  const leader = leaderOf(inventory);
  return (inventory.etcd?.members ?? [])
    .filter(({ learner, status }) => !learner && (leader === undefined || status?.leader !== leader))
    .sort(byName)
    .map(
      ({ id, name, silence }) =>
        `etcd member ${name || id} is not healthy (${silence ?? "it follows no leader"}); repair the cluster before a chore`,
    );
}
