/** The resource types of AWS actions, as the Service Authorization Reference names them. */
export type ResourceType =
  | "ALB"
  | "NLB"
  | "autoScalingGroup"
  | "bucket"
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
  | "role"
  | "rulegroup"
  | "security-group"
  | "subnet"
  | "volume"
  | "vpc"
  | "webacl";

/**
 * Which resources an action may be applied to.
 *
 * - `target`: what drills may hit, by the environment's tags
 * - `new`: what is made by the call, and marked as ours at once
 * - `ours`: what carries our ownership tags
 * - `named`: those that the drills or the environment name
 * - `any`: those of the account and region, as far as `aws.policy` doesn't narrow them
 */
export type Whose = "target" | "new" | "ours" | "named" | "any";

export type About = Readonly<Partial<Record<ResourceType, Whose>>>;

/**
 * The resources of every action that changes something, or that AWS can restrict. A call is allowed only if it is
 * allowed for each resource that it involves. An action that isn't listed is allowed on all resources, as AWS requires
 * where it can't restrict it.
 *
 * `test/runner/planning/iam-actions.test.ts` compares it with AWS's reference.
 */
export const actions: Readonly<Record<string, About>> = {
  "ec2:DescribeInstanceAttribute": { instance: "target" },
  "ec2:RebootInstances": { instance: "target" },
  "ec2:StartInstances": { instance: "target" },
  "ec2:StopInstances": { instance: "target" },
  "ec2:TerminateInstances": { instance: "target" },

  // Volumes and interfaces seldom have the tags of their instance, which is asked for beside them.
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

  // A command uses an AWS-owned document, and runs as root.
  "ssm:SendCommand": { document: "any", instance: "target" },

  "s3:GetBucketPolicy": { bucket: "any" },
  "s3:GetBucketPublicAccessBlock": { bucket: "any" },

  "arc-zonal-shift:CancelZonalShift": { ALB: "named", NLB: "named" },
  "arc-zonal-shift:GetManagedResource": { ALB: "any", NLB: "any" },
  "arc-zonal-shift:StartZonalShift": { ALB: "named", NLB: "named" },

  "wafv2:GetWebACL": { webacl: "any" },
  // It has to name all that its rules refer to.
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
