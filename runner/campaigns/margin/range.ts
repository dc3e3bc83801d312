import { formatDuration, parseDuration } from "../../../scenarios/duration.ts";
import { formatRate, percentage, rate } from "../../../scenarios/values.ts";
import { ExpectedError } from "../../core/index.ts";

/** Rates are per second, durations in milliseconds, and percentages from 0 to 100. */
export type Unit = "count" | "number" | "rate" | "duration" | "percent";

/** What is varied, and between which values. Higher values are harder on the platform. */
export interface Range {
  /** A parameter of the drill, or a path in it. */
  readonly name: string;
  readonly unit: Unit;
  readonly from: number;
  readonly to: number;
}

/**
 * Reads `probes.requests.rate=100/s..5000/s`.
 *
 * @throws ExpectedError
 */
export function parseRange(text: string): Range {
  const wrong = (remedy: string): ExpectedError => new ExpectedError(`--vary is "${text}"; ${remedy}`);
  const [, name, low = "", high = ""] = /^([^=]+)=(.+?)\.\.(.+)$/.exec(text) ?? [];
  if (name === undefined) throw wrong("give name=lowest..highest, such as probes.requests.rate=100/s..5000/s");
  const [from, to] = [amountOf(low), amountOf(high)];
  const unit = from && to && commonUnit(from.unit, to.unit);
  if (!unit) throw wrong("give two numbers, durations, rates or percentages, such as 1..7, 5s..10m or 100/s..5000/s");
  if (from.value >= to.value) throw wrong("give the lower value first; higher values must be the harder ones");
  return { name, unit, from: from.value, to: to.value };
}

/**
 * Reads a value of the range's kind.
 *
 * @throws ExpectedError
 */
export function parseValue(flag: string, text: string, range: Range): number {
  const amount = amountOf(text);
  if (amount && amount.value > 0 && commonUnit(amount.unit, range.unit)) return amount.value;
  throw new ExpectedError(
    `${flag} is "${text}"; give a value of ${range.name} above zero, such as ${written(range.to, range.unit)}`,
  );
}

function commonUnit(one: Unit, other: Unit): Unit | undefined {
  if (one === other) return one;
  return [one, other].every((unit) => unit === "count" || unit === "number") ? "number" : undefined;
}

function amountOf(text: string): { value: number; unit: Unit } | undefined {
  if (/^\d{1,12}(?:\.\d{1,6})?$/.test(text))
    return { value: Number(text), unit: text.includes(".") ? "number" : "count" };
  const [perSecond, durationMs] = [rate.safeParse(text).data, parseDuration(text)];
  if (perSecond !== undefined) return { value: perSecond, unit: "rate" };
  if (durationMs !== undefined) return { value: durationMs, unit: "duration" };
  return percentage.safeParse(text).success ? { value: Number.parseFloat(text), unit: "percent" } : undefined;
}

/** A value as a drill has it. */
export function written(value: number, unit: Unit): string | number {
  if (unit === "rate") return formatRate(value);
  if (unit === "duration") return formatDuration(value);
  return unit === "percent" ? `${value}%` : value;
}

/** The values worth trying, in ascending order: both ends, and round ones in between, about 3% apart. */
export function valuesIn({ unit, from, to }: Pick<Range, "unit" | "from" | "to">): number[] {
  const places = unit === "count" || unit === "duration" ? 0 : 3;
  const values = new Set([from]);
  for (let exact = from || to / 100; exact < to; exact *= 1.03) {
    for (const digits of [1, 2]) {
      const round = Number(Number(exact.toPrecision(digits)).toFixed(places));
      if (round > from && round < to) values.add(round);
    }
  }
  return [...values.add(to)].toSorted((a, b) => a - b);
}
