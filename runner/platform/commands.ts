// The only place that writes kubectl, aws and etcdctl commands. Each names the platform that firedrill works on, as the
// shell that it is pasted into may point at another. A message includes them with `commandLines`.
import { delimiter } from "node:path";
import { commandLines, shellCommand, type Word } from "../core/index.ts";
import { inCluster, type Environment } from "../environment/index.ts";

type Aws = Pick<NonNullable<Environment["aws"]>, "profile" | "endpoint">;

/** Kept beside the environment, since the environment's own values go into plan hashes and approvals. */
const resolved = new WeakMap<Aws, Aws>();

/** Records the profile and endpoint that variables or AWS's own files gave to this `aws` section. */
export function recordAwsAccess(aws: Aws, used: Aws): void {
  resolved.set(aws, used);
}

function accessOf(aws: Aws | undefined): Aws {
  return (aws && resolved.get(aws)) ?? aws ?? {};
}

/** `aws`, with the region, and with the profile and endpoint in use. */
export function awsCommand({ aws }: Pick<Environment, "aws">, ...words: readonly Word[]): string {
  const { profile, endpoint } = accessOf(aws);
  const access = [flag("--region", aws?.region), flag("--profile", profile), flag("--endpoint-url", endpoint)];
  return shellCommand("aws", ...words, ...access.flat());
}

/** `kubectl`, with the environment's kubeconfig and context. */
export function kubectl({ kubernetes }: Pick<Environment, "kubernetes">, ...words: readonly string[]): string {
  const { kubeconfig, context } = kubernetes ?? {};
  const named = [...flag("--context", context), ...words];
  // A person has no access to the pod's service account, and needs a context of that name in their own kubeconfig.
  if (kubeconfig === undefined || kubeconfig === inCluster) return shellCommand("kubectl", ...named);
  // The option takes one file, the variable several.
  return kubeconfig.includes(delimiter)
    ? `KUBECONFIG=${shellCommand(kubeconfig, "kubectl", ...named)}`
    : shellCommand("kubectl", "--kubeconfig", kubeconfig, ...named);
}

/**
 * `kubectl` for an administrator, who can't use the login that lacks a right: it names the context, but not the
 * kubeconfig. If theirs has no such context, it fails.
 */
export function kubectlAsAdministrator(
  { kubernetes }: Pick<Environment, "kubernetes">,
  ...words: readonly string[]
): string {
  return shellCommand("kubectl", ...flag("--context", kubernetes?.context), ...words);
}

/** Deletes pods, so that their controllers replace them: one command for each namespace. */
export function deletePodsByHand(
  environment: Environment,
  pods: readonly { readonly namespace: string; readonly name: string }[],
): string[] {
  return [...Map.groupBy(pods, ({ namespace }) => namespace)].map(([namespace, own]) =>
    kubectl(environment, "-n", namespace, "delete", "pod", ...own.map(({ name }) => name)),
  );
}

/** `etcdctl`, with the environment's endpoints and certificates; it prompts for the password. */
export function etcdctl({ etcd }: Pick<Environment, "etcd">, ...words: readonly string[]): string {
  const { endpoints = [], tls = {}, username } = etcd ?? {};
  const login = [flag("--cacert", tls.ca), flag("--cert", tls.cert), flag("--key", tls.key), flag("--user", username)];
  return shellCommand("etcdctl", "--endpoints", endpoints.join(","), ...login.flat(), ...words);
}

/**
 * The end of the message of a failed undo; empty without commands. Keys and roles have no profile that a command could
 * name, so then the text names the account.
 */
export function byHandText({ aws }: Pick<Environment, "aws">, commands: readonly string[], isInWords = false): string {
  if (commands.length === 0) return "";
  if (isInWords) return `; by hand: ${commands.join("; ")}`;
  const { profile, endpoint } = accessOf(aws);
  const isUnnamed = aws && (profile ?? endpoint) === undefined && commands.some((one) => one.startsWith("aws "));
  return `; ${isUnnamed ? `with credentials for AWS account ${aws.accountId}, ` : ""}by hand:${commandLines(...commands)}`;
}

function flag(name: string, value: string | undefined): string[] {
  return value === undefined ? [] : [name, value];
}
