import { existsSync } from "node:fs";
import type { Environment } from "../../runner/environment/index.ts";
import { usualEnvironmentFile } from "../options.ts";
import { chooseEnvironment, type Purpose } from "./environment-file.ts";

/**
 * This folder's environment, if it has one. For its lock, a lab's doesn't count: that is among this machine's locks.
 * @throws ExpectedError if its file has a mistake, or may only be used when it is named
 */
export async function defaultEnvironment(purpose?: Purpose): Promise<Environment | undefined> {
  if (!existsSync(usualEnvironmentFile)) return undefined;
  const chosen = (await chooseEnvironment({ env: usualEnvironmentFile }, purpose))!;
  await (await import("../trust/may-run.ts")).requireMayRun(chosen);
  return purpose === "lock" && chosen.environment.enter ? undefined : chosen.environment;
}
