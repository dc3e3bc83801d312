import type { JudgedRun, JudgedSlo } from "../../runner/judging/judged-run.ts";
import type { ProbeSpec } from "../../scenarios/schema.ts";

/** What a witness was asked to ask, as it wrote it down. */
export interface Question {
  readonly about: About;
  readonly at: readonly string[];
  readonly by?: string;
  /** For what can't take ten questions a second. */
  readonly everyMs?: number;
}

/** Which probes are wrong when they say that all is well while this is silent. */
export interface About {
  readonly kinds: readonly string[];
  /** What is asked, by the keys with which probes choose it. */
  readonly is: Readonly<Record<string, string>>;
  /** It may come back at another address: silence counts only between two answers of the same one. */
  readonly mayMove?: boolean;
}

interface Asked {
  readonly question: number;
  readonly sentMs: number;
  readonly tookMs: number;
  /** Its answer; left out where there was none. */
  readonly said?: string;
  readonly why?: string;
}

export interface Stretch {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The longest that nothing good came for certain, by the wall clock. */
export interface Silence extends Stretch {
  /** Without what the witness itself stood still. */
  readonly leastMs: number;
  readonly why: string;
}

/** What a witness has written. */
export interface Testimony {
  readonly everyMs: number;
  readonly questions: readonly Question[];
  readonly asked: readonly Asked[];
  readonly still: readonly Stretch[];
}

export function readTestimony(text: string): Testimony {
  const [head, ...lines] = text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as object);
  const still = lines.flatMap((line) =>
    "stillFromMs" in line ? [line as { stillFromMs: number; stillToMs: number }] : [],
  );
  return {
    ...(head as Pick<Testimony, "everyMs" | "questions">),
    asked: lines.filter((line): line is Asked => "question" in line).sort((a, b) => a.sentMs - b.sentMs),
    still: still.map(({ stillFromMs, stillToMs }) => ({ fromMs: stillFromMs, toMs: stillToMs })),
  };
}

/**
 * A kernel sends the first packet of a connection again after that time. A witness opens one for each question,
 * firedrill keeps its own.
 */
const redialMs = 1_000;

/** An answer that took little longer than allowed may have been in time for others. */
const surelyLate = 1.5;

/**
 * When something was silent for certain: from the first of the questions in a row that got no good answer to the last,
 * or, where they were silent, until anything was heard.
 *
 * @param timeoutMs how long an answer may take
 */
export function silences(
  { everyMs, questions, asked, still }: Testimony,
  question: number,
  timeoutMs: number,
): Silence[] {
  const stoodStillMs = (fromMs: number, toMs: number): number =>
    still.reduce((sum, one) => sum + Math.max(0, Math.min(toMs, one.toMs) - Math.max(fromMs, one.fromMs)), 0);
  // What was still open when the witness lost its patience may have been answered in time by the clock of others.
  const isBad = ({ sentMs, tookMs, why }: Asked): boolean =>
    (why !== undefined && why !== "silent") || tookMs - stoodStillMs(sentMs, sentMs + tookMs) > timeoutMs * surelyLate;
  const own = asked.filter((one) => one.question === question);
  const found: Silence[] = [];
  for (let index = 0; index < own.length; index += 1) {
    const begin = index;
    while (index < own.length && isBad(own[index]!)) index += 1;
    if (index === begin) continue;
    const [before, first, last, after] = [own[begin - 1], own[begin]!, own[index - 1]!, own[index]];
    if (questions[question]!.about.mayMove && (before?.said === undefined || before.said !== after?.said)) continue;
    // Whatever was asked from then on, nothing was heard before this; who refuses may be there right after.
    const heardMs = Math.min(
      own.at(-1)!.sentMs,
      ...own.slice(begin).flatMap(({ sentMs, tookMs, said }) => (said === undefined ? [] : [sentMs + tookMs])),
    );
    const wasRefused = last.why !== undefined && last.why !== "silent";
    const [fromMs, toMs] = [first.sentMs, wasRefused ? last.sentMs : Math.max(last.sentMs, heardMs - everyMs)];
    // It may have been back for a moment wherever nobody asked.
    const unaskedMs = own
      .slice(begin + 1, index)
      .reduce((sum, { sentMs }, at) => sum + Math.max(0, sentMs - own[begin + at]!.sentMs - 2 * everyMs), 0);
    found.push({
      fromMs,
      toMs,
      leastMs: Math.max(0, toMs - fromMs - Math.max(unaskedMs, stoodStillMs(fromMs, toMs))),
      why: first.why ?? `an answer after ${Math.round(first.tookMs)} ms`,
    });
  }
  return found;
}

