import { beginOf, days, endOf, type Calendar, type Day, type Window } from "../../scenarios/calendar.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { actsOf, type FaultSpec, type Scenario } from "../../scenarios/schema.ts";
import {
  isKill,
  maxExtensionMs,
  rollingSteps,
  slotsOf,
  utcOf,
  wallTimeAt,
  type PlannedFault,
  type WallTime,
} from "../core/index.ts";

export type { Calendar } from "../../scenarios/calendar.ts";

/** The current time, and the longest that the work may take from now. */
export interface Span {
  /** Unix time. */
  readonly wallMs: number;
  readonly takesMs: number;
}

/** Longer spans aren't checked: no drill should take that long. */
const longestSpanMs = 7 * 24 * 3_600_000;
const minuteMs = 60_000;

/**
 * The whole span must be inside the windows and outside the blackouts. Checks local time minute by minute, so repeated
 * or skipped hours need no special case.
 *
 * @returns at most one reason for the windows and one for each blackout
 */
export function outsideHours({ timeZone, windows, blackouts = [] }: Calendar, span: Span | undefined): string[] {
  if (!windows && blackouts.length === 0) return [];
  const { wallMs = Number.NaN, takesMs = Number.NaN } = span ?? {};
  if (timeZone === undefined || !Number.isFinite(wallMs) || !Number.isFinite(takesMs)) {
    return [
      "the environment has windows or blackouts, but the start and end time of this drill could not be worked out; check its timeZone and this machine's clock",
    ];
  }
  if (takesMs > longestSpanMs) {
    return [
      `this may take ${formatDuration(Math.ceil(takesMs))}, but windows and blackouts can only be checked for up to ${formatDuration(longestSpanMs)}; shorten recovery.timeout`,
    ];
  }
  const moments = momentsOf(wallMs, takesMs).map((atMs) => shownAt(timeZone, atMs));
  const until = describe(shownAt(timeZone, wallMs + takesMs));
  const now = `it is ${describe(moments[0]!)} in ${timeZone}`;
  const late = `this may take until ${until} in ${timeZone}`;
  const hours = windows?.map(windowText).join(", ");
  const outside = windows ? moments.findIndex((one) => !windows.some((window) => isWithin(one, window))) : -1;
  return [
    ...(outside === 0 ? [`${now}, but drills may only run ${hours}; run it then`] : []),
    ...(outside > 0
      ? [
          `${late}, but the hours in which drills may run (${hours}) end ${describe(moments[outside]!)}; start it earlier, or shorten recovery.timeout`,
        ]
      : []),
    ...blackouts.flatMap((blackout) => {
      const first = moments.findIndex(({ text }) => beginOf(blackout) <= text && text < endOf(blackout));
      if (first < 0) return [];
      const which = `the blackout from ${blackout.from} to ${blackout.to} (${blackout.why})`;
      return [
        first === 0
          ? `${now}, within ${which}; run it when that is over`
          : `${late}, into ${which}; run it when that is over`,
      ];
    }),
  ];
}

/** The beginning, and each full minute after it that is before the end. */
function momentsOf(wallMs: number, takesMs: number): number[] {
  const moments = [wallMs];
  for (let atMs = (Math.floor(wallMs / minuteMs) + 1) * minuteMs; atMs < wallMs + takesMs; atMs += minuteMs)
    moments.push(atMs);
  return moments;
}

interface Shown {
  readonly day: Day;
  /** `09:00` */
  readonly time: string;
  readonly text: WallTime;
}

function shownAt(timeZone: string, atMs: number): Shown {
  const text = wallTimeAt(timeZone, atMs);
  // `days` starts on Monday, `getUTCDay` on Sunday.
  const day = days[(new Date(utcOf(text)).getUTCDay() + days.length - 1) % days.length]!;
  return { day, time: text.slice("2026-12-24T".length), text };
}

function isWithin({ day, time }: Shown, { days: on, from, to }: Window): boolean {
  if (from < to) return on.includes(day) && from <= time && time < to;
  const before = days[(days.indexOf(day) + days.length - 1) % days.length]!;
  return (on.includes(day) && from <= time) || (on.includes(before) && time < to);
}

function windowText({ days: on, from, to }: Window): string {
  const which = on.length === days.length ? "every day" : days.filter((day) => on.includes(day)).join(" ");
  return `${which} ${from}-${to}`;
}

function describe({ day, text }: Shown): string {
  return `${day} ${text.replace("T", " ")}`;
}

type Drill = Pick<Scenario, "baseline" | "faults" | "respond" | "observe" | "recovery">;

/** The drill with the recovery timeout that a run applies: it also waits for the probe that lags most. */
export function withLag(drill: Drill, { lagMs = 0 }: { readonly lagMs?: number | undefined }): Drill {
  return { ...drill, recovery: { ...drill.recovery, timeout: drill.recovery.timeout + lagMs } };
}

