import type { Recurring } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";

/** A file that is written for another system. */
export interface EmittedFile {
  /** Within the folder. */
  readonly path: string;
  readonly text: string;
}

/** What is written for another system. */
export interface EmitInput {
  /** The game day's identifier. */
  readonly name: string;
  readonly title: string;
  readonly recurring: readonly Recurring[];
  /** The game day's file and the drills that it names by path: as they are, by their paths from its folder. */
  readonly files: readonly EmittedFile[];
  /** Which of them is the game day. */
  readonly gamedayFile: string;
  /** The environment file's text. */
  readonly environment: string;
  /** The version of this firedrill. */
  readonly version: string;
}

/** Slots that one timer starts: those of one expression in one zone. */
export interface TimerGroup {
  /** A name for it: that of its first slot. */
  readonly name: string;
  readonly cron: string;
  readonly timeZone: string;
  readonly of: readonly Recurring[];
}

/** One timer for each expression and zone: two that fire at once would collide. */
export function timerGroups(recurring: readonly Recurring[]): TimerGroup[] {
  const groups = Map.groupBy(recurring, ({ cron, timeZone }) => `${cron} ${timeZone}`);
  return [...groups.values()].map((of) => ({ name: of[0]!.name, cron: of[0]!.cron, timeZone: of[0]!.timeZone, of }));
}

/**
 * A time zone as CronJobs and systemd take it: an offset by its name in the IANA database, where signs are the other
 * way round.
 */
export function zoneName(timeZone: string): string {
  const [, sign, hours, minutes] = /^([+-])(\d\d):?(\d\d)?$/.exec(timeZone) ?? [];
  if (sign === undefined) return timeZone;
  if (Number(minutes ?? 0) !== 0 || Number(hours) > 12)
    throw new ExpectedError(
      `timeZone is ${timeZone}, which only firedrill itself understands; give the name of a time zone, such as Asia/Kolkata`,
    );
  return Number(hours) === 0 ? "UTC" : `Etc/GMT${sign === "+" ? "-" : "+"}${Number(hours)}`;
}

/** The longest delay after its slot at which one of these runs may start, jitter included; seconds. */
export function startsWithinSeconds({ of }: TimerGroup): number {
  return Math.ceil(Math.max(...of.map(({ jitterMs, lateMs }) => jitterMs + lateMs)) / 1_000);
}
