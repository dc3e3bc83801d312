import { X509Certificate } from "node:crypto";
import type { LookupFunction } from "node:net";
import { readText } from "../../../scenarios/read-file.ts";
import { asBadFile, quoteFor, type Clock, type Mask } from "../../core/index.ts";
import { commandFolder, hasPrivateResponses, type Environment, type HostCredentials } from "../../environment/index.ts";
import type { AwsLink } from "../aws/index.ts";
import type { CommandsClient } from "../machines/index.ts";
import type { Variables } from "../proxy.ts";
import { followingCountdown } from "./countdown.ts";
import type { Grant, Login } from "./login.ts";
import { oauth2Tokens } from "./oauth2.ts";
import type { GrantSource } from "./session.ts";
import { endOfToken, parseToken, type Token } from "../token.ts";

export interface SourceOptions {
  readonly environment: Pick<Environment, "aws" | "dns">;
  readonly clock: Clock;
  readonly mask: Mask;
  readonly variables: Variables;
  readonly userAgent: string;
  commands(): Promise<CommandsClient>;
  linkToAws(access: Pick<NonNullable<Environment["aws"]>, "region" | "profile" | "credentials">): Promise<AwsLink>;
  lookup(): Promise<LookupFunction>;
}

type Obtain = GrantSource["obtain"];
/** The host's own, or those for its issuer. */
type TlsFor = (issuer?: string) => Login["tls"];

const tokenLimitBytes = 64 * 1024;
const fileEveryMs = 1_000;
/** The session's deadline comes first. */
const commandTimeoutMs = 60_000;

/** Where a host's grants come from. */
export function grantSource(settings: HostCredentials, tlsFor: TlsFor, options: SourceOptions): GrantSource {
  const { clock, mask } = options;
  const fixed = Object.fromEntries(
    Object.entries(settings.headers ?? {}).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const secrets = Object.values(fixed)
    .filter((value) => mask.text(value) !== value)
    .map((value) => value.replace(/^\w+ +/, ""));
  const { cert } = tlsFor();
  const certificateEndMs = cert === undefined ? Infinity : new X509Certificate(cert).validToDate.getTime();
  const obtain = settings.sigv4
    ? awsKeys(settings.sigv4, options)
    : (bearer(settings, tlsFor, options) ?? basic(settings));
  return {
    ...(settings.tokenFile !== undefined && { everyMs: fileEveryMs }),
    async obtain(signal) {
      const certificateMs = timeLeft("the client certificate", certificateEndMs, clock);
      const grant = await obtain(signal);
      return {
        ...grant,
        headers: { ...fixed, ...grant.headers },
        secrets: [...grant.secrets, ...secrets],
        lastsMs: Math.min(grant.lastsMs ?? Infinity, certificateMs),
      };
    },
  };
}

function timeLeft(what: string, endMs: number, clock: Clock): number {
  if (endMs <= clock.wall())
    throw new Error(`${what} expired at ${new Date(endMs).toISOString().replace(/\.\d+/, "")}`);
  return endMs - clock.wall();
}

function basic({ username, password }: HostCredentials): Obtain {
  if (password === undefined) return async () => ({ headers: {}, secrets: [] });
  const encoded = Buffer.from(`${username}:${password}`).toString("base64");
  return async () => ({ headers: { authorization: `Basic ${encoded}` }, secrets: [encoded, password] });
}

function bearer(settings: HostCredentials, tlsFor: TlsFor, options: SourceOptions): Obtain | undefined {
  const { tokenHeader, tokenLifetime = Infinity } = settings;
  const source = tokens(settings, tlsFor, options);
  if (!source) return undefined;
  const next = followingCountdown(source, options.clock);
  return async (signal) => {
    const { value, lastsMs, doubtfulMs } = await next(signal);
    options.mask.add(value, { of: "the token" });
    // expires_in is right even if the issuer's clock isn't.
    const statedMs = lastsMs ?? timeLeft("the token", endOfToken(value), options.clock);
    return {
      headers:
        tokenHeader === undefined ? { authorization: `Bearer ${value}` } : { [tokenHeader.toLowerCase()]: value },
      secrets: [value],
      lastsMs: Math.min(statedMs, tokenLifetime),
      ...(doubtfulMs !== undefined && statedMs <= tokenLifetime && { doubtfulMs }),
      // Whoever rotates a file may revoke the old token first.
      isStated: statedMs < Infinity && settings.tokenFile === undefined,
    };
  };
}

function tokens(
  settings: HostCredentials,
  tlsFor: TlsFor,
  options: SourceOptions,
): ((signal: AbortSignal) => Promise<Token>) | undefined {
  const { token, tokenFile, tokenCommand, oauth2 } = settings;
  if (token !== undefined) return async () => ({ value: token });
  if (tokenFile !== undefined)
    return async () => {
      const text = await readText(tokenFile, tokenLimitBytes).catch(asBadFile(tokenFile));
      // Its expires_in says nothing, as it may have been written long ago.
      return { value: parseToken(text, tokenFile).value };
    };
  if (tokenCommand) return (signal) => runTokenCommand(tokenCommand, options, signal);
  if (!oauth2) return undefined;
  const connection = async () => ({ ...tlsFor(oauth2.tokenUrl), lookup: await options.lookup() });
  const quote = quoteFor({ isPrivate: hasPrivateResponses(settings) });
  // A proxy doesn't ask the platform's resolver, so the same name could lead it to another server.
  return oauth2Tokens(oauth2, connection, { ...options, quote, ...(options.environment.dns && { variables: {} }) });
}

async function runTokenCommand(words: readonly string[], options: SourceOptions, signal: AbortSignal): Promise<Token> {
  const commands = await options.commands();
  const command = { words, folder: commandFolder(words), timeoutMs: commandTimeoutMs };
  const missing = await commands.missing(command);
  if (missing !== undefined) throw new Error(missing);
  let output = "";
  const stdout = (text: string): void => void (output = (output + text).slice(0, tokenLimitBytes));
  const { exitCode } = await commands.run(command, { signal, stdout });
  if (exitCode === 0) return parseToken(output, "the command");
  throw new Error(`the command exited with ${exitCode}`);
}

function awsKeys(
  { region, profile, credentials }: NonNullable<HostCredentials["sigv4"]>,
  options: SourceOptions,
): Obtain {
  const access = (profile === undefined && !credentials && options.environment.aws) || { region, profile, credentials };
  let link: AwsLink | undefined;
  return async (): Promise<Grant> => {
    link ??= await options.linkToAws(access);
    const { accessKeyId, secretAccessKey, sessionToken, expiration } =
      typeof link.credentials === "function" ? await link.credentials() : link.credentials;
    return {
      headers: {},
      aws: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) },
      secrets: [secretAccessKey, sessionToken ?? ""],
      lastsMs: timeLeft("the AWS session", expiration?.getTime() ?? Infinity, options.clock),
      isStated: expiration !== undefined,
    };
  };
}
