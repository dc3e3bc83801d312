import { createHash } from "node:crypto";
import { ExpectedError, randomSeed, realClock, type Group } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { DrillInput } from "../../runner/execution/index.ts";
import { runId, type DrillOrigin } from "../../runner/journal/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { patiently } from "../../runner/planning/index.ts";
import { connect, withRoles } from "../../runner/platform/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { chooseDrill } from "../drills/drill.ts";
import { drillOrigin } from "../run/drill-origin.ts";
import { platformWords } from "../processes/drill-words.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { thisHost } from "../run/host.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";
import { whoRuns } from "../run/who-runs.ts";
import { inPlaceOfFaults, scenarioFor, type Work } from "./scenario.ts";
import type { OptionsOf } from "../options.ts";
import type { during } from "./command.ts";

export type WatchOptions = OptionsOf<typeof during>;

/** @throws ExpectedError when no platform was named */
export async function watchedEnvironment(options: WatchOptions): Promise<Environment> {
  const chosen = await chooseEnvironment(options);
  if (!chosen)
    throw new ExpectedError(
      "specify the platform to watch with --env or --lab; firedrill init writes an environment file",
    );
  // Limits on what drills may hit don't apply to what others do.
  const { optIn: _optIn, deny: _deny, ...environment } = chosen.environment;
  return environment;
}

type WatchedRun = Pick<
  DrillInput,
  | "scenario"
  | "drillFile"
  | "source"
  | "kinds"
  | "environment"
  | "seed"
  | "id"
  | "out"
  | "by"
  | "host"
  | "allowProtected"
>;

/**
 * The run that watches this work: the drill, the file that it is from, and what both commands decide alike.
 *
 * @param known kinds that a drill may name
 * @param kinds including the command's own kind
 * @param source shown instead of the drill's file when there is none
 */
export async function watchedRun(
  work: Work,
  options: WatchOptions,
  environment: Environment,
  { known, kinds = known, source }: { readonly known: Kinds; readonly kinds?: Kinds; readonly source: string },
): Promise<WatchedRun> {
  const { scenario, drillFile } = await watchedDrill(work, options, environment, { known, kinds, source });
  return {
    scenario,
    drillFile,
    source,
    kinds,
    environment,
    seed: randomSeed(),
    id: runId(scenario.name, realClock.wall()),
    out: options.out,
    by: whoRuns(environment, process.env),
    host: thisHost(),
    allowProtected: options.allowProtected,
  };
}

async function watchedDrill(
  work: Work,
  options: WatchOptions,
  environment: Environment,
  { known, kinds, source }: { readonly known: Kinds; readonly kinds: Kinds; readonly source: string },
): Promise<{ scenario: Scenario; drillFile: DrillOrigin }> {
  const { name, probe: probes, objective: objectives } = options;
  if (options.drill !== undefined) {
    const { scenario, read } = await chooseDrill(options.drill, known, options);
    return { scenario: inPlaceOfFaults(scenario, work, name), drillFile: await drillOrigin(read) };
  }
  const groups = probes.length === 0 && environment.aws ? await groupsIn(environment) : [];
  const scenario = scenarioFor({ work, name, probes, objectives, groups }, environment, kinds);
  return {
    scenario,
    drillFile: { path: source, sha256: createHash("sha256").update(JSON.stringify(scenario)).digest("hex") },
  };
}

async function groupsIn(environment: Environment): Promise<readonly Group[]> {
  const world = connect(environment, { version: version(), clock: realClock, mask, variables: process.env });
  try {
    return withRoles(
      [],
      await patiently(world, realClock, async (signal) => (await world.autoScaling()).groups({ signal })),
      world,
    ).groups;
  } finally {
    await world.close();
  }
}

/** The options as they were given, for the command that measures again. */
export function watchWords(options: WatchOptions): string[] {
  const each = (flag: string, values: readonly (string | undefined)[]): string[] =>
    values.flatMap((value) => (value === undefined ? [] : [flag, value]));
  return [
    ...platformWords(options),
    ...each("--name", [options.name]),
    ...each("--drill", [options.drill]),
    ...each("--set", options.set),
    ...each("--probe", options.probe),
    ...each("--objective", options.objective),
  ];
}
