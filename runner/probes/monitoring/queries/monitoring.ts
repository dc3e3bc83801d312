import { z } from "zod";
import {
  DeadlineExceeded,
  exitCodes,
  ExpectedError,
  messageOf,
  withDeadline,
  type Answer,
} from "../../../core/index.ts";
import type { OpenProbe, Probe, ProbeContext, ProbeLimits, ProbeStream } from "../../../kinds/index.ts";
import { QueryRefused, type Point, type Sample, type TimeRange } from "../../../platform/index.ts";
import { namesOf } from "../../counts.ts";

const comparison = /^(==|!=|<=|>=|<|>) ?(-?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?)$/i;
const operators: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  "==": (a, b) => a === b,
  "!=": (a, b) => a !== b,
  "<=": (a, b) => a <= b,
  ">=": (a, b) => a >= b,
  "<": (a, b) => a < b,
  ">": (a, b) => a > b,
};
/** The share of a check's timeout that the service gets, which leaves time to say why there is no answer. */
const patience = 0.9;
/** For loading a client and reading how an alarm is defined. */
const setUpMs = 20_000;
/** The judge tolerates a gap of this many intervals between answers, so each answer has to cover that long. */
const coveredIntervals = 2.5;

export const comparisonSchema = z
  .string()
  .regex(comparison, { error: "give a comparison with a number, such as >= 5 or < 0.01" })
  .describe("The comparison that every value must satisfy, such as `>= 5` or `< 0.01`");

export const missingSeriesSchema = z
  .enum(["unknown", "ignore"])
  .optional()
  .describe(
    "If a query is good but returns fewer series than before the fault, the result is unknown by default. With `ignore`, it is good",
  );
type MissingSeries = z.output<typeof missingSeriesSchema>;

export type Asking = Pick<ProbeContext, "world" | "clock" | "name" | "timeoutMs" | "expectsAlert">;

export interface Question extends ProbeLimits, Pick<OpenProbe, "endBaseline">, Pick<ProbeStream, "dataAgeMs"> {
  check(signal: AbortSignal): Promise<Answer>;
}

/**
 * A probe that asks a monitoring service. What the service rejects stops the drill before anything is broken. If it is
 * merely down, the answer is unknown: that says nothing about the platform.
 *
 * @param questionOf may ask the service how far behind it is, and throws if it can't find out
 */
export function monitoring<P extends object>(
  service: string,
  questionOf: (spec: Parameters<Probe<P>["open"]>[0], asking: Asking, signal: AbortSignal) => Promise<Question>,
): Required<Pick<Probe<P>, "preflight" | "open">> {
  const whyNot = (error: unknown): string =>
    error instanceof QueryRefused || error instanceof DeadlineExceeded
      ? error.message
      : `${service} can't be queried: ${messageOf(error)}`;

  async function checked(spec: Parameters<Probe<P>["open"]>[0], asking: Asking) {
    const inTime = <T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> =>
      withDeadline(asking.clock, asking.timeoutMs * patience, service, work);
    const refuse = (error: unknown): never => {
      if (error instanceof ExpectedError) throw error;
      throw ExpectedError.ofProbe(
        asking.name,
        whyNot(error),
        error instanceof QueryRefused ? exitCodes.badInput : exitCodes.inconclusive,
        { cause: error },
      );
    };
    const { check, ...rest } = await withDeadline(
      asking.clock,
      Math.max(asking.timeoutMs, setUpMs),
      service,
      (signal) => questionOf(spec, asking, signal),
    ).catch(refuse);
    await inTime(check).catch((error: unknown) => error instanceof QueryRefused && refuse(error));
    return {
      ...rest,
      check: () => inTime(check).catch((error: unknown): Answer => ({ value: "unknown", why: whyNot(error) })),
    };
  }

  return {
    preflight: checked,
    async open(spec, context) {
      const { delayMs, settleMs, check, dataAgeMs, endBaseline } = await checked(spec, context);
      return {
        streams: [{ name: context.name, indirect: true, delayMs, settleMs, check, dataAgeMs }],
        endBaseline,
        close: async () => {},
      };
    },
  };
}

