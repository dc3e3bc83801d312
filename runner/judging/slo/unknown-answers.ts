import type { Gap } from "../facts/slo.ts";
import type { StreamHistory } from "../run-history.ts";
import type { Finding, SloInput, Window } from "./finding.ts";

/** If an error bar is mostly a time in which the probe said why it couldn't tell, checking more often won't help. */
export function withUnknownAnswers(finding: Finding, { probe, window, rules = 0 }: SloInput): Finding {
  const { verdict, measure, basis } = finding;
  if (rules < 4 || verdict !== "inconclusive" || (measure.code !== "outage" && measure.code !== "recovery"))
    return finding;
  if ((basis.code !== "measured" && basis.code !== "recovered") || basis.stalledMs !== undefined) return finding;
  const { min, max } = measure.length;
  const minMs = Math.max((max - min) / 2, probe.timeoutMs);
  const gap = probe.streams.flatMap((one) => gapsIn(one, window)).find(({ fromMs, toMs }) => toMs - fromMs > minMs);
  return gap ? { ...finding, basis: { code: "gap", gap } } : finding;
}

/** The stretches of unknown answers that follow a bad one, each with its last reason. */
function gapsIn({ name: stream, observations }: StreamHistory, window: Window): Gap[] {
  const gaps = new Map<number, Gap>();
  let fromMs: number | undefined;
  observations.each(
    (_start, toMs, value, why) => {
      if (value !== "unknown") fromMs = value === "bad" ? toMs : undefined;
      else if (fromMs !== undefined) gaps.set(fromMs, { stream, fromMs, toMs, why });
    },
    window.fromMs,
    window.toMs,
  );
  return [...gaps.values()];
}
