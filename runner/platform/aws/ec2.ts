import { createRequire } from "node:module";
import type { Instance as SdkInstance, Volume as SdkVolume } from "@aws-sdk/client-ec2";
import type { Instance, Volume } from "../../core/index.ts";
import { serviceIds } from "./api.ts";
import { endpointOf } from "./config-files.ts";
import type { AwsEnvironment } from "./link.ts";
import { hasInstanceStore } from "./instance-store.ts";
import { batchesOf, listLimits } from "./list-limits.ts";
import { allPages, tagList, tagsOf, type AwsCommand, type AwsHooks, type Service } from "./sdk.ts";
import { openWithSendOnce, type SendOnceService } from "./send-once.ts";
import type { Ec2Connection, FilterMap, Tags } from "./ec2-connection.ts";
import { dryRunCalls } from "./ec2-dry-run.ts";
import { networkCalls } from "./ec2-network.ts";

export type Ec2Client = ReturnType<typeof ec2On>;

/** An instance before the environment's roles are known. */
export type Ec2Instance = Omit<Instance, "roles" | "group">;

interface TaggedThing {
  readonly id: string;
  /** As EC2 calls it: `network-acl`. */
  readonly type: string;
  readonly tags: Tags;
}

/** Termination protection, and stop protection, which also prevents termination. */
export type Protection = "disableApiTermination" | "disableApiStop";

export interface LaunchTemplate {
  readonly id: string;
  readonly name: string;
  readonly tags: Tags;
}

interface LaunchBasics {
  readonly image: string | undefined;
  readonly instanceType: string | undefined;
  /** Name or ARN of the instance profile. */
  readonly profile?: string | undefined;
}

/** All of them, or those with these ids; ids that EC2 has forgotten are left out. */
interface Chosen {
  readonly ids?: readonly string[];
  readonly signal?: AbortSignal;
}

export async function connectEc2(aws: AwsEnvironment, hooks: AwsHooks): Promise<Ec2Client> {
  // In a checkout it is a megabyte of CommonJS, which `import` would parse a second time only to find out what it is.
  const sdk = import.meta.url.endsWith(".ts")
    ? (createRequire(import.meta.url)("@aws-sdk/client-ec2") as typeof import("@aws-sdk/client-ec2"))
    : await import("@aws-sdk/client-ec2");
  const { endpoint } = await endpointOf(aws, hooks.variables, serviceIds.ec2);
  const isAws =
    endpoint === undefined || /\.(amazonaws\.com(\.cn)?|api\.aws)$/.test(URL.parse(endpoint)?.hostname ?? "");
  return ec2On(sdk, await openWithSendOnce(sdk.EC2Client, "ec2", aws, hooks), isAws);
}