/**
 * Keeps the series that are left from answering for one that has vanished. They are counted rather than matched, as the
 * replacement of a pod or a machine has other labels.
 */
export function expectedSeries(missingSeries: MissingSeries) {
  let expected = new Set<string>();
  let isBaseline = true;
  return {
    endBaseline: (): void => void (isBaseline = false),
    check(samples: readonly Sample[], answer: Answer): Answer {
      if (answer.value !== "good" || missingSeries === "ignore") return answer;
      const present = new Set(samples.map(({ labels }) => labels));
      if (isBaseline) expected = present;
      if (present.size >= expected.size) return answer;
      return {
        value: "unknown",
        why: `no data for ${namesOf([...expected].filter((labels) => !present.has(labels)).sort())}`,
      };
    },
  };
}

/** An alert without data, or with a failing rule, says nothing about the platform. But it is known not to fire. */
export function notEvaluated(why: string, { expectsAlert }: Asking): Answer {
  return { value: expectsAlert ? "good" : "unknown", why };
}

/** One value that fails the comparison makes the answer bad, whatever the others are. */
export function compared(samples: readonly Sample[], is: string): Answer {
  if (samples.length === 0) return { value: "unknown", why: "no data" };
  // NaN comes from a ratio of 0 / 0, for example.
  const numbers = samples.filter(({ value }) => !Number.isNaN(value));
  const [, operator = "", number = ""] = comparison.exec(is) ?? [];
  const wrong = numbers.filter(({ value }) => !operators[operator]!(value, Number(number)));
  const first = wrong[0];
  if (!first && numbers.length < samples.length) return { value: "unknown", why: "not a number" };
  if (!first) return { value: "good", detail: { value: samples[0]!.value } };
  // Reasons are counted, so they must not include values, which differ from check to check.
  return {
    value: "bad",
    why: `${wrong.length} of ${samples.length} values are not ${is}`,
    detail: { value: first.value, labels: first.labels },
  };
}

/**
 * Compares the latest whole periods of a metric. A period that is still filling up is never read: its sum would be too
 * low, and its average might lack the very requests that failed.
 *
 * @param arrivalMs how long data takes to arrive at the service
 */
export function latestPeriods(
  {
    is,
    periodMs,
    arrivalMs,
    everyMs,
    missingSeries,
  }: {
    readonly is: string;
    readonly periodMs: number;
    readonly arrivalMs: number;
    readonly everyMs: number;
    readonly missingSeries?: MissingSeries;
  },
  { clock }: Asking,
  read: (range: TimeRange, signal: AbortSignal) => Promise<readonly Point[]>,
): Question {
  const spanMs = Math.ceil((coveredIntervals * everyMs) / periodMs) * periodMs;
  const series = expectedSeries(missingSeries);
  let newestMs = -Infinity;
  return {
    endBaseline: series.endBaseline,
    dataAgeMs: async () => (newestMs === -Infinity ? undefined : clock.wall() - newestMs),
    delayMs: arrivalMs + periodMs + spanMs,
    async check(signal) {
      const toMs = Math.floor((clock.wall() - arrivalMs) / periodMs) * periodMs;
      const fromMs = toMs - spanMs;
      const points = (await read({ fromMs, toMs }, signal)).filter(({ atMs }) => atMs >= fromMs && atMs < toMs);
      for (const { atMs } of points) newestMs = Math.max(newestMs, atMs);
      const answer = compared(points, is);
      if (answer.value === "bad") return { ...answer, why: `a value is not ${is}` };
      // Older points don't stand in for a metric that has stopped.
      const latest = points.filter(({ atMs }) => atMs >= toMs - periodMs);
      return latest.length > 0 ? series.check(latest, answer) : compared([], is);
    },
  };
}
