import { definitionOf } from "../../scenarios/slo-forms.ts";
import { rounded, type Bar } from "../core/index.ts";
import { notRead } from "../journal/index.ts";
import { fatesOfEvents } from "./events.ts";
import type { SloBasis } from "./facts/slo.ts";
import type { WriteFacts, WriteList } from "./facts/writes.ts";
import { lostStretches, tally, type Fates } from "./fates.ts";
import { faultBar } from "./fault-times.ts";
import type { SloFacts } from "./judged-run.ts";
import { isMeasured, type EventHistory, type FaultHistory, type History } from "./run-history.ts";
import { gapIn, toleratedMs, type SloInput, type Window } from "./slo/finding.ts";
import type { WriteHistory } from "./write-history.ts";

/** Writes or events, and what the read-back found of them. */
type Stored = Pick<WriteHistory, "sentMs" | "ackedMs" | "copies" | "ended" | "hasGaps">;

/** The writes that an SLO is about. A fault also destroys what was written before it, so those count as its own. */
export function fatesOfWrites(writes: Stored, input: SloInput): Fates {
  const { slo, window } = input;
  const fates =
    slo.during === "fault"
      ? fatesIn(writes, { fromMs: -Infinity, toMs: window.toMs })
      : slo.during === "recovery"
        ? fatesIn(writes, { fromMs: window.fromMs, toMs: Infinity })
        : fatesOfAll(writes);
  return { ...fates, doubt: fates.doubt ?? untested(writes, input) ?? stalled(input) };
}

/** What the log still had at the end, judged like a database's writes. Earlier versions only recorded arrivals. */
export function fatesOfStoredEvents(events: EventHistory, input: SloInput): Fates {
  const { sentMs, ackedMs, ended } = events;
  if (!ended?.readBack) return fatesOfEvents(events, input.window);
  const { found, error } = ended.readBack;
  const undelivered = fatesOfEvents(events, { fromMs: -Infinity, toMs: Infinity });
  // Even without a read-back, the live reader may have seen that events were lost.
  if (error !== undefined && found.length === 0) {
    const live = fatesOfEvents(events, input.window);
    if (live.lost.length > 0) return live;
  }
  const copies = new Int32Array(sentMs.length).fill(error === undefined ? 0 : notRead);
  for (const n of undelivered.lost) copies[n] = 0;
  for (let at = 0; at < found.length; at += 2) copies.fill(1, found[at], found[at + 1]);
  const read = { countsCopies: false, ...(error !== undefined && { error }) };
  const hasGaps = (found.at(-1) ?? 0) > sentMs.length;
  const fates = fatesOfWrites({ sentMs, ackedMs, copies, ended: read, hasGaps }, input);
  // Consumers may still pass these on.
  const due = new Set(undelivered.missing);
  return {
    ...fates,
    lost: fates.lost.filter((n) => !due.has(n)),
    missing: [...fates.missing, ...fates.lost.filter((n) => due.has(n))],
  };
}

/** Several SLOs and the report need the same pass over all writes. */
const cache = new WeakMap<Stored, Fates>();

function fatesOfAll(writes: Stored): Fates {
  if (!cache.has(writes)) cache.set(writes, fatesIn(writes, { fromMs: -Infinity, toMs: Infinity }));
  return cache.get(writes)!;
}

function fatesIn(writes: Stored, { fromMs, toMs }: Window): Fates {
  const { sentMs, ackedMs, copies, ended, hasGaps } = writes;
  const isInside = (n: number): boolean => sentMs[n]! >= fromMs && sentMs[n]! <= toMs;
  // A replica that lags has nothing newer either.
  const newestMs = sentMs[copies.findLastIndex((found) => found > 0)] ?? -Infinity;
  const counted = tally(writes, {
    isInside,
    isFound: (n) => copies[n]! > 0,
    isLost: (n) => copies[n] === 0 && newestMs > ackedMs[n]!,
  });
  let again = 0;
  let unread = 0;
  for (let n = 0; n < copies.length; n += 1) {
    if (copies[n] === 1 || !isInside(n)) continue;
    if (copies[n] === notRead) unread += 1;
    else again += Math.max(0, copies[n]! - 1);
  }
  const why = ended?.error;
  const incomplete: SloBasis = { code: "not-read-back", unread, ...(why !== undefined && { why }) };
  const isComplete = ended && !hasGaps && why === undefined && counted.missing.every((n) => copies[n] !== notRead);
  return {
    ...counted,
    again,
    doubt: isComplete ? undefined : incomplete,
    uncounted: !ended?.countsCopies ? { code: "copies-unseen" } : unread > 0 ? incomplete : undefined,
  };
}

