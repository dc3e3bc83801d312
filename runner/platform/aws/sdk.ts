import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { quoted } from "../../../scenarios/shell.ts";
import {
  BadSetting,
  commandLines,
  exitCodes,
  ExpectedError,
  ignoreError,
  jsonOf,
  messageOf,
  type Clock,
  type Mask,
} from "../../core/index.ts";
import { asChange, done, presentAct, type Change } from "../changes.ts";
import { ProxyFailure, type Variables } from "../proxy.ts";
import { codeOf, denied, isLook, isThrottled, NotServed, serviceIds, type AwsService } from "./api.ts";
import type { PacedCall } from "./call-pace.ts";
import { endpointOf } from "./config-files.ts";
import type { AwsEnvironment, AwsLink } from "./link.ts";

export interface AwsHooks {
  /** Name and value pairs for the user agent of each call, so that CloudTrail shows who made it. */
  readonly userAgent: readonly (readonly [string, string])[];
  /** Awaited before each request, including retries. */
  turn(call: PacedCall): Promise<void>;
  /** Called when the service throttles us. The call is retried. */
  throttled(action: string, code: string): void;
  /** Receives the credentials that calls are signed with, wherever they came from. */
  readonly mask: Mask;
  /** Each attempt at a call that changes something, once its outcome is known. */
  changed(change: Change): void;
  readonly clock: Clock;
  /** This process's variables, which may set service endpoints. */
  readonly variables: Variables;
  /** How AWS is reached, and with which credentials: made once for all services. */
  link(): Promise<AwsLink>;
}

const maxAttempts = 5;

/** The SDK shows a middleware the input of a call, but not its signal. */
const signalOfInput = new WeakMap<object, AbortSignal | undefined>();

export interface AwsCommand<Output = object> {
  readonly input: object;
  resolveMiddleware(...args: never[]): (args: never) => Promise<{ readonly output: Output }>;
}

interface SdkClient {
  send(command: never, options?: { abortSignal?: AbortSignal | undefined }): Promise<unknown>;
  destroy(): void;
  readonly middlewareStack: {
    add(
      middleware: (next: (args: never) => Promise<unknown>, context: CallContext) => (args: never) => Promise<unknown>,
      options: { step: "deserialize"; priority: "high" | "low"; name: string },
    ): void;
  };
}

export interface Service {
  /** Throws the SDK's errors as they are. */
  readonly client: Pick<SdkClient, "send">;
  /** Sends a command, and throws as {@link calling} does. */
  send<Output>(this: void, command: AwsCommand<Output>, signal: AbortSignal | undefined): Promise<Output>;
  close(this: void): void;
}

/** Creates a service's client with the shared credentials, endpoint, retries and hooks; `own` overrides them. */
export async function openService(
  Client: new (config: never) => SdkClient,
  service: AwsService,
  aws: AwsEnvironment,
  hooks: AwsHooks,
  own?: object,
): Promise<Service> {
  const { requestHandler, credentials } = await hooks.link();
  const client = new Client({
    region: aws.region,
    maxAttempts,
    retryMode: "standard",
    ...(aws.profile === undefined ? {} : { profile: aws.profile }),
    requestHandler,
    credentials: masking(credentials, hooks.mask),
    ...(await endpointOf(aws, hooks.variables, serviceIds[service])),
    customUserAgent: hooks.userAgent,
    ...own,
  } as never);
  hookInto(client, hooks, service);
  return serviceOn(client, aws);
}

export function serviceOn(client: Pick<SdkClient, "send" | "destroy">, aws: AwsEnvironment): Service {
  return {
    client,
    send<Output>(command: AwsCommand<Output>, signal: AbortSignal | undefined) {
      signalOfInput.set(command.input, signal);
      const sent = client.send(command as never, { abortSignal: signal }) as Promise<Output>;
      return calling(aws, actionIn(command), signal, sent);
    },
    close: () => client.destroy(),
  };
}

/** From the name of its class, which the bundler numbers if two services have the same action. */
export function actionIn(command: object): string {
  return command.constructor.name.replace(/Command\d*$/, "");
}

