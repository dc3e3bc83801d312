import { actsOf } from "../../../scenarios/acts.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import type { Environment } from "../../environment/index.ts";
import type { ResourceType } from "./actions.ts";

/** By how the name of a region begins; all others are in `aws`. */
const partitions = {
  "cn-": "aws-cn",
  "us-gov-": "aws-us-gov",
  "us-iso-": "aws-iso",
  "us-isob-": "aws-iso-b",
  "eu-isoe-": "aws-iso-e",
  "us-isof-": "aws-iso-f",
  "eusc-": "aws-eusc",
} as const;

/** The partition of a region, which every ARN names. */
export function partitionOf(region: string): string {
  return Object.entries(partitions).find(([start]) => region.startsWith(start))?.[1] ?? "aws";
}

/** As policies name a service: `ec2.amazonaws.com`, in China with another ending. */
export function serviceName(service: string, region: string): string {
  return `${service}.amazonaws.com${partitionOf(region) === "aws-cn" ? ".cn" : ""}`;
}

/** The value of `kms:ViaService`, which has this suffix in every partition. */
export function viaEc2(region: string): string {
  return `ec2.${region}.amazonaws.com`;
}

const ofFirewalls: readonly ResourceType[] = ["ipset", "managedruleset", "regexpatternset", "rulegroup", "webacl"];

/** The ARNs of all things of a type in this account and region. */
export function arnsOf(
  type: ResourceType,
  { region, accountId }: Pick<NonNullable<Environment["aws"]>, "region" | "accountId">,
): string {
  const partition = partitionOf(region);
  if (type === "role" || type === "instance-profile") return `arn:${partition}:iam::${accountId}:${type}/*`;
  // AWS-owned ones have no account.
  if (type === "policy") return `arn:${partition}:iam::*:policy/*`;
  if (type === "bucket") return `arn:${partition}:s3:::*`;
  if (type === "document") return `arn:${partition}:ssm:${region}::document/AWS-RunShellScript`;
  if (type === "autoScalingGroup")
    return `arn:${partition}:autoscaling:${region}:${accountId}:autoScalingGroup:*:autoScalingGroupName/*`;
  if (type === "experiment" || type === "experiment-template")
    return `arn:${partition}:fis:${region}:${accountId}:${type}/*`;
  if (type === "ALB" || type === "NLB")
    return `arn:${partition}:elasticloadbalancing:${region}:${accountId}:loadbalancer/${type === "ALB" ? "app" : "net"}/*`;
  if (ofFirewalls.includes(type)) return `arn:${partition}:wafv2:${region}:${accountId}:regional/${type}/*`;
  // Volumes may be encrypted with a key of another account, whose own policy has to allow it as well.
  if (type === "key") return `arn:${partition}:kms:${region}:*:key/*`;
  return `arn:${partition}:ec2:${region}:${accountId}:${type}/*`;
}

/** The same, narrowed to the VPCs and keys of `aws.policy`. */
export function narrowedArns(type: ResourceType, aws: NonNullable<Environment["aws"]>): string[] {
  const all = arnsOf(type, aws);
  const { vpcs, kmsKeys } = aws.policy ?? {};
  if (type === "vpc" && vpcs) return vpcs.map((id) => all.slice(0, -1) + id);
  return type === "key" && kmsKeys ? kmsKeys : [all];
}

/**
 * The ARNs of those that the drills or the environment name; of all, where a drill names none. Of roles there are only
 * those that are named.
 */
export function namedArns(
  type: ResourceType,
  scenarios: readonly Scenario[],
  aws: NonNullable<Environment["aws"]>,
): string[] {
  const all = arnsOf(type, aws);
  const below = (path: string): string => all.slice(0, -1) + path;
  if (type === "role") return (aws.passRoles ?? []).map(below);
  const [kind, key] =
    type === "experiment-template"
      ? ["fis-experiment", "template"]
      : type === "webacl"
        ? ["edge-rule", "acl"]
        : ["zonal-shift"];
  const acts = scenarios.flatMap(actsOf).filter((act) => act.kind === kind);
  const names = acts.flatMap((act): unknown =>
    key === undefined ? act.select?.names : (act as Record<string, unknown>)[key],
  );
  if (names.length === 0 || !names.every((name) => typeof name === "string")) return [all];
  // The name of a web ACL or a load balancer is followed by an id that AWS assigns.
  return [
    ...new Set(
      names.map((name) =>
        name.startsWith("arn:") ? name : below(type === "experiment-template" ? name : `${name}/*`),
      ),
    ),
  ];
}