/** When both were silent. */
function together(some: readonly Silence[], others: readonly Silence[]): Silence[] {
  const unsureMs = ({ fromMs, toMs, leastMs }: Silence): number => toMs - fromMs - leastMs;
  return some.flatMap((one) =>
    others.flatMap((other) => {
      const [fromMs, toMs] = [Math.max(one.fromMs, other.fromMs), Math.min(one.toMs, other.toMs)];
      return toMs > fromMs
        ? [{ ...one, fromMs, toMs, leastMs: Math.max(0, toMs - fromMs - Math.max(unsureMs(one), unsureMs(other))) }]
        : [];
    }),
  );
}

/**
 * Where a report says better than what its witness saw, by more than both may err: a figure whose upper end is too low,
 * or an SLO that is held though its limit was passed.
 *
 * @param report as `report.json` has it
 * @returns each in a sentence
 */
export function contradictions(report: JudgedRun, testimony: Testimony): string[] {
  const { run, scenario, slos } = report;
  if (run.firstFaultAt === null) return [];
  const zeroMs = Date.parse(run.firstFaultAt);
  const losesPackets = scenario.faults.some(({ loss }) => loss !== undefined);
  const found = slos.flatMap((slo) => {
    const probe = scenario.probes[slo.probe];
    if (!probe || !slo.part) return [];
    const [fromMs, toMs] = [zeroMs + slo.part.fromMs, zeroMs + slo.part.toMs];
    const cut = { ...testimony, asked: testimony.asked.filter(({ sentMs }) => sentMs >= fromMs && sentMs <= toMs) };
    const asked = testimony.questions.flatMap(({ about, at }, index) =>
      isAbout(about, probe) ? [{ who: at.join(" or "), silent: silences(cut, index, probe.timeout ?? 0) }] : [],
    );
    // A Service goes on without those that Kubernetes has taken out of it.
    const seen =
      probe.kind === "endpoints" && asked.length > 0
        ? [{ who: `any of ${asked.length} pods`, silent: asked.map(({ silent }) => silent).reduce(together) }]
        : asked;
    return seen.flatMap(({ who, silent }) =>
      silent.flatMap((silence) => {
        const [lengthMs, mostMs] = compared(report, slo, {
          ...silence,
          fromMs: silence.fromMs - zeroMs,
          toMs: silence.toMs - zeroMs,
        });
        if (lengthMs <= mostMs + (losesPackets ? redialMs : 0)) return [];
        return [
          `“${slo.name}” (${slo.objective}) is ${slo.verdict}, ${slo.measured}; but no answer came from ${who} for ${seconds(silence.leastMs)} from ${seconds(silence.fromMs - zeroMs)} on: ${silence.why}`,
        ];
      }),
    );
  });
  return [...found, ...notInForce(report, testimony, zeroMs)];
}

/** After these faults a process answers nobody, wherever one asks from; of signals, after some. */
const stopping = ["process-pause", "container-signal", "daemon-stop"];

const promptMs = 1_000;

