import { existsSync } from "node:fs";
import { messageOf } from "../runner/core/index.ts";
import { environmentLimitBytes } from "../runner/environment/index.ts";
import { configOrEmpty } from "../scenarios/config-snapshot.ts";
import { dropStrayMarker, stepInside, steppedInto } from "./inside.ts";
import { usualEnvironmentFile, type AnyCommand, type PlatformUse } from "./options.ts";
import { noteCopy } from "./terminal/advice.ts";
import { warn } from "./terminal/output.ts";
import { comeFirst } from "./terminal/processes.ts";
import { defaultEnvironment } from "./platform/default-environment.ts";
import { chooseEnvironment } from "./platform/environment-file.ts";

/**
 * Sets `options.env` to the file to read, and enters the platform if it is a lab. Runs before anything else is loaded,
 * as that would be loaded again inside.
 * @param use undefined for a command without a single platform, such as a gate
 */
export async function settlePlatform(
  options: {
    env?: string | string[] | undefined;
    readonly envFrom?: string;
    readonly lab?: string;
    readonly job?: string;
  },
  use: PlatformUse | undefined,
  { withoutPlugins }: Pick<AnyCommand, "withoutPlugins"> = {},
): Promise<void> {
  await dropStrayMarker();
  if (steppedInto() !== undefined) return;
  const { envFrom = "none", lab } = options;
  const isUsual = use && options.env === undefined && lab === undefined && existsSync(usualEnvironmentFile);
  const files = isUsual ? usualEnvironmentFile : options.env;
  if (files !== undefined && envFrom !== "none") {
    const { fromBranch } = await import("./trust/from-branch.ts");
    const copied = async (file: string): Promise<string> => {
      const copy = await fromBranch(envFrom, file);
      noteCopy(copy, { env: file, envFrom });
      if (!withoutPlugins) await (await import("./trust/branch-packages.ts")).installPluginPackages(copy);
      return copy;
    };
    options.env = Array.isArray(files)
      ? await (await import("./gate/platforms.ts")).withEachFile(files, copied)
      : await copied(files).catch(async (error: unknown) => {
          // A job's cleanup step may come after its checkout was deleted.
          if (options.job === undefined) throw error;
          const { lostWords } = await import("../reports/words/cleanup.ts");
          return void warn(lostWords.ownEnvironment(messageOf(error)));
        });
  } else if (isUsual) {
    await defaultEnvironment();
    options.env = usualEnvironmentFile;
  }
  const { env } = options;
  if (!use || Array.isArray(env) || (lab === undefined && !(await mentionsEnter(env)))) return;
  const { environment, file } = (await chooseEnvironment({ env, lab }))!;
  if (use.measures) comeFirst();
  if (use.runsCommand && lab !== undefined) await (await import("./during/lab-variables.ts")).keepVariables(lab);
  stepInside(environment, file);
}

/**
 * Most files have no `enter` and no escapes that could hide one, and a search is cheaper than loading the parser, which
 * reports any errors later.
 */
async function mentionsEnter(file: string | undefined): Promise<boolean> {
  if (file === undefined) return false;
  return /\benter\b|\\/.test(await configOrEmpty(file, environmentLimitBytes));
}
