import assert from "node:assert/strict";
import { firstView } from "../../../lab/kubernetes/kubelet/container/host.ts";
import { obstacleToResize, type RunningContainer } from "../../../lab/kubernetes/kubelet/container/index.ts";
import { createPodResize, type PodResize } from "../../../lab/kubernetes/kubelet/pod-resize.ts";
import {
  podStatus,
  saysTheSame,
  type ContainerView,
  type PodView,
} from "../../../lab/kubernetes/kubelet/pod-status.ts";
import type { Cgroup } from "../../../lab/kubernetes/kubelet/resource-limits.ts";
import type { Pod, PodStatus, ResourceRequirements } from "../../../lab/kubernetes/objects.ts";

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

  it("is Running and ready with its address, and keeps unchanged transition times", () => {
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

  it("is Succeeded or Failed by its exit codes when nothing restarts", () => {
    const good = podStatus(pod, view(ended(0), { over: true, networkReady: false }), undefined, now);
    assert.equal(good.phase, "Succeeded");
    assert.deepEqual([condition(good, "Ready").status, condition(good, "Ready").reason], ["False", "PodCompleted"]);
    const bad = podStatus(pod, view(ended(137), { over: true }), undefined, now);
    assert.equal(bad.phase, "Failed");
    assert.equal(condition(bad, "ContainersReady").reason, "PodFailed");
  });

  it("is rewritten if someone else overwrites it", () => {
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
});

const podWith = (cpu: string, request = cpu, generation = 1): Pod => ({
  metadata: { name: "web-1", namespace: "shop", uid: "u1", generation },
  spec: { containers: [{ name: "app", image: "lab/web", resources: { limits: { cpu }, requests: { cpu: request } } }] },
});

/** A one-container pod that accepts a resize, or says why not. */
function resizing(kernel: { obstacle?: string; fails?: string; neighbours?: Pod[] } = {}) {
  const first = podWith("500m");
  const shown = {
    ...firstView(undefined),
    state: { running: { startedAt: "" } },
    resources: first.spec.containers[0]!.resources as ResourceRequirements,
  };
  const container = {
    spec: first.spec.containers[0]!,
    view: shown,
    obstacleTo: () => kernel.obstacle,
    resize(resources: ResourceRequirements) {
      if (kernel.fails !== undefined) throw new Error(kernel.fails);
      shown.resources = resources;
    },
  } as unknown as RunningContainer;
  const resize = createPodResize({
    first,
    allocatable: { cpu: "1900m", memory: "1Gi" },
    neighbours: () => kernel.neighbours ?? [],
    containers: new Map([["app", container]]),
  });
  const status = (pod: Pod) =>
    podStatus(pod, view(shown, { allocated: resize.allocated, resize: resize.conditions() }), undefined, now);
  return { resize, status };
}

const told = (resize: PodResize): string[] =>
  resize.conditions().map(({ type, reason = "", message = "" }) => `${type} ${reason} ${message}`.trim());

describe("a pod that is resized while it runs", () => {
  it("gets what its spec asks for, and its status says so", () => {
    const { resize, status } = resizing();
    const next = podWith("100m", "50m", 2);
    assert.equal(resize.look(next), true);
    assert.deepEqual(told(resize), []);
    const [shown] = status(next).containerStatuses!;
    assert.deepEqual(shown!.resources, { limits: { cpu: "100m" }, requests: { cpu: "50m" } });
    assert.deepEqual(shown!.allocatedResources, { cpu: "50m" });
    assert.equal(resize.look(next), false, "once");
  });

  it("keeps its resources if the node can never fit them, or the running container can't take them", () => {
    const tooMuch = resizing();
    tooMuch.resize.look(podWith("4", "4", 2));
    assert.deepEqual(told(tooMuch.resize), [
      "PodResizePending Infeasible Node didn't have enough capacity: cpu, requested: 4000, capacity: 1900",
    ]);
    const { resize, status } = resizing({ obstacle: "no group" });
    const next = podWith("100m", "100m", 2);
    resize.look(next);
    const shown = status(next);
    assert.deepEqual(shown.containerStatuses![0]!.resources!.limits, { cpu: "500m" });
    const { lastTransitionTime: _, ...condition } = shown.conditions!.find(({ type }) => type === "PodResizePending")!;
    assert.deepEqual(condition, {
      type: "PodResizePending",
      status: "True",
      reason: "Infeasible",
      message: "no group",
      observedGeneration: 2,
      lastProbeTime: null,
    });
    assert.equal(resize.look(podWith("500m", "500m", 3)), true, "asked for what it has, it waits for nothing");
    assert.deepEqual(told(resize), []);
  });

  it("waits for room that other pods hold, but shrinks at once", () => {
    const neighbours = [podWith("1500m")];
    const { resize } = resizing({ neighbours });
    resize.look(podWith("600m", "600m", 2));
    assert.match(
      told(resize)[0]!,
      /^PodResizePending Deferred Node didn't have enough resource: cpu, requested: 600, used: 1500, capacity: 1900$/,
    );
    resize.look(podWith("450m", "450m", 3));
    assert.deepEqual(told(resize), []);
    resize.look(podWith("600m", "600m", 4));
    neighbours.length = 0;
    assert.equal(resize.look(podWith("600m", "600m", 4)), true);
    assert.deepEqual(told(resize), []);
  });

  it("stays in progress, with an error, until the kernel accepts it", () => {
    const kernel: { fails?: string } = { fails: "EBUSY" };
    const { resize } = resizing(kernel);
    const next = podWith("100m", "100m", 2);
    resize.look(next);
    assert.deepEqual(told(resize), ["PodResizeInProgress Error EBUSY"]);
    delete kernel.fails;
    assert.equal(resize.look(next), true);
    assert.deepEqual(told(resize), []);
  });

  it("needs a control group for the resource, and no policy that requires a restart", () => {
    const holds = (...limits: string[]) => ({ holds: (limit: string) => limits.includes(limit) }) as unknown as Cgroup;
    const spec = { name: "app", resources: { limits: { cpu: "500m" } } };
    assert.equal(obstacleToResize(spec, { limits: { cpu: "100m" } }, holds("cpus")), undefined);
    assert.match(
      obstacleToResize(spec, { limits: { cpu: "100m" } }, undefined)!,
      /^limits of containers are not enforced on this node: container app has no control group for cpu$/,
    );
    assert.match(
      obstacleToResize({ name: "app" }, { limits: { cpu: "100m" } }, holds("memoryBytes"))!,
      /was started without a control group for cpu, and can't be moved into one while it runs/,
    );
    assert.equal(
      obstacleToResize(spec, { limits: { cpu: "0.5" }, requests: { cpu: "0.1" } }, undefined),
      undefined,
      "requests are for the scheduler",
    );
    const restarted = { ...spec, resizePolicy: [{ resourceName: "cpu", restartPolicy: "RestartContainer" }] };
    assert.match(obstacleToResize(restarted, { limits: { cpu: "100m" } }, holds("cpus"))!, /don't restart/);
  });
});
