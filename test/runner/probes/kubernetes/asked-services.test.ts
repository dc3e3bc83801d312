import assert from "node:assert/strict";
import { noteSilence } from "../../../../runner/execution/ask-pods.ts";
import type { HitTarget, Probe } from "../../../../runner/kinds/index.ts";
import { watchCluster } from "../../../../runner/platform/kubernetes/watches.ts";
import endpoints from "../../../../runner/probes/kubernetes/endpoints/endpoints.ts";
import nodesReady from "../../../../runner/probes/kubernetes/nodes-ready/nodes-ready.ts";
import podsReady from "../../../../runner/probes/kubernetes/pods-ready/pods-ready.ts";
import { PodTally } from "../../../../runner/probes/kubernetes/watching/standing.ts";
import workloadAvailable from "../../../../runner/probes/kubernetes/workload-available/workload-available.ts";
import { rawPod } from "../../fake-kubernetes-api.ts";
import {
  httpCheck,
  openOnCluster,
  podTarget,
  put,
  rawDeployment,
  rawLease,
  sampleClusterApi,
  type Listening,
  type OnCluster,
} from "./sample-cluster.ts";
import { walks, type Step } from "../aws/sample-fleet.ts";
import type { Target } from "../../../../runner/core/shapes.ts";

const select = { namespace: "shop" };
const ofPods: Readonly<Record<string, [probe: Probe<object>, spec: Record<string, unknown>]>> = {
  "pods-ready": [podsReady, { select: { ...select, labels: { app: "web" } } }],
  "workload-available": [workloadAvailable, { select: { ...select, owner: "deployment/web" } }],
  endpoints: [endpoints, { select: { ...select, names: ["web"] }, atLeast: 3 }],
};
const frozen = (more = {}) => podTarget("web-1", { survives: true, silenced: true, ...more });

/** Renews the leases of these nodes every ten seconds, for a while. */
async function live({ api, clock }: OnCluster, seconds: number, nodes = [1, 2, 3]): Promise<void> {
  for (let second = 0; second < seconds; second += 1) {
    if (second % 10 === 0) for (const node of nodes) api.put("leases", rawLease(`node-${node}`));
    await clock.advance(1_000);
  }
}

const pass =
  (seconds: number, nodes?: number[]): Step<OnCluster> =>
  (on) =>
    live(on, seconds, nodes);
const freeze =
  (target: Target): Step<OnCluster> =>
  ({ context, clock }) =>
    context.hits.push({ ...target, sentMs: clock.now() });
const allAnswer = () => ({ listening: { silent: new Set<string>() } });

it("a checked pod that stops answering is recorded once", async () => {
  const listening: Listening = { silent: new Set() };
  const on = await openOnCluster(podsReady, ofPods["pods-ready"]![1], { listening });
  const told: unknown[] = [];
  const end = noteSilence(on.context.answers!, {
    append: (type, body) => void told.push([type, (body as { id?: string }).id]),
    runTime: (ms) => ms,
  });
  listening.silent.add("web-2");
  await live(on, 5);
  assert.deepEqual(told, [["silent", podTarget("web-2").id]]);
  end();
  await on.close();
});

