import assert from "node:assert/strict";
import type { OutgoingHttpHeaders, RequestListener } from "node:http";
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync, zstdCompressSync } from "node:zlib";
import { createMask, realClock } from "../../../../runner/core/index.ts";
import { loadWarnings, partsOf } from "../../../../runner/planning/traffic.ts";
import { loadSchema, requestSchema } from "../../../../scenarios/traffic.ts";
import { afterTest } from "../../../scratch.ts";
import { openSender, resultOf, withLogin } from "./sending.ts";
import { startServer, type TestServer } from "./server.ts";

async function serve(answer: RequestListener = (_, response) => void response.end()): Promise<TestServer> {
  const server = await startServer(answer);
  afterTest(() => server.close());
  return server;
}

async function checked(expect: object, body: string | Buffer, headers: OutgoingHttpHeaders = {}, status = 200) {
  const { url } = await serve((_, response) => void response.writeHead(status, headers).end(body));
  const mask = createMask();
  mask.add("open sesame 1234", { of: "a test" });
  return resultOf(openSender({ url, expect }, { mask }));
}

describe("placeholders in requests", () => {
  it("have one value within a request, and another in the next", async () => {
    const { url, requests } = await serve();
    const body = '{"für":"{{uuid}}","n":{{n}}}';
    const sender = openSender({ url: `${url}/{{uuid}}?n={{n}}`, method: "PUT", headers: { Key: "{{uuid}}" }, body });
    for (let n = 0; n < 12; n += 1) {
      await resultOf(sender);
      const key = String(requests[n]!.headers["key"]);
      assert.match(key, /^[\da-f]{8}-[\da-f]{4}-4[\da-f-]{21}$/);
      assert.equal(requests[n]!.line, `PUT /${key}?n=${n} HTTP/1.1`);
      assert.deepEqual(JSON.parse(requests[n]!.body), { für: key, n });
    }
    assert.equal(new Set(requests.map(({ headers }) => headers["key"])).size, 12);
  });

  it("can be written literally, and other braces are left alone", async () => {
    const { url, requests } = await serve();
    const body = "{{!uuid}} {{!!n}} {{name}} {{!x}} {{ n }}";
    await resultOf(openSender({ url: `${url}/{{!n}}/{{x}}?{y}`, method: "POST", body }));
    assert.equal(requests[0]!.line, "POST /%7B%7Bn%7D%7D/%7B%7Bx%7D%7D?{y} HTTP/1.1");
    assert.equal(requests[0]!.body, "{{uuid}} {{!n}} {{name}} {{!x}} {{ n }}");
  });

  it("are refused in the host", () => {
    for (const spec of [{ url: "http://a{{n}}.test/" }, { url: "http://a.test/", headers: { Host: "{{uuid}}" } }])
      assert.throws(() => requestSchema.parse(spec), /leave placeholders out of the host/);
  });

  it("are the same in a shadow's copy", async () => {
    const { url, requests } = await serve();
    const endpoints = { a: { url: `${url}/{{uuid}}/{{n}}` } };
    const [part] = partsOf("l", loadSchema.parse({ rate: "1/s", endpoints, shadow: { to: url, of: ["a"] } }));
    for (const spec of [part!.spec, part!.copy!]) await resultOf(openSender(spec, { seed: "s" }));
    assert.match(requests[0]!.line, /^GET \/[\da-f-]{36}\/0 /);
    assert.equal(requests[1]!.line, requests[0]!.line);
  });

  for (const [spec, warning] of [
    [{ headers: { "Idempotency-Key": "a" } }, /^load l\/a sends the same Idempotency-Key every time/],
    [{ headers: { "X-Idempotency-Key": "{{n}}" } }, /values of earlier runs/],
    [{ body: "{{ uuid }}" }, /sends \{\{ uuid \}\} literally in its body; only/],
    [{ url: "http://a.test/${uuid}" }, /literally in its URL/],
    [{ headers: { authorization: "Bearer ${env:TOKEN}" } }, /under credentials/],
    [{ headers: { "Idempotency-Key": "{{uuid}}" }, body: '{"a":{"b":{{n}}},"c":"{{!n}}"}' }, /^$/],
  ] as const) {
    it(`get ${warning.test("") ? "no" : "a"} warning for ${JSON.stringify(spec)}`, () => {
      const l = loadSchema.parse({ rate: "1/s", endpoints: { a: { url: "http://a.test", method: "POST", ...spec } } });
      assert.match(loadWarnings({ load: { l } }).join(), warning);
    });
  }
});

