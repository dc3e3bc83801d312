import assert from "node:assert/strict";
import { programsOf } from "../../../../cli/trust/programs.ts";
import { secretsSentBy } from "../../../../cli/trust/secrets-sent.ts";
import { createMask, realClock, Refused } from "../../../../runner/core/index.ts";
import { readEnvironment } from "../../../../runner/environment/index.ts";
import { drillFingerprint } from "../../../../runner/planning/index.ts";
import { connect, unverifiedLinks } from "../../../../runner/platform/index.ts";
import { eventually } from "../../../eventually.ts";
import { afterTest, put, tempFolder } from "../../../scratch.ts";
import { sampleScenario } from "../../sample-scenario.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { startServer } from "../http/server.ts";

const url = "https://api.test/pay";
const jwt = (exp: number): string => `e30.${Buffer.from(JSON.stringify({ exp })).toString("base64url")}.signature`;

async function open(settings: object, { host = "api.test", folder = tempFolder(), more = {}, clock = realClock } = {}) {
  const file = put(folder, "env.json", JSON.stringify({ name: "staging", credentials: { [host]: settings }, ...more }));
  const sources = { mask: createMask(), variables: { PATH: process.env["PATH"] } };
  const environment = await readEnvironment(file, sources);
  const world = connect(environment, { ...sources, version: "1", clock });
  afterTest(() => world.close());
  return { file, environment, world, credentials: await world.credentials() };
}

async function loggedIn(...args: Parameters<typeof open>) {
  const { credentials, world } = await open(...args);
  const login = credentials.for({ url });
  await login.ready();
  return { login, mask: world.mask, header: () => login.headers()?.["authorization"] };
}

describe("a host's credentials", () => {
  it("go to no other scheme, port or host, and Prometheus' token to no drill", async () => {
    const prometheus = { url: "https://metrics.test", token: "canary-metrics" };
    const { credentials } = await open({ token: "canary-token" }, { more: { prometheus } });
    for (const other of [
      "http://api.test",
      "http://api.test:443",
      "https://api.test:8443",
      "https://api.test.other.test",
      prometheus.url,
    ])
      assert.deepEqual(credentials.for({ url: other }).headers(), {}, other);
  });

  it("are refused to a request that could take them elsewhere", async () => {
    const { credentials } = await open({ token: "canary-token", proxies: ["192.0.2.*:4140"] });
    const names = ["Host", "X-Forwarded-Host", "x_forwarded_host", "l5d-dtab", "Content-Length", "Transfer-Encoding"];
    for (const request of [
      { proxy: "other.test:4140" },
      { proxy: "192.0.2.other.test:4140" },
      { serverName: "other.test" },
      { method: "TRACE" },
      { headers: { "X-HTTP-Method-Override": "trace" } },
      ...names.map((name) => ({ headers: { [name]: "other.test" } })),
    ])
      assert.throws(() => credentials.for({ url, ...request }), Refused, JSON.stringify(request));
    const direct = await open({ token: "canary-token" });
    assert.throws(() => direct.credentials.for({ url, via: "node-local" }), Refused);
    await credentials.for({ url, proxy: "192.0.2.7:4140", headers: { Host: "API.test" } }).ready();
  });

  it("are hidden in an echo, but a tenant's name is not", async () => {
    const headers = { "X-Scope-OrgID": "staging", "X-Auth": "Key canary-key" };
    const { login, mask } = await loggedIn({ headers, username: "me", password: "short" });
    const echo = `staging canary-key ${btoa("me:short")}`;
    assert.deepEqual([login.redact(echo), mask.text(echo)], ["staging *** ***", "staging *** ***"]);
  });

  it("need trust again for another host, and https in a protected environment", async () => {
    const folder = tempFolder();
    for (const settings of [
      { tokenFile: "token" },
      { tokenCommand: ["login"] },
      { sigv4: { service: "aps", region: "eu-west-1" } },
    ]) {
      const trusted = async (host: string) => {
        const chosen = await open(settings, { host, folder });
        return [...(await programsOf(chosen.environment)), ...(await secretsSentBy(chosen))].map(({ is }) => is);
      };
      assert.notDeepEqual(await trusted("api.test"), await trusted("other.test"));
    }
    const { world } = await open({ token: "canary-token" }, { host: "http://api.test" });
    assert.match((await unverifiedLinks(world, {}))[0]!.says, /http:\/\/api.test, without TLS/);
  });

  it("keep a referenced form field secret and out of approvals, and a literal one in them", async () => {
    const folder = tempFolder();
    const hashWith = async (password: string, audience: string) => {
      put(folder, "password", password);
      const params = { audience, token_format: "jwt", password: "${file:password}" };
      const { environment, world } = await open({ oauth2: { tokenUrl: url, clientId: "me", params } }, { folder });
      assert.equal(world.mask.text(`${password} ${audience}`), `\${file:password} ${audience}`);
      return drillFingerprint(sampleScenario(), environment);
    };
    const hash = await hashWith("canary-one", "payments");
    assert.equal(await hashWith("canary-two", "payments"), hash);
    assert.notEqual(await hashWith("canary-one", "ledger"), hash);
  });

  it("are checked when the file is read, without quoting a secret", async () => {
    for (const [settings, says, host] of [
      [{ token: "canary-a", tokenFile: "b" }, "only one of token and tokenFile"],
      [{ token: "Bearer canary" }, "the token alone"],
      [{ password: "canary-a" }, "both username and password"],
      [{ headers: { "x-a": "canary\r\nx-b: 1" } }, "one line"],
      [{ headers: { authorization: "Bearer ${env:TOKEN}" } }, "the whole value"],
      [{ tokenCommand: "./login.sh" }, "a list"],
      [{ headers: { "x-a": "canary-a" } }, "name one host", "api.test/v1"],
    ] as const)
      await assert.rejects(
        open(settings, { host }),
        ({ message }: Error) => message.includes(says) && !message.includes("canary"),
      );
  });
});

