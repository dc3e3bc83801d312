import assert from "node:assert/strict";
import {
  DescribeInstanceAttributeCommand,
  ModifyInstanceAttributeCommand,
  StopInstancesCommand,
  TerminateInstancesCommand,
} from "@aws-sdk/client-ec2";
import { eventually, instanceOf, runInstance, startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: protected instances", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => void (lab = await startAws()));
  afterEach(() => lab.close());

  const run = (AvailabilityZone: string, more: object = {}) =>
    runInstance(lab, { Placement: { AvailabilityZone }, ...more });
  const stateOf = async (id: string) => (await instanceOf(lab, id)).State!.Name;
  const terminate = (...InstanceIds: string[]) => lab.ec2.send(new TerminateInstancesCommand({ InstanceIds }));

  it("fail the call and spare their zone, while other zones' instances are terminated", async () => {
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

  it("report their protection, which can be removed", async () => {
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

  it("can be neither stopped nor terminated with stop protection", async () => {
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
});
