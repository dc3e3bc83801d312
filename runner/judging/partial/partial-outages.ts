// An outage is what any user sees. Good answers to others don't end it, whether a probe can tell its users apart
// (`clients.ts`) or only sees that a share of them keeps failing (`recurring.ts`).
import { mostFrequent, type Bar } from "../../core/index.ts";
import { faultBar } from "../fault-times.ts";
import type { Outage } from "../judged-run.ts";
import { outagesBetween, widenedBy, type Outages } from "../outages.ts";
import type { History, ProbeHistory, StreamHistory } from "../run-history.ts";
import { attemptsOf, downtimesOf } from "./clients.ts";
import { failureLogOf, failuresBetween, tally, type Failure, type FailureLog } from "./failures.ts";
import {
  followedKeysOf,
  keyedPeriod,
  keyOutages,
  withKeyOutages,
  type FollowedKeys,
  type KeyedPeriod,
} from "./keys.ts";
import { merged, type Candidate } from "./merge.ts";
import { exceeds, findRecurring, type Recurring } from "./recurring.ts";
import { toleratedShare } from "./tolerance.ts";

/** With background noise, a client fails twice in a row about once in an hour, but hardly ever three times. */
const minClientFailures = 3;

/** The history with the outages of some users added to those of all. */
export function withPartialOutages(history: History): History {
  const probes = history.probes.map((probe) =>
    probe.wall !== undefined || probe.expectsAlert
      ? probe
      : { ...probe, streams: probe.streams.map((stream) => extended(stream, probe, history)) },
  );
  return { ...history, probes };
}

function extended(stream: StreamHistory, probe: ProbeHistory, history: History): StreamHistory {
  // What a control plane or a monitoring service reports is a state, not a user's request.
  if (stream.indirect || stream.observations.counts.bad === 0) return stream;
  const log = failureLogOf(stream);
  const keys = followedKeysOf(stream);
  const { ofShares, keyed } = ofRecurring(stream, { log, keys }, probe, history);
  const found = [...ofClients(stream, log, probe, history), ...ofShares];
  const ofKeys = keyOutages(keys, log, keyed, (period) => toleratedShare(probe, period, history));
  const withFound = (plain: Outages, clockMs: number): Outages => {
    const widened = <T extends Outage>(all: readonly T[]) => all.map((one) => widenedBy(clockMs, one));
    const rest = withoutNoise({ ...plain, outages: merged([...plain.outages, ...widened(found)], log) }, log);
    return ofKeys.length === 0 ? rest : { ...rest, outages: withKeyOutages(rest.outages, widened(ofKeys), log) };
  };
  const { outages, silences, by } = stream;
  return {
    ...stream,
    ...withFound({ outages, silences }, by?.clockMs ?? 0),
    plainOutages: outages,
    ...(by && { by: { ...by, own: withFound(by.own, 0) } }),
  };
}

/** From this chance on, two failures in a row may be a coincidence of the isolated ones. */
const minPairChance = 0.002;

/** Such a pair is not reported as an outage. As it may still have been one, it remains a time without a good answer. */
function withoutNoise({ outages, silences }: Outages, log: FailureLog): Outages {
  const { failures, total } = log;
  const isolated = failures.filter(
    (one, index) =>
      isSingle(one, failures[index + 1]) && outagesBetween(outages, one.firstMs, one.firstMs).length === 0,
  );
  if (isolated.length ** 2 / total < minPairChance) return { outages, silences };
  const pairs = outages.filter(({ start, end, late }) => {
    const own = end && !late ? failuresBetween(log, start.min, end.max) : [];
    return tally(own).failed === 2 && end!.min <= own.at(-1)!.knownMs;
  });
  return {
    outages: outages.filter((one) => !pairs.includes(one)),
    silences: [...silences, ...pairs.map(({ start, end }) => ({ from: start.min, to: end!.max }))].sort(
      (a, b) => a.from - b.from,
    ),
  };
}

function outageOf(start: Bar, end: Bar | null, lastMs: number, lengthMs: number, failures: readonly Failure[]): Outage {
  const length = { min: Math.max(0, (end?.min ?? lastMs) - start.max), max: end ? end.max - start.min : Infinity };
  const why = mostFrequent(failures.map((one) => one.why))!;
  return { start, end, length, lengthMs: Math.min(Math.max(length.min, lengthMs), length.max), why };
}