describe("a token", () => {
  it("follows its file", async () => {
    const folder = tempFolder();
    put(folder, "token", "canary-first\n");
    const { header, mask } = await loggedIn({ tokenFile: "token" }, { folder });
    assert.equal(header(), "Bearer canary-first");
    put(folder, "token", "canary-second");
    await eventually("the new token", () => header() === "Bearer canary-second");
    assert.equal(mask.text("canary-first canary-second"), "*** ***");
  });

  for (const [by, script, settings] of [
    ["tokenLifetime", () => "echo canary-$$", { tokenLifetime: "3s" }],
    ["expires_in", () => `printf '{"access_token": "canary-%s",\n"expires_in": "3"}' $$`, {}],
    ["exp", (wallMs: number) => `echo ${jwt(wallMs / 1_000 + 3)}$$`, {}],
  ] as const)
    it(`from a command is renewed by ${by}`, async () => {
      const folder = tempFolder();
      const clock = simulatedClock();
      put(folder, "login.sh", `echo progress >&2; ${script(clock.wall())}`);
      const { header } = await loggedIn({ tokenCommand: ["sh", "login.sh"], ...settings }, { folder, clock });
      const first = header();
      await clock.advance(1_000);
      await eventually("a new token", () => ![first, undefined].includes(header()));
    });

  it("that can't be had is inconclusive, with the reason", async () => {
    for (const [settings, message] of [
      [{ token: jwt(1_000) }, /expired at 1970-01-01T00:16:40Z; check credentials.*\.token /],
      [{ tokenFile: "missing" }, /missing .*tokenFile/],
      [{ tokenCommand: ["./missing"] }, /there is no program/],
      [{ tokenCommand: ["true"] }, /gave no token/],
      [{ tokenCommand: ["sh", "-c", "echo canary; echo locked out >&2; exit 3"] }, /exited with 3(?! \()/],
    ] as const)
      await assert.rejects(loggedIn(settings), { message, exitCode: 4 });
  });

  it("comes from an issuer that wants the secret in the body, but not through a redirect", async () => {
    const issuer = await startServer((request, response) => {
      if (request.url === "/moved") response.writeHead(307, { location: "/token" }).end();
      else if (request.headers.authorization) response.writeHead(401).end('{"error":"not canary&secret"}');
      else response.end('{"access_token":"canary-token"}');
    });
    afterTest(() => issuer.close());
    const oauth2 = {
      tokenUrl: `${issuer.url}/token`,
      clientId: "me",
      clientSecret: "canary&secret",
      scopes: ["a", "b"],
    };
    assert.equal((await loggedIn({ oauth2 })).header(), "Bearer canary-token");
    assert.equal(
      issuer.requests[1]!.body,
      "grant_type=client_credentials&scope=a+b&client_id=me&client_secret=canary%26secret",
    );
    await assert.rejects(
      loggedIn({ oauth2: { ...oauth2, clientAuth: "basic" }, quoteResponses: true }),
      /answered 401 \(not \*\*\*\)/,
    );
    await assert.rejects(loggedIn({ oauth2: { ...oauth2, tokenUrl: `${issuer.url}/moved` } }), /answered 307/);
  });
});
