/** What `--resume` needs. It names runs rather than results, so a kept cell is judged again from its journal. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { ExpectedError, jsonOf, masked } from "../../runner/core/index.ts";
import { platformKey, type Environment } from "../../runner/environment/index.ts";
import { isRunId } from "../../runner/journal/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { shellWords } from "../terminal/arguments.ts";
import { scopeSchema, scopeWords, type Scope } from "./scope.ts";

export const checkpointFile = "checkpoint.json";

const checkpointSchema = z.object({
  survey: z.string(),
  platform: z.string(),
  scope: scopeSchema,
  isComplete: z.boolean(),
  /** The cell that started last. */
  lastCell: z.string().optional(),
  /** The cells that have a verdict. */
  cells: z.array(
    z.object({
      id: z.string(),
      run: z.string().refine(isRunId),
      tookMs: z.number(),
      /** Of the service right before the run, and of the drill; absent if the service couldn't be read. */
      hash: z.string().optional(),
    }),
  ),
  /** When the survey last ran a cell of each service, in milliseconds since 1970. A later restart isn't its own. */
  lastRunMs: z.record(z.string(), z.number()),
});

export type Checkpoint = z.output<typeof checkpointSchema>;

/**
 * That of the last survey on this platform with this scope or, if the command line gives none, with any.
 *
 * @throws ExpectedError if there is none or it is complete: a job that always resumes must not pass on old results
 */
export async function findCheckpoint(out: string, environment: Environment, scope: Scope): Promise<Checkpoint> {
  const words = scopeWords(scope);
  const startOver = "leave out --resume to start a new one";
  for (const name of await runNames(out)) {
    const path = join(out, name, checkpointFile);
    if (!existsSync(path)) continue;
    const { data: found } = checkpointSchema.safeParse(jsonOf(await readFile(path, "utf8")));
    if (!found) throw new ExpectedError(`${path} is damaged, so that survey can't be continued; ${startOver}`);
    if (found.platform !== platformKey(environment)) continue;
    if (words.length > 0 && !isDeepStrictEqual(words, scopeWords(found.scope))) continue;
    if (found.isComplete) throw new ExpectedError(`the last survey, ${name}, is complete; ${startOver}`);
    if (words.length > 0) return { ...found, scope: { ...found.scope, set: scope.set } };
    if (!found.scope.set.some((text) => text.includes(masked))) return found;
    throw new ExpectedError(
      `survey ${name} sends values that are not recorded; repeat its options, with those values: ${shellWords(scopeWords(found.scope))}`,
    );
  }
  throw new ExpectedError(
    `${out} has no survey of ${environment.name}${words.length > 0 ? " with these options" : ""} to continue; ${startOver}`,
  );
}
