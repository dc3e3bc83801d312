import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { ExpectedError, listed, type Pod } from "../../../core/index.ts";
import { clusterOf, matchPods, pickFrom, requireOnCluster, type PlanContext } from "../../../kinds/index.ts";
import { membersByPod } from "../../../platform/index.ts";

/**
 * Picks among the pods of etcd's members, ready or not: a member votes either way.
 *
 * @throws ExpectedError for static pods, and for a majority unless the pods of all members are known
 */
export function pickMemberPods(spec: FaultSpec, { inventory, rng }: PlanContext): Pod[] {
  const { id, select = {} } = spec;
  const members = membersByPod(inventory);
  const found = new Set(members.values());
  const missing = (inventory.etcd?.members ?? []).filter((member) => !found.has(member.id));
  if (select.pick === "majority" && missing.length > 0) {
    const reason = `found no pod for etcd's ${listed(missing.map((member) => member.name || member.id))}; in the environment file, add their namespace to kubernetes.namespaces, or set etcd.runsOn: hosts`;
    throw ExpectedError.ofFault(id, reason);
  }
  const pods = matchPods(clusterOf(inventory, id), select).filter(({ uid }) => members.has(uid));
  const staticPod = pods.find(({ mirror }) => mirror);
  if (staticPod) {
    const reason = `${staticPod.name} is a static pod, so the API that the undo needs may depend on it; hit its process through reach.ssh, with etcd.runsOn: hosts for a built-in drill`;
    throw ExpectedError.ofFault(id, reason);
  }
  const picked = pickFrom(pods, select.pick ?? "all", rng);
  requireOnCluster(picked, spec, "pod of an etcd member", inventory);
  return picked;
}
