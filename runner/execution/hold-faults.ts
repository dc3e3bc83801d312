import type { Scenario, Slo } from "../../scenarios/schema.ts";
import { definitionOf } from "../../scenarios/slo-forms.ts";
import { idInDrill, type Clock, type Plan } from "../core/index.ts";
import { statedShare } from "../judging/index.ts";
import { failoverLimits } from "../planning/index.ts";
import type { StreamState } from "./ask-repeatedly.ts";
import type { Injection } from "./injection.ts";

const checkEveryMs = 50;

/**
 * Waits while the faults that have a `hold` need to stay in force: for its minimum, and then until each probe is either
 * steady or has been failing for longer than its SLO allows, and no alert is awaited. A surge stays until every probe is
 * steady, so that a broken run still tells how long the scaling took. A fault that reaches its maximum is undone meanwhile.
 *
 * @throws the signal's reason
 */
export async function holdFaults(
  { scenario, plan, clock }: { readonly scenario: Scenario; readonly plan: Plan; readonly clock: Clock },
  injections: readonly Injection[],
  streams: readonly StreamState[],
  signal: AbortSignal,
): Promise<void> {
  const { stableFor } = scenario.recovery;
  const startMs = clock.now();
  const lastSteadyMs = new Map<StreamState, number>();
  const holds = injections.flatMap((injection) => {
    const { id } = injection.spec;
    const hold = plan.faults.find((fault) => fault.id === id)?.hold;
    if (!hold || !injection.inForce) return [];
    const minUntilMs = Math.max(injection.inForce.fromMs + hold.minMs, startMs + stableFor);
    return [{ injection, minUntilMs, limits: failoverLimits(id, scenario, plan) }];
  });
  // The others are meant to be bad until the undo.
  const settling = streams.filter(
    ({ probe }) =>
      !plan.targetProbes?.includes(probe) &&
      !scenario.slos.some((slo) => slo.probe === probe && definitionOf(slo).expectsBadAnswers),
  );
  for (;;) {
    const nowMs = clock.now();
    for (const stream of streams)
      if (stream.hasRecovered(stableFor, nowMs, statedShare(stream.probe, scenario))) lastSteadyMs.set(stream, nowMs);
    const isUndecided = (stream: StreamState, limitMs: number, minUntilMs: number): boolean => {
      const failingMs = nowMs - (lastSteadyMs.get(stream) ?? startMs);
      if (nowMs < minUntilMs + stream.delayMs) return true;
      // The whole error bar has to be over the limit, and a recovery just within it has to last.
      return failingMs > 0 && !stream.isLost && failingMs <= limitMs + stableFor + stream.resolutionMs;
    };
    const isNeeded = holds.some(
      ({ injection, minUntilMs, limits }) =>
        injection.isOpen &&
        limits.some(({ probe, limitMs }) =>
          streams.some((stream) => stream.probe === probe && isUndecided(stream, limitMs, minUntilMs)),
        ),
    );
    const isForAlert = awaitedAlerts({ scenario, clock }, injections, streams).some(({ from }) =>
      holds.some(({ injection: { isOpen, spec } }) => isOpen && spec.id === (from ?? spec.id)),
    );
    const isForSurge = holds.some(
      ({ injection, minUntilMs }) =>
        injection.isOpen &&
        injection.plan.surge &&
        settling.some((stream) => nowMs < minUntilMs || !(stream.isLost || stream.isSteady(stableFor, nowMs))),
    );
    if (!isNeeded && !isForAlert && !isForSurge) return;
    await clock.sleep(checkEveryMs, signal);
  }
}

/** The `firesWithin` SLOs whose alert has not fired since their fault, and still has time to. */
export function awaitedAlerts(
  { scenario, clock }: { readonly scenario: Scenario; readonly clock: Clock },
  injections: readonly Injection[],
  streams: readonly StreamState[],
): Slo[] {
  return scenario.slos.filter(({ probe, firesWithin, from }) => {
    if (firesWithin === undefined) return false;
    const fromMs = injections.find(({ plan }) => from === undefined || idInDrill(plan) === from)?.inForce?.fromMs;
    const stream = streams.find((one) => one.probe === probe);
    if (fromMs === undefined || !stream || stream.lastBadMs >= fromMs) return false;
    // The whole error bar has to be over the limit.
    return clock.now() <= fromMs + firesWithin + stream.resolutionMs;
  });
}
