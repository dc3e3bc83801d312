import type { Scenario } from "../../scenarios/schema.ts";
import { messageOf } from "../core/index.ts";
import { noAlarmId, type EtcdMemberClient, type World } from "../platform/index.ts";

/**
 * No store has reached this revision: an authorized caller gets an error at once, and no member has to read all its
 * data.
 */
const futureRevision = 2 ** 52;
const timeoutMs = 3000;

/**
 * The permissions that drills need and the etcd user lacks: members only give their data hash (HashKV) to root, and
 * newer versions also let only root raise and clear alarms.
 *
 * @returns reasons to refuse, and warnings, without duplicates
 */
export async function lacksAtEtcd(
  drills: readonly Pick<Scenario, "faults" | "probes">[],
  world: World,
): Promise<{ readonly shortcomings: string[]; readonly warnings: string[] }> {
  const named = (kind: string): string[] => [
    ...new Set(
      drills.flatMap(({ probes }) =>
        Object.entries(probes).flatMap(([name, spec]) => (spec.kind === kind ? [name] : [])),
      ),
    ),
  ];
  const [comparing, recording] = [named("etcd-hash"), named("etcd-consistency")];
  const raising = [
    ...new Set(drills.flatMap(({ faults }) => faults.flatMap(({ id, kind }) => (kind === "etcd-space" ? [id] : [])))),
  ];
  const { etcd } = world.environment;
  const isAsked = (some: readonly string[]): boolean => etcd !== undefined && some.length > 0;
  const deniesHash =
    isAsked([...comparing, ...recording]) &&
    (await isDenied(world, (member) => member.hash(futureRevision, timeoutMs)));
  // That alarm was never raised, so clearing it changes nothing.
  const deniesAlarms =
    isAsked(raising) && (await isDenied(world, (member) => member.setNoSpace(noAlarmId, false, timeoutMs)));
  const only = "only to users with the root role: set etcd.username to such a user";
  const why = `etcd gives the hash of its data (HashKV) ${only}`;
  return {
    shortcomings: [
      ...(deniesHash ? comparing.map((name) => `probe ${name}: ${why}, or leave the probe out`) : []),
      ...(deniesAlarms
        ? raising.map((id) => `fault ${id}: etcd gives the right to raise and clear alarms ${only}`)
        : []),
    ],
    warnings: deniesHash
      ? recording.map((name) => `probe ${name}: cannot check that the members hold the same data, because ${why}`)
      : [],
  };
}

/** Decided by the first member that answers. */
async function isDenied(world: World, ask: (member: EtcdMemberClient) => Promise<unknown>): Promise<boolean> {
  const { members } = await world.etcd();
  for (const member of members) {
    const [asked] = await Promise.allSettled([ask(member)]);
    if (asked.status === "fulfilled") return false;
    const why = messageOf(asked.reason);
    if (/permission denied|user name is empty/.test(why)) return true;
    if (/future revision/.test(why)) return false;
  }
  return false;
}
