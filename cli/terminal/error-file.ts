/** How a run tells the campaign that started it why it has no verdict. Only a file survives entering a lab. */
import { rmSync } from "node:fs";
import { z } from "zod";
import { jsonOf, messageOf, readOwn, Refused, replaceFile } from "../../runner/core/index.ts";
import { mask, warn } from "./output.ts";

const errorFileSchema = z.object({ reasons: z.array(z.string()) });

export function writeErrorFile(path: string, error: unknown): void {
  let refused = error;
  while (refused instanceof Error && !(refused instanceof Refused)) refused = refused.cause;
  const message = messageOf(error);
  // An error that wraps a refusal appends its hints.
  const { reasons = [], message: wrapped = "" } = refused instanceof Refused ? refused : {};
  const lines = message.replace(wrapped, "").split("\n");
  const all = [...reasons, ...lines].map((text) => mask.text(text).trim()).filter(Boolean);
  try {
    replaceFile(path, `${JSON.stringify({ reasons: all })}\n`);
  } catch (failure) {
    warn(`${path} can't be written: ${messageOf(failure)}`);
  }
}

/** Reads and deletes it; empty if none was written. */
export async function takeErrorFile(path: string): Promise<string[]> {
  const { data } = errorFileSchema.safeParse(jsonOf(await readOwn(path)));
  rmSync(path, { force: true });
  return data?.reasons ?? [];
}
