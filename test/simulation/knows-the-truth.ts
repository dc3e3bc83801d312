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

/** An event, with the times at which it became readable, on the judge's clock. */
interface Event {
  readonly key: number;
  readonly sentMs: number;
  readonly ackedMs: number;
  readonly cameMs: readonly number[];
  /** The topic has no copy of it at the end. */
  readonly isAbsent: boolean;
}

/** The longest delay before an event is read. */
const slackMs = 50;

/**
 * Checks the verdict on a probe's events against their real fates.
 *
 * @param startMs the run's start on the judge's clock, which the fates count from
 */
function contradictionOfEvents(
  { slo, part, verdict, measured, name, probe }: JudgedSlo,
  spec: ProbeSpec,
  fates: ReadonlyMap<string, EventFate>,
  startMs: number,
): string[] {
  const { fromMs, toMs } = part!;
  const topic = String(spec["readFrom"] ?? spec["topic"]);
  const events = [...fates].flatMap(([id, { sentMs, ackedMs, storedMs, goneFrom }]): Event[] => {
    const [, of, n] = id.split(".");
    const cameMs = (storedMs.get(topic) ?? []).map((atMs) => atMs + startMs);
    const isAbsent = goneFrom.filter((one) => one === topic).length === cameMs.length;
    return of === probe
      ? [
          {
            key: Number(n) % Number(spec["keys"]),
            sentMs: sentMs + startMs,
            ackedMs: ackedMs + startMs,
            cameMs,
            isAbsent,
          },
        ]
      : [];
  });
  const says = (truth: string): string[] => [
    `“${name}”: ${truth}, and the verdict on that is ${verdict} (${measured})`,
  ];
  if (slo.lossless) {
    const acked = events.filter(({ ackedMs }) => ackedMs < toMs);
    const gone = acked.filter(({ isAbsent }) => isAbsent);
    if (verdict === "held" && gone.length > 0) return says(`${gone.length} acknowledged events are absent`);
    const isLate = ({ ackedMs, cameMs }: Event): boolean =>
      (cameMs[0] ?? Infinity) > ackedMs + Number(spec["lostAfter"]) - slackMs;
    if (verdict === "broken" && !events.some((event) => event.ackedMs < Infinity && (event.isAbsent || isLate(event))))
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

/** Whether an event of the same key arrived first, although it was sent after this one was stored. */
function isOvertaken({ key, ackedMs, cameMs: [cameMs] }: Event, events: readonly Event[]): boolean {
  return (
    cameMs !== undefined &&
    events.some((later) => later.key === key && later.sentMs > ackedMs && (later.cameMs[0] ?? Infinity) < cameMs)
  );
}

/** Both sides know times to the millisecond, and answers take a few. */
const toleranceMs = 5;
/** These leave connections hanging. */
const silencing = new Set([
  "network-deny",
  "container-signal",
  "daemon-stop",
  "zone-partition",
  "instance-isolate",
  "process-pause",
]);
/**
 * The most proxies on a request's path. Each may be slow, and a late answer is a failure that the simulation doesn't
 * record.
 */
const mostHops = 4;
/** The longest delay of a watch event, to us or to the proxies. */
const watchToleranceMs = 50;

/**
 * The measurements agree with the simulation's truth. An outage that extends beyond the SLO's window may be reported in
 * full.
 */
export function knowsTheTruth(lived: Lived, run: JudgedRun | undefined, entries: readonly Entry[]): string[] {
  if (!run || run.run.firstFaultAt === null) return [];
  // A recovery counts from the fault, though its target may have been down ever since another fault or a lost machine.
  const isAlone = run.faults.length === 1 && !lived.life.accidents.some(({ what }) => what === "machine lost");
  const begunMs = run.run.startMs + firstHitMs(entries);
  return run.slos.flatMap((slo) => {
    if (!slo.part) return [];
    // A probe that follows a watch has no timeout.
    const spec = { timeout: 0, ...lived.scenario.probes[slo.probe]! };
    if (spec.kind === "events") return contradictionOfEvents(slo, spec, lived.events, run.run.startMs);
    const onItsClock = (spans: readonly Span[]): Span[] =>
      spans.map(({ fromMs, toMs }) => ({ fromMs: fromMs + run.run.startMs, toMs: toMs + run.run.startMs }));
    if (
      spec.kind === "http" &&
      lived.scenario.faults.some(
        (fault) =>
          fault.kind === "mesh-latency" &&
          Number((fault as Record<string, unknown>)["delay"]) * mostHops > spec.timeout,
      )
    )
      return [];
    const truths = truthsOf(
      spec,
      lived,
      run.probes.find(({ name }) => name === slo.probe)?.streams.map(({ name }) => name) ?? [],
      slo.form,
    );
    // A request to silent pods may wait until one answers, and then succeeds late.
    const isBridged = spec.kind === "http" && lived.scenario.faults.some(({ kind }) => silencing.has(kind));
    const surely = (spans: readonly Span[]): Span[] =>
      onItsClock(spans).map(({ fromMs, toMs }) => ({
        fromMs,
        toMs: isBridged ? Math.max(fromMs, toMs - spec.timeout) : toMs,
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

/** Others cause these, and may do so at any time. */
const unrelatedAccidents = new Set(["machine lost", "pod lost", "edited"]);

/** The platform goes on after a held run until it is at rest, and must have no outage then that an SLO forbids. */
export function staysTrue(lived: Lived, run: JudgedRun | undefined): string[] {
  if (run?.verdict.value !== "held" || lived.life.accidents.some(({ what }) => unrelatedAccidents.has(what))) return [];
  return run.slos.flatMap((judged) => {
    const { slo, form, probe } = judged;
    if (!["always", "longestOutage", "recoversWithin"].includes(form)) return [];
    const streams = run.probes.find(({ name }) => name === probe)?.streams.map(({ name }) => name) ?? [];
    const outage = truthsOf(lived.scenario.probes[probe]!, lived, streams, form)
      .flatMap(({ fails }) => fails)
      .find(({ fromMs, toMs }) => toMs > lived.tookMs && toMs - fromMs > (slo.longestOutage ?? 0));
    return outage ? says(judged, `it was down ${(outage.toMs - lived.tookMs).toFixed(0)} ms after the run`) : [];
  });
}

/** When the first breaking call was sent, if known; otherwise when the first fault was due. */
function firstHitMs(entries: readonly Entry[]): number {
  const begun = new Map(entries.flatMap((entry) => (entry.type === "fault.intent" ? [[entry.fault, entry.t]] : [])));
  for (const entry of entries)
    if (entry.type === "fault.injected" && entry.hits)
      begun.set(entry.fault, Math.min(...Object.values(entry.hits).map(([sentMs]) => sentMs)));
  return Math.min(...begun.values());
}

/** One per stream of a probe; none if any is unknown. */
function truthsOf(
  spec: ProbeSpec,
  { life, pauses, absences, lags, truths }: Lived,
  streams: readonly string[],
  form: JudgedSlo["form"],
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
      return found([`${select.owner}${form === "recoversWithin" ? " settled" : ""}`]);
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
 * A recovery shorter than the probe's interval may go unseen, which merges two outages. In a long outage, that goes for
 * any gap too short to count as missing data.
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

/** Within the SLO's window. */
function counted({ part }: JudgedSlo, spans: readonly Span[]): Span[] {
  return spans.filter((span) => span.fromMs < part!.toMs && span.toMs > part!.fromMs);
}

/** How much of a span is in the SLO's window. */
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
    // The report shows the deciding stream, which need not be the one that was down longest.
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
  /** Whether a single fault caused all losses. */
  readonly isAlone: boolean;
  /** When the first breaking call was sent. */
  readonly begunMs: number;
}

/** With several faults each has its own time, and none is longer than that from the first. */
function contradictionOfRecovery(
  judged: JudgedSlo,
  truths: readonly Truth[],
  { slackMs, spec, isAlone, begunMs }: RecoveryInput,
): string[] {
  const { slo, verdict, part, times: [{ length } = { length: undefined }] = [] } = judged;
  const limitMs = slo.recoversWithin!;
  const endOf = (spans: readonly Span[]): number =>
    Math.max(0, ...counted(judged, spans).map(({ toMs }) => toMs - begunMs));
  // A single bad answer between good ones is not an outage.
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

/** Requests are spread evenly over time and over their routes. */
function contradictionOfAvailability(judged: JudgedSlo, truths: readonly Truth[], spec: ProbeSpec): string[] {
  const { slo, verdict, part } = judged;
  const wholeMs = (part!.toMs - part!.fromMs) * truths.length;
  const downMs = (all: readonly (readonly Span[])[], edgeMs: number): number =>
    all
      .flatMap((spans) => counted(judged, spans))
      .reduce((sum, span) => sum + Math.max(0, withinMs(judged, span) + edgeMs), 0);
  // Requests just before or just after may have gone either way.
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
