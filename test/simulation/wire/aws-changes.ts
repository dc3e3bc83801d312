import { readEntry } from "../../../lab/aws/ec2/acl-entries.ts";
import { stateView } from "../../../lab/aws/ec2/describe-instances.ts";
import { readTags, readTagSpecifications } from "../../../lab/aws/ec2/tags.ts";
import { AwsError } from "../../../lab/aws/protocol/errors.ts";
import type { Params } from "../../../lab/aws/protocol/params.ts";
import type { XmlObject } from "../../../lab/aws/protocol/xml.ts";
import type { AclEntry } from "../../../lab/aws/state.ts";
import type { AclRule } from "../../../runner/platform/aws/api.ts";
import type { AutoScalingClient } from "../../../runner/platform/aws/auto-scaling.ts";
import type { Ec2Client } from "../../../runner/platform/aws/ec2.ts";
import type { FakeAws } from "../../runner/faults/aws/fake-aws.ts";

export interface Changeable {
  readonly aws: FakeAws;
  readonly ec2: Ec2Client;
  readonly autoScaling: AutoScalingClient;
}

export interface Change {
  /** The client method that it stands for, as the weather denies rights by those names. */
  readonly as: string;
  make(params: Params, platform: Changeable): Promise<XmlObject>;
}

const done: XmlObject = { return: true };

/** An EC2 action that only answers that it succeeded. */
function plain(as: string, make: (params: Params, platform: Changeable) => Promise<unknown>): Change {
  return {
    as,
    async make(params, platform) {
      await make(params, platform);
      return done;
    },
  };
}

/** An Auto Scaling action, whose answer is empty. */
function silent(as: string, make: (params: Params, platform: Changeable) => Promise<unknown>): Change {
  return {
    as,
    async make(params, platform) {
      await make(params, platform);
      return {};
    },
  };
}

const ofEc2: Readonly<Record<string, Change>> = {
  TerminateInstances: {
    as: "terminate",
    async make(params, { ec2 }) {
      const ids = params.strings("InstanceId");
      const before = await ec2.terminate(ids, { shutdown: params.boolean("SkipOsShutdown") !== true });
      return {
        instancesSet: ids.map((instanceId) => ({
          instanceId,
          currentState: stateView("shutting-down"),
          previousState: stateView(before.includes(instanceId) ? "terminated" : "running"),
        })),
      };
    },
  },
  StopInstances: plain("stop", (params, { ec2 }) =>
    ec2.stop(params.strings("InstanceId"), { shutdown: params.boolean("SkipOsShutdown") !== true }),
  ),
  StartInstances: plain("start", (params, { ec2 }) => ec2.start(params.strings("InstanceId"))),
  RebootInstances: plain("reboot", (params, { ec2 }) => ec2.reboot(params.strings("InstanceId"))),
  DetachVolume: plain("forceDetach", async (params, { aws, ec2 }) => {
    const [volume, from] = [params.required("VolumeId"), params.required("InstanceId")];
    const { attachment } = aws.volumes.get(volume)!;
    if (!attachment) throw new AwsError("IncorrectState", `Volume '${volume}' is in the 'available' state.`);
    if (attachment.instanceId !== from)
      throw new AwsError("InvalidAttachment.NotFound", `Volume '${volume}' is not attached to instance '${from}'`);
    // A running system has it mounted.
    if (params.boolean("Force") === true) await ec2.forceDetach(volume, from);
  }),
  AttachVolume: plain("attach", (params, { ec2 }) =>
    ec2.attach(params.required("VolumeId"), {
      instance: params.required("InstanceId"),
      device: params.required("Device"),
    }),
  ),
  ModifyInstanceAttribute: plain("setDeleteOnTermination", async (params, { ec2 }) => {
    for (const mapping of params.list("BlockDeviceMapping"))
      await ec2.setDeleteOnTermination(params.required("InstanceId"), mapping.required("DeviceName"));
  }),
  CreateTags: plain("tag", (params, { ec2 }) =>
    ec2.tag(params.strings("ResourceId"), Object.fromEntries(readTags(params))),
  ),
  DeleteTags: plain("untag", (params, { ec2 }) =>
    ec2.untag(params.strings("ResourceId"), Object.fromEntries(readTags(params))),
  ),

  CreateNetworkAcl: {
    as: "createNetworkAcl",
    make: async (params, { ec2 }) => ({
      networkAcl: { networkAclId: await ec2.createNetworkAcl(params.required("VpcId"), tagsIn(params, "network-acl")) },
    }),
  },
  CreateNetworkAclEntry: plain("addAclRule", (params, { ec2 }) =>
    ec2.addAclRule(params.required("NetworkAclId"), ruleOf(readEntry(params))),
  ),
  ReplaceNetworkAclAssociation: {
    as: "replaceAclAssociation",
    make: async (params, { ec2 }) => ({
      newAssociationId: await ec2.replaceAclAssociation(
        params.required("AssociationId"),
        params.required("NetworkAclId"),
      ),
    }),
  },
  DeleteNetworkAcl: plain("deleteNetworkAcl", (params, { ec2 }) =>
    ec2.deleteNetworkAcl(params.required("NetworkAclId")),
  ),

  CreateSecurityGroup: {
    as: "createSecurityGroup",
    async make(params, { aws, ec2 }) {
      const group = {
        name: params.required("GroupName"),
        description: params.required("GroupDescription"),
        vpc: params.required("VpcId"),
        tags: tagsIn(params, "security-group"),
      };
      // The call has no idempotency token.
      if ([...aws.securityGroups.values()].some(({ name }) => name === group.name))
        throw new AwsError(
          "InvalidGroup.Duplicate",
          `The security group '${group.name}' already exists for VPC '${group.vpc}'`,
        );
      return { ...done, groupId: await ec2.createSecurityGroup(group) };
    },
  },
  RevokeSecurityGroupEgress: plain("revokeDefaultEgress", async (params, { ec2 }) => {
    // The VPC has no IPv6, and so its groups have no such rule.
    if (params.list("IpPermissions").some((permission) => permission.has("Ipv6Ranges")))
      throw new AwsError("InvalidPermission.NotFound", "The specified rule does not exist in this security group.");
    await ec2.revokeDefaultEgress(params.required("GroupId"));
  }),
  DeleteSecurityGroup: plain("deleteSecurityGroup", (params, { ec2 }) =>
    ec2.deleteSecurityGroup(params.required("GroupId")),
  ),
  ModifyNetworkInterfaceAttribute: plain("setInterfaceGroups", (params, { ec2 }) =>
    ec2.setInterfaceGroups(params.required("NetworkInterfaceId"), params.strings("SecurityGroupId")),
  ),

  CreateLaunchTemplate: {
    as: "createHopelessTemplate",
    async make(params, { ec2 }) {
      const data = params.child("LaunchTemplateData");
      const basics = { image: data.string("ImageId"), instanceType: data.string("InstanceType") };
      return {
        launchTemplate: {
          launchTemplateId: await ec2.createHopelessTemplate({
            name: params.required("LaunchTemplateName"),
            basics,
            tags: tagsIn(params, "launch-template"),
          }),
        },
      };
    },
  },
  DeleteLaunchTemplate: plain("deleteLaunchTemplate", (params, { ec2 }) =>
    ec2.deleteLaunchTemplate(params.required("LaunchTemplateId")),
  ),
};

