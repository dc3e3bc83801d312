import { hasLocalLock, sharedLockLine, type Environment } from "../../runner/environment/index.ts";
import { ciJob } from "../who-runs.ts";
import { warn } from "../terminal/output.ts";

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
