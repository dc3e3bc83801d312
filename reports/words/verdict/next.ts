// The field Next: what the reader should do, the most urgent first.
import { advice } from "../../../runner/core/advice.ts";
import { commandLines } from "../../../runner/core/command-lines.ts";
import { listedInProse } from "../../../runner/core/counts.ts";
import type { RunFacts } from "../../../runner/judging/index.ts";
import { actsOf } from "../faults.ts";
import { scalingInWords } from "../scaling.ts";
import { said } from "../sentences.ts";
import { missingAtEnd, unconfirmed } from "./recovery.ts";
import type { Result } from "./result.ts";

export function nextField(run: RunFacts, { next = [] }: Result): string[] {
  const { value, basis, remedies = [], qualifications = [] } = run.verdict;
  const recover = commandLines(advice("recover", run.run.id));
  if (basis.code === "unfinished") return [`unless it is still running, undo what it left with:${recover}`];
  if (basis.code === "not-undone" || actsOf(run).some(({ open }) => open)) return [`undo it now with:${recover}`];
  const isWatched = value !== "held" && run.run.firstFaultAt !== null;
  return said(
    isWatched && missingAtEnd(run).length > 0
      ? "check the platform now, as it may still need repair"
      : isWatched &&
          run.run.rules >= 3 &&
          unconfirmed(run).length > 0 &&
          `check that ${listedInProse(unconfirmed(run))} recovered`,
    ...next,
    qualifications.some(({ code }) => code === "command-failed") && "find out why your command failed",
    ...(run.scaling ?? []).map((one) => scalingInWords(one, run).next),
    ...remedies.map(
      ({ change, command }) =>
        `try ${change}${command === undefined ? "" : `:${commandLines(...command.split("\n"))}`}`,
    ),
  );
}
