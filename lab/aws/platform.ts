import { randomBytes } from "node:crypto";
import { addGroup } from "./autoscaling/groups.ts";
import type { Cloud } from "./cloud.ts";
import { addTemplate } from "./ec2/launch-templates.ts";
import { securityGroupActions } from "./ec2/security-groups.ts";
import { addVolume } from "./ec2/volumes.ts";
import { loadBalancingActions } from "./load-balancing/actions.ts";
import type { Action } from "./protocol/action.ts";
import { Params } from "./protocol/params.ts";
import type { XmlObject } from "./protocol/xml.ts";
import { wafActions } from "./waf/actions.ts";

export interface PlatformVolume {
  readonly name: string;
  readonly zone: string;
  readonly sizeGib?: number;
  readonly tags?: Readonly<Record<string, string>>;
}

/** Lets some ports in from one network or another group, and everything out. */
export interface PlatformSecurityGroup {
  readonly name: string;
  readonly description: string;
  readonly vpc?: string;
  readonly from: { readonly cidr: string } | { readonly group: string };
  readonly ports: readonly { readonly from: number; readonly to: number }[];
}

/** A group of fixed size (one by default), with its own launch template. */
export interface PlatformGroup {
  readonly name: string;
  readonly zones: readonly string[];
  readonly subnets?: readonly string[];
  readonly size?: number;
  /** A shell script, not encoded. */
  readonly userData: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly instanceType?: string;
  /** The VPC's default group, when not given. */
  readonly securityGroupIds?: readonly string[];
}

export interface PlatformBalancer {
  readonly name: string;
  readonly zones: readonly string[];
  readonly port: number;
  readonly targetPort: number;
  readonly healthPath: string;
  readonly drainSeconds: number;
  /** The name of the web ACL that protects it, which lets everything in at first. */
  readonly webAcl: string;
}

const imageId = `ami-0${randomBytes(8).toString("hex")}`;

/** Resolves with its id once it is `available`. */
export async function createPlatformVolume(cloud: Cloud, wanted: PlatformVolume): Promise<string> {
  const { volume, made } = addVolume(cloud, {
    zone: wanted.zone,
    sizeGib: wanted.sizeGib ?? 10,
    volumeType: "gp3",
    encrypted: false,
    tags: new Map(Object.entries({ Name: wanted.name, ...wanted.tags })),
  });
  await made;
  if (volume.state !== "available")
    throw new Error(`the volume ${wanted.name} (${volume.id}) is "${volume.state}", not "available"`);
  return volume.id;
}

export async function createPlatformSecurityGroup(cloud: Cloud, wanted: PlatformSecurityGroup): Promise<string> {
  const { groupId } = await runAction(cloud, securityGroupActions.CreateSecurityGroup!, "ec2", {
    GroupName: wanted.name,
    GroupDescription: wanted.description,
    VpcId: (cloud.state.peers.find(({ tags }) => tags.get("Name") === wanted.vpc) ?? cloud.state.vpc).id,
  });
  const permissions = [
    ...wanted.ports.map(({ from, to }) => ({ IpProtocol: "tcp", FromPort: from, ToPort: to })),
    { IpProtocol: "icmp", FromPort: -1, ToPort: -1 },
  ].flatMap((permission, index) => [
    ...Object.entries(permission).map(([key, value]) => [`IpPermissions.${index + 1}.${key}`, String(value)]),
    "cidr" in wanted.from
      ? [`IpPermissions.${index + 1}.IpRanges.1.CidrIp`, wanted.from.cidr]
      : [`IpPermissions.${index + 1}.Groups.1.GroupId`, wanted.from.group],
  ]);
  const form = { GroupId: String(groupId), ...(Object.fromEntries(permissions) as Record<string, string>) };
  await runAction(cloud, securityGroupActions.AuthorizeSecurityGroupIngress!, "ec2", form);
  return String(groupId);
}