export function ec2On(sdk: Ec2Connection["sdk"], service: Service & SendOnceService, isAws: boolean) {
  const { send, close } = service;
  const describe: Ec2Connection["describe"] = async (Command, { filters, signal, input }, read) => {
    const found = new Map<unknown, ReturnType<typeof read>[number]>();
    for (const part of withinLimit(filters)) {
      const all = Object.entries(part).map(([Name, Values]) => ({ Name, Values }));
      const query = { MaxResults: 1000, ...input, Filters: all.length === 0 ? undefined : all };
      const some = await allPages(async (NextToken) => {
        const page = await send(new Command({ ...query, NextToken }), signal);
        return [read(page), page.NextToken];
      });
      for (const one of some) found.set("id" in one ? one.id : one, one);
    }
    return [...found.values()];
  };
  const connection = { ...service, sdk, describe, isAws };
  const onInstances = async (
    ids: readonly string[],
    call: (InstanceIds: string[]) => Promise<unknown>,
  ): Promise<void> => {
    for (const batch of batchesOf("ec2 instances", ids)) await call(batch);
  };
  const onTags =
    (Command: new (input: { Resources: string[]; Tags: ReturnType<typeof tagList> }) => AwsCommand) =>
    async (ids: readonly string[], tags: Tags, signal?: AbortSignal): Promise<void> => {
      // Without any tags, DeleteTags would delete all of them.
      if (Object.keys(tags).length === 0) return;
      for (const Resources of batchesOf("ec2 resources to tag", ids))
        await send(new Command({ Resources, Tags: tagList(tags) }), signal);
    };
  return {
    ...networkCalls(connection),
    ...launchTemplateCalls(connection),
    ...dryRunCalls(connection),
    // By a filter, not by InstanceIds: an id that EC2 has forgotten would turn the whole answer into an error.
    instances: ({
      ids,
      filters,
      signal,
      withManaged,
    }: Chosen & { readonly filters?: FilterMap; readonly withManaged?: true | undefined } = {}): Promise<
      Ec2Instance[]
    > =>
      describe(
        sdk.DescribeInstancesCommand,
        {
          filters: { ...filters, ...(ids && { "instance-id": ids }) },
          signal,
          input: { IncludeManagedResources: withManaged },
        },
        (page) => (page.Reservations ?? []).flatMap(({ Instances = [] }) => Instances.map(toInstance)),
      ),
    volumes: ({ ids, signal }: Chosen = {}): Promise<Volume[]> =>
      describe(sdk.DescribeVolumesCommand, { filters: ids ? { "volume-id": ids } : {}, signal }, ({ Volumes = [] }) =>
        Volumes.map(toVolume),
      ),
    /** By id: `ok`, `impaired`, `warning` or `insufficient-data`. Fails if a volume doesn't exist. */
    async volumeStatuses(
      ids: readonly string[],
      signal?: AbortSignal,
    ): Promise<ReadonlyMap<string, string | undefined>> {
      const statuses = new Map<string, string | undefined>();
      for (const VolumeIds of batchesOf("ec2 volume statuses", ids)) {
        const { VolumeStatuses = [] } = await send(new sdk.DescribeVolumeStatusCommand({ VolumeIds }), signal);
        for (const { VolumeId = "", VolumeStatus } of VolumeStatuses) statuses.set(VolumeId, VolumeStatus?.Status);
      }
      return statuses;
    },
    /**
     * Terminates instances as in a crash, or after the operating system has shut down.
     *
     * @returns the ids of those that were already terminated or shutting down
     */
    async terminate(
      ids: readonly string[],
      { shutdown = false, signal }: { shutdown?: boolean; signal?: AbortSignal } = {},
    ): Promise<readonly string[]> {
      const before: string[] = [];
      await onInstances(ids, async (InstanceIds) => {
        const input = { InstanceIds, ...(shutdown ? {} : { SkipOsShutdown: true }) };
        const { TerminatingInstances = [], $metadata } = await send(new sdk.TerminateInstancesCommand(input), signal);
        // If the call was retried, the first attempt may already have started the termination.
        if ($metadata.attempts !== 1) return;
        for (const { InstanceId, PreviousState } of TerminatingInstances)
          if (InstanceId && ["shutting-down", "terminated"].includes(PreviousState?.Name ?? ""))
            before.push(InstanceId);
      });
      return before;
    },
    /** Stops instances after the operating system has shut down, or as in a power cut. */
    stop: (ids: readonly string[], { shutdown = true, signal }: { shutdown?: boolean; signal?: AbortSignal } = {}) =>
      onInstances(ids, (InstanceIds) =>
        send(new sdk.StopInstancesCommand({ InstanceIds, ...(shutdown ? {} : { SkipOsShutdown: true }) }), signal),
      ),
    start: (ids: readonly string[], { signal }: { signal?: AbortSignal } = {}) =>
      onInstances(ids, (InstanceIds) => send(new sdk.StartInstancesCommand({ InstanceIds }), signal)),
    /** The system restarts, while EC2 keeps reporting the instance as running. */
    reboot: (ids: readonly string[], { signal }: { signal?: AbortSignal } = {}) =>
      onInstances(ids, (InstanceIds) => service.sendOnce(new sdk.RebootInstancesCommand({ InstanceIds }), signal)),
    async isProtected(InstanceId: string, by: Protection, signal?: AbortSignal): Promise<boolean> {
      const found = await send(new sdk.DescribeInstanceAttributeCommand({ InstanceId, Attribute: by }), signal);
      return (by === "disableApiStop" ? found.DisableApiStop : found.DisableApiTermination)?.Value === true;
    },
    /** Those of these Spot Instances whose requests are persistent. */
    async persistentSpot(ids: readonly string[], signal?: AbortSignal): Promise<string[]> {
      const query = { filters: { "instance-id": ids }, signal };
      const requests = await describe(
        sdk.DescribeSpotInstanceRequestsCommand,
        query,
        (page) => page.SpotInstanceRequests ?? [],
      );
      return requests.flatMap(({ Type, InstanceId }) => (Type === "persistent" && InstanceId) || []);
    },
    /** Detaches the volume from a running system, which may lose unwritten data. */
    async forceDetach(VolumeId: string, InstanceId: string, signal?: AbortSignal) {
      await send(new sdk.DetachVolumeCommand({ VolumeId, InstanceId, Force: true }), signal);
    },
    async attach(
      VolumeId: string,
      to: { instance: string; device: string; card?: number | undefined },
      signal?: AbortSignal,
    ) {
      const input = { VolumeId, InstanceId: to.instance, Device: to.device, EbsCardIndex: to.card };
      await send(new sdk.AttachVolumeCommand(input), signal);
    },
    async setDeleteOnTermination(InstanceId: string, DeviceName: string, signal?: AbortSignal) {
      const BlockDeviceMappings = [{ DeviceName, Ebs: { DeleteOnTermination: true } }];
      await send(new sdk.ModifyInstanceAttributeCommand({ InstanceId, BlockDeviceMappings }), signal);
    },
    /** Everything that carries such tags, including deleted resources for as long as EC2 remembers them. */
    async tagged(key: readonly string[], signal?: AbortSignal): Promise<TaggedThing[]> {
      const all = await describe(sdk.DescribeTagsCommand, { filters: { key }, signal }, (page) => page.Tags ?? []);
      const byResource = Map.groupBy(all, ({ ResourceId = "" }) => ResourceId);
      return [...byResource].map(([id, tags]) => ({ id, type: tags[0]!.ResourceType ?? "", tags: tagsOf(tags) }));
    },
    tag: onTags(sdk.CreateTagsCommand),
    /** Removes tags, each only where it has this value. */
    untag: onTags(sdk.DeleteTagsCommand),
    close,
  };
}

