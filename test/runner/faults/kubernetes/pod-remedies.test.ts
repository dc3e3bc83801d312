import assert from "node:assert/strict";
import type { FaultPlan } from "../../../../runner/core/index.ts";
import containerSignal from "../../../../runner/faults/kubernetes/container-signal/container-signal.ts";
import podEvict from "../../../../runner/faults/kubernetes/pod-evict/pod-evict.ts";
import rolloutRestart from "../../../../runner/faults/kubernetes/rollout-restart/rollout-restart.ts";
import { podOf } from "../../../../runner/platform/kubernetes/objects.ts";
import { hangRemedies, shutdownRemedies } from "../../../../runner/faults/kubernetes/objects/pod-remedies.ts";
import { planned, selecting } from "../fault-under-test.ts";

const changesOf = ([, { remedies = [] }]: readonly [unknown, FaultPlan]): string[] =>
  remedies.map(({ change }) => change);

describe("the remedies for a pod's spec", () => {
  const all = { select: { owner: "deployment/web" } };

  it("are a preStop sleep for an eviction and a rollout, and a readiness probe for a freeze", async () => {
    const sleep = ["a preStop sleep of a few seconds in deployment/web"];
    assert.deepEqual(changesOf(await planned(podEvict, selecting("web-2"))), sleep);
    assert.deepEqual(changesOf(await planned(rolloutRestart, all)), sleep);
    const [frozen] = changesOf(await planned(containerSignal, { ...selecting("web-2"), signal: "STOP" }));
    assert.match(frozen!, /^a readiness probe in deployment\/web/);
  });

  it("are none if no other pod could have served", async () => {
    assert.deepEqual(changesOf(await planned(podEvict, all)), []);
  });

  it("are none if the application has them, and don't count those of a mesh's proxy", () => {
    const has = { lifecycle: { preStop: { sleep: { seconds: 5 } } }, readinessProbe: { tcpSocket: { port: 80 } } };
    const remediesWith = (app: object, proxy: object): number => {
      const containers = [
        { name: "app", ...app },
        { name: "linkerd-proxy", ...proxy },
      ];
      const pods = [{ ...podOf({ spec: { containers } }, () => ""), workload: "deployment/web" }];
      return shutdownRemedies(pods).length + hangRemedies(pods).length;
    };
    assert.deepEqual([remediesWith(has, {}), remediesWith({}, has)], [0, 2]);
  });
});
