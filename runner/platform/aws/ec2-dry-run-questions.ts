import type { Instance, InstanceBlockDeviceMapping, LaunchTemplate, NetworkAcl } from "@aws-sdk/client-ec2";
import { isLook } from "./api.ts";
import type { Ec2Connection } from "./ec2-connection.ts";
import { batchesOf, type SplitList } from "./list-limits.ts";

export interface Launch {
  readonly template: { readonly id: string; readonly version: string };
  readonly subnet: string | undefined;
}

export interface Examples {
  readonly instances: readonly Instance[];
  readonly launches?: readonly Launch[];
  /** The ACLs of the instances' subnets, if any. */
  readonly acls?: readonly NetworkAcl[];
  readonly template?: LaunchTemplate;
  /** Whether their volumes are tagged as well. */
  readonly tagsVolumes?: boolean;
}

type Sdk = Ec2Connection["sdk"];
/**
 * The dry runs for an action, each naming an existing resource; none if there is no such resource. Each would change as
 * little as possible, because some services carry out dry runs for real.
 */
type Question = (sdk: Sdk, examples: Examples) => readonly object[];
type Marked = "instance" | "launch-template" | "network-acl" | "security-group";

const DryRun = true;
const mark = [{ Key: "firedrill:run", Value: "doctor" }];
/** A fault tags what it creates in the same call, and may not be allowed to create anything untagged. */
const markedAs = (ResourceType: Marked) => ({ TagSpecifications: [{ ResourceType, Tags: mark }] });
const made = "firedrill-doctor";
/** Denies only what the final rule of every ACL denies anyway. */
const nothingMore = {
  Protocol: "-1",
  CidrBlock: "0.0.0.0/0",
  Egress: false,
  RuleNumber: 32_766,
  RuleAction: "deny",
} as const;
/** In the documentation range: no group has an egress rule for it. */
const nobody = [{ IpProtocol: "-1", IpRanges: [{ CidrIp: "192.0.2.1/32" }] }];

