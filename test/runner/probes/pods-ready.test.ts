import assert from "node:assert/strict";
import { ExpectedError } from "../../../runner/core/errors.ts";
import podsReady from "../../../runner/probes/pods-ready.ts";
import { rawPod, refused, type FakeKubernetesApi } from "../fake-kubernetes-api.ts";
import { openOnCluster, podTarget } from "./sample-cluster.ts";

const web = { namespace: "shop", labels: { app: "web" } };

describe("pods-ready", () => {
  it("is good while as many are ready as the workload wanted when the run began", async () => {
    const { ask, api, close, clock } = await openOnCluster(podsReady, { select: web });
    assert.equal((await ask()).value, "good");
    api.put("pods", rawPod("web-1", { ready: false }));
    await clock.advance(1);
    assert.deepEqual(await ask(), { value: "bad", why: "2 of 3 ready", tookMs: 0 });
    api.put("pods", rawPod("web-1"));
    await clock.advance(1);
    assert.equal((await ask()).value, "good");
    await close();
  });

  it("counts for no workload what belongs to none of them, and what another has too many of", async () => {
    const { ask, api, close, clock } = await openOnCluster(podsReady, { select: { namespace: "shop" } });
    api.remove("uid-web-1");
    api.put("pods", rawPod("backup-1", { owner: "Job/backup" }));
    api.put("pods", rawPod("etcd-node-1", { owner: "Node/node-1" }));
    api.put("pods", rawPod("other-1", { owner: "StatefulSet/other" }));
    await clock.advance(1);
    assert.equal((await ask()).why, "2 of 3 ready");
    await close();
  });

  describe("beside Deployments and their like", () => {
    const rollout = (index: number, hash = "f9c") =>
      rawPod(`shop-${index}`, { owner: `ReplicaSet/shop-${hash}`, labels: { "rollouts-pod-template-hash": hash } });
    const select = { namespace: "shop" };

    for (const [what, pod] of Object.entries<(index: number) => ReturnType<typeof rawPod>>({
      "an Argo Rollout": rollout,
      "a StrimziPodSet": (index) => rawPod(`kafka-${index}`, { owner: "StrimziPodSet/kafka" }),
      "a ReplicaSet that nobody owns": (index) => rawPod(`bare-${index}`, { owner: "ReplicaSet/bare" }),
    })) {
      it(`wants as many pods of ${what} as were ready when the run began`, async () => {
        const { ask, api, context, close, clock } = await openOnCluster(
          podsReady,
          { select },
          { before: (cluster) => cluster.put("pods", pod(1)) },
        );
        assert.equal((await ask()).value, "good");
        context.hits.push(podTarget(pod(1).metadata.name));
        assert.equal((await ask()).why, "3 of 4 ready");
        api.put("pods", rawPod("web-4"));
        await clock.advance(1);
        assert.equal((await ask()).why, "3 of 4 ready", "one of web too many makes up for none");
        api.put("pods", pod(2));
        await clock.advance(1);
        assert.equal((await ask()).value, "good");
        await close();
      });
    }

    it("takes the next version of an Argo Rollout for the same workload", async () => {
      const { ask, api, close, clock } = await openOnCluster(
        podsReady,
        { select },
        { before: (cluster) => cluster.put("pods", rollout(1)) },
      );
      api.remove("uid-shop-1");
      api.put("pods", rollout(2, "a07"));
      await clock.advance(1);
      assert.equal((await ask()).value, "good");
      await close();
    });
  });

  for (const spec of [
    { select: { namespace: "shop", notZone: "eu-west-1c" } },
    { select: { namespace: "shop" }, atLeast: 2 },
    { select: { namespace: "shop", node: "node-1" } },
  ]) {
    it(`counts neither pods of Jobs nor static ones beside others, with ${JSON.stringify(spec)}`, async () => {
      const apart = [rawPod("backup-1", { owner: "Job/backup" }), rawPod("etcd-node-1", { owner: "Node/node-1" })];
      const { ask, api, close, clock } = await openOnCluster(podsReady, spec, {
        before: (cluster) => apart.forEach((pod) => cluster.put("pods", pod)),
      });
      for (const { metadata } of apart) api.remove(metadata.uid);
      await clock.advance(1);
      assert.equal((await ask()).value, "good", "their end removes nothing");
      for (const name of ["web-1", "web-2"]) api.remove(`uid-${name}`);
      for (const index of [2, 3, 4]) api.put("pods", rawPod(`backup-${index}`, { owner: "Job/backup" }));
      await clock.advance(1);
      assert.equal((await ask()).value, "bad", "they stand in for none");
      await close();
    });
  }

  it("counts static pods where nothing else is selected", async () => {
    const control = (index: number) =>
      rawPod(`etcd-node-${index}`, { owner: `Node/node-${index}`, labels: { app: "etcd" } });
    const before = (cluster: FakeKubernetesApi): void => [1, 2].forEach((index) => cluster.put("pods", control(index)));
    const { ask, api, close, clock } = await openOnCluster(
      podsReady,
      { select: { namespace: "shop", labels: { app: "etcd" } } },
      { before },
    );
    assert.equal((await ask()).value, "good");
    api.remove("uid-etcd-node-1");
    await clock.advance(1);
    assert.equal((await ask()).why, "1 of 2 ready");
    await close();
  });

  it("is not good for ever because none was ready when the run began", async () => {
    const select = { namespace: "shop", node: "node-2" };
    const { ask, close } = await openOnCluster(
      podsReady,
      { select },
      { before: (cluster) => cluster.put("pods", rawPod("web-2", { node: "node-2", ready: false })) },
    );
    assert.equal((await ask()).why, "0 of 1 ready");
    await close();
  });

  it("counts a pod again that was spared: what a budget forbade has not happened", async () => {
    const { ask, context, close } = await openOnCluster(podsReady, { select: web });
    context.hits.push(podTarget("web-1"));
    assert.equal((await ask()).why, "2 of 3 ready");
    context.hits.pop();
    assert.equal((await ask()).value, "good");
    await close();
  });

  it("counts only what replaced the killed, however ready those still look", async () => {
    const { ask, api, context, close, clock } = await openOnCluster(podsReady, { select: web });
    context.hits.push(podTarget("web-1"));
    assert.equal((await ask()).why, "2 of 3 ready");
    api.put("pods", rawPod("web-4", { ready: false }));
    await clock.advance(1);
    assert.equal((await ask()).why, "2 of 3 ready");
    api.put("pods", rawPod("web-4"));
    await clock.advance(1);
    assert.equal((await ask()).value, "good");
    await close();
  });

  it("can't tell while the call is under way that kills the pod it hinges on, and can where it is bad or good without that pod", async () => {
    const { ask, api, context, close, clock } = await openOnCluster(podsReady, { select: web, atLeast: 2 });
    context.hits.push({ ...podTarget("web-1"), isUnsure: true });
    assert.equal((await ask()).value, "good");
    api.put("pods", rawPod("web-2", { ready: false }));
    await clock.advance(1);
    assert.equal((await ask()).why, "a fault is being injected");
    api.put("pods", rawPod("web-3", { ready: false }));
    await clock.advance(1);
    assert.equal((await ask()).value, "bad");
    await close();
  });

  it("counts what a fault has hit without killing it", async () => {
    const { ask, context, close } = await openOnCluster(podsReady, { select: web });
    context.hits.push(podTarget("web-1", { survives: true }));
    assert.equal((await ask()).value, "good");
    await close();
  });

  for (const target of [
    podTarget("node-2", { kind: "node", id: "uid-node-2" }),
    podTarget("worker", { kind: "instance", id: "i-2" }),
    podTarget("worker", { kind: "instance", id: "i-9", node: "node-2" }),
  ]) {
    it(`does not count the pods of a node that was lost (${target.kind} ${target.id}), which look ready until somebody notices`, async () => {
      const { ask, api, context, close, clock } = await openOnCluster(podsReady, { select: web });
      context.hits.push(target);
      assert.equal((await ask()).why, "2 of 3 ready");
      api.put("pods", rawPod("web-4", { node: "node-2" }));
      await clock.advance(1);
      assert.equal((await ask()).value, "good", "what comes onto it later is another pod");
      await close();
    });
  }

  it("never counts a pod that is being deleted, or has ended", async () => {
    const { ask, api, close, clock } = await openOnCluster(podsReady, { select: web });
    api.put("pods", rawPod("web-1", { terminating: true }));
    api.put("pods", rawPod("web-2", { phase: "Succeeded" }));
    await clock.advance(1);
    assert.equal((await ask()).why, "1 of 3 ready");
    await close();
  });

  for (const [atLeast, lost, value] of [
    [2, 1, "good"],
    [2, 2, "bad"],
    ["66%", 1, "good"],
    ["67%", 1, "bad"],
  ] as const) {
    it(`asked for ${atLeast} of three, is ${value} when ${lost} ${lost === 1 ? "is" : "are"} gone`, async () => {
      const { ask, api, close, clock } = await openOnCluster(podsReady, { select: web, atLeast });
      for (let index = 1; index <= lost; index += 1) api.remove(`uid-web-${index}`);
      await clock.advance(1);
      assert.equal((await ask()).value, value);
      await close();
    });
  }

  it("looks at one node, or one zone, where as many should be ready as when the run began", async () => {
    for (const select of [
      { ...web, node: "node-2" },
      { ...web, zone: "eu-west-1b" },
      { owner: "deployment/web", zone: "eu-west-1b" },
    ]) {
      const { ask, api, close, clock } = await openOnCluster(podsReady, { select });
      api.put("pods", rawPod("web-1", { ready: false }));
      await clock.advance(1);
      assert.equal((await ask()).value, "good");
      api.put("pods", rawPod("web-2", { ready: false, node: "node-2" }));
      await clock.advance(1);
      assert.equal((await ask()).why, "0 of 1 ready", JSON.stringify(select));
      await close();
    }
  });

  it("tells a change with the time at which it arrived, between two questions", async () => {
    const { ask, api, close, clock, turns } = await openOnCluster(podsReady, { select: web });
    await ask();
    await clock.advance(333);
    const lostMs = clock.now();
    api.put("pods", rawPod("web-1", { ready: false }));
    await clock.advance(77);
    const backMs = clock.now();
    api.put("pods", rawPod("web-1"));
    await clock.advance(1);
    assert.deepEqual(
      turns.map(({ was, is, seenMs }) => [was.value, is.value, seenMs]),
      [
        ["good", "bad", lostMs],
        ["bad", "good", backMs],
      ],
    );
    for (const { notYetMs, seenMs } of turns) assert.ok(seenMs - notYetMs < 60 && notYetMs < seenMs);
    await close();
  });

  it("does not tell of each of a thousand changes that turn nothing", async () => {
    const { ask, api, close, clock, turns } = await openOnCluster(podsReady, { select: web });
    await ask();
    for (let index = 0; index < 1_000; index += 1) api.put("pods", rawPod("other", { labels: { app: `x${index}` } }));
    await clock.advance(1);
    assert.deepEqual(turns, []);
    await close();
  });

  it("waits out the moment in which the server opens its watch again", async () => {
    const { ask, api, close, clock } = await openOnCluster(podsReady, { select: web });
    await clock.advance(1_000);
    api.endStreams();
    await clock.advance(1);
    const answer = await ask();
    assert.equal(answer.value, "good");
    assert.ok(answer.tookMs < 30, `it took ${answer.tookMs} ms`);
    await close();
  });

  it("knows nothing while the API is down, and says so before its question ends", async () => {
    const { ask, api, close, clock } = await openOnCluster(podsReady, { select: web });
    await clock.advance(1_000);
    api.down = refused();
    api.endStreams(new Error("reset"));
    await clock.advance(10);
    const answer = await ask();
    assert.deepEqual(answer, {
      value: "unknown",
      why: "the watch of pods is interrupted: ECONNREFUSED",
      tookMs: 2_700,
    });
    await close();
  });

  it("refuses a selection that matches nothing", async () => {
    await assert.rejects(
      openOnCluster(podsReady, { select: { namespace: "shop", labels: { app: "nosuch" } } }),
      (error) => error instanceof ExpectedError && /app.*nosuch.*matches no pod/.test(error.message),
    );
  });
});
