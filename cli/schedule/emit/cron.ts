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
  const [, , dayField, monthField, weekdayField] = plainCron(expression).split(" ");
  const { minutes, hours, weekdays } = cronFields(expression);
  // Minutes since midnight in UTC, in ascending order. They fall on the previous, the same or the next day.
  const times = hours.flatMap((hour) => minutes.map((minute) => hour * 60 + minute - offsetMinutes));
  return [...Map.groupBy(times, (time) => Math.floor(time / dayMinutes))].flatMap(([day, ofDay]) => {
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
    const within = ofDay.map((time) => time - day * dayMinutes);
    const byHour = Map.groupBy(within, (time) => Math.floor(time / 60));
    const minutesOf = (hour: number): number[] => byHour.get(hour)!.map((time) => time % 60);
    const alike = Map.groupBy(byHour.keys(), (hour) => minutesOf(hour).join(","));
    return [...alike].map(
      ([list, of]) => `${short(list, 60)} ${short(of.join(","), 24)} ${dayField} ${monthField} ${weekday}`,
    );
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
