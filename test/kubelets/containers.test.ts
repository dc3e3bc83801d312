import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { V1Pod } from "@kubernetes/client-node";
import { knockedIn, knockingScript } from "../../runner/platform/machines/knocking.ts";
import { commandsIn } from "../printed-commands.ts";
import { verdictText } from "../verdict-text.ts";
import { clusterAdmin } from "./cluster/layout.ts";
import {
  clusterSections,
  createNamespace,
  images,
  kubectl,
  newUser,
  onNode,
  run,
  until,
  useCluster,
  type workload,
} from "./cluster/index.ts";
import { installMesh } from "./mesh/index.ts";

type Options = NonNullable<Parameters<typeof workload>[1]>;

const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
const restricted = { runAsUser: 2102, runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } };
const sidecar = { name: "side", image: images.app, args: ["--port=9090"], restartPolicy: "Always", securityContext };
const underShell = {
  image: images.node,
  command: ["sh", "-c", `node -e 'http.createServer((_, r) => r.end()).listen(8080)'; exit`],
};

const statusOf = ({ status }: V1Pod, container: string) =>
  [...status!.containerStatuses!, ...(status!.initContainerStatuses ?? [])].find(({ name }) => name === container)!;

/** As `ps` on the node shows the container's processes: `T node`. */
async function processesOf(pod: V1Pod, container = "app"): Promise<string> {
  const id = statusOf(pod, container).containerID!.split("//")[1]!;
  const lines = (await run(onNode(pod.spec!.nodeName!, "ps", "-ewwo", "state,comm,cgroup"))).split("\n");
  return lines
    .filter((line) => line.includes(id))
    .map((line) => line.split(/\s+/, 2).join(" "))
    .join();
}
const isFrozen = async (pod: V1Pod, container?: string) => /\bT /.test(await processesOf(pod, container));

function drillOf(namespace: string, fault: object, owner = "deployment/web") {
  const select = { namespace, owner };
  return {
    name: "container",
    title: "Hit a container",
    why: "Programs hang and crash.",
    limits: { zones: 0, instances: 0, etcdMembersDown: 0, podsOfWorkload: "all" },
    probes: { pods: { kind: "pods-ready", every: "500ms", timeout: "3s", select } },
    baseline: { for: "1s", within: "1m" },
    faults: [{ id: "hit", kind: "container-signal", at: "0s", select: { ...select, pick: 1 }, ...fault }],
    slos: [
      {
        name: "it is back",
        probe: "pods",
        recoversWithin: "2m",
        ...("for" in fault && { outageUntilUndo: "expected" }),
      },
    ],
    recovery: { timeout: "2m", stableFor: "2s" },
  };
}

async function setUp(options: Options, { isTeam = false, reach = false, level = "privileged" } = {}) {
  const shop = await createNamespace("containers", { labels: { "pod-security.kubernetes.io/enforce": level } });
  await shop.deploy("web", { replicas: 1, args: ["--drain-ms=0"], ...options });
  const kubeconfig = isTeam ? await shop.admin() : clusterAdmin;
  const user = newUser({ kubeconfig });
  const env = user.write("env.yaml", {
    name: shop.name,
    ...(await clusterSections(kubeconfig, shop.name)),
    ...(reach && { reach: { kubernetes: { namespace: shop.name } } }),
  });
  const drill = (fault: object) => [user.write("drill.yaml", drillOf(shop.name, fault)), "--env", env];
  const pod = async () => (await shop.pods("app=web"))[0]!;
  async function expectNothingLeft(): Promise<void> {
    assert.doesNotMatch(await processesOf(await pod()), /\bT |sleep/);
    assert.doesNotMatch(JSON.stringify((await pod()).metadata!.annotations ?? {}), /firedrill/);
    await until("the helpers to end", async () =>
      ((await pod()).status!.ephemeralContainerStatuses ?? []).every(({ state }) => state?.terminated),
    );
  }
  async function grantAsPrinted(): Promise<void> {
    const { stdout, stderr } = await user.expectExit(3, "plan", ...drill({ for: "5s" }));
    assert.match(stdout + stderr, /Via node: add reach: \{ kubernetes: \{\} \}/);
    const grants = [...new Set(commandsIn(stdout + stderr))].filter((line) => line.includes("firedrill-ephemeral"));
    // The administrator's context has another name.
    for (const command of grants) await kubectl(...command.split(" ").slice(3));
  }
  return { grantAsPrinted, user, env, drill, pod, expectNothingLeft };
}

