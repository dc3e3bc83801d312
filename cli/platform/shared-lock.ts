import type { Environment } from "../../runner/environment/index.ts";
import { hasLocalLock } from "../../runner/recovery/index.ts";
import { ciJob } from "../who-runs.ts";
import { warn } from "../terminal/output.ts";

/** The line that gives an environment file a shared lock, with what its platform has. */
export function sharedLockLine({
  kubernetes,
  aws,
  reach,
}: {
  readonly kubernetes?: Pick<NonNullable<Environment["kubernetes"]>, "namespaces" | "namespaceUid"> | undefined;
  readonly aws?: unknown;
  readonly reach?: { readonly ssh?: unknown } | undefined;
} = {}): string {
  const namespace = kubernetes?.namespaceUid === undefined ? "firedrill" : kubernetes.namespaces?.[0];
  if (kubernetes && !aws) return `lock: { lease: { namespace: ${namespace} } }`;
  return reach?.ssh && !aws ? "lock: { ssh: { host: <host> } }" : "store: s3://<bucket>/firedrill";
}

/** Warns in CI, where the next job is probably on another machine. A lab exists on this one alone. */
export function warnOfLocalLock(
  environment: Environment,
  variables: NodeJS.ProcessEnv = process.env,
  say = warn,
): void {
  const isCi = ciJob(variables) !== undefined || /^(true|1)$/i.test(variables["CI"] ?? variables["TF_BUILD"] ?? "");
  if (isCi && hasLocalLock(environment) && !environment.enter)
    say(
      `warning: the lock of ${environment.name} is on this runner alone, so two jobs can break things at once, and no stop or hold from elsewhere reaches them; add this to its environment file: ${sharedLockLine(environment)}`,
    );
}
