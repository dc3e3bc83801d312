// Redis Cluster on loopback, a payments API in front of it, and a witness. None of them shares code with the runner.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { eventually } from "../../eventually.ts";
import { afterTest, freePorts, listen, put, textAt } from "../../scratch.ts";

const run = promisify(execFile);
const cli = async (port: number, ...args: string[]) => (await run("redis-cli", ["-p", `${port}`, ...args])).stdout;
const patience = { withinMs: 60_000, everyMs: 200, retryErrors: true };

/** @returns the nodes' ports, masters first. The n-th node starts with `redis-server <n>.conf` in the folder. */
export async function startCluster(folder: string, replicas: 0 | 1): Promise<number[]> {
  const size = 3 * (1 + replicas);
  const ports = await freePorts(2 * size);
  const nodes = ports.slice(0, size);
  for (const [n, port] of nodes.entries()) {
    const pidFile = join(folder, `${n}.pid`);
    const settings = `bind 127.0.0.1
port ${port}
daemonize yes
pidfile ${pidFile}
dir ${folder}
dbfilename ${n}.rdb
repl-diskless-sync-delay 0
cluster-enabled yes
cluster-port ${ports[size + n]}
cluster-config-file ${n}.nodes
cluster-node-timeout 6000
cluster-require-full-coverage no
`;
    await run("redis-server", [put(folder, `${n}.conf`, settings)]);
    afterTest(async () => {
      if (existsSync(pidFile)) await cli(port, "shutdown", "nosave", "now");
      await eventually(`node ${n} to end`, () => !existsSync(pidFile));
    });
    await eventually(`node ${n}`, () => cli(port, "ping"), patience);
  }
  const addresses = nodes.map((port) => `127.0.0.1:${port}`);
  await run("redis-cli", ["--cluster", "create", ...addresses, "--cluster-replicas", `${replicas}`, "--cluster-yes"]);
  const isReady = async (port: number): Promise<boolean> =>
    (await cli(port, "cluster", "info")).includes("cluster_state:ok") &&
    /role:master|master_link_status:up/.test(await cli(port, "info", "replication"));
  for (const port of nodes) await eventually("the cluster", () => isReady(port), patience);
  return nodes;
}

/** Sends a command whose reply is a number, and follows redirections. */
async function command(port: number, line: string): Promise<number> {
  const socket = connect(port, "127.0.0.1");
  socket.write(`${line}\r\n`);
  const reply = String(await once(socket, "data").finally(() => socket.destroy()));
  const moved = /^-MOVED \d+ .*:(\d+)/.exec(reply);
  if (moved) return command(Number(moved[1]), line);
  if (!reply.startsWith(":")) throw new Error(reply);
  return Number(reply.slice(1));
}

/** `POST /<id>` books a payment, again each time that it is sent. `GET /<id>` counts the bookings. */
export async function startPayments(seedPort: number) {
  const posts: string[] = [];
  const server = createServer((request, response) => {
    const id = request.url!.slice(1);
    if (request.method === "POST") posts.push(id);
    command(seedPort, request.method === "POST" ? `RPUSH ${id} booked` : `LLEN ${id}`).then(
      (count) => response.end(JSON.stringify({ count })),
      () => response.writeHead(503).end(),
    );
  });
  const url = `http://127.0.0.1:${await listen(server)}`;
  afterTest(() => server.close().closeAllConnections());
  return { url, posts };
}

/** The first two are in the first master's slots, and the others in those of one other master each. */
const witnessKeys = ["b", "f", "c", "a"];
const loop = `while :; do
  from=$(date +%s%3N); reply=$(redis-cli -c -p "$1" set "$2" 1 2>&1 | tail -n 1)
  echo "$from $(date +%s%3N) $reply" >> "$2.log"; sleep 0.2
done`;

/** Starts a client for each key. Returns a function that gives the bounds of each affected client's outage. */
export function startWitness(folder: string, seedPort: number): () => { key: string; min: number; max: number }[] {
  for (const key of witnessKeys) {
    const child = spawn("sh", ["-c", loop, "sh", `${seedPort}`, key], { cwd: folder, detached: true, stdio: "ignore" });
    afterTest(() => (process.kill(-child.pid!), once(child, "exit")));
  }
  return () =>
    witnessKeys.flatMap((key) => {
      const tries = [...textAt(folder, `${key}.log`).matchAll(/^(\d+) (\d+) (.*)\n/gm)].map(([, from, to, reply]) => ({
        fromMs: Number(from),
        toMs: Number(to),
        isBad: reply !== "OK",
      }));
      const [first, last] = [tries.findIndex(({ isBad }) => isBad), tries.findLastIndex(({ isBad }) => isBad)];
      if (first < 0) return [];
      const min = tries[last]!.fromMs - tries[first]!.toMs;
      return { key, min, max: tries[last + 1]!.toMs - tries[first - 1]!.fromMs };
    });
}
