/**
 * Keeps a run off the source ports whose connections an earlier run left unanswered. The node's connection tracking
 * still ties each of them to the pod that the Service chose then. If that pod is gone, a new connection from the port
 * times out, and would count against the wrong fault. `conntrack -L -p tcp --state SYN_SENT` lists them on the node.
 */
import { subscribe } from "node:diagnostics_channel";
import { existsSync, readFileSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import type { Clock } from "../../core/index.ts";

/** Linux's default for `nf_conntrack_tcp_timeout_syn_sent`. */
const trackedForMs = 120_000;
/** They take about 20 MB. */
const maxReserved = 4_000;

/** The number of unanswered connections, by source port. It is shared memory, so that it outlasts a thread. */
export type UnansweredCounts = Uint16Array;

export function newUnansweredCounts(): UnansweredCounts {
  return new Uint16Array(new SharedArrayBuffer(2 ** 16 * Uint16Array.BYTES_PER_ELEMENT));
}

/** Counts those of this thread, whichever client opens them. One that a firewall refuses stays tracked too. */
export function countUnanswered(counts: UnansweredCounts): void {
  subscribe("net.client.socket", (message) => {
    const { socket } = message as { socket: Socket };
    let port: number | undefined;
    const onSent = (): void => {
      // An attempt that fails at once has already given way to the next.
      if (socket.localPort === port) return;
      port = socket.localPort;
      if (port) counts[port]! += 1;
    };
    socket
      // The port is chosen just after this event.
      .on("connectionAttempt", () => process.nextTick(onSent))
      .on("connect", () => {
        if (port) counts[port]! -= 1;
      });
  });
}

/** Three quarters of the container's ports and file descriptors are left to the probes. */
function sparePorts(): number {
  const read = (path: string): string => (existsSync(path) ? readFileSync(path, "utf8") : "");
  const [first = 0, last = Infinity] = read("/proc/sys/net/ipv4/ip_local_port_range").match(/\d+/g) ?? [];
  const [, descriptors = Infinity] = /Max open files +(\d+)/.exec(read("/proc/self/limits")) ?? [];
  return Math.floor(Math.min(maxReserved, (Number(last) - Number(first)) / 4, Number(descriptors) / 4));
}

/**
 * The kernel gives no connection a port that is bound. Beyond `max`, the ports of the oldest run are released first.
 *
 * @returns what reserves the ports of a run that has ended
 */
export function portReserver(
  clock: Clock,
  onError: (error: Error) => void,
  max = sparePorts(),
): (counts: UnansweredCounts) => void {
  const reserved = new Set<Server>();
  const release = (servers: readonly Server[]): void => {
    for (const server of servers) if (reserved.delete(server)) server.close();
  };
  return (counts) => {
    const ports = [...counts.keys()].filter((port) => counts[port]! > 0).slice(0, max);
    release([...reserved].slice(0, Math.max(0, reserved.size + ports.length - max)));
    const servers = ports.map((port) =>
      createServer((socket) => socket.destroy())
        .on("error", onError)
        .listen(port, "127.0.0.1"),
    );
    for (const server of servers) reserved.add(server);
    clock.schedule(clock.now() + trackedForMs, () => release(servers));
  };
}
