import { rounded, type Bar, type Value } from "../../core/index.ts";
import type { RawHole, RawRequests } from "../../journal/index.ts";
import {
  sumByAddress,
  whyFailed,
  type GoodEdges,
  type Hole,
  type KeyAttempt,
  type Outcome,
  type RequestWindow,
} from "../../platform/index.ts";
import type { Outage } from "../judged-run.ts";
import { shortestIntervals, type Outages, type Silence } from "../outages.ts";
import { ErrorTally } from "./error-tally.ts";
import { latenciesIn, encodeLatencies } from "./latencies.ts";

/** A shorter wait is ordinary latency. */
const shortestWaitMs = 10;
/** Working out a message takes longer than sending a request. */
const maxMessagesPerSecond = 500;
/** Of each kind of failure in a window. */
const maxDistinctMessages = 4;

/** A window with requests in flight. */
export class OpenWindow {
  readonly fromMs: number;
  readonly toMs: number;
  /** What the sender said about its requests. */
  readonly details: { whyUnknown?: string; resent?: number; errors?: Record<string, string> } = {};
  readonly #dueMs: number[] = [];
  readonly #outcomes: (Outcome | undefined)[] = [];
  readonly #endMs: number[] = [];
  /** By request: the last time any request was sent before its answer came. */
  readonly #sentMs: number[] = [];
  readonly #addresses = new Map<number, string>();
  readonly #statuses: Record<string, number> = {};
  #messages: Map<string, ErrorTally> | undefined;
  #messagesRead = 0;
  #pending = 0;
  #lateMs = 0;

  constructor(fromMs: number, toMs: number) {
    this.fromMs = fromMs;
    this.toMs = toMs;
  }

  get isSettled(): boolean {
    return this.#pending === 0;
  }

  /** @returns the request's index for {@link settle} */
  add(dueMs: number, lateMs: number): number {
    this.#pending += 1;
    this.#lateMs = Math.max(this.#lateMs, lateMs);
    this.#outcomes.push(undefined);
    this.#endMs.push(dueMs);
    return this.#dueMs.push(dueMs) - 1;
  }

  sentTo(index: number, address: string | undefined): void {
    if (address === undefined) this.#addresses.delete(index);
    else this.#addresses.set(index, address);
  }

  countStatus(status: number): void {
    this.#statuses[status] = (this.#statuses[status] ?? 0) + 1;
  }

