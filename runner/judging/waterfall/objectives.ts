import { faultBar } from "../history.ts";
import type { FaultHistory } from "../run-history.ts";
import { windowOf } from "../slo/finding.ts";
import { recoveryFrom } from "../slo/recovery.ts";
import type { Step, WaterfallInput } from "./steps.ts";

export const sloStep = "SLO met";

/** When all that the drill's objectives are about was well again: every probe that one of them names. */
export function sloMet(fault: FaultHistory, input: WaterfallInput): Step[] {
  const { scenario } = input.started;
  const begun = faultBar(fault);
  const endMs = windowOf(input).toMs;
  const step = sloStep;
  const found = scenario.slos.flatMap((slo) => {
    const probe = slo.never === undefined ? input.probes.find(({ name }) => name === slo.probe) : undefined;
    return probe
      ? [
          {
            slo,
            recovery: recoveryFrom(fault, input.faults, {
              probe,
              endMs,
              stableForMs: scenario.recovery.stableFor,
              limitMs: slo.recoversWithin,
            }).recovery,
          },
        ]
      : [];
  });
  if (found.length === 0) return [];
  const open = found.find(({ recovery }) => recovery === null || recovery.at.max === Infinity);
  if (open) return [{ step, at: null, source: "probes", remark: { code: "not-seen", detail: open.slo.name } }];
  const wrong = found.filter(({ recovery }) => recovery!.wasBad);
  if (wrong.length === 0) return [{ step, at: begun, source: "probes", remark: { code: "never-bad" } }];
  const last = wrong.reduce((a, b) => (b.recovery!.at.max > a.recovery!.at.max ? b : a));
  const at = { min: Math.max(begun.min, ...wrong.map(({ recovery }) => recovery!.at.min)), max: last.recovery!.at.max };
  return [{ step, at, source: `probe ${last.slo.probe}`, remark: { code: "last-slo", slo: last.slo.name } }];
}
