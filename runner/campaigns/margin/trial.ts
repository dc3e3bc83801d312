import { z } from "zod";
import { list, number, probeWordingSchema, text } from "../../core/index.ts";
import { qualificationSchema, verdictFields, type JudgedRun, type RequestSlice } from "../../judging/index.ts";

const share = number.nullable();

/** One run of a margin, reduced to what the search and its report need. */
export const trialSchema = z.object({
  run: text,
  value: number,
  /**
   * An inconclusive run counts neither for nor against its value. A run counts as broken, whatever its verdict, if the
   * platform stayed down or the load alone was too much.
   */
  result: z.enum(["held", "broken", "inconclusive"]),
  qualifications: list(qualificationSchema).optional(),
  /** The sentence of the run's verdict, and its fields. */
  says: text,
  fields: verdictFields.optional(),
  /** What the SLO that broke, or came closest to its limit, measured. */
  figure: z.object({ of: text, measured: text }).optional(),
  /** Its load alone was too much, so no fault was injected. */
  isOverloaded: z.boolean(),
  /** At full load once the faults were over; null where that wasn't seen. */
  after: z.enum(["recovers", "stays-down"]).nullable(),
  /** The share of the load at which it was last seen healthy; null if it never was. */
  backAt: share,
  /** It was given every step down to no load at all, and didn't recover. */
  isStuck: z.boolean(),
  brokenSlos: list(text),
  /** The probes that went bad, in order, counted from the first fault. */
  gaveOut: list(z.object({ probe: text, kind: text, wording: probeWordingSchema.optional(), why: text, atMs: number })),
  /** The share of good answers: before the faults, while they lasted, and at the end of the time at full load. */
  answered: list(z.object({ of: text, areRequests: z.boolean(), before: share, during: share, after: share })),
});
export type Trial = z.output<typeof trialSchema>;

/** The end of a run is taken to be at least this long: one answer says little. */
const shortestEndMs = 2_000;

/**
 * @param mayOverload whether the value is a load, and the platform was healthy before this run. Then failures without
 *   a fault are due to the value
 */
export function trialOf(judged: JudgedRun, value: number, mayOverload: boolean): Trial {
  const { run, verdict, notes, scenario } = judged;
  const steps = notes.flatMap(({ atMs, fact }) => (fact?.code === "load-step" ? [{ ...fact, atMs }] : []));
  const { ending } = run;
  const hasRecovered = ending?.code === "recovered" || (ending?.code === "stop-condition" && ending.recovered);
  const backAt = hasRecovered ? 1 : (steps.find(({ isBack }) => isBack)?.share ?? null);
  const hasFault = run.firstFaultAt !== null;
  const toMs =
    steps.find((step) => step.share === 1)?.atMs ??
    judged.phases.find(({ phase }) => phase === "done")?.fromMs ??
    run.endMs;
  const end = { fromMs: toMs - Math.max(scenario.recovery.stableFor, shortestEndMs), toMs };
  // Without a bad answer, it may be firedrill that couldn't keep up.
  const endsBad = judged.probes.some(({ streams }) =>
    streams.some(({ segments }) => segments.some((one) => one.value === "bad" && overlapMs(one, end) > 0)),
  );
  const wasLowered = steps.some((step) => step.share < 1);
  const staysDown = hasFault && wasLowered && endsBad;
  const isOverloaded = mayOverload && run.ending?.code === "no-baseline" && !run.ending.stalled && endsBad;
  // A run that held under less load than it was meant to send says nothing about that load.
  const isLighter = verdict.value === "held" && notes.some(({ fact }) => fact?.code === "unsent");
  return {
    run: run.id,
    value,
    result: staysDown || isOverloaded ? "broken" : isLighter ? "inconclusive" : verdict.value,
    ...(verdict.qualifications && { qualifications: verdict.qualifications }),
    says: isLighter ? notes.find(({ fact }) => fact?.code === "unsent")!.text : verdict.summary,
    fields: verdict.fields,
    figure: verdict.figure,
    isOverloaded,
    after: staysDown ? "stays-down" : hasFault && backAt === 1 ? "recovers" : null,
    backAt,
    isStuck: wasLowered && backAt === null && run.outcome !== null && run.outcome !== "interrupted",
    brokenSlos: judged.slos.flatMap((slo) => (slo.verdict === "broken" ? slo.name : [])),
    gaveOut: gaveOutIn(judged),
    answered: answeredIn(judged, end),
  };
}

