import type { Cloud } from "../cloud.ts";
import { newId } from "../ids.ts";
import { AwsError, invalidParameterValue, missingParameter } from "../protocol/errors.ts";
import type { Instance, LaunchData, Subnet, Tags } from "../state.ts";
import { launchInstance } from "./lifecycle.ts";
import { checkGroups, vpcOf } from "./lookup.ts";

interface LaunchOptions {
  readonly subnet: Subnet;
  readonly count: number;
  readonly tags: Tags;
  readonly extraLaunchMs?: number;
}

/** All instances share one reservation. */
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
  return Array.from({ length: options.count }, (_, launchIndex) =>
    launchInstance(cloud, {
      subnet: options.subnet,
      reservationId,
      imageId,
      instanceType: data.instanceType ?? "m1.small",
      profileArn: profileArn(cloud, data.profile),
      userData: Buffer.from(data.userData ?? "", "base64").toString("utf8"),
      disableApiTermination: data.disableApiTermination ?? false,
      disableApiStop: data.disableApiStop ?? false,
      securityGroupIds,
      tags: new Map([
        ...(data.tags ?? []).flatMap(({ resourceType, tags }) => (resourceType === "instance" ? tags : [])),
        ...options.tags,
      ]),
      launchIndex,
      extraLaunchMs: options.extraLaunchMs ?? 0,
    }),
  );
}

function profileArn({ accountId }: Cloud, profile: LaunchData["profile"]): string | undefined {
  if (profile === undefined) return undefined;
  return "arn" in profile ? profile.arn : `arn:aws:iam::${accountId}:instance-profile/${profile.name}`;
}

/** The lab's cheapest spot price, in dollars an hour. */
const spotPrice = 0.0161;

/** Dollars an hour: EC2 rejects bids up to this. */
const noBid = 0.001;

/** EC2's validation before it checks for capacity. */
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

/** Every image exists except the all-zero one, so that a missing image can be tested. */
function checkImage(imageId: string): void {
  if (!/^ami-0+$/.test(imageId)) return;
  throw new AwsError("InvalidAMIID.NotFound", `The image id '[${imageId}]' does not exist`);
}

export function subnetNamed(cloud: Cloud, id: string): Subnet {
  const subnet = cloud.state.subnets.get(id);
  if (subnet === undefined) throw new AwsError("InvalidSubnetID.NotFound", `The subnet ID '${id}' does not exist`);
  return subnet;
}
