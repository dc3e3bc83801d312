import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { RunsFolder } from "../e2e/firedrill.ts";
import { commandsIn } from "../printed-commands.ts";
import {
  clusterSections,
  createNamespace,
  from,
  images,
  kubectl,
  newUser,
  onNode,
  run,
  until,
  useCluster,
  type workload,
} from "./cluster/index.ts";
import { verdictText } from "../verdict-text.ts";
import { installMesh } from "./mesh/index.ts";

/** `/call/<host>` asks that host over a kept-alive connection, and answers `new`, `reused` or the error's code. */
const program = `const agent = new http.Agent({ keepAlive: true, keepAliveMsecs: 600000 });
const call = (host, done) => {
  const request = http.get("http://" + host + "/", { agent, signal: AbortSignal.timeout(1500) }, (response) =>
    response.resume().on("end", () => done(request.reusedSocket ? "reused" : "new")),
  ).on("error", ({ code }) => done(code));
};
const server = http.createServer({ keepAliveTimeout: 600000 }, ({ url }, response) => {
  const [, action, host] = url.split("/");
  if (action === "call") call(host, (outcome) => response.end(outcome));
  else if (action === "lookup") dns.lookup(host, (error) => response.end(error?.code ?? "found"));
  else response.end();
});
process.on("SIGTERM", () => process.exit());
if (process.env.NEEDS) call(process.env.NEEDS, (outcome) => outcome === "new" ? server.listen(8080) : process.exit(1));
else server.listen(8080);`;
const container = { image: images.node, command: ["node", "-e", program] };

async function setUp(web: Parameters<typeof workload>[1] = {}, mesh?: "linkerd" | "istio") {
  const shop = await createNamespace("dependency");
  if (mesh) await installMesh(mesh, { namespaces: [shop.name] });
  await Promise.all([
    shop.deploy("db", { replicas: 1, container }),
    shop.deploy("web", { replicas: 1, container, ...web }),
  ]);
  const kubeconfig = await shop.admin();
  const user = newUser({ kubeconfig });
  const environment = { name: shop.name, ...(await clusterSections(kubeconfig, shop.name)) };
  const env = user.write("env.yaml", environment);
  const select = { namespace: shop.name, owner: "deployment/web" };
  const drill = (fault: object = {}) => [
    user.write("drill.yaml", {
      name: "dependency",
      title: "Lose a dependency",
      why: "Dependencies fail.",
      limits: { podsOfWorkload: "all" },
      probes: { pods: { kind: "pods-ready", every: "500ms", timeout: "3s", select } },
      baseline: { for: "1s", within: "1m" },
      faults: [{ id: "cut", kind: "dependency-failure", for: "8s", select, to: { service: "db" }, ...fault }],
      slos: [{ name: "it is back", probe: "pods", recoversWithin: "2m", outageUntilUndo: "expected" }],
      recovery: { timeout: "2m", stableFor: "1s" },
    }),
    "--env",
    env,
  ];
  const { stderr } = await user.expectExit(3, "plan", ...drill());
  // The administrator's context has another name.
  for (const command of commandsIn(stderr).filter((line) => line.includes("firedrill-ephemeral")))
    await kubectl(...command.split(" ").slice(3));

  const pod = async (app = "web") => (await shop.pods(`app=${app}`))[0]!;
  const ask = async (app: string, path: string) =>
    run(
      from("inside", "curl", "-sSm", "20", "--noproxy", "*", `http://${(await pod(app)).status!.podIP}:8080/${path}`),
    );
  const answers = (path: string, outcome: RegExp) =>
    until(`${path} to give ${outcome}`, async () => outcome.test(await ask("web", path)));
  const fault = () => user.report().faults[0]!;
  /** Calls `witness` once the rules are in place. */
  async function during(keys: object, witness: () => Promise<unknown>, code = 0) {
    const running = user.start("run", ...drill(keys), "--yes", "--verbose");
    await running.says(/injected/i);
    const witnessed = witness();
    await Promise.allSettled([witnessed]);
    const ended = await running.ended;
    assert.equal(ended.code, code, ended.stdout + ended.stderr);
    await witnessed;
  }
  async function expectNothingLeft(): Promise<void> {
    await answers("call/db", /new|reused/);
    assert.doesNotMatch(JSON.stringify((await pod()).metadata!.annotations ?? {}), /firedrill/);
    await until("the helpers to end", async () =>
      (await pod()).status!.ephemeralContainerStatuses!.every(({ state }) => state?.terminated),
    );
  }
  await answers("call/db", /reused/);
  return { shop, user, env, environment, drill, pod, ask, answers, fault, during, expectNothingLeft };
}

