import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { startServer } from "../runner/platform/http/server.ts";
import { afterTest, put, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { startSmallService } from "./small-service.ts";

/** An API with tokens of 4 s, which echoes them. @param trouble what goes wrong at the fault */
async function startApi(trouble: "401s meanwhile" | "401s for good" | "issuer down" | "wrong secret") {
  const service = await startSmallService();
  const tokens = new Map([["canary-fixed-1", Infinity]]);
  const seen = { expired: 0, wasHit: false };
  const api = await startServer(({ url, headers: { authorization = "" } }, response) => {
    seen.wasHit ||= service.isDown();
    if (url === "/token") {
      if (trouble === "wrong secret") return void response.writeHead(401).end('{"error":"invalid_client"}');
      if (trouble === "issuer down" && seen.wasHit) return void response.writeHead(503).end();
      const token = `canary-${randomUUID()}`;
      tokens.set(token, Date.now() + 4_000);
      return void response.end(JSON.stringify({ access_token: token, expires_in: 4 }));
    }
    const isValid = Date.now() < (tokens.get(authorization.replace("Bearer ", "")) ?? 0);
    if (!isValid) seen.expired += 1;
    const rejects = trouble === "401s meanwhile" ? service.isDown() : trouble === "401s for good" && seen.wasHit;
    response.writeHead(isValid && !rejects ? 200 : 401).end(`you sent ${authorization}`);
  });
  afterTest(() => (service.close(), api.close()));
  const oauth2 = { tokenUrl: `${api.url}/token`, clientId: "drills", clientSecret: "canary-secret" };

  async function run(
    code: number,
    { login = { oauth2 }, probe = {}, more = {} }: Partial<Record<string, object>> = {},
  ): Promise<string> {
    service.environment({
      credentials: { [api.url]: Object.keys(login).length > 0 ? { allow: ["* /**"], ...login } : {} },
      machines: [{ name: "m1", tags: { drills: "allowed" } }],
      optIn: { tags: { drills: "allowed" } },
      reach: { local: {} },
      observers: { node: process.execPath },
    });
    const drill = {
      ...(JSON.parse(textAt(service.folder, "short.json")) as object),
      probes: { api: { kind: "http", url: api.url, rate: "20/s", ...probe } },
      faults: [{ id: "away", kind: "command", run: "down", for: "5s" }],
      slos: [{ name: "it stays up", probe: "api", longestOutage: "500ms" }],
      recovery: { timeout: "8s", stableFor: "500ms" },
      ...more,
    };
    put(service.folder, "drill.json", JSON.stringify(drill));
    const { stdout, stderr } = await service.expect(
      code,
      "run",
      "drill.json",
      "--env",
      "env.json",
      "--yes",
      "--no-watchdog",
    );
    assert.doesNotMatch(stdout + stderr, /canary/);
    return stdout + stderr;
  }
  function report(): JudgedRun {
    const folder = join(service.folder, "runs", service.runs()[0]!);
    for (const file of readdirSync(folder)) assert.ok(!textAt(folder, file).includes("canary"), file);
    return JSON.parse(textAt(folder, "report.json")) as JudgedRun;
  }
  return { url: api.url, requests: api.requests, seen, run, report };
}

describe("a drill of an API behind a login", () => {
  const observer = { machines: {} };

  it("is broken by 401s during the fault, while probe, observer and load keep getting new tokens", async () => {
    const { url, run, report, seen } = await startApi("401s meanwhile");
    const load = { users: { rate: "10/s", endpoints: { home: { url } } } };
    await run(1, { probe: { observers: ["here", observer] }, more: { load } });
    assert.match(verdictText(report().verdict), /Cause: .*401/);
    assert.equal(seen.expired, 0);
  });

  for (const [when, trouble, options, says] of [
    [
      "a fixed token expires",
      "401s for good",
      { login: { token: "canary-fixed-1" } },
      /401 until the end[^]*Next: check credentials.*token/,
    ],
    [
      "the drill's own token expires",
      "401s for good",
      { login: {}, probe: { headers: { Authorization: "Bearer canary-fixed-1" } } },
      /the drill's Authorization header/,
    ],
    [
      "an observer gets no new token",
      "issuer down",
      { probe: { observers: [observer] } },
      /answered 503[^]*Next: check credentials.*oauth2/,
    ],
  ] as const)
    it(`is inconclusive if ${when}`, async () => {
      const { run, report } = await startApi(trouble);
      await run(4, options);
      const { verdict, slos } = report();
      assert.match(verdictText(verdict), says);
      assert.equal(slos[0]!.verdict, "inconclusive");
    });

  it("doesn't start with a wrong secret, or with a request that could leak the token", async () => {
    const { run, requests } = await startApi("wrong secret");
    assert.match(await run(4), /can't log in.*invalid_client/);
    assert.match(await run(3, { probe: { headers: { Host: "other.test" } } }), /probe api: .*its own Host header/);
    assert.ok(requests.every(({ line }) => line.startsWith("POST /token")));
  });
});
