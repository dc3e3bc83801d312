/** Makes a call such as `("ec2", "describe_instances", {})`. Times come back as text, and bytes in base64. */
export type Boto3 = <T = unknown>(service: string, operation: string, parameters?: object) => Promise<T>;

export const region = "eu-west-1";
export const zones = ["eu-west-1a", "eu-west-1b", "eu-west-1c"] as const;
export const optIn = { drills: "allowed" };

export interface Account {
  readonly vpc: string;
  /** In the order of {@link zones}, as are the instances. */
  readonly subnets: readonly string[];
  readonly instances: readonly string[];
  readonly group: string;
  readonly launchTemplate: string;
  /** Launches an opted-in instance outside the group. @returns its id */
  launch(this: void, subnet: string, role?: string, parameters?: object): Promise<string>;
}

/** The tags of something that has this role and has opted in. */
export function tagsFor(role: string): { Key: string; Value: string }[] {
  return Object.entries({ role, ...optIn }).map(([Key, Value]) => ({ Key, Value }));
}

/** A VPC with a subnet in each of three zones, and the Auto Scaling Group `app` with an instance in each. */
export async function createAccount({ boto3 }: { boto3: Boto3 }): Promise<Account> {
  const { Vpc } = await boto3<{ Vpc: { VpcId: string } }>("ec2", "create_vpc", { CidrBlock: "10.0.0.0/16" });
  const machine = { ImageId: "ami-12345678", InstanceType: "m5.large" };
  const launch: Account["launch"] = async (subnet, role = "app", parameters = {}) => {
    const { Instances } = await boto3<{ Instances: [{ InstanceId: string }] }>("ec2", "run_instances", {
      ...machine,
      MinCount: 1,
      MaxCount: 1,
      SubnetId: subnet,
      TagSpecifications: [{ ResourceType: "instance", Tags: tagsFor(role) }],
      ...parameters,
    });
    return Instances[0].InstanceId;
  };
  const subnets: string[] = [];
  const instances: string[] = [];
  for (const [index, zone] of zones.entries()) {
    const { Subnet } = await boto3<{ Subnet: { SubnetId: string } }>("ec2", "create_subnet", {
      VpcId: Vpc.VpcId,
      AvailabilityZone: zone,
      CidrBlock: `10.0.${index}.0/24`,
    });
    subnets.push(Subnet.SubnetId);
    // A random address could be one that a test asks for later.
    instances.push(await launch(Subnet.SubnetId, "app", { PrivateIpAddress: `10.0.${index}.10` }));
  }
  const name = "app";
  await boto3("ec2", "create_launch_template", { LaunchTemplateName: name, LaunchTemplateData: machine });
  await boto3("autoscaling", "create_auto_scaling_group", {
    AutoScalingGroupName: name,
    LaunchTemplate: { LaunchTemplateName: name, Version: "$Latest" },
    MinSize: 0,
    MaxSize: 9,
    DesiredCapacity: 0,
    VPCZoneIdentifier: subnets.join(),
    Tags: tagsFor("app").map((tag) => ({ ...tag, PropagateAtLaunch: true })),
  });
  // moto would launch all of a group's instances in its first zone.
  await boto3("autoscaling", "attach_instances", { AutoScalingGroupName: name, InstanceIds: instances });
  return { vpc: Vpc.VpcId, subnets, instances, group: name, launchTemplate: name, launch };
}

/** The Fargate service `web` in the cluster `shop`, with two tasks that have opted in. */
export async function createService(
  { boto3, aws }: { boto3: Boto3; aws: { endpoint: string } },
  { vpc, subnets }: Pick<Account, "vpc" | "subnets">,
): Promise<void> {
  await boto3("ec2", "modify_vpc_attribute", { VpcId: vpc, EnableDnsHostnames: { Value: true } });
  const { GroupId } = await boto3<{ GroupId: string }>("ec2", "create_security_group", {
    GroupName: "web",
    Description: "web",
    VpcId: vpc,
  });
  // By default, moto moves a task towards STOPPED each time it is described.
  await fetch(`${aws.endpoint}/moto-api/state-manager/set-transition`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ model_name: "ecs::task", transition: { progression: "manual", times: 1_000_000 } }),
  });
  const web = { cluster: "shop", taskDefinition: "web" };
  await boto3("ecs", "create_cluster", { clusterName: "shop" });
  await boto3("ecs", "register_task_definition", {
    family: "web",
    networkMode: "awsvpc",
    containerDefinitions: [{ name: "web", image: "web", memory: 128 }],
  });
  const networkConfiguration = { awsvpcConfiguration: { subnets, securityGroups: [GroupId] } };
  await boto3("ecs", "create_service", { ...web, networkConfiguration, serviceName: "web", desiredCount: 2 });
  // Its services start no tasks.
  await boto3("ecs", "run_task", {
    ...web,
    networkConfiguration,
    launchType: "FARGATE",
    count: 2,
    group: "service:web",
    tags: tagsFor("data").map(({ Key, Value }) => ({ key: Key, value: Value })),
  });
}
