import assert from "node:assert/strict";
import { join } from "node:path";
import type { SurveyPlan, SurveyResult } from "../../runner/campaigns/index.ts";
import { noteUntested } from "../notes.ts";
import { textAt } from "../scratch.ts";
import { enforcePolicies, enforcerProgram } from "./cluster/enforcer.ts";
import { createNamespace, images, newUser, until, useCluster, workload } from "./cluster/index.ts";

/** `/cart` needs payments, waits a second for reviews, and asks stock on a connection that it keeps. It only starts with payments. */
const checkout = `
const pool = new http.Agent({ keepAlive: true });
const call = (url, ms, agent = false) => new Promise((done) => http.get(url, { agent, signal: AbortSignal.timeout(ms) }, (answer) => done(!!answer.resume())).on("error", () => done(false)));
const cart = async () => (await Promise.all([call(process.env.PAYMENTS, 60000), call(process.env.STOCK, 60000, pool), call(process.env.REVIEWS, 1000).then(() => true)])).every(Boolean);
process.on("SIGTERM", () => process.exit());
(async () => {
  while (!(await call(process.env.PAYMENTS, 1000))) await timers.promises.setTimeout(200);
  await cart();
  http.createServer(async (request, response) => response.writeHead(request.url !== "/cart" || (await cart()) ? 200 : 502).end()).listen(8080);
})();`;
const backends = { payments: 8080, reviews: 8081, stock: 8082 };
const backend = `for (const port of [${Object.values(backends).join()}]) http.createServer({ keepAliveTimeout: 600000 }, (_, response) => response.end()).listen(port)`;
const restricted = (script: string) => ({
  image: images.node,
  command: ["node", "-e", script],
  securityContext: {
    runAsNonRoot: true,
    runAsUser: 1000,
    readOnlyRootFilesystem: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  },
});

