import { sloForms, type SloForm } from "../../../scenarios/schema.ts";
import type { SloBasis } from "../facts/slo.ts";
import type { SloFacts } from "../judged-run.ts";
import { isMeasured } from "../measured.ts";
import type { ProbeHistory } from "../run-history.ts";
import { judgeAvailability } from "./availability.ts";
import { judgeConsistent } from "./consistent.ts";
import { judgeDuplicates, judgeLossless, judgeOrdered } from "./events.ts";
import { judgeErrorBudget } from "./error-budget.ts";
import { notMeasured, type Finding, type SloInput, type Window } from "./finding.ts";
import { judgeLatency } from "./latency.ts";
import { judgeLongestOutage } from "./longest-outage.ts";
import { judgeAlways, judgeNever } from "./presence.ts";
import { judgeRecovery } from "./recovers-within.ts";
import { countsRequests } from "./requests.ts";
import { judgeWall } from "./wall.ts";

const judges: Record<SloForm, (input: SloInput) => Finding> = {
  always: judgeAlways,
  never: judgeNever,
  availability: judgeAvailability,
  longestOutage: judgeLongestOutage,
  recoversWithin: judgeRecovery,
  latency: judgeLatency,
  errorBudget: judgeErrorBudget,
  consistent: judgeConsistent,
  lossless: judgeLossless,
  duplicates: judgeDuplicates,
  ordered: judgeOrdered,
};

/**
 * Judges one SLO on what its probe saw. An SLO that can't be judged is inconclusive, with the reason.
 *
 * @param input its window is null when the run has not the part that the SLO is about
 */
export function judgeSlo({
  window,
  ...input
}: Omit<SloInput, "window"> & { readonly window: Window | null }): SloFacts {
  const { slo } = input;
  const form = sloForms.find((one) => slo[one] !== undefined)!;
  const isWall = input.probe.wall !== undefined;
  const about = {
    name: slo.name,
    probe: slo.probe,
    form,
    slo,
    counts: isWall ? "attempts" : countsRequests(input.probe) ? "requests" : "answers",
  } as const;
  if (input.faults.length === 0) return { ...about, ...notMeasured({ code: "no-fault" }) };
  if (!window) return { ...about, ...notMeasured({ code: "no-time-after-fault" }) };
  const down = input.faults.some(isMeasured) ? downBefore(input.probe) : undefined;
  return {
    ...about,
    ...(down ? notMeasured(down) : (isWall ? judgeWall : judges[form])({ ...input, window })),
    part: window,
  };
}

/** What was down before others began isn't their doing. */
function downBefore({ streams }: ProbeHistory): SloBasis | undefined {
  return streams.flatMap(({ name, outages }) =>
    outages
      .filter(({ start, end }) => start.max < 0 && (end?.min ?? Infinity) > 0)
      .map(({ why }): SloBasis => ({ code: "down-before", stream: name, why })),
  )[0];
}
