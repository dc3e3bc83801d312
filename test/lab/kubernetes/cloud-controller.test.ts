import assert from "node:assert/strict";
import { nodes, pods } from "../../../lab/kubernetes/client/index.ts";
import { deleteIfGone } from "../../../lab/kubernetes/cloud-controller.ts";
import { clusterTimings } from "../../../lab/kubernetes/names.ts";
import { createFakeClient } from "./fake-client.ts";

describe("the cloud controller", () => {
  const cases = [
    ["leaves a node that is ready", "True", "i-gone", "fast", [1, 1]],
    ["leaves a silent node whose instance is there", "Unknown", "i-there", "fast", [1, 1]],
    ["deletes a silent node whose instance is gone, and its pods", "Unknown", "i-gone", "fast", [0, 0]],
    ["leaves the pods to Kubernetes with the timing of AWS", "Unknown", "i-gone", "aws", [0, 1]],
  ] as const;
  for (const [what, status, instanceId, profile, left] of cases) {
    it(what, async () => {
      const client = createFakeClient();
      const node = await client.create(nodes, {
        metadata: { name: "n" },
        spec: { providerID: `aws:///eu-west-1a/${instanceId}` },
        status: { conditions: [{ type: "Ready", status }] },
      });
      await client.create(pods, {
        metadata: { namespace: "shop", name: "p" },
        spec: { nodeName: "n", containers: [] },
      });
      await deleteIfGone(node, {
        client,
        timing: clusterTimings[profile],
        isGone: async (id) => id === "i-gone",
        log: () => {},
      });
      assert.deepEqual([client.all(nodes).length, client.all(pods).length], left);
    });
  }
});