/** Follows the tokens to the last page. An empty page may have one, too. */
export async function allPages<T>(
  ask: (token: string | undefined) => Promise<readonly [found: readonly T[], next: string | null | undefined]>,
): Promise<T[]> {
  const all: T[] = [];
  let token: string | undefined;
  do {
    const [found, next] = await ask(token);
    all.push(...found);
    token = next || undefined;
  } while (token !== undefined);
  return all;
}

/** The result of a call; undefined if it fails with this error code. */
export function ignoring<T>(code: string, call: Promise<T>): Promise<T | undefined> {
  return ignoreError((error) => codeOf(error).startsWith(code), call);
}

export function tagsOf(
  tags: readonly { Key?: string | undefined; Value?: string | undefined }[] = [],
): Record<string, string> {
  return Object.fromEntries(tags.map(({ Key = "", Value = "" }) => [Key, Value]));
}

export function tagList(tags: Readonly<Record<string, string>>): { Key: string; Value: string }[] {
  return Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
}

export function wasAnswered(error: unknown): boolean {
  return httpStatusOf(error) !== undefined;
}

function httpStatusOf(error: unknown): number | undefined {
  return (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode;
}

/** Whether the call certainly had no effect. */
function isRejected(error: unknown): boolean {
  const status = httpStatusOf(error) ?? 0;
  return isThrottled(error) || (status >= 400 && status < 500);
}

interface CallContext {
  readonly commandName?: string;
}

/** Profiles, containers, roles and the rest of the chain only supply their credentials when a call is made. */
function masking(source: AwsLink["credentials"], mask: Mask): AwsLink["credentials"] {
  return async (options) => {
    const credentials = typeof source === "function" ? await source(options) : source;
    const { secretAccessKey, sessionToken } = credentials;
    mask.add(secretAccessKey, { of: "AWS credentials: the secret access key" });
    if (sessionToken !== undefined) mask.add(sessionToken, { of: "AWS credentials: the session token" });
    return credentials;
  };
}

/**
 * Paces and counts a client's requests, and reports throttling and changes. It sits inside the SDK's retry loop, so
 * that it sees every attempt, and outside its deserializer, so that errors already have their names.
 */
function hookInto(client: SdkClient, hooks: AwsHooks, service: AwsService): void {
  client.middlewareStack.add(
    (next, context) => async (args) => {
      const action = actionOf(context);
      const { input } = args as { input: object };
      const isDryRun = "DryRun" in input && input.DryRun === true;
      await hooks.turn({ service, action, isDryRun, signal: signalOfInput.get(input) });
      const sentMs = hooks.clock.now();
      const isChange = !isLook(action) && !isDryRun;
      const tell = (outcome: string, answered: unknown): void => {
        if (!isChange) return;
        const { requestId } = (answered as { $metadata?: { requestId?: string } } | undefined)?.$metadata ?? {};
        hooks.changed({
          service,
          action,
          target: namedIn(input).join(", "),
          requestId: requestId ?? null,
          outcome,
          sentMs,
          endedMs: hooks.clock.now(),
          act: presentAct(),
        });
      };
      try {
        const answer = await (isChange ? asChange(() => next(args), isRejected) : next(args));
        tell(done, (answer as { output?: unknown }).output);
        return answer;
      } catch (error) {
        const code = codeOf(error);
        if (isThrottled(error)) hooks.throttled(action, code);
        tell(wasAnswered(error) ? code : `no answer (${code})`, error);
        throw error;
      }
    },
    { step: "deserialize", priority: "high", name: "firedrillCalls" },
  );
  // Between the deserializer and the wire.
  client.middlewareStack.add(
    (next, context) => async (args) => {
      const { headers } = (args as { request: { headers: Record<string, string> } }).request;
      return requireWholeAnswer(actionOf(context), await next(args), headers["content-type"]?.includes("json"));
    },
    { step: "deserialize", priority: "low", name: "firedrillWholeAnswers" },
  );
}

function actionOf({ commandName = "unknown" }: { commandName?: string }): string {
  return commandName.replace(/Command$/, "");
}

function namedIn(input: object): string[] {
  return Object.entries(input).flatMap(([key, value]: [string, unknown]) => {
    if (key === "TagSpecifications") return [];
    if (typeof value === "string") return /(^id|Id|Identifier|Name)$/.test(key) ? [value] : [];
    if (!Array.isArray(value)) return typeof value === "object" && value !== null ? namedIn(value) : [];
    const texts = value.filter((item) => typeof item === "string");
    if (texts.length > 0) return /(Ids|Resources|Groups|Processes)$/.test(key) ? texts : [];
    return [
      ...new Set(value.flatMap((item: unknown) => (typeof item === "object" && item !== null ? namedIn(item) : []))),
    ];
  });
}

/**
 * Makes a call and explains any failure. Returns as soon as `signal` aborts, even while the SDK is waiting between
 * attempts.
 *
 * @throws ExpectedError for what the user can fix; the signal's reason; other errors of the service unchanged
 */
export async function calling<T>(
  aws: AwsEnvironment,
  action: string,
  signal: AbortSignal | undefined,
  work: Promise<T>,
): Promise<T> {
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const abort = (): void => reject(signal?.reason instanceof Error ? signal.reason : new Error(`${action}: given up`));
  if (signal?.aborted) abort();
  signal?.addEventListener("abort", abort, { once: true });
  try {
    return await Promise.race([work, aborted]);
  } catch (error) {
    signal?.throwIfAborted();
    throw explain(error, action, aws);
  } finally {
    signal?.removeEventListener("abort", abort);
  }
}

const rejectedCredentials = new Set([
  "AuthFailure",
  "InvalidClientTokenId",
  "SignatureDoesNotMatch",
  "UnrecognizedClientException",
  "IncompleteSignature",
  "MissingAuthenticationToken",
  "OptInRequired",
]);
const expiredCredentials = new Set(["ExpiredToken", "ExpiredTokenException", "RequestExpired"]);
const unreachable = new Set([
  "ECONNREFUSED",
  "ECONNRESET",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ENOTFOUND",
  "EAI_AGAIN",
  "ETIMEDOUT",
  "EPIPE",
  "TimeoutError",
]);

/** An ExpectedError for what the user can fix or wait for; otherwise the original error. */
export function explain(error: unknown, action: string, aws: AwsEnvironment): unknown {
  const code = codeOf(error);
  const message = messageOf(error);
  const { section = "aws" } = aws;
  const expected = (text: string): ExpectedError => new ExpectedError(text, undefined, { cause: error });
  if (error instanceof ProxyFailure) return expected(`AWS ${action}: ${message}; check HTTPS_PROXY and NO_PROXY`);
  if (code === "CredentialsProviderError" || /could not load credentials/i.test(message)) {
    const own = aws.profile === undefined ? "" : ` --profile ${quoted(aws.profile)}`;
    if (/sso/i.test(message) && /expired|invalid|refresh/i.test(message))
      return expected(
        `AWS credentials: the SSO login has expired; log in again:${commandLines(`aws sso login${own}`)}`,
      );
    if (/multi-factor/i.test(message))
      return expected(
        `AWS credentials: the profile needs an MFA code (mfa_serial), which cannot be entered here; leave ${section}.profile out, and get a session first:${commandLines(`eval "$(aws configure export-credentials${own} --format env)"`)}`,
      );
    const source = aws.profile === undefined ? "the default chain" : `profile ${aws.profile}`;
    return new BadSetting(
      `AWS credentials: none found in ${source}; log in (${message})`,
      `or set ${section}.profile or ${section}.credentials`,
      undefined,
      { cause: error },
    );
  }
  if (expiredCredentials.has(code)) return expected(`AWS credentials have expired (${code}): log in again`);
  if (rejectedCredentials.has(code)) return expected(`AWS does not accept the credentials (${code}: ${message})`);
  if (denied.has(code))
    return expected(`AWS ${action} is not allowed for these credentials (${code}): grant it in IAM. ${message}`);
  const { attempts = 1 } = (error as { $metadata?: { attempts?: number } } | undefined)?.$metadata ?? {};
  if (isThrottled(error))
    return new ExpectedError(
      `AWS is throttling ${action} (${code}) and refused it ${attempts === 1 ? "once" : `${attempts} times`}; try again when this account makes fewer calls`,
      exitCodes.inconclusive,
      { cause: error },
    );
  const { statusCode = 0, headers } =
    (error as { $response?: { statusCode: number; headers: Record<string, string> } } | undefined)?.$response ?? {};
  if (headers?.["content-type"]?.startsWith("text/html") && statusCode >= 400) {
    const said = `AWS ${action}: ${aws.endpoint ?? "the endpoint"} answered with a web page (HTTP ${statusCode}), not an AWS response`;
    // Emulators return 500 for calls they don't know; in front of real AWS it means a failing proxy.
    const isUnknown = [404, 405, 501].includes(statusCode) || (statusCode === 500 && aws.endpoint !== undefined);
    return isUnknown
      ? new NotServed(`${said}: this service does not seem to be available there`, undefined, { cause: error })
      : expected(`${said}; check what sits in front of it, such as a proxy`);
  }
  const { hostname, address } = (error ?? {}) as { hostname?: string; address?: string };
  if (unreachable.has(code)) {
    const where = aws.endpoint ?? hostname ?? address ?? `the endpoints of region ${aws.region}`;
    return expected(
      `AWS ${action}: ${where} can't be reached (${code}); check ${section}.region, ${section}.endpoint and the network`,
    );
  }
  return error;
}

interface Answer {
  readonly response: {
    readonly statusCode: number;
    readonly headers: Readonly<Record<string, string>>;
    body?: Readable;
  };
}

/** A 200 whose body is not the action's response: a proxy's page, a truncated response, or nothing. */
class WrongAnswer extends Error {
  override readonly name = "WrongAnswer";
  /** Tells the SDK to retry read-only calls; a mutating call may have taken effect. */
  readonly $retryable: object | undefined;
  constructor(action: string, text: string) {
    const seen = text.trim() === "" ? "nothing" : text.trim().slice(0, 60);
    super(`${action}: the response is not from AWS (${seen})`);
    this.$retryable = isLook(action) ? {} : undefined;
  }
}

/**
 * The SDK turns unexpected XML, or an empty body, into an empty result, and we would believe that nothing carries our
 * tags. So this throws WrongAnswer unless the response is complete and belongs to the action. The body stays readable;
 * service errors are left to the SDK.
 *
 * @param askedInJson the response must then be JSON, whatever its content type says
 */
async function requireWholeAnswer<T>(action: string, answer: T, askedInJson = false): Promise<T> {
  const { response } = answer as Answer;
  if (response.statusCode !== 200) return answer;
  // An object of S3 can have any content, but always has an ETag.
  if (action.endsWith("Object") && response.headers["etag"]) return answer;
  const text = response.body ? (await buffer(response.body)).toString() : "";
  const isJson = askedInJson || action === "GetBucketPolicy" || response.headers["content-type"]?.includes("json");
  const isWhole =
    isJson && !action.endsWith("Object")
      ? typeof jsonOf(text) === "object"
      : isXml(ofS3[action] ?? `${action}Response`, text);
  if (!isWhole) throw new WrongAnswer(action, text);
  response.body = Readable.from([Buffer.from(text)]);
  return answer;
}

/** The query protocols name the root element after the action; S3 returns the requested document without a wrapper. */
const ofS3: Readonly<Record<string, string>> = {
  GetPublicAccessBlock: "PublicAccessBlockConfiguration",
  ListObjectsV2: "ListBucketResult",
};

/** Parsing is left to the SDK. */
function isXml(name: string, text: string): boolean {
  return new RegExp(`^\\s*(?:<\\?xml[^>]*\\?>\\s*)?<${name}[\\s>]`).test(text) && text.trimEnd().endsWith(`</${name}>`);
}
