import assert from "node:assert/strict";
import { constants, createServer, type Http2Server, type ServerHttp2Session, type ServerHttp2Stream } from "node:http2";
import { createServer as createTcpServer } from "node:net";
import { createMask, DeadlineExceeded, realClock, realClock as clock } from "../../../../runner/core/index.ts";
import { etcdDialler, type EtcdConnection } from "../../../../runner/platform/etcd/connection.ts";
import { tokensOf, type Login, type Tokens } from "../../../../runner/platform/etcd/tokens.ts";
import { eventually } from "../../../eventually.ts";
import { afterTest } from "../../../scratch.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { EtcdFailure, failureOf, TlsFailure } from "../../../../runner/platform/etcd/failure.ts";
import { EtcdLink } from "../../../../runner/platform/etcd/link.ts";
import { listen, stop } from "../../loopback.ts";

/** A cluster whose logins take `loginMs`, and whose members accept each other's tokens. */
function cluster({ loginMs = 100 } = {}) {
  const clock = simulatedClock();
  const login: Login = {};
  const good = new Set<string>();
  let logins = 0;
  /** Tokens from before a restore. */
  const hanging = new Set<string | undefined>();
  const silence = async (timeoutMs: number): Promise<never> => {
    await clock.sleep(timeoutMs);
    throw new EtcdFailure("silent", "no answer");
  };
  const read = async (timeoutMs: number, token: string | undefined): Promise<string> => {
    if (hanging.has(token)) await silence(timeoutMs);
    if (token === undefined || !good.has(token)) throw new Error("etcdserver: invalid auth token");
    return token;
  };
  const member = ({ isDead = false, hasQuorum = true, lagMs = 0 } = {}): Tokens =>
    tokensOf("root", clock, login, {
      async authenticate(timeoutMs) {
        logins += 1;
        const token = `token-${logins}`;
        await (isDead || !hasQuorum || loginMs > timeoutMs ? silence(timeoutMs) : clock.sleep(loginMs));
        good.add(token);
        return token;
      },
      async read(timeoutMs, token) {
        await (isDead ? silence(timeoutMs) : clock.sleep(token === undefined ? 0 : lagMs));
        return read(timeoutMs, token);
      },
    });
  const ask = (tokens: Tokens): Promise<string> => tokens.always(1_000, read);
  return { clock, good, hanging, member, ask, logins: () => logins };
}

describe("etcd tokens", () => {
  it("are fetched once, for all members and later connections", async () => {
    const { clock, member, ask, logins } = cluster();
    const all = Array.from({ length: 9 }, () => member());
    assert.deepEqual(new Set(await clock.until(Promise.all(all.map(ask)))), new Set(["token-1"]));
    await clock.until(ask(member()));
    assert.equal(logins(), 1);
  });

  it("are not held up by a first login that hangs", async () => {
    const { clock, member, ask } = cluster();
    const [dead, alive] = [member({ isDead: true }), member()];
    const silent = ask(dead).catch((error: Error) => error.message);
    const startMs = clock.now();
    assert.equal(await clock.until(ask(alive)), "token-2");
    assert.ok(clock.now() - startMs <= 500);
    assert.equal(await clock.until(silent), "no answer");
  });

  it("are renewed when rejected, and the request is retried", async () => {
    const { clock, good, member, ask, logins } = cluster();
    const all = [member(), member()];
    await clock.until(Promise.all(all.map(ask)));
    good.clear();
    assert.deepEqual(await clock.until(Promise.all(all.map(ask))), ["token-2", "token-2"]);
    assert.equal(logins(), 2);
  });

  it("cost no request, and one login, when a restore makes them hang", async () => {
    const { clock, hanging, member, ask } = cluster();
    hanging.add(await clock.until(ask(member())));
    assert.deepEqual(await clock.until(Promise.all([member(), member()].map(ask))), ["token-2", "token-2"]);
  });

  it("cost no request when another connection's newer one has expired too", async () => {
    const { clock, good, member, ask } = cluster();
    const [first, second] = [member(), member()];
    for (const [index, tokens] of [first, second, first].entries()) {
      assert.equal(await clock.until(ask(tokens)), `token-${index + 1}`);
      good.clear();
    }
  });

  it("are kept for a slow member without quorum, and a paused one is sent no logins", async () => {
    const { clock, member, ask, logins } = cluster();
    await clock.until(ask(member()));
    await assert.rejects(clock.until(ask(member({ isDead: true }))), { kind: "silent" });
    assert.equal(logins(), 1);
    assert.equal(await clock.until(ask(member({ hasQuorum: false, lagMs: 500 }))), "token-1");
  });

  it("are obtained even if a login takes longer than any request may", async () => {
    const { clock, member, ask } = cluster({ loginMs: 1_500 });
    const tokens = member();
    await assert.rejects(clock.until(ask(tokens)), { kind: "silent" });
    await clock.advance(1_000);
    assert.equal(await clock.until(ask(tokens)), "token-1");
  });

  it("tell when a login that the member demanded was last under way", async () => {
    const { clock, good, member, ask } = cluster({ loginMs: 900 });
    const tokens = member();
    await clock.until(ask(tokens));
    assert.equal(tokens.loginMs(), -Infinity, "a dead member could have kept us waiting just as long");
    good.clear();
    const answer = ask(tokens);
    await clock.until(clock.sleep(500));
    assert.equal(tokens.loginMs(), clock.now());
    await clock.until(answer);
    const endedMs = clock.now();
    await clock.until(clock.sleep(500));
    assert.equal(tokens.loginMs(), endedMs);
  });
});

