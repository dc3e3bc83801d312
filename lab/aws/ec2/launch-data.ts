import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { LaunchData } from "../state.ts";
import { readTags } from "./tags.ts";

/** The names of the parameters that {@link readLaunchData} reads. */
export const launchDataParameters = [
  "ImageId",
  "InstanceType",
  "UserData",
  "DisableApiTermination",
  "DisableApiStop",
  "SecurityGroupId",
  "IamInstanceProfile",
  "InstanceMarketOptions",
  "TagSpecification",
  "LicenseSpecification",
] as const;

const mostUserDataBytes = 16_384;

/** Reads what RunInstances and CreateLaunchTemplate have in common. Throws EC2's errors for invalid input. */
export function readLaunchData(params: Params): LaunchData {
  const imageId = params.string("ImageId");
  if (imageId !== undefined && !/^ami-([0-9a-f]{8}|[0-9a-f]{17})$/.test(imageId)) {
    throw new AwsError("InvalidAMIID.Malformed", `Invalid id: "${imageId}" (expecting "ami-...")`);
  }
  const securityGroupIds = params.strings("SecurityGroupId");
  const userData = params.string("UserData");
  if (userData !== undefined) checkUserData(userData);
  return {
    imageId,
    instanceType: params.string("InstanceType"),
    profile: readProfile(params.child("IamInstanceProfile")),
    userData,
    disableApiTermination: params.boolean("DisableApiTermination"),
    disableApiStop: params.boolean("DisableApiStop"),
    securityGroupIds: securityGroupIds.length > 0 ? securityGroupIds : undefined,
    spotMaxPrice: readSpotMaxPrice(params.child("InstanceMarketOptions")),
    licences: params.has("LicenseSpecification")
      ? params.list("LicenseSpecification").map((each) => each.required("LicenseConfigurationArn"))
      : undefined,
    tags: params.has("TagSpecification")
      ? params
          .list("TagSpecification")
          .map((each) => ({ resourceType: each.required("ResourceType"), tags: readTags(each) }))
      : undefined,
  };
}

function readProfile(params: Params): LaunchData["profile"] {
  const [name, arn] = [params.string("Name"), params.string("Arn")];
  if (name !== undefined && arn !== undefined) {
    throw new AwsError(
      "InvalidParameterCombination",
      "The parameter 'iamInstanceProfile.name' may not be used in combination with 'iamInstanceProfile.arn'",
    );
  }
  if (arn !== undefined) return { arn };
  return name === undefined ? undefined : { name };
}

function checkUserData(base64: string): void {
  if (!/^[A-Za-z0-9+/\s]*={0,2}\s*$/.test(base64)) throw invalidParameterValue("Invalid BASE64 encoding of user data.");
  if (Buffer.from(base64, "base64").byteLength > mostUserDataBytes) {
    throw invalidParameterValue("User data is limited to 16384 bytes");
  }
}

/** Spot instances are as good as any other here; only their price matters, as a launch fails when it is too low. */
function readSpotMaxPrice(options: Params): string | undefined {
  const type = options.string("MarketType");
  if (type === undefined) return undefined;
  if (type !== "spot") throw invalidParameterValue(`Value (${type}) for parameter MarketType is invalid.`);
  const price = options.child("SpotOptions").string("MaxPrice");
  if (price !== undefined && !/^\d+(\.\d+)?$/.test(price)) {
    throw invalidParameterValue(`Value (${price}) for parameter MaxPrice is invalid.`);
  }
  return price;
}
