// Which of etcd's endpoints a run must not expect to serve, because it has taken their members away.
import { mayHitAnything, type EtcdMember, type Inventory, type Target } from "../core/index.ts";
import type { EtcdAbsence, ProbeContext } from "../kinds/index.ts";
import { isHealthy } from "../planning/index.ts";
import { isPod, mayHost, podsOfMembers } from "../targets/index.ts";
import type { Injection } from "./injection.ts";

type BegunFault = Pick<Injection, "spec" | "plan" | "beganMs"> & {
  readonly strikes: Pick<Injection["strikes"], "restoredMs">;
};

/** For `ProbeContext.etcdAbsences`. Undefined without etcd. */
export function followEtcdAbsences(
  inventory: Inventory,
  begun: () => readonly BegunFault[],
): ProbeContext["etcdAbsences"] {
  if (!inventory.etcd) return undefined;
  const { members } = inventory.etcd;
  const pods = podsOfMembers(inventory);

  const isHit = (member: EtcdMember, targets: readonly Target[]): boolean =>
    targets.some((target) => target.etcdMember === member.id || isPod(target, pods.get(member)));
  const mayBeHit = (member: EtcdMember, { spec, plan: { targets, surge } }: BegunFault): boolean =>
    (mayHitAnything(targets) && !surge) ||
    // After a cut between two groups, or around most members, those without a leader need not be the selected ones.
    ("peers" in spec && spec.peers !== undefined) ||
    2 * members.filter((one) => isHit(one, targets)).length >= members.length ||
    targets.some((target) => mayHost(target, member, pods.get(member), members));

  return ({ host, port }) => {
    const member = members.find(({ endpoint, endpointPort }) => endpoint === host && endpointPort === port);
    const wasHealthy = member !== undefined && isHealthy(member, inventory);
    const absences = begun().flatMap((fault): EtcdAbsence[] => {
      const { spec, plan, beganMs, strikes } = fault;
      const isUndone = plan.undo !== null && !plan.undoOnlyCleansUp;
      const absence = { fault: spec.id, beganMs, endedMs: strikes.restoredMs, isUndone };
      if (member && isHit(member, plan.targets)) return [absence];
      return !member || mayBeHit(member, fault) ? [{ ...absence, isUnsure: true }] : [];
    });
    return { wasHealthy, absences };
  };
}