describe("a request to etcd", () => {
  let server: Http2Server;
  let port: number;
  const sessions = new Set<ServerHttp2Session>();
  const asked: { path: string; agent: string }[] = [];

  before(async () => {
    server = createServer();
    server.on("session", (session) => {
      sessions.add(session);
      session.on("close", () => sessions.delete(session));
    });
    server.on("stream", (stream: ServerHttp2Stream, headers) => {
      asked.push({ path: String(headers[":path"]), agent: String(headers["user-agent"]) });
      stream.respond({ ":status": 200, "content-type": "application/grpc", "grpc-status": "12" }, { endStream: true });
    });
    port = await listen(server);
  });
  after(async () => {
    for (const session of sessions) session.destroy();
    await stop(server);
  });

  it("names the run, over a bare session and through the library", async () => {
    const endpoint = new URL(`http://127.0.0.1:${port}`);
    const dial = await etcdDialler(
      { endpoints: [endpoint.href], clusterId: "0", prefix: "firedrill/" },
      { clock, userAgent: "firedrill/1.2.3 run/r1", mask: createMask() },
    );
    const connection = await dial(endpoint, "127.0.0.1");
    await assert.rejects(connection.status(10_000), { kind: "answered" });
    await assert.rejects(
      connection.ask(10_000, (client, options) => client.cluster.memberList({}, options)),
      { kind: "answered" },
    );
    connection.close();
    assert.deepEqual(
      asked.map(({ path }) => path.split("/").at(-1)),
      ["Status", "MemberList"],
    );
    assert.equal(asked[0]!.agent, "firedrill/1.2.3 run/r1");
    assert.match(asked[1]!.agent, /^firedrill\/1\.2\.3 run\/r1 grpc-node/);
  });
});

/** A link to a server that hands each call to `serve`, with the number of its connection, from 0. */
async function linkTo(serve: (stream: ServerHttp2Stream, call: string, connection: number) => void) {
  const seen = { connections: 0, lookUps: 0, closed: [] as number[] };
  const numbers = new Map<unknown, number>();
  const server = createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
    const { session } = stream;
    if (!numbers.has(session)) numbers.set(session, numbers.size);
    stream.on("error", () => stream.destroy()).resume();
    serve(stream, headers[":path"]!.split("/").at(-1)!, numbers.get(session)!);
  });
  const endpoint = new URL(`http://127.0.0.1:${await listen(server)}`);
  const etcd = { endpoints: [endpoint.href], clusterId: "0", prefix: "firedrill/" };
  const dial = await etcdDialler(etcd, { clock, userAgent: "firedrill/test", mask: createMask() });
  const link = new EtcdLink({
    endpoint,
    clock,
    dns: {
      async addresses() {
        seen.lookUps += 1;
        return ["127.0.0.1"];
      },
    },
    async dial(...to) {
      const number = seen.connections++;
      const connection = await dial(...to);
      return {
        ...connection,
        close() {
          seen.closed.push(number);
          connection.close();
        },
      };
    },
  });
  afterTest(() => {
    link.close();
    server.close();
  });
  return { link, seen, put: (timeoutMs = 10_000) => link.put(Buffer.alloc(0), timeoutMs) };
}

const answer = (stream: ServerHttp2Stream): void => stream.respond({ "grpc-status": "0" }, { endStream: true });

