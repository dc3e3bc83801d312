import { existsSync } from "node:fs";
import type { DayBodies } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { namedIn, type Gameday } from "../../scenarios/gameday.ts";
import { chooseEnvironment, type ChosenEnvironment } from "../platform/environment-file.ts";
import { shellWords } from "../terminal/arguments.ts";
import { requireMayRun, type Unnamed } from "../trust/may-run.ts";

/** The command line overrides the environment that the file names, which then isn't even read. */
export function platformOptions({ environment }: Gameday, file: string, options: NamedOptions): NamedOptions {
  return namedOptions(options) ?? (environment === undefined ? {} : { env: namedIn(file, environment) });
}

/**
 * Undefined if neither names one.
 * @throws ExpectedError if the file alone chose one that has to be named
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

type NamedOptions = DayBodies["day.started"]["platform"];

/** @throws ExpectedError for a gate's `name=file` form: a game day has one environment */
export function namedOptions({ env, lab }: NamedOptions): NamedOptions | undefined {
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
