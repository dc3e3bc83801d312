import { time } from "../../runner/core/durations.ts";
import type { NoticeWords } from "../../runner/notifying/index.ts";
import { quoted } from "../../scenarios/shell.ts";

/** What webhooks and Slack are told of a run. */
export const noticeWords: NoticeWords = {
  start({ scenario, environment, run }, plan) {
    const first = time(scenario.baseline.for);
    const hits = plan?.faults.map(
      ({ says, when }) => `${says}${when === "0s" ? "" : ` (${/^\d/.test(when) ? `${when} later` : when})`}`,
    );
    const what =
      hits === undefined
        ? `Nothing will be broken until all has been steady for ${first}.`
        : hits.length === 0
          ? "It breaks nothing."
          : `Once all has been steady for ${first}: ${hits.join("; ")}.`;
    return `A drill is starting in ${environment.name}: ${scenario.title}. ${what} To stop it: firedrill stop --run ${quoted(run)}`;
  },
  abort(entry) {
    const why =
      entry.type === "fault.failed"
        ? `fault ${entry.fault} could not be injected: ${entry.error}`
        : entry.type === "phase"
          ? "it was interrupted, or could not go on"
          : entry.reason;
    return `The drill is ending early, and what it broke is being restored: ${why}`;
  },
  broken({ environment, run }, broken) {
    if (broken.length === 0) return `Undone in ${environment.name}: everything that the run had left broken.`;
    const each = broken.map(
      ({ fault, says, since, tried }) =>
        `fault ${fault} (${says}), since ${since}${tried === null ? "" : `: ${tried}`}`,
    );
    return `Not undone in ${environment.name}: ${each.join("; ")}. Unless its watchdog gets there first, undo it with: firedrill recover ${quoted(run)}`;
  },
  verdict: ({ run, verdict }) => `${verdict.headline}${run.reportUrl === undefined ? "" : ` Report: ${run.reportUrl}`}`,
};
