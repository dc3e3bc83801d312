import { firstWhere, mostFrequent, usualLatencies, type Bar, type UsualLatency } from "../core/index.ts";
import type { Detail } from "../journal/index.ts";
import type { Outage } from "./judged-run.ts";
import {
  ObservationColumns,
  presenceOf,
  readMs,
  type Observation,
  type ObservationRange,
  type Presence,
} from "./observations.ts";

/** The time between two consecutive good answers. */
export interface Silence {
  /** The earliest possible start: the last good answer was given after this. */
  readonly from: number;
  /** Arrival of the good answer that ended it. */
  readonly to: number;
}

export interface Outages {
  readonly outages: readonly Outage[];
  /**
   * Every stretch of more than two intervals without a good answer, whatever the reason. Any longer outage lies within
   * one of them.
   */
  readonly silences: readonly Silence[];
}

/** How a probe asks, if it isn't a plain request to the service. */
interface Asking {
  /** How many questions in a row may have begun at a silent member while the service works. */
  readonly mostSilent?: number;
  /** Extra details of checks, by start time; most have none. */
  readonly told?: ReadonlyMap<number, Told>;
  /** The probe watches something other than what it asks: only bad answers are an outage, late ones aren't. */
  readonly indirect?: boolean;
}

/** One bad answer spans one interval, and two in a row span two. The threshold lies between, closer to one. */
export const shortestIntervals = 1.25;

/** The reason for an outage in which no check failed. */
export const lateAnswers = "answered late";

/** A shorter wait is ordinary latency. This matters for very short intervals. */
const shortestWaitMs = 10;

/**
 * Finds the outages in one stream. An outage is a stretch between two consecutive good answers, by arrival, in which
 * checks were refused or went unanswered. Every outage longer than two intervals is found. Missing data is never an
 * outage.
 *
 * Bounds: a good answer was given between its check's start and its arrival. So the outage began after the last good
 * check started, and before the first bad answer arrived or an unanswered check was overdue. It ended before the first
 * good answer arrived, and after the start of the last check that was refused or overdue by then. The best estimate for
 * either end is midway between the times when those two checks most likely reached the service.
 *
 * A client with failover tries members in turn, and waits a while for a silent one. Such waits say nothing about the
 * service until more checks in a row go unanswered than there can be silent members.
 *
 * @param observations of one stream; an array in any order
 * @param everyMs the probe's interval
 */
export function findOutages(
  observations: ObservationColumns | readonly Observation[],
  everyMs: number,
  { mostSilent = 0, told = new Map(), indirect = false }: Asking = {},
): Outages {
  const columns = observations instanceof ObservationColumns ? observations : ObservationColumns.of(observations);
  const asked = columns.known();
  const goods = goodsOf(asked);
  const usualBefore = usualLatencies(latenciesOf(goods, asked, told), everyMs);
  const presence = presenceOf(columns, everyMs);
  const outages: Outage[] = [];
  const silences: Silence[] = [];

  // The latest start among the good answers so far, and the index in `asked` of the questions after it.
  let lastStart = Number.NEGATIVE_INFINITY;
  let next = 0;
  for (let index = 0; index <= goods.length; index++) {
    const lastAt = index > 0 ? goods[index - 1]! : undefined;
    const firstAt = index < goods.length ? goods[index]! : undefined;
    if (lastAt !== undefined) lastStart = Math.max(lastStart, asked.start[lastAt]!);
    while (next < asked.size && asked.start[next]! <= lastStart) next++;
    if (lastAt !== undefined && firstAt !== undefined) {
      if (asked.end[firstAt]! - asked.end[lastAt]! <= everyMs / 2) continue;
      // Too short whatever the usual latency, which is slow to compute: `from` is no earlier than the start of the last
      // good question.
      if (asked.end[firstAt]! - lastStart <= 2 * everyMs) continue;
    }

    const last = lastAt === undefined ? undefined : asked.at(lastAt);
    const first = firstAt === undefined ? undefined : asked.at(firstAt);
    const usual = usualBefore(index);
    const cameMs = last && last.end - (told.get(last.start)?.unreadMs ?? 0);
    // An indirect answer may describe any moment since the question.
    const answered =
      cameMs === undefined ? asked.start[0] : Math.max(lastStart, indirect ? lastStart : cameMs - usual.sure);
    if (answered === undefined) break;
    const from = firstFailedBefore(answered, asked, next);
    if (first && first.end - from <= 2 * everyMs) continue;
    if (first && last) silences.push({ from, to: first.end });
    const outage = outageBetween({
      asked,
      next,
      from,
      last,
      first,
      usual,
      presence,
      everyMs,
      mostSilent,
      told,
      indirect,
    });
    if (outage) outages.push(outage);
  }
  return { outages, silences };
}

