import type { SloFacts } from "../judged-run.ts";
import type { History, ProbeHistory } from "../run-history.ts";
import { windowOf, type Window } from "./finding.ts";

/**
 * Judges an SLO whose probe lags behind the platform, as an alarm does. It is held only by all the answers that may be
 * about its part of the run, and broken only by those that must be.
 *
 * @param part null when the run has no such part
 */
export function allowingForDelay(
  probe: ProbeHistory | undefined,
  part: Window | null,
  history: History,
  judgeIn: (window: Window | null) => SloFacts,
): SloFacts {
  if (!probe?.delayMs || !part || history.faults.length === 0) return judgeIn(part);
  const { delayMs } = probe;
  const { toMs: endMs } = windowOf(history);
  const open = (slo: SloFacts, doubt: "ended-too-soon" | "other-part"): SloFacts => ({
    ...slo,
    verdict: "inconclusive",
    used: null,
    lag: { delayMs, doubt },
  });

  const widest = {
    ...judgeIn({ fromMs: part.fromMs, toMs: Math.min(part.toMs + delayMs, endMs) }),
    part,
    lag: { delayMs },
  };
  if (widest.verdict === "inconclusive") return widest;
  if (widest.verdict === "held") {
    const recoveryFromMs = history.phases.findLast(({ phase }) => phase === "recover")?.fromMs ?? endMs;
    return endMs - recoveryFromMs >= delayMs ? widest : open(widest, "ended-too-soon");
  }
  // Before the first fault it was good, so early bad answers can only be about the fault.
  const fromMs = part.fromMs === 0 && widest.form !== "never" ? 0 : part.fromMs + delayMs;
  const isSure = fromMs < part.toMs && judgeIn({ fromMs, toMs: part.toMs }).verdict === "broken";
  return isSure ? widest : open(widest, "other-part");
}