describe("a link to an etcd member", () => {
  it("closes a stalled connection that it has replaced only after its last answer", async () => {
    let held: ServerHttp2Stream | undefined;
    const { put, seen } = await linkTo((stream, call, connection) => {
      if (call === "Put") held ??= stream;
      if (connection > 0 || !held) answer(stream);
    });
    const slow = put(30_000);
    await eventually("the write has arrived", () => held !== undefined);
    await eventually("a new connection answers", () =>
      put(200).then(
        () => true,
        () => false,
      ),
    );
    assert.ok(!seen.closed.includes(0));
    answer(held!);
    await slow;
    assert.ok(seen.closed.includes(0));
  });

  it("dials a slow member once at a time, and keeps looking for another address", async () => {
    const { link, seen } = await linkTo(() => {});
    await link.warm(1);
    await eventually("three attempts", () => seen.lookUps >= 3);
    assert.ok(seen.connections - seen.closed.length <= 1);
  });

  it("loses no write to a proxy that ends its connections gracefully", async () => {
    let writes = 0;
    const { put } = await linkTo((stream, call) => {
      if (call === "Put" && ++writes === 1) stream.session!.goaway();
      answer(stream);
    });
    await put();
    await put();
    assert.equal(writes, 2);
  });

  it("sends a refused write once more, and never one that may have been applied", async () => {
    const { NGHTTP2_REFUSED_STREAM: refused, NGHTTP2_INTERNAL_ERROR: failed } = constants;
    const codes = [refused, undefined, refused, refused, failed];
    const { put } = await linkTo((stream, call) => {
      const code = call === "Put" ? codes.shift() : undefined;
      if (code === undefined) answer(stream);
      else stream.close(code);
    });
    await put();
    await assert.rejects(put(), { kind: "lost", unsent: true });
    await assert.rejects(put(), { kind: "lost", unsent: false });
  });

  it("never calls a lost write unsent because new connections fail their handshake", async () => {
    const server = createTcpServer((socket) => socket.destroy());
    const redialled = Promise.withResolvers<void>();
    let [isDialled, writes] = [false, 0];
    const connection = {
      greet: () => (writes === 0 ? Promise.resolve() : new Promise(() => {})),
      put: async () => {
        if (writes++ > 0) await redialled.promise.then(() => realClock.sleep(1));
        throw new EtcdFailure("lost", "connection lost");
      },
      close() {},
    } as unknown as EtcdConnection;
    const link = new EtcdLink({
      endpoint: new URL(`https://member.test:${await listen(server)}`),
      dns: { addresses: async () => ["127.0.0.1"] },
      clock: realClock,
      async dial() {
        if (isDialled) redialled.resolve();
        if (isDialled) throw new TlsFailure("its certificate has expired", {});
        isDialled = true;
        return connection;
      },
    });
    try {
      await assert.rejects(link.put(Buffer.alloc(0), 10_000), { unsent: false });
      await assert.rejects(link.put(Buffer.alloc(0), 10_000), { unsent: false, message: /expired/ });
    } finally {
      link.close();
      server.close();
    }
  });
});

describe("why an etcd member did not answer", () => {
  const cases: [string, string, string][] = [
    [
      "GRPCDeadlineExceededError: 4 DEADLINE_EXCEEDED: Deadline exceeded after 0.501s,metadata filters: 0.001s",
      "silent",
      "no answer",
    ],
    [
      "GRPCUnavailableError: 14 UNAVAILABLE: No connection established. Last error: Error: connect ECONNREFUSED 10.0.0.1:2379",
      "refused",
      "connection refused",
    ],
    ["connect EHOSTUNREACH 10.0.0.1:2379", "refused", "no route to the host"],
    ["connect ENETUNREACH 10.0.0.1:2379", "refused", "no route to the network"],
    ["GRPCUnavailableError: 14 UNAVAILABLE: Connection dropped", "lost", "connection lost"],
    ["read ECONNRESET", "lost", "connection reset"],
    [
      "14 UNAVAILABLE: No connection established. Last error: 401D:error:0A000412:SSL routines:ssl3_read_bytes:ssl/tls alert bad certificate:../deps",
      "refused",
      "TLS: the handshake with the member failed",
    ],
    [
      "14 UNAVAILABLE: Last error: Error [ERR_TLS_CERT_ALTNAME_INVALID]: Hostname/IP does not match certificate's altnames: Host: other.test.",
      "refused",
      "TLS: the handshake with the member failed",
    ],
    ["GRPCUnavailableError: 14 UNAVAILABLE: etcdserver: leader changed", "answered", "etcdserver: leader changed"],
    [
      "GRPCUnavailableError: 14 UNAVAILABLE: etcdserver: request timed out",
      "answered",
      "etcdserver: request timed out",
    ],
  ];
  for (const [message, kind, says] of cases) {
    it(`is given a short, stable reason: ${says}`, () => {
      const failure = failureOf(new Error(message));
      assert.deepEqual([failure.kind, failure.message], [kind, says]);
    });
  }

  it("counts our own timeout as silence", () => {
    assert.equal(failureOf(new DeadlineExceeded("knock", 1000)).kind, "silent");
  });
});
