import { count } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { NoteFact, RunFacts } from "../../runner/judging/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { absenceInWords, endingInWords } from "./endings.ts";
import { firstClauses } from "./sentences.ts";

/** @param calls of the run, if the note may be about them */
export function noteInWords(note: NoteFact, calls?: RunFacts["calls"]): string {
  switch (note.code) {
    case "recorded":
      return note.text;
    case "output":
      return `command: ${note.text}`;
    case "warning":
      return `warning: ${note.text}`;
    case "protected":
      return `environment ${note.environment} is protected, and --allow-protected was given; the command that repeats this run leaves that flag out, as it has to be typed each time`;
    case "partial-baseline":
      return `measuring the remaining probes, though there was ${endingInWords({ ...note, code: "no-baseline" })}`;
    case "lagging":
      return `answers from probe ${note.stream} lag by up to ${time(note.delayMs)}, so the run waits that much longer for recovery`;
    case "time-limit":
      return `fault ${note.fault} has reached its time limit of ${time(note.lastedMs)} and is being undone`;
    case "waiting":
      return `the probes are good, but not everything that was hit is back: ${firstClauses(note.absent.map(absenceInWords))}`;
    case "slept":
      return `firedrill's machine slept for ${roughTime(note.forMs)}: nothing is known about that time, and it counts towards every deadline`;
    case "clock-set":
      return `the clock of firedrill's machine was set ${note.byMs > 0 ? "ahead" : "back"} by ${roughTime(Math.abs(note.byMs))}: durations are not affected, and times of day in the report follow the clock as it was at the start`;
    case "not-watched":
      return `${{ machines: "machines", cluster: "the targets in Kubernetes", pod: `pod ${note.name}`, fault: `the progress of fault ${note.name}` }[note.what]} can't be watched: ${note.why}`;
    case "unreadable":
      return `${note.what} could not be read: ${note.why}`;
    case "leases-denied":
      return `the age of the nodes' reports is unknown: these credentials may not watch leases in ${note.namespace}`;
    case "job-denied":
      return `job/${note.name} in ${note.namespace} has lost a pod and may have given up, but these credentials may not get jobs; check with: kubectl -n ${quoted(note.namespace)} get job ${quoted(note.name)}`;
    case "refresh-unchecked":
      return `couldn't check whether an instance refresh has failed: ${note.why ?? "these credentials lack autoscaling:DescribeInstanceRefreshes"}`;
    case "undo-error":
      return `undo of ${note.fault}: ${note.why}`;
    case "close-error":
      return `a probe did not close cleanly: ${note.why}`;
    case "stop-condition":
      return `stop condition: ${note.because ? endingInWords(note.because) : note.reason}`;
    case "undelivered":
      return `${note.to} could not be notified of ${note.about === "broken" ? "what is not undone" : `the ${note.about}`}: ${note.why}`;
    case "stalls":
      return `firedrill itself stalled and could not observe: ${count(note.times, "time")}, ${time(note.longestMs)} at the longest, ${time(note.totalMs)} in all`;
    case "calls": {
      const actions = Object.entries(calls!.byAction).sort((a, b) => b[1] - a[1]);
      return `${count(
        actions.reduce((total, [, made]) => total + made, 0),
        "call",
      )} to AWS, ${calls!.mostInASecond} in the busiest second: ${actions.map(([action, made]) => `${action} ${made}`).join(", ")}`;
    }
    case "unsent":
      return `load ${note.load}, endpoint ${note.endpoint}${note.copiedTo === undefined ? "" : `, its copy to ${note.copiedTo}`}: ${note.unsent} of ${count(note.of, "request")} were not sent, as firedrill could not keep up: the platform got less load than the drill says`;
    case "gap":
      return `the journal has a gap: entry ${note.entry} comes after entry ${note.after}`;
    case "repeated":
      return `the journal has ${count(note.entries, "entry", "entries")} twice: each counts once`;
    case "newer-format":
      return `this journal has format ${note.version}; this firedrill knows up to ${note.known}`;
    case "unknown-type":
      return `entries of type ${note.type} were left out: this firedrill doesn't know them`;
    case "unfinished":
      return "the journal stops here: the run did not end";
  }
}
