import { AclOperations, type ConnectionOptions } from "@platformatic/kafka";
import { ExpectedError, messageOf, type Clock } from "../../../core/index.ts";
import type { EventSettings } from "../../../environment/index.ts";
import { defaultTlsAdvice, tlsInForce } from "../../default-tls.ts";
import { hostOf } from "../../network.ts";
import { readPem } from "../../tls.ts";
import type { EventLog, TopicDescription } from "../event-log.ts";
import { Cluster } from "./cluster.ts";
import { Connections } from "./connections.ts";
import { connectionError, errorName, failureOf } from "./errors.ts";
import { backlogOf, listGroups } from "./offsets.ts";
import { createProducer } from "./producer.ts";
import { readTopic } from "./reader.ts";
import { keptTopics, quorumOf, stateOf } from "./state.ts";

type KafkaSettings = NonNullable<EventSettings["kafka"]>;

const maxConnectAttempts = 3;
const mechanisms = {
  plain: "PLAIN",
  "scram-sha-256": "SCRAM-SHA-256",
  "scram-sha-512": "SCRAM-SHA-512",
  "aws-iam": "OAUTHBEARER",
} as const;
const rights = [
  ["Write", AclOperations.WRITE],
  ["Read", AclOperations.READ],
  ["DescribeConfigs", AclOperations.DESCRIBE_CONFIGS],
] as const;

/**
 * Kafka 3.5 or later, or anything that speaks its protocol.
 *
 * @param token creates the token that proves an IAM identity to MSK
 * @throws ExpectedError when no broker can be reached
 */
export async function connectKafka(
  settings: KafkaSettings,
  { name, clock, token }: { readonly name: string; readonly clock: Clock; readonly token: () => Promise<string> },
): Promise<EventLog> {
  const connections = new Connections(name, await accessOf(settings, token), clock);
  const bootstrap = settings.brokers
    .map((broker) => new URL(`kafka://${broker}`))
    .map((url) => ({ host: hostOf(url), port: Number(url.port) }));
  const cluster = new Cluster(connections, bootstrap, clock);
  const unreachable = (error: unknown): never => {
    throw connectionError(error, settings.brokers, defaultTlsAdvice("events.kafka", settings, settings.brokers));
  };
  // Nothing is measured yet, and a busy broker's first TLS handshake can take seconds.
  const greet = (attempts: number): Promise<unknown> =>
    Promise.any(bootstrap.map((broker) => cluster.viewOf(broker, []))).catch((error: AggregateError) => {
      if (attempts === 1 || error.errors.some((one) => failureOf(one) !== "timeout")) throw error;
      return greet(attempts - 1);
    });
  await greet(maxConnectAttempts).catch((error: unknown) => {
    connections.close();
    unreachable(error);
  });

  async function describe(topic: string): Promise<TopicDescription> {
    const { errorCode, partitions, topicAuthorizedOperations: granted } = await cluster.track(topic).catch(unreachable);
    if (errorName(errorCode) === "TOPIC_AUTHORIZATION_FAILED")
      throw new ExpectedError(`Kafka's ACLs deny Describe on topic ${topic}; allow it for firedrill's user`);
    if (partitions.length === 0) throw new ExpectedError(`Kafka has no topic ${topic}`);
    const has = (operation: number): boolean => (granted & (1 << operation)) !== 0;
    // It has just been described, so without that right the brokers don't report any.
    const denied = has(AclOperations.DESCRIBE) ? rights.filter(([, operation]) => !has(operation)) : [];
    return { partitions: partitions.length, denied: denied.map(([right]) => right) };
  }

  return {
    publish: createProducer(cluster, settings.requestTimeout),
    describe,
    async read(topic, arrived) {
      await describe(topic);
      return readTopic(cluster, topic, arrived).catch((error: unknown) => {
        throw new ExpectedError(messageOf(error), undefined, { cause: error });
      });
    },
    // Events with the same key are in one partition, which a group processes in order.
    inHand: async () => 0,
    async backlog(topic, group) {
      if (!cluster.topic(topic)) await describe(topic);
      return backlogOf(cluster, topic, group);
    },
    kept: (patterns) => keptTopics(cluster, patterns),
    state: (patterns) => stateOf(cluster, patterns),
    quorum: () => quorumOf(cluster),
    groups: () => listGroups(cluster),
    close: async () => connections.close(),
  };
}

async function accessOf(
  settings: KafkaSettings,
  token: () => Promise<string>,
): Promise<Pick<ConnectionOptions, "tls" | "sasl">> {
  const { sasl } = settings;
  const tls = tlsInForce(settings, settings.brokers);
  const read = async (part: "ca" | "cert" | "key") =>
    tls?.[part] === undefined ? undefined : readPem(tls[part], `events.kafka.tls.${part}`);
  const [ca, cert, key] = await Promise.all([read("ca"), read("cert"), read("key")]);
  const who =
    sasl && (sasl.mechanism === "aws-iam" ? { token } : { username: sasl.username!, password: sasl.password! });
  return {
    ...(tls ? { tls: { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) } } : {}),
    ...(sasl ? { sasl: { mechanism: mechanisms[sasl.mechanism], ...who } } : {}),
  };
}
