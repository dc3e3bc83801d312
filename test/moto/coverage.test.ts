import assert from "node:assert/strict";
import { tagsFor, useMoto, zones } from "./moto.ts";

describe("coverage of an Auto Scaling Group", () => {
  const moto = useMoto();

  it("comes from a colleague's own drill in S3, until the group gets another launch template", async () => {
    const { boto3, aws } = moto;
    await boto3("s3", "create_bucket", {
      Bucket: "team",
      CreateBucketConfiguration: { LocationConstraint: aws.region },
    });
    const CidrBlock = "127.9.0.0/24";
    const { Vpc } = await boto3<{ Vpc: { VpcId: string } }>("ec2", "create_vpc", { CidrBlock });
    const { Subnet } = await boto3<{ Subnet: { SubnetId: string } }>("ec2", "create_subnet", {
      VpcId: Vpc.VpcId,
      CidrBlock,
      AvailabilityZone: zones[0],
    });
    const template = {
      LaunchTemplateName: "app",
      LaunchTemplateData: { ImageId: "ami-12345678", InstanceType: "m5.large" },
    };
    const group = (Version: string) => ({
      AutoScalingGroupName: "app",
      LaunchTemplate: { LaunchTemplateName: "app", Version },
    });
    await boto3("ec2", "create_launch_template", template);
    await boto3("autoscaling", "create_auto_scaling_group", {
      ...group("1"),
      MinSize: 3,
      MaxSize: 3,
      VPCZoneIdentifier: Subnet.SubnetId,
      Tags: tagsFor("app").map((tag) => ({ ...tag, PropagateAtLaunch: true })),
    });
    const [ada, bob] = [moto.newUser({ store: "s3://team" }), moto.newUser({ store: "s3://team" })];
    const drill = ada.drill({
      probes: { group: { kind: "asg-capacity", every: "1s", timeout: "10s", select: { names: ["app"] } } },
      baseline: { for: "1s" },
      faults: [{ id: "machine", kind: "instance-terminate", select: { role: "app", pick: 1 } }],
      slos: [{ name: "it is replaced", probe: "group", recoversWithin: "1m" }],
      limits: { instances: 1 },
      recovery: { timeout: "2m", stableFor: "1s" },
    });
    await ada.expectExit(0, "run", drill, "--env", "env.yaml", "--yes");
    const { Contents } = await boto3<{ Contents: { Key: string }[] }>("s3", "list_objects_v2", {
      Bucket: "team",
      Prefix: "runs/",
    });
    assert.match(
      Contents.map(({ Key }) => Key).join(" "),
      /^runs\/moto\/files\/\S+journal.ndjson.gz runs\/moto\/index\/\S+ \S+\.ended \S+\.started( runs\/moto\/started\/\S+\.gz)+$/,
    );

    const coverage = async () => (await bob.expectExit(0, "history", "--coverage", "--env", "env.yaml")).stdout;
    assert.match(await coverage(), /^app +○ (now|\d+ min) +– never$/m);
    await boto3("ec2", "create_launch_template_version", template);
    await boto3("autoscaling", "update_auto_scaling_group", group("2"));
    assert.match(await coverage(), /^app .* changed +– never +launch template$/m);
  });
});
