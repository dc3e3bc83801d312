import { roughTime, time } from "../../runner/core/durations.ts";
import type { Entry } from "../../runner/journal/index.ts";
import { ActNames } from "./act-names.ts";
import { signed } from "./lengths.ts";
import { noteInWords } from "./notes.ts";
import { because } from "./sentences.ts";
import { visible } from "./untrusted.ts";

/** Shorter stalls are left to the report, which counts them; here they would drown out the rest. */
const worthALineMs = 500;

/**
 * An entry as a plain line; undefined for those that would only flood it. `zeroMs`: the first fault on the run's clock.
 */
export type LineTeller = (entry: Entry, zeroMs: number | undefined) => string | undefined;

/** Prints a run as plain lines, for a pipe or a log file. What a fault does to many targets alike is one line. */
export function lineTeller(stamp: "date and time" | "time" = "date and time"): LineTeller {
  let lastEffect = "";
  const names = new ActNames();
  return (entry, zeroMs) => {
    names.hear(entry);
    const said = sayingOf(entry, (fault) => names.called(fault));
    if (said === undefined || (entry.type === "fault.effect" && said === lastEffect)) return undefined;
    if (entry.type === "fault.effect") lastEffect = said;
    const since = zeroMs === undefined ? "" : ` t+${signed((entry.t - zeroMs) / 1_000, 1)}s`;
    return `${stamp === "time" ? entry.at.slice(11, 19) : entry.at}${since}  ${visible(said)}`;
  };
}

/** @param called a fault or a response, by its id */
function sayingOf(entry: Entry, called: (fault: string) => string): string | undefined {
  switch (entry.type) {
    case "run.started":
      return `run ${entry.run}: ${entry.scenario.title} (seed ${entry.seed}, environment ${entry.environment.name})`;
    case "phase":
      return `phase: ${entry.phase}`;
    case "fault.intent":
      return `${called(entry.fault)}${entry.respondsTo === undefined ? "" : ` to ${entry.respondsTo}`}: ${entry.says}${entry.sum ? ` [${entry.sum}]` : ""}`;
    case "fault.injected":
      return `${called(entry.fault)}: injected`;
    case "fault.effect":
      return `${called(entry.fault)}: ${entry.took ? "" : "NO EFFECT SEEN: "}${entry.says}`;
    case "fault.over":
      return `${called(entry.fault)}: ENDED BY SOMEBODY ELSE: ${entry.says}`;
    case "fault.failed":
      return `${called(entry.fault)}: FAILED: ${entry.error}`;
    case "fault.undone":
      return `${called(entry.fault)}: ${entry.verified ? "undone" : "NOT UNDONE"}: ${entry.said}`;
    case "milestone":
      return entry.notYet === null
        ? undefined
        : `${entry.subject}: ${entry.facet} ${entry.state}${instanceOf(entry)}${entry.detail?.["why"] === undefined ? "" : `: ${entry.detail["why"]}`}`;
    case "abort":
      return `stop condition: ${entry.reason}`;
    case "note":
      return `note: ${entry.text}`;
    case "blind":
      return entry.to - entry.from < worthALineMs
        ? undefined
        : `note: firedrill itself stalled for ${time(entry.to - entry.from)} and saw nothing`;
    case "notification":
      return entry.outcome === "delivered"
        ? undefined
        : `note: ${noteInWords({ code: "undelivered", to: entry.to, about: entry.about, why: entry.outcome })}`;
    case "run.ended":
      return `ended (${entry.outcome}): ${entry.reason}`;
    default:
      return undefined;
  }
}

/** A machine, its replacement and the others of its group may all have one name. */
function instanceOf({
  facet,
  detail,
}: {
  readonly facet: string;
  readonly detail?: Readonly<Record<string, unknown>>;
}): string {
  const id = detail?.["id"];
  return (facet === "instance" || facet === "group") && typeof id === "string" && id.startsWith("i-") ? ` (${id})` : "";
}

/** A stream has gone down, or is back after so long. */
export type Turn =
  | { readonly stream: string; readonly why: string }
  | { readonly stream: string; readonly downMs: number };

export function turnLine(turn: Turn): string {
  return "why" in turn
    ? `DOWN: ${turn.stream}${because(turn.why)}`
    : `back: ${turn.stream}, after about ${roughTime(turn.downMs)}`;
}
