import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { parse, stringify } from "yaml";
import { labEnvironmentFile } from "../../lab/index.ts";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { expectExit } from "../e2e/firedrill.ts";
import { put } from "../scratch.ts";

const restricted = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
  runAsNonRoot: true,
  runAsUser: 1000,
  seccompProfile: { type: "RuntimeDefault" },
};
const container = (name: string): object => ({
  name,
  image: "busybox",
  command: ["tail", "-f", "/dev/null"],
  securityContext: restricted,
});

describe("a namespace with the Pod Security level restricted", function () {
  this.timeout("3m");
  const cluster = clusterUnderTest();
  const states = async (): Promise<string> =>
    cluster.kubectl(
      "-n",
      "guarded",
      "exec",
      "shop",
      "-c",
      "app",
      "--",
      "sh",
      "-c",
      'for d in /proc/[0-9]*; do sed -n "s/^Name:.//p; s/^State:.//p" $d/status | xargs; done | grep tail | sort | xargs',
    );
  beforeEach(async () => {
    await cluster.apply(
      {
        apiVersion: "v1",
        kind: "Namespace",
        metadata: { name: "guarded", labels: { "pod-security.kubernetes.io/enforce": "restricted" } },
      },
      {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "shop", namespace: "guarded" },
        spec: { shareProcessNamespace: true, containers: [container("app"), container("helper")] },
      },
    );
    await cluster.kubectl("-n", "guarded", "wait", "--for=condition=Ready", "pod/shop", "--timeout=60s");
  });
  afterEach(() => cluster.kubectl("delete", "namespace", "guarded", "--timeout=60s"));

  it("lets container-signal stop one container's processes, and not its neighbour's", async () => {
    const running = cluster.start(
      cluster.write({
        faults: ["id: stop, kind: container-signal, at: 0s, for: 4s, select: { namespace: guarded, names: [shop] }"],
        probes: ["nodes: { kind: nodes-ready, every: 250ms }"],
        slos: ["name: the nodes are ready, probe: nodes, recoversWithin: 50s"],
      }),
    );
    await running.says(/fault stop: injected/);
    assert.equal(await states(), "tail S (sleeping) tail T (stopped)");
    const { code, stdout, stderr } = await running.ended;
    assert.equal(code, 0, stdout + stderr);
    assert.equal(await states(), "tail S (sleeping) tail S (sleeping)");
  });

  it("rejects the pod that node faults need, and the plan says what to do", async () => {
    // Without AWS, machines are only known as nodes.
    const {
      aws: _aws,
      etcd: _etcd,
      roles: _roles,
      ...settings
    } = parse(readFileSync(await labEnvironmentFile(cluster.lab), "utf8")) as Record<string, unknown>;
    const file = put(
      cluster.runs.drills(),
      "environment.yaml",
      stringify({ ...settings, reach: { kubernetes: { namespace: "guarded" } } }),
    );
    const node = await cluster.kubectl("get", "nodes", "-o", "jsonpath={.items[0].metadata.name}");
    const drill = cluster.write({
      faults: [`id: pause, kind: process-pause, for: 4s, process: { name: tail }, select: { names: [${node}] }`],
      probes: ["nodes: { kind: nodes-ready, every: 250ms }"],
      slos: ["name: the nodes are ready, probe: nodes, recoversWithin: 50s"],
    });
    const { stderr } = await expectExit(2, "plan", drill, "--env", file);
    assert.match(
      stderr,
      /namespace guarded has the Pod Security level restricted, but only a privileged pod can access its node; set reach\.kubernetes\.namespace to one with the level privileged/,
    );
  });
});