/** Slow answers to earlier checks may still arrive while newer ones already fail: the outage begins with those. */
function firstFailedBefore(latest: number, range: ObservationRange, next: number): number {
  for (let index = next; index < range.size && range.start[index]! < latest; index++)
    if (range.valueAt(index) === "bad") return range.start[index]!;
  return latest;
}

/** Indexes into `asked`, in order of arrival. */
function goodsOf(range: ObservationRange): Uint32Array {
  const goods = new Uint32Array(range.size);
  let count = 0;
  let inOrder = true;
  for (let index = 0; index < range.size; index++) {
    if (range.valueAt(index) !== "good") continue;
    inOrder &&= count === 0 || range.end[goods[count - 1]!]! <= range.end[index]!;
    goods[count++] = index;
  }
  const found = goods.subarray(0, count);
  return inOrder ? found : found.sort((a, b) => range.end[a]! - range.end[b]! || a - b);
}

function latenciesOf(goods: Uint32Array, { start, end }: ObservationRange, told: Gap["told"]): Float64Array {
  const latencies = new Float64Array(goods.length);
  for (let index = 0; index < goods.length; index++) {
    const one = goods[index]!;
    const unreadMs = told.size === 0 ? 0 : (told.get(start[one]!)?.unreadMs ?? 0);
    latencies[index] = Math.max(0, end[one]! - start[one]! - unreadMs);
  }
  return latencies;
}

/** The outages that may overlap the interval; `outages` must be sorted by time. */
export function outagesBetween(outages: readonly Outage[], from: number, to: number): readonly Outage[] {
  const low = firstWhere(outages.length, (index) => (outages[index]!.end?.max ?? Infinity) >= from);
  let until = low;
  while (until < outages.length && outages[until]!.start.min <= to) until++;
  return low === until ? none : outages.slice(low, until);
}

/** Outages of one target that overlap are one, which lasted at least as long as any observer saw it. */
export function sharedOutages(
  seen: readonly { readonly outage: Outage; readonly by: string }[],
): (Outage & { by: string[] })[] {
  const groups: { toMs: number; all: (typeof seen)[number][] }[] = [];
  for (const one of seen.toSorted((a, b) => a.outage.start.min - b.outage.start.min)) {
    const { start, end } = one.outage;
    // Those that only may overlap stay apart.
    if (start.max >= (groups.at(-1)?.toMs ?? -Infinity)) groups.push({ toMs: -Infinity, all: [] });
    const group = groups.at(-1)!;
    group.all.push(one);
    group.toMs = Math.max(group.toMs, end?.min ?? Infinity);
  }
  return groups.map(({ all }) => {
    const outages = all.map(({ outage }) => outage);
    const least = (of: (one: Outage) => number): number =>
      outages.reduce((low, one) => Math.min(low, of(one)), Infinity);
    const most = (of: (one: Outage) => number): number => -least((one) => -of(one));
    const start = { min: least((one) => one.start.min), max: least((one) => one.start.max) };
    const end = { min: most((one) => one.end?.min ?? Infinity), max: most((one) => one.end?.max ?? Infinity) };
    return {
      start,
      end: end.max === Infinity ? null : end,
      length: {
        min: most((one) => one.length.min),
        max: Math.max(
          end.max - start.min,
          most((one) => one.length.max),
        ),
      },
      lengthMs: most((one) => one.lengthMs),
      why: mostFrequent(outages.map(({ why }) => why))!,
      ...(outages.every(({ late }) => late) && { late: true }),
      ...(outages.every(({ partial }) => partial) && {
        partial: outages.reduce((a, b) => (b.lengthMs > a.lengthMs ? b : a)).partial,
      }),
      by: [...new Set(all.map(({ by }) => by))].sort(),
    };
  });
}

