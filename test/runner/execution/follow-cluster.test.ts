import assert from "node:assert/strict";
import { journalWords } from "../../../reports/words/endings.ts";
import { watchCluster } from "../../../runner/platform/kubernetes/watches.ts";
import { followCluster } from "../../../runner/execution/follow-cluster.ts";
import type { Milestone } from "../../../runner/journal/entries.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import { rawPod, refused } from "../fake-kubernetes-api.ts";
import { podTarget, rawNode, rawSlice, sampleClusterApi } from "../probes/kubernetes/sample-cluster.ts";

const web1 = podTarget("web-1", { workload: "deployment/web", node: "node-1" });

async function setUp({ planned = [web1] as Target[], down = false } = {}) {
  const { clock, api } = sampleClusterApi();
  const notes: string[] = [];
  const hits: Target[] = [];
  const milestones: Milestone[] = [];
  const cluster = watchCluster({ api: async () => api, clock, note: (text) => notes.push(text) });
  if (down) api.down = refused();
  const unfollow = await clock.until(
    followCluster({
      cluster,
      clock,
      planned,
      hit: () => hits,
      milestone: (one) => milestones.push(one),
      note: (fact) => notes.push(journalWords.note(fact)),
    }),
  );
  await clock.advance(50);
  const told = (): string[] => milestones.map(({ facet, subject, state }) => `${facet} ${subject} ${state}`);
  const close = async (): Promise<void> => {
    unfollow();
    await clock.until(cluster.close());
  };
  return { clock, api, notes, hits, milestones, told, close };
}

