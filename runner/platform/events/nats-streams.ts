import type { JetStreamManager, StreamInfo } from "@nats-io/jetstream";
import { ExpectedError, fewAtOnce, matchesPattern, messageOf, shortName } from "../../core/index.ts";
import type { KeptTopic, KeptTopics } from "./event-log.ts";

const askedAtOnce = 8;

interface StreamsInput {
  readonly manager: JetStreamManager;
  /** `nats-0.example.com:4222`, as the environment file names them. */
  readonly addresses: readonly string[];
  /** The server that we are connected to. */
  readonly connectedTo: string;
  /** Subject patterns; all if omitted. */
  readonly patterns: readonly string[] | undefined;
}

/**
 * The streams that hold matching subjects. Each is queried separately, since a list omits those that have lost their
 * majority.
 *
 * @throws ExpectedError when JetStream doesn't list them
 */
export async function keptStreams({ manager, addresses, connectedTo, patterns }: StreamsInput): Promise<KeptTopics> {
  const topics: KeptTopic[] = [];
  await fewAtOnce(await namesOf(manager), askedAtOnce, async ({ name }) => {
    const kept = await streamNamed(name, manager, connectedTo, patterns);
    if (kept) topics.push(kept);
  });
  const hosts = addresses.map((address) => address.replace(/:\d+$/, ""));
  const names = new Set(topics.flatMap(({ inSync }) => inSync.flat()));
  return {
    topics: topics.sort((a, b) => (a.name < b.name ? -1 : 1)),
    brokers: [...names].map((name) => ({ name, hosts: [...hosts.filter((host) => shortName(host) === name), name] })),
  };
}

async function namesOf(manager: JetStreamManager): Promise<{ name: string }[]> {
  const found: { name: string }[] = [];
  try {
    for await (const name of manager.streams.names()) found.push({ name });
  } catch (error) {
    throw new ExpectedError(`NATS does not list its streams: ${messageOf(error)}`, undefined, { cause: error });
  }
  return found;
}

/** Undefined for one that is gone, or that has none of these subjects. */
async function streamNamed(
  name: string,
  manager: JetStreamManager,
  connectedTo: string,
  patterns: readonly string[] | undefined,
): Promise<KeptTopic | undefined> {
  let info: StreamInfo;
  try {
    info = await manager.streams.info(name);
  } catch (error) {
    const why = messageOf(error);
    return /not found/.test(why) ? undefined : { kind: "stream", name, copies: 0, needs: 0, inSync: [], silence: why };
  }
  const {
    config: { num_replicas: copies, ...config },
    cluster,
  } = info;
  // A mirror has none of its own.
  const told: Partial<typeof config> = config;
  const { subjects = [] } = told;
  const wanted = patterns?.filter((pattern) => subjects.some((subject) => overlap(subject, pattern)));
  if (wanted?.length === 0) return undefined;
  const allowed = subjects.filter((subject) => patterns?.some((pattern) => matchesPattern(subject, pattern)) ?? true);
  const exact = [...(wanted ?? []), ...allowed].find((subject) => !/[*>]/.test(subject));
  const others = (cluster?.replicas ?? []).filter(({ current, offline }) => current && !offline).map((one) => one.name);
  const leader = cluster ? cluster.leader : connectedTo;
  const inSync = [...(leader ? [leader] : []), ...others].sort();
  return {
    kind: "stream",
    name,
    copies,
    needs: Math.floor(copies / 2) + 1,
    inSync: [inSync],
    ...(exact === undefined ? {} : { subject: exact }),
  };
}

/**
 * Whether a stream's subject, such as `orders.>`, can overlap with a pattern such as `orders.placed`, or the other way
 * round.
 */
function overlap(subject: string, pattern: string): boolean {
  return matchesPattern(subject, pattern) || matchesPattern(pattern, subject.replace(/>$/, "*"));
}
