import assert from "node:assert/strict";
import { TerminateInstanceInAutoScalingGroupCommand } from "@aws-sdk/client-auto-scaling";
import { StopInstancesCommand, TerminateInstancesCommand } from "@aws-sdk/client-ec2";
import { runInstance, instanceIn, eventually, startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("the operating system of an instance in the lab", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => void (lab = await startAws({ shutdownMs: 1_000 })));
  afterEach(() => lab.close());

  it("is shut down on terminate and stop, unless the call skips that", async () => {
    const [terminated, stopped, cut, cutToo] = [
      await runInstance(lab),
      await runInstance(lab),
      await runInstance(lab),
      await runInstance(lab),
    ];
    await lab.ec2.send(new TerminateInstancesCommand({ InstanceIds: [terminated] }));
    await lab.ec2.send(new StopInstancesCommand({ InstanceIds: [stopped], Force: true }));
    await lab.ec2.send(new TerminateInstancesCommand({ InstanceIds: [cut], SkipOsShutdown: true }));
    await lab.ec2.send(new StopInstancesCommand({ InstanceIds: [cutToo], SkipOsShutdown: true }));
    await instanceIn(lab, terminated, "terminated");
    await instanceIn(lab, stopped, "stopped");
    await instanceIn(lab, cut, "terminated");
    await instanceIn(lab, cutToo, "stopped");
    assert.deepEqual(lab.hypervisor.shutDowns.sort(), [terminated, stopped].sort());
    assert.equal(lab.hypervisor.running.size, 0);
  });

  it("is also shut down when a group removes the instance, and powered off if that fails", async () => {
    lab.hypervisor.failing.add("shutDown");
    lab.aws.createGroup({ name: "peer-1", zones: [zones[0]], userData: "true", tags: {} });
    const { id } = await eventually("an instance", () => lab.aws.status().instances.find(({ booted }) => booted));
    await lab.autoScaling.send(
      new TerminateInstanceInAutoScalingGroupCommand({ InstanceId: id, ShouldDecrementDesiredCapacity: false }),
    );
    await instanceIn(lab, id, "terminated");
    assert.match(lab.troubles.join(), /could not be shut down/);
    assert.ok(lab.hypervisor.killed.includes(id));
  });
});
