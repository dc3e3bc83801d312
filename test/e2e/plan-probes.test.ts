import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ProbeTrial } from "../../runner/execution/index.ts";
import { startServer, type TestServer } from "../runner/platform/http/server.ts";
import { freePort, put, tempFolder } from "../scratch.ts";
import { expectExit } from "./firedrill.ts";
import { sectionsFor, sharedApiServer } from "./local-api-server.ts";

describe("plan tries the probes", () => {
  let server: TestServer;
  let folder: string;

  beforeEach(async () => {
    folder = tempFolder();
    server = await startServer(({ url = "" }, response) => {
      if (url.startsWith("/sso")) response.writeHead(302, { location: "/login?state=secret" }).end();
      else if (url !== "/hangs") response.writeHead({ "/ok": 200, "/private": 401 }[url] ?? 404).end();
    });
  });
  afterEach(() => server.close());

  const http = (path: string, more = {}) => ({ kind: "http", url: `${server.url}${path}`, ...more });
  const requests = (): string[] => server.requests.map(({ line }) => line.replace(" HTTP/1.1", "")).sort();

  async function plan(code: number, probes: object, environment = {}, ...flags: string[]): Promise<string> {
    const drill = {
      name: "d",
      title: "A drill",
      why: "To try its probes.",
      // One probe's check may have to wait while another loads its client.
      probes: Object.fromEntries(
        Object.entries(probes).map(([name, probe]: [string, object]) => [name, { timeout: "10s", ...probe }]),
      ),
      baseline: { for: "1s" },
      faults: [{ id: "f", kind: "command", run: "nothing", for: "1s" }],
      slos: [{ name: "up", probe: Object.keys(probes)[0], always: true }],
      recovery: { timeout: "10s", stableFor: "1s" },
    };
    const env = {
      name: "e",
      lock: { file: join(folder, "lock") },
      traffic: { hosts: ["127.0.0.1"], maxRate: "1000/s", maxRequests: 1_000_000 },
      commands: { nothing: { run: ["true"], undo: ["true"], inForce: ["false"], hits: { external: ["nothing"] } } },
      limits: { external: 1 },
      ...environment,
    };
    const files = [put(folder, "d.json", JSON.stringify(drill)), "--env", put(folder, "e.json", JSON.stringify(env))];
    return (await expectExit(code, "plan", ...files, "--seed", "1", "--out", folder, ...flags)).stdout;
  }

  it("sends each read once and no write, shows each answer with its remedy, and exits with 0", async () => {
    const text = await plan(0, {
      web: http("/ok"),
      typo: http("/typo"),
      login: http("/private"),
      silent: http("/hangs", { timeout: undefined }),
      closed: { kind: "http", url: `http://127.0.0.1:${await freePort()}/` },
      order: http("/ok", { method: "POST" }),
    });
    assert.match(text, /^probes +web \(http:\/\/127.0.0.1:\d+\/ok\): good in \d/m);
    assert.match(text, /typo .*: BAD: 404; check path and method$/m);
    assert.match(text, /login .*: BAD: 401.*credentials/);
    assert.match(text, /silent .*: BAD: no answer within 3s/);
    assert.match(text, /closed .*: BAD: connect ECONNREFUSED .*; check the port/);
    assert.match(text, /order: not tried, as it sends POST requests/);
    assert.deepEqual(requests(), ["GET /hangs", "GET /ok", "GET /private", "GET /typo"]);
  });

  it("tries tcp, dns, grpc, commands and plugins, unless they write", async () => {
    const [address, closed] = [`127.0.0.1:${server.port}`, `127.0.0.1:${await freePort()}`];
    const plugin = `import { defineProbe, z } from "firedrill/plugin";
export default defineProbe({
  name: "mine",
  schema: z.object({ does: z.string() }),
  writes: ({ does }) => does === "write",
  async check({ does }) {
    if (does !== "read") throw new Error("oops");
    return { value: "good" };
  },
});`;
    const probes = {
      port: { kind: "tcp", address },
      sends: { kind: "tcp", address, send: "x", expect: "y" },
      name: { kind: "dns", name: "shop.test", server: closed },
      health: { kind: "grpc", address: closed },
      reads: { kind: "command", run: "reads" },
      writes: { kind: "command", run: "writes" },
      own: { kind: "mine", does: "read" },
      buggy: { kind: "mine", does: "throw" },
      "own-write": { kind: "mine", does: "write" },
    };
    const commands = {
      nothing: { run: ["true"], undo: ["true"], inForce: ["false"], hits: { external: ["nothing"] } },
      reads: { use: "probe", readOnly: true, run: ["ls", "missing"] },
      writes: { use: "probe", run: ["touch", "written"] },
    };
    const text = await plan(0, probes, { commands, plugins: [put(folder, "mine.ts", plugin)] });
    assert.match(text, /port \(127.0.0.1:\d+\): good/);
    assert.match(text, /name \(.*: BAD: .*; check the port/);
    assert.match(text, /health \(.*: BAD: .*; check the port/);
    assert.match(text, /reads \(ls missing\): BAD: exit code 2$/m);
    assert.match(text, /own: good/);
    assert.match(text, /buggy: UNKNOWN: .*oops/);
    assert.deepEqual(text.match(/\S+(?=: not tried)/g), ["sends", "writes", "own-write"]);
    assert.equal(existsSync(join(folder, "written")), false);
  });

  it("reads Kubernetes, and leaves out the probe that writes a Lease", async () => {
    const api = await sharedApiServer();
    await api.call("POST", "/api/v1/nodes", {
      metadata: { name: "n" },
      status: { conditions: [{ type: "Ready", status: "True" }] },
    });
    const probes = {
      object: { kind: "kube-object", object: "node/n" },
      nodes: { kind: "nodes-ready" },
      lease: { kind: "kube-api", namespace: "default" },
    };
    const text = await plan(0, probes, await sectionsFor(api));
    assert.match(text, /object \(.*\): good/);
    assert.match(text, /nodes \(Kubernetes API\): good/);
    assert.match(text, /lease: not tried, as it creates test data, which it removes again/);
  });

  it("has the answers in --json, and the same hash without them", async () => {
    const json = async (...flags: string[]) =>
      JSON.parse(await plan(0, { web: http("/typo") }, {}, "--json", ...flags)) as {
        hash: string;
        probes: ProbeTrial[];
      };
    const [tried, skipped] = [await json(), await json("--skip-probes")];
    assert.partialDeepStrictEqual(tried.probes, [
      { probe: "web", address: `${server.url}/typo`, answers: [{ value: "bad", remedy: "check path and method" }] },
    ]);
    assert.equal(skipped.hash, tried.hash);
    assert.deepEqual(requests(), ["GET /typo"]);
  });

  it("sends nothing to a host that the guard refuses", async () => {
    const text = await plan(3, { web: http("/ok") }, { traffic: undefined });
    assert.match(text, /web: not tried, as the drill is refused/);
    assert.equal(server.connections.size, 0);
  });

  for (const [path, says] of [
    ["/graph", /up \(http:.*\/graph\): UNKNOWN: .*HTTP 404.*prometheus\.url/],
    ["/sso", /UNKNOWN: .*redirects to \/login \(HTTP 302\).*credentials/],
  ] as const)
    it(`says what is wrong with a Prometheus address that ends in ${path}`, async () => {
      const up = { kind: "prometheus", query: "up", is: "== 1" };
      assert.match(await plan(0, { up }, { prometheus: { url: `${server.url}${path}` } }), says);
    });
});
