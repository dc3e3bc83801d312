import { fileURLToPath } from "node:url";
import { exitCodes } from "../../runner/core/index.ts";
import { ownLab } from "../platform/environment-file.ts";
import { warn } from "../terminal/output.ts";
import { installation } from "../version.js";

/** The installed copy matches this version, and needs no network. The package keeps `docs` beside `dist`. */
function pointer(): string {
  const top = installation().from === "package" ? "../.." : "..";
  const page = new URL(`${top}/docs/troubleshooting.md`, import.meta.resolve("#own/cli/version.js"));
  return `What to do: see ${fileURLToPath(page)}`;
}

/** Says where to read on, if a command was refused or inconclusive. */
export function pointToTroubleshooting(exitCode: number): void {
  // In a temporary lab, the process that started the lab says it.
  if ((exitCode === exitCodes.refused || exitCode === exitCodes.inconclusive) && !ownLab()) warn(pointer());
}

/** A run's output, for a command that quotes it. */
export function withoutPointer(output: string): string {
  return output.replace(`${pointer()}\n`, "");
}
