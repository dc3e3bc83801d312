import assert from "node:assert/strict";
import {
  DescribeInstanceAttributeCommand,
  DescribeInstancesCommand,
  ModifyInstanceAttributeCommand,
  RunInstancesCommand,
  StopInstancesCommand,
  TerminateInstancesCommand,
} from "@aws-sdk/client-ec2";
import { eventually, imageId, startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: protected instances", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => void (lab = await startAws()));
  afterEach(() => lab.close());

  const run = async (zone: string, extra: object = {}): Promise<string> => {
    const { Instances } = await lab.ec2.send(
      new RunInstancesCommand({
        ImageId: imageId,
        MinCount: 1,
        MaxCount: 1,
        Placement: { AvailabilityZone: zone },
        ...extra,
      }),
    );
    const id = Instances![0]!.InstanceId!;
    await eventually("the machine to run", () => lab.hypervisor.running.has(id));
    return id;
  };
  const stateOf = async (id: string) =>
    (await lab.ec2.send(new DescribeInstancesCommand({ InstanceIds: [id] }))).Reservations![0]!.Instances![0]!.State!
      .Name;
  const terminate = (...InstanceIds: string[]) => lab.ec2.send(new TerminateInstancesCommand({ InstanceIds }));

  it("keep the others of their zone alive, while those of other zones go although the call fails", async () => {
    const kept = await run(zones[0], { DisableApiTermination: true });
    const beside = await run(zones[0]);
    const elsewhere = await run(zones[1]);
    await assert.rejects(terminate(beside, kept, elsewhere), {
      name: "OperationNotPermitted",
      message: `The instance '${kept}' may not be terminated. Modify its 'disableApiTermination' instance attribute and try again.`,
    });
    assert.deepEqual([await stateOf(kept), await stateOf(beside)], ["running", "running"]);
    await eventually("the one elsewhere to be gone", async () => (await stateOf(elsewhere)) === "terminated");
  });

  it("tell that they are, and can be given free", async () => {
    const id = await run(zones[0]);
    const isProtected = async () =>
      (await lab.ec2.send(new DescribeInstanceAttributeCommand({ InstanceId: id, Attribute: "disableApiTermination" })))
        .DisableApiTermination!.Value;
    assert.equal(await isProtected(), false);
    await lab.ec2.send(new ModifyInstanceAttributeCommand({ InstanceId: id, DisableApiTermination: { Value: true } }));
    assert.equal(await isProtected(), true);
    await assert.rejects(terminate(id), { name: "OperationNotPermitted" });
    await lab.ec2.send(new ModifyInstanceAttributeCommand({ InstanceId: id, DisableApiTermination: { Value: false } }));
    await terminate(id);
  });

  it("are not stopped when that is what they are protected from, and not terminated either", async () => {
    const [kept, other] = [await run(zones[0], { DisableApiStop: true }), await run(zones[1])];
    const stop = () => lab.ec2.send(new StopInstancesCommand({ InstanceIds: [other, kept] }));
    await assert.rejects(stop(), {
      name: "OperationNotPermitted",
      message: /may not be stopped\. Modify its 'disableApiStop'/,
    });
    assert.equal(await stateOf(other), "running");
    await assert.rejects(terminate(kept), {
      name: "OperationNotPermitted",
      message: /may not be terminated\. Modify its 'disableApiStop'/,
    });
    await lab.ec2.send(new ModifyInstanceAttributeCommand({ InstanceId: kept, DisableApiStop: { Value: false } }));
    await stop();
  });

  it("do not keep their own operating system from ending them", async () => {
    const id = await run(zones[0], { DisableApiTermination: true, InstanceInitiatedShutdownBehavior: "terminate" });
    lab.hypervisor.exit(id);
    await eventually("it to be gone", async () => (await stateOf(id)) === "terminated");
  });
});
