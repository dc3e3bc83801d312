import type { Cloud } from "../cloud.ts";
import { checkId, newId } from "../ids.ts";
import { ec2Filter, pageOf, type Actions } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { LaunchData, LaunchTemplate } from "../state.ts";
import { readTags, readTagSpecifications, tagSet } from "./tags.ts";

/** In a launch template a list of structures has `…Request` types, but on the wire the names are the same. */
function readTemplateData(params: Params): LaunchData {
  const data = params.child("LaunchTemplateData");
  const known: readonly string[] = launchDataParameters;
  const unknown = data.names().find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new AwsError("UnknownParameter", `The parameter LaunchTemplateData.${unknown} is not recognized`);
  return readLaunchData(data);
}

export function addTemplate(
  cloud: Cloud,
  given: Omit<LaunchTemplate, "id" | "sequence" | "createdAt">,
): LaunchTemplate {
  const template = { ...given, id: newId("lt"), sequence: cloud.nextSequence(), createdAt: new Date() };
  cloud.state.launchTemplates.set(template.id, template);
  return template;
}

const named = (cloud: Cloud, params: Params): LaunchTemplate =>
  templateNamed(cloud, params.string("LaunchTemplateId"), params.string("LaunchTemplateName"));

function templateView(template: LaunchTemplate): XmlObject {
  return {
    launchTemplateId: template.id,
    launchTemplateName: template.name,
    createTime: template.createdAt,
    createdBy: template.createdBy,
    defaultVersionNumber: 1,
    latestVersionNumber: 1,
    tagSet: tagSet(template.tags),
  };
}

function versionView(template: LaunchTemplate): XmlObject {
  const { data } = template;
  return {
    launchTemplateId: template.id,
    launchTemplateName: template.name,
    versionNumber: 1,
    versionDescription: template.description,
    createTime: template.createdAt,
    createdBy: template.createdBy,
    defaultVersion: true,
    launchTemplateData: {
      imageId: data.imageId,
      instanceType: data.instanceType,
      iamInstanceProfile: data.profile && { ...data.profile },
      userData: data.userData,
      disableApiTermination: data.disableApiTermination,
      disableApiStop: data.disableApiStop,
      securityGroupIdSet: data.securityGroupIds,
      instanceMarketOptions:
        data.spotMaxPrice === undefined
          ? undefined
          : { marketType: "spot", spotOptions: { maxPrice: data.spotMaxPrice } },
      licenseSet: data.licences?.map((licenseConfigurationArn) => ({ licenseConfigurationArn })),
      tagSpecificationSet: data.tags?.map(({ resourceType, tags }) => ({
        resourceType,
        tagSet: tagSet(new Map(tags)),
      })),
    },
  };
}

export const launchTemplateActions: Actions = {
  CreateLaunchTemplate: {
    parameters: ["LaunchTemplateName", "LaunchTemplateData", "VersionDescription", "TagSpecification"],
    accepted: ["ClientToken"],
    run(cloud, params, caller) {
      const name = params.required("LaunchTemplateName");
      if (!/^[a-zA-Z0-9().\-/_]{3,128}$/.test(name)) {
        throw new AwsError(
          "InvalidLaunchTemplateName.MalformedException",
          `Launch template name ${name} is malformed: 3 to 128 letters, digits and ().-/_`,
        );
      }
      if ([...cloud.state.launchTemplates.values()].some((each) => each.name === name)) {
        throw new AwsError("InvalidLaunchTemplateName.AlreadyExistsException", "Launch template name already in use.");
      }
      const template = addTemplate(cloud, {
        name,
        createdBy: caller.arn,
        description: params.string("VersionDescription"),
        tags: readTagSpecifications(params, "launch-template"),
        data: readTemplateData(params),
      });
      return { launchTemplate: templateView(template) };
    },
  },

  DeleteLaunchTemplate: {
    parameters: ["LaunchTemplateId", "LaunchTemplateName"],
    run(cloud, params) {
      const template = named(cloud, params);
      cloud.state.launchTemplates.delete(template.id);
      return { launchTemplate: templateView(template) };
    },
  },

  DescribeLaunchTemplates: {
    parameters: ["LaunchTemplateId", "LaunchTemplateName", "Filter", "MaxResults", "NextToken"],
    run(cloud, params) {
      const named = [
        ...params.strings("LaunchTemplateId").map((id) => templateNamed(cloud, id, undefined)),
        ...params.strings("LaunchTemplateName").map((name) => templateNamed(cloud, undefined, name)),
      ];
      const matches = ec2Filter<LaunchTemplate>(
        params,
        {
          "launch-template-name": (template) => [template.name],
        },
        (template) => template.tags,
      );
      const all = named.length > 0 ? named : [...cloud.state.launchTemplates.values()];
      const page = pageOf(
        all.filter(matches),
        (each) => each.sequence,
        params.integer("MaxResults", { min: 1, max: 200 }) ?? 200,
        params.string("NextToken"),
      );
      return { launchTemplates: page.items.map(templateView), nextToken: page.nextToken };
    },
  },

  DescribeLaunchTemplateVersions: {
    parameters: ["LaunchTemplateId", "LaunchTemplateName", "LaunchTemplateVersion"],
    run(cloud, params) {
      const template = named(cloud, params);
      for (const version of params.strings("LaunchTemplateVersion")) templateData(template, version);
      return { launchTemplateVersionSet: [versionView(template)] };
    },
  },
};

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

/** Reads what RunInstances and CreateLaunchTemplate have in common. */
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

/** By id or by name, but not both. */
export function templateNamed(cloud: Cloud, id: string | undefined, name: string | undefined): LaunchTemplate {
  if ((id === undefined) === (name === undefined)) {
    throw new AwsError("MissingParameter", "You must specify either launch template id or launch template name.");
  }
  if (id !== undefined) {
    checkId("lt", id);
    const template = cloud.state.launchTemplates.get(id);
    if (template !== undefined) return template;
    throw new AwsError(
      "InvalidLaunchTemplateId.NotFound",
      `The specified launch template, with template ID ${id}, does not exist.`,
    );
  }
  for (const template of cloud.state.launchTemplates.values()) if (template.name === name) return template;
  throw new AwsError(
    "InvalidLaunchTemplateName.NotFoundException",
    `The specified launch template, with template name ${name}, does not exist.`,
  );
}

/** The data of a version, by its number, `$Latest` or `$Default`. */
export function templateData(template: LaunchTemplate, version: string): LaunchData {
  if (["$Default", "$Latest", "1"].includes(version)) return template.data;
  throw new AwsError(
    "InvalidLaunchTemplateId.VersionNotFound",
    `Could not find launch template version ${version} of ${template.id}`,
  );
}
