import type { Entry } from "../../runner/journal/entries.ts";
import type { JudgedRun, JudgedSlo } from "../../runner/judging/judged-run.ts";
import { toleratedMs } from "../../runner/judging/slo/finding.ts";
import { negligibleMs } from "../../runner/judging/stream-history.ts";
import type { ProbeSpec } from "../../scenarios/schema.ts";
import type { EventFate } from "./events/fates.ts";
import type { Lived } from "./live.ts";
import { serviceAt } from "./traffic.ts";
import type { Span, Truth } from "./truth.ts";
import { knowsGroups, knowsReadyPods, ofEtcdGroups, ofShop } from "./watched-besides.ts";

/** An event, with when it was there to be read, for the first time and again; all in milliseconds of the judge. */
interface Event {
  readonly key: number;
  readonly sentMs: number;
  readonly ackedMs: number;
  readonly cameMs: readonly number[];
}

/** An event is read so much later at most. */
const slackMs = 50;

/**
 * Whether the verdict on a probe's events agrees with what has become of them.
 *
 * @param startMs the judge's time when the run began, from which the fates count
 */
function contradictionOfEvents(
  { slo, part, verdict, measured, name, probe }: JudgedSlo,
  spec: ProbeSpec,
  fates: ReadonlyMap<string, EventFate>,
  startMs: number,
): string[] {
  const { fromMs, toMs } = part!;
  const topic = String(spec["readFrom"] ?? spec["topic"]);
  const events = [...fates].flatMap(([id, { sentMs, ackedMs, storedMs }]): Event[] => {
    const [, of, n] = id.split(".");
    const cameMs = (storedMs.get(topic) ?? []).map((atMs) => atMs + startMs);
    return of === probe
      ? [{ key: Number(n) % Number(spec["keys"]), sentMs: sentMs + startMs, ackedMs: ackedMs + startMs, cameMs }]
      : [];
  });
  const says = (truth: string): string[] => [
    `“${name}”: ${truth}, and the verdict on that is ${verdict} (${measured})`,
  ];
  if (slo.lossless) {
    const acked = events.filter(({ ackedMs }) => ackedMs < toMs);
    const gone = acked.filter(({ cameMs }) => cameMs.length === 0);
    if (verdict === "held" && gone.length > 0) return says(`${gone.length} acknowledged events never arrived`);
    const isLate = ({ ackedMs, cameMs }: Event): boolean =>
      (cameMs[0] ?? Infinity) > ackedMs + Number(spec["lostAfter"]) - slackMs;
    if (verdict === "broken" && !events.some((event) => event.ackedMs < Infinity && isLate(event)))
      return says("every acknowledged event arrived in time");
  }
  if (slo.duplicates !== undefined) {
    const again = (earliestMs: number, latestMs: number): number =>
      events.reduce(
        (sum, { cameMs }) => sum + cameMs.slice(1).filter((atMs) => atMs > earliestMs && atMs < latestMs).length,
        0,
      );
    const [least, most] = [again(fromMs, toMs - slackMs), again(fromMs - slackMs, Infinity)];
    if ((verdict === "held" && least > slo.duplicates) || (verdict === "broken" && most <= slo.duplicates))
      return says(`${least} to ${most} events came again`);
  }
  if (slo.ordered) {
    const overtaken = events.filter((event) => isOvertaken(event, events));
    if (verdict === "broken" && overtaken.length === 0) return says("no event has overtaken another of its key");
    if (
      verdict === "held" &&
      overtaken.some(
        ({ sentMs, cameMs }) => sentMs < toMs && cameMs[0]! > fromMs + slackMs && cameMs[0]! < toMs - slackMs,
      )
    )
      return says(`${overtaken.length} events were overtaken`);
  }
  return [];
}

/** Whether an event of the same key came before it, though that was sent after this one was stored. */
function isOvertaken({ key, ackedMs, cameMs: [cameMs] }: Event, events: readonly Event[]): boolean {
  return (
    cameMs !== undefined &&
    events.some((later) => later.key === key && later.sentMs > ackedMs && (later.cameMs[0] ?? Infinity) < cameMs)
  );
}

/** Moments are known to the millisecond on both sides, and answers take some. */
const toleranceMs = 5;
/** They leave connections open, or unanswered. */
const silencing = new Set([
  "network-deny",
  "container-signal",
  "daemon-stop",
  "zone-partition",
  "instance-isolate",
  "process-pause",
]);
/**
 * A request goes through so many proxies at most: each may be slow, and what comes too late has failed, which nobody
 * notes.
 */
const mostHops = 4;
/** What the API server tells arrives so much later at most, and what proxies hear of it. */
const watchToleranceMs = 50;

/**
 * What is measured agrees with what the simulation knows. An outage that reaches beyond the part of the run that counts
 * may be told in whole.
 */
