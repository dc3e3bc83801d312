import { background, type Cloud } from "../cloud.ts";
import { newId } from "../ids.ts";
import { AwsError, invalidParameterValue, missingParameter } from "../protocol/errors.ts";
import type { Instance, LaunchData, Subnet, Tags } from "../state.ts";
import { beginAttach } from "./attachments.ts";
import { launchInstance } from "./lifecycle.ts";
import { checkGroups } from "./security-group-lookup.ts";
import { addVolume } from "./volumes.ts";
import { vpcOf } from "./vpc-lookup.ts";

export interface LaunchOptions {
  readonly subnet: Subnet;
  readonly count: number;
  /** Given to each instance on top of those of the launch data. */
  readonly tags: Tags;
  readonly clientToken: string;
  readonly address?: string | undefined;
  readonly extraLaunchMs?: number;
}

/** What EC2 makes of an instance whose disk can't be decrypted: it accepts the launch, then gives up on it. */
export const keyFailure = { code: "Client.InternalError", message: "Client.InternalError: Client error on launch" };

/** Launches instances from launch data, the volumes of its block devices included. All share one reservation. */
export function launchFrom(cloud: Cloud, data: LaunchData, options: LaunchOptions): Instance[] {
  const { imageId } = data;
  if (imageId === undefined) throw missingParameter("ImageId");
  checkLaunchable(cloud, data);
  checkPrice(data.spotMaxPrice);
  const securityGroupIds = checkGroups(
    cloud,
    data.securityGroupIds ?? [vpcOf(cloud, options.subnet).defaultSecurityGroupId],
    options.subnet,
  );
  const reservationId = newId("r");
  const instances: Instance[] = [];
  for (let launchIndex = 0; launchIndex < options.count; launchIndex++) {
    const instance = launchInstance(cloud, {
      subnet: options.subnet,
      reservationId,
      imageId,
      instanceType: data.instanceType ?? "m1.small",
      profileArn: profileArn(cloud, data.profile),
      keyName: data.keyName,
      userData: Buffer.from(data.userData ?? "", "base64").toString("utf8"),
      shutdownBehavior: data.shutdownBehavior ?? "stop",
      disableApiTermination: data.disableApiTermination ?? false,
      disableApiStop: data.disableApiStop ?? false,
      securityGroupIds,
      tags: new Map([...tagsFor(data, "instance"), ...options.tags]),
      clientToken: options.clientToken,
      launchIndex,
      address: options.address,
      extraLaunchMs: options.extraLaunchMs ?? 0,
      launchFailure: data.blockDevices?.some(({ kmsKeyId }) => kmsKeyId !== undefined) ? keyFailure : undefined,
    });
    addBlockDevices(cloud, data, instance);
    instances.push(instance);
  }
  return instances;
}

function profileArn({ accountId }: Cloud, profile: LaunchData["profile"]): string | undefined {
  if (profile === undefined) return undefined;
  return "arn" in profile ? profile.arn : `arn:aws:iam::${accountId}:instance-profile/${profile.name}`;
}

/** Dollars an hour: what the cheapest spot instance costs in the lab. */
const spotPrice = 0.0161;

/** Dollars an hour: EC2 rejects bids up to this. */
const noBid = 0.001;

/** EC2's validation of launch data, before it checks for capacity. Throws its errors. */
export function checkLaunchable(cloud: Cloud, { imageId, spotMaxPrice, securityGroupIds }: LaunchData): void {
  if (imageId !== undefined) checkImage(imageId);
  if (spotMaxPrice !== undefined && Number(spotMaxPrice) <= noBid) {
    throw invalidParameterValue(
      `Invalid value '${spotMaxPrice}' for spotPrice. The maximum price must be more than ${noBid}.`,
    );
  }
  if (securityGroupIds !== undefined) checkGroups(cloud, securityGroupIds);
}

function checkPrice(maxPrice: string | undefined): void {
  if (maxPrice === undefined || Number(maxPrice) >= spotPrice) return;
  throw new AwsError(
    "SpotMaxPriceTooLow",
    `Your Spot request price of ${maxPrice} is lower than the minimum required Spot request fulfillment price of ${spotPrice}.`,
  );
}

/** The lab has every image but those whose number is all zeros: so that a missing image can be tested. */
function checkImage(imageId: string): void {
  if (!/^ami-0+$/.test(imageId)) return;
  throw new AwsError("InvalidAMIID.NotFound", `The image id '[${imageId}]' does not exist`);
}

export function tagsFor(data: LaunchData, resourceType: string): Tags {
  const specifications = data.tags?.filter((each) => each.resourceType === resourceType) ?? [];
  return new Map(specifications.flatMap((each) => each.tags));
}

/** Volumes that come with the instance are made at once and attached when it runs. */
function addBlockDevices(cloud: Cloud, data: LaunchData, instance: Instance): void {
  for (const { device, sizeGib = 8, volumeType = "gp3", deleteOnTermination, kmsKeyId } of data.blockDevices ?? []) {
    if (kmsKeyId !== undefined) continue;
    const { volume, made } = addVolume(cloud, {
      zone: instance.zone,
      sizeGib,
      volumeType,
      encrypted: false,
      tags: tagsFor(data, "volume"),
    });
    background(cloud, `the volume ${device} of ${instance.id}`, async () => {
      await made;
      while (instance.state === "pending") await cloud.timers.delay(cloud.timing.attachMs);
      if (instance.state === "running" && volume.state === "available")
        beginAttach(cloud, volume, instance, device, deleteOnTermination);
    });
  }
}

/** Throws `InvalidSubnetID.NotFound` in EC2's words. */
export function subnetNamed(cloud: Cloud, id: string): Subnet {
  const subnet = cloud.state.subnets.get(id);
  if (subnet === undefined) throw new AwsError("InvalidSubnetID.NotFound", `The subnet ID '${id}' does not exist`);
  return subnet;
}