describe("faults on containers", function () {
  this.timeout("6m");
  useCluster();

  it("freezes and kills PID 1 without a shell in a restricted namespace, once the printed right is granted", async () => {
    const { grantAsPrinted, user, drill, pod, expectNothingLeft } = await setUp(
      { container: { securityContext }, pod: { securityContext: restricted, initContainers: [sidecar] } },
      { isTeam: true, level: "restricted" },
    );
    await grantAsPrinted();
    const before = await pod();
    const [{ stdout }] = await Promise.all([
      user.expectExit(0, "run", ...drill({ for: "5s" }), "--yes"),
      until("the freeze", () => isFrozen(before)),
    ]);
    assert.match(stdout, /container app of web-.* from an ephemeral container/s);
    assert.match(verdictText(user.report().verdict), /Fault: container app in pod web-\S+ .*was frozen/);
    await expectNothingLeft();

    await user.expectExit(0, "run", ...drill({ signal: "KILL", container: "side" }), "--yes");
    const after = await pod();
    assert.deepEqual([statusOf(after, "app").restartCount, statusOf(after, "side").restartCount], [0, 1]);
    assert.equal(statusOf(after, "side").lastState?.terminated?.exitCode, 137);
  });

  it("doctor warns of the right that the admin role lacks, and permissions prints it", async () => {
    const { user, drill } = await setUp({}, { isTeam: true });
    const args = drill({ for: "5s" });
    assert.match((await user.expectExit(0, "doctor", ...args)).stdout, /^warning .*pods\/ephemeralcontainers.*PID 1/m);
    assert.match((await user.expectExit(0, "permissions", ...args)).stdout, /pods\/ephemeralcontainers/);
  });

  for (const via of ["exec", "node", "ephemeral-container"]) {
    const container = via === "exec" ? underShell : {};
    const reach = via === "node";

    it(`via ${via}, a freeze ends by itself after firedrill is killed, and recover ends one early`, async () => {
      // A sweep with a cluster's rights would undo the faults of other tests.
      const { grantAsPrinted, user, env, drill, pod, expectNothingLeft } = await setUp(
        { container },
        { reach, isTeam: !reach },
      );
      if (via === "ephemeral-container") await grantAsPrinted();
      const before = await pod();
      for (const lasts of ["8s", "100s"]) {
        const running = user.start("run", ...drill({ via, for: lasts }), "--yes", "--no-watchdog");
        await Promise.race([
          until("the freeze", () => isFrozen(before)),
          running.ended.then((ended) => assert.fail(ended.stdout + ended.stderr)),
        ]);
        running.child.kill("SIGKILL");
        await running.ended;
        assert.ok(await isFrozen(before));
        if (lasts === "8s") await until("the timer", async () => !(await isFrozen(before)));
        const sweeps = lasts !== "8s" && !reach;
        if (sweeps) rmSync(join(user.folder, "runs"), { recursive: true });
        await user.expectExit(0, "recover", "--env", env, ...(sweeps ? ["--sweep"] : []));
        await expectNothingLeft();
      }
      assert.equal(statusOf(await pod(), "app").restartCount, 0);
    });

    it(`via ${via}, holds when a liveness probe restarts the frozen container, and kills it`, async () => {
      const livenessProbe = {
        httpGet: { path: "/healthz", port: 8080 },
        periodSeconds: 2,
        failureThreshold: 5,
        terminationGracePeriodSeconds: 1,
      };
      const { user, drill, pod, expectNothingLeft } = await setUp(
        { container: { ...container, livenessProbe } },
        { reach },
      );
      for (const [index, fault] of [{ for: "25s" }, { signal: "KILL" }].entries()) {
        await user.expectExit(0, "run", ...drill({ via, ...fault }), "--yes");
        assert.equal(statusOf(await pod(), "app").restartCount, index + 1);
        await expectNothingLeft();
      }
    });
  }

  it("freezes one container of a pod that shares its processes, and sends it TERM, without a shell", async () => {
    const { user, drill, pod, expectNothingLeft } = await setUp({
      pod: { shareProcessNamespace: true, initContainers: [sidecar] },
    });
    const before = await pod();
    await Promise.all([
      user.expectExit(0, "run", ...drill({ for: "5s" }), "--yes"),
      until("the freeze", () => isFrozen(before)).then(async () => assert.ok(!(await isFrozen(before, "side")))),
    ]);
    await user.expectExit(0, "run", ...drill({ signal: "TERM" }), "--yes");
    assert.equal(statusOf(await pod(), "app").restartCount, 1);
    await expectNothingLeft();
  });

  it("throttles a native sidecar, and restores its limit", async () => {
    const busy = {
      ...sidecar,
      image: images.busybox,
      args: ["sh", "-c", "while :; do :; done"],
      resources: { limits: { cpu: "100m" } },
    };
    const { user, drill, pod } = await setUp({ pod: { initContainers: [busy] } });
    const limit = async () => statusOf(await pod(), "side").resources?.limits?.["cpu"];
    await Promise.all([
      user.expectExit(0, "run", ...drill({ kind: "cpu-throttle", container: "side", to: "50m", for: "15s" }), "--yes"),
      until("the lower limit", async () => (await limit()) === "50m"),
    ]);
    assert.equal(await limit(), "100m");
    assert.match(verdictText(user.report().verdict), /Fault: container side in pod web-\S+ .*had its CPU throttled/);
  });

  it("from a meshed pod, takes no closed port for a breach, though the proxy accepts the connection", async () => {
    const shop = await createNamespace("containers");
    await shop.deploy("vault", { replicas: 1 });
    await installMesh("linkerd", { namespaces: [shop.name], placement: "first" });
    await shop.deploy("web", { replicas: 1, container: underShell });
    const host = (await shop.pods("app=vault"))[0]!.status!.podIP!;
    const ends = [8080, 8081].map((port) => ({ name: "vault", host, port }));
    const output = await shop.kubectl(
      "exec",
      "deployment/web",
      "-c",
      "app",
      "--",
      "sh",
      "-c",
      knockingScript(ends, true),
    );
    const { open, doubt } = knockedIn(output, ends);
    assert.deepEqual(open, [ends[0]]);
    assert.match(doubt!, /port 8081: the mesh's proxy accepts every connection/);
  });

  it("freezes and kills ztunnel", async () => {
    const shop = await createNamespace("containers");
    const { controlPlane } = await installMesh("istio-ambient", { namespaces: [shop.name] });
    const user = newUser();
    const env = user.write("env.yaml", {
      name: shop.name,
      ...(await clusterSections(clusterAdmin, controlPlane.name)),
    });
    const ztunnel = (await controlPlane.pods("app=ztunnel"))[0]!;
    const select = { namespace: controlPlane.name, names: [ztunnel.metadata!.name] };
    const hit = (fault: object) =>
      user.expectExit(
        0,
        "run",
        user.write("drill.yaml", drillOf(controlPlane.name, { ...fault, select }, "daemonset/ztunnel")),
        "--env",
        env,
        "--yes",
      );
    await Promise.all([
      hit({ kind: "daemon-stop", for: "5s" }),
      until("the freeze", () => isFrozen(ztunnel, "istio-proxy")),
    ]);
    assert.ok(!(await isFrozen(ztunnel, "istio-proxy")));
    await hit({ kind: "daemon-kill", graceSeconds: 1 });
    assert.equal(await processesOf(ztunnel, "istio-proxy"), "");
  });
});
