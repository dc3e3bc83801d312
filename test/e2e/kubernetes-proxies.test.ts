import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { connect, createServer, type Server, type Socket } from "node:net";
import { KubernetesFailure } from "../../runner/platform/kubernetes/failure.ts";
import { listen } from "../scratch.ts";
import { connectTo } from "./kubernetes-clients.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";

interface Proxy {
  readonly url: string;
  /** The destinations that clients asked for. */
  readonly destinations: string[];
  close(): Promise<void>;
}

/**
 * A `CONNECT` proxy (RFC 9110, 9.3.6).
 *
 * @param knows addresses of names that only the proxy can resolve
 */
async function startHttpProxy(knows: Readonly<Record<string, string>> = {}): Promise<Proxy> {
  const destinations: string[] = [];
  const server = createHttpServer().on("connect", ({ url = "" }, near: Socket) => {
    destinations.push(url);
    const [host = "", port] = url.split(":");
    const far = join(near, knows[host] ?? host, Number(port));
    far.once("connect", () => near.write("HTTP/1.1 200 Connection established\r\n\r\n"));
  });
  return listening(server, "http", destinations);
}

/** SOCKS 5 without a password, by address (RFC 1928): greeting, request, two answers. */
async function startSocksProxy(): Promise<Proxy> {
  const destinations: string[] = [];
  const server = createServer((near) => {
    near.once("data", () => {
      near.write(Buffer.from([5, 0]));
      near.once("data", (request) => {
        const host =
          request[3] === 1 ? [...request.subarray(4, 8)].join(".") : request.subarray(5, 5 + request[4]!).toString();
        const port = request.readUInt16BE(request.length - 2);
        destinations.push(`${host}:${port}`);
        const far = join(near, host, port);
        far.once("connect", () => near.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0])));
      });
    });
  });
  return listening(server, "socks5", destinations);
}

function join(near: Socket, host: string, port: number): Socket {
  const far = connect(port, host);
  for (const [one, other] of [
    [near, far],
    [far, near],
  ] as const)
    one.on("error", () => other.destroy());
  far.once("connect", () => near.pipe(far).pipe(near));
  return far;
}

async function listening(server: Server, scheme: string, destinations: string[]): Promise<Proxy> {
  const open = new Set<Socket>();
  server.on("connection", (socket) => open.add(socket));

  return {
    url: `${scheme}://127.0.0.1:${await listen(server)}`,
    destinations,
    async close() {
      for (const socket of open) socket.destroy();
      await once(server.close(), "close");
    },
  };
}

describe("an API server behind a proxy", () => {
  let server: LocalApiServer;
  before(async () => {
    server = await sharedApiServer();
  });

  it("is reached through HTTPS_PROXY, by a name that only the proxy resolves", async () => {
    const proxy = await startHttpProxy({ "kubernetes.default.svc": "127.0.0.1" });
    const { port } = server;
    const kubeconfig = server.kubeconfigWith({ cluster: { server: `https://kubernetes.default.svc:${port}` } });
    const { connection } = await connectTo(kubeconfig, { variables: { HTTPS_PROXY: proxy.url } });
    try {
      const { items } = await connection.request<{ items: unknown[] }>({
        verb: "list",
        resource: "namespaces",
        path: "/api/v1/namespaces",
      });
      assert.ok(items.length > 0);
      assert.deepEqual([...new Set(proxy.destinations)], [`kubernetes.default.svc:${port}`]);
    } finally {
      await connection.close();
      await proxy.close();
    }
  });

  for (const [name, start] of [
    ["an HTTP proxy", () => startHttpProxy()],
    ["a SOCKS proxy", startSocksProxy],
  ] as const) {
    it(`is asked through ${name}, also for commands in containers and for its certificate`, async () => {
      const proxy = await start();
      const { connection } = await connectTo(server.kubeconfigWith({ cluster: { "proxy-url": proxy.url } }));
      const { host } = new URL(server.url);
      try {
        const { items } = await connection.request<{ items: unknown[] }>({
          verb: "list",
          resource: "namespaces",
          path: "/api/v1/namespaces",
        });
        assert.ok(items.length > 0);
        const asked = proxy.destinations.length;
        assert.ok(asked > 0);
        await assert.rejects(
          connection.exec({ namespace: "default", pod: "nobody", container: "app", command: ["true"] }),
          (error) => error instanceof KubernetesFailure && error.status === 404,
        );
        assert.equal(proxy.destinations.length, asked + 1);
        assert.ok((await connection.certificates()).length > 0);
        assert.equal(proxy.destinations.length, asked + 2);
        assert.deepEqual([...new Set(proxy.destinations)], [host]);
      } finally {
        await connection.close();
        await proxy.close();
      }
    });
  }
});