interface Stretch {
  readonly fromMs: number;
  readonly toMs: number;
}

function overlapMs(one: Stretch, other: Stretch): number {
  return Math.max(0, Math.min(one.toMs, other.toMs) - Math.max(one.fromMs, other.fromMs));
}

function gaveOutIn({ probes }: JudgedRun): Trial["gaveOut"] {
  return probes
    .flatMap(({ name: probe, kind, wording, streams }) =>
      streams
        .flatMap(({ segments }) => segments.filter(({ value, toMs }) => value === "bad" && toMs > 0))
        .toSorted((a, b) => a.fromMs - b.fromMs)
        .slice(0, 1)
        .map(({ why, fromMs }) => ({
          probe,
          kind,
          ...(wording && { wording }),
          why,
          atMs: Math.max(0, Math.round(fromMs)),
        })),
    )
    .toSorted((a, b) => a.atMs - b.atMs);
}

function answeredIn({ run, probes, loads = [], faults, waterfall }: JudgedRun, end: Stretch): Trial["answered"] {
  // A kill is over when its targets are back.
  const endsMs = faults.flatMap(({ id, undone, intentMs }) =>
    undone
      ? undone.atMs
      : waterfall.filter(({ fault }) => fault === id).map(({ whole }) => intentMs + (whole?.max ?? Infinity)),
  );
  const overMs = Math.min(end.toMs, Math.max(...endsMs, shortestEndMs / 2));
  const phasesOf = (countIn: (stretch: Stretch) => (readonly [good: number, bad: number])[]) => {
    const shareIn = (stretch: Stretch): number | null => {
      const [good, bad] = countIn(stretch).reduce((sum, one) => [sum[0] + one[0], sum[1] + one[1]], [0, 0]);
      return good + bad === 0 ? null : good / (good + bad);
    };
    if (run.firstFaultAt === null) return { before: shareIn(end), during: null, after: null };
    return {
      before: shareIn({ fromMs: -Infinity, toMs: 0 }),
      during: shareIn({ fromMs: 0, toMs: overMs }),
      after: shareIn({ fromMs: Math.max(end.fromMs, Math.min(overMs, end.toMs - shortestEndMs / 2)), toMs: end.toMs }),
    };
  };
  const ofRequests = (of: string, slices: readonly RequestSlice[]) => ({
    of,
    areRequests: true,
    ...phasesOf((stretch) =>
      slices.map(({ atMs, forMs, ok, failed }) => {
        const part = overlapMs({ fromMs: atMs - forMs / 2, toMs: atMs + forMs / 2 }, stretch) / forMs;
        // A slice across the first fault would show its failures before it.
        const weight = stretch.toMs === 0 && atMs + forMs / 2 > 0 ? 0 : part;
        return [weight * ok, weight * Object.values(failed).reduce((sum, count) => sum + count, 0)];
      }),
    ),
  });
  return [
    ...probes.map(({ name, streams }) => {
      const slices = streams.flatMap(({ requests }) => requests?.slices ?? []);
      if (slices.length > 0) return ofRequests(name, slices);
      const segments = streams.flatMap((stream) => stream.segments);
      const timeIn = (stretch: Stretch) =>
        segments.map((one) => {
          const ms = overlapMs(one, stretch);
          return [one.value === "good" ? ms : 0, one.value === "bad" ? ms : 0] as const;
        });
      return { of: name, areRequests: false, ...phasesOf(timeIn) };
    }),
    ...[...Map.groupBy(loads, ({ load }) => load)].map(([name, parts]) =>
      ofRequests(
        name,
        parts.flatMap(({ slices, copiedTo }) => (copiedTo === undefined ? slices : [])),
      ),
    ),
  ];
}
