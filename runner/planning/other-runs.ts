import type { Scenario } from "../../scenarios/schema.ts";
import { asRefusals, exitCodes, ExpectedError, Refused, type Clock } from "../core/index.ts";
import type { Kinds } from "../kinds/index.ts";
import { otherPlatform, type World } from "../platform/index.ts";
import { checkMarks, type MarkFinding } from "../recovery/index.ts";
import { rightsOf } from "./permissions.ts";
import type { Prepared } from "./prepare.ts";

interface OtherRunsInput {
  readonly scenario: Scenario;
  readonly kinds: Kinds;
  readonly world: World;
  readonly clock: Clock;
  /** The folder of runs. */
  readonly out: string;
  readonly inWords: (finding: MarkFinding) => string;
}

/**
 * Adds the faults of other runs to a plan's refusals, before all others: they may be the cause of those.
 *
 * @throws what `preparing` throws; Refused instead if it found no targets while another run's fault is in force
 */
export async function withOtherRuns(preparing: Promise<Prepared>, input: OtherRunsInput): Promise<Prepared> {
  const { scenario, kinds, world, inWords } = input;
  const { environment } = world;
  const prepared = await preparing.catch(async (error: unknown) => {
    if (!(error instanceof ExpectedError) || error.exitCode !== exitCodes.badInput) throw error;
    const { refusals } = await checkMarks({ ...input, usesReach: false });
    const inForce = refusals.filter(({ code }) => code === "in-force");
    throw inForce.length === 0 ? error : new Refused([...inForce.map(inWords), error.message]);
  });
  if (otherPlatform(environment, prepared.identity).length > 0) return prepared;
  const usesReach =
    prepared.refusals.length === 0 && rightsOf([scenario], kinds, { environment }).platforms.has("reach");
  const { refusals, warnings } = await checkMarks({ ...input, usesReach });
  return {
    ...prepared,
    refusals: [...asRefusals("other-run", refusals.map(inWords)), ...prepared.refusals],
    ...(warnings.length > 0 && { warnings: [...(prepared.warnings ?? []), ...warnings.map(inWords)] }),
  };
}
