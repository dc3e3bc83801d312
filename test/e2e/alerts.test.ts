import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { realClock } from "../../runner/core/index.ts";
import { startServer, type TestServer } from "../runner/platform/http/server.ts";
import { put, tempFolder } from "../scratch.ts";
import { expectExit, RunsFolder } from "./firedrill.ts";
import { startLocalPrometheus, type LocalPrometheus } from "./local-prometheus.ts";
import { eventually, patiently } from "../eventually.ts";

describe("alerts of a real Prometheus", function () {
  this.timeout("3m");
  let folder: string;
  let shop: TestServer;
  let server: LocalPrometheus;
  let runs: RunsFolder;

  const curl = async (path: string): Promise<string> =>
    (await promisify(execFile)("curl", ["-sS", `${server.url}/api/v1/${path}`])).stdout;

  before(async () => {
    folder = tempFolder();
    shop = await startServer((_, response) => {
      response.setHeader("content-type", "text/plain").end(`shop_open ${existsSync(join(folder, "down")) ? 0 : 1}\n`);
    });
    const expr = "last_over_time(shop_open[10s]) == 0";
    server = await startLocalPrometheus([`127.0.0.1:${shop.port}`], undefined, [
      { alert: "ShopDown", expr, for: "2s", labels: { severity: "page" } },
      { alert: "TooPatient", expr, for: "1h" },
    ]);
    await eventually(
      "the first scrape",
      async () => (await curl("query?query=shop_open")).includes("scraped"),
      patiently,
    );
  });
  beforeEach(() => (runs = new RunsFolder()));
  afterEach(() => runs.remove());
  after(() => Promise.all([server.close(), shop.close()]));

  function drill(probes: Record<string, object>, limits: Record<string, string>): string[] {
    const all = Object.entries(probes).map(([name, one]) => [
      name,
      { kind: "prometheus", every: "250ms", timeout: "5s", ...one },
    ]);
    const text = JSON.stringify({
      name: "paged",
      title: "Close the shop",
      why: "To see whether anybody is alerted.",
      probes: Object.fromEntries(all) as object,
      baseline: { for: "500ms" },
      faults: [{ id: "f", kind: "command", run: "down" }],
      slos: Object.entries(limits).map(([probe, firesWithin]) => ({ name: probe, probe, firesWithin })),
      recovery: { timeout: "1m", stableFor: "500ms" },
    });
    const environment = JSON.stringify({
      name: "alerts",
      lock: { file: join(folder, "lock") },
      prometheus: { url: server.url },
      commands: {
        down: {
          run: ["touch", "down", "began"],
          undo: ["rm", "-f", "down"],
          inForce: ["test", "-e", "down"],
          hits: { external: ["service"] },
        },
      },
      limits: { external: 1 },
    });
    return [put(folder, "d.json", text), "--env", put(folder, "e.json", environment), "--out", runs.path];
  }

  /** The wall times between which curl saw the first alert begin to fire. */
  async function witness(): Promise<[number, number]> {
    let quietMs = 0;
    const isFiring = async (): Promise<boolean> => {
      const sentMs = realClock.wall();
      const fires = (await curl("alerts")).includes('"firing"');
      if (!fires) quietMs = sentMs;
      return fires;
    };
    await eventually("an alert", isFiring, { ...patiently, everyMs: 100 });
    return [quietMs, realClock.wall()];
  }

  it("measures the time that curl sees, and counts neither a pending alert nor one with other labels", async () => {
    const probes = {
      page: { alert: "ShopDown", labels: { severity: "page", job: "scraped" } },
      pending: { alert: "TooPatient" },
      other: { alert: "ShopDown", labels: { job: "other" } },
    };
    const args = drill(probes, { page: "30s", pending: "1s", other: "3s" });
    const [seen] = await Promise.all([witness(), expectExit(1, "run", ...args, "--yes")]);
    const { slos } = runs.report();
    assert.deepEqual(
      slos.map(({ verdict }) => verdict),
      ["held", "broken", "broken"],
    );
    const [fromMs, toMs] = seen.map((ms) => ms - statSync(join(folder, "began")).mtimeMs);
    const { min, max } = slos[0]!.times![0]!.length;
    assert.ok(min <= toMs! && fromMs! <= max, `${min} to ${max}, but curl saw ${fromMs} to ${toMs}`);
    assert.match(slos[1]!.reason, /TooPatient is pending/);
    assert.match(slos[2]!.reason, /only with other labels/);
  });

  it("refuses a mistyped rule or label before the fault", async () => {
    const refusal = async (page: object) =>
      (await expectExit(2, "run", ...drill({ page }, { page: "5s" }), "--yes")).stderr;
    assert.match(await refusal({ alert: "ShopDwon" }), /no alerting rule named ShopDwon; did you mean ShopDown\?/);
    assert.match(await refusal({ alert: "ShopDown", labels: { severity: "pager" } }), /rule sets severity: page;/);
  });

  it("plan shows the age of the data, a rule's lag, and what to do about an empty query", async () => {
    const probes = {
      page: { alert: "ShopDown" },
      quiet: { alert: "TooPatient" },
      open: { query: "last_over_time(shop_open[10s])", is: "== 1" },
      empty: { query: 'count(ALERTS{severity="none"})', is: "< 1" },
    };
    const { stdout } = await expectExit(0, "plan", ...drill(probes, { page: "5s" }));
    assert.match(stdout, /page \(http:.*\): good in .*; its data is .* old$/m);
    assert.match(stdout, /quiet .*it lags by up to (1\sh|60\smin)/);
    assert.match(stdout, /open .*good in .*\(value: 1\)/);
    assert.match(stdout, /empty .*UNKNOWN: no data.*or vector\(0\)/);
  });
});
