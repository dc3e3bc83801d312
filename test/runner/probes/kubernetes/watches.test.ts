import assert from "node:assert/strict";
import type { Probe } from "../../../../runner/kinds/probe.ts";
import endpoints from "../../../../runner/probes/kubernetes/endpoints/endpoints.ts";
import nodesReady from "../../../../runner/probes/kubernetes/nodes-ready/nodes-ready.ts";
import podsGone from "../../../../runner/probes/kubernetes/pods-gone/pods-gone.ts";
import podsReady from "../../../../runner/probes/kubernetes/pods-ready/pods-ready.ts";
import workloadAvailable from "../../../../runner/probes/kubernetes/workload-available/workload-available.ts";
import { openOnCluster } from "./sample-cluster.ts";

const web = { namespace: "shop", labels: { app: "web" } };

describe("a probe that watches Kubernetes", () => {
  const probes: Record<string, [probe: Probe<never>, spec: Parameters<typeof openOnCluster>[1]]> = {
    "pods-ready": [podsReady, { select: web }],
    "pods-gone": [podsGone, { select: web }],
    "workload-available": [workloadAvailable, { select: { owner: "deployment/web" } }],
    endpoints: [endpoints, { select: { namespace: "shop", names: ["web"] } }],
    "nodes-ready": [nodesReady, {}],
  };
  for (const [name, [probe, spec]] of Object.entries(probes)) {
    it(`counts a silent API as unknown, not as an outage: ${name}`, async () => {
      const { open, close } = await openOnCluster(probe, spec);
      assert.deepEqual(
        open.streams.map(({ indirect }) => indirect),
        [true],
      );
      await close();
    });
  }
});
