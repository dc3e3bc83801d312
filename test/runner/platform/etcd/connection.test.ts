import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Http2Server, type ServerHttp2Session } from "node:http2";
import { realClock as clock } from "../../../../runner/core/clock.ts";
import { createMask } from "../../../../runner/core/mask.ts";
import { etcdDialler, tokensOf, type Login, type Tokens } from "../../../../runner/platform/etcd/connection.ts";
import { simulatedClock } from "../../simulated-clock.ts";

/** A cluster whose logins take `loginMs`, and whose members accept each other's tokens. */
function cluster({ loginMs = 100 } = {}) {
  const clock = simulatedClock();
  const login: Login = {};
  const good = new Set<string>();
  let logins = 0;
  const member = ({ isDead = false } = {}): Tokens =>
    tokensOf("root", clock, login, async (timeoutMs) => {
      logins += 1;
      const token = `token-${logins}`;
      await clock.sleep(isDead ? timeoutMs : loginMs);
      if (isDead) throw new Error("no answer");
      good.add(token);
      return token;
    });
  const ask = (tokens: Tokens): Promise<string> =>
    tokens.always(1_000, async (_timeoutMs, token) => {
      if (token === undefined || !good.has(token)) throw new Error("etcdserver: invalid auth token");
      return token;
    });
  return { clock, good, member, ask, logins: () => logins };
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
});

describe("a request to etcd", () => {
  let server: Http2Server;
  const sessions = new Set<ServerHttp2Session>();
  const asked: { path: string; agent: string }[] = [];

  before(async function () {
    // The library takes a while to load on a busy machine.
    this.timeout(30_000);
    server = createServer();
    server.on("session", (session) => {
      sessions.add(session);
      session.on("close", () => sessions.delete(session));
    });
    server.on("stream", (stream, headers) => {
      asked.push({ path: String(headers[":path"]), agent: String(headers["user-agent"]) });
      stream.respond({ ":status": 200, "content-type": "application/grpc", "grpc-status": "12" }, { endStream: true });
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
  });
  after(async () => {
    for (const session of sessions) session.destroy();
    const closed = once(server, "close");
    server.close();
    await closed;
  });

  it("names the run, over a bare session and through the library", async () => {
    const { port } = server.address() as { port: number };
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