/** An observer's clock may be off by `clockMs` at either end of an outage. */
export function widenedBy<T extends Outage>(clockMs: number, outage: T): T {
  const wider = ({ min, max }: Bar): Bar => ({ min: min - clockMs, max: max + clockMs });
  const { start, end, length } = outage;
  return {
    ...outage,
    start: wider(start),
    end: end && wider(end),
    length: { min: Math.max(0, length.min - 2 * clockMs), max: length.max + 2 * clockMs },
  };
}

const none: readonly Outage[] = [];

interface Gap {
  /** By start; those from `next` on started after the last good one that had arrived. */
  readonly asked: ObservationRange;
  readonly next: number;
  readonly from: number;
  readonly last: Observation | undefined;
  readonly first: Observation | undefined;
  readonly usual: UsualLatency;
  readonly presence: Presence;
  readonly everyMs: number;
  readonly mostSilent: number;
  readonly told: ReadonlyMap<number, Told>;
  readonly indirect: boolean;
}

function outageBetween(gap: Gap): Outage | undefined {
  const { asked, last, first, usual, presence, everyMs, mostSilent, told, indirect } = gap;
  const ended = first?.end ?? Number.POSITIVE_INFINITY;

  let firstBad = Number.POSITIVE_INFINITY;
  let lastBad = first ? silentUntil(first, told.get(first.start) ?? {}, usual) : Number.NEGATIVE_INFINITY;
  let firstLikely: Observation | undefined;
  let lastLikely: Observation | undefined;
  let proved = false;
  let waited = first !== undefined && !isPrompt(first, usual);
  const reasons: string[] = [];
  /** Overdue checks: when each had certainly been sent, and when it started. */
  const unanswered: { readonly sent: number; readonly start: number }[] = [];
  let likelyOnes = 0;
  let isSilent = false;
  for (let index = gap.next; index < asked.size; index++) {
    const one = asked.at(index);
    if (one.start >= ended) break;
    const refused = one.value === "bad" && one.end <= ended;
    const sent = Math.max(presence.sent(one.start), gap.from);
    const likely = refused || presence.next(sent + usual.likely) + readMs < ended;
    if (!likely || (indirect && !refused)) continue;
    firstLikely ??= one;
    likelyOnes += 1;
    lastLikely = one;
    if (one.value === "bad") reasons.push(one.why);
    proved ||= one.value === "bad" || ended - sent >= Math.max(everyMs, shortestWaitMs);
    waited ||= one.value === "good" && one.end <= ended + usual.sure;
    const reachedMs = told.get(one.start)?.reachedMs;
    if (reachedMs !== undefined) {
      const since = silentSince(one, sent + reachedMs, gap);
      isSilent ||= since < Infinity;
      firstBad = Math.min(firstBad, since);
    }
    const sure = refused || presence.next(sent + usual.sure) + usual.slack < ended;
    if (!sure) continue;
    if (!indirect) unanswered.push({ sent, start: one.start });
    if (!refused) continue;
    firstBad = Math.min(firstBad, one.end);
    lastBad = Math.max(lastBad, one.start);
  }
  if (!firstLikely || !lastLikely || !proved) return undefined;
  if (reasons.length === 0 && likelyOnes <= mostSilent && !isSilent) return undefined;
  firstBad = Math.min(firstBad, (unanswered[mostSilent]?.sent ?? Infinity) + usual.sure);
  lastBad = Math.max(lastBad, unanswered.at(-1 - mostSilent)?.start ?? -Infinity);
  if (first && last && answeredAt(first, usual) - answeredAt(last, usual) <= 2 * everyMs) return undefined;

  // Answers between the change and its detection prove nothing.
  const { sinceMs, surelyMs = 0 } = told.get(firstLikely.start) ?? {};
  const heardMs = first && told.get(first.start)?.sinceMs;
  const from = sinceMs === undefined ? gap.from : Math.min(gap.from, firstLikely.start - sinceMs);
  if (first && heardMs !== undefined) lastBad = Math.min(lastBad, first.end - heardMs);
  const start: Bar = {
    min: from,
    max: Math.min(
      ended,
      sinceMs === undefined ? Math.max(firstBad, last?.end ?? gap.from) : Math.max(from, firstLikely.start - surelyMs),
    ),
  };
  const end: Bar | null = first ? { min: Math.max(lastBad, start.min), max: first.end } : null;
  const bestStart =
    sinceMs !== undefined
      ? middle(start.min, start.max)
      : last
        ? within(start, middle(answeredAt(last, usual), refusedAt(firstLikely, usual)))
        : start.min;
  const back = first && answeredAt(first, usual);
  // A waiting check was answered as the service came back; otherwise that was between the last refusal and the first
  // answer.
  const bestEnd =
    end && back
      ? within(end, waited ? back : middle(heardMs === undefined ? refusedAt(lastLikely, usual) : end.min, back))
      : lastLikely.start;
  if (bestEnd - bestStart < shortestIntervals * everyMs) return undefined;
  const length = {
    min: Math.max(0, (end?.min ?? lastBad) - start.max),
    max: end ? end.max - start.min : Number.POSITIVE_INFINITY,
  };
  return {
    start,
    end,
    length,
    lengthMs: bestEnd - bestStart,
    why: mostFrequent(reasons) ?? lateAnswers,
    ...(reasons.length === 0 && { late: true }),
  };
}

