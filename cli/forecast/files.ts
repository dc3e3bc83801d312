import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { readDocument } from "../../scenarios/document.ts";
import { FileRefused, readText } from "../../scenarios/read-file.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { acceptedSchema, snapshotSchema, type Acceptance, type Snapshot } from "../../runner/forecast/index.ts";

/** Enough for a platform with hundreds of thousands of pods. */
const mostSavedBytes = 256 * 1024 * 1024;
const usualName = "accepted-risks.yaml";

/**
 * Reads what `--save` has written.
 *
 * @throws ExpectedError when it is something else
 */
export async function readSaved(path: string): Promise<Snapshot> {
  let value: unknown;
  try {
    value = JSON.parse(await readText(path, mostSavedBytes));
  } catch (error) {
    if (error instanceof FileRefused) throw new ExpectedError(`${path} ${error.message}`, undefined, { cause: error });
    if (error instanceof SyntaxError)
      throw new ExpectedError(`${path} is not JSON; give a file that firedrill forecast --save wrote`, undefined, {
        cause: error,
      });
    throw error;
  }
  const read = snapshotSchema.safeParse(value);
  if (read.success) return read.data;
  const [issue] = read.error.issues;
  throw new ExpectedError(
    `${path} is not what firedrill forecast --save writes: ${issue!.path.join(".") || "the file"}: ${issue!.message}`,
  );
}

/**
 * The accepted risks.
 *
 * @param named by the user; otherwise the one next to the environment file, if any
 * @throws ScenarioError with all that is wrong with the file
 */
export async function readAccepted(
  named: string | undefined,
  environmentFile: string | undefined,
): Promise<readonly Acceptance[]> {
  const beside = environmentFile === undefined ? undefined : join(dirname(environmentFile), usualName);
  const path = named ?? (beside !== undefined && existsSync(beside) ? beside : undefined);
  if (path === undefined) return [];
  return (
    await readDocument(path, { schema: acceptedSchema, what: "the file of accepted risks", having: " with accepted" })
  ).accepted;
}
