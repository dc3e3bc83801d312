import { readFile } from "node:fs/promises";
import {
  Admin,
  ConfigResourceTypes,
  Consumer,
  findErrorBy,
  ListOffsetTimestamps,
  ProduceAcks,
  Producer,
  stringSerializers,
  type ConsumerOptions,
} from "@platformatic/kafka";
import { ExpectedError, matchesPattern, messageOf, type Clock } from "../../core/index.ts";
import type { EventSettings } from "../../environment/index.ts";
import type { FailureKind } from "../http/index.ts";
import type { EventLog, KeptTopic, KeptTopics } from "./event-log.ts";
import { followTopic } from "./kafka-reader.ts";

type KafkaSettings = NonNullable<EventSettings["kafka"]>;
type Connection = Pick<
  ConsumerOptions<string, string, string, string>,
  "bootstrapBrokers" | "clientId" | "tls" | "sasl"
>;

const dialTimeoutMs = 3_000;
const askTimeoutMs = 2_000;
/** A lost broker loses its leadership soon afterwards. */
const metadataMaxAgeMs = 1_000;
const mechanisms = {
  plain: "PLAIN",
  "scram-sha-256": "SCRAM-SHA-256",
  "scram-sha-512": "SCRAM-SHA-512",
  "aws-iam": "OAUTHBEARER",
} as const;

/**
 * Kafka 3.5 or later, or anything that speaks its protocol. Events are acknowledged once all in-sync replicas have
 * them.
 *
 * @param token creates the token that proves an IAM identity to MSK
 * @throws ExpectedError when no broker can be reached
 */
export async function connectKafka(
  settings: KafkaSettings,
  { name, clock, token }: { readonly name: string; readonly clock: Clock; readonly token: () => Promise<string> },
): Promise<EventLog> {
  const connection = await connectionOf(settings, name, token);
  // No retries: they hide outages.
  const common = {
    ...connection,
    retries: false,
    connectTimeout: dialTimeoutMs,
    requestTimeout: askTimeoutMs,
    timeout: askTimeoutMs,
    metadataMaxAge: metadataMaxAgeMs,
    autocreateTopics: false,
  };
  const admin = new Admin(common);
  try {
    await admin.metadata({});
  } catch (error) {
    await admin.close();
    throw new ExpectedError(
      `Kafka can't be reached at ${settings.brokers.join(", ")}: ${messageOf(error)}; check events.kafka in the environment file`,
      undefined,
      { cause: error },
    );
  }
  const producer = new Producer({
    ...common,
    repeatOnStaleMetadata: false,
    serializers: stringSerializers,
  });
  const partitionsOf = async (topic: string): Promise<number[]> => {
    try {
      const { topics } = await admin.metadata({ topics: [topic] });
      return [...topics.get(topic)!.partitions.keys()];
    } catch (error) {
      if (findErrorBy(asError(error), "apiId", "UNKNOWN_TOPIC_OR_PARTITION"))
        throw new ExpectedError(`Kafka has no topic ${topic}`, undefined, { cause: error });
      throw error;
    }
  };
  const offsetsOf = async (
    topic: string,
    partitions: readonly number[],
    at: "EARLIEST" | "LATEST",
  ): Promise<Map<number, bigint>> => {
    if (partitions.length === 0) return new Map();
    const asked = partitions.map((partitionIndex) => ({ partitionIndex, timestamp: ListOffsetTimestamps[at] }));
    const [answer] = await admin.listOffsets({ topics: [{ name: topic, partitions: asked }] });
    return new Map(answer!.partitions.map(({ partitionIndex, offset }) => [partitionIndex, offset]));
  };
  return {
    publish({ topic, key, text }, done) {
      // The library ignores `acks` among the producer's own options.
      producer.send({ acks: ProduceAcks.ALL, messages: [{ topic, key, value: text }] }, (error) => {
        if (!error) return done();
        // So that the partition's current leader is looked up before the next send.
        producer.clearMetadata();
        done(failureOf(error));
      });
    },
    async read(topic, arrived) {
      const partitions = await partitionsOf(topic);
      const consumer = new Consumer({ ...common, groupId: "firedrill" });
      return followTopic({ consumer, topic, from: await offsetsOf(topic, partitions, "LATEST"), arrived, clock });
    },
    // Events with the same key are in one partition, which a group processes in order.
    inHand: async () => 0,
    async backlog(topic, group) {
      const partitions = await partitionsOf(topic);
      const [found] = await admin.listConsumerGroupOffsets({
        groups: [{ groupId: group, topics: [{ name: topic, partitionIndexes: partitions }] }],
      });
      const committed = new Map(
        found?.topics[0]?.partitions.flatMap(({ partitionIndex, committedOffset }) =>
          committedOffset >= 0n ? [[partitionIndex, committedOffset]] : [],
        ),
      );
      if (committed.size === 0)
        throw new ExpectedError(`Kafka group ${group} has never processed anything from topic ${topic}`);
      const ends = await offsetsOf(topic, partitions, "LATEST");
      // Where a group starts in such a partition is a client setting that no broker knows; assume the first event, so
      // that it misses none.
      const begins = await offsetsOf(
        topic,
        partitions.filter((partition) => !committed.has(partition)),
        "EARLIEST",
      );
      return partitions.reduce(
        (sum, partition) =>
          sum + Math.max(0, Number(ends.get(partition)! - (committed.get(partition) ?? begins.get(partition)!))),
        0,
      );
    },
    kept: (patterns) => keptTopics(admin, patterns),
    async close() {
      await Promise.all([producer.close(), admin.close()]);
    },
  };
}

