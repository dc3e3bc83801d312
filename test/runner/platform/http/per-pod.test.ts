import assert from "node:assert/strict";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createHttp2Server, type Http2Session } from "node:http2";
import { Server as NetServer, type Socket } from "node:net";
import { requestSchema } from "../../../../scenarios/traffic.ts";
import { eventually } from "../../../eventually.ts";
import { afterTest, freePort } from "../../../scratch.ts";
import { listen } from "../../loopback.ts";
import { runClock } from "../../running-clock.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { senderFor } from "./sending.ts";

const clock = simulatedClock();

interface Pod {
  readonly port: number;
  /** What the kernel does for a process that ends. */
  exit(): void;
  /** Whether a request has been on its way for long enough to count as lost. */
  hasSlowRequest(): boolean;
  readonly sockets: ReadonlyMap<Socket, number>;
}

async function podOf(server: Server | ReturnType<typeof createHttp2Server>): Promise<Pod> {
  const sockets = new Map<Socket, number>();
  const openedMs: number[] = [];
  server.prependListener("connection", (socket: Socket) => {
    openedMs.push(clock.now());
    sockets.set(socket, clock.now());
    socket.on("close", () => sockets.delete(socket));
  });
  const exit = (): void => {
    server.close();
    for (const socket of sockets.keys()) socket.destroy();
  };
  afterTest(exit);
  // The first connection is the one that is kept, and the second finds out how to delay a request.
  const hasSlowRequest = (): boolean =>
    [...sockets.values()].some((ms) => ms >= (openedMs[2] ?? Infinity) && clock.now() - ms > 200);
  return { port: await listen(server), exit, hasSlowRequest, sockets };
}

const answer: RequestListener = (_, response) => void response.end("ok");
/** As Go's server does, and with headers that aren't those of Node.js. */
const afterBody: RequestListener = (request, response) =>
  void request.resume().on("end", () => response.setHeader("connection", "keep-alive").end("ok"));
const servers = { "Node.js": answer, "a server that awaits the body": afterBody };

/** Asks the pod `old` and a sound one, which also stands for their Service. */
async function ask(
  old: Pick<Pod, "port">,
  spec: object = {},
  newServer: () => Parameters<typeof podOf>[0] = () => createServer(answer),
) {
  const other = await podOf(newServer());
  const pods = Object.entries({ old, other }).map(([name, { port }]) => ({ name, address: "127.0.0.1", port }));
  const request = requestSchema.parse({ url: `http://web.test:${other.port}/`, connection: "keep-alive", ...spec });
  const sender = senderFor({ ...request, perPod: { pods, perSecond: 50 } }, { clock });
  const results: string[] = [];
  const cancels = new Map<() => void, string>();
  let stop = clock.schedule(clock.now(), function sendNext() {
    stop = clock.schedule(clock.now() + 20, sendNext);
    let [to, cancel] = ["the Service", (): void => {}];
    cancel = sender.send(
      (outcome) => (cancels.delete(cancel), results.push(`${outcome as string} at ${to}`)),
      false,
      (pod) => (to = pod ?? "the Service"),
    );
    cancels.set(cancel, to);
  });
  afterTest(() => stop());
  const count = (result: string): number => results.filter((one) => one === result).length;
  return {
    count,
    /** Gives up on what a pod hasn't answered. */
    timeOut: (pod: string) => cancels.forEach((to, cancel) => to === pod && cancel()),
    /** Once the pod has been left. */
    async failures(): Promise<string[]> {
      await eventually("requests go to the Service", () => count("ok at the Service") >= 15);
      return [...new Set(results.filter((one) => !one.startsWith("ok")))];
    },
  };
}

