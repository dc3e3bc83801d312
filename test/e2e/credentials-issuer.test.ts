import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { startServer } from "../runner/platform/http/server.ts";
import { afterTest, put, textAt } from "../scratch.ts";
import { startSmallService } from "./small-service.ts";

const clientSecret = "canary+secret/with=signs";
const password = "canary-password";

/** node-oauth's server, which doesn't URL-decode basic credentials. Its store reuses a token until that expires. */
async function startIssuer() {
  const OAuth2Server = createRequire(import.meta.url)("@node-oauth/oauth2-server");
  const seen = { tokens: 0, wrongPasswords: 0 };
  let current: { accessToken: string; accessTokenExpiresAt: Date } | undefined;
  const model = {
    getClient: async (id: string, secret?: string) =>
      secret === (id === "public" ? undefined : clientSecret) && { id, grants: ["password"] },
    getUser: async (name: string, given: string) => (given === password ? { name } : void (seen.wrongPasswords += 1)),
    generateAccessToken: async () => `canary-token-${seen.tokens}`,
    getAccessToken: async (token: string) => token === current?.accessToken && current,
    async saveToken(token: NonNullable<typeof current>, client: object, user: object) {
      if (current && current.accessTokenExpiresAt > new Date()) return current;
      seen.tokens += 1;
      current = Object.assign(token, { client, user });
      return current;
    },
  };
  const oauth = new OAuth2Server({ model, accessTokenLifetime: 5, requireClientAuthentication: { password: false } });
  const server = await startServer(({ method, url, headers }, response) => {
    const body = Object.fromEntries(new URLSearchParams(server.requests.at(-1)!.body));
    // Like many issuers, it takes no secret in the body.
    if ("client_secret" in body) return void response.writeHead(401).end('{"error":"invalid_client"}');
    const [asked, answer] = [
      new OAuth2Server.Request({ method, headers, body, query: {} }),
      new OAuth2Server.Response(),
    ];
    (url === "/token" ? oauth.token(asked, answer) : oauth.authenticate(asked, answer)).then(
      () => response.end(JSON.stringify(answer.body)),
      ({ code, name }: { code: number; name: string }) => response.writeHead(code).end(JSON.stringify({ error: name })),
    );
  });
  const service = await startSmallService();
  afterTest(() => (service.close(), server.close()));
  const drill = {
    ...(JSON.parse(textAt(service.folder, "short.json")) as object),
    probes: { api: { kind: "http", url: server.url, rate: "20/s" } },
    faults: [],
    observe: "12s",
    slos: [{ name: "it stays up", probe: "api", longestOutage: "3s" }],
  };
  put(service.folder, "drill.json", JSON.stringify(drill));

  function firedrill(command: string, client: object, given = password) {
    const params = { grant_type: "password", username: "drills", password: "${env:DRILLS_PASSWORD}" };
    const oauth2 = { tokenUrl: `${server.url}/token`, ...client, params };
    service.environment({ credentials: { [server.url]: { oauth2, allow: ["* /**"] } } });
    return service.start([command, "drill.json", "--env", "env.json"], { DRILLS_PASSWORD: given }).ended;
  }
  return { firedrill, seen, service };
}

describe("an OAuth issuer that others wrote", function () {
  this.timeout("3m");

  it("gives tokens for a password from a variable and a secret that it doesn't decode, and counts each down", async () => {
    const { firedrill, seen, service } = await startIssuer();
    const { code, stdout, stderr } = await firedrill("run", { clientId: "drills", clientSecret });
    assert.equal(code, 0, stdout + stderr);
    assert.ok(seen.tokens >= 3, `${seen.tokens} tokens`);
    const folder = join(service.folder, "runs", service.runs()[0]!);
    for (const text of [stdout, stderr, ...readdirSync(folder).map((file) => textAt(folder, file))])
      assert.doesNotMatch(text, /canary/);
    assert.doesNotMatch(textAt(folder, "journal.ndjson"), /401, expected|login-failed/);
  });

  it("gives them to a public client, and is asked only once with a wrong password", async () => {
    const { firedrill, seen } = await startIssuer();
    assert.match((await firedrill("plan", { clientId: "public" })).stdout, /api .*: good/);
    const { code, stderr } = await firedrill("plan", { clientId: "drills", clientSecret }, "mistyped");
    assert.match(stderr, /401 \(invalid_client\), and with the secret not URL-encoded 400 \(invalid_grant\)/);
    assert.deepEqual([code, seen.wrongPasswords], [4, 1]);
  });
});
