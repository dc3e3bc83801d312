import { ExpectedError } from "../../runner/core/index.ts";
import { withDefaults, type Kinds } from "../../runner/kinds/index.ts";
import { findDrill, type DrillFile } from "../../scenarios/find.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { isMapping, readYaml } from "../../scenarios/yaml-tree.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { quoted } from "../../scenarios/shell.ts";
import { givenDuration } from "../terminal/arguments.ts";

/** A drill as the user asked for it. */
interface ChosenDrill {
  readonly scenario: Scenario;
  /** As the user named it. */
  readonly source: string;
  readonly read: DrillFile;
}

/** The options a user may give for a drill besides its name. */
export interface DrillOptions {
  /** `name=value` texts, one for each parameter that is set. */
  readonly set?: readonly string[];
  readonly recoveryTimeout?: string | undefined;
  readonly undoTimeout?: string | undefined;
  /** Skips the drill's responses to its faults, to see what they are worth. */
  readonly withoutResponses?: boolean | undefined;
}

/**
 * Finds a drill by its catalogue name or path, and loads it.
 *
 * @throws ExpectedError, ScenarioError
 */
export async function chooseDrill(source: string, kinds: Kinds, options: DrillOptions): Promise<ChosenDrill> {
  return drillIn(await findDrill(source), source, kinds, options);
}

/**
 * The same for a drill that a suite or a game day names. They come with pull requests and can name any file on the
 * runner, and the loader quotes what it refuses: so it is only given a file that has the keys of a drill.
 *
 * @throws ExpectedError, ScenarioError
 */
export async function chooseListedDrill(source: string, kinds: Kinds, options: DrillOptions): Promise<ChosenDrill> {
  const read = await findDrill(source);
  const { value } = readYaml(read.text, { quiet: true });
  const has = (key: string): boolean =>
    new RegExp(`^${key}:`, "m").test(read.text) || (isMapping(value) && key in value);
  if (has("why") && ["faults", "probes", "slos"].some(has)) return drillIn(read, source, kinds, options);
  throw new ExpectedError(
    `${read.file} is not a drill; to see what it lacks, run: firedrill validate ${quoted(source)}`,
  );
}

/**
 * Loads a drill whose file has been read.
 *
 * @throws ExpectedError, ScenarioError
 */
export function drillIn(
  read: DrillFile,
  source: string,
  kinds: Kinds,
  { set = [], recoveryTimeout, undoTimeout, withoutResponses = false }: DrillOptions,
): ChosenDrill {
  const { text, file, catalogueName } = read;
  const scenario = withDefaults(
    loadScenario(text, { file, set: parameters(set), vocabulary: kinds, catalogueName }),
    kinds,
  );
  const recovery = {
    ...scenario.recovery,
    ...(recoveryTimeout !== undefined && { timeout: givenDuration("--recovery-timeout", recoveryTimeout) }),
    ...(undoTimeout !== undefined && { undoTimeout: givenDuration("--undo-timeout", undoTimeout) }),
  };
  if (withoutResponses && scenario.respond === undefined)
    throw new ExpectedError(
      `--without-responses is for drills that have responses, and ${scenario.name} has none (respond); leave it out`,
    );
  return { scenario: { ...scenario, recovery, ...(withoutResponses && { respond: [] }) }, source, read };
}

function parameters(set: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    set.map((text) => {
      const equals = text.indexOf("=");
      if (equals < 1) throw new ExpectedError(`--set is "${text}"; give name=value, such as zone=eu-west-1a`);
      return [text.slice(0, equals), text.slice(equals + 1)];
    }),
  );
}
