import { readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { nameOfRun } from "../../reports/gate/text.ts";
import { replaceFile } from "../../runner/core/index.ts";
import { roundsOf, type GateDrill, type GateEvent } from "../../runner/campaigns/index.ts";

const fileName = "progress.json";
const progressSchema = z.object({ suite: z.string(), all: z.number(), done: z.number(), next: z.string().nullable() });

/** A gate's progress, for those who watch. */
export type GateProgress = z.output<typeof progressSchema>;

/** Keeps the gate's folder up to date with its progress. */
export function gateProgress(folder: string, suite: string, drills: readonly GateDrill[]): (event: GateEvent) => void {
  const waiting = roundsOf(drills).map(nameOfRun);
  const all = waiting.length;
  let done = 0;
  const write = (): void => {
    const progress: GateProgress = { suite, all, done, next: waiting[0] ?? null };
    replaceFile(join(folder, fileName), JSON.stringify(progress));
  };
  write();
  return (event) => {
    if (event.type === "begun") waiting.splice(waiting.indexOf(nameOfRun(event.planned)), 1);
    else if (event.type === "ended") done += 1;
    else return;
    write();
  };
}

/** Undefined if the folder is not a gate's. */
export function readGateProgress(folder: string): GateProgress | undefined {
  try {
    return progressSchema.parse(JSON.parse(readFileSync(join(folder, fileName), "utf8")));
  } catch (error) {
    if (
      (error as NodeJS.ErrnoException).code === "ENOENT" ||
      error instanceof SyntaxError ||
      error instanceof z.ZodError
    )
      return undefined;
    throw error;
  }
}
