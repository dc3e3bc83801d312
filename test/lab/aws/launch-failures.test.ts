import assert from "node:assert/strict";
import type { Activity, LaunchTemplateSpecification } from "@aws-sdk/client-auto-scaling";
import type { RequestLaunchTemplateData } from "@aws-sdk/client-ec2";
import { eventually } from "../../eventually.ts";
import { imageId, startAws, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab Auto Scaling: failed and suspended launches", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => {
    lab = await startAws();
    lab.addGroup();
    await lab.untilInService();
  });

  const template = async (LaunchTemplateData: RequestLaunchTemplateData): Promise<LaunchTemplateSpecification> => {
    const { LaunchTemplate } = await lab.ec2.createLaunchTemplate({
      LaunchTemplateName: "hopeless",
      LaunchTemplateData,
    });
    return { LaunchTemplateId: LaunchTemplate!.LaunchTemplateId, Version: "1" };
  };
  const give = (LaunchTemplate: LaunchTemplateSpecification) =>
    lab.autoScaling.updateAutoScalingGroup({ AutoScalingGroupName: "peer-1", LaunchTemplate });
  const loseInstance = async (): Promise<string> => {
    const { id } = lab.aws.status().instances.find((each) => each.state === "running")!;
    await lab.terminate(id);
    return id;
  };

  const failed = (): Promise<Activity> =>
    eventually("a failed activity", async () => (await lab.activities()).find((each) => each.StatusCode === "Failed"));
  const suspended = async () => (await lab.group()).SuspendedProcesses!.map((each) => each.ProcessName);

  it("say that a spot price is too low, until the group has its own template back", async () => {
    const original = (await lab.group()).LaunchTemplate!;
    await give(
      await template({
        ImageId: imageId,
        InstanceMarketOptions: { MarketType: "spot", SpotOptions: { MaxPrice: "0.002" } },
      }),
    );
    await loseInstance();
    const { StatusMessage, Description } = await failed();
    assert.equal(
      StatusMessage,
      "Could not launch Spot Instances. SpotMaxPriceTooLow - Your Spot request price of 0.002 is lower than the minimum " +
        "required Spot request fulfillment price of 0.0161. Launching EC2 instance failed.",
    );
    assert.equal(Description, `Launching a new EC2 instance.  Status Reason: ${StatusMessage}`);
    assert.equal(lab.aws.status().groups[0]!.inService, 0);
    await give({ LaunchTemplateId: original.LaunchTemplateId, Version: original.Version });
    await lab.untilInService();
  });

  it("are refused up front for an invalid spot price", async () => {
    const hopeless = await template({
      ImageId: imageId,
      InstanceMarketOptions: { MarketType: "spot", SpotOptions: { MaxPrice: "0.001" } },
    });
    await assert.rejects(give(hopeless), {
      name: "ValidationError",
      message: /^You must use a valid fully-formed launch template\. .*must be more than 0\.001/,
    });
  });

  it("are refused up front for an image that does not exist", async () => {
    const hopeless = await template({ ImageId: "ami-00000000000000000" });
    await assert.rejects(give(hopeless), {
      name: "ValidationError",
      message:
        "You must use a valid fully-formed launch template. The image id '[ami-00000000000000000]' does not exist",
    });
  });

  it("wait while Launch is suspended, until that same process is resumed", async () => {
    await lab.suspend("Launch", "AZRebalance");
    const lost = await loseInstance();
    await eventually("the old instance to be gone", async () =>
      (await lab.activities()).some(
        (each) =>
          each.Description!.includes(lost) &&
          each.Description!.startsWith("Terminating") &&
          each.StatusCode === "Successful",
      ),
    );
    await lab.resume("AZRebalance");
    assert.deepEqual(await suspended(), ["Launch"]);
    assert.equal(lab.aws.status().groups[0]!.inService, 0);
    await lab.resume("Launch");
    await lab.untilInService();
    const [launch] = await lab.activities();
    assert.match(
      launch!.Cause!,
      /an instance was started in response to a difference between desired and actual capacity, increasing the capacity from 0 to 1\.$/,
    );
  });

  for (const process of ["HealthCheck", "ReplaceUnhealthy", "Terminate"]) {
    it(`keep a lost instance on the list while ${process} is suspended`, async () => {
      await lab.suspend(process);
      const lost = await loseInstance();
      await eventually(
        "the instance to be gone",
        () => lab.aws.status().instances.find((each) => each.id === lost)!.state === "terminated",
      );
      for (let looked = 0; looked < 5; looked++) await lab.group();
      assert.deepEqual(
        (await lab.group()).Instances!.map((each) => each.InstanceId),
        [lost],
      );
      await lab.resume(process);
      await eventually("a replacement", () =>
        lab.aws.status().instances.some((each) => each.id !== lost && each.state === "running"),
      );
    });
  }

  it("stay suspended under the sabotage launch-stays-suspended", async () => {
    await lab.suspend("Launch");
    lab.sabotage.add("launch-stays-suspended");
    await lab.resume("Launch");
    assert.deepEqual(await suspended(), ["Launch"]);
    lab.sabotage.clear();
    await lab.resume("Launch");
    assert.deepEqual(await suspended(), []);
  });

  it("come in pages of activities, newest first", async () => {
    await loseInstance();
    await eventually(
      "a replacement",
      async () => (await lab.activities()).length >= 3 && lab.aws.status().groups[0]!.inService === 1,
    );
    const all = (await lab.activities()).map((each) => each.ActivityId);
    const paged: (string | undefined)[] = [];
    let NextToken: string | undefined;
    do {
      const page = await lab.autoScaling.describeScalingActivities({
        AutoScalingGroupName: "peer-1",
        MaxRecords: 1,
        NextToken,
      });
      paged.push(...page.Activities!.map((each) => each.ActivityId));
      NextToken = page.NextToken;
    } while (NextToken !== undefined);
    assert.deepEqual(paged, all);
  });
});
