import assert from "node:assert/strict";
import { afterTest } from "../scratch.ts";
import { optInNodes, clusterAdmin, createNamespace, kubectl, newUser, useCluster } from "./cluster/index.ts";

describe("node-drain, where only some nodes run the workload", function () {
  this.timeout("6m");
  useCluster();

  it("refuses a node without it, and by default drains one that has it", async () => {
    const shop = await createNamespace("reach");
    // The cluster's own pods move to node-c, so that the environment allows a drain of the other two.
    const free = ["node-a", "node-b"];
    afterTest(() => kubectl("uncordon", ...free));
    await kubectl("drain", ...free, "--ignore-daemonsets", "--delete-emptydir-data", "--force");
    await kubectl("uncordon", ...free);
    const on = (...values: string[]) => ({
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: values.map((name) => ({
            matchFields: [{ key: "metadata.name", operator: "In", values: [name] }],
          })),
        },
      },
    });
    const spread = {
      maxSkew: 1,
      topologyKey: "topology.kubernetes.io/zone",
      whenUnsatisfiable: "DoNotSchedule",
      nodeTaintsPolicy: "Honor",
      labelSelector: { matchLabels: { app: "plain" } },
    };
    await Promise.all([
      shop.deploy("plain", {
        replicas: 2,
        pod: { affinity: on("node-b", "node-c"), topologySpreadConstraints: [spread] },
      }),
      shop.deploy("other", { replicas: 2, pod: { affinity: on("node-a") } }),
    ]);
    const nodesOf = async (app: string): Promise<string[]> =>
      (await shop.pods(`app=${app}`)).map(({ spec }) => spec!.nodeName!).sort();
    assert.deepEqual(await nodesOf("plain"), ["node-b", "node-c"]);
    const user = newUser();
    user.write("env.yaml", {
      name: "staging",
      kubernetes: {
        kubeconfig: clusterAdmin,
        context: "kubelets",
        clusterUid: await kubectl("get", "namespace", "kube-system", "--output=jsonpath={.metadata.uid}"),
        namespaces: [shop.name],
      },
      optIn: await optInNodes(),
      limits: { nodes: 1, pods: 10 },
    });
    const drill = ["node-drain", "--set", `workload=${shop.name}/plain`, "--env", "env.yaml"];

    const before = await shop.kubectl("get", "pods", "--output=name");
    const { stderr } = await user.expectExit(3, "run", ...drill, "--set", "node=node-a", "--yes");
    assert.match(stderr, /nothing that the SLOs watch is on node-a, .* select node-b or node-c instead/);
    assert.equal(await shop.kubectl("get", "pods", "--output=name"), before);

    // Without regard to the SLOs, seed 1 would draw node-a.
    for (const seed of ["1", "2", "3"]) {
      const { stdout } = await user.expectExit(0, "plan", ...drill, "--seed", seed);
      const plan = stdout.replaceAll(/\s+/g, " ");
      assert.match(plan, /drain node-b: cordon/);
      assert.match(plan, /fault "drain" affects probes pods, workload, served \(through deployment\/plain\)/);
    }

    await user.expectExit(0, "run", ...drill, "--seed", "1", "--yes");
    assert.deepEqual(user.report().plan!.faults[0]!.among?.length, 2);
    assert.deepEqual(
      [await nodesOf("plain"), await nodesOf("other")],
      [
        ["node-c", "node-c"],
        ["node-a", "node-a"],
      ],
    );
  });
});
