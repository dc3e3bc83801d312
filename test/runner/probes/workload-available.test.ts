import assert from "node:assert/strict";
import workloadAvailable from "../../../runner/probes/workload-available.ts";
import { openOnCluster, put, rawDeployment, remove } from "./sample-cluster.ts";
import { walks } from "./sample-fleet.ts";

const web = { namespace: "shop", labels: { app: "web" } };

describe("workload-available", () => {
  const reports = (status: Parameters<typeof rawDeployment>[2]) => put("deployments", rawDeployment("web", 3, status));
  const agent = {
    metadata: { name: "agent", uid: "uid-agent", generation: 1, labels: { app: "web" } },
    spec: { template: { metadata: { labels: { app: "agent" } } } },
    status: { desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberReady: 2, observedGeneration: 1 },
  };

  walks(() => openOnCluster(workloadAvailable, { select: web }), {
    "waits for the controller": [
      "good",
      reports({ generation: 2, observed: 1 }),
      "deployment/web: its controller has not processed the latest change",
    ],
    "wants all pods up to date": [reports({ updated: 1 }), "deployment/web: 1 of 3 up to date"],
    "wants the old pods gone": [reports({ all: 4 }), "deployment/web: 1 still on an older version"],
    "wants all pods ready": [reports({ ready: 2 }), "deployment/web: 2 of 3 ready"],
    "wants all pods available": [reports({ available: 1 }), "deployment/web: 1 of 3 available", reports({}), "good"],
    "misses a workload that is deleted": [remove("deployment-web"), "deployment/web is gone"],
    "reads a DaemonSet's own fields": [put("daemonsets", agent), "daemonset/agent: 2 of 3 ready"],
  });

  walks(() => openOnCluster(workloadAvailable, { select: { owner: "deployment/web" }, atLeast: 2 }), {
    "accepts pods of any version with atLeast": [
      reports({ ready: 2, updated: 1 }),
      "good",
      reports({ ready: 1 }),
      "deployment/web: 1 of 2 ready",
    ],
  });

  it("refuses a selection that matches nothing", async () => {
    await assert.rejects(
      openOnCluster(workloadAvailable, { select: { names: ["nosuch"] } }),
      /nosuch.*matches no Deployment, StatefulSet or DaemonSet/,
    );
  });
});
