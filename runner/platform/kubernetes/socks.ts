import type { Socket } from "node:net";
import { SocksClient } from "socks";
import { hostOf, portOf } from "../network.ts";

/** Connects to a server through a SOCKS 5 proxy, which resolves its name. undici's own support is experimental. */
export async function socksTunnel(proxy: URL, server: URL): Promise<Socket> {
  const { socket } = await SocksClient.createConnection({
    command: "connect",
    proxy: {
      type: 5,
      host: hostOf(proxy),
      port: Number(proxy.port) || 1080,
      userId: decodeURIComponent(proxy.username),
      password: decodeURIComponent(proxy.password),
    },
    destination: { host: hostOf(server), port: portOf(server) },
  });
  return socket;
}
