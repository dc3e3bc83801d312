import assert from "node:assert/strict";
import podsReady from "../../../../runner/probes/kubernetes/pods-ready/pods-ready.ts";
import { rawPod, refused } from "../../fake-kubernetes-api.ts";
import { hit, openOnCluster, put, remove } from "./sample-cluster.ts";
import { walks } from "../aws/sample-fleet.ts";

const web = { namespace: "shop", labels: { app: "web" } };

describe("pods-ready", () => {
  const pod = (...args: Parameters<typeof rawPod>) => put("pods", rawPod(...args));
  const shop = { namespace: "shop" };
  const open =
    (spec: Parameters<typeof openOnCluster>[1], ...more: ReturnType<typeof rawPod>[]) =>
    () =>
      openOnCluster(podsReady, spec, { before: (api) => more.forEach((one) => api.put("pods", one)) });
  const lostNode = (target: Parameters<typeof hit>[1]) => [
    hit("worker", target),
    "2 of 3 ready",
    pod("web-4", { node: "node-2" }),
    "good",
  ];

  walks(open({ select: web }), {
    "is good while as many are ready as the workload wanted at the start": [
      "good",
      pod("web-1", { ready: false }),
      "2 of 3 ready; pod web-1 is not ready",
      pod("web-1"),
      "good",
    ],
    "counts the replacement of a killed pod, however ready the killed one looks": [
      hit("web-1"),
      "2 of 3 ready",
      pod("web-4", { ready: false }),
      "2 of 3 ready; pod web-4 is not ready",
      pod("web-4"),
      "good",
    ],
    "counts a pod again that was spared after all": [hit("web-1"), "bad", ({ context }) => context.hits.pop(), "good"],
    "counts a pod that a fault has hit but not killed": [hit("web-1", { survives: true }), "good"],
    "never counts a pod that is terminating or has finished": [
      pod("web-1", { terminating: true }),
      pod("web-2", { phase: "Succeeded" }),
      "1 of 3 ready",
    ],
    "does not count the pods of a lost node, but those that come later": lostNode({ kind: "node", id: "uid-node-2" }),
    "finds that node by its instance": lostNode({ kind: "instance", id: "i-2" }),
    "finds that node by its name": lostNode({ kind: "instance", id: "i-9", node: "node-2" }),
  });

  walks(open({ select: web, atLeast: 2 }), {
    "is unknown while the call is in flight that kills the pod it depends on": [
      hit("web-1", { isUnsure: true }),
      "good",
      pod("web-2", { ready: false }),
      "unknown",
      /^a fault is being injected$/,
      pod("web-3", { ready: false }),
      "bad",
    ],
  });
  walks(open({ select: web, atLeast: "66%" }), { "takes a percentage": [remove("web-1"), "good"] });
  walks(open({ select: web, atLeast: "67%" }), { "rounds a percentage up": [remove("web-1"), "bad"] });

  walks(open({ select: shop }), {
    "does not let pods of other workloads make up for a missing one": [
      remove("web-1"),
      pod("backup-1", { owner: "Job/backup" }),
      pod("etcd-1", { owner: "Node/node-1" }),
      pod("other-1", { owner: "StatefulSet/other" }),
      "2 of 3 ready",
    ],
  });

  const rollout = (hash: string) => ({
    owner: `ReplicaSet/shop-${hash}`,
    labels: { "rollouts-pod-template-hash": hash },
  });
  for (const [what, first, next = first] of [
    ["an Argo Rollout, in any version", rollout("f9c"), rollout("a07")],
    ["a StrimziPodSet", { owner: "StrimziPodSet/kafka" }],
    ["a ReplicaSet without an owner", { owner: "ReplicaSet/bare" }],
  ] as const) {
    walks(open({ select: shop }, rawPod("own-1", first)), {
      [`wants as many pods of ${what} as were ready at the start`]: [
        "good",
        hit("own-1"),
        "3 of 4 ready",
        pod("web-4"),
        "3 of 4 ready",
        pod("own-2", next),
        "good",
      ],
    });
  }

  const job = { owner: "Job/backup" };
  for (const spec of [
    { select: { ...shop, notZone: "eu-west-1c" } },
    { select: shop, atLeast: 2 },
    { select: { ...shop, node: "node-1" } },
  ]) {
    walks(open(spec, rawPod("backup-1", job), rawPod("etcd-1", { owner: "Node/node-1" })), {
      [`counts neither pods of Jobs nor static pods among others, with ${JSON.stringify(spec)}`]: [
        remove("backup-1"),
        remove("etcd-1"),
        "good",
        remove("web-1"),
        remove("web-2"),
        pod("backup-2", job),
        pod("backup-3", job),
        "bad",
      ],
    });
  }

  const labels = { app: "etcd" };
  walks(
    open(
      { select: { ...shop, labels } },
      ...[1, 2].map((n) => rawPod(`etcd-${n}`, { owner: `Node/node-${n}`, labels })),
    ),
    {
      "counts static pods if nothing else is selected": ["good", remove("etcd-1"), "1 of 2 ready"],
    },
  );

  const unready = rawPod("web-2", { node: "node-2", ready: false });
  walks(open({ select: { ...shop, node: "node-2" } }, unready), {
    "wants one pod even if none was ready at the start": ["0 of 1 ready; pod web-2 is not ready"],
  });

  for (const select of [
    { ...web, node: "node-2" },
    { ...web, zone: "eu-west-1b" },
    { owner: "deployment/web", zone: "eu-west-1b" },
  ]) {
    walks(open({ select }), {
      [`only counts the pods of ${JSON.stringify(select)}`]: [
        pod("web-1", { ready: false }),
        "good",
        put("pods", unready),
        "0 of 1 ready; pod web-2 is not ready",
      ],
    });
  }

  it("refuses a selection that matches nothing", () =>
    assert.rejects(
      open({ select: { ...shop, labels: { app: "nosuch" } } }),
      /^ExpectedError: .*nosuch.*matches no pod/,
    ));

  it("reports a change between two checks with its arrival time", async () => {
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

  it("doesn't report a thousand changes that don't affect the answer", async () => {
    const { ask, api, close, clock, turns } = await openOnCluster(podsReady, { select: web });
    await ask();
    for (let index = 0; index < 1_000; index += 1) api.put("pods", rawPod("other", { labels: { app: `x${index}` } }));
    await clock.advance(1);
    assert.deepEqual(turns, []);
    await close();
  });

  it("waits while the server reopens its watch", async () => {
    const { ask, api, close, clock } = await openOnCluster(podsReady, { select: web });
    await clock.advance(1_000);
    api.endStreams();
    await clock.advance(1);
    const answer = await ask();
    assert.equal(answer.value, "good");
    assert.ok(answer.tookMs < 30, `it took ${answer.tookMs} ms`);
    await close();
  });

  it("answers unknown before its timeout while the API is down", async () => {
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
});
