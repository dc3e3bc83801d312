import type { Cloud } from "../cloud.ts";
import { checkId, newId } from "../ids.ts";
import { ec2Filter, ec2Page, type Action, type Actions, type FilterTable } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Attachment, Instance, Tags, Volume } from "../state.ts";
import { beginAttach, beginDetach } from "./attachments.ts";
import { instancesNamed } from "./describe-instances.ts";
import { readTagSpecifications, tagSet } from "./tags.ts";

interface NewVolume {
  readonly zone: string;
  readonly sizeGib: number;
  readonly volumeType: string;
  readonly encrypted: boolean;
  readonly kmsKeyId?: string | undefined;
  readonly tags: Tags;
}

/** `creating` at once, then `available` or `error`; `made` waits for that. */
export function addVolume(cloud: Cloud, wanted: NewVolume): { readonly volume: Volume; readonly made: Promise<void> } {
  const volume: Volume = {
    ...wanted,
    kmsKeyId: wanted.kmsKeyId,
    id: newId("vol"),
    sequence: cloud.nextSequence(),
    createdAt: new Date(),
    stuck: false,
    state: "creating",
    attachment: undefined,
  };
  cloud.state.volumes.set(volume.id, volume);
  const made = (async () => {
    try {
      await cloud.hypervisor.createVolume(volume.id);
      volume.state = "available";
    } catch (error) {
      volume.state = "error";
      cloud.trouble(`the volume ${volume.id} could not be made`, error);
    }
  })();
  return { volume, made };
}

function volumeNamed(cloud: Cloud, id: string): Volume {
  checkId("vol", id);
  const volume = cloud.state.volumes.get(id);
  if (volume === undefined) throw new AwsError("InvalidVolume.NotFound", `The volume '${id}' does not exist.`);
  return volume;
}

const createVolume: Action = {
  parameters: ["AvailabilityZone", "Size", "VolumeType", "Encrypted", "KmsKeyId", "TagSpecification"],
  accepted: ["ClientToken"],
  run(cloud, params) {
    const zone = params.required("AvailabilityZone");
    if (![...cloud.state.subnets.values()].some((subnet) => subnet.zone === zone)) {
      throw new AwsError("InvalidZone.NotFound", `The zone '${zone}' does not exist.`);
    }
    const { volume } = addVolume(cloud, {
      zone,
      sizeGib: params.requiredInteger("Size", { min: 1, max: 16_384 }),
      volumeType: params.string("VolumeType") ?? "gp2",
      encrypted: params.boolean("Encrypted") ?? false,
      kmsKeyId: readKey(cloud, params),
      tags: readTagSpecifications(params, "volume"),
    });
    return volumeView(volume);
  },
};

/** AWS's own key is not a customer key: nobody needs permission to use it. */
function readKey({ region, accountId }: Cloud, params: Params): string | undefined {
  const key = params.string("KmsKeyId");
  if (key === undefined || key.endsWith("alias/aws/ebs")) return undefined;
  if (params.boolean("Encrypted") !== true) {
    throw new AwsError(
      "InvalidParameterDependency",
      "The parameter KmsKeyId requires the parameter Encrypted to be set.",
    );
  }
  return key.startsWith("arn:")
    ? key
    : `arn:aws:kms:${region}:${accountId}:${key.startsWith("alias/") ? key : `key/${key}`}`;
}

const volumeFilters: FilterTable<Volume> = {
  "availability-zone": (volume) => [volume.zone],
  "volume-id": (volume) => [volume.id],
};

function checkAttachable(cloud: Cloud, volume: Volume, instance: Instance, device: string): void {
  if (volume.zone !== instance.zone) {
    throw new AwsError(
      "InvalidVolume.ZoneMismatch",
      `The volume '${volume.id}' is not in the same availability zone as instance '${instance.id}'`,
    );
  }
  if (instance.state !== "running") {
    throw new AwsError("IncorrectState", `Instance '${instance.id}' is not 'running'.`);
  }
  if (volume.state === "in-use") throw new AwsError("VolumeInUse", `${volume.id} is already attached to an instance`);
  if (volume.state !== "available") throw new AwsError("IncorrectState", `${volume.id} is not 'available'.`);
  const taken = [...cloud.state.volumes.values()].find(
    (other) => other.attachment?.instanceId === instance.id && other.attachment.device === device,
  );
  if (taken !== undefined || instance.heldDevices.includes(device)) {
    throw invalidParameterValue(
      `Invalid value '${device}' for unixDevice. Attachment point ${device} is already in use`,
    );
  }
  // AWS's own words for a volume that its storage layer won't let go: a client that retries will get it again.
  if (cloud.sabotage.isOn("no-volume") || volume.stuck)
    throw new AwsError("IncorrectState", `${volume.id} is not 'available'.`);
}

