import assert from "node:assert/strict";
import type { RequestListener } from "node:http";
import { messageOf } from "../../../../runner/core/index.ts";
import { requestSchema } from "../../../../scenarios/traffic.ts";
import { afterTest } from "../../../scratch.ts";
import { resultOf } from "../http/sending.ts";
import { startServer } from "../http/server.ts";
import { worldOf } from "../worlds.ts";

const data = "XX00TEST";
const json = (status: number, body: object): RequestListener => {
  return (_, response) => response.writeHead(status).end(JSON.stringify(body));
};
const header = (status: number, name: string): RequestListener => {
  return (_, response) => response.writeHead(status, { [name]: `/${data}` }).end();
};

/** Requires that the text has the server's data only if the environment allows it. @returns the text without */
async function saidOf(
  answer: RequestListener,
  ask: (world: ReturnType<typeof worldOf>, url: string) => Promise<string>,
  login: (url: string) => object = () => ({ token: "a-token" }),
): Promise<string> {
  const { url, close } = await startServer(answer);
  afterTest(close);
  const traffic = { hosts: ["127.0.0.1"], maxRate: "9/s", maxRequests: 9 };
  const said = async (more: object): Promise<string> => {
    const world = worldOf({ traffic, prometheus: { url }, credentials: { [url]: { ...login(url), ...more } } });
    afterTest(() => world.close());
    return ask(world, url).catch(messageOf);
  };
  assert.match(await said({ quoteResponses: true }), new RegExp(data));
  const text = await said({});
  assert.doesNotMatch(text, new RegExp(data));
  return text.replaceAll("[hidden, see quoteResponses]", "…");
}

const send =
  (spec: object = {}): Parameters<typeof saidOf>[1] =>
  async (world, url) => {
    const sender = (await world.http()).sender(requestSchema.parse({ url, ...spec }));
    afterTest(() => sender.close());
    await sender.ready!();
    return resultOf(sender);
  };

describe("the response to a request with a login", () => {
  const account = json(200, { iban: data });
  const failures: [RequestListener, expect: object, RegExp][] = [
    [account, { body: "booked" }, /the body does not contain expect.body; it was “…”$/],
    [account, { bodyMatches: "booked" }, /the body does not match expect.bodyMatches; it was “…”$/],
    [account, { json: { iban: "none" } }, /the JSON field iban is …, which is not the expected text$/],
    [(_, response) => response.end(data), { json: { a: 1 } }, /the body is not JSON; it was “…”$/],
    [header(200, "server"), { headers: { server: "a" } }, /the header server is …, expected "a"$/],
    [json(503, { data }), {}, /^5xx: 503 “…”$/],
    [json(404, { data }), {}, /404 “…”; check path and method$/],
    [header(401, "www-authenticate"), {}, /401 “…”; check this host's credentials/],
    [header(302, "location"), {}, /302 to …; redirects are not followed/],
    [({ socket }) => socket.end(`${data}\r\n`), {}, /not valid HTTP\/1.1: “…”$/],
  ];
  for (const [answer, expect, says] of failures)
    it(`is left out of ${says.source}`, async () => assert.match(await saidOf(answer, send({ expect })), says));

  it("is left out if the drill brings its own login, in a header, the query or the body", async () => {
    for (const [query, spec] of [
      ["", { headers: { Cookie: "session=1" } }],
      ["", { headers: { "X-Auth": "1" } }],
      ["?api_key=1", {}],
      ["", { method: "POST", body: '{ "user": "ada", "password": "1" }' }],
      ["", { method: "POST", body: "user=ada&password=1" }],
    ] as const) {
      const ask: ReturnType<typeof send> = (world, url) => send(spec)(world, url + query);
      assert.equal(await saidOf(json(500, { data }), ask, () => ({})), "5xx: 500 “…”");
    }
  });

  it("is told from that to a request without one", async () => {
    const { url, close } = await startServer(json(500, { data }));
    const world = worldOf({ traffic: { hosts: ["127.0.0.1"], maxRate: "9/s", maxRequests: 9 } });
    afterTest(() => (close(), world.close()));
    const spec = { method: "POST", headers: { "Idempotency-Key": "1" }, body: '{ "author": "a token of thanks" }' };
    assert.match(await send(spec)(world, `${url}?page=2`), new RegExp(data));
  });

  it("is left out of a token issuer's error, apart from a standard code", async () => {
    const login = (url: string) => ({ oauth2: { tokenUrl: url, clientId: "me", clientSecret: "a-secret" } });
    const described = json(400, { error: "invalid_scope", error_description: data });
    assert.match(await saidOf(described, send(), login), /answered 400 \(invalid_scope: …\); check/);
    assert.match(await saidOf(json(400, { error: data }), send(), login), /answered 400 \(…\); check/);
  });

  it("is left out of what Prometheus says, apart from its numbers", async () => {
    const signal = AbortSignal.timeout(60_000);
    const result = [{ metric: { customer: data }, value: [0, "7"] }];
    const rules = [{ type: "alerting", name: "A", query: "up", health: "err", lastError: data }];
    for (const [answer, says] of [
      [json(403, { data }), /answers 403 \(…\)/],
      [header(302, "location"), /redirects to … \(HTTP 302\)/],
      [json(400, { status: "error", errorType: "bad_data", error: data }), /refuses up: …$/],
      [json(503, { status: "error", errorType: "timeout", error: data }), /^timeout: …$/],
      [
        json(200, { status: "success", warnings: [data], data: { resultType: "vector", result } }),
        /"labels":"series 1","value":7.*"partial":"…"/,
      ],
    ] as const)
      assert.match(
        await saidOf(answer, async (world) => JSON.stringify(await (await world.prometheus()).query("up", signal))),
        says,
      );
    for (const body of [{ data: { groups: [{ interval: 1, rules }] } }, { data: {}, warnings: [data] }])
      await saidOf(
        json(200, body),
        async (world) => (await (await world.prometheus()).alertRules("A", signal))[0]!.error,
      );
  });
});