const questions: Readonly<Record<string, Question>> = {
  DescribeInstanceAttribute: (sdk, { instances: [instance] }) =>
    about(
      instance,
      ({ InstanceId }) =>
        new sdk.DescribeInstanceAttributeCommand({ DryRun, InstanceId, Attribute: "disableApiTermination" }),
    ),
  DescribeLaunchTemplateVersions: (sdk, { template }) =>
    about(
      template,
      ({ LaunchTemplateId }) => new sdk.DescribeLaunchTemplateVersionsCommand({ DryRun, LaunchTemplateId }),
    ),

  RunInstances: (sdk, { instances: [instance], template }) =>
    about(
      instance && template,
      ({ LaunchTemplateId }) =>
        new sdk.RunInstancesCommand({
          DryRun,
          MinCount: 1,
          MaxCount: 1,
          SubnetId: instance!.SubnetId,
          LaunchTemplate: { LaunchTemplateId },
        }),
    ),
  // An IAM action; EC2 requires it if a launch has an instance profile.
  PassRole: (sdk, { instances, template, launches }) =>
    launches?.map(
      ({ template: { id: LaunchTemplateId, version: Version }, subnet: SubnetId }) =>
        new sdk.RunInstancesCommand({
          DryRun,
          MinCount: 1,
          MaxCount: 1,
          SubnetId,
          LaunchTemplate: { LaunchTemplateId, Version },
        }),
    ) ??
    instances.flatMap(({ IamInstanceProfile, ImageId, InstanceType, SubnetId }) =>
      IamInstanceProfile?.Arn === undefined
        ? []
        : [
            new sdk.RunInstancesCommand({
              DryRun,
              MinCount: 1,
              MaxCount: 1,
              ImageId,
              InstanceType,
              SubnetId,
              IamInstanceProfile: { Arn: IamInstanceProfile.Arn },
              ...(template && { LaunchTemplate: { LaunchTemplateId: template.LaunchTemplateId } }),
            }),
          ],
    ),
  CreateTags: (sdk, examples) =>
    aboutTagged(examples, (Resources) => new sdk.CreateTagsCommand({ DryRun, Resources, Tags: mark })),
  DeleteTags: (sdk, examples) =>
    aboutTagged(examples, (Resources) => new sdk.DeleteTagsCommand({ DryRun, Resources, Tags: mark })),

  AttachVolume: (sdk, { instances }) =>
    aboutVolumes(
      instances,
      (VolumeId, InstanceId, { DeviceName: Device, Ebs }) =>
        new sdk.AttachVolumeCommand({
          DryRun,
          VolumeId,
          InstanceId,
          Device,
          EbsCardIndex: Ebs?.EbsCardIndex || undefined,
        }),
    ),
  DetachVolume: (sdk, { instances }) =>
    aboutVolumes(instances, (VolumeId, InstanceId) => new sdk.DetachVolumeCommand({ DryRun, VolumeId, InstanceId })),

  CreateNetworkAcl: (sdk, { acls: [acl] = [] }) =>
    about(acl, ({ VpcId }) => new sdk.CreateNetworkAclCommand({ DryRun, VpcId, ...markedAs("network-acl") })),
  CreateNetworkAclEntry: (sdk, { acls: [acl] = [] }) =>
    about(acl, ({ NetworkAclId }) => new sdk.CreateNetworkAclEntryCommand({ DryRun, NetworkAclId, ...nothingMore })),
  DeleteNetworkAcl: (sdk, { acls: [acl] = [] }) =>
    about(acl, ({ NetworkAclId }) => new sdk.DeleteNetworkAclCommand({ DryRun, NetworkAclId })),
  ReplaceNetworkAclAssociation: (sdk, { instances, acls = [] }) => {
    const subnets = new Set(
      instances.flatMap(({ NetworkInterfaces = [] }) => NetworkInterfaces.map(({ SubnetId }) => SubnetId)),
    );
    const ties = acls.flatMap(({ Associations = [] }) => Associations);
    const theirs = ties.filter(({ SubnetId }) => subnets.has(SubnetId));
    return (theirs.length > 0 ? theirs : ties.slice(0, 1)).map(
      ({ NetworkAclId, NetworkAclAssociationId: AssociationId }) =>
        new sdk.ReplaceNetworkAclAssociationCommand({ DryRun, NetworkAclId, AssociationId }),
    );
  },

  CreateSecurityGroup: (sdk, { instances: [instance] }) =>
    about(
      instance,
      ({ VpcId }) =>
        new sdk.CreateSecurityGroupCommand({
          DryRun,
          GroupName: made,
          Description: made,
          VpcId,
          ...markedAs("security-group"),
        }),
    ),
  DeleteSecurityGroup: (sdk, { instances: [instance] }) =>
    about(groupOf(instance), (GroupId) => new sdk.DeleteSecurityGroupCommand({ DryRun, GroupId })),
  RevokeSecurityGroupEgress: (sdk, { instances: [instance] }) =>
    about(
      groupOf(instance),
      (GroupId) => new sdk.RevokeSecurityGroupEgressCommand({ DryRun, GroupId, IpPermissions: nobody }),
    ),
  ModifyNetworkInterfaceAttribute: (sdk, { instances }) =>
    instances.flatMap(({ NetworkInterfaces = [] }) =>
      NetworkInterfaces.flatMap(({ NetworkInterfaceId, Groups: own = [] }) => {
        const Groups = own.flatMap(({ GroupId }) => GroupId ?? []);
        return Groups.length > 0
          ? [new sdk.ModifyNetworkInterfaceAttributeCommand({ DryRun, NetworkInterfaceId, Groups })]
          : [];
      }),
    ),
  ModifyInstanceAttribute: (sdk, { instances }) =>
    aboutVolumes(
      instances,
      (_volume, InstanceId, { DeviceName, Ebs }) =>
        new sdk.ModifyInstanceAttributeCommand({
          DryRun,
          InstanceId,
          BlockDeviceMappings: [{ DeviceName, Ebs: { DeleteOnTermination: Ebs?.DeleteOnTermination ?? false } }],
        }),
    ),

  CreateLaunchTemplate: (sdk, { instances: [instance] }) =>
    about(
      instance,
      ({ ImageId, InstanceType }) =>
        new sdk.CreateLaunchTemplateCommand({
          DryRun,
          LaunchTemplateName: made,
          LaunchTemplateData: { ImageId, InstanceType },
          ...markedAs("launch-template"),
        }),
    ),
  DeleteLaunchTemplate: (sdk, { template }) =>
    about(template, ({ LaunchTemplateId }) => new sdk.DeleteLaunchTemplateCommand({ DryRun, LaunchTemplateId })),
};

/**
 * The dry runs for an action. A read-only call, or one that names only instances (`StopInstances`), needs no entry
 * above.
 */
