import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { jetstreamManager, StorageType, type JetStreamManager } from "@nats-io/jetstream";
import { connect, type ConnectionOptions } from "@nats-io/transport-node";
import { freePorts } from "../scratch.ts";
import { eventually, patiently } from "../eventually.ts";

/** A real cluster of NATS with JetStream, on loopback ports of its own. */
export interface LocalNats {
  /** `127.0.0.1:…`, one per server. */
  readonly servers: readonly string[];
  readonly manager: JetStreamManager;
  /** SIGKILL. */
  kill(server: number): Promise<void>;
  signal(server: number, signal: "SIGSTOP" | "SIGCONT"): void;
  /** Starts a killed server again, with its data. */
  start(server: number): void;
  close(): Promise<void>;
}

/**
 * @param flags for each server
 * @param access what clients must present
 */
export async function startLocalNats(
  size: number,
  flags: readonly string[] = ["--jetstream"],
  access: ConnectionOptions = {},
): Promise<LocalNats> {
  const folder = await mkdtemp(join(tmpdir(), "firedrill-nats-"));
  const ports = await freePorts(size * 2);
  const all = Array.from({ length: size }, (_, server) => server);
  const servers = all.map((server) => `127.0.0.1:${ports[server * 2]}`);
  const routes = all.map((server) => `nats-route://127.0.0.1:${ports[server * 2 + 1]}`);
  const processes: ChildProcess[] = [];
  const start = (server: number): void => {
    const cluster =
      size === 1 ? [] : ["--cluster_name", "local", "--cluster", routes[server]!, "--routes", routes.join(",")];
    processes[server] = spawn(
      "nats-server",
      [
        "--name",
        `n${server}`,
        "--addr",
        "127.0.0.1",
        "--port",
        `${ports[server * 2]}`,
        "--store_dir",
        join(folder, `n${server}`),
        ...cluster,
        ...flags,
      ],
      { stdio: "ignore" },
    );
  };
  const kill = async (server: number): Promise<void> => {
    const child = processes[server]!;
    if (child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, "exit");
    child.kill("SIGKILL");
    await ended;
  };
  all.forEach(start);
  const connection = await connect({
    ...access,
    servers: [...servers],
    waitOnFirstConnect: true,
    reconnectTimeWait: 50,
    maxReconnectAttempts: -1,
  });
  const manager = await jetstreamManager(connection, { checkAPI: false });
  return {
    servers,
    manager,
    kill,
    signal: (server, signal) => void processes[server]!.kill(signal),
    start,
    async close() {
      await connection.close();
      await Promise.all(all.map(kill));
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Creates a replicated stream as soon as the cluster has formed. */
export async function makeStream(
  { manager }: Pick<LocalNats, "manager">,
  name: string,
  replicas: number,
): Promise<void> {
  const stream = { name, subjects: [`${name}.>`], num_replicas: replicas, storage: StorageType.File };
  await eventually(`the stream ${name}`, () => manager.streams.add(stream), { ...patiently, retryErrors: true });
}
