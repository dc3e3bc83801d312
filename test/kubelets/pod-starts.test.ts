import assert from "node:assert/strict";
import { appendFile, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { verdictText } from "../verdict-text.ts";
import { createNamespace, newUser, until, useCluster, type Namespace, type User } from "./cluster/index.ts";
import { installMesh } from "./mesh/index.ts";

const allowed = { labels: { app: "web", drills: "allowed" } };

/** A team with the `admin` role in its namespace, at a laptop. */
async function teamOf(shop: Namespace): Promise<User> {
  const user = newUser({ kubeconfig: await shop.admin() });
  await user.expectExit(0, "init", "--namespace", shop.name, "--name", shop.name);
  await appendFile(join(user.folder, "environments/default.yaml"), `allowLoss: [data/${shop.name}/deployment/web]\n`);
  return user;
}

/** The arguments of `during`, with one pod-starts probe for each entry. */
function during(user: User, { name: namespace }: Namespace, probes: Record<string, object>, script: string) {
  const select = { namespace, owner: "deployment/web" };
  const drill = user.write("starts.yaml", {
    name: "starts",
    title: "New pods start",
    why: "Running pods hide what only a new one needs.",
    probes: Object.fromEntries(
      Object.entries(probes).map(([name, own]) => [name, { kind: "pod-starts", select, ...own }]),
    ),
    baseline: { for: "1s", within: "2m" },
    faults: [],
    observe: "1s",
    slos: Object.keys(probes).map((probe) => ({ name: probe, probe, always: true })),
    recovery: { timeout: "2m", stableFor: "1s" },
  });
  return ["during", "--drill", drill, "--", "sh", "-ec", script];
}

const once = { once: "after-recovery" };
const repeated = { every: "4s", timeout: "40s" };
const jobsIn = async (shop: Namespace) => (await shop.names("batch/v1/jobs", "pods")).join().includes("firedrill");
const nothingLeft = (shop: Namespace) => until("firedrill's pods to be gone", async () => !(await jobsIn(shop)));

describe("pod-starts, with one namespace's rights", function () {
  this.timeout("10m");
  useCluster();

  it("starts a placeholder, and says why a copy of the changed workload can't be pulled", async () => {
    const shop = await createNamespace("routes", allowed);
    await shop.deploy("web", { replicas: 1, ...allowed, container: { imagePullPolicy: "Never" } });
    const user = await teamOf(shop);
    const script = "kubectl rollout pause deployment/web; kubectl set image deployment/web app=test/app:missing";
    await user.expectExit(1, ...during(user, shop, { idle: once, copy: { ...once, start: "copy" } }, script));
    const { slos, verdict } = user.report();
    assert.deepEqual(
      slos.map((one) => one.verdict),
      ["held", "broken"],
    );
    assert.match(verdictText(verdict), /not pulled: Container image "test\/app:missing" is not present/);
    await nothingLeft(shop);
  });

  it("copies no workload that hasn't opted in, and then runs no command", async () => {
    const shop = await createNamespace("routes");
    await shop.deploy("web", { replicas: 1 });
    const user = await teamOf(shop);
    const args = during(user, shop, { copy: { ...once, start: "copy" } }, "echo begun");
    const { stdout, stderr } = await user.expectExit(3, ...args);
    assert.match(stderr, /probe copy would copy .* without the opt-in/);
    assert.deepEqual([stdout, await jobsIn(shop)], ["", false]);
    await user.expectExit(0, ...during(user, shop, { idle: once }, "true"));
  });

  it("holds while copies start, which get none of the Service's requests, and breaks on a full quota", async () => {
    const shop = await createNamespace("routes", allowed);
    await shop.deploy("web", { replicas: 1, ...allowed, args: ["--drain-ms=0"] });
    const [user, client] = await Promise.all([teamOf(shop), shop.client("web")]);
    const pods = { kind: "pods-ready", select: { namespace: shop.name } };
    const watch = "kubectl get endpointslices --watch --request-timeout=10s --output=yaml > endpoints || true";
    await user.expectExit(0, ...during(user, shop, { copy: { ...repeated, start: "copy" }, pods }, watch));
    const seen = await client.stop();
    assert.equal(seen.failed, 0);
    const endpoints = await readFile(join(user.folder, "endpoints"), "utf8");
    assert.match(endpoints, /kind: Pod/);
    assert.doesNotMatch(endpoints, /firedrill-start/);
    await nothingLeft(shop);

    const script =
      "kubectl create configmap begun; until kubectl get events | grep -q FailedCreate; do sleep 1; done; sleep 8";
    const broken = user.expectExit(1, ...during(user, shop, { idle: repeated }, script));
    await shop.kubectl("wait", "--for=create", "configmap/begun", "--timeout=2m");
    await shop.kubectl("create", "quota", "full", "--hard=pods=1");
    await until(
      "three refusals",
      async () => new Set((await shop.kubectl("get", "events")).match(/FailedCreate +\S+/g)).size > 2,
    );
    await shop.kubectl("delete", "quota", "full");
    await broken;
    assert.match(JSON.stringify(user.report().slos), /not admitted: .*quota: full/);
  });

  it("is bad for a pod that starts without its proxy", async () => {
    const shop = await createNamespace("routes", allowed);
    const { controlPlane, deployments } = await installMesh("linkerd", { namespaces: [shop.name], strict: true });
    await shop.deploy("web", { replicas: 1, ...allowed });
    const user = await teamOf(shop);
    await user.expectExit(0, ...during(user, shop, { idle: once }, "true"));
    await controlPlane.kubectl("delete", "deployment", deployments.injector, "--cascade=foreground");
    await user.expectExit(1, ...during(user, shop, { idle: once }, "true"));
    assert.match(verdictText(user.report().verdict), /not meshed: it started without its Linkerd proxy/);
  });

  it("leaves nothing after SIGKILL: by recover, by a sweep, or by its deadline", async () => {
    const shop = await createNamespace("routes", allowed);
    await shop.deploy("web", { replicas: 1, ...allowed });
    await shop.kubectl("rollout", "pause", "deployment/web");
    await shop.kubectl(
      "patch",
      "deployment/web",
      "-p",
      '{"spec":{"template":{"spec":{"nodeSelector":{"no":"such"}}}}}',
    );
    const user = await teamOf(shop);
    const kill = async (timeout: string): Promise<void> => {
      const [, , drill] = during(user, shop, { idle: { ...once, timeout } }, "true");
      const running = user.start("run", drill!, "--yes", "--no-watchdog");
      await until("its pod", () => jobsIn(shop));
      running.child.kill("SIGKILL");
      await running.ended;
    };
    await user.expectExit(1, ...during(user, shop, { idle: { ...once, timeout: "8s" } }, "true"));
    assert.match(verdictText(user.report().verdict), /not scheduled: 0\/3 nodes are available/);
    await nothingLeft(shop);

    await kill("20m");
    await user.expectExit(0, "recover");
    await nothingLeft(shop);
    await kill("20m");
    await rm(join(user.folder, "runs"), { recursive: true });
    await user.expectExit(0, "recover", "--sweep", "--env", "environments/default.yaml");
    await nothingLeft(shop);
    await kill("10s");
    await nothingLeft(shop);
  });
});
