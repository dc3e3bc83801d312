// A program's AWS files are the user's, with today's keys, as long as each profile stays with its account.
import { homedir } from "node:os";
import { isDeepStrictEqual } from "node:util";
import { textOrEmpty } from "../../../scenarios/read-file.ts";
import { hashOf } from "../../core/index.ts";
import { lacking, type Environment } from "../../environment/index.ts";
import { parseAwsFiles, type ProfileSettings } from "../aws/index.ts";
import { provenOnce, type ProgramDestination, type Pinned, type Proof, type Start } from "./destination.ts";

type Variables = NodeJS.ProcessEnv;
type Login = NonNullable<ProgramDestination["aws"]>;

/** A profile's sections in the two files, as they are written. */
interface Profile {
  readonly config: string;
  readonly credentials: string;
  readonly settings: ProfileSettings;
}

const limitBytes = 4 * 1024 * 1024;
const isKey = (name: string): boolean =>
  /^AWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|SECURITY_TOKEN|CREDENTIAL_EXPIRATION)$/.test(name);
const isEndpoint = (name: string): boolean => name.startsWith("AWS_ENDPOINT_URL");
const choosesLogin = (name: string): boolean =>
  isEndpoint(name) ||
  /^AWS_(?:(?:DEFAULT_)?(?:PROFILE|REGION)|(?:CONFIG|SHARED_CREDENTIALS|WEB_IDENTITY_TOKEN)_FILE|ROLE_ARN)$/.test(name);

function only(variables: Variables, isWanted: (name: string) => boolean): Record<string, string> {
  return Object.fromEntries(Object.entries(variables).filter(([name, value]) => value && isWanted(name))) as never;
}

function unset(variables: Variables, isMeant: (name: string) => boolean): Variables {
  return Object.fromEntries(Object.keys(only(variables, isMeant)).map((name) => [name, undefined]));
}

/**
 * The account that an access key belongs to. Since 2019, a key's id has it in base 32, after a set bit. AWS doesn't
 * promise that: if it changes, a renewed key looks like another account's, which is the safe side.
 */
