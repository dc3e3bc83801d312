import { existsSync } from "node:fs";
import { ExpectedError } from "../../runner/core/index.ts";
import { namedIn, type Gameday } from "../../scenarios/gameday.ts";
import { chooseEnvironment, type ChosenEnvironment } from "../platform/environment-file.ts";
import { shellWords } from "../terminal/arguments.ts";
import { requireMayRun, type Unnamed } from "../trust/may-run.ts";

/**
 * Where a game day's drills run: the command line takes precedence over the environment that the file names, which
 * isn't even read then.
 */
export function platformOptions(
  { environment }: Gameday,
  file: string,
  options: NamedOptions,
): { env?: string; lab?: string } {
  return namedOptions(options) ?? (environment === undefined ? {} : { env: namedIn(file, environment) });
}

/**
 * The same, loaded.
 *
 * @returns undefined when neither names one
 * @throws ExpectedError when it can't be read, or the file alone has chosen one that has to be named
 */
export async function platformOfDay(
  gameday: Gameday,
  file: string,
  options: NamedOptions & Pick<Unnamed, "yes">,
): Promise<{ readonly platform: NamedOptions; readonly chosen: ChosenEnvironment } | undefined> {
  const platform = platformOptions(gameday, file, options);
  const chosen = await chooseEnvironment(platform);
  if (!chosen) return undefined;
  if (namedOptions(options) === undefined) await requireMayRun({ ...chosen, by: file, yes: options.yes });
  return { platform, chosen };
}

interface NamedOptions {
  readonly env?: string;
  readonly lab?: string;
}

/**
 * The environment that the command line names, if any.
 *
 * @throws ExpectedError for a name in front, as a gate takes it: a game day has one environment
 */
export function namedOptions({ env, lab }: NamedOptions): { env?: string; lab?: string } | undefined {
  if (env === undefined && lab === undefined) return undefined;
  const [, name, value] = /^([a-z][a-z0-9-]*)=(.+)$/s.exec(env ?? lab ?? "") ?? [];
  if (name !== undefined && !existsSync(env ?? "")) {
    const flag = env === undefined ? "--lab" : "--env";
    throw new ExpectedError(
      `${flag} ${env ?? lab} names the environment ${name}, and a game day has only one, without a name: give ${shellWords([flag, value!])}`,
    );
  }
  return { ...(env === undefined ? {} : { env }), ...(lab === undefined ? {} : { lab }) };
}