async function connectionOf(
  { brokers, tls, sasl }: KafkaSettings,
  clientId: string,
  token: () => Promise<string>,
): Promise<Connection> {
  const read = async (path: string | undefined): Promise<Buffer | undefined> =>
    path === undefined ? undefined : readFile(path);
  const [ca, cert, key] = await Promise.all([read(tls?.ca), read(tls?.cert), read(tls?.key)]);
  const who =
    sasl && (sasl.mechanism === "aws-iam" ? { token } : { username: sasl.username!, password: sasl.password! });
  return {
    clientId,
    bootstrapBrokers: brokers,
    ...(tls ? { tls: { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) } } : {}),
    ...(sasl ? { sasl: { mechanism: mechanisms[sasl.mechanism], ...who } } : {}),
  };
}

/** An event that was sent but not acknowledged may still have been stored. */
function failureOf(error: Error): FailureKind {
  if (findErrorBy(error, "code", "PLT_KFK_TIMEOUT")) return "timeout";
  if (findErrorBy(error, "code", "ECONNREFUSED")) return "unreachable";
  return findErrorBy(error, "code", "PLT_KFK_NETWORK") ? "reset" : "refused";
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}

const fewestInSync = "min.insync.replicas";

/** Events are acknowledged once all in-sync replicas have them, and refused if there are too few. */
export async function keptTopics(
  admin: Pick<Admin, "listTopics" | "metadata" | "describeConfigs">,
  patterns: readonly string[] | undefined,
): Promise<KeptTopics> {
  try {
    const names = (await admin.listTopics())
      .filter((name) => patterns?.some((pattern) => matchesPattern(name, pattern)) ?? true)
      .sort();
    if (names.length === 0) return { topics: [], brokers: [] };
    const { topics, brokers } = await admin.metadata({ topics: names, forceUpdate: true });
    const fewest = await settingsOf(names, admin);
    return {
      topics: names.flatMap((name): KeptTopic[] => {
        const partitions = Object.values(topics.get(name)?.partitions ?? {});
        if (partitions.length === 0) return [];
        const copies = Math.max(...partitions.map(({ replicas }) => replicas.length));
        if (fewest instanceof Error)
          return [{ kind: "topic", name, copies, needs: 0, inSync: [], silence: `${fewestInSync}: ${fewest.message}` }];
        // Brokers without this setting require a majority. Current ones cap it at the number of replicas.
        const needs = Math.min(copies, Number(fewest.get(name) ?? Math.floor(copies / 2) + 1));
        const inSync = new Map(
          partitions.map(({ isr }) => isr.map(brokerName).sort()).map((some) => [some.join(), some]),
        );
        return [{ kind: "topic", name, copies, needs, inSync: [...inSync.values()], subject: name }];
      }),
      brokers: [...brokers].map(([id, { host, rack }]) => ({
        name: brokerName(id),
        hosts: [host],
        ...(rack ? { rack } : {}),
      })),
    };
  } catch (error) {
    throw new ExpectedError(`Kafka did not report the replicas of its topics: ${messageOf(error)}`, undefined, {
      cause: error,
    });
  }
}

function brokerName(id: number): string {
  return `broker ${id}`;
}

/** Each topic's minimum of in-sync replicas; or why it can't be read, since that needs a separate permission. */
async function settingsOf(
  names: readonly string[],
  admin: Pick<Admin, "describeConfigs">,
): Promise<ReadonlyMap<string, string | null | undefined> | Error> {
  try {
    const settings = await admin.describeConfigs({
      resources: names.map((resourceName) => ({
        resourceType: ConfigResourceTypes.TOPIC,
        resourceName,
        configurationKeys: [fewestInSync],
      })),
    });
    return new Map(
      settings.map(({ resourceName, configs }) => [
        resourceName,
        configs.find(({ name }) => name === fewestInSync)?.value,
      ]),
    );
  } catch (error) {
    return new Error(messageOf(error), { cause: error });
  }
}
