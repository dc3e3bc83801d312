import {
  onceEach,
  pagesOf,
  tagSpecification,
  tagsOf,
  type Ec2Connection,
  type FilterMap,
  type Tags,
} from "./ec2-connection.ts";

export interface LaunchTemplate {
  readonly id: string;
  readonly name: string;
  readonly tags: Tags;
}

/** The minimum that a launch needs. */
export interface LaunchBasics {
  readonly image: string | undefined;
  readonly instanceType: string | undefined;
  /** Name or ARN of the instance profile. */
  readonly profile?: string | undefined;
}

export interface Ec2LaunchTemplates {
  launchTemplates(filters: FilterMap, signal?: AbortSignal): Promise<LaunchTemplate[]>;
  launchBasics(template: string, version: string, signal?: AbortSignal): Promise<LaunchBasics>;
  /** A template whose every launch fails: it bids a price for which there is no spot instance. */
  createHopelessTemplate(
    template: { name: string; basics: LaunchBasics; tags: Tags },
    signal?: AbortSignal,
  ): Promise<string>;
  deleteLaunchTemplate(template: string, signal?: AbortSignal): Promise<void>;
}

const pageSize = 200;
/** US dollars an hour: above the lowest accepted price (0.001), and below the cost of any `large` machine. */
const hopelessPrice = "0.002";
/** The only families that have small sizes but no `large`. */
const withoutLarge: Readonly<Record<string, string>> = { "t1.micro": "m1.large", "c1.medium": "c1.xlarge" };

/** A type of the same family, so that the same image runs on it, but too expensive for that bid. */
function dearEnough(type = "m5.large"): string {
  return withoutLarge[type] ?? type.replace(/\.(nano|micro|small|medium)$/, ".large");
}

export function launchTemplateCalls({ sdk, client, call }: Ec2Connection): Ec2LaunchTemplates {
  return {
    launchTemplates: (filters, signal) =>
      call("DescribeLaunchTemplates", signal, async (options) => {
        const found: LaunchTemplate[] = [];
        for await (const page of pagesOf(filters, (input) =>
          sdk.paginateDescribeLaunchTemplates({ client, pageSize }, input, options),
        )) {
          for (const { LaunchTemplateId = "", LaunchTemplateName = "", Tags } of page.LaunchTemplates ?? []) {
            found.push({ id: LaunchTemplateId, name: LaunchTemplateName, tags: tagsOf(Tags) });
          }
        }
        return onceEach(found);
      }),
    launchBasics: (template, version, signal) =>
      call("DescribeLaunchTemplateVersions", signal, async (options) => {
        const command = new sdk.DescribeLaunchTemplateVersionsCommand({
          LaunchTemplateId: template,
          Versions: [version],
        });
        const data = (await client.send(command, options)).LaunchTemplateVersions?.[0]?.LaunchTemplateData;
        return {
          image: data?.ImageId,
          instanceType: data?.InstanceType,
          profile: data?.IamInstanceProfile?.Name ?? data?.IamInstanceProfile?.Arn,
        };
      }),
    createHopelessTemplate: ({ name, basics, tags }, signal) =>
      call("CreateLaunchTemplate", signal, async (options) => {
        const command = new sdk.CreateLaunchTemplateCommand({
          LaunchTemplateName: name,
          VersionDescription: "created by firedrill: every launch fails",
          LaunchTemplateData: {
            ...(basics.image === undefined ? {} : { ImageId: basics.image }),
            InstanceType: dearEnough(basics.instanceType) as never,
            InstanceMarketOptions: {
              MarketType: "spot",
              SpotOptions: { MaxPrice: hopelessPrice, SpotInstanceType: "one-time" },
            },
          },
          TagSpecifications: tagSpecification("launch-template", tags),
        });
        return (await client.send(command, options)).LaunchTemplate?.LaunchTemplateId ?? "";
      }),
    deleteLaunchTemplate: (template, signal) =>
      call("DeleteLaunchTemplate", signal, async (options) => {
        await client.send(new sdk.DeleteLaunchTemplateCommand({ LaunchTemplateId: template }), options);
      }),
  };
}
