import { createRequire } from "node:module";
import type { Instance as SdkInstance, Volume as SdkVolume } from "@aws-sdk/client-ec2";
import type { Instance, Volume } from "../../core/index.ts";
import type { AwsEnvironment } from "./link.ts";
import { awsConfig, calling, hookInto, type AwsHooks } from "./sdk.ts";
import { pagesOf, tagsOf, type Ec2Connection } from "./ec2-connection.ts";
import { dryRunCalls, type Ec2DryRun } from "./ec2-dry-run.ts";
import { launchTemplateCalls, type Ec2LaunchTemplates } from "./ec2-launch-templates.ts";
import { machineCalls, type Ec2Machines } from "./ec2-machines.ts";
import { networkCalls, type Ec2Network } from "./ec2-network.ts";
import { policyCalls, type Ec2Policies } from "./ec2-policies.ts";

/** An instance before the environment's roles are known. */
export type Ec2Instance = Omit<Instance, "roles" | "group">;

export interface Ec2Client extends Ec2Network, Ec2Policies, Ec2Machines, Ec2LaunchTemplates, Ec2DryRun {
  /** Every instance that EC2 still reports, or only those of these ids (ids that EC2 has forgotten are left out). */
  instances(options?: { ids?: readonly string[]; signal?: AbortSignal }): Promise<Ec2Instance[]>;
  volumes(options?: { ids?: readonly string[]; signal?: AbortSignal }): Promise<Volume[]>;
  /**
   * TerminateInstances: as a crash, or after the operating system has shut down.
   *
   * @returns the ids of those that were already terminated or shutting down
   */
  terminate(ids: readonly string[], options?: { shutdown?: boolean; signal?: AbortSignal }): Promise<readonly string[]>;
  close(): void;
}

/** How many instances or volumes one page holds at most: the service's own limit. */
const pageSize = 1000;

/** Loads the SDK, which takes a quarter of a second and more: only when EC2 is needed. */
export async function connectEc2(aws: AwsEnvironment, hooks: AwsHooks): Promise<Ec2Client> {
  // A megabyte of CommonJS: `import` would parse it a second time, only to find out what it is.
  const sdk = createRequire(import.meta.url)("@aws-sdk/client-ec2") as typeof import("@aws-sdk/client-ec2");
  const client = new sdk.EC2Client(await awsConfig(aws, hooks, "EC2"));
  hookInto(client, hooks, "ec2");
  const connection: Ec2Connection = {
    sdk,
    client,
    call: (action, signal, work) => calling(aws, action, signal, work(signal ? { abortSignal: signal } : {})),
  };
  return {
    ...networkCalls(connection),
    ...policyCalls(connection),
    ...machineCalls(connection),
    ...launchTemplateCalls(connection),
    ...dryRunCalls(connection),
    async instances({ ids, signal } = {}) {
      if (ids?.length === 0) return [];
      const collect = async (): Promise<Ec2Instance[]> => {
        const found: Ec2Instance[] = [];
        // A filter in place of InstanceIds: an id that EC2 has forgotten would turn the whole answer into an error.
        for await (const page of pagesOf(ids ? { "instance-id": ids } : {}, (input) =>
          sdk.paginateDescribeInstances({ client, pageSize }, input, { abortSignal: signal }),
        )) {
          for (const { Instances = [] } of page.Reservations ?? []) found.push(...Instances.map(toInstance));
        }
        return found;
      };
      return calling(aws, "DescribeInstances", signal, collect());
    },
    async volumes({ ids, signal } = {}) {
      if (ids?.length === 0) return [];
      const collect = async (): Promise<Volume[]> => {
        const found: Volume[] = [];
        for await (const page of pagesOf(ids ? { "volume-id": ids } : {}, (input) =>
          sdk.paginateDescribeVolumes({ client, pageSize }, input, { abortSignal: signal }),
        )) {
          found.push(...(page.Volumes ?? []).map(toVolume));
        }
        return found;
      };
      return calling(aws, "DescribeVolumes", signal, collect());
    },
    async terminate(ids, { shutdown = false, signal } = {}) {
      if (ids.length === 0) return [];
      const command = new sdk.TerminateInstancesCommand({
        InstanceIds: [...ids],
        ...(shutdown ? {} : { SkipOsShutdown: true }),
      });
      const { TerminatingInstances = [], $metadata } = await calling(
        aws,
        "TerminateInstances",
        signal,
        client.send(command, { abortSignal: signal }),
      );
      // If the call was retried, the first attempt may already have started the termination.
      if ($metadata.attempts !== 1) return [];
      return TerminatingInstances.flatMap(({ InstanceId, PreviousState }) =>
        InstanceId && ["shutting-down", "terminated"].includes(PreviousState?.Name ?? "") ? [InstanceId] : [],
      );
    },
    close: () => client.destroy(),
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
  const secondary = (instance.NetworkInterfaces ?? []).flatMap(({ PrivateIpAddresses = [], Ipv4Prefixes = [] }) => [
    ...PrivateIpAddresses.flatMap(({ Primary, PrivateIpAddress }) => (Primary ? [] : (PrivateIpAddress ?? []))),
    ...Ipv4Prefixes.flatMap(({ Ipv4Prefix }) => Ipv4Prefix ?? []),
  ]);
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
    address: instance.PrivateIpAddress || undefined,
    ...(addresses.length > 0 ? { addresses } : {}),
    ...(secondary.length > 0 ? { secondary } : {}),
    ...(instance.SubnetId ? { subnet: instance.SubnetId } : {}),
    ...(otherSubnets.length > 0 ? { otherSubnets } : {}),
    ...(instance.IamInstanceProfile?.Arn ? { profile: instance.IamInstanceProfile.Arn } : {}),
    tags,
    volumes: (instance.BlockDeviceMappings ?? []).map(({ DeviceName, Ebs }) => ({
      id: Ebs?.VolumeId ?? "",
      device: DeviceName ?? "",
      deleteOnTermination: Ebs?.DeleteOnTermination ?? false,
      ...(Ebs?.EbsCardIndex ? { card: Ebs.EbsCardIndex } : {}),
      ...(DeviceName !== undefined && DeviceName === instance.RootDeviceName ? { isRoot: true as const } : {}),
    })),
  };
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