/**
 * The longest that a drill may take from the start of its baseline to the end of its recovery, in milliseconds, with
 * every wait running to its timeout. Excludes the calls that break and undo, which usually take seconds.
 */
export function longestDrillMs(drill: Drill, faults: readonly PlannedFault[]): number {
  const { baseline, observe = 0, recovery } = drill;
  const specs = actsOf(drill);
  const plannedAs = new Map(faults.map((fault) => [fault.id, fault]));
  const slots = slotsOf(drill, { faults });
  // An extension delays the faults that are to start after its end.
  const extendedEnds = new Map(
    slots.map(({ spec, endMs }) => [endMs, maxExtensionMs(spec.id, slots)] as const).filter(([, ms]) => ms > 0),
  );
  const injectedMs = (spec: FaultSpec): number => {
    const before = spec.after === undefined ? undefined : specs.find(({ id }) => id === spec.after);
    return (before ? injectedMs(before) : 0) + (spec.at ?? 0) + injectionMs(plannedAs.get(spec.id), recovery);
  };
  return (
    baseline.within +
    Math.max(
      observe,
      longestRepeatsMs(drill, faults),
      ...specs.map((spec) => injectedMs(spec) + (spec.for ?? plannedAs.get(spec.id)?.hold?.maxMs ?? 0)),
    ) +
    [...extendedEnds.values()].reduce((sum, ms) => sum + ms, 0) +
    maxRecoveryMs(recovery)
  );
}

/** When the last repeat is over at the latest, counted from the end of the baseline. */
function longestRepeatsMs({ faults: specs, recovery }: Drill, faults: readonly PlannedFault[]): number {
  const repeating = faults.flatMap((fault) => {
    const spec = specs.find(({ id }) => id === fault.id);
    if (!spec || !fault.repeat) return [];
    // One that waits for a condition ends at the recovery timeout, and none is undone before its effect is seen.
    const lasts = { for: spec.for ?? (isKill(fault) ? 0 : recovery.timeout) };
    const turnMs = longestFaultMs(lasts, fault, recovery) + (fault.effectWithinMs ?? 0);
    return [{ ...fault.repeat, atMs: spec.at ?? 0, turnMs }];
  });
  // Once its time is over, a fault can only have one turn left: its first, or the one in progress.
  return repeating.reduce(
    (sumMs, { maxTimes, forMs, turnMs }) => sumMs + (forMs === undefined ? maxTimes : 1) * turnMs,
    Math.max(0, ...repeating.map(({ atMs, forMs = 0 }) => atMs + forMs)),
  );
}

/** How long a drill takes if nothing has to be waited for, in milliseconds. */
export function shortestDrillMs(drill: Drill, planned: readonly PlannedFault[] = []): number {
  const { baseline, faults, observe = 0, recovery } = drill;
  const lastsMs = (spec: FaultSpec): number =>
    spec.for ?? planned.find(({ id }) => id === spec.id)?.hold?.minMs ?? spec.minDuration ?? 0;
  const endMs = (spec: FaultSpec): number =>
    plannedStartMs(spec, actsOf(drill)) + (typeof spec.repeat === "object" ? spec.repeat.for : lastsMs(spec));
  const turnsMs = faults.map((spec) =>
    typeof spec.repeat === "number" ? spec.repeat * (lastsMs(spec) + recovery.stableFor) : 0,
  );
  // The recovery from the last repeat is the drill's own.
  const repeatsMs = turnsMs.reduce((sumMs, ms) => sumMs + ms, -recovery.stableFor);
  return baseline.for + Math.max(observe, repeatsMs, ...actsOf(drill).map(endMs)) + recovery.stableFor;
}

/** When a fault is due, counted from the end of the baseline, if injecting takes no time. */
export function plannedStartMs({ after, at = 0 }: FaultSpec, faults: readonly FaultSpec[]): number {
  const before = faults.find(({ id }) => id === after);
  return at + (before ? plannedStartMs(before, faults) : 0);
}

/** The longest time from just before one fault is injected to the end of the recovery from it, in milliseconds. */
export function longestFaultMs(spec: Pick<FaultSpec, "for">, fault: PlannedFault, recovery: Drill["recovery"]): number {
  return injectionMs(fault, recovery) + (spec.for ?? fault.hold?.maxMs ?? 0) + maxRecoveryMs(recovery);
}

/** A recovery that begins just before the timeout is watched until it has lasted. */
export const maxRecoveryMs = ({ timeout, stableFor }: Drill["recovery"]): number => timeout + stableFor;

/** Between two targets of a rolling fault everything has to be healthy again. */
function injectionMs(fault: PlannedFault | undefined, recovery: Drill["recovery"]): number {
  if (!fault) return 0;
  return (fault.waitsMs ?? 0) + (fault.rolling ? Math.max(0, rollingSteps(fault).length - 1) * recovery.timeout : 0);
}
