import { anyMember, type World } from "../platform/index.ts";
import { etcdctl } from "./by-hand.ts";

const answersWithinMs = 5_000;

/** What probes of a run have written into etcd. */
export interface LeftKeys {
  readonly run: string;
  readonly count: number;
  /** The command that deletes them. */
  readonly todo: string;
}

/**
 * Finds the keys that probes left in etcd, by run. The keys don't name their environment, and others may use this etcd
 * with the same prefix, so only a human can tell whether the run is dead.
 *
 * @throws Error when etcd can't be queried
 */
export async function findLeftKeys({ environment, etcd }: Pick<World, "environment" | "etcd">): Promise<LeftKeys[]> {
  const { prefix } = environment.etcd ?? {};
  if (prefix === undefined) return [];
  const keys = await anyMember(await etcd(), (member) => member.keys(prefix, answersWithinMs));
  // Each probe of a run has its own folder; the alarms of all runs share one.
  const runs = keys.flatMap((key) => /^([^/]+)\/[^/]+\//.exec(key.slice(prefix.length))?.[1] ?? []);
  return [...Map.groupBy(runs, (run) => run)].map(([run, { length }]) => ({
    run,
    count: length,
    todo: etcdctl(environment, "del", "--prefix", `${prefix}${run}/`),
  }));
}
