import assert from "node:assert/strict";
import { posix } from "node:path";
import { unescape } from "node:querystring";
import * as fc from "fast-check";
import { credentialsSchema } from "../../../../runner/environment/credential-settings.ts";
import { isAllowed } from "../../../../runner/platform/index.ts";
import { requestSchema } from "../../../../scenarios/traffic.ts";
import { afterTest } from "../../../scratch.ts";
import { resultOf } from "../http/sending.ts";
import { startServer } from "../http/server.ts";
import { worldOf } from "../worlds.ts";

const allow = ["GET /health", "GET /users/*/name", "GET /files/*.png", "* /test/**", "GET /queues/%2F/*"];
const allows = (line: string, headers = {}): boolean => {
  const [method, path] = line.split(" ") as [string, string];
  return isAllowed({ method, path, headers }, allow);
};

describe("a login with allow", () => {
  it("goes with the listed methods and paths, whatever their query", () => {
    const lines = `GET /health|GET /health?deep=../1|GET /%68ealth|GET /users/7/name|GET /users/{{n}}/name
      GET /files/a%20b.png|DELETE /test|PUT /test/a/b%2Fc|GET /queues/%2F/orders`;
    for (const line of lines.split(/\||\n +/)) assert.ok(allows(line), line);
  });

  it("goes with no other, however a server reads the path", () => {
    const lines = `POST /health|HEAD /health|GET /health/|GET /healthy|GET /Health|GET //health|GET /tests|GET /users//name
      GET /users/7/card/name|GET /users/7%2Fcard/name|GET /users/7%3F/name|GET /users/;a/name|GET /files/keys;.png
      GET /test/../admin|GET /test/%2e%2e/admin|GET /test/..%2fadmin|GET /test/..%5Cadmin|GET /test/..;/admin
      GET /test/%252e%252e/admin|GET /test/..%20/admin|GET /test/a%3F/../../admin|GET /health?_method=DELETE`;
    for (const line of lines.split(/\||\n +/)) assert.ok(!allows(line), line);
    for (const name of ["X-HTTP-Method-Override", "X-Original-URL", "x_rewrite_url", "X-Forwarded-Uri"])
      assert.ok(!allows("GET /health", { [name]: "x" }), name);
  });

  it("stays below its prefix for a server that decodes and normalises", async () => {
    const part = fc.constantFrom("/", "a", ".", "..", "%2e", "%2F", "%25", "2e", "%5c", ";", "test");
    await fc.assert(
      fc.property(fc.array(part, { maxLength: 8 }), (parts) => {
        const path = `/test/${parts.join("")}`;
        const served = posix.normalize(unescape(unescape(path)).replaceAll("\\", "/"));
        return !allows(`GET ${path}`) || served.startsWith("/test/");
      }),
      { numRuns: 2_000 },
    );
  });

  it("is checked when the file is read", () => {
    const isValid = (host: object): boolean => credentialsSchema.safeParse({ "api.test": host }).success;
    assert.ok(isValid({ token: "a-token", allow: [...allow, "GET /", "GET /**"] }));
    for (const rule of ["/health", "get /health", "GET health", "GET /a?b=1", "GET /**/a", "GET /a**", "GET /{{n}}"])
      assert.ok(!isValid({ token: "a-token", allow: [rule] }), rule);
    assert.ok(!isValid({ allow }), "without a login");
  });

  it("is checked again as each request is sent", async () => {
    const api = await startServer((_, response) => response.writeHead(302, { location: "/admin" }).end());
    const world = worldOf({
      traffic: { hosts: ["127.0.0.1"], maxRate: "9/s", maxRequests: 9 },
      credentials: { [api.url]: { token: "a-token", allow: ["GET /pages/0"] } },
    });
    const sender = (await world.http()).sender(requestSchema.parse({ url: `${api.url}/pages/{{n}}` }));
    afterTest(() => (sender.close(), world.close(), api.close()));
    await sender.ready!();
    assert.match(await resultOf(sender), /^302.*redirects are not followed/);
    assert.match(await resultOf(sender), /^unknown: the login for .* is not allowed for this GET request; add/);
    assert.deepEqual(
      api.requests.map(({ line }) => line),
      ["GET /pages/0 HTTP/1.1"],
    );
  });
});