async function setUp() {
  const labels = { drills: "allowed", "pod-security.kubernetes.io/enforce": "restricted" };
  const shop = await createNamespace("restricted", { labels });
  const pod = { terminationGracePeriodSeconds: 1 };
  await shop.apply(
    workload("backend", { replicas: 1, container: restricted(backend), pod })[0],
    ...Object.entries(backends).map(([name, targetPort]) => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name },
      spec: { selector: { app: "backend" }, ports: [{ port: 80, targetPort }] },
    })),
  );
  const env = Object.keys(backends).map((name) => ({ name: name.toUpperCase(), value: `http://${name}/` }));
  await shop.deploy("checkout", {
    container: { ...restricted(checkout), env, volumeMounts: [{ name: "tmp", mountPath: "/tmp" }] },
    pod: { ...pod, volumes: [{ name: "tmp", emptyDir: {} }] },
  });
  const user = newUser({ kubeconfig: await shop.admin() });
  await user.expectExit(0, "init", "--namespace", shop.name);
  const file = "environments/default.yaml";
  const words = [
    "survey",
    "-n",
    shop.name,
    "--dependencies",
    "--set",
    "checkout.path=/cart",
    "--set",
    "rate=10/s",
    "--set",
    "timeout=3s",
  ];
  return {
    shop,
    user,
    words,
    allowAllPods: () =>
      user.write(file, textAt(join(user.folder, file)).replace(/podsOfWorkload: ["']?50%["']?/, "podsOfWorkload: all")),
    policies: async () => (await shop.kubectl("get", "networkpolicies", "-o", "name")).trim(),
    async survey(code: number, ...cells: string[]) {
      const only = cells.flatMap((cell) => ["--only", `checkout/${cell}`]);
      const result = JSON.parse(
        (await user.expectExit(code, ...words, ...only, "--json", "--yes")).stdout,
      ) as SurveyResult;
      if (process.env["FIREDRILL_TEST_SHOW"]) console.log((await user.firedrill("report", result.survey)).stdout);
      return {
        cell: (name: string) => result.cells.find(({ failure }) => failure === name)!,
        dependency: (name: string) => result.dependencies!.find((one) => one.name === name)!,
      };
    },
  };
}

describe("a survey with only the admin role of a restricted namespace", function () {
  this.timeout(600_000);
  useCluster();

  it("lists every obstacle at once, and changes nothing", async () => {
    const { shop, user, words } = await setUp();
    await shop.apply({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "open" },
      spec: { podSelector: {}, policyTypes: ["Egress"], egress: [{}] },
    });
    await user.expectExit(0, "stop", "--hold", "an incident");
    const versions = () =>
      shop.kubectl(
        "get",
        "pods,deployments,networkpolicies,jobs,leases",
        "-o",
        "jsonpath={.items[*].metadata.resourceVersion}",
      );
    const before = await versions();
    const plan = [...words, "--only", "checkout", "--plan"];
    const { cells } = JSON.parse((await user.expectExit(3, ...plan, "--json")).stdout) as SurveyPlan;
    const obstacles = (failure: string): string => {
      const { skipped, moreObstacles } = cells.find((cell) => cell.failure === failure)!;
      return JSON.stringify([skipped, moreObstacles]);
    };
    assert.match(
      obstacles("without-payments"),
      /podsOfWorkload.*an incident.*ephemeralcontainers.*Pod Security.*network policy open/,
    );
    assert.match(obstacles("pod-frozen"), /an incident.*PID 1.*ephemeralcontainers/);
    const { stdout } = await user.expectExit(3, ...plan);
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log(stdout);
    assert.equal(stdout.match(/enforce=privileged/g)?.length, 1);
    assert.equal(await versions(), before);
  });

  it("calls no dependency soft where nothing enforces the policy", async () => {
    const { allowAllPods, survey, policies } = await setUp();
    allowAllPods();
    const { cell, dependency } = await survey(4, "without-reviews");
    assert.deepEqual([cell("without-reviews").state, dependency("reviews").strength], ["inconclusive", "unknown"]);
    assert.match(String(cell("without-reviews").fields?.cause), /doesn't enforce the policy/);
    assert.equal(await policies(), "");
  });

  const program = enforcerProgram;
  if (!program) return noteUntested("dependencies by NetworkPolicy", "FIREDRILL_NETWORK_POLICIES names no enforcer");

  it("tells hard from soft by an enforced policy, and knows when an open connection outlasts it", async () => {
    const { shop, allowAllPods, survey, policies } = await setUp();
    await enforcePolicies(program, shop);
    allowAllPods();
    const witnessed = async (code: number, ...cells: string[]) => {
      const client = await shop.client("checkout", { path: "/cart", perSecond: 2, timeoutMs: 4_000 });
      return { ...(await survey(code, ...cells)), failed: (await client.stop()).failed };
    };
    const soft = await witnessed(4, "without-reviews", "without-stock");
    assert.deepEqual(
      [soft.dependency("reviews").strength, soft.dependency("stock").strength, soft.failed],
      ["soft", "unknown", 0],
    );
    assert.match(String(soft.cell("without-stock").fields?.cause), /keeps \d+ open connection/);
    const hard = await witnessed(0, "without-payments");
    assert.partialDeepStrictEqual(hard.dependency("payments"), { strength: "hard", recovered: "by-itself" });
    assert.ok(hard.failed > 0);
    assert.equal(await policies(), "");
  });

  it("says what a pod with an emptyDir starts without, and recovers an enforced policy from a killed run", async () => {
    const { shop, user, allowAllPods, survey, policies } = await setUp();
    await enforcePolicies(program, shop);
    allowAllPods();
    const { dependency } = await survey(0, "starting-without-payments", "starting-without-reviews");
    assert.equal(dependency("payments").startsWithout, "no");
    assert.partialDeepStrictEqual(dependency("reviews"), { startsWithout: "yes", keptVolumes: true });

    const set = ["workload=checkout", "dependency=reviews", "away-for=2m", "rate=5/s"].flatMap((one) => ["--set", one]);
    const running = user.start("run", "dependency-loss", ...set, "--yes", "--no-watchdog");
    await until("the policy", async () => (await policies()) !== "");
    running.child.kill("SIGKILL");
    await running.ended;
    await user.expectExit(0, "recover", "--yes");
    assert.equal(await policies(), "");
    assert.doesNotMatch(
      JSON.stringify(
        (await shop.pods("app=checkout")).map(({ metadata }) => [metadata!.labels, metadata!.annotations]),
      ),
      /firedrill/,
    );
  });
});
