/** How well Kafka or NATS is replicated, and what it lacks compared with before. */
import type { Clock } from "../core/index.ts";
import type { Absence } from "../journal/index.ts";
import type { BrokerState, ControllerQuorum, TopicState, World } from "../platform/index.ts";

type Partition = Pick<TopicState["partitions"][number], "replicas" | "inSync"> & { readonly topic: string };

export interface Replication {
  readonly brokers: readonly BrokerState[];
  readonly partitions: ReadonlyMap<string, Partition>;
  readonly voters?: ControllerQuorum["voters"];
  readonly whyNoVoters?: string;
}

/** Under load, NATS reports a healthy replica as behind whenever the latest event is still on its way there. */
const natsReads = { count: 4, pauseMs: 70 };

/** Covers all topics that may be seen, internal ones included. @throws if no broker reports them */
export async function readReplication(world: World, clock: Clock, signal?: AbortSignal): Promise<Replication> {
  const log = await world.events();
  const { kafka } = world.environment.events!;
  const quorum = await log.quorum();
  const partitions = new Map<string, Partition>();
  for (let read = 1; ; read += 1) {
    const { brokers, topics } = await log.state(kafka && ["*"]);
    for (const { name: topic, partitions: own } of topics)
      for (const [index, { replicas, inSync: now }] of own.entries()) {
        const earlier = (now.length > 0 && partitions.get(`${topic} ${index}`)?.inSync) || [];
        partitions.set(`${topic} ${index}`, { topic, replicas, inSync: [...new Set([...earlier, ...now])] });
      }
    const isWhole = [...partitions.values()].every(({ replicas, inSync }) => inSync.length >= replicas.length);
    if (kafka || isWhole || read === natsReads.count)
      return {
        brokers,
        partitions,
        ...("unknown" in quorum ? { whyNoVoters: quorum.unknown } : { voters: quorum.voters }),
      };
    await clock.sleep(natsReads.pauseMs, signal);
  }
}

const maxTopicsNamed = 3;

/**
 * Replicas are counted rather than compared by name, as a partition may have moved to another broker. Pure.
 *
 * @param before without it, everything has to be in sync
 * @param excused the members that needn't be
 */
export function replicationAbsences(
  now: Replication,
  before?: Replication,
  excused: readonly string[] = [],
): Absence[] {
  const isUp = (name: string, { brokers } = now): boolean => brokers.some((one) => one.name === name && one.isUp);
  // Kafka lists a broker that hangs as in sync for a while. One that couldn't be reached before is taken on trust.
  const isLost = (name: string): boolean => before !== undefined && isUp(name, before) && !isUp(name);
  const lagging = [...now.partitions].flatMap(([key, { topic, replicas, inSync }]) => {
    const was = before?.partitions.get(key);
    // A stream may no longer list the replicas that it has lost.
    const all = was && replicas.length < was.replicas.length ? [...new Set([...was.replicas, ...replicas])] : replicas;
    const missing = all.filter((name) => (!inSync.includes(name) || isLost(name)) && !excused.includes(name));
    return all.length - missing.length >= (was?.inSync.length ?? all.length)
      ? []
      : missing.map((name) => ({ name, topic }));
  });
  const ofBrokers = [...Map.groupBy(lagging, ({ name }) => name)].map(([name, some]): Absence => {
    if (!isUp(name)) return { code: "broker-down", name };
    const topics = [...new Set(some.map(({ topic }) => topic))].sort();
    return { code: "out-of-sync", name, topics: topics.slice(0, maxTopicsNamed), of: topics.length };
  });
  const named = new Set([...excused, ...lagging.map(({ name }) => name)]);
  return [...ofBrokers, ...quorumAbsences(now, before, named)];
}

function quorumAbsences(now: Replication, before: Replication | undefined, excused: ReadonlySet<string>): Absence[] {
  if (!(before ?? now).voters) return [];
  if (!now.voters) return [{ code: "no-controller", why: now.whyNoVoters! }];
  const wasBehind = (name: string) => before?.voters?.some((one) => one.name === name && !one.inSync);
  return now.voters
    .filter(({ name, inSync }) => !inSync && !wasBehind(name) && !excused.has(name))
    .map(({ name }) => ({ code: "controller-behind", name }));
}