/** What went on answering while a fault of a drill that held is said to have stopped it. */
function notInForce(
  { verdict, faults }: JudgedRun,
  { questions, asked, everyMs }: Testimony,
  zeroMs: number,
): string[] {
  if (verdict.value !== "held") return [];
  return faults.flatMap(({ id, kind, targets, injectedMs, undone }) => {
    if (!stopping.includes(kind) || injectedMs === null || !undone || undone.hadEnded) return [];
    return targets.flatMap(({ name, silenced }) => {
      // A process is called after its machine, as `etcd on peer-3`.
      const index = questions.findIndex(({ about: { is } }) => is["target"] === name.split(" on ").at(-1));
      // What waited in a queue is answered as soon as the process goes on, which is before it is seen restored.
      const answered = asked.filter(
        ({ question, said, sentMs, tookMs }) =>
          question === index &&
          said !== undefined &&
          tookMs < promptMs &&
          sentMs > zeroMs + injectedMs &&
          sentMs + tookMs < zeroMs + undone.atMs,
      );
      const [lastedMs, answeredMs] = [undone.atMs - injectedMs, answered.length * everyMs];
      // To be seen restored takes a while.
      if (!(silenced || kind === "process-pause") || answeredMs < lastedMs / 2) return [];
      return [
        `fault ${id} stopped ${name} for ${seconds(lastedMs)}, as it says; but it answered for ${seconds(answeredMs)} of them`,
      ];
    });
  });
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(2)} s`;

/**
 * How long a silence was in the terms of an SLO, and how long the report lets it have been; times count from the first
 * fault.
 */
function compared(
  { scenario, faults, waterfall, slos }: JudgedRun,
  { form, slo, verdict, times, probe }: JudgedSlo,
  silence: Silence,
): [lengthMs: number, allowedMs: number] {
  const figureMs = times?.[0]?.length.max ?? Infinity;
  const limited = (limitMs = Infinity): number => Math.min(figureMs, verdict === "held" ? limitMs : Infinity);
  if (form === "longestOutage") return [silence.leastMs, limited(slo.longestOutage)];
  if (form === "always") return [silence.leastMs, verdict === "held" ? unseenMs(scenario.probes[probe]!) : Infinity];
  const strikes = [
    ...faults.map(({ id, injectedMs, intentMs }) => ({ id, atMs: injectedMs ?? intentMs })),
    ...waterfall.flatMap(({ fault, steps }) =>
      steps.flatMap(({ step, at }) => (step === "fault" && at ? [{ id: fault, atMs: at.max }] : [])),
    ),
  ];
  const last = strikes.filter(({ atMs }) => atMs <= silence.toMs).sort((a, b) => b.atMs - a.atMs)[0];
  const isOthers =
    last &&
    slo.from !== last.id &&
    (slo.from !== undefined || slos.some((other) => other.probe === probe && other.slo.from === last.id));
  if (form !== "recoversWithin" || !last || isOthers) return [0, 0];
  // Between two questions it may have been away unseen.
  if (silence.leastMs <= unseenMs(scenario.probes[probe]!)) return [0, 0];
  return [silence.toMs - last.atMs - (silence.toMs - silence.fromMs - silence.leastMs), limited(slo.recoversWithin)];
}

/** Kinds of probes that ask each pod once a second at most. */
const askPods = ["pods-ready", "workload-available", "endpoints"];

/** What may fall between two questions. */
const unseenMs = ({ kind, every = 0 }: ProbeSpec): number => 2 * Math.max(every, askPods.includes(kind) ? 1_000 : 0);

function isAbout({ kinds, is }: About, { kind, select = {}, ...spec }: ProbeSpec): boolean {
  // With `atLeast` pods may be missing.
  if (!kinds.includes(kind) || (kind !== "endpoints" && spec["atLeast"] !== undefined)) return false;
  return (
    ["url", "via", "method"].every((key) => spec[key] === is[key]) &&
    Object.entries(select).every(([key, value]) => {
      const its = is[key === "notZone" ? "zone" : key];
      // Which zone `any` has become isn't told here.
      if (its === undefined || (typeof value === "object" && !Array.isArray(value))) return false;
      return (String(value) === its) === (key !== "notZone");
    })
  );
}
