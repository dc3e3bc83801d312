import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createAuthority } from "../../e2e/certificates.ts";
import { settlesAt } from "../../eventually.ts";
import { addresses, bootHosts, hostsIn, members, type Hosts, type Member } from "../../hosts/platform/index.ts";
import { root } from "../../scratch.ts";
import { startClient, type Client } from "./client.ts";
import { brokers, caFile, java, nodeFiles, secureBrokers } from "./nodes.ts";
import { startShared } from "../../isolation/processes.ts";

/** Of every login. */
export const password = "not-a-real-secret";

export interface Kafka extends Hosts, Client {
  /**
   * @param assignment the node ids of each partition, its leader first
   * @param settings of the topic; `min.insync.replicas` is 2 by default
   */
  createTopic(name: string, assignment?: string, settings?: Record<string, string | number | boolean>): Promise<void>;
  /**
   * Creates a user of the secure listener, whose password firedrill reads from `KAFKA_PASSWORD`.
   *
   * @param acls arguments of kafka-acls.sh, such as `--operation Read --topic drills.events`
   * @returns `events.kafka` for an environment file
   */
  createLogin(username: string, ...acls: string[]): Promise<{ brokers: string[]; tls: object; sasl: object }>;
  controller(): Promise<Member>;
  /** The brokers that are missing, and the replicas that are not in sync. */
  unsettled(): Promise<string[]>;
  untilInSync(): Promise<void>;
  /** Brings back every node, and clears the cluster. */
  reset(): Promise<void>;
}

/** Has the jars in `libs`. */
export const programs = join(root, "test/programs/kafka");
const roles = ["kafka"];

/** Three nodes, as `kafka.service` on each host. @param folder of hosts that run them already */
export async function startKafka(folder?: string): Promise<Kafka> {
  const hosts = folder ? hostsIn(folder, roles) : await bootNodes();
  const client = startClient(hosts);
  const untilAllList = async (filter: string, options = ""): Promise<void> => {
    for (const broker of brokers)
      await hosts.until("laptop", `kcat -b ${broker} -LJ ${options} | jq -en 'input | ${filter}'`);
  };
  const kafka: Kafka = {
    ...hosts,
    ...client,
    environment: { ...hosts.environment, events: { kafka: { brokers }, topics: ["drills.*"] } },
    async createTopic(name, assignment = "1:2:3,2:3:1,3:1:2", settings = {}) {
      const configs = Object.entries({ "min.insync.replicas": 2, ...settings }).map(
        (one) => `--config ${one.join("=")}`,
      );
      await client.tool(
        `TopicCommand --create --topic ${name} --replica-assignment ${assignment} ${configs.join(" ")}`,
      );
      await untilAllList(".topics[0].partitions | length > 0 and all(.leader > 0)", `-t ${name}`);
    },
    async createLogin(username, ...acls) {
      for (const acl of acls) await client.tool(`AclCommand --add --allow-principal User:${username} ${acl}`);
      await client.tool(`ConfigCommand --alter --user ${username} --add-config SCRAM-SHA-512=[password=${password}]`);
      // A broker applies changes in order, so one that knows this topic knows the login too.
      await kafka.createTopic("marker", "1");
      await client.tool("TopicCommand --delete --topic marker");
      await untilAllList('.topics | all(.topic != "marker")');
      const sasl = { mechanism: "scram-sha-512", username, password: "${env:KAFKA_PASSWORD}" };
      return { brokers: secureBrokers, tls: { ca: caFile }, sasl };
    },
    async controller() {
      const status = await client.tool("MetadataQuorumCommand describe --status");
      return members[Number(/LeaderId:\s+(\d)/.exec(status)![1]) - 1]!;
    },
    unsettled: () =>
      client.state().then(
        (state) => [
          ...members.flatMap((name) => (state.brokers.includes(name) ? [] : `${name} is no broker`)),
          ...state.partitions.flatMap(({ topic, partition, replicas, inSync }) =>
            replicas.flatMap((name) =>
              inSync.includes(name) ? [] : `${name} is not in sync on ${topic}-${partition}`,
            ),
          ),
        ],
        (error: Error) => [error.message],
      ),
    untilInSync: () => settlesAt([], () => kafka.unsettled(), 180_000),
    async reset() {
      for (const name of members) {
        await hosts.sh("laptop", `${hosts.folder}/power on ${name}; ip link set ${name} up`);
        await hosts.until(name, "nft flush ruleset; systemctl start kafka; systemctl kill --signal CONT kafka");
      }
      await untilAllList(".brokers | length == 3");
      await client.clear();
      await untilAllList('.topics | all(.topic | startswith("__"))');
      await kafka.untilInSync();
    },
  };
  return kafka;
}

async function bootNodes(): Promise<Hosts> {
  assert.ok(existsSync(join(programs, "libs")), "Kafka is missing: run sh scripts/setup.sh kafka");
  const hasArchive = existsSync(join(programs, "classes.jsa"));
  const authority = await createAuthority();
  const hosts = await bootHosts({ roles, programs, member: (name) => nodeFiles(name, authority) });
  for (const name of members) await hosts.until("laptop", `kcat -b ${addresses[name]} -L | grep '3 brokers'`);
  if (!hasArchive)
    await hosts.sh(
      "laptop",
      `sed '$d' /run/disks/m1/tmp/classes >/run/classes
archive=$(mktemp -u -p /run/programs)
${java("$archive")} -Xshare:dump -XX:SharedClassListFile=/run/classes
mv "$archive" /run/programs/classes.jsa`,
    );
  return hosts;
}

let shared: Promise<Kafka> | undefined;

/**
 * For a `describe`: the one cluster of this process, which is reset before each test. `FIREDRILL_KAFKA` names the
 * folder of one that was started by hand.
 */
export function useKafka(): Kafka {
  const kafka = {} as Kafka;
  const start = () => startKafka(process.env["FIREDRILL_KAFKA"]);
  before(async () => void Object.assign(kafka, await (shared ??= startShared(start))));
  beforeEach(() => kafka.reset());
  return kafka;
}