function volumeView(volume: Volume): XmlObject {
  return {
    volumeId: volume.id,
    size: volume.sizeGib,
    snapshotId: "",
    availabilityZone: volume.zone,
    status: volume.state,
    createTime: volume.createdAt,
    attachmentSet: volume.attachment === undefined ? [] : [attachmentView(volume, volume.attachment)],
    tagSet: tagSet(volume.tags),
    volumeType: volume.volumeType,
    encrypted: volume.encrypted,
    kmsKeyId: volume.kmsKeyId,
    multiAttachEnabled: false,
  };
}

function attachmentView(volume: Volume, attachment: Attachment): XmlObject {
  const { instanceId, device, state: status, attachedAt: attachTime, deleteOnTermination } = attachment;
  return { volumeId: volume.id, instanceId, device, status, attachTime, deleteOnTermination };
}

export const volumeActions: Actions = {
  CreateVolume: createVolume,

  DescribeVolumes: {
    parameters: ["VolumeId", "Filter", "MaxResults", "NextToken"],
    run(cloud, params) {
      const ids = params.strings("VolumeId");
      if (ids.length > 0 && params.has("MaxResults")) {
        throw new AwsError(
          "InvalidParameterCombination",
          "The parameter volumeSet cannot be used with the parameter maxResults",
        );
      }
      const all =
        ids.length > 0 ? [...new Set(ids)].map((id) => volumeNamed(cloud, id)) : [...cloud.state.volumes.values()];
      const matches = ec2Filter(params, volumeFilters, (volume) => volume.tags);
      const page = ec2Page(params, all.filter(matches), (volume) => volume.sequence);
      return { volumeSet: page.items.map(volumeView), nextToken: page.nextToken };
    },
  },

  AttachVolume: {
    parameters: ["VolumeId", "InstanceId", "Device", "EbsCardIndex"],
    run(cloud, params) {
      const volume = volumeNamed(cloud, params.required("VolumeId"));
      const [instance] = instancesNamed(cloud, [params.required("InstanceId")]);
      const device = params.required("Device");
      checkAttachable(cloud, volume, instance!, device);
      const attachment = beginAttach(cloud, volume, instance!, device);
      attachment.card = Number(params.string("EbsCardIndex") ?? 0);
      return attachmentView(volume, attachment);
    },
  },

  DetachVolume: {
    parameters: ["VolumeId", "InstanceId", "Device", "Force"],
    run(cloud, params) {
      const volume = volumeNamed(cloud, params.required("VolumeId"));
      const { attachment } = volume;
      const instanceId = params.string("InstanceId");
      const device = params.string("Device");
      if (instanceId !== undefined) instancesNamed(cloud, [instanceId]);
      if (attachment === undefined)
        throw new AwsError("IncorrectState", `Volume '${volume.id}' is in the '${volume.state}' state.`);
      const differs =
        (instanceId !== undefined && instanceId !== attachment.instanceId) ||
        (device !== undefined && device !== attachment.device);
      if (differs) {
        throw new AwsError(
          "InvalidAttachment.NotFound",
          `Volume '${volume.id}' is not attached to instance '${instanceId ?? attachment.instanceId}' as ${device ?? attachment.device}`,
        );
      }
      const force = params.boolean("Force") ?? false;
      if ((attachment.state === "detaching" || attachment.state === "busy") && !force) {
        throw new AwsError("IncorrectState", `Volume '${volume.id}' is in the '${attachment.state}' state.`);
      }
      beginDetach(cloud, volume, attachment, force);
      return attachmentView(volume, attachment);
    },
  },
};
