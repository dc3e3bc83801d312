import { pagesOf, tagList, type Ec2Connection, type Tags } from "./ec2-connection.ts";

/** Any EC2 resource that carries one of the requested tags. */
export interface TaggedThing {
  readonly id: string;
  /** As EC2 calls it: `network-acl`. */
  readonly type: string;
  /** Only the requested tags. */
  readonly tags: Tags;
}

/** Termination protection, and stop protection, which also prevents termination. */
export type Protection = "disableApiTermination" | "disableApiStop";

/** A call that names instances and nothing else. */
export type InstancesCall = (ids: readonly string[], options?: { signal?: AbortSignal }) => Promise<void>;

/** Calls that change single instances and volumes, and those on the tags of anything. */
export interface Ec2Machines {
  readonly stop: InstancesCall;
  readonly start: InstancesCall;
  /** The system restarts, while EC2 keeps reporting the instance as running. */
  readonly reboot: InstancesCall;
  /** Whether it is protected by that attribute. */
  isProtected(instance: string, by: Protection, signal?: AbortSignal): Promise<boolean>;
  /** With force: the volume is taken from a running system, which may lose what it had not written. */
  forceDetach(volume: string, from: string, signal?: AbortSignal): Promise<void>;
  attach(
    volume: string,
    to: { instance: string; device: string; card?: number | undefined },
    signal?: AbortSignal,
  ): Promise<void>;
  /** Makes the volume at that device get deleted with its instance. */
  setDeleteOnTermination(instance: string, device: string, signal?: AbortSignal): Promise<void>;
  /** Everything that carries such tags, including deleted resources for as long as EC2 remembers them. */
  tagged(keys: readonly string[], signal?: AbortSignal): Promise<TaggedThing[]>;
  tag(ids: readonly string[], tags: Tags, signal?: AbortSignal): Promise<void>;
  /** Removes tags, each only where it has this value. */
  untag(ids: readonly string[], tags: Tags, signal?: AbortSignal): Promise<void>;
}

/** The service's own limit. */
const pageSize = 1000;

export function machineCalls({ sdk, client, call }: Ec2Connection): Ec2Machines {
  const onInstances =
    (
      action: string,
      send: (input: { InstanceIds: string[] }, options: { abortSignal?: AbortSignal }) => Promise<unknown>,
    ): InstancesCall =>
    (ids, { signal } = {}) =>
      call(action, signal, async (options) => {
        await send({ InstanceIds: [...ids] }, options);
      });
  return {
    stop: onInstances("StopInstances", (input, options) => client.send(new sdk.StopInstancesCommand(input), options)),
    start: onInstances("StartInstances", (input, options) =>
      client.send(new sdk.StartInstancesCommand(input), options),
    ),
    reboot: onInstances("RebootInstances", (input, options) =>
      client.send(new sdk.RebootInstancesCommand(input), options),
    ),
    isProtected: (instance, by, signal) =>
      call("DescribeInstanceAttribute", signal, async (options) => {
        const { DisableApiTermination, DisableApiStop } = await client.send(
          new sdk.DescribeInstanceAttributeCommand({ InstanceId: instance, Attribute: by }),
          options,
        );
        return (by === "disableApiStop" ? DisableApiStop : DisableApiTermination)?.Value === true;
      }),
    forceDetach: (volume, from, signal) =>
      call("DetachVolume", signal, async (options) => {
        await client.send(new sdk.DetachVolumeCommand({ VolumeId: volume, InstanceId: from, Force: true }), options);
      }),
    attach: (volume, { instance, device, card }, signal) =>
      call("AttachVolume", signal, async (options) => {
        await client.send(
          new sdk.AttachVolumeCommand({ VolumeId: volume, InstanceId: instance, Device: device, EbsCardIndex: card }),
          options,
        );
      }),
    setDeleteOnTermination: (instance, device, signal) =>
      call("ModifyInstanceAttribute", signal, async (options) => {
        const BlockDeviceMappings = [{ DeviceName: device, Ebs: { DeleteOnTermination: true } }];
        await client.send(
          new sdk.ModifyInstanceAttributeCommand({ InstanceId: instance, BlockDeviceMappings }),
          options,
        );
      }),
    tagged: (keys, signal) =>
      call("DescribeTags", signal, async (options) => {
        const found = new Map<string, { id: string; type: string; tags: Record<string, string> }>();
        for await (const page of pagesOf({ key: keys }, (input) =>
          sdk.paginateDescribeTags({ client, pageSize }, input, options),
        )) {
          for (const { ResourceId: id = "", ResourceType: type = "", Key = "", Value = "" } of page.Tags ?? []) {
            const one = found.get(id) ?? { id, type, tags: {} };
            one.tags[Key] = Value;
            found.set(id, one);
          }
        }
        return [...found.values()];
      }),
    tag: (ids, tags, signal) =>
      call("CreateTags", signal, async (options) => {
        await client.send(new sdk.CreateTagsCommand({ Resources: [...ids], Tags: tagList(tags) }), options);
      }),
    untag: (ids, tags, signal) =>
      call("DeleteTags", signal, async (options) => {
        // Without any tags, EC2 would delete all of them.
        if (Object.keys(tags).length === 0) return;
        await client.send(new sdk.DeleteTagsCommand({ Resources: [...ids], Tags: tagList(tags) }), options);
      }),
  };
}
