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

/** SOCKS 5 (RFC 1928). Given a password, it admits only the user jane with it (RFC 1929). */
async function startSocksProxy(password?: string): Promise<Proxy> {
  const destinations: string[] = [];
  const tunnel = (near: Socket): void =>
    void near.once("data", (request: Buffer) => {
      const host =
        request[3] === 1 ? [...request.subarray(4, 8)].join(".") : request.subarray(5, 5 + request[4]!).toString();
      const port = request.readUInt16BE(request.length - 2);
      destinations.push(`${host}:${port}`);
      const far = join(near, host, port);
      far.once("connect", () => near.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0])));
    });
  const server = createServer((near) => {
    near.once("data", () => {
      near.write(Buffer.from([5, password === undefined ? 0 : 2]));
      if (password === undefined) return tunnel(near);
      const expected = Buffer.from([1, 4, ...Buffer.from("jane"), password.length, ...Buffer.from(password)]);
      near.once("data", (login: Buffer) => {
        if (!login.equals(expected)) return void near.end(Buffer.from([1, 1]));
        near.write(Buffer.from([1, 0]));
        tunnel(near);
      });
    });
  });
  const proxy = await listening(server, "socks5", destinations);
  if (password === undefined) return proxy;
  return { ...proxy, url: proxy.url.replace("//", `//jane:${encodeURIComponent(password)}@`) };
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

  it("says that a SOCKS proxy refused the password, without showing it", async () => {
    const proxy = await startSocksProxy("right-canary");
    const cluster = { "proxy-url": proxy.url.replace("right", "wrong") };
    const { connection } = await connectTo(server.kubeconfigWith({ cluster }));
    try {
      await assert.rejects(connection.request({ verb: "list", resource: "namespaces", path: "/api/v1/namespaces" }), {
        message: /^(?!.*canary).*Socks5 Authentication failed/s,
      });
    } finally {
      await connection.close();
      await proxy.close();
    }
  });

  for (const [name, start] of [
    ["an HTTP proxy", () => startHttpProxy()],
    ["a SOCKS proxy", () => startSocksProxy()],
    ["a SOCKS proxy with a password", () => startSocksProxy("not@a:pass/word")],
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
