/** A pod's TCP connections, from the kernel's tables. */
import { SocketAddress } from "node:net";
import type { KubernetesClient } from "./client.ts";
import type { ExecTarget } from "./exec.ts";

const states = { "01": "established", "02": "connecting", "06": "time-wait", "0A": "listening" } as const;

export interface Socket {
  readonly to: { readonly host: string; readonly port: number };
  readonly state: (typeof states)[keyof typeof states] | "closing";
  /** What it has sent was not acknowledged, and has been sent again. */
  readonly isRetransmitting: boolean;
  readonly user: number;
}

/** Undefined if the container has no `cat`. */
export async function readSocketTables(
  client: Pick<KubernetesClient, "exec">,
  where: Pick<ExecTarget, "namespace" | "pod" | "container">,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const command = ["cat", "/proc/net/tcp", "/proc/net/tcp6"];
  // The exit code says nothing: without IPv6, the second file is missing.
  const { output } = await client.exec({ ...where, command, isLook: true, isLong: true }, { signal });
  return output.includes("local_address") ? output : undefined;
}

/** The connections that the pod has opened to others. */
export function outboundSockets(tables: string): Socket[] {
  const rows = tables.matchAll(/^ *\d+: (\w+):(\w{4}) (\w{8}|\w{32}):(\w{4}) (\w\w) \S+ \S+ (\w+) +(\d+) /gm);
  const sockets = [...rows].map(([, local, localPort, remote = "", port = "", state, retransmits = "", user]) => ({
    localPort,
    isToItself: local === remote,
    socket: {
      to: { host: ipOf(remote), port: Number.parseInt(port, 16) },
      state: states[state as keyof typeof states] ?? "closing",
      isRetransmitting: Number.parseInt(retransmits, 16) > 0,
      user: Number(user),
    },
  }));
  const served = new Set(
    sockets.filter(({ socket }) => socket.state === "listening").map(({ localPort }) => localPort),
  );
  return sockets
    .filter(({ localPort, isToItself }) => !served.has(localPort) && !isToItself)
    .map(({ socket }) => socket);
}

/** The kernel prints each 32 bits in the machine's byte order, which is little-endian on x86 and ARM. */
function ipOf(hex: string): string {
  const bytes = Buffer.from(hex, "hex").swap32();
  if (bytes.length === 4) return bytes.join(".");
  const address = bytes.toString("hex").match(/.{4}/g)!.join(":");
  return new SocketAddress({ address, family: "ipv6" }).address.replace(/^::ffff:(?=\d+\.)/, "");
}
