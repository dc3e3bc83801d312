import type { Bar } from "../../core/index.ts";
import type { Gap, Measure, SloBasis } from "../facts/slo.ts";
import type { Outage, VerdictValue } from "../judged-run.ts";
import { sharedOutages, type Silence } from "../outages.ts";
import { stalledMs } from "../observations.ts";
import type { ProbeHistory, StreamHistory } from "../run-history.ts";
import {
  atMost,
  countOutages,
  eachInWindow,
  endsUnknown,
  gapIn,
  isCertain,
  isKnown,
  noData,
  notMeasured,
  outagesIn,
  rank,
  silencesIn,
  timeOf,
  usedOf,
  type Finding,
  type SloInput,
} from "./finding.ts";
import { justMore } from "./recovers-within.ts";

/**
 * The longest outage of any stream that overlaps the window. The upper bound is the longest period without a good
 * answer, for whatever reason, so a gap in the data never counts as uptime.
 */
export function judgeLongestOutage(input: SloInput): Finding {
  const { slo, probe, window, blind, rules = 0 } = input;
  const lost = rules >= 3 && judgeLoss(input);
  if (lost) return lost;
  const limit = slo.longestOutage!;
  const measured = probe.streams.map((stream) => measureOf({ stream, probe, window, limit, blind }));
  const worst = measured.sort((a, b) => rank[b.verdict] - rank[a.verdict] || b.length.max - a.length.max)[0];
  if (!worst || !worst.isKnown) return noData(worst && probe.streams.length > 1 ? worst.stream.name : probe.name);

  const { outage, length, bestMs, verdict, stream, gap } = worst;
  const all = countOutages(
    [...Map.groupBy(measured, (one) => one.stream.by?.target).entries()].flatMap(([target, some]) =>
      target === undefined
        ? some.flatMap(({ outages }) => outages)
        : sharedOutages(some.flatMap((one) => one.outages.map((seen) => ({ outage: seen, by: one.stream.name })))),
    ),
  );
  const measure: Measure = { code: "outage", length, bestMs };
  const base = { verdict, measure, used: usedOf(bestMs, limit), times: [timeOf("longest outage", length, bestMs)] };
  if (outage && verdict !== "inconclusive") {
    const whose = probe.streams.length > 1 && { stream: stream.name };
    return {
      ...base,
      basis: {
        code: "longest-outage",
        ...whose,
        isCertain: isCertain(outage),
        certain: all.certain,
        ...(all.possible > 0 && { possible: all.possible }),
        isOpen: outage.end === null,
        why: outage.why,
        ...(gap && { gap }),
      },
    };
  }
  if (verdict === "held") {
    if (gap) return { ...base, basis: { code: "gap", gap, beside: all } };
    return {
      ...base,
      measure: { code: "no-outage", resolutionMs: length.max },
      basis: { code: "steady", everyMs: intervalMs(stream, probe) },
      used: 0,
    };
  }
  const basis = whyOpen(worst, probe, limit, blind);
  if (!outage && length.max === Infinity) return notMeasured(basis);
  return { ...base, measure: outage || gap ? measure : { code: "nothing" }, basis, used: outage ? base.used : null };
}

/** Lost data stays lost, so that outage exceeds any limit, however soon the run ended. */
function judgeLoss({ slo, probe, window, stableForMs }: SloInput): Finding | undefined {
  const stream = probe.streams.find(({ isLost }) => isLost);
  const outage = stream && outagesIn(stream, window).find(({ end }) => end === null);
  if (!outage) return undefined;
  const last = { value: "bad", why: outage.why } as const;
  return {
    verdict: "broken",
    measure: { code: "no-recovery", afterMs: window.toMs, leastMs: outage.length.min },
    basis: { code: "not-recovered", last, down: [stream.name], of: probe.streams.length, isLost: true, stableForMs },
    used: Math.max(justMore, usedOf(outage.length.min, slo.longestOutage!)),
    times: [timeOf("longest outage", outage.length)],
  };
}

interface Measured {
  readonly stream: StreamHistory;
  readonly isKnown: boolean;
  readonly outages: readonly Outage[];
  /** The deciding outage: the certainly longest, or the possibly longest. Undefined if a gap decides. */
  readonly outage: Outage | undefined;
  readonly length: Bar;
  readonly bestMs: number;
  readonly verdict: VerdictValue;
  /** Set if a gap rather than an outage decides. */
  readonly gap?: Gap | undefined;
}

