import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { stop as stopEsbuild } from "esbuild";
import type { Inventory, Plan } from "../../../runner/core/index.ts";
import { withOtherAddresses } from "../../../runner/faults/machines/network/network-peers.ts";
import {
  observerRefusals,
  observersInWords,
  placeObservers,
  suitObservers,
} from "../../../runner/planning/observers.ts";
import { etcdDemandsOf } from "../../../runner/planning/traffic.ts";
import { observersJob } from "../../../runner/platform/observers/job.ts";
import { observerKinds } from "../../../runner/probes/index.ts";
import { selfExtracting } from "../../../runner/platform/observers/client.ts";
import { bundleObserver } from "../../../scripts/build/observer.ts";
import { afterTest } from "../../scratch.ts";
import { sampleEnvironment, samplePlatform, zones } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";

describe("the observers of a plan", () => {
  const kinds = { faults: {}, probes: observerKinds } as never;
  const nodes = zones.map((zone) => ({ name: zone, zone }));
  const inventory = { ...samplePlatform(), kubernetes: { nodes, pods: [] } } as unknown as Inventory;
  const planned = (observers: unknown, probe: object = { kind: "http", url: "http://pay/", rate: 60, every: 100 }) => {
    const scenario = sampleScenario({ probes: { p: { kind: "", ...probe, observers } } });
    const plan = { faults: [], observers: placeObservers(scenario, inventory, 1) } as unknown as Plan;
    suitObservers(scenario, plan, kinds);
    return [scenario, plan] as const;
  };

  it("are listed once each, with what they send in all", () => {
    const places = ["here", { zone: zones[0] }, "each-zone", { pods: 2 }];
    assert.deepEqual(observersInWords(...planned(places), sampleEnvironment(), kinds).slice(1, -1), [
      ...zones.map((zone) => `${zone}: a pod in namespace default`),
      "pod-1 to pod-2: 2 pods in namespace default, spread over zones and nodes",
      "probe p: 60/s in all, from 6 observers",
    ]);
    const [scenario, plan] = planned("each-zone", { kind: "etcd-write", every: 50 });
    assert.equal(etcdDemandsOf(scenario, kinds, plan)[0]!.perSecond, 60);
  });

  it("need a place that exists, and a request for each window", () => {
    assert.throws(() => planned({ zone: "x" }), /no node is in zone x/);
    assert.throws(() => planned({ machines: { role: "web" } }), /matches no machine/);
    assert.throws(() => planned({ pods: 12 }), /set every to 200ms or more/);
  });

  it("get no credentials through Systems Manager", () => {
    const environment = sampleEnvironment({ reach: { ssm: {} } });
    const refusals = (headers: object) =>
      observerRefusals(
        ...planned({ machines: {} }, { kind: "http", url: "http://pay/", rate: 900, headers }),
        environment,
        inventory,
        kinds,
      );
    assert.deepEqual(refusals({ accept: "*/*" }), []);
    assert.match(refusals({ authorization: "x" })[0]!, /credentials of probe p, and Systems Manager stores/);
  });

  it("run in restricted pods, without a token, until a deadline", () => {
    const { spec } = observersJob(
      { in: "pods", names: ["a"], probes: [] },
      { run: "r", lastsMs: 1_500 } as never,
      {},
      0,
    );
    const { securityContext, containers, automountServiceAccountToken } = spec.template.spec;
    assert.deepEqual(
      [spec.activeDeadlineSeconds, spec.ttlSecondsAfterFinished, automountServiceAccountToken],
      [2, 0, false],
    );
    assert.partialDeepStrictEqual(
      { ...securityContext, ...containers[0]!.securityContext },
      {
        runAsNonRoot: true,
        seccompProfile: { type: "RuntimeDefault" },
        allowPrivilegeEscalation: false,
        capabilities: { drop: ["ALL"] },
      },
    );
  });

  it("have a program that fits into a Secret", async () => {
    afterTest(stopEsbuild);
    const { outputFiles } = await bundleObserver(process.cwd());
    assert.ok(selfExtracting(gzipSync(outputFiles[0]!.contents)).length < 2 ** 20);
  });

  it("are cut off with their nodes: a cut includes the addresses of the peers' pods", async () => {
    const platform = samplePlatform({ instance: (n) => ({ secondary: [`10.${n}.0.1`, `10.${n}.1.16/28`] }) });
    const context = { inventory: platform, world: { environment: sampleEnvironment() } };
    const cut = await withOtherAddresses(["10.200.1.11"], [], context as never);
    assert.deepEqual([cut.length, cut[1], cut[2], cut.at(-1)], [18, "10.1.0.1", "10.1.1.16", "10.1.1.31"]);
  });
});
