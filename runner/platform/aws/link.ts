import { Agent } from "node:https";
import { commandLines, ExpectedError, shellCommand, whyNotMaskable, type Mask } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { endpointOf, profileName, readAwsFiles, sourcesOf } from "./config-files.ts";
import { agentBehind, httpsProxy, type Variables } from "../proxy.ts";
import { readPem } from "../tls.ts";
import { recordAwsAccess } from "../commands.ts";

type Provider = ReturnType<typeof import("@aws-sdk/credential-provider-node").defaultProvider>;
type Credentials = Awaited<ReturnType<Provider>>;

/** How all AWS services are reached, including those that issue credentials: the same way as by the AWS CLI. */
export interface AwsLink {
  readonly requestHandler: {
    readonly connectionTimeout: number;
    readonly requestTimeout: number;
    readonly throwOnRequestTimeout: true;
    readonly socketTimeout?: number;
    readonly httpsAgent?: Agent;
  };
  readonly credentials: Credentials | Provider;
}

const connectionTimeoutMs = 3000;
const requestTimeoutMs = 10_000;
/** Same as the SDK's own agent. */
const maxSockets = 50;

/**
 * @param variables this process's HTTPS_PROXY, NO_PROXY and AWS_CA_BUNDLE; the SDK reads the others itself
 * @throws ExpectedError if the configured proxy or CA bundle can't be used
 */
export async function linkToAws(
  aws: AwsEnvironment,
  { variables, mask }: { readonly variables: Variables; readonly mask: Mask },
): Promise<AwsLink> {
  const isPlain = aws.endpoint?.startsWith("http:") === true && aws.credentials !== undefined;
  const httpsAgent = isPlain ? undefined : await agentFor(aws, variables, mask);
  const requestHandler = {
    connectionTimeout: connectionTimeoutMs,
    requestTimeout: requestTimeoutMs,
    throwOnRequestTimeout: true as const,
    // The request's timeout ends with the headers of its response.
    socketTimeout: requestTimeoutMs,
    ...(httpsAgent === undefined ? {} : { httpsAgent }),
  };
  recordAwsAccess(aws, await accessInUse(aws, variables));
  return {
    requestHandler,
    credentials: aws.credentials ? given(aws.credentials) : await fromChain(aws, variables, requestHandler),
  };
}

/** What a command needs to reach the same account from a shell that has other variables. */
async function accessInUse(aws: AwsEnvironment, variables: Variables) {
  const endpoint = aws.endpoint ?? (await endpointOf(aws, variables, "EC2")).endpoint;
  const name = profileName(aws, variables);
  // The AWS CLI rejects a profile that doesn't exist, and the default one may only hold a region.
  const isChosen = async (): Promise<boolean> => {
    const found = (await readAwsFiles()).profile.get(name);
    return name !== "default" || credentialKeys.some((key) => found?.[key]);
  };
  const isByKeys = aws.credentials !== undefined || Boolean(variables["AWS_ACCESS_KEY_ID"]);
  return { endpoint, profile: aws.profile ?? (!isByKeys && (await isChosen()) ? name : undefined) };
}

/** Undefined if the SDK's own agent will do. */
async function agentFor(aws: AwsEnvironment, variables: Variables, mask: Mask): Promise<Agent | undefined> {
  const proxy = httpsProxy(variables);
  if (proxy && proxy.password !== "") {
    const password = decodeURIComponent(proxy.password);
    if (whyNotMaskable(password) === undefined) mask.add(password, { of: "the password in HTTPS_PROXY" });
  }
  const ca = await authorities(aws, variables);
  const options = { keepAlive: true, maxSockets, ...(ca === undefined ? {} : { ca }) };
  if (proxy) return agentBehind(proxy, variables, options);
  return ca === undefined ? undefined : new Agent(options);
}

function given({
  accessKeyId,
  secretAccessKey,
  sessionToken,
}: NonNullable<AwsEnvironment["credentials"]>): Credentials {
  return { accessKeyId, secretAccessKey, ...(sessionToken === undefined ? {} : { sessionToken }) };
}

/** Any of these keys gives a profile its own source of credentials. */
const credentialKeys = [
  "aws_access_key_id",
  "role_arn",
  "credential_source",
  "credential_process",
  "web_identity_token_file",
  "sso_start_url",
  "sso_session",
  "sso_account_id",
  "login_session",
];

