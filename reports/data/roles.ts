// Whether a fault hit the holder of a role, such as a database's primary or etcd's leader.
import { idInDrill } from "../../runner/core/fault-step.ts";
import type { Target } from "../../runner/core/index.ts";
import type { FaultFacts, RunFacts } from "../../runner/judging/index.ts";

interface RoleOfTargets {
  readonly name: string;
  readonly heldBy: "all" | "some" | "none";
  /** The environment defines it, unlike the leader of etcd or of a Lease. */
  readonly isLookedUp: boolean;
}

/** Undefined if the targets have nothing to do with a role, or it is unknown who had it. */
export function roleOfTargets(targets: readonly Target[], fault: FaultFacts, run: RunFacts): RoleOfTargets | undefined {
  const { failovers = [], roles = [] } = run;
  const hostOf = ({ machine, name }: Target): string => machine ?? name;
  const held = targets.map(
    (target) => target.holds ?? failovers.find((one) => one.fault === fault.id && one.from === hostOf(target))?.role,
  );
  const heldBy = (holders: number): "all" | "some" => (holders === targets.length ? "all" : "some");
  const role = held.find((name) => name !== undefined);
  if (role !== undefined)
    return { name: role, heldBy: heldBy(held.filter((name) => name === role).length), isLookedUp: true };
  if (targets.some((target) => wasLeader(target, fault, run)))
    return { name: "leader", heldBy: heldBy(1), isLookedUp: false };

  const isCandidate = (target: Target, name: string): boolean =>
    run.targets.some(
      ({ id, before }) => id === target.id && before.some((one) => one.code === "role" && one.name === name),
    );
  const missed = roles.find(({ role: name, segments }) => {
    const holders = new Set(segments.flatMap((segment) => segment.holders));
    return holders.size > 0 && targets.every((target) => isCandidate(target, name) && !holders.has(hostOf(target)));
  });
  return missed && { name: missed.role, heldBy: "none", isLookedUp: true };
}

/** The roles that several servers held when they were last asked. */
export function splitAtEnd({ roles = [] }: RunFacts): { role: string; holders: readonly string[] }[] {
  return roles.flatMap(({ role, segments }) => {
    const holders = segments.at(-1)?.holders ?? [];
    return holders.length > 1 ? { role, holders } : [];
  });
}

/** Whether an etcd member, or the holder of a Lease, was the leader when the fault hit it. */
function wasLeader({ name, etcdName }: Target, fault: FaultFacts, run: RunFacts): boolean {
  const { id, intentMs } = fault;
  const { waterfall, elections = [] } = run;
  return (
    // The selection is made again right before the injection.
    run.scenario.faults.some((spec) => spec.id === idInDrill(fault) && spec.select?.leader === true) ||
    run.leader.some(
      ({ leader, fromMs, toMs }) => leader === (etcdName ?? name) && fromMs <= intentMs && intentMs <= toMs,
    ) ||
    elections.some(({ fault, from }) => fault === id && from === name) ||
    waterfall.some(
      ({ fault, target, steps }) =>
        fault === id && target === name && steps.some(({ remark }) => remark?.code === "was-leader"),
    )
  );
}