  countMessage(kind: string, explain: () => string): void {
    if (this.#messagesRead >= (maxMessagesPerSecond * (this.toMs - this.fromMs)) / 1_000) return;
    this.#messagesRead += 1;
    this.#messages ??= new Map();
    if (!this.#messages.has(kind)) this.#messages.set(kind, new ErrorTally(maxDistinctMessages));
    this.#messages.get(kind)!.add(explain());
  }

  /** @param sentMs the last send that left enough time to read earlier answers */
  settle(index: number, outcome: Outcome, endMs: number, sentMs = endMs): void {
    this.#sentMs[index] = sentMs;
    this.#outcomes[index] = outcome;
    this.#endMs[index] = endMs;
    this.#pending -= 1;
  }

  /** Undefined if nothing was due. */
  close(): RequestWindow | undefined {
    const dueMs = this.#dueMs;
    if (dueMs.length === 0) return undefined;
    const failed: Record<string, number> = {};
    const latencies: number[] = [];
    let unknown = 0;
    let endMs = this.toMs;
    for (const [index, outcome] of this.#outcomes.entries()) {
      endMs = Math.max(endMs, this.#endMs[index]!);
      if (outcome === "ok") latencies.push(Math.max(0, this.#endMs[index]! - dueMs[index]!));
      else if (outcome === "unknown" || outcome === undefined) unknown += 1;
      else failed[outcome] = (failed[outcome] ?? 0) + 1;
    }
    const encoded = encodeLatencies(latencies);
    const good = this.#good();
    const isUsual = Object.entries(this.#statuses).every(([status, n]) => status === "200" && n === latencies.length);
    const bad = this.#hole((outcome) => outcome !== "ok" && outcome !== "unknown");
    const unsure = this.#hole((outcome) => outcome === "unknown");
    return {
      fromMs: this.fromMs,
      toMs: this.toMs,
      endMs,
      ok: latencies.length,
      failed,
      unknown,
      ...(!isUsual && { statuses: this.#statuses }),
      ...(this.#addresses.size > 0 && { byAddress: this.#byAddress() }),
      ...this.details,
      ...(this.#messages && { messages: messagesIn(this.#messages) }),
      lateMs: this.#lateMs,
      ...(encoded === undefined ? {} : { latencies: encoded }),
      ...(good && { good }),
      ...(bad && { bad }),
      ...(unsure && { unsure }),
    };
  }

  #byAddress(): NonNullable<RequestWindow["byAddress"]> {
    const counts: Record<string, [number, number]> = {};
    for (const [index, address] of this.#addresses) {
      const outcome = this.#outcomes[index] ?? "unknown";
      if (outcome !== "unknown") (counts[address] ??= [0, 0])[outcome === "ok" ? 0 : 1] += 1;
    }
    return counts;
  }

  #good(): GoodEdges | undefined {
    const first = this.#outcomes.indexOf("ok");
    if (first < 0) return undefined;
    const last = this.#outcomes.lastIndexOf("ok");
    return { firstMs: this.#dueMs[first]!, lastMs: this.#dueMs[last]!, ...this.#firstAnswer(first) };
  }

  #hole(isIn: (outcome: Outcome | undefined) => boolean): Hole | undefined {
    const first = this.#outcomes.findIndex(isIn);
    if (first < 0) return undefined;
    const last = this.#outcomes.findLastIndex(isIn);
    const before = first === 0 ? -1 : this.#outcomes.lastIndexOf("ok", first - 1);
    const after = this.#outcomes.indexOf("ok", last + 1);
    return {
      firstMs: this.#dueMs[first]!,
      lastMs: this.#dueMs[last]!,
      settledMs: this.#endMs[first]!,
      beforeMs: before < 0 ? null : this.#dueMs[before]!,
      afterMs: after < 0 ? null : this.#dueMs[after]!,
      ...(after < 0 ? { answeredMs: null } : this.#firstAnswer(after)),
    };
  }

  /** The first good answer that came to any request from the n-th on. */
  #firstAnswer(from: number): Pick<GoodEdges, "answeredMs" | "sentMs"> {
    let first = from;
    for (let index = from; index < this.#endMs.length; index += 1) {
      if (this.#outcomes[index] === "ok" && this.#endMs[index]! < this.#endMs[first]!) first = index;
    }
    const [answeredMs, sentMs] = [this.#endMs[first]!, this.#sentMs[first]!];
    return { answeredMs, ...(sentMs - this.#dueMs[from]! >= shortestWaitMs ? { sentMs } : {}) };
  }
}

function messagesIn(byKind: ReadonlyMap<string, ErrorTally>): NonNullable<RequestWindow["messages"]> {
  return Object.fromEntries(
    [...byKind].map(([kind, { counts }]) => [kind, Object.fromEntries(counts.map((one) => [one.message, one.count]))]),
  );
}

/** The journal's format, from which every figure can be recomputed. `at` converts clock time to journal time. */
export function rawWindow(window: RequestWindow, at: (ms: number) => number): RawRequests {
  const { toMs, ok, failed, unknown, lateMs, latencies, good, bad, unsure, byAddress, resent, errors } = window;
  return {
    to: at(toMs),
    ok,
    ...(window.statuses && { statuses: window.statuses }),
    ...(bad && { failed, bad: rawHole(bad, at) }),
    ...(unsure && { unknown, unsure: rawHole(unsure, at) }),
    ...(byAddress && { byAddress }),
    ...(window.followUps && { followUps: window.followUps.map((one) => rawAttempt(one, toMs)) }),
    ...(window.replaced ? { replaced: window.replaced } : {}),
    ...(resent ? { resent } : {}),
    ...(errors && { errors }),
    ...(window.messages && { messages: window.messages }),
    ...(lateMs > 0 ? { late: rounded(lateMs, 2) } : {}),
    ...(latencies === undefined ? {} : { hdr: latencies }),
    ...(good && { good: [at(good.firstMs), at(good.lastMs), at(good.answeredMs), ...rawSent(good, at)] }),
  };
}

/** Shared, as an hour of a large fleet has hundreds of thousands of windows. */
const noFailures = Object.freeze({});

/** `at` converts journal time to the reader's. */
export function readWindow(start: number, end: number, raw: RawRequests, at: (ms: number) => number): RequestWindow {
  const { to, ok, failed = noFailures, unknown = 0, late = 0, hdr, good, bad, unsure, byAddress, resent, errors } = raw;
  return {
    fromMs: at(start),
    toMs: at(to),
    endMs: at(end),
    ok,
    failed,
    unknown,
    ...(raw.statuses && { statuses: raw.statuses }),
    ...(byAddress && { byAddress }),
    ...(resent ? { resent } : {}),
    ...(errors && { errors }),
    ...(raw.messages && { messages: raw.messages }),
    ...(raw.followUps && { followUps: raw.followUps.map((one) => readAttempt(one, at(to))) }),
    ...(raw.replaced ? { replaced: raw.replaced } : {}),
    lateMs: late,
    ...(hdr === undefined ? {} : { latencies: hdr }),
    ...(good && {
      good: { firstMs: at(good[0]), lastMs: at(good[1]), answeredMs: at(good[2]), ...readSent(good[3], at) },
    }),
    ...(bad && { bad: readHole(bad, at) }),
    ...(unsure && { unsure: readHole(unsure, at) }),
  };
}

type RawAttempt = NonNullable<RawRequests["followUps"]>[number];

function rawAttempt({ key, sentMs, answeredMs, result }: KeyAttempt, toMs: number): RawAttempt {
  return [key, rounded(sentMs - toMs, 2), rounded(answeredMs - sentMs, 2), result];
}

function readAttempt([key, offsetMs, tookMs, result]: RawAttempt, toMs: number): KeyAttempt {
  return { key, sentMs: toMs + offsetMs, answeredMs: toMs + offsetMs + tookMs, result };
}

function rawHole(
  { firstMs, lastMs, settledMs, beforeMs, afterMs, answeredMs, sentMs }: Hole,
  at: (ms: number) => number,
): RawHole {
  const orNull = (ms: number | null): number | null => (ms === null ? null : at(ms));
  return [
    at(firstMs),
    at(lastMs),
    at(settledMs),
    orNull(beforeMs),
    orNull(afterMs),
    orNull(answeredMs),
    ...rawSent({ sentMs }, at),
  ];
}

function readHole([first, last, settled, before, after, answered, sent]: RawHole, at: (ms: number) => number): Hole {
  const orNull = (ms: number | null): number | null => (ms === null ? null : at(ms));
  return {
    firstMs: at(first),
    lastMs: at(last),
    settledMs: at(settled),
    beforeMs: orNull(before),
    afterMs: orNull(after),
    answeredMs: orNull(answered),
    ...readSent(sent, at),
  };
}

function rawSent({ sentMs }: { readonly sentMs?: number | undefined }, at: (ms: number) => number): [sent?: number] {
  return sentMs === undefined ? [] : [at(sentMs)];
}

function readSent(sent: number | undefined, at: (ms: number) => number): { readonly sentMs?: number } {
  return sent === undefined ? {} : { sentMs: at(sent) };
}

export interface ValuedWindow {
  readonly window: RequestWindow;
  readonly value: Value;
}

/** How many windows before an outage determine the usual latency. */
const usualFrom = 10;
/** Timers and reads are this late even on an idle machine. */
const slackMs = 1.5;

/**
 * Finds the outages in windows of requests. An outage is a run of bad windows whose failures are at most one window
 * apart. It is measured from the last good request before the first failure to the first good one after the last.
 *
 * Bounds: it began after the last good request was due, and before the first failure was known or overdue. It ended
 * after the last failed request was due, and before the first good answer arrived.
 *
 * @param windows by time
 * @param spacingMs how far apart requests are due
 */
export function findRequestOutages(windows: readonly ValuedWindow[], spacingMs: number): Outages {
  const outages: Outage[] = [];
  for (let index = 0; index < windows.length; index++) {
    if (windows[index]!.value !== "bad") continue;
    let last = lastOfRun(windows, index);
    for (let at = index; at <= last; at++) {
      const next = failsAgain(windows, at);
      if (next > last) last = lastOfRun(windows, next);
    }
    const outage = outageOf(windows, index, last, spacingMs);
    if (outage) outages.push(allowingForTurns(outage, windows.slice(index, last + 1), spacingMs));
    index = last;
  }
  return { outages, silences: silencesOf(windows, spacingMs) };
}

/** A name rarely has more addresses, so one that gets no request in this many windows has left DNS. */
const maxWindowsPerTurn = 16;

/**
 * Good answers from other addresses don't end the outage of one. Returns the window in which an address that only
 * failed in this one fails its next turn too, or `at` if there is none.
 */
function failsAgain(windows: readonly ValuedWindow[], at: number): number {
  const dead = Object.entries(windows[at]!.window.byAddress ?? {}).filter(([, [ok]]) => ok === 0);
  const turns = dead.map(([address]) => {
    const later = windows.slice(at + 1, at + 1 + maxWindowsPerTurn);
    const turn = later.findIndex(({ window }) => window.byAddress?.[address]);
    return later[turn]?.value === "bad" && later[turn].window.byAddress![address]![1] > 0 ? at + 1 + turn : at;
  });
  return Math.max(at, ...turns);
}

/** An address may have been down for as long before and after as the others had their turns. */
function allowingForTurns(outage: Outage, windows: readonly ValuedWindow[], spacingMs: number): Outage {
  const others = sumByAddress(windows.map(({ window }) => window)).filter(({ failed }) => failed === 0);
  const turnsMs = Math.min(others.length, maxWindowsPerTurn) * spacingMs;
  if (others.length === 0) return outage;
  const { start, end, length } = outage;
  return {
    ...outage,
    start: { ...start, min: start.min - turnsMs },
    end: end && { ...end, max: end.max + turnsMs },
    length: { ...length, max: length.max + 2 * turnsMs },
  };
}

/** Unknown windows don't end a run of bad ones. */
function lastOfRun(windows: readonly ValuedWindow[], first: number): number {
  let last = first;
  for (let next = first + 1; next < windows.length; next++) {
    const { window, value } = windows[next]!;
    if (value === "good") break;
    if (value === "unknown") continue;
    const before = windows[last]!.window;
    if (window.bad!.firstMs - before.bad!.lastMs > window.toMs - window.fromMs && window.bad!.beforeMs !== null) break;
    last = next;
  }
  return last;
}

function outageOf(
  windows: readonly ValuedWindow[],
  first: number,
  last: number,
  spacingMs: number,
): Outage | undefined {
  const begins = windows[first]!.window.bad!;
  const ends = windows[last]!.window.bad!;
  const goodBefore = windows.slice(0, first).findLast(({ window }) => window.good)?.window.good?.lastMs;
  const beforeMs = begins.beforeMs ?? goodBefore;
  const next = windows.slice(last + 1).find(({ window }) => window.good)?.window.good;
  const due =
    ends.afterMs !== null
      ? { dueMs: ends.afterMs, answeredMs: ends.answeredMs!, sentMs: ends.sentMs }
      : next && { ...next, dueMs: next.firstMs };

  const usual = usualBefore(windows, first);
  const silence =
    due?.sentMs === undefined ? undefined : silenceBefore(due, windows.slice(last), usual.sureMs + spacingMs);
  const after = silence?.first ?? due;
  // It may have been sent late, and only then have run into the failure.
  const answeredByMs = begins.firstMs + windows[first]!.window.lateMs + usual.sureMs;
  const from = beforeMs ?? begins.firstMs;
  const start: Bar = {
    min: from,
    max: Math.max(from, Math.min(begins.settledMs, answeredByMs, after?.answeredMs ?? Infinity)),
  };
  const end: Bar | null = after
    ? { min: Math.max(ends.lastMs, start.min, silence?.untilMs ?? -Infinity), max: after.answeredMs }
    : null;
  const bestStart = beforeMs === undefined ? begins.firstMs : (beforeMs + begins.firstMs) / 2;
  // A waiting request was answered as the service came back; otherwise that was between the last failure and the next
  // request.
  const waited = after !== undefined && after.answeredMs - after.dueMs > usual.sureMs;
  const back = after && (waited ? after.answeredMs - usual.medianMs / 2 : (ends.lastMs + after.dueMs) / 2);
  const bestEnd = back === undefined ? ends.lastMs : Math.max(bestStart, back);
  if (bestEnd - bestStart < shortestIntervals * spacingMs) return undefined;
  return {
    start,
    end,
    length: {
      min: Math.max(0, (end?.min ?? ends.lastMs) - start.max),
      max: end ? end.max - start.min : Number.POSITIVE_INFINITY,
    },
    lengthMs: bestEnd - bestStart,
    why: whyFailed(windows.slice(first, last + 1).map(({ window }) => window)),
  };
}

interface Answered {
  readonly dueMs: number;
  readonly answeredMs: number;
  readonly sentMs?: number | undefined;
}

/**
 * Waiting requests show when the service was back: at the first answer to any that was due after the last failure. As
 * requests were sent throughout, they also show until when it was certainly silent.
 *
 * @param due the first of them
 * @param windows starting with that of the last failure
 * @param sureMs a service that is back answers within this time
 */
function silenceBefore(
  due: Answered,
  windows: readonly ValuedWindow[],
  sureMs: number,
): { readonly first: Answered; readonly untilMs: number } {
  let first = due;
  let lateMs = 0;
  for (const [index, { window }] of windows.entries()) {
    if (window.fromMs >= first.answeredMs) break;
    if (index > 0 && window.good && window.good.answeredMs < first.answeredMs)
      first = { ...window.good, dueMs: window.good.firstMs };
    // What was not sent can't have been answered.
    lateMs = window.unsure ? Infinity : Math.max(lateMs, window.lateMs);
  }
  return { first, untilMs: (first.sentMs ?? first.dueMs) - sureMs - lateMs };
}

/** The usual latency in the preceding windows; after `sureMs` a request counts as unanswered. */
function usualBefore(windows: readonly ValuedWindow[], index: number): { medianMs: number; sureMs: number } {
  const goods = windows
    .slice(0, index)
    .filter(({ value, window }) => value === "good" && window.latencies !== undefined);
  const latencies = latenciesIn(goods.slice(-usualFrom).map(({ window }) => window));
  if (latencies.count === 0) return { medianMs: 0, sureMs: Number.POSITIVE_INFINITY };
  return { medianMs: latencies.quantile(0.5).max, sureMs: 2 * latencies.maxMs + slackMs };
}

/** Periods between good requests in which others were unsent or unread, or that no window covers. */
function silencesOf(windows: readonly ValuedWindow[], spacingMs: number): Silence[] {
  const silences: Silence[] = [];
  let lastGoodMs: number | undefined;
  let reachedMs: number | undefined;
  let openFromMs: number | undefined;
  const close = (toMs: number): void => {
    if (openFromMs !== undefined && toMs - openFromMs > 2 * spacingMs) silences.push({ from: openFromMs, to: toMs });
    openFromMs = undefined;
  };
  for (const { window } of windows) {
    const { good, unsure, fromMs, toMs } = window;
    if (reachedMs !== undefined && fromMs - reachedMs > spacingMs) openFromMs ??= lastGoodMs ?? reachedMs;
    if (openFromMs !== undefined && good) close(good.answeredMs);
    if (unsure) {
      openFromMs ??= unsure.beforeMs ?? lastGoodMs ?? fromMs;
      if (unsure.answeredMs !== null) close(unsure.answeredMs);
    }
    lastGoodMs = good?.lastMs ?? lastGoodMs;
    reachedMs = toMs;
  }
  if (openFromMs !== undefined && reachedMs !== undefined) close(reachedMs);
  return silences;
}
