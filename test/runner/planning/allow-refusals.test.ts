import assert from "node:assert/strict";
import { parse } from "yaml";
import { loadKinds } from "../../../runner/kinds/index.ts";
import { allowRefusals } from "../../../runner/planning/logins.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { sampleEnvironment } from "../sample-platform.ts";

describe("a login without allow", () => {
  const login = { token: "a-long-enough-token" };
  const http = (url: string, more = {}) => ({ kind: "http", url, method: "GET", rate: 1, ...more });
  async function refusals(probes: object, settings: object): Promise<string[]> {
    const environment = sampleEnvironment({ credentials: { "shop.example.com": settings } });
    return allowRefusals({ probes: probes as Scenario["probes"] }, await loadKinds(), environment);
  }

  for (const [what, probes, allow] of [
    [
      "requests",
      {
        health: http("https://shop.example.com/health?deep=1"),
        pay: http("https://shop.example.com/orders/{{uuid}}", { method: "PUT" }),
      },
      ["GET /health", "PUT /orders/*"],
    ],
    ["a request that may stand for another", { one: http("https://shop.example.com/a?_method=DELETE") }, ["* /**"]],
    [
      "a probe that lists no requests",
      { port: { kind: "tcp", address: "shop.example.com:443", tls: true, send: "x", expect: "y" } },
      ["* /**"],
    ],
  ] as const)
    it(`is refused for ${what}, with a line that allows the drill`, async () => {
      const [refusal = "", ...others] = await refusals(probes, login);
      const line = parse(refusal.slice(refusal.lastIndexOf("allow: ["))) as object;
      assert.deepEqual([line, others], [{ allow }, []]);
      assert.deepEqual(await refusals(probes, { ...login, ...line }), []);
    });

  it("doesn't refuse a drill that asks other hosts, and a CA alone is no login", async () => {
    assert.deepEqual(await refusals({ one: http("https://other.example.com/") }, login), []);
    assert.deepEqual(await refusals({ one: http("https://shop.example.com/") }, { tls: { ca: "/ca.pem" } }), []);
  });
});
