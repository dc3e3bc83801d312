import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Admin } from "@platformatic/kafka";
import { settlesAt } from "../eventually.ts";
import { put, freePorts } from "../scratch.ts";
import { programs } from "./platform/index.ts";

const run = promisify(execFile);
const jvm = ["-Xmx400m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", join(programs, "libs/*")];
const protocols = ["CONTROLLER", "PLAINTEXT", "SSL", "SASL_SSL"] as const;

export type LocalBrokers = Awaited<ReturnType<typeof startLocalBrokers>>;

/**
 * Real brokers on loopback ports, for clients in this process, which can't reach the hosts.
 *
 * @param secure adds the listeners SSL and SASL_SSL, with these settings and arguments of `kafka-storage.sh format`
 */
export async function startLocalBrokers(size: number, secure?: { settings: string; format: readonly string[] }) {
  const folder = mkdtempSync(join(tmpdir(), "firedrill-kafka-"));
  const ports = await freePorts(size * protocols.length);
  const ids = Array.from({ length: size }, (_, id) => id);
  const addressOf = (protocol: (typeof protocols)[number], id = 0): string =>
    `127.0.0.1:${ports[id * protocols.length + protocols.indexOf(protocol)]}`;
  const start = async (id: number) => {
    const listeners = protocols.slice(0, secure ? undefined : 2).map((one) => `${one}://${addressOf(one, id)}`);
    const settings = `node.id=${id}
process.roles=broker,controller
controller.quorum.voters=${ids.map((one) => `${one}@${addressOf("CONTROLLER", one)}`).join()}
controller.listener.names=CONTROLLER
listeners=${listeners.join()}
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL
log.dirs=${folder}/${id}
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
log.cleaner.dedupe.buffer.size=8000000
log.cleaner.backoff.ms=500
${secure?.settings ?? ""}`;
    const file = put(folder, `${id}.properties`, settings);
    const format = ["format", "-t", "ZmlyZWRyaWxsLWthZmthMQ", "-c", file, ...(secure?.format ?? [])];
    await run("java", [...jvm, "kafka.tools.StorageTool", ...format]);
    const child = spawn("setpriv", ["--pdeathsig", "KILL", "java", ...jvm, "kafka.Kafka", file], { stdio: "ignore" });
    return { child, ended: once(child, "exit") };
  };
  const nodes = await Promise.all(ids.map(start));
  const brokers = ids.map((id) => addressOf("PLAINTEXT", id));
  const kcat = async (...args: string[]): Promise<string> =>
    (await run("kcat", ["-b", brokers.join(), ...args])).stdout;
  await settlesAt(true, () => kcat("-L").then((text) => text.includes(`${size} brokers`), String), 180_000);
  const admin = new Admin({ clientId: "test", bootstrapBrokers: brokers });
  const read = async (topic: string, ...options: string[]): Promise<string[]> =>
    (await kcat("-Ceq", "-t", topic, ...options)).split("\n").slice(0, -1);
  return {
    brokers,
    addressOf,
    admin,
    kcat,
    /** A whole topic, by kcat. */
    read,
    async createTopic(topic: string, partitions = 1, settings: Record<string, string> = {}): Promise<void> {
      const configs = Object.entries(settings).map(([name, value]) => ({ name, value }));
      await admin.createTopics({ topics: [topic], partitions, replicas: size, configs });
      await settlesAt([], () => read(topic).catch(String));
    },
    signal: (signal: NodeJS.Signals): void => nodes.forEach(({ child }) => child.kill(signal)),
    async close(): Promise<void> {
      await admin.close();
      for (const { child } of nodes) child.kill("SIGKILL");
      for (const { ended } of nodes) await ended;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
