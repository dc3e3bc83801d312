import assert from "node:assert/strict";
import { globSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { startServer } from "../runner/platform/http/server.ts";
import { afterTest, put, textAt } from "../scratch.ts";
import { startSmallService } from "./small-service.ts";

/** The full stop keeps its end from appearing by chance in a hash, which is in Base64. */
const data = "XX00TE.ST";

/** A bank whose every response has an account number, and which also passes for Prometheus. */
async function startBank(login: object = {}, sections: object = {}) {
  const service = await startSmallService();
  const bank = await startServer(({ url }, response) => {
    const result = [{ metric: { iban: data }, value: [0, "1"] }];
    response.end(JSON.stringify({ iban: data + url, status: "success", data: { resultType: "vector", result } }));
  });
  afterTest(() => (service.close(), bank.close()));
  service.environment({
    credentials: { [bank.url]: { token: "a-long-token", allow: ["* /**"], ...login } },
    prometheus: { url: bank.url },
    ...sections,
  });
  const page = { kind: "http", url: `${bank.url}/account`, rate: "10/s", timeout: "5s" };

  async function firedrill(code: number, command: string, drill: object, ...more: string[]): Promise<string> {
    const usual = {
      ...(JSON.parse(textAt(service.folder, "short.json")) as object),
      probes: { page },
      faults: [],
      observe: "2s",
      slos: [{ name: "it answers", probe: "page", longestOutage: "1s" }],
      recovery: { timeout: "3s", stableFor: "500ms" },
    };
    put(service.folder, "drill.json", JSON.stringify({ ...usual, ...drill }));
    const words = [...command.split(" "), "drill.json", "--env", "env.json", ...more];
    const { stdout, stderr } = await service.expect(code, ...words);
    return stdout + stderr;
  }
  return { service, bank, page, firedrill };
}

describe("the environment's rules for a login", function () {
  this.timeout("5m");

  it("keep its responses out of output, journal, reports, store and notifications", async () => {
    const { service, bank, page, firedrill } = await startBank();
    mkdirSync(join(service.folder, "store"));
    service.environment({
      credentials: { [bank.url]: { token: "a-long-token", allow: ["* /**"] } },
      store: join(service.folder, "store"),
      notify: { webhooks: { team: { url: `${service.url}hook`, secret: "a-long-hook-secret" } } },
      machines: [{ name: "m1" }],
      reach: { local: {} },
      observers: { node: process.execPath },
    });
    const probes = {
      page: { ...page, expect: { body: "booked" } },
      afar: { ...page, expect: { json: { iban: "none" } }, observers: [{ machines: {} }] },
    };
    const shadow = { to: `${bank.url}/next`, of: ["home"] };
    const load = { users: { rate: "5/s", endpoints: { home: { url: page.url } }, shadow } };
    const output = [
      await firedrill(0, "plan", { probes, load }),
      await firedrill(4, "run", { probes, load }, "--yes", "--verbose", "--no-watchdog"),
    ];
    const files = globSync("{runs,store}/**", { cwd: service.folder })
      .map((file) => join(service.folder, file))
      .filter((file) => statSync(file).isFile())
      .map((file) => String(file.endsWith(".gz") ? gunzipSync(readFileSync(file)) : readFileSync(file)));
    const all = [...output, ...files, ...service.posted.map(({ body }) => body)].join("\n");
    assert.ok(service.posted.length > 0);
    assert.equal(/.{0,200}TE\.ST/.exec(all)?.[0], undefined);
    assert.match(output[0]!, /does not contain expect.body; it was “\[hidden, see quoteResponses\]”/);
    assert.match(all, /the JSON field iban is \[hidden, see quoteResponses\], which is not the expected text/);
    assert.match(all, /body from character \d+ on/);
  });

  it("refuse the requests that allow leaves out, before any is sent", async () => {
    const { bank, page, firedrill } = await startBank({ allow: ["GET /health", "GET /orders/*"] });
    const probes = {
      page,
      fine: { ...page, url: `${bank.url}/orders/{{uuid}}` },
      up: { ...page, url: `${bank.url}/orders/../keys` },
      other: { ...page, url: `${bank.url}/health`, headers: { "X-Original-URL": "/keys" } },
      rpc: { kind: "grpc", address: `127.0.0.1:${bank.port}` },
      pay: {
        kind: "http-writes",
        write: { url: `${bank.url}/orders/{{uuid}}`, method: "PUT" },
        read: { url: `${bank.url}/orders/{{id}}` },
      },
    };
    const load = { users: { rate: "1/s", endpoints: { home: { url: `${bank.url}/` } } } };
    const text = await firedrill(3, "plan", { probes, load });
    assert.match(
      text,
      /probe page would send GET \/account with the login for .*\.allow in env.json is GET \/health, GET \/orders\/\*; change the request, or add it to that list/,
    );
    assert.deepEqual(
      [...text.matchAll(/refused: (.*?)(?: with the login|, which)/g)].map(([, what]) => what),
      [
        "probe page would send GET /account",
        "probe up would send GET /keys",
        "probe other has the header X-Original-URL",
        "probe rpc would send POST /grpc.health.v1.Health/Check",
        "probe pay would send PUT /orders/{{uuid}}",
        "load users would send GET /",
      ],
    );
    assert.deepEqual(bank.requests, []);
  });

  it("require an approval to read with it, but no leave from protection or a freeze", async () => {
    const day = (offset: number): string => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 10);
    const { service, bank, page, firedrill } = await startBank(
      {},
      {
        requireApproval: { signatures: 0 },
        protected: true,
        timeZone: "UTC",
        blackouts: [{ from: day(-1), to: day(1), why: "freeze" }],
      },
    );
    const drill = { probes: { page, up: { kind: "prometheus", query: "vector(1)", is: "== 1" } } };
    const plan = await firedrill(0, "plan", drill, "--seed", "1");
    assert.match(plan, /page: not tried, as it logs in.*\n.*up: not tried, as it logs in/);
    assert.match(plan, /logins +probe page sends GET http:.*\/account\n +probe up logs in to http/);
    const refusal = /requires an approval.*because probe page logs in to http/;
    assert.match(await firedrill(3, "run", drill), refusal);
    assert.match(await firedrill(3, "during --for 1s --drill", drill), refusal);
    const hash = /--plan (\S+)/.exec(plan)![1]!;
    await firedrill(0, `approve ${hash}`, drill, "--yes");
    assert.deepEqual(bank.requests, []);

    const approval = `runs/${hash}.approval`;
    put(service.folder, approval, textAt(service.folder, approval).replace(/^by: .*/m, "by: other@elsewhere"));
    assert.match(await firedrill(0, "plan", drill, "--seed", "1"), /page .*: good.*\n.*up .*: good/);
    await firedrill(0, "run", drill, "--plan", hash);
    await firedrill(0, "run", { probes: { page: { ...page, url: service.url } } });
  });
});
