import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { Absence, Ending, Trouble } from "../../runner/journal/index.ts";
import type { RunFacts } from "../../runner/judging/index.ts";
import { aside, because, clauses, firstClauses } from "./sentences.ts";
import { watchedByKind } from "./watched.ts";

/** From the facts, or as it was recorded where a journal has only the text. */
export function reasonOfEnd({ ending, outcomeReason }: RunFacts["run"]): string {
  return ending ? endingInWords(ending) : outcomeReason;
}

/** Why a run ended, in one line. */
export function endingInWords(ending: Ending): string {
  const { gist, details } = partsOfEnding(ending);
  return `${gist}${because(details)}`;
}

/** The same in two parts, which a headline makes two sentences of. `details` is empty where there are none. */
export function partsOfEnding(ending: Ending): { readonly gist: string; readonly details: string } {
  const told = (gist: string, ...details: readonly (string | undefined)[]) => ({
    gist,
    details: firstClauses(details.flatMap((one) => one || [])),
  });
  const still = (troubles: readonly Trouble[]): string[] => troubles.map((one) => troubleInWords(one, "still"));
  const left = "absent" in ending ? [...still(ending.troubles), ...ending.absent.map(absenceInWords)] : [];
  switch (ending.code) {
    case "recovered":
      return ending.lost.length === 0
        ? told("every probe was good again")
        : told("something was permanently lost, and everything else recovered", ...still(ending.lost));
    case "recovery-timeout":
      return told(
        `the recovery timeout of ${time(ending.timeoutMs)} ran out${left.length === 0 ? " before the recovery had lasted long enough" : ""}`,
        ...left,
      );
    case "no-baseline": {
      const { forMs, withinMs, troubles, stalled } = ending;
      const starved =
        stalled &&
        `firedrill itself got no CPU time for ${time(stalled.forMs)} of ${time(stalled.ofMs)}, as its machine is too busy`;
      const causes =
        starved || troubles.length > 0
          ? [starved, ...troubles.map((one) => troubleInWords(one, "failed"))]
          : ["the probes were good only on and off"];
      return told(`no steady state of ${time(forMs)} within ${time(withinMs)}`, ...causes);
    }
    case "stop-condition":
      return told(
        troubleInWords(ending.trouble, "failed", ending.badForMs <= 1 ? "" : ` for ${time(ending.badForMs)}`),
      );
    case "halted": {
      const why = {
        timeout: `the platform hadn't recovered after ${time(ending.timeoutMs)}`,
        loss: "something was permanently lost",
        "open-wall": "a wall was breached",
      }[ending.at];
      return told(`${why}, so no more targets were hit`, ...left);
    }
    case "not-injected":
      return told(`fault ${ending.fault} could not be injected: ${ending.why}`);
    case "not-undone":
      return told(clauses(...ending.faults.map(({ fault, why }) => `fault ${fault}: ${why}`)));
    case "ended-by-hand":
      return told(
        `the measurement was ended early${aside(ending.why)}${ending.troubles.length === 0 ? ", with every probe good" : ""}`,
        ...still(ending.troubles),
      );
    case "recorded":
      return told(ending.text);
  }
}

/** Such as `writes failed for 60 s (probe writes: connection refused)`. */
function troubleInWords({ stream, kind, isWall, value, why }: Trouble, tense: "failed" | "still", lasted = ""): string {
  const label = isWall ? stream : `probe ${stream}`;
  if (value !== "bad") return `there was no ${value === "unknown" ? "data" : "answer"} from ${label}${aside(why)}`;
  const what = watchedByKind(kind)?.[tense] ?? { failed: "checks failed", still: "checks were still failing" }[tense];
  return `${what}${lasted} (${label}${because(why)})`;
}

export function absenceInWords(absence: Absence): string {
  switch (absence.code) {
    case "member":
      return `etcd member ${absence.name} ${absence.why === undefined ? "is gone" : `does not answer${aside(absence.why)}`}`;
    case "machine":
      return `machine ${absence.name} is ${absence.state ?? "gone"}`;
    case "node":
      return `node ${absence.name} is ${absence.state}`;
    case "group":
      return `group ${absence.name} has ${absence.has} of ${absence.counts === "machines" ? `${count(absence.of, "machine")} in service` : `${count(absence.of, "node")} ready`}`;
    case "workload":
      return `${absence.name} in ${absence.namespace} has ${absence.has} of ${count(absence.of, "pod")} ready`;
    case "job":
      return `job/${absence.name} in ${absence.namespace} has failed permanently${aside(absence.why)} and has to be created again`;
    case "refresh":
      return `instance refresh ${absence.id} of group ${absence.group} was given up (${absence.status}${because(absence.why)}), and has to be started again`;
    case "recorded":
      return absence.text;
    case "unchecked":
      return `the platform couldn't be checked${aside(absence.why)}`;
  }
}
