import { homedir } from "node:os";
import { textOrEmpty } from "../../../scenarios/read-file.ts";
import { ExpectedError } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { Variables } from "../proxy.ts";
import { serviceIds } from "./api.ts";

/** A section's settings, by lower-case key; nested ones, such as `ec2` in `services`, as `ec2.endpoint_url`. */
export type Settings = Readonly<Record<string, string | undefined>>;

/** The AWS config and credentials files, merged; the credentials file takes precedence. */
type AwsFiles = Readonly<Record<"profile" | "sso-session" | "services", ReadonlyMap<string, Settings>>>;

const limitBytes = 4 * 1024 * 1024;

/**
 * Reads them the way the AWS CLI does, and makes the SDK see the same: its own parser drops names with spaces,
 * upper-case keys and keys with a colon. Call this before creating an SDK client.
 */
export async function readAwsFiles(): Promise<AwsFiles> {
  // oxlint-disable-next-line no-restricted-properties -- these have to be the files that the SDK reads
  const { AWS_CONFIG_FILE, AWS_SHARED_CREDENTIALS_FILE } = process.env;
  const configPath = AWS_CONFIG_FILE || "~/.aws/config";
  const credentialsPath = AWS_SHARED_CREDENTIALS_FILE || "~/.aws/credentials";
  const inFull = (path: string): string => path.replace(/^~(?=\/)/, homedir());
  const [config, credentials] = await Promise.all(
    // An unreadable file counts as empty, as it does for the AWS CLI.
    [configPath, credentialsPath].map((path) => textOrEmpty(inFull(path), limitBytes)),
  );
  const files = parseAwsFiles(config!, credentials!);
  // Exported, but marked internal. The public `configFilepath` would need a copy of the keys on disk, and `fromIni`
  // doesn't pass it on to SSO profiles.
  const { externalDataInterceptor } = await import("@smithy/core/config");
  for (const path of [credentialsPath, configPath]) {
    for (const one of [path, inFull(path)])
      externalDataInterceptor.interceptFile(one, path === configPath ? forSdk(files) : "");
  }
  return files;
}

/** Merges the texts of a config file and a credentials file. */
export function parseAwsFiles(config: string, credentials: string): AwsFiles {
  const files = {
    profile: new Map<string, Settings>(),
    "sso-session": new Map<string, Settings>(),
    services: new Map<string, Settings>(),
  };
  const add = (kind: keyof AwsFiles, name: string, settings: Settings): void =>
    void files[kind].set(name, { ...files[kind].get(name), ...settings });
  for (const { header, settings } of sectionsIn(config)) {
    const [kind = "", name, ...more] = wordsOf(header);
    if (header === "default") add("profile", header, settings);
    else if (Object.hasOwn(files, kind) && name !== undefined && more.length === 0)
      add(kind as keyof AwsFiles, name, settings);
  }
  for (const { header, settings } of sectionsIn(credentials)) add("profile", header, settings);
  return files;
}

/** A profile, followed by the chain of its source profiles. */
export function* sourcesOf(
  { profile: profiles }: AwsFiles,
  first: string,
): Generator<{ readonly name: string; readonly settings: Settings | undefined }> {
  const seen = new Set<string>();
  for (let name: string | undefined = first; name && !seen.has(name); name = profiles.get(name)?.["source_profile"]) {
    seen.add(name);
    yield { name, settings: profiles.get(name) };
  }
}

interface Section {
  readonly header: string;
  readonly settings: Record<string, string | undefined>;
}

