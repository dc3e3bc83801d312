import assert from "node:assert/strict";
import type { Answer, Followed, Moment } from "../../../../runner/core/index.ts";
import type { Probe } from "../../../../runner/kinds/probe.ts";
import endpoints from "../../../../runner/probes/kubernetes/endpoints/endpoints.ts";
import nodesReady from "../../../../runner/probes/kubernetes/nodes-ready/nodes-ready.ts";
import podsGone from "../../../../runner/probes/kubernetes/pods-gone/pods-gone.ts";
import podsReady from "../../../../runner/probes/kubernetes/pods-ready/pods-ready.ts";
import workloadAvailable from "../../../../runner/probes/kubernetes/workload-available/workload-available.ts";
import { watchedStream } from "../../../../runner/probes/kubernetes/watching/watches.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { openOnCluster } from "./sample-cluster.ts";

const web = { namespace: "shop", labels: { app: "web" } };

describe("a probe that watches Kubernetes", () => {
  const probes: Record<string, [probe: Probe<object>, spec: Parameters<typeof openOnCluster>[1]]> = {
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

  it("doesn't date the end of an outage before its start, whatever it hears while it is unknown", () => {
    const listeners: ((moment: Moment) => void)[] = [];
    const source: Followed = {
      doubt: () => undefined,
      settled: async () => {},
      onChange: (listener) => (listeners.push(listener), () => {}),
    };
    let answer: Answer;
    const turns: number[] = [];
    const input = { name: "p", clock: simulatedClock(), timeoutMs: 1_000, collections: [source], judge: () => answer };
    watchedStream(input).subscribe!(({ notYetMs }) => turns.push(notYetMs));
    for (const [value, notYetMs] of [
      ["good", 0],
      ["bad", 500],
      ["unknown", 100],
      ["good", 900],
    ] as const) {
      answer = { value };
      listeners[0]!({ live: true, notYetMs, seenMs: 1_000 });
    }
    assert.deepEqual(turns, [500, 500]);
  });
});
