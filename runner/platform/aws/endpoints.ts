import { ExpectedError } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { readAwsFiles } from "./files.ts";
import type { Variables } from "../proxy.ts";

/** The services that firedrill calls or gets credentials from, by their SDK names. */
const services = [
  "EC2",
  "Auto Scaling",
  "Elastic Load Balancing v2",
  "WAFV2",
  "CloudTrail",
  "CloudWatch",
  "IAM",
  "SSM",
  "fis",
  "S3",
  "ARC Zonal Shift",
  "STS",
  "SSO",
  "SSO OIDC",
];

type Settings = Partial<Pick<NonNullable<Environment["aws"]>, "profile" | "endpoint">>;

interface NamedEndpoint {
  /** The variable or the profile that names it. */
  readonly by: string;
  readonly text: string;
}

/** The profile in effect: from the environment file, from AWS_PROFILE, or `default`. */
export function profileName({ profile }: Settings, { AWS_PROFILE: usual }: Variables): string {
  return profile ?? (usual || "default");
}

/**
 * A service's custom endpoint, if the environment file names none: from AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_<service>,
 * or endpoint_url in the AWS config file. The SDK would use the one of AWS_PROFILE, whichever profile it is given.
 *
 * @param id as the SDK calls the service: `Auto Scaling`
 * @throws ExpectedError when the profile names a services section that doesn't exist
 */
export async function configuredEndpoint(
  aws: Settings,
  variables: Variables,
  id: string,
): Promise<NamedEndpoint | undefined> {
  const files = await readAwsFiles();
  const name = profileName(aws, variables);
  const profile = files.profile.get(name) ?? {};
  if (
    (variables["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] || profile["ignore_configured_endpoint_urls"])?.toLowerCase() ===
    "true"
  )
    return undefined;
  const key = id.replaceAll(" ", "_");
  const variable = [`AWS_ENDPOINT_URL_${key.toUpperCase()}`, "AWS_ENDPOINT_URL"].find((one) => variables[one]);
  if (variable !== undefined) return { by: `the variable ${variable}`, text: variables[variable]! };
  const own = profile["services"];
  if (own && !files.services.has(own))
    throw new ExpectedError(
      `profile ${name} in AWS's configuration file names services ${own}, but there is no section [services ${own}]`,
    );
  const text = (own && files.services.get(own)?.[`${key.toLowerCase()}.endpoint_url`]) || profile["endpoint_url"];
  return text ? { by: `endpoint_url of profile ${name} in AWS's configuration file`, text } : undefined;
}

/** The same as SDK client options, so that the clients don't look for one themselves. */
export async function endpointOf(aws: Settings, variables: Variables, id: string) {
  const endpoint = aws.endpoint ?? (await configuredEndpoint(aws, variables, id))?.text;
  return { ignoreConfiguredEndpointUrls: true, ...(endpoint === undefined ? {} : { endpoint }) };
}

/** The custom endpoints of all services, without duplicates. */
export async function configuredEndpoints(aws: Settings, variables: Variables): Promise<readonly NamedEndpoint[]> {
  const found = (await Promise.all(services.map((id) => configuredEndpoint(aws, variables, id)))).filter(
    (one) => one !== undefined,
  );
  return [...new Map(found.map((one) => [`${one.by} ${one.text}`, one])).values()];
}

/** A profile's region, resolved the way the AWS CLI does it. */
export async function configuredRegion(profile: string, variables: Variables): Promise<string | undefined> {
  const { loadSharedConfigFiles } = await import("@smithy/core/config");
  const { configFile } = await loadSharedConfigFiles();
  return variables["AWS_REGION"] || variables["AWS_DEFAULT_REGION"] || configFile[profile]?.["region"];
}
