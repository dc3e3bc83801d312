import { actsOf, type Scenario } from "../../../scenarios/schema.ts";
import { managedOptIn, type TagPatterns } from "../../core/index.ts";
import { withCandidates, type Environment } from "../../environment/index.ts";
import { actionsFor, type Kinds } from "../../kinds/index.ts";

/** As in the AWS Service Authorization Reference. */
export type ResourceType =
  | "ALB"
  | "NLB"
  | "autoScalingGroup"
  | "bucket"
  | "cluster"
  | "db"
  | "document"
  | "experiment"
  | "experiment-template"
  | "instance"
  | "instance-profile"
  | "ipset"
  | "key"
  | "launch-template"
  | "managedruleset"
  | "network-acl"
  | "network-interface"
  | "policy"
  | "regexpatternset"
  | "replicationgroup"
  | "role"
  | "rulegroup"
  | "security-group"
  | "subnet"
  | "task"
  | "volume"
  | "vpc"
  | "webacl";

/**
 * Which resources an action may apply to. `target`: what drills may hit, by the environment's tags. `new`: created and
 * tagged by the call. `ours`: carries our ownership tags. `named`: named by the drills or the environment. `any`: all
 * in the account and region, unless `aws.policy` narrows them.
 */
export type Whose = "target" | "new" | "ours" | "named" | "any";

export type About = Readonly<Partial<Record<ResourceType, Whose>>>;

/**
 * The resources of every action that changes something, or that AWS can restrict. A call must be allowed for each
 * resource that it involves. Unlisted actions get all resources, as AWS requires.
 * `test/runner/planning/iam-actions.test.ts` compares this with AWS's reference.
 */
export const actions: Readonly<Record<string, About>> = {
  "ec2:DescribeInstanceAttribute": { instance: "target" },
  "ec2:RebootInstances": { instance: "target" },
  "ec2:StartInstances": { instance: "target" },
  "ec2:StopInstances": { instance: "target" },
  "ec2:TerminateInstances": { instance: "target" },

  // Volumes and interfaces seldom have their instance's tags, but the instance is checked too.
  "ec2:AttachVolume": { instance: "target", volume: "any" },
  "ec2:DetachVolume": { instance: "target", volume: "any" },
  "ec2:ModifyInstanceAttribute": { instance: "target", volume: "any" },
  "ec2:ModifyNetworkInterfaceAttribute": {
    instance: "target",
    "network-interface": "any",
    "security-group": "any",
    subnet: "any",
  },

  "ec2:CreateTags": { instance: "target", volume: "any" },
  "ec2:DeleteTags": { instance: "target", volume: "any" },

  "ec2:CreateNetworkAcl": { "network-acl": "new", vpc: "any" },
  "ec2:CreateNetworkAclEntry": { "network-acl": "ours" },
  "ec2:DeleteNetworkAcl": { "network-acl": "ours" },
  // The undo gives a subnet its own ACL back.
  "ec2:ReplaceNetworkAclAssociation": { "network-acl": "any", subnet: "any" },

  "ec2:CreateSecurityGroup": { "security-group": "new", vpc: "any" },
  "ec2:DeleteSecurityGroup": { "security-group": "ours" },
  "ec2:RevokeSecurityGroupEgress": { "security-group": "ours" },

  "ec2:CreateLaunchTemplate": { "launch-template": "new" },
  "ec2:DeleteLaunchTemplate": { "launch-template": "ours" },

  "autoscaling:CreateOrUpdateTags": { autoScalingGroup: "target" },
  "autoscaling:DeleteTags": { autoScalingGroup: "target" },
  "autoscaling:ResumeProcesses": { autoScalingGroup: "target" },
  "autoscaling:SuspendProcesses": { autoScalingGroup: "target" },
  "autoscaling:TerminateInstanceInAutoScalingGroup": { autoScalingGroup: "target" },
  "autoscaling:UpdateAutoScalingGroup": { autoScalingGroup: "target" },

  "fis:GetExperiment": { experiment: "any" },
  "fis:GetExperimentTemplate": { "experiment-template": "named" },
  "fis:ListExperimentResolvedTargets": { experiment: "any" },
  "fis:StartExperiment": { experiment: "new", "experiment-template": "named" },
  "fis:StopExperiment": { experiment: "ours" },
  // For the tags that an experiment is started with. Unlike EC2, FIS has no condition that limits this to creation.
  "fis:TagResource": { experiment: "new" },

  // The reader that is promoted seldom has its cluster's tags.
  "rds:FailoverDBCluster": { cluster: "target", db: "any" },
  "rds:RebootDBInstance": { db: "target" },
  "elasticache:TestFailover": { replicationgroup: "target" },
  "ecs:StopTask": { task: "target" },

  // A command uses an AWS-owned document, and runs as root.
  "ssm:SendCommand": { document: "any", instance: "target" },

  "s3:GetBucketPolicy": { bucket: "any" },
  "s3:GetBucketPublicAccessBlock": { bucket: "any" },

  "arc-zonal-shift:CancelZonalShift": { ALB: "named", NLB: "named" },
  "arc-zonal-shift:GetManagedResource": { ALB: "any", NLB: "any" },
  "arc-zonal-shift:StartZonalShift": { ALB: "named", NLB: "named" },

  "wafv2:GetWebACL": { webacl: "any" },
  // It needs permission for everything that its rules refer to.
  "wafv2:UpdateWebACL": {
    webacl: "named",
    ipset: "any",
    managedruleset: "any",
    regexpatternset: "any",
    rulegroup: "any",
  },

  "iam:GetInstanceProfile": { "instance-profile": "any" },
  "iam:GetPolicy": { policy: "any" },
  "iam:GetRolePolicy": { role: "any" },
  "iam:ListAttachedRolePolicies": { role: "any" },
  "iam:ListRolePolicies": { role: "any" },
  "iam:PassRole": { role: "named" },
  "kms:CreateGrant": { key: "any" },
  "kms:Decrypt": { key: "any" },
  "kms:DescribeKey": { key: "any" },
};

