import assert from "node:assert/strict";
import cpuThrottle from "../../../../runner/faults/kubernetes/cpu-throttle/cpu-throttle.ts";
import type { FakeAws } from "../aws/fake-aws.ts";
import { failure } from "./fake-kubernetes.ts";
import { injected, planned, refuses, selecting, underTest } from "../fault-under-test.ts";

describe("cpu-throttle", () => {
  const resources = (aws: FakeAws, pod = "web-1") => aws.kubernetes.get("pods", pod).spec.containers[0].resources;
  const sized = (limit: string, request: string) => ({
    limits: { cpu: limit, memory: "64Mi" },
    requests: { cpu: request, memory: "64Mi" },
  });
  const web1 = selecting("web-1");
  const to100m = { ...web1, to: "100m" };

  it("lowers the limit and the request of a running pod, and restores both", async () => {
    const [one, plan] = await planned(cpuThrottle, to100m);
    assert.deepEqual(plan.objections, []);
    assert.equal(
      plan.says,
      "lower the CPU limit of container app of web-1 in shop to 100m, without a restart (undone by restoring the original limit)",
    );
    await one.inject(plan);
    assert.deepEqual(one.aws.changes, ["patch pods web-1", "patch pods/resize web-1"], "the marks come first");
    // Its memory is Guaranteed, so a request of 100m would change its QoS class.
    assert.deepEqual(resources(one.aws), sized("100m", "99m"));
    assert.equal(await one.undo(plan), "restored the CPU limit of web-1 to 500m");
    assert.deepEqual(resources(one.aws), sized("500m", "200m"));
  });

  it("takes a share of the current limit, and leaves a request that still fits", async () => {
    const [one] = await injected(cpuThrottle, { ...web1, to: "50%" });
    assert.deepEqual(resources(one.aws), sized("250m", "200m"));
  });

  it("keeps a Guaranteed pod Guaranteed", async () => {
    const one = underTest(cpuThrottle);
    resources(one.aws).requests.cpu = "0.5";
    const plan = await one.plan(to100m);
    await one.inject(plan);
    assert.deepEqual(resources(one.aws), sized("100m", "100m"));
    await one.undo(plan);
    assert.deepEqual(resources(one.aws).requests.cpu, "0.5", "as it was written");
  });

  it("fails when the kubelet calls it infeasible or defers it, and is still undone", async () => {
    for (const [resizes, says] of [
      [
        "Infeasible",
        /web-1: the CPU limit of 100m for app has not been applied: its kubelet reports Infeasible: not on this node/,
      ],
      ["Deferred", /its kubelet reports Deferred: not on this node/],
    ] as const) {
      const [one, plan] = await planned(cpuThrottle, to100m);
      one.kubernetes.resizes = resizes;
      await assert.rejects(one.inject(plan), says);
      one.kubernetes.resizes = "done";
      assert.equal(await one.undo(plan), "restored the CPU limit of web-1 to 500m");
    }
  });

  it("doesn't lower a limit that changed since the plan", async () => {
    const [one, plan] = await planned(cpuThrottle, to100m);
    resources(one.aws).limits.cpu = "300m";
    await assert.rejects(
      one.inject(plan),
      /web-1: the CPU limit of app was set to 300m by someone else; the plan was to lower it from 500m/,
    );
    assert.equal(resources(one.aws).limits.cpu, "300m");
  });

  it("retries when the pod changed meanwhile, as kubelets do all the time", async () => {
    const [one, plan] = await injected(cpuThrottle, to100m);
    one.kubernetes.resizeRefusals.push(failure(409, "Conflict"), failure(409, "Conflict"));
    assert.equal(await one.undo(plan), "restored the CPU limit of web-1 to 500m");
    assert.equal(resources(one.aws).limits.cpu, "500m");
  });

  refuses(cpuThrottle, web1, [
    [
      "an API that cannot resize",
      (aws) => aws.kubernetes.resizeRefusals.push(failure(404, "NotFound")),
      /web-1 can't be resized while it runs: the API has no pods\/resize; that needs Kubernetes 1\.33/,
    ],
    [
      "what the API would refuse",
      (aws) => aws.kubernetes.resizeRefusals.push(failure(422, "Invalid")),
      /said 422 Invalid/,
    ],
    [
      "an undo that a policy would reject",
      (aws) => (aws.kubernetes.admits = ({ spec }) => spec.containers[0].resources.limits.cpu !== "500m"),
      /said 422 Invalid/,
    ],
    [
      "a container without a CPU limit",
      (aws) => delete resources(aws).limits.cpu,
      /web-1 has no CPU limit for app: Kubernetes would let firedrill add one, but not remove it/,
    ],
    [
      "one that would be restarted",
      (aws) =>
        (aws.kubernetes.get("pods", "web-1").spec.containers[0].resizePolicy = [
          { resourceName: "cpu", restartPolicy: "RestartContainer" },
        ]),
      /it would be restarted, not throttled/,
    ],
    ["a limit that is no lower", () => {}, /web-1 has a CPU limit of 500m for app: 500m is not lower/, { to: "500m" }],
    [
      "a limit that the kernel does not take",
      () => {},
      /would get a CPU limit of 5m for app; the minimum is 10m/,
      { to: "1%" },
    ],
    ["a container that is not there", () => {}, /web-1 has no container sidecar; it has app/, { container: "sidecar" }],
    [
      "a static pod",
      (aws) => (aws.kubernetes.get("pods", "web-1").metadata.annotations = { "kubernetes.io/config.mirror": "x" }),
      /web-1 is a static pod on node node-1, which Kubernetes cannot resize/,
    ],
  ]);
});
