import type { Cloud } from "../cloud.ts";
import { newId } from "../ids.ts";
import type { Action, Actions } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import { ec2Filter } from "../protocol/filters.ts";
import { pageOf } from "../protocol/pages.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { LaunchData, LaunchTemplate, LaunchTemplateVersion } from "../state.ts";
import { launchDataParameters, readLaunchData } from "./launch-data.ts";
import { templateNamed, templateVersion } from "./launch-template-lookup.ts";
import { readTagSpecifications, tagSet } from "./tags.ts";

/** In a launch template a list of structures has `…Request` types, but on the wire the names are the same. */
function readTemplateData(params: Params): LaunchData {
  const data = params.child("LaunchTemplateData");
  const known: readonly string[] = launchDataParameters;
  const unknown = data.names().find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new AwsError("UnknownParameter", `The parameter LaunchTemplateData.${unknown} is not recognized`);
  return readLaunchData(data);
}

const createLaunchTemplate: Action = {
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
    const createdAt = new Date();
    const template: LaunchTemplate = {
      id: newId("lt"),
      sequence: cloud.nextSequence(),
      name,
      createdAt,
      createdBy: caller.arn,
      tags: readTagSpecifications(params, "launch-template"),
      versions: [
        {
          number: 1,
          description: params.string("VersionDescription"),
          createdAt,
          createdBy: caller.arn,
          data: readTemplateData(params),
        },
      ],
    };
    cloud.state.launchTemplates.set(template.id, template);
    return { launchTemplate: templateView(template) };
  },
};

const deleteLaunchTemplate: Action = {
  parameters: ["LaunchTemplateId", "LaunchTemplateName"],
  run(cloud, params) {
    const template = named(cloud, params);
    cloud.state.launchTemplates.delete(template.id);
    return { launchTemplate: templateView(template) };
  },
};

const describeLaunchTemplates: Action = {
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
};

const describeLaunchTemplateVersions: Action = {
  parameters: ["LaunchTemplateId", "LaunchTemplateName", "LaunchTemplateVersion"],
  run(cloud, params) {
    const template = named(cloud, params);
    for (const version of params.strings("LaunchTemplateVersion")) templateVersion(template, version);
    return { launchTemplateVersionSet: [versionView(template, template.versions[0])] };
  },
};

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

function versionView(template: LaunchTemplate, version: LaunchTemplateVersion): XmlObject {
  const { data } = version;
  return {
    launchTemplateId: template.id,
    launchTemplateName: template.name,
    versionNumber: version.number,
    versionDescription: version.description,
    createTime: version.createdAt,
    createdBy: version.createdBy,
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
  CreateLaunchTemplate: createLaunchTemplate,
  DeleteLaunchTemplate: deleteLaunchTemplate,
  DescribeLaunchTemplates: describeLaunchTemplates,
  DescribeLaunchTemplateVersions: describeLaunchTemplateVersions,
};