describe("a pod's dependency", function () {
  this.timeout("6m");
  useCluster();

  it("is refused on open and new connections, and can still call the pod", async () => {
    const { ask, pod, fault, during, expectNothingLeft } = await setUp();
    const [db, web] = await Promise.all(["db", "web"].map(async (app) => `${(await pod(app)).status!.podIP}:8080`));
    assert.equal(await ask("db", `call/${web}`), "new");
    await during({ for: "6s" }, async () => {
      assert.equal(await ask("web", "call/db"), "ECONNRESET");
      assert.equal(await ask("web", "call/db"), "ECONNREFUSED");
      assert.equal(await ask("web", `call/${db}`), "ECONNREFUSED");
      assert.equal(await ask("db", `call/${web}`), "reused");
    });
    assert.ok(fault().undone!.dependencyUse![0]!.attempts! >= 3);
    await expectNothingLeft();
  });

  it("hangs with all of a range, while callers and the kubelet get their answers", async () => {
    const { ask, pod, during, expectNothingLeft } = await setUp();
    const db = `${(await pod("db")).status!.podIP}:8080`;
    await Promise.all([ask("web", `call/${db}`), ask("db", "call/web")]);
    const { conditions } = (await pod()).status!;
    const readySince = (list = conditions) => list!.find(({ type }) => type === "Ready")!.lastTransitionTime;
    await during({ mode: "hang", to: { cidr: "10.89.0.0/16" } }, async () => {
      for (const connection of ["open", "new"]) assert.equal(await ask("web", `call/${db}`), "ABORT_ERR", connection);
      assert.equal(await ask("db", "call/web"), "reused");
      assert.equal(await ask("web", "call/db"), "reused", "the Service's address is outside the range");
    });
    assert.equal(readySince((await pod()).status!.conditions), readySince());
    await expectNothingLeft();
  });

  it("doesn't resolve in any spelling, while other names do", async () => {
    const { shop, ask, pod, during, expectNothingLeft } = await setUp();
    await shop.kubectl("expose", "deployment/db", "--name=db2");
    await during({ mode: "unresolved" }, async () => {
      assert.equal(await ask("web", "call/db"), "ECONNRESET");
      for (const name of ["db", `Db.${shop.name}`, `db.${shop.name}.SVC.cluster.local.`])
        assert.equal(await ask("web", `lookup/${name}`), "ENOTFOUND", name);
      assert.equal(await ask("web", "lookup/db2"), "found");
      assert.equal(await ask("web", `call/${(await pod("db")).status!.podIP}:8080`), "new");
    });
    await expectNothingLeft();
  });

  it("may be a headless Service, an ExternalName or a host name", async () => {
    const { shop, ask, during } = await setUp();
    await shop.kubectl("expose", "deployment/db", "--name=headless", "--cluster-ip=None");
    await shop.kubectl(
      "create",
      "service",
      "externalname",
      "alias",
      `--external-name=db.${shop.name}.svc.cluster.local`,
    );
    const cases = {
      "headless:8080": { service: "headless" },
      alias: { service: `${shop.name}/alias` },
      db: { host: "db", port: 80 },
    };
    for (const [host, to] of Object.entries(cases))
      await during({ to, for: "5s" }, async () => assert.match(await ask("web", `call/${host}`), /^ECONN/));
  });

  it("proves nothing if only firedrill's check tried it, or a new pod could use it", async () => {
    const { shop, user, drill, fault, during } = await setUp();
    await user.expectExit(4, "run", ...drill({ mode: "hang", for: "5s" }), "--yes");
    assert.match(verdictText(user.report().verdict), /nothing has tried to use it/);
    assert.equal(fault().undone!.dependencyUse![0]!.attempts, 0);
    await during({ requireUse: false, for: "12s" }, () => shop.kubectl("scale", "deployment/web", "--replicas=2"), 4);
    assert.match(verdictText(user.report().verdict), /started meanwhile, and could reach Service db/);
  });

  for (const [start, env] of Object.entries({ ready: [], crashed: [{ name: "NEEDS", value: "db" }] }))
    it(`is gone before the application restarts, which is then ${start}`, async () => {
      const { shop, user, drill, fault, expectNothingLeft } = await setUp();
      await shop.deploy("web", { replicas: 1, container: { ...container, env } });
      await user.expectExit(0, "run", ...drill({ restart: true, requireUse: false, for: "12s" }), "--yes");
      assert.equal(fault().undone!.dependencyUse![0]!.start, start);
      await expectNothingLeft();
    });

  it("comes back by itself after firedrill is killed, or by a sweep even if the helper is killed too", async () => {
    const { user, env, drill, pod, ask, answers, expectNothingLeft } = await setUp();
    for (const lasts of ["5s", "100s"]) {
      const running = user.start("run", ...drill({ for: lasts }), "--yes", "--no-watchdog");
      await answers("call/db", /ECONNREFUSED/);
      running.child.kill("SIGKILL");
      await running.ended;
      if (lasts === "5s") {
        await answers("call/db", /new/);
        await until(
          "the helper's end",
          async () => (await pod()).status!.ephemeralContainerStatuses![0]!.state!.terminated !== undefined,
        );
      } else {
        const { spec, status } = await pod();
        const id = status!
          .ephemeralContainerStatuses!.find(({ state }) => state?.running)!
          .containerID!.split("//")[1]!;
        await run(onNode(spec!.nodeName!, "ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=KILL", id));
        rmSync(join(user.folder, "runs"), { recursive: true });
        assert.equal(await ask("web", "call/db"), "ECONNREFUSED");
      }
      await user.expectExit(0, "recover", "--env", env, ...(lasts === "5s" ? [] : ["--sweep"]));
      if (lasts === "5s")
        assert.match(new RunsFolder(join(user.folder, "runs")).journal(), /"dependencyUse":.*"attempts":[1-9]/);
      await expectNothingLeft();
    }
  });

  it("is left alone, with the way out, if its name, the image or Pod Security doesn't fit", async () => {
    const { shop, user, environment, drill, expectNothingLeft } = await setUp();
    await user.expectExit(5, "run", ...drill({ to: { host: `dv.${shop.name}.svc.cluster.local.` } }), "--yes");
    assert.match(verdictText(user.report().verdict), /does not resolve there even without the fault/);
    user.write("env.yaml", { ...environment, observers: { networkImage: images.busybox } });
    await user.expectExit(5, "run", ...drill(), "--yes");
    assert.match(user.report().faults[0]!.error!, /the image has no bash.*observers.networkImage/s);
    await expectNothingLeft();
    await kubectl("label", "namespace", shop.name, "pod-security.kubernetes.io/enforce=baseline");
    assert.match(
      (await user.expectExit(3, "plan", ...drill())).stderr,
      /Pod Security forbids that.*\n +kubectl .* label/,
    );
  });

  it("is cut off before a mesh's proxy gets the connection", async () => {
    const { ask, during, expectNothingLeft } = await setUp({}, "linkerd");
    await during({}, async () => {
      assert.match(await ask("web", "call/db"), /^ECONN/);
      assert.equal(await ask("web", "call/db"), "ECONNREFUSED");
      assert.equal(await ask("db", "call/web"), "new");
    });
    await expectNothingLeft();
  });
});