describe("checks on responses", () => {
  const health = '{"status":"DEGRADED","db":{"status":"UP"},"all":[{"a.b":1}],"none":null,"token":"abc"}';
  for (const [json, result] of [
    [{ "db.status": "UP", "all.0.a\\.b": 1, "$.all[0].a\\.b": 1, "all.length": 1, none: null }, undefined],
    [{ status: "UP" }, 'status is "DEGRADED", which is not the expected text'],
    [{ "db.lag": null }, "db.lag is missing, expected null"],
    [{ "all.length": "1" }, "all.length is 1, which is not the expected text"],
    [{ token: "x" }, "token is ***, which is not the expected text"],
  ] as const) {
    it(`compare the JSON fields ${JSON.stringify(json)}`, async () =>
      assert.equal(await checked({ json }, health), result ? `wrong answer: the JSON field ${result}` : "ok"));
  }

  it("quote a page that is not JSON", async () =>
    assert.equal(
      await checked({ json: { a: 1 } }, "<h1>Log in</h1>"),
      "wrong answer: the body is not JSON; it was “Log in”",
    ));

  it("compare headers by whole items", async () => {
    const sent = { "Content-Type": "application/json; charset=utf-8", State: "unhealthy" };
    assert.equal(await checked({ headers: { "content-TYPE": "application/json", stale: null } }, "", sent), "ok");
    assert.match(await checked({ headers: { state: "healthy" } }, "", sent), /state doesn't have the expected value$/);
    assert.match(
      await checked({ headers: { "content-type": "text/html" } }, "", sent),
      /is "application.*, expected "text/,
    );
    assert.match(await checked({ headers: { state: null } }, "", sent), /expected none/);
    assert.match(await checked({ headers: { zone: "a" } }, "", sent), /zone is missing/);
  });

  for (const [encoding, compress] of [
    ["gzip", gzipSync],
    ["deflate", deflateSync],
    ["Deflate", deflateRawSync],
    ["br", brotliCompressSync],
    ["zstd", zstdCompressSync],
    ["gzip, br", (text: string) => brotliCompressSync(gzipSync(text))],
  ] as const) {
    it(`read up to 1 MiB of a body in ${encoding}`, async () => {
      const of = (body: Buffer) => checked({ bodyMatches: "^(?![^]*error)" }, body, { "content-encoding": encoding });
      assert.equal(await of(compress("fine")), "ok");
      assert.match(await of(compress("an error")), /^wrong answer: .*“an error”/);
      assert.match(await of(compress("x".repeat(2e6))), /^unknown: the body is larger than 1 MiB/);
      assert.match(await of(Buffer.from("not compressed")), /^wrong answer: the body is not valid/);
    });
  }

  it("never pass a body that they can't decompress", async () =>
    assert.match(await checked({ body: "x" }, "x", { "content-encoding": "lz4" }), /^unknown: .*compressed/));

  it("name their limits", async () => {
    assert.match(await checked({ body: "end" }, `${"x".repeat(2e6)}end`), /the first MiB/);
    assert.equal(await checked({}, "", { policy: "a".repeat(18_000) }), "ok");
    assert.match(await checked({}, "", { policy: "a".repeat(70_000) }), /headers exceed 64 KiB/);
  });

  it("quote the server's error, without any part of a secret", async () => {
    assert.equal(
      await checked({}, '{"why":"no db",\n"token":"abc"}', {}, 503),
      '5xx: 503 “{"why":"no db", "token":"***"}”',
    );
    assert.match(await checked({}, `${"a ".repeat(94)}open sesame 1234`, {}, 500), /a \*\*\*”$/);
    assert.match(await checked({}, "", { location: "/login?ticket=1" }, 302), /302 to \/login; redirects are not/);
  });
});

describe("a request whose reused connection is closed", () => {
  async function second(method: string, { afterMs = 0, begun = "", times = 1 } = {}) {
    let nowMs = 0;
    const { url, requests }: TestServer = await serve(({ socket }, response) => {
      if (requests.length === 1 || requests.length > 1 + times) return void response.end();
      nowMs += afterMs;
      socket.end(begun);
    });
    const sender = openSender({ url, method, connection: "keep-alive" }, { clock: { ...realClock, now: () => nowMs } });
    await resultOf(sender);
    return [(await resultOf(sender)).split(":")[0], requests.length - 1];
  }

  it("is resent", async () => assert.deepEqual(await second("GET"), ["resent, ok", 2]));
  it("is resent only once", async () => assert.deepEqual(await second("GET", { times: 9 }), ["resent, reset", 2]));
  it("fails if it writes", async () => assert.deepEqual(await second("DELETE"), ["reset", 1]));
  it("fails if the response had begun", async () =>
    assert.deepEqual(await second("GET", { begun: "HT" }), ["reset", 1]));
  it("fails if the server had been working on it", async () =>
    assert.deepEqual(await second("GET", { afterMs: 300 }), ["reset", 1]));
});

describe("a request with a login", () => {
  it("carries the current token, and isn't sent without one", async () => {
    const { url, requests } = await serve();
    const logins = [{ authorization: "one" }, undefined, { authorization: "{{n}}" }];
    const sender = openSender({ url, headers: { Authorization: "own" } }, withLogin({ headers: () => logins.shift() }));
    for (const result of ["ok", "unknown: no valid login", "ok"]) assert.equal(await resultOf(sender), result);
    assert.deepEqual(
      requests.map(({ headers }) => headers.authorization),
      ["one", "{{n}}"],
    );
  });

  it("is unknown if its token ran out on the way", async () => {
    const { url } = await serve((_, response) => void response.writeHead(401).end());
    const login = withLogin({ answered: (status) => status !== 401 });
    assert.equal(await resultOf(openSender({ url }, login)), "unknown: no valid login");
    assert.equal(await resultOf(openSender({ url, expect: { status: 401 } }, login)), "ok");
  });

  it("is signed after its placeholders are filled in, and not sent if cancelled meanwhile", async () => {
    const { url, requests } = await serve();
    const login = withLogin({ sign: async ({ path, body }) => ({ signed: `${path} ${String(body)}` }) });
    const sender = openSender({ url: `${url}/{{n}}`, method: "PUT", body: "{{n}}" }, login);
    sender.send(() => assert.fail())();
    await resultOf(sender);
    assert.deepEqual(
      requests.map(({ headers }) => headers["signed"]),
      ["/1 1"],
    );
  });

  it("can't test for an echoed secret", async () => {
    const { url } = await serve((_, response) => void response.setHeader("echo", "hunter2").end('{"a":"hunter2"}'));
    const login = withLogin({ redact: (text) => text.replaceAll("hunter2", "***") });
    for (const expect of [{ body: "hunt" }, { json: { a: "hunter2" } }, { headers: { echo: "hunter2" } }])
      assert.match(await resultOf(openSender({ url, expect }, login)), /^wrong answer/);
  });
});
