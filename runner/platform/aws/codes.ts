import { ExpectedError, messageOf } from "../../core/index.ts";

/** Whether an action is read-only. */
export function isLook(action: string): boolean {
  return /^(Describe|Get|List|Lookup|Simulate)/.test(action);
}

/** The service's code of an error, such as `UnauthorizedOperation`, or Node's, such as `ECONNREFUSED`. */
export function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return "";
  const { code } = error as { code?: unknown };
  if (error.name !== "Error" && error.name !== "AggregateError") return error.name;
  return typeof code === "string" ? code : error.name;
}

export const denied = new Set(["UnauthorizedOperation", "AccessDenied", "AccessDeniedException"]);

/** Whether it was refused for lack of a permission: retrying won't help. */
export function isDenied(error: unknown): boolean {
  return denied.has(codeOf(error)) || (error instanceof ExpectedError && denied.has(codeOf(error.cause)));
}

const throttling = new Set([
  "BandwidthLimitExceeded",
  "EC2ThrottledException",
  "RequestLimitExceeded",
  "RequestThrottled",
  "RequestThrottledException",
  "SlowDown",
  "ThrottledException",
  "Throttling",
  "ThrottlingException",
  "TooManyRequestsException",
]);

/** Whether it was refused because this account makes too many calls. */
export function isThrottled(error: unknown): boolean {
  return throttling.has(codeOf(error)) || (error instanceof ExpectedError && throttling.has(codeOf(error.cause)));
}

/**
 * The permission that a service says is missing; for `iam:PassRole` with the role: `iam:PassRole on arn:aws:iam::…`.
 * Undefined if it names none.
 */
export function missingRight(error: unknown): string | undefined {
  const [, right, resource] =
    /not authorized to perform: ([\w-]+:\w+)(?: on resource: "?([^\s"]+))?/.exec(messageOf(error)) ?? [];
  return right === "iam:PassRole" && resource !== undefined ? `${right} on ${resource}` : right;
}

/** Whatever answers at a service's address is not that service. */
export class NotServed extends ExpectedError {
  override readonly name = "NotServed";
}

/** Whether an AWS emulator lacks this service or call. */
export function isNotServed(error: unknown): boolean {
  return /UnknownOperation|InvalidAction|NotImplemented|NoSuchVersion|NotServed/.test(codeOf(error));
}

/** The service carries out dry runs for real, so it must not be sent any more of them. */
export class DryRunIgnored extends ExpectedError {
  override readonly name = "DryRunIgnored";
}