/** Splits the longest filters, so that no call has too many values. */
function withinLimit(filters: FilterMap): FilterMap[] {
  // An empty list of values matches nothing, but would be sent as a filter without values.
  if (Object.values(filters).some(({ length }) => length === 0)) return [];
  const [[name, values] = ["", []], ...others] = Object.entries(filters).sort(([, a], [, b]) => b.length - a.length);
  const limit = listLimits["ec2 filter values"];
  const ofOthers = others.reduce((sum, [, more]) => sum + more.length, 0);
  if (values.length <= 1 || values.length + ofOthers <= limit) return [filters];
  // If the others leave too little room, they are split in their turn.
  const reserved = Math.min(ofOthers, limit - Math.min(limit, values.length) / 2);
  return batchesOf("ec2 filter values", values, { reserved }).flatMap((some) =>
    withinLimit({ ...filters, [name]: some }),
  );
}

/** US dollars an hour: above the lowest accepted price (0.001), and below the cost of any `large` machine. */
const hopelessPrice = "0.002";
/** The only families that have small sizes but no `large`. */
const withoutLarge: Readonly<Record<string, string>> = { "t1.micro": "m1.large", "c1.medium": "c1.xlarge" };

/** A type of the same family, so that the same image runs on it, but too expensive for that bid. */
function dearEnough(type = "m5.large"): string {
  return withoutLarge[type] ?? type.replace(/\.(nano|micro|small|medium)$/, ".large");
}

