// Servers with a preStop sleep, which lose nothing on new connections, beside a client that keeps its own.
import assert from "node:assert/strict";
import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { createNamespace, newUser, useCluster } from "./cluster/index.ts";
import { installMesh } from "./mesh/index.ts";

/** Its health check is answered at once, and anything else after half a second. */
const server = (onTerm: string): string => `let isStopping = false;
  const server = require("node:http").createServer((request, response) => {
    const answer = () => response.writeHead(200, isStopping ? { connection: "close" } : {}).end();
    if (request.url === "/healthz") answer();
    else setTimeout(answer, 500);
  }).listen(8080);
  process.on("SIGTERM", () => { ${onTerm} });`;

describe("a survey that only knows a service's health check", function () {
  this.timeout(300_000);
  useCluster();

  async function survey(onTerm: string, failure: string) {
    const shop = await createNamespace("kept", { labels: { drills: "allowed" } });
    const container = { command: ["node", "-e", server(onTerm)], lifecycle: { preStop: { sleep: { seconds: 5 } } } };
    const user = newUser();
    await Promise.all([
      shop.deploy("web", { container, pod: { terminationGracePeriodSeconds: 30 } }),
      user.expectExit(0, "init", "--namespace", shop.name),
    ]);
    const listPods = async () => (await shop.pods("app=web")).map(({ metadata }) => metadata!.name!).sort();
    const before = await listPods();
    const client = await shop.client("web", { method: "POST", path: "/pay", perSecond: 30, keptConnections: 12 });
    const { stdout, stderr } = await user.firedrill("survey", "--yes", "--json", `--only=web/${failure}`);
    assert.notEqual(stdout, "", stderr);
    const left = (await listPods()).filter((name) => before.includes(name));
    const seen = await client.stop();
    const cell = (JSON.parse(stdout) as SurveyResult).cells.find(({ run }) => run !== undefined)!;
    const shown = JSON.stringify({ cell, client: seen.outcomes });
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log(shown);
    const asked = cell.kept?.pods?.filter(({ sent }) => sent > 0).map(({ name }) => name);
    assert.deepEqual(asked?.sort(), before, shown);
    assert.equal(left.length, failure === "rollout" ? 0 : 1, "the cell ended before its old pods");
    return { cell, seen, shown, stopped: before.filter((name) => !left.includes(name)) };
  }

  it("is broken if a pod exits with requests in flight, and names that pod", async () => {
    const { cell, seen, shown, stopped } = await survey("process.exit()", "evicted");
    assert.ok(seen.failed > 0, shown);
    assert.equal(cell.state, "broken", shown);
    assert.equal(cell.requests!.failed, cell.kept!.failed, shown);
    const failing = cell.kept!.pods!.filter(({ failed }) => failed > 0).map(({ name }) => name);
    assert.deepEqual(failing, stopped, shown);
  });

  it("is held if its pods finish them", async () => {
    const { cell, seen, shown } = await survey("isStopping = true; server.close()", "rollout");
    assert.deepEqual([cell.state, cell.requests!.failed, seen.failed], ["held", 0, 0], shown);
  });

  it("leaves the choice of pods to a mesh", async () => {
    const shop = await createNamespace("kept", { labels: { drills: "allowed" } });
    await installMesh("linkerd", { namespaces: [shop.name], placement: "native" });
    const user = newUser();
    await Promise.all([shop.deploy("web"), user.expectExit(0, "init", "--namespace", shop.name)]);
    const { stdout } = await user.expectExit(0, "survey", "--yes", "--json", "--only=web/evicted", "--set=rate=10/s");
    const { kept } = (JSON.parse(stdout) as SurveyResult).cells.find(({ run }) => run !== undefined)!;
    assert.deepEqual([kept!.sent > 0, kept!.failed, kept!.pods], [true, 0, undefined]);
  });
});
