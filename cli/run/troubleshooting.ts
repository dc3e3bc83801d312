import { exitCodes } from "../../runner/core/index.ts";
import { ownLab } from "../platform/environment-file.ts";
import { manualPath } from "../terminal/manual.ts";
import { warn } from "../terminal/output.ts";

/** Says where to read on, if a command was refused or inconclusive. */
export function pointToTroubleshooting(exitCode: number): void {
  // In a temporary lab, the process that started the lab says it.
  if ((exitCode === exitCodes.refused || exitCode === exitCodes.inconclusive) && !ownLab())
    warn(`What to do: see ${manualPath("troubleshooting")}`);
}
