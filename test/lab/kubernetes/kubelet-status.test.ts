import assert from "node:assert/strict";
import type { ContainerView } from "../../../lab/kubernetes/kubelet/container/index.ts";
import { podStatus, saysTheSame, type PodView } from "../../../lab/kubernetes/kubelet/pod-status.ts";
import type { Pod, PodStatus } from "../../../lab/kubernetes/objects.ts";

const pod: Pod = {
  metadata: { name: "web-1", namespace: "shop", uid: "u1", generation: 1 },
  spec: { containers: [{ name: "app", image: "lab/web" }] },
};
const running: ContainerView = {
  state: { running: { startedAt: "2026-01-01T00:00:01Z" } },
  lastState: {},
  ready: true,
  started: true,
  restartCount: 0,
  imageId: "sha256:1",
  containerId: "containerd://1",
  resources: {},
};
const ended = (exitCode: number): ContainerView => ({
  ...running,
  ready: false,
  started: false,
  state: { terminated: { exitCode, reason: exitCode === 0 ? "Completed" : "Error" } },
});
const view = (container: ContainerView | undefined, more: Partial<PodView> = {}): PodView => ({
  hostIp: "10.200.1.9",
  podIp: "10.200.1.20",
  startTime: "2026-01-01T00:00:00Z",
  networkReady: true,
  initialized: true,
  containers: new Map(container ? [["app", container]] : []),
  initContainers: new Map(),
  over: false,
  allocated: () => ({}),
  resize: [],
  ...more,
});
const now = "2026-01-01T00:00:09Z";
const condition = (status: PodStatus, type: string) => status.conditions!.find((each) => each.type === type)!;

describe("the status that a kubelet gives a pod", () => {
  it("is Pending while its containers are being made", () => {
    const status = podStatus(pod, view(undefined, { podIp: undefined, networkReady: false }), undefined, now);
    assert.equal(status.phase, "Pending");
    assert.deepEqual(status.containerStatuses, [
      {
        name: "app",
        state: { waiting: { reason: "ContainerCreating" } },
        lastState: {},
        ready: false,
        restartCount: 0,
        image: "lab/web",
        imageID: "",
        started: false,
        resources: {},
      },
    ]);
    assert.equal(condition(status, "PodReadyToStartContainers").status, "False");
    assert.deepEqual(condition(status, "Ready"), {
      type: "Ready",
      status: "False",
      reason: "ContainersNotReady",
      message: "containers with unready status: [app]",
      observedGeneration: 1,
      lastProbeTime: null,
      lastTransitionTime: now,
    });
    assert.equal(status.podIP, undefined);
  });

  it("is Running and ready with its address, and keeps the time of what has not changed", () => {
    const first = podStatus(pod, view(running), undefined, now);
    assert.equal(first.phase, "Running");
    assert.equal(condition(first, "Ready").status, "True");
    assert.deepEqual(first.podIPs, [{ ip: "10.200.1.20" }]);
    const later = podStatus(pod, view({ ...running, ready: false }), first, "2026-01-01T00:01:00Z");
    assert.equal(condition(later, "Initialized").lastTransitionTime, now);
    assert.equal(condition(later, "Ready").lastTransitionTime, "2026-01-01T00:01:00Z");
  });

  it("stays Running while a container waits to be started again", () => {
    const waiting: ContainerView = {
      ...ended(1),
      state: { waiting: { reason: "CrashLoopBackOff" } },
      lastState: ended(1).state,
    };
    assert.equal(podStatus(pod, view(waiting), undefined, now).phase, "Running");
  });

  it("is Succeeded or Failed by its exit codes when nothing starts again", () => {
    const good = podStatus(pod, view(ended(0), { over: true, networkReady: false }), undefined, now);
    assert.equal(good.phase, "Succeeded");
    assert.deepEqual([condition(good, "Ready").status, condition(good, "Ready").reason], ["False", "PodCompleted"]);
    const bad = podStatus(pod, view(ended(137), { over: true }), undefined, now);
    assert.equal(bad.phase, "Failed");
    assert.equal(condition(bad, "ContainersReady").reason, "PodFailed");
  });

  it("is Guaranteed, Burstable or BestEffort by what it asks for", () => {
    const of = (resources: object): string | undefined =>
      podStatus({ ...pod, spec: { containers: [{ name: "app", resources }] } }, view(running), undefined, now).qosClass;
    assert.equal(of({}), "BestEffort");
    assert.equal(of({ requests: { cpu: "1" } }), "Burstable");
    assert.equal(of({ limits: { cpu: "1", memory: "1Gi" } }), "Guaranteed");
  });

  it("is written again when somebody else has written something else", () => {
    const own = podStatus(pod, view(running), undefined, now);
    assert.equal(saysTheSame(own, own), true);
    const theirs = {
      ...own,
      conditions: own.conditions!.map((each) => (each.type === "Ready" ? { ...each, status: "False" as const } : each)),
    };
    assert.equal(saysTheSame(theirs, own), false);
    assert.equal(
      saysTheSame({ ...own, conditions: [...own.conditions!, { type: "DisruptionTarget", status: "True" }] }, own),
      true,
    );
  });

  it("says when a container has ended, is back, and has to wait, each with the time of its change", () => {
    const terminated = { exitCode: 0, reason: "Completed" };
    const notReady = { ready: false, started: false };
    const steps: [now: string, container: ContainerView, reason: string | undefined, since: string][] = [
      ["03", running, undefined, "03"],
      ["05", { ...running, ...notReady, state: { terminated } }, "ContainersNotReady", "05"],
      ["06", { ...running, lastState: { terminated }, restartCount: 1 }, undefined, "06"],
      ["08", { ...running, ...notReady, state: { terminated }, restartCount: 1 }, "ContainersNotReady", "08"],
      [
        "09",
        {
          ...running,
          ...notReady,
          state: { waiting: { reason: "CrashLoopBackOff" } },
          lastState: { terminated },
          restartCount: 1,
        },
        "ContainersNotReady",
        "08",
      ],
    ];
    const at = (second: string): string => `2026-11-23T01:43:${second}Z`;
    let before: PodStatus | undefined;
    for (const [time, container, reason, since] of steps) {
      const status = podStatus(pod, view(container), before, at(time));
      const [{ state, lastState, restartCount } = {}] = status.containerStatuses ?? [];
      assert.deepEqual(
        [condition(status, "Ready").reason, condition(status, "Ready").lastTransitionTime],
        [reason, at(since)],
      );
      assert.deepEqual(
        { state, lastState, restartCount },
        { state: container.state, lastState: container.lastState, restartCount: container.restartCount },
      );
      before = status;
    }
  });
});
