/** What a forecast needs to list and read. If some of it is denied, the rest is still reported. */
export const forecastRights = {
  /** Resources that are listed. */
  kubernetes: [
    "nodes",
    "pods",
    "services",
    "persistentvolumes",
    "persistentvolumeclaims",
    "endpointslices",
    "deployments",
    "statefulsets",
    "daemonsets",
    "replicasets",
    "poddisruptionbudgets",
  ],
  iam: [
    "ec2:DescribeInstances",
    "ec2:DescribeLaunchTemplates",
    "ec2:DescribeSubnets",
    "autoscaling:DescribeAutoScalingGroups",
    "elasticloadbalancing:DescribeTargetGroups",
    "elasticloadbalancing:DescribeTargetHealth",
    "elasticloadbalancing:DescribeLoadBalancers",
    "elasticloadbalancing:DescribeTargetGroupAttributes",
    "elasticloadbalancing:DescribeLoadBalancerAttributes",
  ],
} as const;