/** With its listener and target group; returns the target group's ARN. */
export async function createPlatformBalancer(
  cloud: Cloud,
  { name, zones, port, targetPort, healthPath, drainSeconds, webAcl }: PlatformBalancer,
): Promise<string> {
  const {
    CreateLoadBalancer,
    CreateTargetGroup,
    CreateListener,
    ModifyLoadBalancerAttributes,
    ModifyTargetGroupAttributes,
  } = loadBalancingActions;
  const subnets = [...cloud.state.subnets.values()];
  const listed = (key: string, values: readonly string[]): Record<string, string> =>
    Object.fromEntries(values.map((value, index) => [`${key}.member.${index + 1}`, value]));
  const made = await runAction(cloud, CreateLoadBalancer!, "query", {
    Name: name,
    ...listed(
      "Subnets",
      zones.map((zone) => subnets.find((subnet) => subnet.zone === zone)!.id),
    ),
  });
  const { TargetGroups } = await runAction(cloud, CreateTargetGroup!, "query", {
    Name: name,
    Protocol: "HTTP",
    Port: String(targetPort),
    VpcId: cloud.state.vpc.id,
    TargetType: "ip",
    // As fast as AWS allows.
    HealthCheckPath: healthPath,
    HealthCheckIntervalSeconds: "5",
    HealthCheckTimeoutSeconds: "2",
    HealthyThresholdCount: "2",
  });
  const [[{ LoadBalancerArn }], [{ TargetGroupArn }]] = [made["LoadBalancers"], TargetGroups] as [
    [{ LoadBalancerArn: string }],
    [{ TargetGroupArn: string }],
  ];
  await runAction(cloud, ModifyLoadBalancerAttributes!, "query", {
    LoadBalancerArn,
    "Attributes.member.1.Key": "zonal_shift.config.enabled",
    "Attributes.member.1.Value": "true",
  });
  await runAction(cloud, ModifyTargetGroupAttributes!, "query", {
    TargetGroupArn,
    "Attributes.member.1.Key": "deregistration_delay.timeout_seconds",
    "Attributes.member.1.Value": String(drainSeconds),
  });
  await runAction(cloud, CreateListener!, "query", {
    LoadBalancerArn,
    Protocol: "HTTP",
    Port: String(port),
    "DefaultActions.member.1.Type": "forward",
    "DefaultActions.member.1.TargetGroupArn": TargetGroupArn,
  });
  const { Summary } = wafActions.CreateWebACL(cloud, {
    Name: webAcl,
    Scope: "REGIONAL",
    DefaultAction: { Allow: {} },
    Rules: [],
    VisibilityConfig: { SampledRequestsEnabled: false, CloudWatchMetricsEnabled: false, MetricName: webAcl },
  }) as { readonly Summary: { readonly ARN: string } };
  wafActions.AssociateWebACL(cloud, { WebACLArn: Summary.ARN, ResourceArn: LoadBalancerArn });
  return TargetGroupArn;
}

/** Its launch template has the same name, and is made if there is none. The group starts launching at once. */
export function createPlatformGroup(cloud: Cloud, wanted: PlatformGroup): void {
  const subnetIds = wanted.zones.map((zone) => {
    const subnet = [...cloud.state.subnets.values()].find(
      (each) => each.zone === zone && (wanted.subnets?.includes(each.tags.get("Name") ?? "") ?? true),
    );
    if (subnet === undefined)
      throw new Error(`the group ${wanted.name} can't be in the zone "${zone}": the lab has no subnet there`);
    return subnet.id;
  });
  const known = [...cloud.state.launchTemplates.values()].find((template) => template.name === wanted.name);
  const { id, name } =
    known ??
    addTemplate(cloud, {
      name: wanted.name,
      createdBy: `arn:aws:iam::${cloud.accountId}:user/lab`,
      description: undefined,
      tags: new Map(),
      data: {
        imageId,
        // Machines that attach their own volumes need a role, as on AWS.
        profile: { name: "machine" },
        instanceType: wanted.instanceType ?? "t3.medium",
        userData: Buffer.from(wanted.userData).toString("base64"),
        securityGroupIds: wanted.securityGroupIds,
      },
    });
  const tags = Object.entries({ Name: name, ...wanted.tags });
  addGroup(cloud, wanted.size ?? 1, {
    name,
    subnetIds,
    launchTemplate: { id, name, version: "$Default" },
    tags: new Map(tags.map(([key, value]) => [key, { value, propagateAtLaunch: true }])),
  });
}

/**
 * Through the same code as a call over the wire, so that the platform holds nothing that the API couldn't have made.
 */
function runAction(
  cloud: Cloud,
  action: Action,
  protocol: "ec2" | "query",
  form: Record<string, string>,
): XmlObject | Promise<XmlObject> {
  const caller = { arn: `arn:aws:iam::${cloud.accountId}:user/lab`, userId: "lab" };
  return action.run(cloud, Params.parse(protocol, new URLSearchParams(form)), caller);
}