/** The actions that write or delete tags: only our own keys. */
export const taggingActions: readonly string[] = [
  "autoscaling:CreateOrUpdateTags",
  "autoscaling:DeleteTags",
  "ec2:CreateTags",
  "ec2:DeleteTags",
  "fis:TagResource",
];

/** By region prefix; all others are in `aws`. */
const partitions = {
  "cn-": "aws-cn",
  "us-gov-": "aws-us-gov",
  "us-iso-": "aws-iso",
  "us-isob-": "aws-iso-b",
  "eu-isoe-": "aws-iso-e",
  "us-isof-": "aws-iso-f",
  "eusc-": "aws-eusc",
} as const;

export function partitionOf(region: string): string {
  return Object.entries(partitions).find(([start]) => region.startsWith(start))?.[1] ?? "aws";
}

/** `ec2.amazonaws.com`; China has another suffix. */
export function serviceName(service: string, region: string): string {
  return `${service}.amazonaws.com${partitionOf(region) === "aws-cn" ? ".cn" : ""}`;
}

/** The value of `kms:ViaService`, which has this suffix in every partition. */
export function viaEc2(region: string): string {
  return `ec2.${region}.amazonaws.com`;
}

const managedArns: Partial<Record<ResourceType, readonly [service: string, resources: string]>> = {
  cluster: ["rds", "cluster:*"],
  db: ["rds", "db:*"],
  replicationgroup: ["elasticache", "replicationgroup:*"],
  task: ["ecs", "task/*"],
};

/** Whether an action changes a database, a cache or a task. */
export function changesManaged(action: string): boolean {
  return Object.keys(actions[action] ?? {}).some((type) => type in managedArns);
}

const ofFirewalls: readonly ResourceType[] = ["ipset", "managedruleset", "regexpatternset", "rulegroup", "webacl"];

