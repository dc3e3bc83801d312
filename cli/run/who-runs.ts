import { hostname, userInfo } from "node:os";
import type { Environment } from "../../runner/environment/index.ts";
import type { RunBy } from "../../runner/journal/index.ts";
import { ciJob } from "./ci-job.ts";

/** Passes the user's name to the process that has entered a platform: inside, user ids map to other names. */
export const userMarker = "FIREDRILL_INSIDE_USER";

type Platform = Pick<Environment, "enter">;

/** Who runs this process, by its machine and, as a claim, by the variables of its CI system. */
export function whoRuns(platform: Platform, variables: NodeJS.ProcessEnv): RunBy {
  const ci = ciJob(variables);
  return { user: userName(platform), host: hostname(), ...(ci && { ci }) };
}

/** `drills@ops-1` */
export function userAtHost(platform?: Platform): string {
  return `${userName(platform)}@${hostname()}`;
}

/**
 * The name of the system user; the uid if it has none, as in many containers.
 *
 * @param platform anybody can set a variable: it is only trusted in a lab, the only thing that firedrill enters
 */
export function userName(platform?: Platform): string {
  const outside = platform?.enter && process.env[userMarker];
  if (outside !== undefined) return outside;
  try {
    return userInfo().username;
  } catch (error) {
    if ((error as { code?: unknown }).code !== "ERR_SYSTEM_ERROR") throw error;
    return String(process.getuid?.());
  }
}
