import { environmentLimitBytes } from "../../runner/environment/index.ts";
import { FileRefused, readText } from "../../scenarios/read-file.ts";
import { chooseEnvironment } from "./environment-file.ts";
import { keepVariables } from "../during/lab-variables.ts";
import { stepInside, steppedInto } from "../inside.ts";
import { comeFirst } from "../run/priority.ts";

/**
 * Enters a platform that can only be reached from inside, such as a lab, before anything else is loaded: whatever is
 * loaded outside is loaded again inside, and loading is the slowest part. Returns when this process is inside, or
 * needn't be.
 *
 * @param measures whether what runs inside measures time: it then gets a higher priority, which can only be requested
 *   outside
 * @param runsCommand whether it runs a command of the user's, which has to find the lab as with `lab exec`
 * @throws ExpectedError when there is no such platform
 */
export async function enterPlatform(
  options: { readonly env?: string; readonly lab?: string },
  { measures, runsCommand = false }: { readonly measures: boolean; readonly runsCommand?: boolean },
): Promise<void> {
  if (steppedInto() !== undefined || (options.lab === undefined && !(await speaksOfEntering(options.env)))) return;
  const chosen = await chooseEnvironment(options);
  if (!chosen) return;
  if (measures) comeFirst();
  if (runsCommand && options.lab !== undefined) await keepVariables(options.lab);
  stepInside(chosen.environment, chosen.file);
}

/**
 * Most files have no `enter` and no escapes that could hide one, and a search is cheaper than loading the parser, which
 * reports any errors later.
 */
async function speaksOfEntering(file: string | undefined): Promise<boolean> {
  if (file === undefined) return false;
  try {
    return /\benter\b|\\/.test(await readText(file, environmentLimitBytes));
  } catch (error) {
    if (error instanceof FileRefused) return false;
    throw error;
  }
}