function launchTemplateCalls({ sdk, send, describe }: Ec2Connection) {
  return {
    launchTemplates: (filters: FilterMap, signal?: AbortSignal): Promise<LaunchTemplate[]> =>
      describe(sdk.DescribeLaunchTemplatesCommand, { filters, signal, input: { MaxResults: 200 } }, (page) =>
        (page.LaunchTemplates ?? []).map(({ LaunchTemplateId: id = "", LaunchTemplateName: name = "", Tags }) => ({
          id,
          name,
          tags: tagsOf(Tags),
        })),
      ),
    async launchBasics(LaunchTemplateId: string, version: string, signal?: AbortSignal): Promise<LaunchBasics> {
      const command = new sdk.DescribeLaunchTemplateVersionsCommand({ LaunchTemplateId, Versions: [version] });
      const data = (await send(command, signal)).LaunchTemplateVersions?.[0]?.LaunchTemplateData;
      const profile = data?.IamInstanceProfile;
      return { image: data?.ImageId, instanceType: data?.InstanceType, profile: profile?.Name ?? profile?.Arn };
    },
    /** A template whose every launch fails: it bids a price for which there is no spot instance. */
    async createHopelessTemplate(
      { name, basics, tags }: { name: string; basics: LaunchBasics; tags: Tags },
      signal?: AbortSignal,
    ): Promise<string> {
      const command = new sdk.CreateLaunchTemplateCommand({
        LaunchTemplateName: name,
        VersionDescription: "created by firedrill: every launch fails",
        LaunchTemplateData: {
          ImageId: basics.image,
          InstanceType: dearEnough(basics.instanceType) as never,
          InstanceMarketOptions: {
            MarketType: "spot",
            SpotOptions: { MaxPrice: hopelessPrice, SpotInstanceType: "one-time" },
          },
        },
        TagSpecifications: [{ ResourceType: "launch-template", Tags: tagList(tags) }],
      });
      return (await send(command, signal)).LaunchTemplate?.LaunchTemplateId ?? "";
    },
    async deleteLaunchTemplate(LaunchTemplateId: string, signal?: AbortSignal) {
      await send(new sdk.DeleteLaunchTemplateCommand({ LaunchTemplateId }), signal);
    },
  };
}