/** Follows Python's configparser: a line indented deeper than its key continues the value, or is a nested setting. */
function sectionsIn(text: string): readonly Section[] {
  const sections: Section[] = [];
  let key: string | undefined;
  let indent = 0;
  for (const line of text.split(/\r?\n/)) {
    const words = line.replace(/(^|\s)[#;].*/, "").trim();
    if (words === "") continue;
    const depth = line.search(/\S/);
    const settings = sections.at(-1)?.settings;
    const [, name = "", value = ""] = /^([^=:]*?)\s*[=:]\s*(.*)$/.exec(words) ?? [];
    if (key !== undefined && settings && depth > indent) {
      if (settings[key]) settings[key] += ` ${words}`;
      else if (name !== "") settings[`${key}.${name}`] = value;
      continue;
    }
    indent = depth;
    key = undefined;
    const header = /^\[(.+)\]/.exec(words.startsWith("[") && !words.includes("]") ? line.trim() : words)?.[1];
    if (header !== undefined) sections.push({ header, settings: Object.create(null) as Section["settings"] });
    else if (settings && name !== "") settings[(key = name.toLowerCase())] = value;
  }
  return sections;
}

/** Splits like a shell: `profile "my team"` is two words. */
function wordsOf(header: string): string[] {
  const words = header.match(/(?:\\.|"(?:\\.|[^"\\])*"|'[^']*'|[^\s"'\\])+/g) ?? [];
  return words.map((word) =>
    word.replaceAll(
      /\\(.)|"((?:\\.|[^"\\])*)"|'([^']*)'/g,
      (_all, plain?: string, double?: string, single?: string) =>
        plain ?? double?.replaceAll(/\\(["\\])/g, "$1") ?? single ?? "",
    ),
  );
}

/**
 * The SDK's parser accepts any name after a dot, except JavaScript's built-in object keys and names that look like a
 * comment.
 */
function forSdk(files: AwsFiles): string {
  const lines = Object.entries(files).flatMap(([kind, sections]) =>
    [...sections].flatMap(([name, settings]) =>
      name in {} || /\s[#;]/.test(name)
        ? []
        : [
            `[${kind}.${name}]`,
            ...Object.entries(settings).flatMap(([key, value]) => (value ? [`${key}=${value}`] : [])),
          ],
    ),
  );
  return lines.join("\n");
}

const services = [...Object.values(serviceIds), "SSO", "SSO OIDC"];

type Chosen = Partial<Pick<NonNullable<Environment["aws"]>, "profile" | "endpoint">>;

interface NamedEndpoint {
  /** The variable or the profile that names it. */
  readonly by: string;
  readonly text: string;
}

/** The profile in effect: from the environment file, from AWS_PROFILE, or `default`. */
export function profileName({ profile }: Chosen, { AWS_PROFILE: usual }: Variables): string {
  return profile ?? (usual || "default");
}

/**
 * From AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_<service>, or endpoint_url in the config file. The SDK would use
 * AWS_PROFILE's, whichever profile it is given. `id` is the SDK's name, such as `Auto Scaling`.
 */
async function configuredEndpoint(aws: Chosen, variables: Variables, id: string): Promise<NamedEndpoint | undefined> {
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

/** The configured endpoint as SDK client options, so that the clients don't look for one themselves. */
export async function endpointOf(aws: Chosen, variables: Variables, id: string) {
  const endpoint = aws.endpoint ?? (await configuredEndpoint(aws, variables, id))?.text;
  return { ignoreConfiguredEndpointUrls: true, ...(endpoint === undefined ? {} : { endpoint }) };
}

export async function configuredEndpoints(aws: Chosen, variables: Variables): Promise<readonly NamedEndpoint[]> {
  const found = (await Promise.all(services.map((id) => configuredEndpoint(aws, variables, id)))).filter(
    (one) => one !== undefined,
  );
  return [...new Map(found.map((one) => [`${one.by} ${one.text}`, one])).values()];
}

/** A profile's region, resolved the way the AWS CLI does it. */
export async function configuredRegion(profile: string, variables: Variables): Promise<string | undefined> {
  const files = await readAwsFiles();
  return variables["AWS_REGION"] || variables["AWS_DEFAULT_REGION"] || files.profile.get(profile)?.["region"];
}
