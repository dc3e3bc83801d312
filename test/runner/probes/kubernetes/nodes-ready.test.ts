import assert from "node:assert/strict";
import nodesReady from "../../../../runner/probes/kubernetes/nodes-ready/nodes-ready.ts";
import type { FakeKubernetesApi } from "../../fake-kubernetes-api.ts";
import { hit, openOnCluster, put, rawNode } from "./sample-cluster.ts";
import { walks } from "../aws/sample-fleet.ts";

describe("nodes-ready", () => {
  const down = (index: number) => put("nodes", rawNode(index, { ready: false }));

  walks(() => openOnCluster(nodesReady), {
    "is good while as many are ready as at the start": ["good", down(2), "2 of 3 ready"],
    "counts the replacement of a lost node, however ready the lost one looks": [
      hit("worker", { kind: "instance", id: "i-2" }),
      "2 of 3 ready",
      put("nodes", rawNode(2, { name: "node-9", instance: "i-9" })),
      "good",
    ],
  });

  const before = (api: FakeKubernetesApi) => api.put("nodes", rawNode(1, { ready: false }));
  walks(() => openOnCluster(nodesReady, { select: { names: ["node-1"] } }, { before }), {
    "wants one node even if none was ready at the start": ["0 of 1 ready"],
  });

  for (const select of [
    { zone: "eu-west-1a" },
    { notZone: "eu-west-1b" },
    { names: ["node-1"] },
    { labels: { "topology.kubernetes.io/zone": "*-1a" } },
  ]) {
    walks(() => openOnCluster(nodesReady, { select }), {
      [`only counts the nodes of ${JSON.stringify(select)}`]: [down(2), "good", down(1), "bad"],
    });
  }

  it("refuses a selection that matches nothing", () =>
    assert.rejects(openOnCluster(nodesReady, { select: { names: ["nosuch"] } }), /nosuch.*matches no node/));
});