/** When the service most likely answered: halfway or, for a slow answer, just before it arrived. */
function answeredAt(one: Observation, usual: UsualLatency): number {
  return isPrompt(one, usual) ? middle(one.start, one.end) : one.end - usual.median / 2;
}

/** When a failed question most likely reached the service. */
function refusedAt(one: Observation, usual: UsualLatency): number {
  return isPrompt(one, usual) ? middle(one.start, one.end) : one.start + usual.median / 2;
}

function isPrompt(one: Observation, usual: UsualLatency): boolean {
  return one.end - one.start <= usual.likely;
}

function middle(a: number, b: number): number {
  return (a + b) / 2;
}

function within(bar: Bar, value: number): number {
  return Math.min(bar.max, Math.max(bar.min, value));
}

/** Extra details of a question, recorded with its observation; milliseconds. */
export interface Told {
  /** Time from its start until it had reached every member; silence after that is the service's. */
  readonly reachedMs?: number | undefined;
  /** Time from its start until the acknowledged write was sent, if that was a retry. */
  readonly writtenMs?: number | undefined;
  /** Time from its start until all members were last asked before that write; may be negative. */
  readonly silentMs?: number | undefined;
  /** Time from its start until all members were last asked while that write was pending. */
  readonly lookedMs?: number | undefined;
  /** How long its answer may have waited unread. */
  readonly unreadMs?: number | undefined;
  /** How long this state may have lasted already, given how stale earlier answers were. */
  readonly sinceMs?: number | undefined;
  /** How long it had certainly lasted. */
  readonly surelyMs?: number | undefined;
}

const names = [
  "reachedMs",
  "writtenMs",
  "silentMs",
  "lookedMs",
  "unreadMs",
  "sinceMs",
  "surelyMs",
] as const satisfies readonly (keyof Told)[];

export function toldIn(detail: Detail): Told | undefined {
  const told = names.flatMap((name) => (typeof detail[name] === "number" ? [[name, detail[name]]] : []));
  return told.length === 0 ? undefined : (Object.fromEntries(told) as Told);
}

/**
 * When a service was certainly silent, going by a check that had reached all members at `reached`; infinite if that was
 * answered as fast as usual.
 */
function silentSince({ end }: Observation, reached: number, { first, usual, presence }: Gap): number {
  const since = reached + usual.likely;
  return presence.next(since) + readMs < Math.min(end, first?.end ?? Infinity) ? since : Infinity;
}

/** Until when it was certainly silent, going by the first good answer; -Infinity if unknown. */
function silentUntil(
  { start, end }: Observation,
  { writtenMs = 0, silentMs = -Infinity, lookedMs = -Infinity, unreadMs = 0 }: Told,
  { likely, sure }: UsualLatency,
): number {
  // A service answers waiting requests once it is back, so it wasn't back when the harness last looked. It has a
  // backlog to work off first, which takes longer than a likely answer.
  const looked = Math.min(start + lookedMs, end - unreadMs);
  const kept = looked - (start + writtenMs) >= sure ? looked - sure : -Infinity;
  // It answered this write first, so earlier requests were lost, and it wasn't back then either.
  const asked = start + silentMs;
  return Math.max(kept, end - asked >= likely ? asked : -Infinity);
}
