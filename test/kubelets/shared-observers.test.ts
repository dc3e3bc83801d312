import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { CoreV1EventList } from "@kubernetes/client-node";
import { createClusterCertificates } from "../../lab/kubernetes/certificates.ts";
import { unansweredCallersOf } from "./cluster/conntrack.ts";
import {
  clusterSections,
  api,
  createNamespace,
  images,
  newUser,
  until,
  useCluster,
  type Namespace,
} from "./cluster/index.ts";
import { dnsAddress } from "./cluster/layout.ts";
import { installMesh } from "./mesh/index.ts";

/** Fails on /broken, and logs the path and the credentials of each request. */
const server = `require("http").createServer(({ url, headers }, response) => {
  console.log(url, headers.authorization);
  response.writeHead(url === "/broken" ? 500 : 200).end();
}).listen(8080)`;

/** Someone on the laptop, with the `admin` role in one namespace. */
async function teamOf(shop: Namespace) {
  const container = { image: images.node, command: ["node", "-e", server] };
  await shop.deploy("web", { replicas: 1, container, pod: { terminationGracePeriodSeconds: 1 } });
  const kubeconfig = await shop.admin();
  const user = newUser({ kubeconfig });
  const ca = user.write("ca.pem", (await createClusterCertificates(["web"])).ca);
  user.write("env.yaml", {
    name: "staging",
    ...(await clusterSections(kubeconfig, shop.name)),
    traffic: { hosts: [`*.${shop.name}.svc`], maxRate: "100/s", maxRequests: 1_000_000, ca },
    observers: {},
    dns: { server: dnsAddress },
  });
  const drill = (name: string, probe: object = {}, settings: object = {}): string =>
    user.write(`${name}.yaml`, {
      name,
      title: "Watch a Service",
      why: "To see that it answers.",
      probes: {
        requests: {
          kind: "http",
          service: `${shop.name}/web`,
          path: `/${name}`,
          rate: "8/s",
          every: "250ms",
          timeout: "5s",
          ...probe,
        },
      },
      baseline: { for: "500ms", within: "1m" },
      faults: [],
      observe: "1s",
      slos: [{ name: "it answers", probe: "requests", longestOutage: "2m" }],
      recovery: { timeout: "1m", stableFor: "500ms" },
      ...settings,
    });
  const file = (name: string, own: string): string =>
    globSync(join(user.folder, `runs/*-${name}-*/${own}`))
      .map((path) => readFileSync(path, "utf8"))
      .join("");
  return {
    shop,
    user,
    drill,
    file,
    gate: (...drills: string[]) => ["gate", ...drills, "--env", "env.yaml", "--yes"],
    measuring: (name: string) =>
      until(`${name} to measure`, () => file(name, "journal.ndjson").includes('"phase":"inject"')),
    /** How many observer pods the Job controller has reported to the API server. */
    async created(): Promise<number> {
      const path = `/api/v1/namespaces/${shop.name}/events?fieldSelector=involvedObject.kind=Job,reason=SuccessfulCreate`;
      return (await api<CoreV1EventList>(path)).items.length;
    },
    async expectNothingLeft(): Promise<void> {
      assert.equal(await shop.kubectl("get", "jobs", "--output=name"), "");
      await until(
        "their pods and Secrets to go",
        async () => !(await shop.kubectl("get", "pods,secrets", "-lfiredrill/observers", "--output=name")),
      );
    },
  };
}

