/** How a run tells whoever started it why it has no verdict. Only a file survives entering a lab. */
import { rmSync } from "node:fs";
import { z } from "zod";
import { ErrorWithHints, FailedAfterStart, jsonOf, messageOf, readOwn, Refused } from "../../runner/core/index.ts";
import { mask, warn } from "./output.ts";
import { saveRecord } from "./output-file.ts";

const errorFileSchema = z.object({
  message: z.string(),
  reasons: z.array(z.string()),
  failedAfterStart: z.literal(true).optional(),
});

/** An error as the user would read it, and its reasons and hints one by one. */
export type Failure = z.output<typeof errorFileSchema>;

export function writeErrorFile(path: string, error: unknown): void {
  const reasons = linesOf(error).map((text) => mask.text(text).trim());
  const failure: Failure = {
    message: mask.text(messageOf(error)),
    reasons: reasons.filter(Boolean),
    ...(error instanceof FailedAfterStart && { failedAfterStart: true }),
  };
  try {
    saveRecord(path, `${JSON.stringify(failure)}\n`);
  } catch (unwritten) {
    warn(`${path} can't be written: ${messageOf(unwritten)}`);
  }
}

/** A line break that neither starts nor ends a command, which belongs to the reason before it. */
const betweenReasons = /\n(?!\t)(?<!\n\t.*\n)/;

function linesOf(error: unknown): readonly string[] {
  if (error instanceof ErrorWithHints) return [...linesOf(error.cause), ...error.hints];
  return error instanceof Refused ? error.reasons : messageOf(error).split(betweenReasons);
}

/** Reads and deletes it; undefined if none was written. */
export async function takeErrorFile(path: string): Promise<Failure | undefined> {
  const { data } = errorFileSchema.safeParse(jsonOf(await readOwn(path)));
  rmSync(path, { force: true });
  return data;
}
