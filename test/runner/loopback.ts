import { once } from "node:events";
import type { AddressInfo, Server } from "node:net";

/** Starts a server on a free port of 127.0.0.1. @returns the port */
export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Stops a server; an HTTP server also drops its connections. */
export async function stop(server: Server & { closeAllConnections?(): void }): Promise<void> {
  server.closeAllConnections?.();
  await new Promise((closed) => server.close(closed));
}
