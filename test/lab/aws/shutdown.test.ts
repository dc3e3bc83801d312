import assert from "node:assert/strict";
import { eventually } from "../../eventually.ts";
import { startAws, type AwsUnderTest } from "./aws-under-test.ts";

describe("the operating system of an instance in the lab", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws({ shutdownMs: 1_000 })));

  it("is shut down on terminate and stop, unless the call skips that", async () => {
    const [terminated, stopped, cut, cutToo] = [
      await lab.runInstance(),
      await lab.runInstance(),
      await lab.runInstance(),
      await lab.runInstance(),
    ];
    await lab.terminate(terminated);
    await lab.ec2.stopInstances({ InstanceIds: [stopped], Force: true });
    await lab.ec2.terminateInstances({ InstanceIds: [cut], SkipOsShutdown: true });
    await lab.ec2.stopInstances({ InstanceIds: [cutToo], SkipOsShutdown: true });
    await lab.instanceIn(terminated, "terminated");
    await lab.instanceIn(stopped, "stopped");
    await lab.instanceIn(cut, "terminated");
    await lab.instanceIn(cutToo, "stopped");
    assert.deepEqual(lab.hypervisor.shutDowns.sort(), [terminated, stopped].sort());
    assert.equal(lab.hypervisor.running.size, 0);
  });

  it("is also shut down when a group removes the instance, and powered off if that fails", async () => {
    lab.hypervisor.failing.add("shutDown");
    lab.addGroup();
    const { id } = await eventually("an instance", () => lab.aws.status().instances.find(({ booted }) => booted));
    await lab.autoScaling.terminateInstanceInAutoScalingGroup({
      InstanceId: id,
      ShouldDecrementDesiredCapacity: false,
    });
    await lab.instanceIn(id, "terminated");
    assert.match(lab.troubles.join(), /could not be shut down/);
    assert.ok(lab.hypervisor.killed.includes(id));
  });
});
