import type {
  JudgedFault,
  JudgedRun,
  JudgedSlo,
  JudgedStream,
  Outage,
  VerdictValue,
} from "../../runner/judging/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { countOutages } from "./slos.ts";
import { outageLength } from "./times.ts";

/** A sign beside each verdict, as colour alone is not seen by everyone. */
export const signs: Readonly<Record<VerdictValue, string>> = { held: "✓", broken: "✗", inconclusive: "?" };

/** What the exit code means, as the README's table says it. */
export function exitMeaning(code: number): string {
  switch (code) {
    case 0:
      return "every SLO held";
    case 1:
      return "an SLO was broken";
    case 2:
      return "bad input; nothing was touched";
    case 3:
      return "refused by the guard; nothing was touched";
    case 4:
      return "inconclusive";
    case 5:
      return "aborted; all faults were restored";
    case 6:
      return "something could not be undone";
    case 7:
      return "every SLO held, and the command failed";
    case 130:
      return "interrupted; all faults were restored";
    default:
      return "unknown";
  }
}

/** Faults, and responses to them, that may still be in place. */
export function openFaults(run: JudgedRun): readonly JudgedFault[] {
  return [...run.faults, ...(run.responses?.given ?? [])].filter((fault) => fault.open);
}

/**
 * Whether a fault took effect, and for as long as it was to, where that is in doubt; null when it was seen to, or
 * nothing is recorded of that.
 */
export function effectInWords({ effect }: JudgedFault): string | null {
  switch (effect?.value) {
    case "hit-nothing":
      return `HIT NOTHING: ${effect.says}`;
    case "not-seen":
      return `NO EFFECT SEEN: ${effect.says}`;
    case "unobservable":
      return `whether it took effect can't be seen: ${effect.says}`;
    default:
      return effect?.over ? effect.over.says : null;
  }
}

/** What to type when something may still be broken. */
export function recoverCommand(run: JudgedRun): string {
  return `firedrill recover ${quoted(run.run.id)}`;
}

/** Why an SLO has its verdict, and what was behind it where that is known. */
export function reasonOf({ reason, cause }: JudgedSlo): string {
  return [reason, cause ?? ""].filter((text) => text !== "").join("; ");
}

/** How many of each verdict, such as `3 held, 1 broken`. */
export function tally(run: JudgedRun): string {
  const parts = (["held", "broken", "inconclusive"] as const)
    .map((value) => ({ value, count: run.slos.filter((slo) => slo.verdict === value).length }))
    .filter(({ count }) => count > 0)
    .map(({ value, count }) => `${count} ${value}`);
  return parts.length === 0 ? "no SLO judged" : parts.join(", ");
}

/** The outage of a stream that may have been longest, as an SLO on the longest outage tells it. */
export function longestOutage(outages: readonly Outage[]): Outage | null {
  return outages.reduce<Outage | null>(
    (longest, outage) => (longest === null || outage.length.max > longest.length.max ? outage : longest),
    null,
  );
}

/** Those that were outages for sure: late answers on a busy machine look like one, too. */
export function certainOutages(outages: readonly Outage[]): Outage[] {
  return outages.filter(({ length }) => length.min > 0);
}

export function outagesInWords(outages: readonly Outage[]): string {
  const certain = certainOutages(outages).length;
  return countOutages({ certain, possible: outages.length - certain });
}

/** A stream in one sentence, for those who can't see its lane. */
export function streamInWords(stream: JudgedStream): string {
  const longest = longestOutage(stream.outages);
  const outages =
    longest === null ? "no outage" : `${outagesInWords(stream.outages)}, the longest ${outageLength(longest)}`;
  return `${stream.good} good, ${stream.bad} bad, ${stream.unknown} unknown; ${outages}`;
}
