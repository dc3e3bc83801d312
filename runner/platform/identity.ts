import type { Inventory } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { isCluster } from "./etcd/data.ts";
import type { World } from "./world.ts";

/** The platform's identity, according to its APIs. Undefined: the environment file doesn't call for it. */
export interface Identity {
  readonly accountId: string | undefined;
  /** The regions that EC2 and Auto Scaling report: more than one means they aren't the same platform. */
  readonly regions?: readonly string[] | undefined;
  /** The accounts that the Auto Scaling Groups belong to. */
  readonly groupAccounts?: readonly string[] | undefined;
  readonly etcdClusterId: string | undefined;
  /** The uid of namespace kube-system. */
  readonly clusterUid?: string | undefined;
}

export type AwsIdentity = Pick<Identity, "accountId" | "regions" | "groupAccounts">;

/**
 * Asks AWS whose credentials these are, and which region is answering: a custom endpoint, in the environment file or
 * the SDK's settings, may lead to a different region than the one named.
 */
export async function askAws(world: World, signal?: AbortSignal): Promise<AwsIdentity> {
  const [sts, ec2] = await Promise.all([world.sts(), world.ec2()]);
  const [accountId, regions] = await Promise.all([sts.accountId(signal), ec2.regions(signal)]);
  return { accountId, regions, groupAccounts: [] };
}

/** Adds what the groups' ARNs say: Auto Scaling may use a different endpoint than EC2. */
export function withGroups(
  { accountId, regions = [] }: AwsIdentity,
  { groups }: Pick<Inventory, "groups">,
): AwsIdentity {
  // arn:aws:autoscaling:<region>:<account>:…
  const arns = groups.flatMap(({ arn }) => (arn === undefined ? [] : [arn.split(":")]));
  const different = (values: readonly (string | undefined)[]): string[] => [
    ...new Set(values.map((value) => value ?? "")),
  ];
  return {
    accountId,
    regions: different([...regions, ...arns.map((parts) => parts[3])]),
    groupAccounts: different(arns.map((parts) => parts[4])),
  };
}

/**
 * Why these are not the account and the region that the environment file names; empty when they are, or it names none.
 */
export function awsRefusals({ aws }: Environment, { accountId, regions = [], groupAccounts }: AwsIdentity): string[] {
  if (!aws) return [];
  const strangers = (groupAccounts ?? [""]).filter((account) => account !== aws.accountId);
  const elsewhere = regions.filter((region) => region !== aws.region);
  return [
    ...(accountId === aws.accountId
      ? []
      : [
          `the credentials belong to AWS account ${accountId || "(unknown)"}, the environment file names ${aws.accountId}; log in to that one, or name another environment file`,
        ]),
    ...(strangers.length === 0
      ? []
      : [
          `Auto Scaling answers for AWS account ${strangers.map(shown).join(", ")}, the environment file names ${aws.accountId}; check aws.endpoint and aws.profile`,
        ]),
    ...(regions.length > 0 && elsewhere.length === 0
      ? []
      : [
          `AWS answers from region ${elsewhere.map(shown).join(", ") || "(unknown)"}, the environment file names ${aws.region}; check aws.region and aws.endpoint`,
        ]),
  ];
}

/** Why this is not the etcd cluster that the environment file names; empty when it is, or it names none. */
export function etcdRefusals({ etcd }: Environment, { etcdClusterId }: Pick<Identity, "etcdClusterId">): string[] {
  if (!etcd || isCluster(etcd.clusterId, etcdClusterId)) return [];
  return [
    `the endpoints are those of etcd cluster ${shown(etcdClusterId ?? "")}, the environment file names ${etcd.clusterId}; check etcd.endpoints`,
  ];
}

/** Why this is not the Kubernetes cluster that the environment file names; empty when it is, or it names none. */
export function kubernetesRefusals(
  { kubernetes }: Environment,
  { clusterUid }: Pick<Identity, "clusterUid">,
): string[] {
  const named = kubernetes?.clusterUid;
  if (named === undefined || clusterUid === named) return [];
  return [
    `context ${kubernetes?.context} leads to Kubernetes cluster ${shown(clusterUid ?? "")}, the environment file names ${named}; check kubernetes.kubeconfig and kubernetes.context`,
  ];
}

/**
 * Why this isn't the platform that the environment file names. An etcd with no answering member has no identity, and
 * just counts as unhealthy.
 */
export function otherPlatform(environment: Environment, identity: Identity): string[] {
  return [
    ...awsRefusals(environment, identity),
    ...(identity.etcdClusterId ? etcdRefusals(environment, identity) : []),
    ...kubernetesRefusals(environment, identity),
  ];
}

function shown(value: string): string {
  return value || "(unknown)";
}
