import { concernNotes } from "../../reports/forecast/concerns.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { concernsOf } from "../../runner/forecast/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import type { OptionsOf } from "../options.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { readChange } from "../platform/read-change.ts";
import type { gate } from "./command.ts";
import { namedPlatforms } from "./platforms.ts";
import type { ChosenSuite, LoadedDrill } from "./suite.ts";

/** The drills that concern a plan or manifests, and why. */
export async function byChange(
  paths: readonly string[],
  loaded: readonly LoadedDrill[],
  { suite }: ChosenSuite,
  options: OptionsOf<typeof gate>,
): Promise<{ readonly selected: readonly LoadedDrill["drill"][]; readonly notes: readonly string[] }> {
  const drills = loaded.map(({ drill }) => drill);
  const platform = await chooseEnvironment(namedPlatforms(options, Object.keys(suite.environments)).own);
  if (!platform && !options.plan && drills.some(({ environment }) => environment === null))
    throw new ExpectedError("--change needs the platform that the change was applied to: give --env or --lab");
  // In another environment, a role may mean other machines.
  const roles = platform && drills.every(({ environment }) => environment === null) ? platform.environment.roles : {};
  const change = await readChange(paths, options.previous);
  const concerns = await concernsOf(
    change,
    loaded.map(({ scenario }) => scenario),
    await loadKinds(),
    roles,
  );
  const ids = drills.map(({ id }) => id);
  return { selected: drills.filter((_, index) => concerns[index]), notes: concernNotes(ids, concerns) };
}