export function knowsTheTruth(lived: Lived, run: JudgedRun | undefined, entries: readonly Entry[]): string[] {
  if (!run || run.run.firstFaultAt === null) return [];
  // A recovery counts from the fault, though what it has taken may be down without a break since another, or since a
  // machine died.
  const isAlone = run.faults.length === 1 && !lived.life.accidents.some(({ what }) => what === "machine lost");
  const begunMs = run.run.startMs + firstHitMs(entries);
  return run.slos.flatMap((slo) => {
    if (!slo.part) return [];
    const spec = lived.scenario.probes[slo.probe]!;
    if (spec.kind === "events") return contradictionOfEvents(slo, spec, lived.events, run.run.startMs);
    const onItsClock = (spans: readonly Span[]): Span[] =>
      spans.map(({ fromMs, toMs }) => ({ fromMs: fromMs + run.run.startMs, toMs: toMs + run.run.startMs }));
    if (
      spec.kind === "http" &&
      lived.scenario.faults.some(
        (fault) =>
          fault.kind === "mesh-latency" &&
          Number((fault as Record<string, unknown>)["delay"]) * mostHops > spec.timeout!,
      )
    )
      return [];
    const truths = truthsOf(
      spec,
      lived,
      run.probes.find(({ name }) => name === slo.probe)?.streams.map(({ name }) => name) ?? [],
    );
    // What is sent to pods that say nothing may wait until one does: it succeeds then, and late.
    const isBridged = spec.kind === "http" && lived.scenario.faults.some(({ kind }) => silencing.has(kind));
    const surely = (spans: readonly Span[]): Span[] =>
      onItsClock(spans).map(({ fromMs, toMs }) => ({
        fromMs,
        toMs: isBridged ? Math.max(fromMs, toMs - spec.timeout!) : toMs,
      }));
    const known = truths.map(({ fails, mayFail }) => ({
      fails: surely(fails),
      mayFail: asSeen(onItsClock(mayFail), spec),
    }));
    if (known.length === 0) return [];
    const slackMs = spec.kind.startsWith("etcd") ? toleranceMs : watchToleranceMs;
    switch (slo.form) {
      case "longestOutage":
        return contradictionOfOutage(slo, known, slackMs);
      case "recoversWithin":
        return contradictionOfRecovery(slo, known, { slackMs, spec, isAlone, begunMs });
      case "availability":
        return contradictionOfAvailability(slo, known, spec);
      default:
        return [];
    }
  });
}

/**
 * When the first call that broke something was sent, as far as that is known; else when the first fault was meant to
 * begin.
 */
function firstHitMs(entries: readonly Entry[]): number {
  const begun = new Map(entries.flatMap((entry) => (entry.type === "fault.intent" ? [[entry.fault, entry.t]] : [])));
  for (const entry of entries)
    if (entry.type === "fault.injected" && entry.hits)
      begun.set(entry.fault, Math.min(...Object.values(entry.hits).map(([sentMs]) => sentMs)));
  return Math.min(...begun.values());
}

/** Of each stream of a probe; none where something of it isn't known. */
function truthsOf(
  spec: ProbeSpec,
  { life, pauses, absences, lags, truths }: Lived,
  streams: readonly string[],
): Truth[] {
  const certain = (spans: readonly Span[]): Truth[] => [{ fails: [...spans], mayFail: [...spans] }];
  const select = spec.select ?? {};
  const found = (keys: readonly string[]): Truth[] =>
    keys.every((key) => truths.has(key)) ? keys.map((key) => truths.get(key)!) : [];
  switch (spec.kind) {
    case "etcd-write":
      return certain(pauses);
    case "etcd-members":
      return [{ fails: [...absences], mayFail: [...lags] }];
    case "workload-available":
      return found([select.owner ?? ""]);
    case "pods-ready":
      return knowsReadyPods(life, spec) ? found([ofShop]) : [];
    case "asg-capacity":
      return knowsGroups(life, spec) ? found([ofEtcdGroups]) : [];
    case "endpoints":
      return found([`${select.names?.join()} ${String(spec["atLeast"])}`]);
    case "http": {
      const service = serviceAt(String(spec["url"]));
      const isThroughNodes = spec["via"] === "node-local";
      const nodes = !isThroughNodes
        ? ["outside"]
        : streams.length === 1
          ? (select.names ?? [])
          : streams.map((name) => name.split("/")[1]!);
      return found(nodes.map((node) => `${node} ${service}`));
    }
    default:
      return [];
  }
}

/**
 * What is back for less time than lies between two questions may be asked by none: two outages are one then. In a long
 * one that goes for all that is still no lack of data.
 */
function asSeen(spans: readonly Span[], { every, timeout: timeoutMs = 0 }: ProbeSpec): Span[] {
  const everyMs = every!;
  const joined: Span[] = [];
  for (const { fromMs, toMs } of spans) {
    const last = joined.at(-1);
    const unseenMs = last && Math.max(everyMs, negligibleMs(toMs - last.fromMs, toleratedMs({ everyMs, timeoutMs })));
    if (last && fromMs - last.toMs < unseenMs!) last.toMs = toMs;
    else joined.push({ fromMs, toMs });
  }
  return joined;
}

/** In the part of the run that counts. */
function counted({ part }: JudgedSlo, spans: readonly Span[]): Span[] {
  return spans.filter((span) => span.fromMs < part!.toMs && span.toMs > part!.fromMs);
}

