import assert from "node:assert/strict";
import type { Target } from "../../../runner/core/shapes.ts";
import type { Outage } from "../../../runner/judging/judged-run.ts";
import type { FaultHistory } from "../../../runner/judging/run-history.ts";
import { servedSteps } from "../../../runner/judging/waterfall/kubernetes.ts";
import type { WaterfallInput } from "../../../runner/judging/waterfall/steps.ts";
import http from "../../../runner/probes/services/http/http.ts";
import { sampleTarget } from "../sample-platform.ts";

describe("the first request through a daemon that was killed", () => {
  const daemon = sampleTarget("pod", "linkerd-1", {
    workload: "daemonset/linkerd",
    namespace: "mesh",
    node: "ip-1.example.com",
  });
  const fault = {
    id: "kill",
    intentMs: 0,
    injectedMs: 10,
    failedMs: null,
    targets: [daemon],
    hits: new Map(),
  } as unknown as FaultHistory;
  const outage = (fromMs: number, endMs: number | null): Outage =>
    ({
      start: { min: fromMs, max: fromMs + 100 },
      end: endMs === null ? null : { min: endMs - 100, max: endMs },
    }) as Outage;

  const steps = (target: Target, streams: Record<string, readonly Outage[]>, traits = http.traits) => {
    const input = {
      faults: [fault],
      endMs: 60_000,
      probes: [
        { name: "requests", traits, streams: Object.entries(streams).map(([name, outages]) => ({ name, outages })) },
      ],
    };
    return servedSteps(target, fault, input as unknown as WaterfallInput);
  };

  it("is the end of the last outage through its node, and no other", () => {
    const found = steps(daemon, {
      "requests/ip-1": [outage(20, 1_500), outage(1_700, 2_000)],
      "requests/ip-2": [outage(20, 9_000)],
    });
    assert.deepEqual(found, [
      { step: "first request served", at: { min: 1_900, max: 2_000 }, source: "probe requests" },
    ]);
    assert.deepEqual(steps(daemon, { "requests/ip-1.example.com": [outage(20, 1_500)] })[0]?.at, {
      min: 1_400,
      max: 1_500,
    });
  });

  it("is not seen while the outage lasts", () => {
    assert.deepEqual(steps(daemon, { "requests/ip-1": [outage(20, null)] }), [
      { step: "first request served", at: null, source: "probe requests", remark: { code: "not-seen" } },
    ]);
  });

  it("is omitted if nothing failed, no probe uses the node, or no daemon was hit", () => {
    assert.deepEqual(steps(daemon, { "requests/ip-1": [] }), []);
    assert.deepEqual(steps(daemon, { "requests/ip-2": [outage(20, 900)] }), []);
    assert.deepEqual(steps(daemon, { "requests/ip-1": [outage(20, 900)] }, {}), []);
    assert.deepEqual(steps({ ...daemon, workload: "deployment/web" }, { "requests/ip-1": [outage(20, 900)] }), []);
  });
});
