import { randomBytes, randomInt } from "node:crypto";
import { addGroup } from "./autoscaling/groups.ts";
import type { Cloud } from "./cloud.ts";
import { takeAddress } from "./ec2/addresses.ts";
import { networkChanged } from "./ec2/enforcement.ts";
import { addTemplate } from "./ec2/launch-templates.ts";
import { addSecurityGroup } from "./ec2/security-groups.ts";
import { addVolume } from "./ec2/volumes.ts";
import { newId } from "./ids.ts";
import { newArn } from "./load-balancing/lookup.ts";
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

export async function createPlatformSecurityGroup(
  cloud: Cloud,
  { name, description, vpc, from, ports }: PlatformSecurityGroup,
): Promise<string> {
  const its = cloud.state.peers.find(({ tags }) => tags.get("Name") === vpc) ?? cloud.state.vpc;
  const group = addSecurityGroup(cloud, its, { name, description, tags: new Map() });
  const peer = "cidr" in from ? from : { groupId: from.group };
  group.ingress = [
    ...ports.map((range) => ({ protocol: "tcp", ...range })),
    { protocol: "icmp", from: -1, to: -1 },
  ].map((rule) => ({ ...rule, peer, description: undefined }));
  await networkChanged(cloud);
  return group.id;
}

/** With its listener and target group; returns the target group's ARN. */
export async function createPlatformBalancer(
  cloud: Cloud,
  { name, zones, port, targetPort, healthPath, drainSeconds, webAcl }: PlatformBalancer,
): Promise<string> {
  const { region, state } = cloud;
  const { balancers, groups, listeners } = state.balancing;
  const subnets = zones.map((zone) => [...state.subnets.values()].find((subnet) => subnet.zone === zone)!);
  const balancerArn = newArn(cloud, `loadbalancer/app/${name}`);
  balancers.set(balancerArn, {
    arn: balancerArn,
    name,
    dnsName: `${name}-${randomInt(1e8, 1e9)}.${region}.elb.amazonaws.com`,
    vpcId: state.vpc.id,
    nodes: subnets.map((subnet) => ({
      id: newId("eni"),
      subnetId: subnet.id,
      zone: subnet.zone,
      address: takeAddress(state, subnet),
    })),
    attributes: new Map([
      ["load_balancing.cross_zone.enabled", "true"],
      ["zonal_shift.config.enabled", "true"],
    ]),
    tags: new Map(),
  });
  const group = newArn(cloud, `targetgroup/${name}`);
  groups.set(group, {
    arn: group,
    name,
    port: targetPort,
    vpcId: state.vpc.id,
    targetType: "ip",
    // As fast as AWS allows.
    check: {
      path: healthPath,
      intervalSeconds: 5,
      timeoutSeconds: 2,
      healthyThreshold: 2,
      unhealthyThreshold: 2,
      codes: "200",
    },
    attributes: new Map([
      ["deregistration_delay.timeout_seconds", String(drainSeconds)],
      ["load_balancing.cross_zone.enabled", "use_load_balancer_configuration"],
    ]),
    targets: new Map(),
    tags: new Map(),
  });
  const arn = newArn(cloud, `listener/${balancerArn.split(":loadbalancer/")[1]}`);
  listeners.set(arn, { arn, balancerArn, port, group });
  const { Summary } = wafActions.CreateWebACL(cloud, {
    Name: webAcl,
    Scope: "REGIONAL",
    DefaultAction: { Allow: {} },
    Rules: [],
    VisibilityConfig: { SampledRequestsEnabled: false, CloudWatchMetricsEnabled: false, MetricName: webAcl },
  }) as { readonly Summary: { readonly ARN: string } };
  wafActions.AssociateWebACL(cloud, { WebACLArn: Summary.ARN, ResourceArn: balancerArn });
  return group;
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