/** How much of a span lies in that part. */
function withinMs({ part }: JudgedSlo, { fromMs, toMs }: Span): number {
  return Math.min(part!.toMs, toMs) - Math.max(part!.fromMs, fromMs);
}

function says({ name, verdict, measured }: JudgedSlo, truth: string): string[] {
  return [`“${name}”: ${truth}, and the verdict on that is ${verdict} (${measured})`];
}

function between(leastMs: number, mostMs: number): string {
  return leastMs === mostMs ? `${leastMs.toFixed(0)} ms` : `${leastMs.toFixed(0)} to ${mostMs.toFixed(0)} ms`;
}

function contradictionOfOutage(judged: JudgedSlo, truths: readonly Truth[], slackMs: number): string[] {
  const { slo, verdict, times: [{ length } = { length: undefined }] = [] } = judged;
  const limitMs = slo.longestOutage!;
  const lengths = truths.map(({ fails, mayFail }) => ({
    surelyMs: Math.max(0, ...counted(judged, fails).map((span) => withinMs(judged, span))),
    atMostMs: Math.max(0, ...counted(judged, mayFail).map(({ fromMs, toMs }) => toMs - fromMs)),
  }));
  const surelyMs = Math.max(...lengths.map((one) => one.surelyMs));
  const atMostMs = Math.max(...lengths.map((one) => one.atMostMs));
  const isWrong = [
    verdict === "held" && surelyMs > limitMs + slackMs,
    verdict === "broken" && atMostMs < limitMs - slackMs,
    // Of several streams the one that decides is told, which need not be the one that was down for longest.
    length !== undefined &&
      lengths.every((one) => one.surelyMs > length.max + slackMs || one.atMostMs < length.min - slackMs),
  ];
  return isWrong.includes(true)
    ? says(judged, `it was down for ${between(surelyMs, atMostMs)} at the longest, ${limitMs} ms were allowed`)
    : [];
}

interface RecoveryInput {
  readonly slackMs: number;
  readonly spec: ProbeSpec;
  /** Whether one fault is all that has taken anything. */
  readonly isAlone: boolean;
  /** When the first call that broke something was sent. */
  readonly begunMs: number;
}

/** Of several faults each has its own time, and none more than there is from the first. */
function contradictionOfRecovery(
  judged: JudgedSlo,
  truths: readonly Truth[],
  { slackMs, spec, isAlone, begunMs }: RecoveryInput,
): string[] {
  const { slo, verdict, part, times: [{ length } = { length: undefined }] = [] } = judged;
  const limitMs = slo.recoversWithin!;
  const endOf = (spans: readonly Span[]): number =>
    Math.max(0, ...counted(judged, spans).map(({ toMs }) => toMs - begunMs));
  // One wrong answer alone between good ones is no outage.
  const seen = truths.flatMap(({ fails }) =>
    fails.filter((span) => withinMs(judged, span) > spec.timeout! + 2.5 * spec.every!),
  );
  const [surelyMs, atMostMs] = [
    Math.min(endOf(seen), part!.toMs - begunMs),
    endOf(truths.flatMap(({ mayFail }) => mayFail)),
  ];
  const isWrong = [
    isAlone && verdict === "held" && surelyMs > limitMs + slackMs,
    verdict === "broken" && atMostMs < limitMs - slackMs,
    isAlone && length !== undefined && surelyMs > length.max + slackMs,
    length !== undefined && atMostMs < length.min - slackMs,
  ];
  return isWrong.includes(true)
    ? says(judged, `it was back for good after ${between(surelyMs, atMostMs)}, ${limitMs} ms were allowed`)
    : [];
}

/** Requests are spread evenly over time, and over what they go through. */
function contradictionOfAvailability(judged: JudgedSlo, truths: readonly Truth[], spec: ProbeSpec): string[] {
  const { slo, verdict, part } = judged;
  const wholeMs = (part!.toMs - part!.fromMs) * truths.length;
  const downMs = (all: readonly (readonly Span[])[], edgeMs: number): number =>
    all
      .flatMap((spans) => counted(judged, spans))
      .reduce((sum, span) => sum + Math.max(0, withinMs(judged, span) + edgeMs), 0);
  // What was asked just before, or just after, may have gone either way.
  const surely =
    downMs(
      truths.map(({ fails }) => fails),
      -2 * spec.every!,
    ) / wholeMs;
  const atMost =
    (downMs(
      truths.map(({ mayFail }) => mayFail),
      spec.timeout! + 2 * spec.every!,
    ) +
      2 * spec.every!) /
    wholeMs;
  const isWrong =
    (verdict === "held" && 1 - surely < slo.availability!) || (verdict === "broken" && 1 - atMost >= slo.availability!);
  const share = (part: number): string => `${(100 * Math.max(0, part)).toFixed(1)}%`;
  return isWrong
    ? says(
        judged,
        `it was there for ${share(1 - atMost)} to ${share(1 - surely)} of the time, ${share(slo.availability!)} were asked for`,
      )
    : [];
}
