import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { usualEnvironmentFile } from "../../cli/options.ts";
import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { put, textAt } from "../scratch.ts";
import { createNamespace, newUser, useCluster, workload } from "./cluster/index.ts";

/** Routes by host, needs a login and its ledger to take a payment, and logs what it answered to which connection. */
const edge = `
process.on("SIGTERM", () => ((draining = true), setTimeout(process.exit, 4000)));
let draining = false;
const ledger = () => new Promise((done) =>
  http.get("http://ledger:5432/", { agent: false, signal: AbortSignal.timeout(1500) }, (answer) => done(answer.resume().statusCode))
    .on("error", () => done(502)));
http.createServer(async ({ method, url, headers, socket }, response) => {
  const mayPay = method === "POST" && headers.authorization === "Bearer token-of-a-customer";
  const status = headers.host !== "shop.example.com" ? 404 : url !== "/pay" ? 200 : mayPay ? await ledger() : 401;
  console.log(method, url, status, (socket.used = (socket.used ?? 0) + 1) > 1 ? "kept" : "new");
  response.writeHead(status, draining ? { connection: "close" } : {}).end();
}).listen(8080);`;

async function setUp() {
  const shop = await createNamespace("entry", { labels: { drills: "allowed" } });
  const readinessProbe = { tcpSocket: { port: 8080 }, periodSeconds: 1 };
  const [ledger, service] = workload("ledger", { container: { readinessProbe } });
  service.spec!.ports = [{ name: "postgres", port: 5432, targetPort: 8080 }];
  await shop.apply(
    ledger,
    service,
    ...workload("edge", { container: { command: ["node", "-e", edge], readinessProbe } }),
  );
  await Promise.all([shop.rolledOut("ledger"), shop.rolledOut("edge")]);
  const user = newUser();
  await user.expectExit(0, "init", "--namespace", shop.name);
  const written = textAt(user.folder, usualEnvironmentFile);
  const origin = `http://edge.${shop.name}.svc`;
  return {
    shop,
    async survey(code: number, ...args: string[]) {
      const usual = ["--env", usualEnvironmentFile, "--yes", "--json", "--set", "rate=10/s"];
      const { stdout } = await user.expectExit(code, "survey", ...usual, ...args);
      const keep = process.env["FIREDRILL_TEST_KEEP"];
      if (keep) cpSync(join(user.folder, "runs"), keep, { recursive: true });
      const result = JSON.parse(stdout) as SurveyResult;
      const table = (await user.expectExit(code, "report", result.survey)).stdout;
      return { result, table, ran: result.cells.filter(({ run }) => run) };
    },
    nameEntryUrl: (token: string) =>
      put(
        user.folder,
        usualEnvironmentFile,
        `${written}
credentials:
  ${origin}: { token: ${token}, allow: [POST /pay], hostHeaders: [shop.example.com] }
survey:
  entryUrls:
    pay: { url: ${origin}/pay, method: POST, headers: { host: shop.example.com }, body: "{}", rate: 10/s }
`,
      ),
  };
}

describe("what a survey asks", function () {
  this.timeout(600_000);
  useCluster();

  it("shows a row of 404s for what it is, and follows an Ingress once there is one", async () => {
    const { shop, survey } = await setUp();
    const args = ["--only", "edge/evicted"];
    assert.match((await survey(0, ...args)).table, /^edge +○ .*\n +GET \/ → 404/m);

    const backend = { service: { name: "edge", port: { name: "http" } } };
    await shop.apply({
      apiVersion: "networking.k8s.io/v1",
      kind: "Ingress",
      metadata: { name: "front" },
      spec: {
        rules: [{ host: "shop.example.com", http: { paths: [{ path: "/cart", pathType: "Prefix", backend }] } }],
      },
    });
    assert.match(
      (await survey(0, ...args)).table,
      /^edge +✓ .*\n +GET shop.example.com\/cart \(Ingress front\) → 200/m,
    );
    assert.match(await shop.kubectl("logs", "--selector=app=edge", "--tail=-1"), /^GET \/cart 200 new$/m);
  });

  it("shows what customers get while a database hangs, and stops once if they get nothing anyway", async () => {
    const { shop, survey, nameEntryUrl } = await setUp();
    nameEntryUrl("token-of-a-customer");
    const frozen = await survey(1, "--only", "ledger/pod-frozen", "--set", "frozen-failover-within=5s");
    assert.match(frozen.table, /^ledger +✗ .*\n +TCP connections to port 5432 only; entry URL pay → 200, 502/m);
    const log = await shop.kubectl("logs", "--selector=app=edge", "--tail=-1");
    const [{ statuses } = assert.fail()] = frozen.ran[0]!.entryUrls!;
    assert.ok(statuses["502"]! <= log.match(/^POST \/pay 502/gm)!.length);
    for (const connection of ["new", "kept"]) assert.ok(log.includes(`POST /pay 502 ${connection}`));

    nameEntryUrl("token-of-a-stranger");
    const { result, ran } = await survey(4, "--only", "ledger/evicted", "--only", "ledger/pod-killed");
    assert.match(result.stopped!, /^entry URL pay fails before any fault \(.*401/);
    assert.equal(ran.length, 1);
  });
});