export function accountOfKey(id: string): string | undefined {
  if (!/^A[KS]IA[Q-Z2-7][A-Z2-7]{15}$/.test(id)) return undefined;
  let bits = 0n;
  for (const digit of id.slice(4, 14)) bits = bits * 32n + BigInt("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(digit));
  return String(BigInt.asUintN(40, bits >> 9n)).padStart(12, "0");
}

/** Whose login this is, without asking AWS: a command may have nothing to do with AWS, and a login may prompt. */
function ownerOf(settings: ProfileSettings, endpoints: Variables = {}): string {
  const { aws_access_key_id: key = "", aws_session_token: token, credential_process: program } = settings;
  const arn = settings["role_arn"] ?? settings["login_session"];
  const account = arn?.split(":")[4] ?? settings["sso_account_id"] ?? accountOfKey(key);
  // Each renewal of a session changes its key.
  const login = account ?? [token ? "session" : key, program];
  const elsewhere = [settings["endpoint_url"], ...Object.entries(endpoints).map(String).sort()].filter(Boolean);
  return account && elsewhere.length === 0 ? account : hashOf([login, elsewhere]).slice(0, 16);
}

/** The login that the AWS CLI would use. */
function loginOf(variables: Variables, profiles: ReadonlyMap<string, Profile>): Login {
  const profile = variables["AWS_PROFILE"] || variables["AWS_DEFAULT_PROFILE"] || "default";
  const { settings = {} } = profiles.get(profile) ?? {};
  const region = variables["AWS_REGION"] || variables["AWS_DEFAULT_REGION"] || settings["region"];
  const { AWS_ACCESS_KEY_ID: key, AWS_SESSION_TOKEN: token, AWS_ROLE_ARN: role } = variables;
  const own = key ? { aws_access_key_id: key, aws_session_token: token } : role ? { role_arn: role } : undefined;
  return {
    ...(!own && { profile }),
    ...(region && { region }),
    owner: ownerOf(own ?? settings, only(variables, isEndpoint)),
  };
}

type Texts = readonly [config: string, credentials: string];

function readFiles(variables: Variables): Promise<Texts> {
  const read = (variable: string, usual: string): Promise<string> =>
    textOrEmpty((variables[variable] || usual).replace(/^~(?=\/)/, variables["HOME"] || homedir()), limitBytes);
  return Promise.all([
    read("AWS_CONFIG_FILE", "~/.aws/config"),
    read("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"),
  ]);
}

/** @returns the profiles, and the config file's other sections, such as `sso-session` */
function profilesIn([config, credentials]: Texts): { profiles: Map<string, Profile>; rest: string } {
  const profiles = new Map<string, Profile>();
  let rest = "";
  for (const [file, whole] of [
    ["config", config],
    ["credentials", credentials],
  ] as const)
    for (const section of whole.split(/^(?=[ \t]*\[)/m).filter(Boolean)) {
      const text = `${section.trimEnd()}\n`;
      const [found] = (file === "config" ? parseAwsFiles(text, "") : parseAwsFiles("", text)).profile;
      if (!found && file === "config") rest += text;
      if (!found) continue;
      const known = profiles.get(found[0]) ?? { config: "", credentials: "", settings: {} };
      profiles.set(found[0], { ...known, [file]: known[file] + text, settings: { ...known.settings, ...found[1] } });
    }
  return { profiles, rest };
}

/** The AWS part of a run's start, for these variables. */
export async function awsAtStart(variables: Variables) {
  const { profiles } = profilesIn(await readFiles(variables));
  return {
    login: loginOf(variables, profiles),
    awsVariables: only(variables, choosesLogin),
    profiles: Object.fromEntries([...profiles].map(([name, { settings }]) => [name, ownerOf(settings)])),
  };
}

/** What the environment's `aws` section changes in the shell's variables, so that programs log in as firedrill does. */
function namedBy({ region, profile, endpoint, credentials }: NonNullable<Environment["aws"]>, shell: Variables) {
  const keys = Object.values(credentials ?? {}).includes(lacking) ? undefined : credentials;
  return {
    AWS_REGION: region,
    AWS_DEFAULT_REGION: region,
    ...(endpoint && { ...unset(shell, isEndpoint), AWS_ENDPOINT_URL: endpoint }),
    ...((profile ?? keys) && {
      ...unset(shell, (name) => isKey(name) || /_PROFILE$|^AWS_ROLE_ARN$|^AWS_WEB_IDENTITY_TOKEN_FILE$/.test(name)),
      ...(keys
        ? {
            AWS_ACCESS_KEY_ID: keys.accessKeyId,
            AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
            AWS_SESSION_TOKEN: keys.sessionToken,
          }
        : { AWS_PROFILE: profile }),
    }),
  };
}

type Accepts = (name: string, profile: Profile, kept: Profile | undefined) => boolean | Promise<boolean>;

/** Follows the files that these variables name, and keeps the last accepted state of each profile. */
function followProfiles(shell: Variables, changes: Variables, accepts: Accepts) {
  const variables = { ...shell, ...changes };
  const kept = new Map<string, Profile>();
  async function pin(texts: Texts): Promise<Pinned & { readonly login: Login }> {
    const { profiles, rest } = profilesIn(texts);
    for (const [name, profile] of profiles) if (await accepts(name, profile, kept.get(name))) kept.set(name, profile);
    const joined = (file: "config" | "credentials"): string => [...kept.values()].map((one) => one[file]).join("");
    const login = loginOf(variables, kept);
    const [pinned, live] = [kept, profiles].map((all) => hashOf(all.get(login.profile ?? "") ?? null));
    return {
      login,
      files:
        profiles.size + kept.size === 0
          ? {}
          : { AWS_CONFIG_FILE: rest + joined("config"), AWS_SHARED_CREDENTIALS_FILE: joined("credentials") },
      variables: changes,
      isUnchanged: pinned === live,
    };
  }

  let last: { readonly texts: Texts; readonly pinned: ReturnType<typeof pin> } | undefined;
  return async (): ReturnType<typeof pin> => {
    const texts = await readFiles(variables);
    if (!last || !isDeepStrictEqual(last.texts, texts)) last = { texts, pinned: pin(texts) };
    return last.pinned;
  };
}

/**
 * For an environment that names its account, which is checked before a run or a recovery begins. A login that changes
 * after that is only passed on once AWS has confirmed its account.
 */
export function pinNamedAccount(
  aws: NonNullable<Environment["aws"]>,
  shell: Variables,
  ask: Proof,
): () => Promise<Pinned> {
  const changes = namedBy(aws, shell);
  const { profile: used } = loginOf({ ...shell, ...changes }, new Map());
  const isProven = provenOnce(ask);
  return followProfiles(shell, changes, async (name, profile, kept) => {
    if (!kept || hashOf(profile) === hashOf(kept)) return true;
    const proof = name === used ? await isProven(hashOf(profile)) : undefined;
    return proof ?? ownerOf(profile.settings) === ownerOf(kept.settings);
  });
}

/** For an environment that names no account: the run's own login, or else one of this shell's for the same account. */
export function pinShellAccount(wanted: Login, start: Start, shell: Variables): () => Promise<Pinned> {
  const withoutKeys = unset(shell, isKey);
  const asStarted = { ...unset(shell, choosesLogin), ...start.awsVariables, ...(wanted.profile && withoutKeys) };
  const byName = {
    ...withoutKeys,
    ...unset(shell, (name) => name.endsWith("_PROFILE") || name === "AWS_ROLE_ARN"),
    ...(wanted.profile !== "default" && { AWS_PROFILE: wanted.profile }),
  };
  const candidates = [asStarted, {}, byName].map((changes) =>
    followProfiles(shell, changes, (name, { settings }) =>
      name === wanted.profile
        ? ownerOf(settings, only({ ...shell, ...changes }, isEndpoint)) === wanted.owner
        : !Object.hasOwn(start.profiles, name) || ownerOf(settings) === start.profiles[name],
    ),
  );
  return async () => {
    for (const candidate of candidates) {
      const { login, ...pinned } = await candidate();
      if (login.owner !== wanted.owner) continue;
      if (login.region === wanted.region) return pinned;
      const region = { AWS_REGION: wanted.region, AWS_DEFAULT_REGION: wanted.region };
      return { ...pinned, variables: { ...pinned.variables, ...region } };
    }
    const used = wanted.profile === undefined ? "AWS credentials in its variables" : `AWS profile ${wanted.profile}`;
    const account = /^\d{12}$/.test(wanted.owner) ? ` for account ${wanted.owner}` : "";
    return {
      files: { AWS_CONFIG_FILE: "", AWS_SHARED_CREDENTIALS_FILE: "" },
      // Some SDKs go on to the machine's role if a profile doesn't exist.
      variables: {
        ...byName,
        ...unset(shell, (name) => name.startsWith("AWS_CONTAINER_")),
        AWS_PROFILE: wanted.profile ?? "default",
        AWS_EC2_METADATA_DISABLED: "true",
      },
      isUnchanged: false,
      withheld: `the run began with ${used}${account}, and no login here is known to be for the same account`,
    };
  };
}
