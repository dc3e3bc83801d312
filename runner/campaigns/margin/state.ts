import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { jsonOf, list, number, privateFolder, readOwn, replaceFile, text } from "../../core/index.ts";
import { runNames } from "../../recovery/index.ts";
import { trialSchema } from "./trial.ts";

const stateFileName = "state.json";

const stateSchema = z.object({
  /** Its name, which is its folder among the runs. */
  margin: text,
  /** The same for margins that ask the same of the same platform. */
  key: text,
  seed: number,
  startedAt: text,
  tookMs: number,
  trials: list(trialSchema),
  /** Written before a run starts, so that one which was killed is not forgotten. */
  running: z.object({ run: text, value: number }).nullable(),
  /** Null until it has ended and can't be resumed. */
  found: z.object({ holdsUpTo: number.nullable(), breaksFrom: number.nullable() }).nullable(),
});
export type MarginState = z.output<typeof stateSchema>;

/** The margins with this key in a folder of runs, newest first. One whose state can't be read is skipped. */
export async function marginsWith(out: string, key: string): Promise<MarginState[]> {
  const found: MarginState[] = [];
  for (const name of await runNames(out)) {
    if (!name.includes("-margin-")) continue;
    const { data } = stateSchema.safeParse(jsonOf(await readOwn(join(out, name, stateFileName))));
    if (data?.key === key && data.margin === name) found.push(data);
  }
  return found;
}

/** @throws the system's error */
export function writeState(out: string, state: MarginState): void {
  mkdirSync(join(out, state.margin), privateFolder);
  replaceFile(join(out, state.margin, stateFileName), `${JSON.stringify(state)}\n`);
}