/**
 * The SDK calls STS and SSO with clients of its own, which must take the same route. A named profile that fails or
 * doesn't exist is an error: the rest of the chain, down to this machine's role, would be a different identity.
 */
async function fromChain(
  aws: AwsEnvironment,
  variables: Variables,
  requestHandler: AwsLink["requestHandler"],
): Promise<Provider> {
  const files = await readAwsFiles();
  const isByKeys = aws.profile === undefined && Boolean(variables["AWS_ACCESS_KEY_ID"]);
  // Keys in variables take precedence over AWS_PROFILE.
  const profile = isByKeys ? undefined : (aws.profile ?? (variables["AWS_PROFILE"] || undefined));
  const found = files.profile.get(profile ?? "default");
  if (profile !== undefined && !found) {
    return refused(
      `AWS's configuration files have no profile ${profile}; check ${aws.section ?? "aws"}.profile and AWS_PROFILE, or create it:${commandLines(shellCommand("aws", "configure", "--profile", profile))}`,
    );
  }
  const lost = [...sourcesOf(files, profileName(aws, variables))].find(
    ({ settings }) => settings?.["sso_session"] && !files["sso-session"].has(settings["sso_session"]),
  );
  if (lost && !isByKeys)
    return refused(
      `profile ${lost.name} logs in with sso-session ${lost.settings!["sso_session"]}, which AWS's configuration file doesn't have; create it:${commandLines("aws configure sso-session")}`,
    );
  const { getDefaultRoleAssumer, getDefaultRoleAssumerWithWebIdentity } = await import("@aws-sdk/client-sts");
  const asks = async (id: string) => ({
    requestHandler,
    ...(await endpointOf({ ...aws, endpoint: undefined }, variables, id)),
  });
  const ofSts = { ...(await asks("STS")), region: found?.["region"] ?? aws.region };
  const settings = {
    ...(profile === undefined ? {} : { profile }),
    clientConfig: await asks("SSO"),
    parentClientConfig: { region: async () => aws.region },
    roleAssumer: getDefaultRoleAssumer(ofSts),
    roleAssumerWithWebIdentity: getDefaultRoleAssumerWithWebIdentity(ofSts),
  };
  const isOwn = profile !== undefined && credentialKeys.some((key) => found![key]);
  const provider = isOwn
    ? (await import("@aws-sdk/credential-provider-ini")).fromIni(settings)
    : (await import("@aws-sdk/credential-provider-node")).defaultProvider(settings);
  // Clients pass the region when they ask for credentials; other callers don't, and a login can't be renewed without
  // it.
  return oneLogin((asked) => provider({ callerClientConfig: { region: async () => aws.region }, ...asked }));
}

/**
 * Gives all clients the same credentials, so that the account which STS confirms is the one that every call goes to.
 * Otherwise a client that is first needed for an undo would read a profile that has been rewritten since.
 */
function oneLogin(provider: Provider): Provider {
  let held: Credentials | undefined;
  return async (asked) => {
    // Each client has a cache of its own, and only asks again when the credentials are about to expire.
    if (held && held.expiration === undefined) return held;
    const renewed = await provider(asked);
    if (held?.accountId && renewed.accountId && renewed.accountId !== held.accountId)
      throw new ExpectedError(
        `AWS credentials: the login now belongs to AWS account ${renewed.accountId} instead of ${held.accountId}; log in to that one again`,
      );
    return (held = renewed);
  };
}

function refused(why: string): Provider {
  return async () => {
    throw new ExpectedError(`AWS credentials: ${why}`);
  };
}

/** The CAs to trust instead of Node's: from AWS_CA_BUNDLE, or the profile's `ca_bundle`. */
async function authorities(aws: AwsEnvironment, variables: Variables): Promise<Buffer | undefined> {
  const fromVariable = variables["AWS_CA_BUNDLE"];
  const name = profileName(aws, variables);
  const path = fromVariable || (await readAwsFiles()).profile.get(name)?.["ca_bundle"];
  if (!path) return undefined;
  const setting = fromVariable
    ? "the variable AWS_CA_BUNDLE"
    : `ca_bundle of profile ${name} in AWS's configuration file`;
  return readPem(path, setting, "; give a PEM file with certificates, or leave it out");
}

export interface AwsEnvironment extends Partial<NonNullable<Environment["aws"]>> {
  readonly region: string;
  /** The part of the environment file that errors point to; by default `aws`. */
  readonly section?: string;
}
