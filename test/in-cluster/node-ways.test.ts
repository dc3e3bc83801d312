import assert from "node:assert/strict";
import { appendFileSync, readFileSync } from "node:fs";
import { parse, stringify } from "yaml";
import { labEnvironmentFile } from "../../lab/index.ts";
import { expectExit, startFiredrill, type RunsFolder } from "../e2e/firedrill.ts";
import { expectInside } from "../e2e/inside-lab.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { sharedKubernetesLab } from "../e2e/shared-lab.ts";
import { eventually, patiently } from "../eventually.ts";
import { put } from "../scratch.ts";

describe("a fault on nodes that are only reachable through Kubernetes", function () {
  this.timeout("3m");
  let lab: string;
  let runs: RunsFolder;
  let environment: string;
  let paused: string;
  eachInLab((test) => ({ lab, runs } = test), sharedKubernetesLab);
  beforeEach(async () => {
    await expectInside(lab, "kubectl", "run", "idle", "--image=busybox", "--command", "--", "tail", "-f", "/dev/null");
    await expectInside(lab, "kubectl", "wait", "--for=condition=Ready", "pod/idle", "--timeout=60s");
    const { stdout: node } = await expectInside(
      lab,
      "kubectl",
      "get",
      "pod",
      "idle",
      "-o",
      "jsonpath={.spec.nodeName}",
    );
    // Without AWS, machines are only known as nodes.
    const {
      aws: _aws,
      etcd: _etcd,
      roles: _roles,
      ...rest
    } = parse(readFileSync(await labEnvironmentFile(lab), "utf8")) as Record<string, unknown>;
    environment = put(runs.drills(), "environment.yaml", stringify({ ...rest, reach: { kubernetes: {} } }));
    paused = put(
      runs.drills(),
      "paused.yaml",
      stringify({
        name: "paused",
        title: "Pause a process on a node",
        why: "It is quick.",
        probes: { nodes: { kind: "nodes-ready", every: "250ms" } },
        baseline: { for: "1s" },
        faults: [
          { id: "pause", kind: "process-pause", for: "8s", process: { name: "tail" }, select: { names: [node] } },
        ],
        slos: [{ name: "nodes stay ready", probe: "nodes", recoversWithin: "30s" }],
        limits: { instances: 1 },
        recovery: { timeout: "60s", stableFor: "1s" },
      }),
    );
  });
  afterEach(() => expectInside(lab, "kubectl", "delete", "pod", "idle", "--grace-period=0", "--force"));

  const podsOfOurs = async (): Promise<string> =>
    (
      await expectInside(
        lab,
        "kubectl",
        "get",
        "pods",
        "-n",
        "kube-system",
        "-l",
        "app.kubernetes.io/name=firedrill",
        "-o",
        "name",
      )
    ).stdout;
  const stateOfProcess = async (): Promise<string> =>
    (await expectInside(lab, "kubectl", "exec", "idle", "--", "sed", "-n", "s/^State:\\t//p", "/proc/1/status")).stdout;

  it("runs through a pod on the node, is undone, and leaves no pod", async () => {
    const running = startFiredrill(["run", paused, "--env", environment, "--out", runs.path, "--yes"]);
    await running.says(/process \d+ is stopped/);
    assert.match(await stateOfProcess(), /stopped/);
    const { code, stdout, stderr } = await running.ended;
    assert.equal(code, 0, stdout + stderr);
    assert.match(await stateOfProcess(), /sleeping/);
    assert.equal(await podsOfOurs(), "");
  });

  it("needs the pods on its machine to pass their health check, before and afterwards", async () => {
    const synced = { among: { namespace: "default", labels: { run: "idle" } }, label: { synced: "yes" } };
    appendFileSync(environment, stringify({ healthChecks: { synced } }));
    const drill = parse(readFileSync(paused, "utf8")) as { faults: [{ select: object }] };
    const faults = [{ id: "cut", kind: "network-cut", for: "8s", select: drill.faults[0].select }];
    const cut = put(
      runs.drills(),
      "cut.yaml",
      stringify({ ...drill, faults, recovery: { timeout: "30s", stableFor: "1s" } }),
    );
    const args = ["run", cut, "--env", environment, "--out", runs.path, "--yes"];
    const refused = await expectExit(3, ...args);
    assert.match(refused.stdout + refused.stderr, /health check synced fails before any fault/);

    await expectInside(lab, "kubectl", "label", "pod", "idle", "synced=yes");
    const running = startFiredrill(args);
    await running.says(/fault cut: injected/);
    await expectInside(lab, "kubectl", "label", "pod", "idle", "synced-");
    const { code, stdout, stderr } = await running.ended;
    assert.equal(code, 4, stdout + stderr);
    assert.match(stdout, /idle\s+fails\s+health\s+check\s+synced/);
  });

  it("expires when firedrill is killed, and a sweep can reach the node again", async () => {
    const running = startFiredrill(["run", paused, "--env", environment, "--out", runs.path, "--yes", "--no-watchdog"]);
    await running.says(/process \d+ is stopped/);
    running.child.kill("SIGKILL");
    await running.ended;
    const isResumed = async () => (await stateOfProcess()).includes("sleeping");
    await eventually("the pause to expire", isResumed, { ...patiently, everyMs: 1_000 });
    const { stdout } = await expectExit(0, "recover", "--sweep", "--env", environment);
    assert.match(stdout, /nothing in environment/);
    assert.equal(await podsOfOurs(), "");
  });
});
