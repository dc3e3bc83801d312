/** The permanent damage that drills can do to etcd. */
import { listedInProse, type Damage } from "../../core/index.ts";
import { etcdHistory } from "../../environment/index.ts";
import { bugsTriggeredBy, type EtcdReleases, type Trigger } from "./known-bugs.ts";

export const compactionDamage: Damage = {
  loss: etcdHistory,
  says: "it compacts etcd, which discards the old revisions of all keys",
};

/**
 * What a known bug of the members' releases may make of this trigger; empty if they have no such bug.
 *
 * @param cause what the drill does, such as `a kill during a compaction`
 */
export function corruptionDamage(
  cause: string,
  trigger: Trigger,
  etcd: EtcdReleases | undefined,
  hasAuth = false,
): Damage[] {
  const bugs = bugsTriggeredBy(trigger, etcd, hasAuth);
  if (bugs.length === 0) return [];
  const issues = `${bugs.length === 1 ? "issue" : "issues"} ${listedInProse(bugs.map(String))}`;
  return [{ loss: "etcd-integrity", says: `${cause} can corrupt the data of this release of etcd (etcd's ${issues})` }];
}
