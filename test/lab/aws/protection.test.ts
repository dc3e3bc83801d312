import assert from "node:assert/strict";
import { startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: protected instances", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws()));

  const run = (AvailabilityZone: string, more: object = {}) =>
    lab.runInstance({ Placement: { AvailabilityZone }, ...more });
  const stateOf = async (id: string) => (await lab.instance(id)).State!.Name;

  it("fail the call and spare their zone, while other zones' instances are terminated", async () => {
    const kept = await run(zones[0], { DisableApiTermination: true });
    const beside = await run(zones[0]);
    const elsewhere = await run(zones[1]);
    await assert.rejects(lab.terminate(beside, kept, elsewhere), {
      name: "OperationNotPermitted",
      message: `The instance '${kept}' may not be terminated. Modify its 'disableApiTermination' instance attribute and try again.`,
    });
    assert.deepEqual([await stateOf(kept), await stateOf(beside)], ["running", "running"]);
    await lab.instanceIn(elsewhere, "terminated");
  });

  it("report their protection, which can be removed", async () => {
    const id = await run(zones[0]);
    const isProtected = async () =>
      (await lab.ec2.describeInstanceAttribute({ InstanceId: id, Attribute: "disableApiTermination" }))
        .DisableApiTermination!.Value;
    assert.equal(await isProtected(), false);
    await lab.ec2.modifyInstanceAttribute({ InstanceId: id, DisableApiTermination: { Value: true } });
    assert.equal(await isProtected(), true);
    await assert.rejects(lab.terminate(id), { name: "OperationNotPermitted" });
    await lab.ec2.modifyInstanceAttribute({ InstanceId: id, DisableApiTermination: { Value: false } });
    await lab.terminate(id);
  });

  it("can be neither stopped nor terminated with stop protection", async () => {
    const [kept, other] = [await run(zones[0], { DisableApiStop: true }), await run(zones[1])];
    const stop = () => lab.stop(other, kept);
    await assert.rejects(stop(), {
      name: "OperationNotPermitted",
      message: /may not be stopped\. Modify its 'disableApiStop'/,
    });
    assert.equal(await stateOf(other), "running");
    await assert.rejects(lab.terminate(kept), {
      name: "OperationNotPermitted",
      message: /may not be terminated\. Modify its 'disableApiStop'/,
    });
    await lab.ec2.modifyInstanceAttribute({ InstanceId: kept, DisableApiStop: { Value: false } });
    await stop();
  });
});