const ofAutoScaling: Readonly<Record<string, Change>> = {
  SuspendProcesses: silent("suspend", (params, { autoScaling }) =>
    autoScaling.suspend(params.required("AutoScalingGroupName"), params.strings("ScalingProcesses")),
  ),
  ResumeProcesses: silent("resume", (params, { autoScaling }) =>
    autoScaling.resume(params.required("AutoScalingGroupName"), params.strings("ScalingProcesses")),
  ),
  CreateOrUpdateTags: silent("tag", (params, { autoScaling }) =>
    eachGroup(params, (group, tags) => autoScaling.tag([group], tags)),
  ),
  // Only the key matters, not the value.
  DeleteTags: silent("untag", (params, { aws, autoScaling }) =>
    eachGroup(params, (group, tags) =>
      autoScaling.untag([group], pick(aws.groups.get(group)!.tags, Object.keys(tags))),
    ),
  ),
  UpdateAutoScalingGroup: silent("setLaunchTemplate", async (params, { autoScaling }) => {
    const group = params.required("AutoScalingGroupName");
    const subnets = params.string("VPCZoneIdentifier");
    if (subnets !== undefined) return autoScaling.setPlacement(group, "subnets", subnets.split(","));
    const template = params.child("LaunchTemplate");
    await autoScaling.setLaunchTemplate(group, {
      id: template.required("LaunchTemplateId"),
      version: template.required("Version"),
    });
  }),
  TerminateInstanceInAutoScalingGroup: silent("terminate", (params, { autoScaling }) =>
    autoScaling.terminate(params.required("InstanceId")),
  ),
};

export const changes: Readonly<Record<string, Readonly<Record<string, Change>>>> = {
  ec2: ofEc2,
  autoscaling: ofAutoScaling,
};

function tagsIn(params: Params, type: string): Record<string, string> {
  return Object.fromEntries(readTagSpecifications(params, type));
}

function ruleOf({ ruleNumber, egress, action, cidr, ipv6Cidr, protocol, ports, icmp }: AclEntry): AclRule {
  const only = {
    ...(protocol === "-1" ? {} : { Protocol: protocol }),
    ...(ports && { PortRange: { From: ports.from, To: ports.to } }),
    ...(icmp && { IcmpTypeCode: { Type: icmp.type, Code: icmp.code } }),
  };
  return {
    number: ruleNumber,
    egress,
    action,
    cidr: cidr ?? ipv6Cidr!,
    ...(Object.keys(only).length > 0 ? { only } : {}),
  };
}

/** Each tag names its group. */
async function eachGroup(
  params: Params,
  change: (group: string, tags: Record<string, string>) => Promise<void>,
): Promise<void> {
  const byGroup = Map.groupBy(params.list("Tags"), (tag) => tag.required("ResourceId"));
  for (const [group, tags] of byGroup)
    await change(group, Object.fromEntries(tags.map((tag) => [tag.required("Key"), tag.string("Value") ?? ""])));
}

function pick(tags: Readonly<Record<string, string>>, keys: readonly string[]): Record<string, string> {
  return Object.fromEntries(Object.entries(tags).filter(([key]) => keys.includes(key)));
}
