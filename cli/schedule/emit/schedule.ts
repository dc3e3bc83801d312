import type { Recurring } from "../../../runner/campaigns/index.ts";
import { ExpectedError } from "../../../runner/core/index.ts";

export interface EmittedFile {
  /** It holds private values, so only its owner may read it, and git ignores it. */
  readonly isPrivate?: boolean | undefined;
  readonly path: string;
  readonly text: string;
  readonly isExecutable?: boolean;
}

export interface EmitInput {
  /** Whether the files that are copied hold values that records may not have. */
  readonly hasPrivateValues?: boolean | undefined;
  readonly name: string;
  readonly title: string;
  readonly recurring: readonly Recurring[];
  /** The game day's file and the drills it names by path, relative to its folder. */
  readonly files: readonly EmittedFile[];
  readonly gamedayFile: string;
  readonly environment: string;
  readonly version: string;
  readonly allowProtected?: string | undefined;
}

/** The arguments that run the slots that are due. @param data the folder for the state and the runs */
export function scheduleArguments(
  { allowProtected }: EmitInput,
  { gameday, environment, data }: { gameday: string; environment: string; data: string },
): string[] {
  const folders = ["--state", `${data}/state`, "--out", `${data}/runs`];
  const allowed = allowProtected === undefined ? [] : ["--allow-protected", allowProtected];
  return ["gameday", "schedule", gameday, "--once", "--env", environment, ...folders, ...allowed];
}

/** The slots that share an expression and a zone, and so a timer. */
export interface TimerGroup {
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

/** CronJobs and systemd need an offset's IANA name, in which the sign is reversed. */
export function zoneName(timeZone: string): string {
  const [, sign, hours, minutes] = /^([+-])(\d\d):?(\d\d)?$/.exec(timeZone) ?? [];
  if (sign === undefined) return timeZone;
  if (Number(minutes ?? 0) !== 0 || Number(hours) > 12)
    throw new ExpectedError(
      `timeZone is ${timeZone}, which only firedrill itself understands; give the name of a time zone, such as Asia/Kolkata`,
    );
  return Number(hours) === 0 ? "UTC" : `Etc/GMT${sign === "+" ? "-" : "+"}${Number(hours)}`;
}

/** The longest that one of these runs may start after its slot, including jitter. */
export function startsWithinSeconds({ of }: TimerGroup): number {
  return Math.ceil(Math.max(...of.map(({ jitterMs, lateMs }) => jitterMs + lateMs)) / 1_000);
}
