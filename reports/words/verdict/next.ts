// The field Next: what the reader should do, the most urgent first.
import { advice } from "../../../runner/core/advice.ts";
import { commandLines } from "../../../runner/core/command-lines.ts";
import type { RunFacts, SloFacts } from "../../../runner/judging/index.ts";
import { actsOf, cleanedUpBy } from "../../data/faults.ts";
import { scalingInWords } from "../scaling.ts";
import { said, type Maybe } from "../sentences.ts";
import { isSeenDown, missingAtEnd, whyNotRecovered } from "./recovery.ts";
import { divergedMembers, staleMember } from "../../data/recovery.ts";
import type { Result } from "./result.ts";

export function nextField(run: RunFacts, { next = [], slo }: Result): string[] {
  const { value, basis, remedies = [], qualifications = [] } = run.verdict;
  const recover = commandLines(advice("recover", run.run.id));
  if (basis.code === "unfinished" && cleanedUpBy(run) === undefined)
    return basis.isSilent
      ? [`undo what it left now with:${recover}`]
      : [`see with ${advice("status")} whether it is still running; if not, undo what it left with:${recover}`];
  if (actsOf(run).some(({ open, undone }) => open && undone))
    return [`correct what made the undo fail, and then repeat it with:${recover}`];
  if (basis.code === "not-undone" || actsOf(run).some(({ open }) => open)) return [`undo it now with:${recover}`];
  const stale = staleMember(run);
  return said(
    value !== "held" && run.run.firstFaultAt !== null && whatToCheck(run),
    divergedMembers(run).length > 0 && "compare the hashes of the etcd members, and replace each one that differs",
    stale && `stop sending clients to member ${stale} until you know why it was stale`,
    run.writes?.some(({ lost }) => lost.count > 0) && "find out why writes were lost; the report lists their ids",
    run.writes?.some(({ duplicated }) => duplicated.count > 0) &&
      "find out why writes were stored more than once; the report lists their ids",
    (slo?.basis.code === "not-read-back" || run.writes?.some(({ error }) => error !== undefined)) &&
      "check by hand whether acknowledged writes are missing",
    ...next,
    qualifications.some(({ code }) => code === "command-failed") &&
      "find out why your command failed, and whether it left its work unfinished",
    ...(run.scaling ?? []).map((one) => scalingInWords(one, run).next),
    isUnexplainedOverload(run) &&
      "add capacity or, if the service should have scaled, add an autoscaler probe to see why it did not",
    ...remedies.map(
      ({ change, command }) =>
        `try ${change}${command === undefined ? "" : `; to apply it, run:${commandLines(...command.split("\n"))}`}`,
    ),
  );
}

function whatToCheck(run: RunFacts): Maybe {
  if (run.run.outcome !== null && isSeenDown(run)) return "check the platform now, as it may still need repair";
  // Older rules did not wait for targets.
  const isUnknown = run.run.outcome === null || run.verdict.doubts.some(({ code }) => code === "return-unknown");
  const isUnconfirmed = run.run.rules >= 3 ? whyNotRecovered(run) : isUnknown || missingAtEnd(run)[0];
  return Boolean(isUnconfirmed) && "check that the platform has recovered";
}

/** A surge was too much for the service, and no probe watched whether it scaled. */
function isUnexplainedOverload({ faults, slos, scaling }: RunFacts): boolean {
  const isOverloaded = ({ probe, verdict }: SloFacts): boolean =>
    verdict === "broken" && faults.every(({ surge }) => surge?.probe === probe);
  return scaling === undefined && faults.length > 0 && slos.some(isOverloaded);
}
