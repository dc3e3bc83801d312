import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import type { Variables } from "../proxy.ts";
import { profileName, readAwsFiles, sourcesOf } from "./config-files.ts";
import type { AwsEnvironment, AwsLink } from "./link.ts";
import { calling, openService, type AwsHooks } from "./sdk.ts";

export type StsClient = Awaited<ReturnType<typeof connectSts>>;

export async function connectSts(aws: AwsEnvironment, hooks: AwsHooks) {
  const sdk = await import("@aws-sdk/client-sts");
  const { send, close } = await openService(sdk.STSClient, "sts", aws, hooks);
  let callerArn: string | undefined;
  return {
    /** The twelve digits of the account that the credentials belong to. */
    async accountId(signal?: AbortSignal): Promise<string> {
      const { Account = "", Arn } = await send(new sdk.GetCallerIdentityCommand({}), signal);
      callerArn = Arn;
      return Account;
    },
    /** The identity behind the credentials, from the response to `accountId`; undefined before that call. */
    callerArn: () => callerArn,
    endsBefore: async (untilMs: number, signal?: AbortSignal): Promise<SessionEnd | undefined> =>
      calling(aws, "credentials", signal, endOfCredentials(await hooks.link(), aws, hooks.variables, untilMs)),
    close,
  };
}

/** A UTC time in milliseconds, or `unknown`: every session expires, but not all say when. */
type SessionEnd = number | "unknown";

/**
 * When the credentials expire for good, if that is before `untilMs` or unknown; undefined if they last or renew
 * themselves. The SDK renews what it can: assumed roles, machine and pod roles, and a credential_process. It can't
 * renew a session copied into variables or files, or log in to SSO again.
 */
export async function endOfCredentials(
  { credentials }: AwsLink,
  aws: AwsEnvironment,
  variables: Variables,
  untilMs: number,
): Promise<SessionEnd | undefined> {
  const first = typeof credentials === "function" ? await credentials() : credentials;
  const endsMs = first.expiration?.getTime() ?? NaN;
  if (Number.isNaN(endsMs)) return first.sessionToken ? "unknown" : undefined;
  if (endsMs >= untilMs) return undefined;
  // This is where the SDK records their source.
  const { $source = {} } = first as { readonly $source?: object };
  if ("CREDENTIALS_ENV_VARS" in $source) return endsMs;
  const loginEndsMs = await endOfLogin(profileName(aws, variables), untilMs);
  if (loginEndsMs === undefined || loginEndsMs === "unknown") return loginEndsMs;
  // Credentials already issued outlive the login that produced them.
  return loginEndsMs >= untilMs ? undefined : Math.max(endsMs, loginEndsMs);
}

/**
 * The end of the session or login of a profile or its source profile; undefined if there is none. A login that
 * refreshes its token also ends, after a time that its administrator sets and that no file records.
 */
async function endOfLogin(name: string, untilMs: number): Promise<SessionEnd | undefined> {
  for (const { settings = {} } of sourcesOf(await readAwsFiles(), name)) {
    if (settings["aws_session_token"] || settings["login_session"]) return "unknown";
    const login = settings["sso_session"] || settings["sso_start_url"];
    if (!login) continue;
    const token = await cachedSsoToken(login);
    const endsMs = Date.parse(token.expiresAt);
    return token.refreshToken && endsMs < untilMs ? "unknown" : endsMs;
  }
  return undefined;
}

interface SsoToken {
  readonly expiresAt: string;
  readonly refreshToken?: string;
}

/** What `aws sso login` stored for a session's name or a start URL. */
async function cachedSsoToken(login: string): Promise<SsoToken> {
  const file = join(homedir(), ".aws/sso/cache", `${createHash("sha1").update(login).digest("hex")}.json`);
  return JSON.parse(await readFile(file, "utf8")) as SsoToken;
}
