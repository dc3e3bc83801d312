/** How a run tells whoever started it why it has no verdict. Only a file survives entering a lab. */
import { rmSync } from "node:fs";
import { z } from "zod";
import { jsonOf, messageOf, readOwn, Refused, replaceFile } from "../../runner/core/index.ts";
import { mask, warn } from "./output.ts";

const errorFileSchema = z.object({ message: z.string(), reasons: z.array(z.string()) });

/** An error as the user would read it, and its reasons and hints one by one. */
export type Failure = z.output<typeof errorFileSchema>;

export function writeErrorFile(path: string, error: unknown): void {
  let refused = error;
  while (refused instanceof Error && !(refused instanceof Refused)) refused = refused.cause;
  const message = messageOf(error);
  // An error that wraps a refusal appends its hints.
  const { reasons = [], message: wrapped = "" } = refused instanceof Refused ? refused : {};
  const lines = message.replace(wrapped, "").split("\n");
  const all = [...reasons, ...lines].map((text) => mask.text(text).trim()).filter(Boolean);
  try {
    replaceFile(path, `${JSON.stringify({ message: mask.text(message), reasons: all })}\n`);
  } catch (failure) {
    warn(`${path} can't be written: ${messageOf(failure)}`);
  }
}

/** Reads and deletes it; undefined if none was written. */
export async function takeErrorFile(path: string): Promise<Failure | undefined> {
  const { data } = errorFileSchema.safeParse(jsonOf(await readOwn(path)));
  rmSync(path, { force: true });
  return data;
}