function toInstance(instance: SdkInstance): Ec2Instance {
  const id = instance.InstanceId ?? "";
  const tags = tagsOf(instance.Tags);
  // On a Kubernetes node, secondary IPv4 addresses belong to pods: a member at one of them is not the machine.
  const ofInterfaces = (instance.NetworkInterfaces ?? []).flatMap(({ PrivateIpAddresses = [], Ipv6Addresses = [] }) => [
    ...PrivateIpAddresses.filter(({ Primary }) => Primary).map(({ PrivateIpAddress }) => PrivateIpAddress),
    ...Ipv6Addresses.map(({ Ipv6Address }) => Ipv6Address),
  ]);
  const addresses = [
    ...new Set([...ofInterfaces, instance.Ipv6Address, instance.PrivateDnsName].flatMap((one) => one || [])),
  ];
  const secondary = (instance.NetworkInterfaces ?? []).flatMap(
    ({ PrivateIpAddresses = [], Ipv4Prefixes = [], Ipv6Prefixes = [] }) => [
      ...PrivateIpAddresses.flatMap(({ Primary, PrivateIpAddress }) => (Primary ? [] : (PrivateIpAddress ?? []))),
      ...Ipv4Prefixes.flatMap(({ Ipv4Prefix }) => Ipv4Prefix ?? []),
      ...Ipv6Prefixes.flatMap(({ Ipv6Prefix }) => Ipv6Prefix ?? []),
    ],
  );
  const otherSubnets = [
    ...new Set(
      (instance.NetworkInterfaces ?? []).flatMap(({ SubnetId }) =>
        SubnetId && SubnetId !== instance.SubnetId ? SubnetId : [],
      ),
    ),
  ];
  return {
    id,
    name: tags["Name"] || tags["aws:autoscaling:groupName"] || id,
    zone: instance.Placement?.AvailabilityZone ?? "",
    state: instance.State?.Name ?? "unknown",
    ...stopReasonOf(instance),
    address: instance.PrivateIpAddress || undefined,
    ...(addresses.length > 0 ? { addresses } : {}),
    ...(secondary.length > 0 ? { secondary } : {}),
    ...(instance.VpcId ? { vpc: instance.VpcId } : {}),
    ...(instance.SubnetId ? { subnet: instance.SubnetId } : {}),
    ...(otherSubnets.length > 0 ? { otherSubnets } : {}),
    ...(instance.IamInstanceProfile?.Arn ? { profile: instance.IamInstanceProfile.Arn } : {}),
    ...(instance.LaunchTime && { launchedAtMs: instance.LaunchTime.getTime() }),
    ...(instance.InstanceLifecycle === "spot" && { isSpot: true }),
    ...(instance.RootDeviceType === "instance-store" && { hasEphemeralRoot: true }),
    ...(hasInstanceStore(instance.InstanceType ?? "") && { hasInstanceStore: true }),
    ...(instance.Operator?.Managed && { managedBy: instance.Operator.Principal ?? "AWS" }),
    tags,
    volumes: (instance.BlockDeviceMappings ?? []).map(({ DeviceName, Ebs }) => ({
      id: Ebs?.VolumeId ?? "",
      device: DeviceName ?? "",
      deleteOnTermination: Ebs?.DeleteOnTermination ?? false,
      ...(Ebs?.EbsCardIndex ? { card: Ebs.EbsCardIndex } : {}),
      ...(DeviceName !== undefined && DeviceName === instance.RootDeviceName ? { isRoot: true as const } : {}),
      ...(isFromLaunch(DeviceName, instance) && { isFromLaunch: true as const }),
    })),
  };
}

function stopReasonOf({ StateReason }: SdkInstance): Pick<Instance, "stopReason"> {
  const { Code = "", Message } = StateReason ?? {};
  return /^(Client|Server)\.(?!UserInitiated)/.test(Code) ? { stopReason: Message ?? Code } : {};
}

/** EC2 reports whole seconds. Nothing can be attached later until the instance runs, which takes longer than this. */
const attachedTogetherMs = 1_000;

/** Disks of the image or launch template are attached together with the root. `LaunchTime` changes with each start. */
function isFromLaunch(device: string | undefined, { BlockDeviceMappings = [], RootDeviceName }: SdkInstance): boolean {
  const [root, disk] = [RootDeviceName, device].map(
    (name) => BlockDeviceMappings.find(({ DeviceName }) => DeviceName === name)?.Ebs,
  );
  if (!root || !disk || root === disk) return false;
  // Without times, only Bottlerocket's layout is recognised.
  if (!root.AttachTime || !disk.AttachTime) return RootDeviceName === "/dev/xvda" && device === "/dev/xvdb";
  return Math.abs(disk.AttachTime.getTime() - root.AttachTime.getTime()) <= attachedTogetherMs;
}

function toVolume(volume: SdkVolume): Volume {
  const [attachment] = volume.Attachments ?? [];
  return {
    id: volume.VolumeId ?? "",
    name: tagsOf(volume.Tags)["Name"],
    tags: tagsOf(volume.Tags),
    zone: volume.AvailabilityZone ?? "",
    state: volume.State ?? "unknown",
    ...(volume.Encrypted && volume.KmsKeyId ? { kmsKey: volume.KmsKeyId } : {}),
    ...(volume.MultiAttachEnabled ? { isMultiAttach: true as const } : {}),
    attachment: attachment && {
      instanceId: attachment.InstanceId ?? "",
      state: attachment.State ?? "unknown",
      device: attachment.Device ?? "",
    },
  };
}
