import type { JudgedRun } from "../../runner/judging/index.ts";
import { sentence } from "./sentences.ts";

/** The lines below a broken run's headline, each with its commands. */
export function remediesInWords({ verdict }: JudgedRun): { text: string; commands: string[] }[] {
  return (verdict.remedies ?? []).map(({ cause, change, command }) => ({
    text: `${sentence(`likely cause: ${cause}`)} ${sentence(`what would help: ${change}`)}`,
    commands: command?.split("\n") ?? [],
  }));
}
