import assert from "node:assert/strict";
import { join } from "node:path";
import { parse } from "yaml";
import { eventually } from "../eventually.ts";
import { afterTest, put, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill, type Ended } from "./firedrill.ts";
import { startLocalCluster, type LocalCluster } from "./local-cluster.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";

describe("firedrill init, on a cluster with a Deployment and an etcd beside it", function () {
  this.timeout("5m");
  let cluster: LocalCluster;
  let etcd: LocalEtcd;
  let cwd: string;
  const expect = async (code: number, ...args: string[]): Promise<Ended> =>
    expectEnded(code, args, await startFiredrill(args, { cwd }).ended);

  before(async () => {
    cwd = tempFolder();
    [cluster, etcd] = await Promise.all([
      startLocalCluster({ "node-1": "eu-west-1a", "node-2": "eu-west-1b" }),
      startLocalEtcd(3),
    ]);
    for (const words of [
      "create deployment api --image=api --replicas=3",
      "rollout status deployment/api --timeout=240s",
    ])
      await cluster.kubectl(words.split(" "));
  });
  after(async () => {
    await Promise.all([cluster.close(), etcd.close()]);
  });

  it("suggests a drill for a workload without a Service, whose plan says that no requests are measured", async () => {
    const { stdout } = await expect(0, "init", "--kubeconfig", cluster.api.kubeconfig);
    assert.match(stdout, /^next +firedrill plan pod-kill --set workload=api$/m);
    // Nothing has opted in yet.
    const plan = await expect(3, "plan", "pod-kill", "--set", "workload=api");
    assert.match(
      `${plan.stdout}${plan.stderr}`.replaceAll(/\s+/g, " "),
      /no requests are measured, because no Service in namespace default selects the pods of deployment\/api/,
    );
  });

  it("requires requests of a workload behind a Service, and says what to allow", async () => {
    await expect(0, "init", "strict.yaml", "--kubeconfig", cluster.api.kubeconfig);
    const written = parse(textAt(cwd, "strict.yaml")) as Record<string, unknown>;
    assert.equal(written["requireRequests"], "services");
    put(cwd, "strict.yaml", JSON.stringify({ ...written, traffic: undefined }));
    const plan = async (): Promise<string> => {
      const { stdout, stderr } = await expect(3, "plan", "pod-kill", "--set", "workload=api", "--env", "strict.yaml");
      return `${stdout}${stderr}`.replaceAll(/\s+/g, " ");
    };
    assert.doesNotMatch(await plan(), /requires measured requests/);
    await cluster.kubectl("expose deployment api --port=80".split(" "));
    afterTest(() => cluster.kubectl("delete service api".split(" ")));
    await eventually("its endpoints", async () => (await plan()).includes("requires measured requests"));
    assert.match(await plan(), /allows no traffic to this Service\. Add "\*\.default\.svc" to its traffic\.hosts/);
  });

  it("names a missing kubeconfig, and no environment file", async () => {
    const { stderr } = await expect(2, "init", "none.yaml", "--kubeconfig", join(cwd, "nowhere"));
    assert.match(stderr, /nowhere/);
    assert.doesNotMatch(stderr, /environment file/);
  });

  it("finds the machines of both", async () => {
    const { stdout } = await expect(
      0,
      "init",
      "both.yaml",
      "--kubeconfig",
      cluster.api.kubeconfig,
      "--etcd",
      etcd.endpoints[0]!,
    );
    assert.match(stdout, /^then {5}firedrill run etcd-/m);
    const { machines, kubernetes } = parse(textAt(cwd, "both.yaml")) as {
      machines: object[];
      kubernetes: object;
    };
    assert.deepEqual([machines.length, Object.keys(kubernetes).includes("clusterUid")], [1, true]);
  });
});