describe("requests on connections that are kept to each pod", () => {
  beforeEach(() => runClock(clock));
  const busy = (pod: Pod) => eventually("a slow request is in flight", () => pod.hasSlowRequest());

  for (const [server, listener] of Object.entries(servers))
    it(`fail if ${server} just exits, however quickly it answers`, async () => {
      const old = await podOf(createServer(listener));
      const asked = await ask(old);
      await busy(old);
      old.exit();
      assert.deepEqual(await asked.failures(), ["reset at old"]);
      assert.ok(asked.count("ok at old") > 0 && asked.count("ok at other") > 0);
    });

  it("fail if Node.js takes so long to exit that the rest of a slow request is left unread", async () => {
    let isExiting = false;
    const server = createServer((request, response) => {
      // Only a slow request has no such header. The kernel resets a connection that is closed with data unread.
      if (!isExiting || request.headers.connection) return void response.end();
      for (const socket of old.sockets.keys()) socket.resetAndDestroy();
      server.close();
    });
    const old = await podOf(server);
    const asked = await ask(old);
    await busy(old);
    isExiting = true;
    assert.deepEqual(await asked.failures(), ["reset at old"]);
  });

  for (const [server, listener] of Object.entries(servers)) {
    it(`fail if ${server} exits just after we were stalled`, async () => {
      const old = await podOf(createServer(listener));
      const asked = await ask(old);
      await busy(old);
      clock.standStill(5_000);
      await clock.sleep(60);
      old.exit();
      assert.deepEqual(await asked.failures(), ["reset at old"]);
    });

    it(`fail if ${server} stops reading a second before it exits`, async () => {
      let isFrozen = false;
      const old = await podOf(createServer((request, response) => isFrozen || listener(request, response)));
      const asked = await ask(old);
      await busy(old);
      isFrozen = true;
      const read = new Map([...old.sockets.keys()].map((socket) => [socket, socket.bytesRead]));
      await clock.sleep(1_000);
      for (const socket of old.sockets.keys()) if (socket.bytesRead !== read.get(socket)) socket.resetAndDestroy();
      old.exit();
      await eventually("the failure", () => asked.count("reset at old") > 0);
    });
  }

  it("succeed if a slow server's own timeout ends a request that was held back", async () => {
    let [delayMs, timeouts] = [0, 0];
    const server = createServer((_, response) => void clock.schedule(clock.now() + delayMs, () => response.end()));
    const used = new WeakSet<Socket>();
    server.on("request", ({ socket }) => used.add(socket));
    server.on("connection", (socket) =>
      clock.schedule(clock.now() + 1_200, () => {
        if (used.has(socket)) return;
        timeouts += 1;
        socket.destroy();
      }),
    );
    const asked = await ask(await podOf(server));
    await clock.sleep(2_500);
    assert.equal(timeouts, 0, "nothing is held back while it answers quickly");
    delayMs = 300;
    await eventually("several have timed out", () => timeouts > 3);
    assert.equal(asked.count("reset at old"), 0);
  });

  it("fail if the reset that shows an exit comes late", async () => {
    const server = createServer(answer);
    const old = await podOf(server);
    const asked = await ask(old);
    await busy(old);
    NetServer.prototype.close.call(server);
    for (const socket of old.sockets.keys()) socket.end();
    await clock.sleep(200);
    old.exit();
    await eventually("the failure", () => asked.count("reset at old") > 0);
  });

  it("succeed with server.close(), and let it finish", async () => {
    const server = createServer(answer);
    const old = await podOf(server);
    const asked = await ask(old);
    await busy(old);
    await new Promise((closed) => server.close(closed));
    assert.deepEqual(await asked.failures(), []);
  });

  it("succeed if a library ends its half of the connections that have no request yet", async () => {
    const server = createServer(answer);
    const old = await podOf(server);
    const asked = await ask(old);
    await busy(old);
    for (const socket of old.sockets.keys()) socket.end();
    await new Promise((closed) => server.close(closed));
    assert.deepEqual(await asked.failures(), []);
  });

  it("leave a pod that answers with Connection: close, and return once it keeps them again", async () => {
    let isDraining = false;
    const old = await podOf(
      createServer((_, response) => response.writeHead(200, isDraining ? { connection: "close" } : {}).end()),
    );
    const asked = await ask(old);
    await busy(old);
    isDraining = true;
    assert.deepEqual(await asked.failures(), []);
    await eventually("its connections are closed", () => old.sockets.size === 0);
    const before = asked.count("ok at old");
    isDraining = false;
    await eventually("it is asked again", () => asked.count("ok at old") > before);
  });

  for (const isGraceful of [true, false])
    it(`${isGraceful ? "succeed" : "fail"} if a pod that limits the requests of a connection ${isGraceful ? "drains" : "just exits"}`, async () => {
      const server = Object.assign(createServer(answer), { maxRequestsPerSocket: 5 });
      const old = await podOf(server);
      const asked = await ask(old);
      await eventually("it was left several times", () => asked.count("ok at old") >= 20);
      await busy(old);
      if (isGraceful) await new Promise((closed) => server.close(closed));
      else old.exit();
      await clock.sleep(3_000);
      assert.deepEqual(await asked.failures(), isGraceful ? [] : ["reset at old"]);
    });

  it("leave such a pod alone once it closes every connection", async () => {
    const server = Object.assign(createServer(answer), { maxRequestsPerSocket: 5 });
    const old = await podOf(server);
    const asked = await ask(old);
    await eventually("it was left several times", () => asked.count("ok at old") >= 20);
    await busy(old);
    server.maxRequestsPerSocket = 1;
    await eventually("its connections are closed", () => old.sockets.size === 0);
    old.exit();
    await clock.sleep(3_000);
    assert.deepEqual(await asked.failures(), []);
  });

  it("succeed if such a pod drops only a slow request that began after it asked us to leave", async () => {
    let [isDraining, leftMs] = [false, Infinity];
    const server = createServer(({ headers }, response) => {
      // Only a slow request has no such header.
      if (isDraining && headers.connection) leftMs = Math.min(leftMs, clock.now());
      response.writeHead(200, leftMs < Infinity ? { connection: "close" } : {}).end();
    });
    const old = await podOf(Object.assign(server, { maxRequestsPerSocket: 5 }));
    const asked = await ask(old);
    await eventually("it was left several times", () => asked.count("ok at old") >= 20);
    isDraining = true;
    await eventually("the earlier ones have ended", () => leftMs < Math.min(...old.sockets.values()));
    await clock.sleep(100);
    old.exit();
    await clock.sleep(3_000);
    assert.deepEqual(await asked.failures(), []);
  });

  it("are sent again if they meet an idle connection's close, but not if the server had read them, or is stopping", async () => {
    for (const [close, stops, expected] of [
      ["resetAndDestroy", false, []],
      ["resetAndDestroy", true, ["reset at old"]],
      ["destroy", false, ["reset at old"]],
    ] as const) {
      let [hangsUp, connection] = [false, "keep-alive"];
      const server = createServer((request, response) => {
        // Neither slow request would be awaited by this server.
        if (!hangsUp) return void response.setHeader("connection", connection).end();
        [hangsUp, connection] = [stops, "close"];
        if (stops) NetServer.prototype.close.call(server);
        // The kernel resets a connection that is closed with data unread, however late that is.
        clock.schedule(clock.now() + 300, () => request.socket[close]());
      });
      const asked = await ask(await podOf(server), { method: "POST" });
      await eventually("it is asked", () => asked.count("ok at old") > 5);
      hangsUp = true;
      assert.deepEqual(await asked.failures(), expected);
    }
  });

  it("leave a frozen pod at their first timeout, although it still accepts connections", async () => {
    let unanswered: number | undefined;
    const old = await podOf(createServer((_, response) => (unanswered === undefined ? response.end() : unanswered++)));
    const asked = await ask(old);
    await busy(old);
    unanswered = 0;
    await eventually("requests hang", () => unanswered! > 3);
    asked.timeOut("old");
    assert.deepEqual(await asked.failures(), []);
  });

  it("keep failing for a pod that has never answered, so that no baseline is found without it", async () => {
    const asked = await ask({ port: await freePort() });
    await eventually("it is refused", () => asked.count("refused at old") > 5);
    assert.equal(asked.count("ok at the Service"), 0);
  });

  for (const isGraceful of [true, false])
    it(`${isGraceful ? "succeed after" : "fail without"} a GOAWAY, over HTTP/2`, async () => {
      const newServer = () =>
        createHttp2Server((request, response) => request.resume().on("end", () => response.end()));
      const sessions: Http2Session[] = [];
      const server = newServer().on("session", (session) => sessions.push(session));
      const old = await podOf(server);
      const asked = await ask(old, { http2: true, method: "POST", body: "\0\0\0\0\0" }, newServer);
      await busy(old);
      if (isGraceful) {
        server.close();
        for (const session of sessions) session.close();
      } else old.exit();
      assert.deepEqual(await asked.failures(), isGraceful ? [] : ["reset at old"]);
    });
});
