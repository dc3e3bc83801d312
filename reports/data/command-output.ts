// What a measured command printed.
import type { JudgedRun } from "../../runner/judging/index.ts";

export interface OutputLine {
  readonly atMs: number;
  readonly text: string;
}

export function outputOf({ notes }: JudgedRun): readonly OutputLine[] {
  return notes.flatMap(({ atMs, fact }) => (fact?.code === "output" ? [{ atMs, text: fact.text }] : []));
}
