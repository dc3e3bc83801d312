import { z } from "zod";

export const days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"] as const;
export type Day = (typeof days)[number];

const timeHelp = "give a time of day with two digits each, such as 09:00 (up to 24:00), in quotes";
const timeOfDay = z.string({ error: timeHelp }).regex(/^(?:[01]\d|2[0-3]):[0-5]\d$|^24:00$/, { error: timeHelp });

/**
 * Hours in which drills may run. If `to` is before `from`, the window crosses midnight and belongs to the day it begins
 * on.
 */
export const windowSchema = z
  .strictObject({
    days: z
      .array(z.enum(days))
      .min(1)
      .default([...days])
      .describe("The days on which the window begins"),
    from: timeOfDay.describe("When it begins, such as `09:00`"),
    to: timeOfDay.describe("When it ends; a time before `from` means the next day"),
  })
  .refine(({ from, to }) => from !== to && from !== "24:00", {
    error: "give a from and a to that differ; a whole day is from '00:00' to '24:00'",
  });

const momentHelp = "give a date such as 2026-12-24, or a date with a time such as 2026-12-24T18:00";
const moment = z
  .string({ error: momentHelp })
  .regex(/^\d{4}-\d\d-\d\d(?:T(?:[01]\d|2[0-3]):[0-5]\d)?$/, { error: momentHelp, abort: true })
  .refine(isOnCalendar, { error: `there is no such date; ${momentHelp}` });

/** Days on which no drill may run: a date in `from` counts from the start of that day, one in `to` until its end. */
export const blackoutSchema = z
  .strictObject({
    from: moment.describe("A date, or a date with a time: `2026-12-24T18:00`"),
    to: moment.describe("A date, which includes the whole day, or a date with a time"),
    why: z.string().min(1).describe("The reason, shown when a drill is refused"),
  })
  .refine((blackout) => beginOf(blackout) < endOf(blackout), { error: "give a to that is not before from" });

/**
 * Abbreviations are ambiguous: IST is Irish, Israeli or Indian time, and Node just picks one. The exceptions are IANA
 * names that mean one zone, including its daylight saving time (EST and MST have none).
 */
const abbreviation = /^(?!(?:UTC|GMT|UCT|PRC|ROC|ROK|Cuba|Eire|Iran|Zulu|CET|EET|MET|WET|HST)$)[a-z]{3,4}$/i;
const zoneHelp = "give the name of a time zone, such as Europe/Berlin or UTC, or an offset such as +01:00";

/** A time zone of the IANA database, or an offset from UTC, which ignores daylight saving time. */
export const timeZoneSchema = z.string().refine(isTimeZone, {
  error: ({ input }) => (abbreviation.test(String(input)) ? `abbreviations are ambiguous; ${zoneHelp}` : zoneHelp),
});

export const calendarShape = {
  timeZone: timeZoneSchema.optional().describe("The time zone of windows and blackouts, such as `Europe/Berlin`"),
  windows: z.array(windowSchema).min(1).optional().describe("The hours in which drills may run; by default any time"),
  blackouts: z.array(blackoutSchema).optional().describe("When no drill may run, whatever the windows say"),
};

export interface Calendar {
  readonly timeZone?: string | undefined;
  readonly windows?: readonly Window[] | undefined;
  readonly blackouts?: readonly Blackout[] | undefined;
}
export type Window = z.output<typeof windowSchema>;
export type Blackout = z.output<typeof blackoutSchema>;

/** The first minute of a blackout, in wall-clock time: `2026-12-24T00:00`. */
export function beginOf({ from }: { readonly from: string }): string {
  return from.includes("T") ? from : `${from}T00:00`;
}

/**
 * The first minute after it. A date includes its whole day: 24:00 is after every time of that day, and before the next.
 */
export function endOf({ to }: { readonly to: string }): string {
  return to.includes("T") ? to : `${to}T24:00`;
}

function isTimeZone(name: string): boolean {
  if (abbreviation.test(name)) return false;
  try {
    return new Intl.DateTimeFormat("en", { timeZone: name }).resolvedOptions().timeZone !== "";
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

/** Whether the date exists: JavaScript reads 31 February as 3 March. */
export function isOnCalendar(text: string): boolean {
  const date = new Date(`${text.slice(0, 10)}T00:00:00Z`);
  return !Number.isNaN(date.getTime()) && date.toISOString().startsWith(text.slice(0, 10));
}
