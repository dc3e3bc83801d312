import assert from "node:assert/strict";
import { realClock } from "../../../../runner/core/index.ts";
import httpWrites from "../../../../runner/probes/data/http-writes/http-writes.ts";
import { afterTest } from "../../../scratch.ts";
import { worldFor } from "../../../world.ts";
import { PaymentsApi } from "./payments-api.ts";
import { openWriting } from "./writing.ts";

async function start(path: string, { read = {}, write = {}, retries = 0, login = {} } = {}) {
  const api = await PaymentsApi.start();
  const world = worldFor({
    traffic: { hosts: ["127.0.0.1"], maxRate: "5000/s", maxRequests: 1e6 },
    credentials: { [api.url]: { username: "drills", password: "a-long-password", ...login } },
  });
  afterTest(() => world.close());
  const settings = {
    write: { url: `${api.url}/payments`, headers: { key: "{{id}} {{n}}" }, body: '{"ref":"{{uuid}}"}', ...write },
    read: { url: api.url + path, ...read },
    rate: "1000/s",
    maxLag: "20ms",
    retries,
  };
  const probe = await openWriting(httpWrites, settings, world, realClock);
  afterTest(probe.close);
  await probe.write(3);
  return { api, probe };
}

describe("http-writes, against a real server", () => {
  const ways = [
    ["/payments/{{uuid}}", {}, false],
    ["/status/{{id}}", {}, false],
    ["/wrapped/{{uuid}}", {}, false],
    ["/payments/{{id}}", { write: { id: "payment.id" } }, false],
    ["/payments/{{id}}", { write: { id: { header: "Location" } } }, false],
    ["/search/{{id}}", { write: { id: "payment.id" } }, false],
    ["/search/{{uuid}}", {}, true],
    ["/echo/{{uuid}}", { read: { items: "data" } }, true],
    ["/echo/{{uuid}}", { read: { count: "total" } }, true],
    ["/payments", {}, true],
    ["/linked", {}, true],
    ["/paged", { read: { items: "data", next: "next" } }, true],
    ["/paged", { read: { items: "data", next: "cursor", cursor: "from" } }, true],
  ] as const;
  for (const [path, keys, seesDuplicates] of ways)
    it(`names the lost payments by ${path} ${JSON.stringify(keys)}, and ${seesDuplicates ? "the doubled one" : "admits that it sees no duplicates"}`, async () => {
      const { api, probe } = await start(path, keys);
      await probe.selfTest();
      await probe.write(12);
      api.failOver(4);
      await probe.write(12);
      api.rows.push({ ...api.rows[1]!, id: 99 });
      const { lost, doubled, countsCopies, error } = await probe.finish();
      assert.deepEqual([lost, lost.length, error], [api.lost(), 4, undefined]);
      assert.deepEqual([countsCopies, doubled], [seesDuplicates, seesDuplicates ? api.doubled() : []]);
      assert.ok(api.requests.every(({ headers }) => headers.authorization?.startsWith("Basic ")));
    });

  const mistakes = [
    ["/typo/{{uuid}}", {}, /was acknowledged, but was not found within maxLag \(20ms\); check read.url/],
    ["/anything/{{uuid}}", {}, /was never written, but was found/],
    ["/echo/{{uuid}}", {}, /was never written, but was found.*give read.items or read.count/],
    ["/newest?ref={{uuid}}", {}, /its filter has no effect/],
    ["/typo", {}, /a read failed: 404/],
    ["/paged", {}, /not a JSON list; give the list's path as read.items/],
    ["/payments/{{id}}", { write: { id: "id" } }, /had no usable id; check write.id/],
    ["/status/{{id}}", { write: { id: "payment.id" } }, /that the response contains the write's {{uuid}}/],
  ] as const;
  for (const [path, keys, message] of mistakes)
    it(`fails its self-test with ${path} ${JSON.stringify(keys)}`, async () => {
      await assert.rejects((await start(path, keys)).probe.selfTest(), message);
    });

  for (const honoursKeys of [true, false])
    it(`retries with the same key, on an API that ${honoursKeys ? "honours" : "ignores"} it`, async () => {
      const { api, probe } = await start("/payments", { retries: 2 });
      Object.assign(api, { honoursKeys, failAfterBooking: 1 });
      assert.equal(await probe.send(), "5xx");
      assert.deepEqual((await probe.finish()).doubled, honoursKeys ? [] : [api.rows[3]!.ref]);
      for (const { headers } of api.requests.slice(3, 5)) assert.equal(headers["key"], `${api.rows[3]!.ref} 4`);
    });

  it("calls a write refused only if it can't have been applied", async () => {
    const { api, probe } = await start("/payments");
    for (const status of [400, 429, 303, 408, 409, 500, 503]) {
      api.intercept = () => [status];
      await probe.send();
    }
    assert.equal((await probe.close()).outcomes, "aaarruuuuu");
  });

  it("follows no link to a page that its login is not allowed for", async () => {
    const { api, probe } = await start("/payments", { login: { allow: ["* /payments"] } });
    api.intercept = ({ method }) => (method === "GET" ? [200, [], { link: '</XX00TEST>; rel="next"' }] : undefined);
    const { error = "" } = await probe.finish();
    assert.match(error, /a read failed: the login for .* is not allowed for this GET request/);
    assert.doesNotMatch(error + api.requests.map(({ url }) => url).join(), /XX00TEST/);
  });

  it("reads by a server's id of 64 bits", async () => {
    const { api, probe } = await start("/payments/{{id}}", { write: { id: "payment.id" } });
    api.intercept = () => [201, '{"payment":{"id":9007199254740993}}'];
    await probe.send();
    api.intercept = () => undefined;
    await probe.finish();
    assert.ok(api.requests.some(({ url }) => url === "/payments/9007199254740993"));
  });

  it("takes no item for a duplicate that only slid to the next page", async () => {
    const { api, probe } = await start("/linked");
    await probe.write(12);
    api.intercept = ({ url }) =>
      void (url!.endsWith("from=10") && api.rows.unshift({ id: -api.rows.length, ref: "other" }));
    const { lost, doubled, error } = await probe.finish();
    assert.deepEqual([lost, doubled, error], [[], [], undefined]);
  });

  const doubts: [string, string, (api: PaymentsApi) => unknown, RegExp][] = [
    ["a list has only the newest", "/newest", () => {}, /exactly 10 items/],
    [
      "a list has only the oldest",
      "/payments",
      (api) => (api.replica = [...api.rows]),
      /either it is lost, or the reader is behind/,
    ],
    [
      "one read keeps failing",
      "/payments/{{id}}",
      (api) => (api.intercept = ({ url }) => (url!.endsWith("02") ? [500] : undefined)),
      /a read failed: 500/,
    ],
    [
      "a cache answers",
      "/payments",
      (api) => (api.intercept = ({ method }) => (method === "GET" ? [200, api.rows, { age: "5" }] : undefined)),
      /a cache answered/,
    ],
    [
      "a maintenance page answers",
      "/status/{{id}}",
      (api) => (api.intercept = () => [200, "back soon"]),
      /never written/,
    ],
  ];
  for (const [when, path, change, message] of doubts)
    it(`gives no result if ${when}`, async () => {
      const { api, probe } = await start(path);
      await probe.selfTest();
      change(api);
      await probe.write(12);
      const { lost, error = "", copies } = await probe.finish();
      assert.match(error, message);
      assert.deepEqual([lost, copies[1]], [[], -1]);
    });
});
