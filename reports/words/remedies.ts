import type { JudgedRun } from "../../runner/judging/index.ts";
import { sentence } from "./sentences.ts";

/** The lines below a broken run's headline, each with its command. */
export function remediesInWords({ verdict }: JudgedRun): { text: string; command: string | undefined }[] {
  return (verdict.remedies ?? []).map(({ cause, change, command }) => ({
    text: `${sentence(`likely cause: ${cause}`)} ${sentence(`what would help: ${change}`)}`,
    command,
  }));
}
