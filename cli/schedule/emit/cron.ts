import { CronPattern } from "croner";
import { ExpectedError, offsetAt } from "../../../runner/core/index.ts";
import { plainCron } from "../../../scenarios/cron.ts";

const dayMinutes = 24 * 60;
const halfMonthMs = 15 * 24 * 3_600_000;

interface UtcCron {
  readonly crons: readonly string[];
  /** The zone's offset from UTC while these apply. */
  readonly offsetMinutes: number;
}

/**
 * A cron expression in UTC, once for each offset that the zone has within two years of `fromMs`.
 *
 * @throws ExpectedError for a day of the month or a month, at a time that falls on another day in UTC
 */
export function utcCrons(expression: string, timeZone: string, fromMs: number): UtcCron[] {
  const offsets = new Set(
    Array.from({ length: 50 }, (_, index) => offsetAt(timeZone, fromMs + index * halfMonthMs) / 60_000),
  );
  return [...offsets].map((offsetMinutes) => ({ offsetMinutes, crons: shifted(expression, timeZone, offsetMinutes) }));
}

function shifted(expression: string, timeZone: string, offsetMinutes: number): string[] {
  const [, , dayField, monthField, weekdayField] = plainCron(expression).split(" ") as [
    string,
    string,
    string,
    string,
    string,
  ];
  const { minutes, hours, weekdays } = cronFields(expression);
  // Minutes by hour, for the previous, the same and the next day in UTC.
  const days = new Map<number, Map<number, number[]>>();
  for (const hour of hours) {
    for (const minute of minutes) {
      const total = hour * 60 + minute - offsetMinutes;
      const day = Math.floor(total / dayMinutes);
      const within = total - day * dayMinutes;
      const byHour = days.get(day) ?? new Map<number, number[]>();
      days.set(day, byHour);
      byHour.set(Math.floor(within / 60), [...(byHour.get(Math.floor(within / 60)) ?? []), within % 60]);
    }
  }
  return [...days]
    .sort(([a], [b]) => a - b)
    .flatMap(([day, byHour]) => {
      if (day !== 0 && (dayField !== "*" || monthField !== "*")) {
        throw new ExpectedError(
          `"${expression}" in ${timeZone} falls on another day in UTC, so its day of the month or month can't be converted, and GitHub only supports UTC; choose another time, or use days of the week`,
        );
      }
      const weekday =
        weekdays === undefined || day === 0
          ? weekdayField
          : weekdays
              .map((one) => (one + day + 7) % 7)
              .sort((a, b) => a - b)
              .join(",");
      const alike = Map.groupBy([...byHour], ([, list]) => list.toSorted((a, b) => a - b).join(","));
      return [...alike].map(([list, of]) => {
        const hoursText = of
          .map(([hour]) => hour)
          .sort((a, b) => a - b)
          .join(",");
        return `${short(list, 60)} ${short(hoursText, 24)} ${dayField} ${monthField} ${weekday}`;
      });
    });
}

function short(list: string, count: number): string {
  return list.split(",").length === count ? "*" : list;
}

export interface CronFields {
  readonly minutes: readonly number[];
  readonly hours: readonly number[];
  /** Of the month, from 1 on; undefined: any. */
  readonly days: readonly number[] | undefined;
  readonly months: readonly number[] | undefined;
  /** 0 is Sunday; undefined: any. */
  readonly weekdays: readonly number[] | undefined;
}

/** @param expression already checked by `cronProblem` */
export function cronFields(expression: string): CronFields {
  const plain = plainCron(expression);
  const { minute, hour, day, month, dayOfWeek } = new CronPattern(plain, undefined, { mode: "5-part" });
  const [, , dayField, , weekdayField] = plain.split(" ");
  const months = numbers(month, 1);
  return {
    minutes: numbers(minute, 0),
    hours: numbers(hour, 0),
    days: dayField === "*" ? undefined : numbers(day, 1),
    months: months.length === 12 ? undefined : months,
    weekdays: weekdayField === "*" ? undefined : numbers(dayOfWeek.slice(0, 7), 0),
  };
}

function numbers(marks: readonly number[], first: number): number[] {
  return marks.flatMap((mark, index) => (mark ? [index + first] : []));
}
