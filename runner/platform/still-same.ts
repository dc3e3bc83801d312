// Whether the platform is still the one that the environment file names, while a fault may have taken its API away.
import { withDeadline, type Clock } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { EtcdFailure, etcdRefusals, type EtcdFleet } from "./etcd/index.ts";

export type IdentifiedPart = "aws" | "kubernetes" | "etcd";

/** The part of a world that is asked. */
interface Clients {
  readonly environment: Environment;
  readonly kubernetes: () => Promise<{ clusterUid(options: { signal: AbortSignal }): Promise<string> }>;
  readonly sts: () => Promise<{ accountId(signal: AbortSignal): Promise<string> }>;
  readonly etcd: () => Promise<Pick<EtcdFleet, "statuses">>;
}

/** A fault stays in force while firedrill waits for the answer. */
const answersWithinMs = 2_000;

/** Why the answer is another platform's. Undefined if the answer proves nothing. */
type Question = (signal: AbortSignal) => Promise<string[] | undefined>;

/** Why this is not the AWS account that the environment file names; empty when it is, or it names none. */
export function accountRefusals({ aws }: Pick<Environment, "aws">, accountId: string | undefined): string[] {
  if (!aws || accountId === aws.accountId) return [];
  return [
    `the credentials belong to AWS account ${accountId || "(unknown)"}, but the environment file names ${aws.accountId}; log in to that one, or name another environment file`,
  ];
}

/** Why this is not the Kubernetes cluster that the environment file names; empty when it is, or it names none. */
export function kubernetesRefusals(
  { kubernetes }: Environment,
  { clusterUid }: { readonly clusterUid?: string | undefined },
): string[] {
  const named = kubernetes?.clusterUid ?? kubernetes?.namespaceUid;
  if (named === undefined || clusterUid === named) return [];
  if (kubernetes?.namespaceUid !== undefined)
    return [
      `in context ${kubernetes.context}, namespace ${kubernetes.namespaces![0]} ${clusterUid ? `has uid ${clusterUid}` : "doesn't exist"}, but the environment file names ${named}; check kubernetes.kubeconfig and kubernetes.context, or change kubernetes.namespaceUid if the namespace was recreated`,
    ];
  return [
    `context ${kubernetes?.context} leads to Kubernetes cluster ${clusterUid || "(unknown)"}, but the environment file names ${named}; check kubernetes.kubeconfig and kubernetes.context`,
  ];
}

function ifAnswered(clock: Clock, ask: Question): ReturnType<Question> {
  return withDeadline(clock, answersWithinMs, "the platform's identity", ask).catch(() => undefined);
}

/** Why this client is on another cluster. Empty if it isn't, and undefined if that can't be found out now. */
export function askCluster(
  environment: Environment,
  clock: Clock,
  client: Clients["kubernetes"],
): ReturnType<Question> {
  return ifAnswered(clock, async (signal) => {
    const { clusterUid: cluster, namespaceUid } = environment.kubernetes ?? {};
    if ((cluster ?? namespaceUid) === undefined) return undefined;
    const clusterUid = await (await client()).clusterUid({ signal });
    // The fault may have deleted the namespace.
    return clusterUid === "" ? undefined : kubernetesRefusals(environment, { clusterUid });
  });
}

/** As {@link askCluster}, for the AWS account. */
export function askAccount(environment: Environment, clock: Clock, client: Clients["sts"]): ReturnType<Question> {
  return ifAnswered(clock, async (signal) => {
    const accountId = environment.aws && (await (await client()).accountId(signal));
    return accountId ? accountRefusals(environment, accountId) : undefined;
  });
}

/** The client never sends anything else to a member of another cluster, so only a complete replacement counts. */
function askEtcd({ environment, etcd }: Clients, clock: Clock): ReturnType<Question> {
  return ifAnswered(clock, async () => {
    const answers = await (await etcd()).statuses(answersWithinMs / 2, answersWithinMs / 2);
    const others = answers.flatMap((answer) => (answer instanceof EtcdFailure ? (answer.clusterId ?? []) : []));
    if (others.length < answers.length) return undefined;
    return [...new Set(others)].flatMap((etcdClusterId) => etcdRefusals(environment, { etcdClusterId }));
  });
}

/** Why these parts are proven to be another platform's. A part that doesn't answer within two seconds is left out. */
export async function provenOther(world: Clients, clock: Clock, parts: readonly IdentifiedPart[]): Promise<string[]> {
  const { environment } = world;
  const questions = {
    aws: () => askAccount(environment, clock, world.sts),
    kubernetes: () => askCluster(environment, clock, world.kubernetes),
    etcd: () => askEtcd(world, clock),
  };
  const answers = await Promise.all(parts.filter((part) => environment[part]).map((part) => questions[part]()));
  return answers.flatMap((refusals) => refusals ?? []);
}