export function questionsAbout(action: string, sdk: Sdk, examples: Examples): readonly object[] {
  const own = questions[action];
  if (own) return own(sdk, examples);
  const Command = (sdk as unknown as Readonly<Record<string, (new (input: object) => object) | undefined>>)[
    `${action}Command`
  ];
  if (!Command) return [];
  if (isLook(action)) return [new Command({ DryRun })];
  return action.endsWith("Instances")
    ? aboutAll("ec2 instances", examples.instances, (InstanceIds) => new Command({ DryRun, InstanceIds }))
    : [];
}

/** The call with which a fault creates the resource that it later changes or deletes. */
const makers: Readonly<Record<string, string>> = {
  CreateNetworkAclEntry: "CreateNetworkAcl",
  DeleteNetworkAcl: "CreateNetworkAcl",
  RevokeSecurityGroupEgress: "CreateSecurityGroup",
  DeleteSecurityGroup: "CreateSecurityGroup",
  DeleteLaunchTemplate: "CreateLaunchTemplate",
};

/**
 * For an action that only ever applies to what a fault created: a dry run of creating such a resource without our tags.
 * If that is denied, the permissions are limited to tagged resources, and there is none to test against.
 */
export function unmarkedQuestion(action: string, sdk: Sdk, examples: Examples): object | undefined {
  const maker = makers[action];
  const [command] = maker === undefined ? [] : questionsAbout(maker, sdk, examples);
  if (command) delete (command as { input: { TagSpecifications?: unknown } }).input.TagSpecifications;
  return command;
}

function about<T>(thing: T | undefined, question: (thing: T) => object): readonly object[] {
  return thing === undefined ? [] : [question(thing)];
}

function aboutAll(
  list: SplitList,
  instances: readonly Instance[],
  question: (ids: string[]) => object,
): readonly object[] {
  const ids = instances.map(({ InstanceId }) => InstanceId!);
  return batchesOf(list, ids).map(question);
}

function aboutTagged(
  { instances, tagsVolumes = false }: Examples,
  question: (ids: string[]) => object,
): readonly object[] {
  return [
    ...aboutAll("ec2 resources to tag", instances, question),
    ...(tagsVolumes ? aboutVolumes(instances, (volume) => question([volume])) : []),
  ];
}

/**
 * One call per data volume, since permissions may differ between them; for the root volume if an instance has no other.
 */
function aboutVolumes(
  instances: readonly Instance[],
  question: (volume: string, instance: string, mapping: InstanceBlockDeviceMapping) => object,
): readonly object[] {
  return instances.flatMap(({ InstanceId, RootDeviceName, BlockDeviceMappings = [] }) => {
    const all = BlockDeviceMappings.filter(({ Ebs }) => Ebs?.VolumeId);
    const data = all.filter(({ DeviceName }) => DeviceName !== RootDeviceName);
    return (data.length > 0 ? data : all).map((mapping) => question(mapping.Ebs!.VolumeId!, InstanceId!, mapping));
  });
}

function groupOf(instance: Instance | undefined): string | undefined {
  return instance?.SecurityGroups?.[0]?.GroupId;
}

/** The call that reverts a dry run that was carried out for real; undefined if there is none. */
export function takeBack(sdk: Sdk, command: object, done: object): object | undefined {
  if (command instanceof sdk.CreateTagsCommand)
    return new sdk.DeleteTagsCommand({ Resources: command.input.Resources, Tags: command.input.Tags });
  if (command instanceof sdk.CreateNetworkAclEntryCommand) {
    const { NetworkAclId, RuleNumber, Egress } = command.input;
    return new sdk.DeleteNetworkAclEntryCommand({ NetworkAclId, RuleNumber, Egress });
  }
  const { NetworkAcl, GroupId, LaunchTemplate, Instances } = done as {
    NetworkAcl?: NetworkAcl;
    GroupId?: string;
    LaunchTemplate?: LaunchTemplate;
    Instances?: Instance[];
  };
  if (NetworkAcl) return new sdk.DeleteNetworkAclCommand({ NetworkAclId: NetworkAcl.NetworkAclId });
  if (GroupId !== undefined) return new sdk.DeleteSecurityGroupCommand({ GroupId });
  if (LaunchTemplate) return new sdk.DeleteLaunchTemplateCommand({ LaunchTemplateId: LaunchTemplate.LaunchTemplateId });
  if (Instances)
    return new sdk.TerminateInstancesCommand({ InstanceIds: Instances.flatMap(({ InstanceId }) => InstanceId ?? []) });
  return undefined;
}