describe("the history of a cluster", () => {
  it("records the targets from their earlier state on, and new pods of the same workload", async () => {
    const { clock, api, hits, told, milestones, close } = await setUp();
    api.put("pods", rawPod("web-2", { ready: false }));
    await clock.advance(500);
    assert.deepEqual(told(), [], "nothing was hit");
    hits.push(web1);
    api.put("pods", rawPod("web-1", { terminating: true }));
    api.put("endpointslices", rawSlice("web", [{ uid: "uid-web-1", ready: false }, { uid: "uid-web-2" }]));
    api.put("pods", rawPod("web-9", { node: "", ready: false }));
    await clock.advance(8);
    api.put("pods", rawPod("web-9", { node: "node-2", ready: false }));
    await clock.advance(80);
    api.put("pods", rawPod("web-9", { node: "node-2", ready: false, started: true }));
    await clock.advance(80);
    api.put("pods", rawPod("web-9", { node: "node-2" }));
    api.put("endpointslices", rawSlice("web", [{ uid: "uid-web-2" }, { uid: "uid-web-9" }]));
    api.remove("uid-web-1");
    await clock.advance(1);
    assert.deepEqual(told(), [
      "pod web-1 ready",
      "endpoint web-1 ready",
      "pod web-1 terminating",
      "endpoint web-1 not ready",
      "pod web-9 created",
      "pod web-9 scheduled",
      "pod web-9 started",
      "pod web-9 ready",
      "endpoint web-9 ready",
      "pod web-1 gone",
    ]);
    const created = milestones.find(({ state }) => state === "created")!;
    assert.deepEqual(created.detail, { uid: "uid-web-9", namespace: "shop", workload: "deployment/web" });
    assert.ok(created.notYet !== null && created.seen - created.notYet < 60);
    assert.equal(milestones[0]!.notYet, null);
    await close();
  });

  it("records when a rollout tells each old pod to stop", async () => {
    const web: Target = { ...web1, kind: "workload", id: "uid-web", name: "web" };
    const { clock, api, hits, told, close } = await setUp({ planned: [web] });
    hits.push(web);
    api.put("pods", rawPod("web-1", { terminating: true }));
    api.remove("uid-web-1");
    await clock.advance(200);
    assert.deepEqual(told(), ["pod web-1 terminating", "pod web-1 gone"]);
    await close();
  });

  for (const [how, exitCode, reason, second, more, ownGraceSeconds = 30] of [
    ["is killed at the end of its grace period", 137, "Error", 37, { signal: 9, wasKilled: true }],
    ["is given less than its grace period", 137, "Error", 37, { signal: 9, wasKilled: true }, 60],
    ["runs out of memory", 137, "OOMKilled", 37, { signal: 9 }],
    ["is killed long before that", 137, "Error", 17, { signal: 9 }],
    ["exits by itself", 0, "Completed", 12, {}],
  ] as const) {
    it(`records once how a container ends that ${how}`, async () => {
      const { clock, api, hits, notes, milestones, close } = await setUp();
      hits.push(web1);
      const finishedAt = `2026-11-23T01:42:${second}Z`;
      const report = (deletionGracePeriodSeconds: number, state: object) => {
        const { metadata, status, spec } = rawPod("web-1", { terminating: true });
        const containerStatuses = [{ name: "app", restartCount: 0, state }];
        const pod = {
          spec: { ...spec, terminationGracePeriodSeconds: ownGraceSeconds },
          metadata: { ...metadata, deletionGracePeriodSeconds },
          status: { ...status, containerStatuses },
        };
        api.put("pods", pod);
      };
      report(30, { running: {} });
      for (const graceSeconds of [30, 0]) report(graceSeconds, { terminated: { exitCode, reason, finishedAt } });
      await clock.advance(200);
      const pod = { uid: "uid-web-1", namespace: "shop", workload: "deployment/web", node: "node-1" };
      const stop = { requestedAt: "2026-11-23T01:42:07.000Z", graceSeconds: 30 };
      assert.deepEqual(
        milestones.filter(({ state }) => state === "exited").map(({ detail }) => detail),
        [{ ...pod, ...stop, container: "app", exitCode, finishedAt, ...more }],
      );
      assert.equal(notes.length, "wasKilled" in more && ownGraceSeconds === 30 ? 1 : 0);
      await close();
    });
  }

  it("uses one watch for a namespace with many targets", async () => {
    const others = ["a", "b", "c", "d"].map((name) =>
      podTarget(`${name}-1`, { workload: `deployment/${name}`, node: "node-1" }),
    );
    const { clock, api, hits, told, close } = await setUp({ planned: [web1, ...others] });
    hits.push(web1, ...others);
    api.put("pods", rawPod("web-1", { terminating: true }));
    await clock.advance(200);
    assert.deepEqual(
      api
        .lists()
        .filter(({ resource, accept }) => resource === "pods" && accept === undefined)
        .map(({ query }) => query?.["labelSelector"]),
      [undefined],
    );
    assert.deepEqual(told(), ["pod web-1 ready", "endpoint web-1 ready", "pod web-1 terminating"]);
    await close();
  });

  it("records each reason for a pending pod once, in Kubernetes's words", async () => {
    const { clock, api, hits, milestones, close } = await setUp();
    hits.push(web1);
    await clock.advance(200);
    const waits = async (state: object, conditions: object[] = []): Promise<void> => {
      const pod = rawPod("web-9", { ready: false });
      const containerStatuses = [{ name: "app", restartCount: 0, state }];
      api.put("pods", { ...pod, status: { ...pod.status, conditions, containerStatuses } });
      await clock.advance(20);
    };
    await waits({}, [
      {
        type: "PodScheduled",
        status: "False",
        reason: "Unschedulable",
        message: "0/3 nodes are available: 3 Insufficient cpu.",
      },
    ]);
    await waits({ waiting: { reason: "ContainerCreating" } });
    for (let round = 0; round < 3; round += 1) {
      await waits({ waiting: { reason: "ErrImagePull", message: "not found" } });
      await waits({ waiting: { reason: "ImagePullBackOff", message: `Back-off pulling image "web:${round}"` } });
    }
    assert.deepEqual(
      milestones
        .filter(({ state }) => state === "waiting")
        .map(({ subject, detail }) => [subject, detail?.["reason"], detail?.["why"]]),
      [
        ["web-9", "Unschedulable", "Unschedulable: 0/3 nodes are available: 3 Insufficient cpu."],
        ["web-9", "ErrImagePull", "ErrImagePull: not found"],
        ["web-9", "ImagePullBackOff", 'ImagePullBackOff: Back-off pulling image "web:0"'],
      ],
    );
    await close();
  });

  it("watches only the pods of the targeted workload", async () => {
    const { api, close } = await setUp();
    assert.deepEqual(
      api.requests
        .filter(({ verb, resource }) => verb === "watch" && resource === "pods")
        .map(({ query }) => query?.["labelSelector"]),
      ["app=web"],
    );
    await close();
  });

  it("stays small however many pods come and go", async () => {
    const { clock, api, hits, milestones, close } = await setUp();
    hits.push(web1);
    await clock.advance(200);
    for (let index = 0; index < 2_000; index += 1)
      api.put("pods", rawPod(`storm-${index}`, { node: "", ready: false }));
    await clock.advance(1);
    assert.ok(milestones.length < 400, `${milestones.length} milestones`);
    await close();
  });

  it("follows unplanned targets", async () => {
    const { clock, api, hits, told, close } = await setUp({ planned: [] });
    hits.push(web1);
    await clock.advance(300);
    api.remove("uid-web-1");
    await clock.advance(1);
    assert.deepEqual(told(), ["pod web-1 ready", "endpoint web-1 ready", "pod web-1 gone"]);
    await close();
  });

  it("records lost and new nodes", async () => {
    const worker: Target = { ...podTarget("worker", { kind: "instance", id: "i-2", node: "node-2" }) };
    const { clock, api, hits, told, milestones, close } = await setUp({ planned: [worker] });
    hits.push(worker);
    await clock.advance(200);
    api.put("nodes", rawNode(2, { ready: false }));
    await clock.advance(100);
    api.put("nodes", rawNode(2, { name: "node-9", instance: "i-9", ready: false }));
    api.remove("uid-node-2");
    await clock.advance(100);
    api.put("nodes", rawNode(2, { name: "node-9", instance: "i-9" }));
    await clock.advance(1);
    assert.deepEqual(told(), [
      "node node-2 ready",
      "node node-2 not ready",
      "node node-9 registered",
      "node node-2 gone",
      "node node-9 ready",
    ]);
    assert.equal(milestones.at(-1)!.detail?.["instance"], "i-9");
    await close();
  });

  it("says when it can't follow, and lets the run continue", async () => {
    const { notes, close } = await setUp({ down: true });
    assert.match(notes.join(), /the targets in Kubernetes can't be watched: .*ECONNREFUSED/);
    await close();
  });
});
