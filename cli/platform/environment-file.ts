import { ExpectedError } from "../../runner/core/index.ts";
import { readEnvironment, type Environment } from "../../runner/environment/index.ts";
import { dropStrayMarker, steppedInto } from "../inside.ts";
import { mask } from "../terminal/secrets.ts";

/** The platform that the user means, and the file that describes it. */
export interface ChosenEnvironment {
  readonly environment: Environment;
  readonly file: string;
}

/**
 * The platform that the user means: a file, or a lab that is up.
 *
 * @returns undefined when neither was named
 * @throws ExpectedError when both are, or there is no such lab or file
 */
export async function chooseEnvironment({
  env,
  lab,
}: {
  env?: string;
  lab?: string;
}): Promise<ChosenEnvironment | undefined> {
  if (env !== undefined && lab !== undefined) throw new ExpectedError("give --env or --lab, not both");
  await dropStrayMarker();
  // Inside a lab, its first process is invisible: use what was found before entering.
  const file = steppedInto() ?? (lab === undefined ? env : await fileOfLab(lab));
  return file === undefined
    ? undefined
    : { environment: await readEnvironment(file, { variables: process.env, mask }), file };
}

async function fileOfLab(lab: string): Promise<string> {
  const { labEnvironmentFile } = await import("../../lab/index.ts");
  return labEnvironmentFile(lab);
}
