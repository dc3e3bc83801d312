import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** A loopback proxy whose connections can be cut, as by a load balancer or a dying machine. */
export interface Wire {
  readonly port: number;
  connections(): number;
  openSockets(): number;
  cut(): void;
  /** Sends new connections to this port; null blocks them. */
  leadTo(port: number | null): void;
  close(): Promise<void>;
}

/**
 * @param port the initial destination
 * @param host where it listens
 */
export async function openWire(port: number, host = "127.0.0.1"): Promise<Wire> {
  const sockets = new Set<Socket>();
  let target: number | null = port;
  let connections = 0;
  const server = createServer((from) => {
    connections += 1;
    if (target === null) {
      from.resetAndDestroy();
      return;
    }
    const to = connect(target, "127.0.0.1");
    for (const [socket, other] of [
      [from, to],
      [to, from],
    ] as const) {
      sockets.add(socket);
      // If either end breaks, so does the other.
      socket.on("error", () => other.destroy());
      socket.on("close", () => {
        sockets.delete(socket);
        other.destroy();
      });
      socket.pipe(other);
    }
  });
  server.listen(0, host);
  await once(server, "listening");
  const cut = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  return {
    port: (server.address() as AddressInfo).port,
    connections: () => connections,
    openSockets: () => sockets.size,
    cut,
    leadTo(next) {
      target = next;
    },
    async close() {
      const closed = once(server, "close");
      server.close();
      cut();
      await closed;
    },
  };
}
