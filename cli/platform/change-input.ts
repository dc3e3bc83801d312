/** The bytes of a file, a pipe or standard input that `--change` or `--previous` names. */
import { createReadStream, existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { asBadFile, ExpectedError } from "../../runner/core/index.ts";
import { readChunks } from "../../scenarios/read-file.ts";

export const standardInput = "standard input";
export const producers = "tofu show -json plan.out, helm template or kubectl kustomize";

export const nameOf = (path: string): string => (path === "-" ? standardInput : join(path));

/** Zero for a pipe, and for a file that is missing. */
export const sizeOf = (path: string): number =>
  path !== "-" && existsSync(path) && !isPipe(path) ? statSync(path).size : 0;

/** As in `--previous <(helm get manifest shop)`. */
const isPipe = (path: string): boolean => /^\/(dev|proc)\//.test(path) && existsSync(path) && statSync(path).isFIFO();

/** @throws ExpectedError if it can't be read */
export async function* chunksOf(path: string, maxChunkBytes?: number): AsyncGenerator<Buffer> {
  if (path === "-" && process.stdin.isTTY)
    throw new ExpectedError(`- reads standard input, which is a terminal; pipe in the output of ${producers}`);
  try {
    if (path === "-") yield* process.stdin;
    else yield* isPipe(path) ? createReadStream(path) : readChunks(path, maxChunkBytes);
  } catch (error) {
    asBadFile(nameOf(path))(error);
  }
}
