import { ScenarioError } from "../../scenarios/problem.ts";
import { writtenIn } from "../../scenarios/schema.ts";
import { asRefusals, ExpectedError, type Refusal } from "../core/index.ts";
import { editedEnvironment, invocationsOf, replacedInputs, snapshotOf } from "../environment/index.ts";
import type { World } from "../platform/index.ts";
import { guardRefusals, refusalsFor, type GuardInput } from "./guard.ts";

/**
 * The guard's refusals for a run that is about to inject faults. A run uses its snapshot of the environment file, so an
 * edit can't allow anything. It can forbid something, though: the faults must also pass the file as it is now.
 */
export async function currentRefusals(input: GuardInput, world: Pick<World, "variables" | "mask">): Promise<Refusal[]> {
  const refusals = guardRefusals(input);
  return refusals.length > 0 ? refusals : asRefusals("other", await forbiddenByEdits(input, world));
}

async function forbiddenByEdits(input: GuardInput, world: Pick<World, "variables" | "mask">): Promise<string[]> {
  const { environment } = input;
  // A script may read such a file by any path, so it can't be made to use the recorded version.
  for (const command of invocationsOf(environment)) {
    const [replaced] = await replacedInputs(command, snapshotOf(environment));
    if (replaced)
      return [
        `${replaced} was replaced after the run or its campaign began, so a command that uses it might hit something else; restore the file, or start again`,
      ];
  }
  const edit = `${writtenIn(environment.limits)} was edited after the run or its campaign began`;
  try {
    const edited = await editedEnvironment(environment, world);
    // The name is kept, because --allow-protected was given for it.
    const ofEdit = edited ? refusalsFor({ ...input, environment: { ...edited, name: environment.name } }) : [];
    return ofEdit.map((reason) => `${edit}, and now forbids this: ${reason}`);
  } catch (error) {
    if (!(error instanceof ExpectedError || error instanceof ScenarioError)) throw error;
    // Somebody may have tried to add a blackout.
    return [`${edit}, and is now invalid, so it can't be checked for new restrictions: ${error.message}`];
  }
}
