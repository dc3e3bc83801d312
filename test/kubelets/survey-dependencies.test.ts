import assert from "node:assert/strict";
import { join } from "node:path";
import type { SurveyPlan, SurveyResult } from "../../runner/campaigns/index.ts";
import { followPage } from "../e2e/follow-page.ts";
import { typed, withoutLines } from "../how-to/adapt.ts";
import { textAt } from "../scratch.ts";
import { createNamespace, images, newUser, useCluster, workload } from "./cluster/index.ts";
import { programPath } from "./cluster/layout.ts";
import { from } from "./cluster/processes.ts";

/** `/cart` needs payments, and waits two seconds for reviews. It polls flags, and only starts with payments. */
const checkout = `
const { env } = process;
const call = (url, ms) => new Promise((done) => http.get(url, { agent: false, signal: AbortSignal.timeout(ms) }, (answer) => done(!!answer.resume())).on("error", () => done(false)));
let mode = "/sound";
async function works(path) {
  if (path === "/live") return call(env.PAYMENTS_URL, 500);
  if (["/strict", "/unused", "/stuck"].includes(path)) mode = path;
  if (path !== "/cart" || mode === "/unused") return true;
  const [paid, reviewed] = await Promise.all([call(env.PAYMENTS_URL, 60000), call("http://" + env.REVIEWS, 2000)]);
  if (!reviewed && mode === "/stuck") mode = "dead";
  return paid && mode !== "dead" && (reviewed || mode === "/sound");
}
setInterval(() => call("http:/" + "/flags", 1000), 200);
process.on("SIGTERM", () => setTimeout(process.exit, 4000));
(async () => {
  while (!(await call(env.PAYMENTS_URL, 1000))) await timers.promises.setTimeout(200);
  http.createServer(async (request, response) => response.writeHead((await works(request.url)) ? 200 : 502).end()).listen(8080);
})();`;
const backends = { payments: 8080, reviews: 8081, flags: 8082 };
const backend = `for (const port of [${Object.values(backends).join()}]) http.createServer((_, response) => response.end()).listen(port)`;
const running = (script: string) => ({ image: images.node, command: ["node", "-e", script] });