function measureOf({
  stream,
  probe,
  window,
  limit,
  blind,
}: Pick<SloInput, "probe" | "window" | "blind"> & {
  readonly stream: StreamHistory;
  readonly limit: number;
}): Measured {
  const outages = outagesIn(stream, window);
  const longest = outages.reduce<Outage | undefined>((a, b) => (a && a.length.min >= b.length.min ? a : b), undefined);
  const widest = outages.reduce<Outage | undefined>((a, b) => (a && a.length.max >= b.length.max ? a : b), undefined);
  const silences = silencesIn(stream, probe, window);
  const silence = silences.reduce<Silence | undefined>(
    (a, b) => (a && a.to - a.from >= b.to - b.from ? a : b),
    undefined,
  );
  const silentMs = silence ? silence.to - silence.from : 0;
  const certainMs = longest?.length.min ?? 0;
  // If it was still silent when the run ended, the outage's length is unknown.
  const isOpen = silences.some(({ to }) => to === window.toMs) && endsUnknown(stream, probe, window);
  const unseenMs = isOpen ? Infinity : Math.max(silentMs, 2 * intervalMs(stream, probe)) + (probe.delayMs ?? 0);
  const known = isKnown(stream, window);
  // Between two refusals with a gap in the data, the service may have been back.
  const seenMs = longest ? Math.min(certainMs, wholeMs(longest) - unseenOf(longest, blind)) : 0;
  const verdict = known
    ? atMost({ min: seenMs, max: Math.max(widest?.length.max ?? 0, unseenMs) }, limit)
    : "inconclusive";
  const base = { stream, isKnown: known, outages, verdict };
  // Either of two similar outages may have been the longest.
  const length = { min: certainMs, max: widest?.length.max ?? 0 };
  const bestMs = Math.max(0, ...outages.map(({ lengthMs }) => lengthMs));
  if (verdict === "broken") {
    // A gap in the data may hide a longer one.
    const hiddenMs = isOpen ? Infinity : silentMs;
    if (hiddenMs <= length.max) return { ...base, outage: longest, length, bestMs };
    return {
      ...base,
      outage: longest,
      length: { ...length, max: hiddenMs },
      bestMs,
      gap: silence && gapOf(silence, stream, blind),
    };
  }
  if (widest && widest.length.max >= unseenMs) return { ...base, outage: widest, length, bestMs };
  return {
    ...base,
    outage: undefined,
    length: { min: 0, max: unseenMs },
    bestMs: unseenMs / 2,
    gap: silence && (isOpen || silentMs >= unseenMs) ? gapOf(silence, stream, blind) : undefined,
  };
}

/** From the first refusal to the last, including gaps in the data. */
function wholeMs({ start, end, length }: Outage): number {
  return end ? end.min - start.max : length.min;
}

function unseenOf(outage: Outage | undefined, blind: SloInput["blind"]): number {
  return outage ? stalledMs(blind, outage.start.max, outage.end?.min ?? outage.start.max + outage.length.min) : 0;
}

function intervalMs({ requests }: StreamHistory, { everyMs }: ProbeHistory): number {
  return requests?.spacingMs ?? everyMs;
}

/** If checks were sent throughout, the answers were late; otherwise there is no data. */
function gapOf({ from, to }: Silence, stream: StreamHistory, blind: SloInput["blind"]): Gap {
  let isLate = false;
  eachInWindow(
    stream,
    { fromMs: from, toMs: to },
    (start, end, value) => (isLate ||= value === "good" && start > from && end > to),
  );
  return { ...gapIn(stream.name, { from, to }, blind), isLate };
}

function whyOpen(
  { outage, length, gap, stream }: Measured,
  probe: ProbeHistory,
  limit: number,
  blind: SloInput["blind"],
): SloBasis {
  if (outage && length.min > limit)
    return { code: "partly-unseen", stream: stream.name, unseenMs: unseenOf(outage, blind), why: outage.why };
  if (outage?.end === null) return { code: "not-over", afterMs: outage.length.min, why: outage.why };
  if (outage) return { code: "measured" };
  return gap
    ? { code: "gap", gap }
    : { code: "too-coarse", everyMs: intervalMs(stream, probe), resolutionMs: length.max };
}
