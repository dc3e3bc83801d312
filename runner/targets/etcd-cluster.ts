// Members that answer again are not enough: together they must be the cluster that was there before.
import type { Inventory } from "../core/index.ts";
import type { Absence, Requirement } from "../journal/index.ts";
import { isOwnAlarm } from "../platform/index.ts";

/** @param mayShrink whether the drill says that a member needn't come back */
export function etcdRequirements({ etcd }: Inventory, mayShrink: boolean): Requirement[] {
  if (!etcd) return [];
  const voters = etcd.members.filter(({ learner }) => !learner).length;
  const strangers = etcd.strangers?.map(({ endpoint }) => endpoint) ?? [];
  return [{ code: "etcd", name: etcd.clusterId, ...(!mayShrink && { voters }), strangers }];
}

/** How etcd differs from one cluster with one leader, its voters, and no alarm. Pure. */
export function etcdAbsences(was: Extract<Requirement, { code: "etcd" }>, { etcd }: Inventory): Absence[] {
  const { members = [], strangers = [] } = etcd ?? {};
  const endpoints = strangers.map(({ endpoint }) => endpoint).filter((one) => !was.strangers.includes(one));
  if (endpoints.length > 0) return [{ code: "etcd-split", endpoints }];

  const voters = members.filter(({ learner }) => !learner);
  const leaders = new Set(voters.flatMap(({ status }) => status?.leader ?? [])).size;
  const silent = voters.filter(({ status }) => !status).length;
  // A replacement may have a new id, and a cluster may grow. A dead voter that is left beside it weakens the quorum.
  const { voters: of = voters.length } = was;
  const isChanged = voters.length < of || (voters.length > of && silent > 0);
  // An alarm of firedrill's own is cleared, and proven cleared, by the fault that raised it.
  const alarms = members.flatMap(({ status }) => status?.alarms ?? []).filter((alarm) => !isOwnAlarm(alarm));
  return [
    ...(isChanged ? [{ code: "etcd-voters" as const, has: voters.length, of, silent }] : []),
    ...(leaders === 1 ? [] : [{ code: "etcd-leaders" as const, leaders }]),
    ...[...new Set(alarms.map(({ name }) => name))].map((name) => ({ code: "etcd-alarm" as const, name })),
  ];
}
