import { existsSync } from "node:fs";
import { environmentLimitBytes, type Environment } from "../../runner/environment/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { textOrEmpty } from "../../scenarios/read-file.ts";
import { usualEnvironmentFile } from "../options.ts";
import type { NamedPlatform } from "../terminal/arguments.ts";

/**
 * The kinds for a command that reaches no platform, and so needs none of the environment's secrets.
 *
 * @param by the suite or game day that names the environment, if the user didn't
 * @throws ExpectedError if the user has neither named nor trusted an environment with plugins
 */
export async function kindsIn(platform: NamedPlatform, by?: string): Promise<Kinds> {
  return loadKinds(await environmentWithPlugins(platform, by));
}

/** The environment that {@link kindsIn} takes its plugins from, if any. */
export async function environmentWithPlugins(platform: NamedPlatform, by?: string): Promise<Environment | undefined> {
  const isDefault = platform.env === undefined && platform.lab === undefined;
  if (isDefault && !(await defaultMentionsPlugins())) return undefined;
  const { requireEnvironment } = await import("../platform/environment-file.ts");
  const chosen = await requireEnvironment(isDefault ? { env: usualEnvironmentFile } : platform, "to use", "plugins");
  if (chosen.environment.plugins && (isDefault || by !== undefined))
    await (await import("../trust/may-run.ts")).requireMayRun({ ...chosen, by });
  return chosen.environment;
}

async function defaultMentionsPlugins(): Promise<boolean> {
  return (
    existsSync(usualEnvironmentFile) &&
    /\bplugins\b/.test(await textOrEmpty(usualEnvironmentFile, environmentLimitBytes))
  );
}
