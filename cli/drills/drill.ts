import { ExpectedError } from "../../runner/core/index.ts";
import { withDefaults, type Kinds } from "../../runner/kinds/index.ts";
import { findDrill, type DrillFile } from "../../scenarios/find.ts";
import { loadScenario } from "../../scenarios/load.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { givenDuration } from "../terminal/given-duration.ts";

/** A drill as the user asked for it. */
export interface ChosenDrill {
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