/** Older writes have long been replicated, so their survival says little. */
const recentMs = 5_000;

/** A fault only puts writes to the test if some were acknowledged just before it, and some since. */
function untested({ sentMs, ackedMs }: Stored, { faults, probe }: SloInput): SloBasis | undefined {
  const { min, max } = faultBar(faults[0]!);
  const sinceMs = min - Math.max(recentMs, 3 * probe.everyMs);
  let [before, after] = [false, false];
  for (let n = 0; n < sentMs.length && !(before && after); n += 1) {
    if (ackedMs[n] === Infinity) continue;
    before ||= sentMs[n]! <= max && ackedMs[n]! >= sinceMs;
    after ||= sentMs[n]! >= min;
  }
  return before && after ? undefined : { code: "no-writes-at-fault", side: before ? "after" : "before" };
}

const maxStallMs = 2_000;

/** The writes that firedrill didn't send while it stalled may be the very ones that would have been lost. */
function stalled({ blind, probe, window }: SloInput): SloBasis | undefined {
  const maxMs = Math.max(maxStallMs, toleratedMs(probe));
  const stall = blind.find(({ from, to }) => to - from > maxMs && to >= window.fromMs && from < window.toMs);
  return stall && { code: "gap", gap: gapIn(probe.name, stall, blind) };
}

/** After a recovery that timed out, the read-back can prove a loss, but not that none is still to come. */
export function adjustForIncompleteRecovery(slo: SloFacts, { rules, returned }: History): SloFacts {
  const isAtRest = !returned || (returned.missing.length === 0 && returned.unknown === undefined);
  return rules >= 4 && !isAtRest && slo.verdict === "held" && definitionOf(slo.slo).needs === "writes"
    ? { ...slo, verdict: "inconclusive", used: null, basis: { code: "not-at-rest" } }
    : slo;
}

/** What became of each probe's writes over the whole run, whether or not an SLO asks. */
export function judgeWrites({ writes, faults }: History): WriteFacts[] {
  return [...writes].map(([probe, own]) => factsOf(probe, own, faults));
}

function factsOf(probe: string, writes: WriteHistory, faults: readonly FaultHistory[]): WriteFacts {
  const { noun, retried, sentMs, ackedMs, copies, ended } = writes;
  const fates = fatesOfAll(writes);
  const [duplicated, refused, unanswered]: [number[], number[], number[]] = [[], [], []];
  for (let n = 0; n < copies.length; n += 1) {
    if (copies[n]! > 1) duplicated.push(n);
    if (ackedMs[n] === Infinity) (writes.is(n, "refused") ? refused : unanswered).push(n);
  }
  const isFound = (n: number): boolean => copies[n]! > 0;
  const listOf = (numbers: readonly number[]): WriteList => ({
    count: numbers.length,
    ids: numbers.map((n) => writes.idOf(n)),
    sentMs: numbers.map((n) => rounded(sentMs[n]!, 3)),
  });
  return {
    probe,
    noun,
    acknowledged: fates.acked,
    refused: refused.length,
    unanswered: unanswered.length,
    retried,
    readBack: !fates.doubt ? "complete" : copies.some((found) => found !== notRead) ? "incomplete" : "none",
    ...(ended?.error !== undefined && { error: ended.error }),
    countsCopies: !fates.doubt && !fates.uncounted,
    lost: listOf(fates.lost),
    missing: listOf(fates.missing.filter((n) => copies[n] === 0)),
    duplicated: listOf(duplicated),
    refusedButFound: listOf(refused.filter(isFound)),
    unansweredButFound: unanswered.filter(isFound).length,
    stretches: lostStretches(fates).map((stretch) => ({ ...stretch, ...nearestFault(stretch, faults) })),
  };
}

function nearestFault({ fromMs, toMs }: Window, faults: readonly FaultHistory[]): { fault?: { id: string; at: Bar } } {
  const distance = ({ min, max }: Bar): number => Math.max(0, min - toMs, fromMs - max);
  const [fault] = faults
    .map((one) => ({ id: one.id, at: isMeasured(one) ? { min: one.intentMs, max: one.intentMs } : faultBar(one) }))
    .sort((a, b) => distance(a.at) - distance(b.at));
  return fault ? { fault } : {};
}
