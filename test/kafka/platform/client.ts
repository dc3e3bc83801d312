import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Hosts, Member } from "../../hosts/platform/index.ts";
import { afterTest } from "../../scratch.ts";
import { brokers, java, quiet } from "./nodes.ts";

export interface Partition {
  readonly topic: string;
  readonly partition: number;
  readonly leader: Member | "none";
  /** Both are sorted. */
  readonly replicas: readonly Member[];
  readonly inSync: readonly Member[];
}

export interface StoredEvent {
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly text: string;
}

/** Times are since 1970. */
export interface Write {
  readonly text: string;
  readonly partition: number;
  readonly sentMs: number;
  readonly answeredMs: number;
  /** `ok`, or the name of an exception. */
  readonly outcome: string;
}

/** Apache's Java client, on the laptop. */
export interface Client {
  /** Runs one of Kafka's tools: `TopicCommand --list`. @returns its output @throws if it fails */
  tool(commandLine: string): Promise<string>;
  /** The brokers that aren't fenced, and all partitions, as one broker knows them. */
  state(): Promise<{ brokers: Member[]; partitions: Partition[] }>;
  /** All that is committed. Every partition needs a leader. */
  read(topic: string): Promise<StoredEvent[]>;
  /** Keeps writing to every partition, with `acks=all`, a timeout of 2 s and no retries. */
  produce(topic: string, everyMs?: number): Promise<{ stop(): Promise<Write[]> }>;
  /** Stops those producers, and deletes all topics, ACLs and replication throttles. */
  clear(): Promise<void>;
}

export function startClient({ folder }: Hosts): Client {
  const command = `exec ${java()} ${quiet} '${join(import.meta.dirname, "Client.java")}' ${brokers.join()}`;
  const child = spawn(join(folder, "on"), ["laptop", "sh", "-c", command], { stdio: ["pipe", "pipe", "inherit"] });
  afterTest(() => child.stdin.destroy());
  const ended = new Promise<{ error: string }>((resolve) =>
    child.on("exit", () => resolve({ error: "the Java client has ended" })),
  );
  const waiting: ((response: object) => void)[] = [];
  createInterface(child.stdout).on("line", (line) => {
    const response = JSON.parse(line) as { id: number };
    waiting[response.id]!(response);
  });
  async function ask<T>(op: string, request: object = {}): Promise<T> {
    const { promise, resolve } = Promise.withResolvers<object>();
    child.stdin.write(`${JSON.stringify({ id: waiting.push(resolve) - 1, op, ...request })}\n`);
    const { result, error } = (await Promise.race([promise, ended])) as { result: T; error?: string };
    if (error !== undefined) throw new Error(`${op}: ${error}`);
    return result;
  }
  return {
    tool(commandLine) {
      const [name, ...args] = commandLine.trim().split(/\s+/);
      return ask("tool", { name, args: ["--bootstrap-server", brokers.join(), ...args] });
    },
    state: () => ask("state"),
    read: (topic) => ask("read", { topic }),
    async produce(topic, everyMs = 200) {
      const producer = await ask<string>("produce", { topic, everyMs });
      return { stop: () => ask("stop", { producer }) };
    },
    clear: () => ask("clear"),
  };
}
