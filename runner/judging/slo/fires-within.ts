import { faultBar, injectionsOf } from "../fault-times.ts";
import {
  atMost,
  gapIn,
  noData,
  notMeasured,
  timeOf,
  toleratedMs,
  usedOf,
  type Finding,
  type SloInput,
} from "./finding.ts";

/**
 * `firesWithin`: from the fault until the alert fires. That happened after the last check that found it quiet was sent,
 * and before the first that found it firing came back. Only our own clock is used, as the monitoring's may be off.
 */
export function judgeAlert({ slo, probe, window, faults, blind }: SloInput): Finding {
  const [fault] = slo.from === undefined ? faults : injectionsOf(slo.from, faults);
  if (!fault || fault.injectedMs === null) return notMeasured({ code: "no-fault", fault: slo.from });
  const [stream] = probe.streams;
  if (!stream || probe.streams.length > 1) return noData(probe.name);
  const began = faultBar(fault);
  const limitMs = slo.firesWithin!;

  // Here a pending alert counts as bad, too: it has a head start.
  const states = (stream.settled ?? stream).observations.toArray().filter(({ value }) => value !== "unknown");
  const before = states.findLast(({ end }) => end < began.min);
  if (before?.value === "bad") return notMeasured({ code: "alert-before", isCertain: true, why: before.why });

  const checks = stream.observations.toArray().filter(({ start, end }) => end >= began.min && start <= window.toMs);
  const fired = checks.find(({ value }) => value === "bad");
  const quiet = checks.filter(
    ({ value, start }) => value === "good" && start > began.min && start < (fired?.start ?? Infinity),
  );
  if (fired && quiet.length === 0) return notMeasured({ code: "alert-before", isCertain: false, why: fired.why });

  // It may have fired and cleared again while the monitoring didn't answer.
  let quietUntilMs = began.min;
  for (const { start } of quiet) if (start - quietUntilMs <= toleratedMs(probe)) quietUntilMs = start;
  const length = { min: Math.max(0, quietUntilMs - began.max), max: (fired?.end ?? Infinity) - began.min };
  const verdict = atMost(length, limitMs);
  const time = timeOf("time to alert", length);

  const later = checks.filter(({ start }) => start > quietUntilMs);
  const gap = { from: quietUntilMs, to: later.find(({ value }) => value !== "unknown")?.start ?? window.toMs };
  if (verdict === "inconclusive" && gap.to - gap.from > toleratedMs(probe))
    return notMeasured({
      code: "alert-unknown",
      gap: gapIn(stream.name, gap, blind),
      why: later[0]?.value === "unknown" ? later[0].why : "",
    });
  if (fired)
    return {
      verdict,
      measure: { code: "alert", length, bestMs: time.bestMs },
      basis: { code: "fired", why: fired.why },
      used: usedOf(time.bestMs, limitMs),
      times: [time],
    };
  const lastedMs = (fault.undoingMs ?? Infinity) - began.min;
  const why =
    states.findLast((one) => one.why !== "" && one.start >= began.min && one.start <= quietUntilMs)?.why ?? "";
  return {
    verdict,
    measure: { code: "no-alert", afterMs: length.min },
    basis: { code: "not-fired", why, ...(lastedMs < limitMs && { faultLastedMs: lastedMs }) },
    ...(verdict === "broken" ? { used: usedOf(length.min, limitMs), times: [time] } : { used: null }),
  };
}