for (const [name, [probe, spec]] of Object.entries(ofPods)) {
  describe(`${name}, with pods checked directly`, () => {
    it("is bad once a pod stops answering, whatever Kubernetes reports, and says since when", async () => {
      const listening: Listening = { silent: new Set() };
      const on = await openOnCluster(probe, spec, { listening });
      assert.equal((await on.ask()).value, "good");
      const silentMs = on.clock.now();
      listening.silent.add("web-2");
      await live(on, 3);
      assert.equal((await on.ask()).value, "bad");
      const backMs = on.clock.now();
      listening.silent.clear();
      await live(on, 2);
      assert.equal((await on.ask()).value, "good");
      assert.deepEqual(
        on.turns.map(({ is }) => is.value),
        ["bad", "good"],
      );
      const [went, came] = on.turns;
      assert.ok(went!.notYetMs <= silentMs && silentMs <= went!.seenMs, "it fell silent in between");
      assert.ok(came!.notYetMs <= backMs && backMs <= came!.seenMs, "it was back in between");
      await on.close();
    });

    it("is unknown while checks of a ready pod time out, and bad if that lasts, or a fault has hit the pod", async () => {
      const listening: Listening = { silent: new Set(), as: "late" };
      const on = await openOnCluster(probe, spec, { listening });
      const after = async (seconds: number) => live(on, seconds).then(() => on.ask());
      listening.silent.add("web-2");
      const late = await after(3);
      assert.equal(late.value, "unknown");
      assert.match(late.why!, /firedrill's health checks of .* timed out/);
      listening.silent.clear();
      assert.equal((await after(2)).value, "good");
      assert.ok(on.turns.every(({ is }) => is.value !== "bad"));

      listening.silent.add("web-2");
      const down = await after(8);
      assert.equal(down.value, "bad");
      if (name !== "endpoints") assert.match(down.why!, /pod web-2 fails firedrill's health checks/);
      listening.silent.clear();
      assert.equal((await after(2)).value, "good");

      on.context.hits.push({ ...podTarget("web-2", { survives: true }), sentMs: on.clock.now() });
      listening.silent.add("web-2");
      assert.equal((await after(3)).value, "bad");
      await on.close();
    });

    it("trusts Kubernetes for a pod that didn't answer before the fault either, and says so", async () => {
      const on = await openOnCluster(probe, spec, { listening: { silent: new Set(["web-2"]) } });
      await live(on, 3);
      assert.equal((await on.ask()).value, "good");
      assert.deepEqual(
        on.asked![0]!.workloads.map(({ workload, pods, way }) => [workload, pods, way]),
        [
          ["deployment/web", 2, "direct"],
          ["deployment/web", 1, undefined],
        ],
      );
      await on.close();
    });

    it("counts a silenced pod only once it has answered again", async () => {
      const listening: Listening = { silent: new Set() };
      const on = await openOnCluster(probe, spec, { listening });
      on.context.hits.push({ ...frozen(), sentMs: on.clock.now() });
      listening.silent.add("web-1");
      assert.equal((await on.ask()).value, "bad");
      await live(on, 4);
      on.context.hits[0] = { ...on.context.hits[0]!, undoingMs: on.clock.now() };
      await live(on, 3);
      on.context.hits[0] = { ...on.context.hits[0], restoredMs: on.clock.now() };
      assert.notEqual((await on.ask()).value, "good", "nothing is heard of it yet");
      const silentMs = on.clock.now();
      listening.silent.clear();
      await live(on, 2);
      assert.equal((await on.ask()).value, "good");
      const { is, notYetMs } = on.turns.at(-1)!;
      assert.ok(is.value === "good" && notYetMs > silentMs - 4_000, "it was silent until it was undone");
      await on.close();
    });

    const tcpPod = (more = {}) => rawPod("web-1", { check: { tcpSocket: { port: 8080 } }, ...more });
    walks(() => openOnCluster(probe, spec, { ...allAnswer(), before: (api) => api.put("pods", tcpPod()) }), {
      "accepts a connection as proof only after a restart, as the kernel also accepts for a frozen container": [
        "good",
        freeze(frozen()),
        pass(5),
        "bad",
        put("pods", tcpPod({ ready: false, restarts: 1 })),
        pass(2),
        "bad",
        put("pods", tcpPod({ restarts: 1 })),
        pass(2),
        "good",
      ],
    });

    const before = (api: OnCluster["api"]) =>
      [1, 2, 3].forEach((n) => api.put("pods", rawPod(`web-${n}`, { node: `node-${n}` })));
    walks(() => openOnCluster(probe, spec, { ...allAnswer(), before }), {
      "is unknown for unchecked pods whose node has gone silent": [
        pass(30),
        "good",
        pass(20, [1, 3]),
        "unknown",
        pass(1),
        "good",
      ],
    });
  });
}

for (const name of ["workload-available", "pods-ready"]) {
  describe(`${name}, of a workload that is scaled`, () => {
    const scale = async (to: number, by: string) => {
      const on = await openOnCluster(ofPods[name]![0], ofPods[name]![1]);
      on.context.hits.push(podTarget("web", { kind: "workload", id: "uid-deployment-web", survives: true }));
      const deployment = rawDeployment("web", to);
      on.api.put("deployments", {
        ...deployment,
        metadata: {
          ...deployment.metadata,
          managedFields: [{ manager: by, fieldsV1: { "f:spec": { "f:replicas": {} } } }],
        },
      });
      for (const pod of ["web-1", "web-2", "web-3"].slice(to)) on.api.remove(`uid-${pod}`);
      await on.clock.advance(1);
      const answer = await on.ask();
      await on.close();
      return { ...answer, notes: on.context.notes };
    };

    it("is not satisfied by a fault scaling it to zero", async () => {
      const { value, why } = await scale(0, "firedrill");
      assert.deepEqual([value, /0 of 3 /.test(why!)], ["bad", true]);
    });

    it("follows someone else's later change, and names who", async () => {
      for (const to of [2, 0]) {
        const { value, notes } = await scale(to, "kube-controller-manager");
        assert.equal(value, "good");
        assert.deepEqual(notes, [
          `deployment/web was scaled from 3 to ${to} replicas by kube-controller-manager; using the new value from now on`,
        ]);
      }
    });
  });
}

describe("nodes-ready, with node leases", () => {
  walks(() => openOnCluster(nodesReady, {}, allAnswer()), {
    "is unknown for a late node": [pass(20), "good", pass(20, [1, 2]), "unknown", pass(1), "good"],
    "does not say that the other nodes are down when a cut-off node stops all leases from being renewed": [
      pass(20),
      freeze(podTarget("node-3", { kind: "node", survives: true, silenced: true })),
      pass(20, []),
      "at most 2 of 3 ready",
      pass(1, [1, 2]),
      "2 of 3 ready",
    ],
    "counts a cut-off node once it renews its lease again": [
      pass(1),
      freeze(podTarget("node-3", { kind: "node", survives: true, silenced: true })),
      "2 of 3 ready",
      pass(5, []),
      ({ context, clock }) => (context.hits[0] = { ...context.hits[0]!, restoredMs: clock.now() }),
      "unknown",
      pass(1),
      "good",
    ],
  });
});

it("a readiness probe with a named port uses that port", async () => {
  const on = await openOnCluster(podsReady, { select }, allAnswer());
  assert.deepEqual(on.asked![0]!.workloads[0]!.healthChecks![0], {
    container: rawPod("web-1").spec.containers[0]!.name,
    port: httpCheck.httpGet.port,
    http: { isTls: false, path: "/health" },
    timeoutMs: 1_000,
  });
  await on.close();
});

it("of hundreds of pods, only those that changed are looked at again", async () => {
  const { clock, api } = sampleClusterApi();
  for (let index = 4; index <= 400; index += 1)
    api.put("pods", rawPod(`web-${index}`, { node: `node-${(index % 3) + 1}` }));
  const cluster = watchCluster({ api: async () => api, clock, note: () => {} });
  const [pods, nodes] = await clock.until(
    Promise.all([cluster.open({ collection: "pods" }), cluster.open({ collection: "nodes" })]),
  );
  const hits: HitTarget[] = [];
  let looks = 0;
  const keyOf = (): string => {
    looks += 1;
    return "all";
  };
  const tally = new PodTally({
    context: { name: "mine", clock, inForce: () => undefined, hit: () => hits },
    pods,
    nodes,
    keyOf,
  });
  const goodAfter = async (change: () => void): Promise<[good: number, looks: number]> => {
    looks = 0;
    change();
    await clock.advance(50);
    return [tally.counts().get("all")!.good, looks];
  };
  assert.deepEqual(await goodAfter(() => {}), [400, 400]);
  assert.deepEqual(await goodAfter(() => api.put("pods", rawPod("web-7", { ready: false }))), [399, 1]);
  assert.deepEqual(await goodAfter(() => hits.push(podTarget("web-8"))), [398, 1]);
  assert.deepEqual(await goodAfter(() => api.remove("uid-web-9")), [397, 0]);
  assert.deepEqual(await goodAfter(() => hits.pop()), [398, 1]);
  tally.close();
  await clock.until(cluster.close());
});
