import { quoted } from "../../../scenarios/shell.ts";
import { BadSetting, exitCodes, ExpectedError, messageOf, type Clock, type Mask } from "../../core/index.ts";
import { done, presentAct, type Change, type ChangedService } from "../changes.ts";
import { requireWholeAnswer } from "./answer.ts";
import { codeOf, denied, isLook, isThrottled, NotServed } from "./codes.ts";
import { endpointOf } from "./endpoints.ts";
import type { AwsEnvironment, AwsLink } from "./link.ts";
import type { Variables } from "../proxy.ts";
import { ProxyFailure } from "../proxy-failure.ts";

/** How the clients report their calls for counting and recording. */
export interface AwsHooks {
  /** Name and value pairs for the user agent of each call, so that CloudTrail shows who made it. */
  readonly userAgent: readonly (readonly [string, string])[];
  /** Called before each request, including retries, which is sent once this resolves. */
  turn(action: string): Promise<void>;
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

/** How many attempts a call gets when it is throttled or fails transiently, with back-off in between. */
const maxAttempts = 5;

/**
 * The configuration shared by all service clients.
 *
 * @param id as the SDK calls the service: `Auto Scaling`
 */
export async function awsConfig(aws: AwsEnvironment, { userAgent, link, variables }: AwsHooks, id: string) {
  const { region, profile } = aws;
  return {
    region,
    maxAttempts,
    retryMode: "standard",
    ...(profile === undefined ? {} : { profile }),
    ...(await link()),
    ...(await endpointOf(aws, variables, id)),
    customUserAgent: userAgent.map(([name, value]): [string, string] => [name, value]),
  };
}

/** The part of a call's context that tells what it is, and what it is signed with. */
interface CallContext {
  readonly commandName?: string;
  readonly __smithy_context?: { readonly selectedHttpAuthScheme?: { readonly identity?: object } };
}

/** Profiles, containers, roles and the rest of the chain only supply their credentials when a call is made. */
function hideCredentials(context: CallContext, mask: Mask): void {
  const { secretAccessKey, sessionToken } = (context.__smithy_context?.selectedHttpAuthScheme?.identity ?? {}) as {
    secretAccessKey?: string;
    sessionToken?: string;
  };
  if (secretAccessKey !== undefined) mask.add(secretAccessKey, { of: "AWS credentials: the secret access key" });
  if (sessionToken !== undefined) mask.add(sessionToken, { of: "AWS credentials: the session token" });
}

/** The part of an SDK client that hooks attach to. */
interface Hookable {
  middlewareStack: {
    add(
      middleware: (next: (args: never) => Promise<unknown>, context: CallContext) => (args: never) => Promise<unknown>,
      options: { step: "deserialize"; priority: "high" | "low"; name: string },
    ): void;
  };
}

/**
 * Paces and counts a client's requests, and reports throttling and changes. It sits inside the SDK's retry loop, so
 * that it sees every attempt, and outside its deserializer, so that errors already have their names.
 */
export function hookInto(client: Hookable, hooks: AwsHooks, service: ChangedService): void {
  client.middlewareStack.add(
    (next, context) => async (args) => {
      const action = actionOf(context);
      hideCredentials(context, hooks.mask);
      const { input } = args as { input: object };
      const isDryRun = "DryRun" in input && input.DryRun === true;
      // A reader of the call counts must not mistake a dry run for a change.
      await hooks.turn(isDryRun ? `${action} (dry run)` : action);
      const sentMs = hooks.clock.now();
      const tell = (outcome: string, answered: unknown): void => {
        if (isLook(action) || isDryRun) return;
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
        const answer = await next(args);
        tell(done, (answer as { output?: unknown }).output);
        return answer;
      } catch (error) {
        const code = codeOf(error);
        if (isThrottled(error)) hooks.throttled(action, code);
        const wasAnswered =
          (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode !== undefined;
        tell(wasAnswered ? code : `no answer (${code})`, error);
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

/** The ids and names in a call's input. */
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

/**
 * The error to give the caller when a call has failed for good.
 *
 * @returns an ExpectedError for what the user can fix or wait for; otherwise the original error
 */
export function explain(error: unknown, action: string, aws: AwsEnvironment): unknown {
  const code = codeOf(error);
  const message = messageOf(error);
  const expected = (text: string): ExpectedError => new ExpectedError(text, undefined, { cause: error });
  if (error instanceof ProxyFailure) return expected(`AWS ${action}: ${message}; check HTTPS_PROXY and NO_PROXY`);
  if (code === "CredentialsProviderError" || /could not load credentials/i.test(message)) {
    const own = aws.profile === undefined ? "" : ` --profile ${quoted(aws.profile)}`;
    if (/sso/i.test(message) && /expired|invalid|refresh/i.test(message))
      return expected(`AWS credentials: the SSO login has expired; log in again: aws sso login${own}`);
    if (/multi-factor/i.test(message))
      return expected(
        `AWS credentials: the profile needs an MFA code (mfa_serial), which cannot be entered here; get a session first: eval "$(aws configure export-credentials${own} --format env)", and leave aws.profile out`,
      );
    const source = aws.profile === undefined ? "the default chain" : `profile ${aws.profile}`;
    return new BadSetting(
      `AWS credentials: none found in ${source}; log in (${message})`,
      "or set aws.profile or aws.credentials",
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
      `AWS ${action}: ${where} can't be reached (${code}); check aws.region, aws.endpoint and the network`,
    );
  }
  return error;
}