function ofClients(stream: StreamHistory, log: FailureLog, probe: ProbeHistory, history: History): Candidate[] {
  const attempts = attemptsOf(stream, history.events.get(probe.name), probe.timeoutMs);
  return downtimesOf(attempts, stream.observations.range().start.at(-1)!).flatMap((client) => {
    const { beforeMs, firstMs, lastMs, afterMs } = client;
    if (client.failed < minClientFailures) return [];
    const failures = failuresBetween(log, firstMs, lastMs);
    // If nobody else was served either, the stream as a whole has measured it more exactly.
    if (tally(failures).good === 0) return [];
    const knownMs = failures[0]!.firstMs === firstMs ? failures[0]!.knownMs : client.knownMs;
    const start = { min: beforeMs, max: Math.min(knownMs, client.knownMs, afterMs) };
    const end = afterMs < Infinity ? { min: Math.max(lastMs, start.max), max: Math.max(afterMs, start.max) } : null;
    return { ...outageOf(start, end, lastMs, lastMs - beforeMs, failures), client };
  });
}

/** Failures that keep recurring are one outage, unless they belong to keys, whose own outages then count. */
function ofRecurring(
  stream: StreamHistory,
  { log, keys }: { log: FailureLog; keys: FollowedKeys },
  probe: ProbeHistory,
  history: History,
) {
  const spacingMs = stream.requests?.spacingMs ?? probe.everyMs;
  // The next step of a fault only begins once the probes have recovered.
  const barriersMs = history.faults.flatMap((fault) => (fault.step ? faultBar(fault).min : []));
  const all = findRecurring(log.failures, { total: log.total, spacingMs, barriersMs });
  const isNoisy = log.failures.some(
    (one, index) =>
      isSingle(one, log.failures[index + 1]) && all.every(({ first, last }) => index < first || index > last),
  );
  const ofShares: Candidate[] = [];
  const keyed: KeyedPeriod[] = [];
  for (const recurring of all) {
    const failures = log.failures.slice(recurring.first, recurring.last + 1);
    const period = { fromMs: failures[0]!.firstMs, toMs: failures.at(-1)!.lastMs };
    if (!exceeds(failures, toleratedShare(probe, period, history))) continue;
    const ofKeys = keyedPeriod(keys, period);
    if (ofKeys) keyed.push(ofKeys);
    else ofShares.push({ ...inferred(recurring, log, { spacingMs, isNoisy, barriersMs }), isInferred: true });
  }
  return { ofShares, keyed };
}

function isSingle({ failed, goodBefore }: Failure, next: Failure | undefined): boolean {
  return failed === 1 && goodBefore > 0 && next?.goodBefore !== 0;
}

/**
 * It certainly lasted from its first failure to its last, unless those may be noise. It may have lasted longer at both
 * ends, for as long as the requests could all have been lucky.
 */
function inferred(
  { first, last, quiet }: Recurring,
  { failures, goodAfter }: FailureLog,
  { spacingMs, isNoisy, barriersMs }: { spacingMs: number; isNoisy: boolean; barriersMs: readonly number[] },
): Outage {
  const mayBeNoise = (index: number): boolean => isNoisy && isSingle(failures[index]!, failures[index + 1]);
  const [begins, ends] = [failures[first + Number(mayBeNoise(first))]!, failures[last - Number(mayBeNoise(last))]!];
  const notBeforeMs = Math.max(-Infinity, ...[0, ...barriersMs].filter((ms) => ms <= failures[first]!.firstMs));
  const notAfterMs = Math.min(Infinity, ...barriersMs.filter((ms) => ms > failures[last]!.lastMs));
  let [from, to] = [first, last];
  while (from > 0 && failures[from]!.goodBefore < quiet && failures[from - 1]!.firstMs >= notBeforeMs) from -= 1;
  while ((failures[to + 1]?.goodBefore ?? Infinity) < quiet && failures[to + 1]!.firstMs < notAfterMs) to += 1;
  const marginMs = (quiet + 1) * spacingMs;
  const earliestMs = failures[from]!.firstMs;
  const start = {
    min: Math.min(earliestMs - spacingMs, Math.max(notBeforeMs, earliestMs - marginMs)),
    max: begins.knownMs,
  };
  const own = failures.slice(first, last + 1);
  // A run waits for the quiet to last. If it ended much sooner, the next failure may just have been due.
  const isOver = to < failures.length - 1 || goodAfter >= quiet / 2;
  const untilMs = Math.max(ends.lastMs, start.max);
  const end = isOver
    ? { min: untilMs, max: Math.max(untilMs, Math.min(notAfterMs, failures[to]!.lastMs + marginMs)) }
    : null;
  const { failed, good } = tally(own);
  const seenMs = own.at(-1)!.lastMs - own[0]!.firstMs;
  return outageOf(start, end, ends.lastMs, seenMs + ((good + failed) / failed) * spacingMs, own);
}
