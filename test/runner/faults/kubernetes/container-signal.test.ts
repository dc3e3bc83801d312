import assert from "node:assert/strict";
import containerSignal from "../../../../runner/faults/kubernetes/container-signal/container-signal.ts";
import { recordFromTags } from "../../../../runner/kinds/index.ts";
import { planned, refuses, selecting, underTest } from "../fault-under-test.ts";

describe("container-signal", () => {
  it("stops one container's processes in a shared namespace, and resumes them, also in a sweep", async () => {
    for (const undo of ["undo", "sweep"] as const) {
      const one = underTest(containerSignal);
      one.kubernetes.get("pods", "web-1").spec.shareProcessNamespace = true;
      const plan = await one.plan(selecting("web-1"));
      assert.deepEqual(plan.objections, []);
      await one.inject(plan);
      assert.equal(one.kubernetes.processes.get("web-1")!.get(7), "T");
      await one[undo](plan);
      assert.equal(one.kubernetes.processes.get("web-1")!.get(7), "S");
      assert.match(one.byHand(plan).join(), /\/ns\/mnt/, "only those with the mounts of the container");
    }
  });

  it("hits the application behind a proxy by default, and a native sidecar by name", async () => {
    const one = underTest(containerSignal);
    const { spec } = one.kubernetes.get("pods", "web-1");
    spec.containers.unshift({ name: "linkerd-proxy" });
    spec.initContainers = [{ name: "migrate" }, { name: "logs", restartPolicy: "Always" }];
    const plan = (more = {}) => one.plan({ ...selecting("web-1"), ...more });
    assert.match((await plan()).says, /^send STOP to container app of web-1 in shop through exec/);
    assert.deepEqual((await plan({ container: "logs" })).objections, []);
    assert.deepEqual((await plan({ container: "migrate" })).objections, [
      "web-1 has no container migrate; it has linkerd-proxy, app, logs",
    ]);
  });

  it("is undone while the frozen container waits for its restart", async () => {
    const [one, plan] = await planned(containerSignal, selecting("web-1"));
    await one.inject(plan);
    one.kubernetes.get("pods", "web-1").status.containerStatuses[0].state = { waiting: { reason: "CrashLoopBackOff" } };
    one.kubernetes.processes.delete("web-1");
    await one.undo(plan);
    assert.deepEqual(one.kubernetes.get("pods", "web-1").metadata.annotations, {});
  });

  it("in a sweep, takes the machine from where a mark was found, and no script from a pod's annotations", () => {
    const mark = { container: "app", via: "node", runtimeId: "a".repeat(64) };
    const pod = { type: "pods", id: "u", name: "web-1", namespace: "shop", left: mark };
    const left = { ...mark, uid: "u", name: "web-1", namespace: "shop", machine: { id: "other", name: "other" } };
    const machine = { id: "i-1", name: "node-1" };
    assert.deepEqual(recordFromTags(containerSignal, "f", [{ type: "machine", ...machine, left }, pod])["pods"], [
      { ...left, machine },
    ]);
    assert.throws(() => recordFromTags(containerSignal, "f", [{ ...pod, left: { ...mark, runtimeId: "'; true" } }]));
  });

  it("has nothing to undo after TERM", async () => {
    const [one, plan] = await planned(containerSignal, { select: { names: ["web-1"] }, signal: "TERM" });
    assert.equal(plan.undo, null);
    await one.inject(plan);
    assert.deepEqual(one.aws.changes, ["create pods/exec web-1 TERM"]);
  });

  refuses(containerSignal, selecting("web-1"), [
    [
      "an image without a shell",
      (aws) => aws.kubernetes.processes.delete("web-1"),
      /the image has no \/bin\/sh to send a signal with\. Via node: .*\. Via ephemeral-container: /,
    ],
    [
      "a container with one process, which the kernel shields",
      (aws) => aws.kubernetes.processes.set("web-1", new Map([[1, "S"]])),
      /its only process is PID 1.*run it under an init such as tini/,
    ],
    [
      "a pod that shares its processes with its node",
      (aws) => (aws.kubernetes.get("pods", "web-1").spec.hostPID = true),
      /shares its node's process namespace/,
    ],
    [
      "a signal for one process where containers share theirs",
      (aws) => (aws.kubernetes.get("pods", "web-1").spec.shareProcessNamespace = true),
      /only STOP and KILL can be sent/,
      { signal: "TERM" },
    ],
    [
      "a signal that the first process does not hear",
      (aws) => (aws.kubernetes.heard = "SigBlk:\t0000000000000000\nSigCgt:\t0000000000000001"),
      /its PID 1 \(tini\) has no handler for TERM, .*would ignore that signal.*; run it under an init.*pod-kill$/,
      { signal: "TERM" },
    ],
    ["a container that is not there", () => {}, /has no container sidecar; it has app/, { container: "sidecar" }],
  ]);

  it("sends signals that PID 1 handles, or blocks to wait for them, as tini does", async () => {
    for (const heard of [
      "SigBlk:\t0000000000000000\nSigCgt:\t0000000000004001",
      "SigBlk:\t0000000000004001\nSigCgt:\t0000000000000000",
      "",
    ]) {
      const one = underTest(containerSignal);
      one.kubernetes.heard = heard;
      assert.deepEqual((await one.plan({ select: { names: ["web-1"] }, signal: "TERM" })).objections, [], heard);
    }
  });
});