async function setUp(replicas: number, container: object = {}) {
  const shop = await createNamespace("deps", { labels: { drills: "allowed" } });
  await shop.apply(
    workload("backend", { replicas: 1, container: running(backend), pod: { terminationGracePeriodSeconds: 1 } })[0],
    ...Object.entries(backends).map(([name, targetPort]) => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name },
      spec: { selector: { app: "backend" }, ports: [{ port: 80, targetPort }] },
    })),
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" }, data: { REVIEWS: "reviews" } },
  );
  const env = [{ name: "PAYMENTS_URL", value: "http://shop:hunter2@payments/" }];
  const envFrom = [{ configMapRef: { name: "settings" } }];
  await shop.deploy("checkout", { replicas, container: { ...running(checkout), env, envFrom, ...container } });
  // The one right that the built-in admin role lacks.
  const rbac = { apiVersion: "rbac.authorization.k8s.io/v1", metadata: { name: "debug" } };
  await shop.apply(
    { ...rbac, kind: "Role", rules: [{ apiGroups: [""], resources: ["pods/ephemeralcontainers"], verbs: ["patch"] }] },
    {
      ...rbac,
      kind: "RoleBinding",
      roleRef: { kind: "Role", name: "debug" },
      subjects: [{ kind: "ServiceAccount", name: "team", namespace: shop.name }],
    },
  );
  const user = newUser({ kubeconfig: await shop.admin() });
  await user.expectExit(0, "init", "--namespace", shop.name);
  const file = "environments/default.yaml";
  user.write(file, textAt(join(user.folder, file)).replace(/podsOfWorkload: ["']?50%["']?/, "podsOfWorkload: all"));
  const survey = (code: number, ...args: string[]) =>
    user.expectExit(code, "survey", "-n", shop.name, "--dependencies", ...args);
  return {
    shop,
    user,
    survey,
    gate: (code: number) => user.expectExit(code, "gate", "suite.yaml", "--env", file, "--yes"),
    switchTo: (mode: string) =>
      shop.kubectl("get", "--raw", `/api/v1/namespaces/${shop.name}/services/checkout:80/proxy/${mode}`),
    async result(code: number, only: string, ...args: string[]) {
      const { stdout } = await survey(
        code,
        "--only",
        `checkout/${only}`,
        "--set",
        "checkout.path=/cart",
        "--json",
        "--yes",
        ...args,
      );
      assert.doesNotMatch(stdout, /hunter2/);
      const result = JSON.parse(stdout) as SurveyResult;
      return { ...result, named: (name: string) => result.dependencies!.find((one) => one.name === name)! };
    },
  };
}

describe("a survey of dependencies on real kubelets", function () {
  this.timeout(600_000);
  useCluster();

  it("finds them without changing a pod", async () => {
    const { shop, survey } = await setUp(1);
    const versions = () => shop.kubectl("get", "pods", "-o", "jsonpath={.items[*].metadata.resourceVersion}");
    const before = await versions();
    const plan = JSON.parse((await survey(0, "--plan", "--json")).stdout) as SurveyPlan;
    const found = plan.dependencySearch!.candidates.map((one) => [
      one.service,
      one.name,
      one.foundIn[0]!.source,
      one.provider,
    ]);
    assert.deepEqual(found, [
      ["checkout", "flags", "connections", "backend"],
      ["checkout", "payments", "configuration", "backend"],
      ["checkout", "reviews", "configuration", "backend"],
    ]);
    assert.deepEqual(await versions(), before);
  });

  it("tells hard from soft from polled, and which one a pod needs to start", async () => {
    const { shop, result } = await setUp(2);
    const client = await shop.client("checkout", { path: "/cart", perSecond: 2, timeoutMs: 5_000 });
    const { dependencies = [] } = await result(4, "dependencies");
    assert.deepEqual(
      dependencies.map((one) => [one.name, one.strength, one.timedOut, one.recovered, one.startsWithout]),
      [
        ["flags", "not-exercised", undefined, "unknown", "yes"],
        ["payments", "hard", true, "by-itself", "no"],
        ["reviews", "soft", undefined, "by-itself", "yes"],
      ],
    );
    assert.ok((await client.stop()).failed > 0);
  });

  it("prints the table of the how-to", async () => {
    const { shop, user } = await setUp(2);
    await followPage("docs/how-to/dependencies.md", {
      shell: from("laptop", "bash"),
      variables: { PATH: programPath },
      before: typed(`cp -r '${user.folder}/environments' . && firedrill trust --yes`),
      replace: {
        "shop --dependencies --set": `${shop.name} --dependencies --only checkout/dependencies --set`,
        "path=/cart\n```\n\n```text": "path=/cart --yes   # exits with 4\n```\n\n```text",
        // This repeats the survey above.
        "firedrill survey --namespace shop --dependencies\n": "",
        "shop --dependencies --only": `${shop.name} --dependencies --only`,
        "firedrill gate": "firedrill gate --yes",
        "run dependency-loss ": "run dependency-loss --yes ",
        // These need the reader's own hosts.
        ...withoutLines("firedrill run dependency-loss-at-start", "firedrill run host-dependency-loss"),
      },
    });
  });

  it("fails a gate once a soft one is hard, and doesn't pass it once that is unused", async () => {
    const { survey, result, gate, switchTo } = await setUp(1);
    const save = ["--only", "dependencies", "--save", "suite.yaml"];
    assert.match((await survey(2, ...save)).stderr, /run it first/);
    const { strength, recovered, waitedMs = 0 } = (await result(0, "without-reviews")).named("reviews");
    assert.deepEqual([strength, recovered, waitedMs > 1_900], ["soft", "by-itself", true]);
    assert.match((await survey(0, ...save)).stdout, /the service is\s+down[^]*pins 1 soft dependency/);
    await gate(0);
    await switchTo("strict");
    await gate(1);
    await switchTo("unused");
    assert.match((await gate(4)).stdout, /nothing\s+tried\s+to\s+reach/);
  });

  it("breaks the cell of a service that its liveness check restarts", async () => {
    const livenessProbe = { httpGet: { path: "/live", port: 8080 }, periodSeconds: 3, initialDelaySeconds: 10 };
    const { shop, result } = await setUp(1, { livenessProbe });
    const { named, cells } = await result(1, "without-payments");
    const [pod] = await shop.pods("app=checkout");
    assert.equal(pod!.status!.containerStatuses![0]!.restartCount, 1);
    assert.deepEqual(
      [named("payments").recovered, named("payments").restarted],
      ["after-restart", [pod!.metadata!.name]],
    );
    assert.deepEqual(
      cells.flatMap(({ causes }) => causes.map(({ code }) => code)),
      ["liveness-needs-dependency"],
    );
  });

  it("breaks the cell of a service that stays down", async () => {
    const { result, switchTo } = await setUp(1);
    await switchTo("stuck");
    const { strength, recovered } = (await result(1, "without-reviews", "--set", "recovers-within=5s")).named(
      "reviews",
    );
    assert.deepEqual([strength, recovered], ["hard", "no"]);
  });
});