describe("the observers of a gate", () => {
  useCluster();
  const quota = { apiVersion: "v1", kind: "ResourceQuota", metadata: { name: "team" }, spec: { hard: { pods: "2" } } };

  // These take minutes to end, which pass during the other tests. No other team has rights in their namespace.
  let abandoned: Awaited<ReturnType<typeof teamOf>>;
  before("kill a gate", async () => {
    abandoned = await teamOf(await createNamespace("overhead"));
    const { user, drill, gate, measuring, created } = abandoned;
    const { child } = user.start(...gate(drill("first"), drill("second")));
    await measuring("first");
    child.kill("SIGKILL");
    assert.equal(await created(), 1);
  });

  it("are one pod for all runs, even if it fills the quota, and no run gets another's answers or credentials", async () => {
    const shop = await createNamespace("overhead");
    const { user, drill, gate, file, created, expectNothingLeft } = await teamOf(shop);
    await shop.apply(quota);
    const broken = drill(
      "broken",
      { headers: { authorization: "Bearer first-run" } },
      { baseline: { for: "500ms", within: "2s" } },
    );
    await user.expectExit(4, ...gate(broken, drill("sound")));
    assert.match(file("broken", "journal.ndjson"), /5xx/);
    const { run, verdict, probes } = user.report();
    assert.deepEqual([run.drill, verdict.value, probes[0]!.streams[0]!.bad], ["sound", "held", 0]);
    const requests = (await shop.kubectl("logs", "deployment/web")).match(/^\/(broken|sound) .*/gm)!;
    assert.deepEqual(
      requests.filter((line, index) => line !== requests[index - 1]),
      ["/broken Bearer first-run", "/sound undefined"],
    );
    assert.equal(await created(), 1);
    await expectNothingLeft();
  });

  it("don't blame a rollout for the connections that an earlier freeze left unanswered", async function () {
    this.timeout("5m");
    const shop = await createNamespace("overhead");
    const { user, gate, created } = await teamOf(shop);
    await shop.kubectl("create", "role", "freeze", "--verb=patch", "--resource=pods/ephemeralcontainers");
    await shop.kubectl("create", "rolebinding", "freeze", "--role=freeze", `--serviceaccount=${shop.name}:team`);
    // The frozen pod keeps its share of the connections, and soon has no room for more.
    await shop.deploy("api", {
      container: { readinessProbe: { httpGet: { path: "/", port: 8080 }, periodSeconds: 1, failureThreshold: 60 } },
      args: ["--backlog=100"],
    });
    const set = { namespace: shop.name, workload: "deployment/api", service: "api", rate: "100/s" };
    const drills = [
      { drill: "survey-pod-frozen", set: { ...set, "frozen-for": "20s" } },
      { drill: "survey-rollout", set: { ...set, "stable-for": "15s" } },
    ];
    const { stdout } = await user.expectExit(1, ...gate(user.write("suite.yaml", { name: "both", drills })));
    const { run, verdict } = user.report();
    assert.deepEqual([run.drill, verdict.value, await created()], ["survey-rollout", "held", 1], stdout);
    assert.ok((await unansweredCallersOf(shop.name)).length > 300, "the freeze left too little to run into");
  });

  it("are replaced when one dies, and the next run uses the replacement", async () => {
    const shop = await createNamespace("overhead");
    const { user, drill, gate, file, measuring, created, expectNothingLeft } = await teamOf(shop);
    const running = user.start(...gate(drill("first", {}, { observe: "8s" }), drill("second")));
    await measuring("first");
    await shop.kubectl("delete", "pods", "-lfiredrill/observers", "--wait=false");
    await running.ended;
    assert.match(file("first", "journal.ndjson"), /observer-replaced/);
    assert.deepEqual([user.report().run.drill, user.report().verdict.value, await created()], ["second", "held", 2]);
    await expectNothingLeft();
  });

  it("are reused in a mesh, and make room for one outside it", async () => {
    const shop = await createNamespace("overhead");
    await installMesh("linkerd", { namespaces: [shop.name] });
    const { user, drill, gate, created, expectNothingLeft } = await teamOf(shop);
    await shop.apply(quota);
    await user.expectExit(
      0,
      ...gate(drill("first", { mesh: true }), drill("second", { mesh: true }), drill("outside", { mesh: false })),
    );
    assert.equal(await created(), 2);
    await expectNothingLeft();
  });

  for (const how of ["Ctrl-C", "firedrill stop"])
    it(`are no leftovers while it runs, and are removed after ${how}`, async () => {
      const { user, drill, gate, measuring, expectNothingLeft } = await teamOf(await createNamespace("overhead"));
      const running = user.start(...gate(drill("first", {}, { observe: "5m" }), drill("second")));
      await measuring("first");
      await user.expectExit(0, "status", "--env", "env.yaml");
      if (how === "Ctrl-C") await (running.child.kill("SIGINT") && running.ended);
      else await user.expectExit(0, "stop", "--env", "env.yaml");
      await expectNothingLeft();
    });

  it("keep no certificates after it was killed, and are removed by recover", async () => {
    const shop = await createNamespace("overhead");
    const { user, drill, gate, file, measuring, expectNothingLeft } = await teamOf(shop);
    const running = user.start(...gate(drill("first"), drill("second")));
    await measuring("first");
    running.child.kill("SIGKILL");
    await until("its run to end", () => file("first", "report.json") !== "");
    const [pod] = await shop.pods("firedrill/observers");
    assert.equal(await shop.kubectl("exec", pod!.metadata!.name!, "--", "ls", "/dev/shm"), "");
    assert.match((await user.expectExit(6, "status", "--env", "env.yaml")).stdout, /has left observers/);
    assert.match((await user.expectExit(0, "recover")).stdout, /removed the observers of run \S+-gate-/);
    await expectNothingLeft();
  });

  it("are removed by the watchdog if a run is killed with it", async () => {
    const shop = await createNamespace("overhead");
    const { user, drill, gate, measuring, expectNothingLeft } = await teamOf(shop);
    const { child } = user.start(...gate(drill("first", {}, { observe: "5m" })));
    await measuring("first");
    const run = parseInt(readFileSync(`/proc/${child.pid!}/task/${child.pid!}/children`, "utf8"), 10);
    for (const pid of [child.pid!, run]) process.kill(pid, "SIGKILL");
    await until("their removal", async () => (await shop.pods("firedrill/observers")).length === 0);
    await expectNothingLeft();
  });

  it("end by themselves after it was killed", async function () {
    this.timeout("12m");
    const { shop, expectNothingLeft } = abandoned;
    await until("their end", async () => (await shop.pods("firedrill/observers")).length === 0, 480_000);
    await until("their Job to go", async () => (await shop.names("batch/v1/jobs")).length === 0);
    await expectNothingLeft();
  });
});
