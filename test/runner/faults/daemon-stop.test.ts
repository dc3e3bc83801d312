import assert from "node:assert/strict";
import daemonStop from "../../../runner/faults/daemon-stop.ts";
import { underTest } from "./fault-under-test.ts";

describe("daemon-stop", () => {
  it("stops the daemons of the selected nodes only, and lets them go on", async () => {
    const one = underTest(daemonStop);
    const plan = await one.plan({ select: { owner: "daemonset/agent", zone: "eu-west-1a", pick: 2 } });
    assert.equal(plan.targets.length, 2);
    assert.ok(plan.targets.every(({ workload, survives }) => workload === "daemonset/agent" && survives));
    assert.match(
      plan.says,
      /^send STOP to agent-\d, agent-\d in shop on node-\d, node-\d through exec \(undone by CONT\)$/,
    );
    await one.inject(plan);
    const stopped = [...one.aws.kubernetes.processes]
      .filter(([, processes]) => processes.get(7) === "T")
      .map(([pod]) => pod);
    assert.deepEqual(stopped.sort(), plan.targets.map(({ name }) => name).sort());
    assert.match(await one.undo(plan), /^resumed agent-\d; resumed agent-\d$/);
    assert.ok([...one.aws.kubernetes.processes.values()].every((processes) => processes.get(7) !== "T"));
  });

  it("refuses another owner than a DaemonSet", () =>
    assert.rejects(
      underTest(daemonStop).plan({ select: { owner: "deployment/web" } }),
      /k takes a DaemonSet, such as daemonset\/agent/,
    ));
});
