import type { Boto3 } from "../account.ts";

interface Group {
  AutoScalingGroupName: string;
  MinSize: number;
  DesiredCapacity: number;
  VPCZoneIdentifier: string;
  Instances: { InstanceId: string }[];
  Tags: { Key: string; Value: string }[];
}

async function runningInstances(boto3: Boto3): Promise<Map<string, string>> {
  const { Reservations } = await boto3<{ Reservations: { Instances: { InstanceId: string; SubnetId: string }[] }[] }>(
    "ec2",
    "describe_instances",
    { Filters: [{ Name: "instance-state-name", Values: ["running"] }] },
  );
  return new Map(Reservations.flatMap(({ Instances }) => Instances).map((one) => [one.InstanceId, one.SubnetId]));
}

/**
 * AWS spreads a group evenly over its zones, while moto launches everything in the first one and never moves it. So
 * this spreads each group, by the size and subnets that moto reports. That AWS does the same is assumed, not tested.
 */
export async function spreadGroups(boto3: Boto3): Promise<void> {
  const { AutoScalingGroups } = await boto3<{ AutoScalingGroups: Group[] }>(
    "autoscaling",
    "describe_auto_scaling_groups",
  );
  const subnetOf = await runningInstances(boto3);
  for (const {
    AutoScalingGroupName,
    MinSize,
    DesiredCapacity,
    VPCZoneIdentifier,
    Instances,
    Tags,
  } of AutoScalingGroups) {
    const subnets = VPCZoneIdentifier.split(",");
    const each = DesiredCapacity / subnets.length;
    if (subnets.every((id) => Instances.filter(({ InstanceId }) => subnetOf.get(InstanceId) === id).length === each))
      continue;
    await boto3("autoscaling", "update_auto_scaling_group", { AutoScalingGroupName, MinSize: 0, DesiredCapacity: 0 });
    const InstanceIds: string[] = [];
    for (const SubnetId of subnets) {
      const launched = await boto3<Pick<Group, "Instances">>("ec2", "run_instances", {
        ImageId: "ami-11111111",
        InstanceType: "t3.micro",
        MinCount: each,
        MaxCount: each,
        SubnetId,
        TagSpecifications:
          Tags.length === 0 ? [] : [{ ResourceType: "instance", Tags: Tags.map(({ Key, Value }) => ({ Key, Value })) }],
      });
      InstanceIds.push(...launched.Instances.map(({ InstanceId }) => InstanceId));
    }
    await boto3("autoscaling", "attach_instances", { AutoScalingGroupName, InstanceIds });
    await boto3("autoscaling", "update_auto_scaling_group", { AutoScalingGroupName, MinSize, DesiredCapacity });
  }
}

/** AWS deregisters a machine that is terminated, while moto goes on calling it healthy. */
export async function deregisterTerminated(boto3: Boto3, targetGroups: Iterable<string>): Promise<void> {
  const running = await runningInstances(boto3);
  for (const TargetGroupArn of targetGroups) {
    const health = await boto3<{ TargetHealthDescriptions: { Target: { Id: string } }[] }>(
      "elbv2",
      "describe_target_health",
      { TargetGroupArn },
    );
    const Targets = health.TargetHealthDescriptions.map(({ Target }) => Target).filter(({ Id }) => !running.has(Id));
    if (Targets.length > 0) await boto3("elbv2", "deregister_targets", { TargetGroupArn, Targets });
  }
}
