/** AWS services, actions, error codes and rules: everything that doesn't need the SDK. */
import { ExpectedError, ignoreError, messageOf } from "../../core/index.ts";
import type { ChangedService } from "../changes.ts";

/**
 * The services that firedrill calls: their names in host names and signatures, and in AWS variables and config files.
 */
export const serviceIds = {
  ec2: "EC2",
  autoscaling: "Auto Scaling",
  elasticloadbalancing: "Elastic Load Balancing v2",
  wafv2: "WAFV2",
  cloudtrail: "CloudTrail",
  monitoring: "CloudWatch",
  iam: "IAM",
  ssm: "SSM",
  fis: "fis",
  rds: "RDS",
  elasticache: "ElastiCache",
  ecs: "ECS",
  eks: "EKS",
  s3: "S3",
  "arc-zonal-shift": "ARC Zonal Shift",
  sts: "STS",
} as const satisfies Record<AwsService, string>;
export type AwsService = Exclude<ChangedService, "kubernetes">;

export function isLook(action: string): boolean {
  return /^(Describe|Get|List|Lookup|Simulate)/.test(action);
}

/** The dry runs that set what is already set: even if carried out, they change nothing. */
export const changesNothing: readonly string[] = [
  "DeleteTags",
  "ModifyInstanceAttribute",
  "ModifyNetworkInterfaceAttribute",
  "ReplaceNetworkAclAssociation",
  "RevokeSecurityGroupEgress",
  "StartInstances",
];
/**
 * The order of dry runs, from 0: the more damage a call would do if carried out, the later it comes, after the earlier
 * ones have proved to be real dry runs.
 */
export function turnOf(action: string): number {
  if (isLook(action)) return 0;
  if (changesNothing.includes(action)) return 1;
  // A created resource can be deleted again; nothing else can be reverted, or not quickly.
  return action.startsWith("Create") ? 2 : 3;
}

/** The service's code of an error, such as `UnauthorizedOperation`, or Node's, such as `ECONNREFUSED`. */
export function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return "";
  const { code } = error as { code?: unknown };
  if (error.name !== "Error" && error.name !== "AggregateError") return error.name;
  return typeof code === "string" ? code : error.name;
}

export const denied = new Set(["UnauthorizedOperation", "AccessDenied", "AccessDeniedException"]);

export function isDenied(error: unknown): boolean {
  return denied.has(codeOf(error)) || (error instanceof ExpectedError && denied.has(codeOf(error.cause)));
}

/** Resolves to undefined if IAM denies the call. */
export function unlessDenied<T>(call: Promise<T>): Promise<T | undefined> {
  return ignoreError(isDenied, call);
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

export function isThrottled(error: unknown): boolean {
  return throttling.has(codeOf(error)) || (error instanceof ExpectedError && throttling.has(codeOf(error.cause)));
}

/**
 * The permission that a service says is missing; for `iam:PassRole` with the role: `iam:PassRole on arn:aws:iam::…`.
 * Undefined if it names none.
 */
export function missingRight(error: unknown): { readonly lacks: string; readonly role?: string } | undefined {
  const [, right, resource] =
    /not authorized to perform: ([\w-]+:\w+)(?: on resource: "?([^\s"]+))?/.exec(messageOf(error)) ?? [];
  if (right === undefined) return undefined;
  return { lacks: right, ...(right === "iam:PassRole" && resource !== undefined && { role: resource }) };
}

/** Whatever answers at a service's address is not that service. */
export class NotServed extends ExpectedError {
  override readonly name = "NotServed";
}

/** Whether an AWS emulator lacks this service or call. */
export function isNotServed(error: unknown): boolean {
  const codes = [error, error instanceof ExpectedError && error.cause].filter(Boolean).map(codeOf);
  return codes.some((code) => /UnknownOperation|InvalidAction|NotImplemented|NoSuchVersion|NotServed/.test(code));
}

/** The service carries out dry runs for real, so it must not be sent any more of them. */
export class DryRunIgnored extends ExpectedError {
  override readonly name = "DryRunIgnored";
}

/**
 * The fields that a web ACL reports but an update doesn't accept. Everything else must be sent back or it is lost,
 * including fields newer than this code.
 */
export const readOnlyInWebAcl: readonly string[] = [
  "ARN",
  "Capacity",
  "LabelNamespace",
  "ManagedByFirewallManager",
  "PostProcessFirewallManagerRuleGroups",
  "PreProcessFirewallManagerRuleGroups",
  "RetrofittedByFirewallManager",
];

export interface AclRule {
  readonly number: number;
  readonly egress: boolean;
  readonly action: "allow" | "deny";
  readonly cidr: string;
  /** The traffic it applies to, in EC2's terms; all if omitted. */
  readonly only?: {
    readonly Protocol?: string;
    readonly PortRange?: { From?: number; To?: number };
    readonly IcmpTypeCode?: { Type?: number; Code?: number };
  };
}

export const allProtocols = "-1";

export function isIpv6(cidr: string): boolean {
  return cidr.includes(":");
}

/** A rule as one line, in canonical form. */
export const ruleText = (rule: AclRule): string => ruleEntry(rule).join(" ");

/** The direction and number that identify a rule, such as `in 100`, and what the rule does. */
export function ruleEntry({ number, egress, action, cidr, only = {} }: AclRule): [key: string, effect: string] {
  const { Protocol = allProtocols, PortRange } = only;
  const ports = PortRange ? ` ports ${PortRange.From}-${PortRange.To}` : "";
  return [`${egress ? "out" : "in"} ${number}`, `${action} ${cidr} protocol ${Protocol}${ports}`];
}

/** For a target group that doesn't report its `noticedMs`: AWS's default of two checks, 30 seconds apart. */
export const usuallyNoticedMs = 65_000;

/** A group needs all of these to replace an unhealthy member, so suspending any of them protects its machines. */
export const replacingProcesses: readonly string[] = ["HealthCheck", "ReplaceUnhealthy", "Terminate"];