export function arnsOf(
  type: ResourceType,
  { region, accountId }: Pick<NonNullable<Environment["aws"]>, "region" | "accountId">,
): string {
  const partition = partitionOf(region);
  if (type === "role" || type === "instance-profile") return `arn:${partition}:iam::${accountId}:${type}/*`;
  // AWS-owned ones have no account.
  if (type === "policy") return `arn:${partition}:iam::*:policy/*`;
  const managed = managedArns[type];
  if (managed) return `arn:${partition}:${managed[0]}:${region}:${accountId}:${managed[1]}`;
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

/** The ARNs of a type, narrowed to the VPCs and keys of `aws.policy`. */
export function narrowedArns(type: ResourceType, aws: NonNullable<Environment["aws"]>): string[] {
  const all = arnsOf(type, aws);
  const { vpcs, kmsKeys } = aws.policy ?? {};
  if (type === "vpc" && vpcs) return vpcs.map((id) => all.slice(0, -1) + id);
  return type === "key" && kmsKeys ? kmsKeys : [all];
}

/** The ARNs that the drills or the environment name. If a drill names none, all of that type, except for roles. */
export function namedArns(
  type: ResourceType,
  scenarios: readonly Scenario[],
  kinds: Kinds,
  aws: NonNullable<Environment["aws"]>,
): string[] {
  const all = arnsOf(type, aws);
  const below = (path: string): string => all.slice(0, -1) + path;
  if (type === "role") return (aws.passRoles ?? []).map(below);
  const byAct = scenarios.flatMap(actsOf).flatMap((act) => {
    const named = kinds.faults[act.kind]?.aws?.namedResources;
    return named?.types.some((one) => one === type) ? [named.names(act)] : [];
  });
  const names = byAct.flat();
  if (byAct.length === 0 || !names.every((name) => typeof name === "string")) return [all];
  // The name of a web ACL or a load balancer is followed by an id that AWS assigns.
  return [
    ...new Set(
      names.map((name) =>
        name.startsWith("arn:") ? name : below(type === "experiment-template" ? name : `${name}/*`),
      ),
    ),
  ];
}

/** Allowed values by condition key, such as `aws:ResourceTag/role`. Every key has to match one of its values. */
export type TagCondition = Readonly<Record<string, string | readonly string[]>>;

/**
 * The tags of what an action may hit: `optIn.tags` and those of the selected roles. Any one pattern is enough; without
 * such tags, the only pattern is empty.
 */
export function targetPatterns(
  action: string,
  scenarios: readonly Scenario[],
  kinds: Kinds,
  { optIn, roles, roleLookups }: Pick<Environment, "optIn" | "roles" | "roleLookups">,
): TagPatterns[] {
  if (changesManaged(action)) return [managedOptIn({ optIn })];
  const faults = scenarios.flatMap(actsOf).filter((spec) => actionsFor(kinds.faults[spec.kind], spec).includes(action));
  const selects = faults.map(({ select }) => withCandidates(select, { roleLookups }));
  const alternatives = selects.map((select): TagPatterns => ({
    ...(select?.role === undefined ? {} : roles[select.role]),
    ...optIn?.tags,
  }));
  const unique = [...new Map(alternatives.map((one) => [JSON.stringify(one), one])).values()];
  // Leave out what another one already allows.
  const widest = unique.filter(
    (one) =>
      !unique.some((other) => other !== one && Object.entries(other).every(([key, value]) => one[key] === value)),
  );
  return widest.length === 0 ? [optIn?.tags ?? {}] : widest;
}

export function targetTags(...about: Parameters<typeof targetPatterns>): TagCondition[] {
  return inOne(targetPatterns(...about).map(conditionOn));
}

export function conditionOn(tags: TagPatterns): TagPatterns {
  // In IAM, a dollar sign begins a variable.
  return Object.fromEntries(
    Object.entries(tags).map(([key, pattern]) => [`aws:ResourceTag/${key}`, pattern.replaceAll("$", "${$}")]),
  );
}

/** Merges conditions that differ in only one tag's value. */
function inOne(conditions: readonly TagPatterns[]): TagCondition[] {
  const [first = {}] = conditions;
  const keys = Object.keys(first);
  const differing = keys.filter((key) => conditions.some((one) => one[key] !== first[key]));
  const alike = conditions.every((one) => Object.keys(one).length === keys.length && keys.every((key) => key in one));
  if (conditions.length < 2 || !alike || differing.length !== 1) return [...conditions];
  return [{ ...first, [differing[0]!]: conditions.map((one) => one[differing[0]!]!) }];
}
