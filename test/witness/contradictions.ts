import type { JudgedRun, JudgedSlo } from "../../runner/judging/judged-run.ts";
import type { ProbeSpec } from "../../scenarios/schema.ts";

export interface Question {
  readonly about: About;
  readonly at: readonly string[];
  readonly by?: string;
  /** For services that can't take ten requests a second. */
  readonly everyMs?: number;
}

/** Which probes are wrong if they report good while this is silent. */
export interface About {
  readonly kinds: readonly string[];
  /** The target, by the keys that probes select it with. */
  readonly is: Readonly<Record<string, string>>;
  /** It may come back at another address, so silence only counts between two answers from the same one. */
  readonly mayMove?: boolean;
}

interface Asked {
  readonly question: number;
  readonly sentMs: number;
  readonly tookMs: number;
  /** Omitted if there was no answer. */
  readonly said?: string;
  readonly why?: string;
}

export interface Stretch {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A stretch that certainly had no good answer, by the wall clock. */
export interface Silence extends Stretch {
  /** Excluding the witness's own stalls, and the time that its requests took anyway. */
  readonly leastMs: number;
  readonly why: string;
}

export interface Testimony {
  readonly startedMs: number;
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
    ...(head as Pick<Testimony, "startedMs" | "everyMs" | "questions">),
    asked: lines.filter((line): line is Asked => "question" in line).sort((a, b) => a.sentMs - b.sentMs),
    still: still.map(({ stillFromMs, stillToMs }) => ({ fromMs: stillFromMs, toMs: stillToMs })),
  };
}

/**
 * The kernel retransmits a SYN after this time. A witness opens a connection per request, while firedrill reuses its
 * own.
 */
const redialMs = 1_000;

/** An answer that was only slightly late may have been in time for others. */
const surelyLate = 1.5;

const responseMs = (one: Asked | undefined): number => (one?.said === undefined ? 0 : one.tookMs);

/**
 * The certain silences: from the first to the last of consecutive bad requests or, if those got no answer at all, until
 * the next answer.
 */
export function silences(
  { everyMs, questions, asked, still }: Testimony,
  question: number,
  timeoutMs: number,
): Silence[] {
  const stoodStillMs = (fromMs: number, toMs: number): number =>
    still.reduce((sum, one) => sum + Math.max(0, Math.min(toMs, one.toMs) - Math.max(fromMs, one.fromMs)), 0);
  // A request that was still open when the witness gave up may have been in time by another clock.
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
    // No later request was answered before this; a service that refuses may be back right after.
    const heardMs = Math.min(
      own.at(-1)!.sentMs,
      ...own.slice(begin).flatMap(({ sentMs, tookMs, said }) => (said === undefined ? [] : [sentMs + tookMs])),
    );
    const wasRefused = last.why !== undefined && last.why !== "silent";
    const [fromMs, toMs] = [first.sentMs, wasRefused ? last.sentMs : Math.max(last.sentMs, heardMs - everyMs)];
    // It may have been back briefly between requests.
    const unaskedMs = own
      .slice(begin + 1, index)
      .reduce((sum, { sentMs }, at) => sum + Math.max(0, sentMs - own[begin + at]!.sentMs - 2 * everyMs), 0);
    // A request arrives after it is sent, and its answer is heard after it is given: on a busy machine, much later.
    const next = own.find((one) => one.sentMs >= Math.max(toMs, heardMs) && !isBad(one));
    const transitMs = responseMs(before) + (wasRefused ? 0 : responseMs(next));
    found.push({
      fromMs,
      toMs,
      leastMs: Math.max(0, toMs - fromMs - transitMs - Math.max(unaskedMs, stoodStillMs(fromMs, toMs))),
      why: first.why ?? `an answer after ${Math.round(first.tookMs)} ms`,
    });
  }
  return found;
}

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
 * Where a report looks better than what its witness saw, beyond both error margins: an upper bound that is too low, or
 * an SLO that held although its limit was exceeded, be it after the verdict. Returns a sentence for each.
 */
export function contradictions(report: JudgedRun, testimony: Testimony): string[] {
  const { run, scenario, slos, verdict } = report;
  if (run.firstFaultAt === null) return [];
  const zeroMs = Date.parse(run.firstFaultAt);
  const losesPackets = scenario.faults.some(({ loss }) => loss !== undefined);
  const found = slos.flatMap((slo) => {
    const probe = scenario.probes[slo.probe];
    if (!probe || !slo.part) return [];
    const [fromMs, toMs] = [zeroMs + slo.part.fromMs, zeroMs + slo.part.toMs];
    // *Held* has to stay true for as long as the witness looks.
    const untilMs = verdict.value === "held" && slo.slo.during !== "fault" ? Infinity : toMs;
    const cut = { ...testimony, asked: testimony.asked.filter(({ sentMs }) => sentMs >= fromMs && sentMs <= untilMs) };
    const asked = testimony.questions.flatMap(({ about, at }, index) =>
      isAbout(about, probe) ? [{ who: nameOf(at), silent: silences(cut, index, probe.timeout ?? 0) }] : [],
    );
    // A Service carries on without the pods that Kubernetes has removed from it.
    const seen =
      probe.kind === "endpoints" && asked.length > 0
        ? [{ who: `any of ${asked.length} pods`, silent: asked.map(({ silent }) => silent).reduce(together) }]
        : asked;
    return seen.flatMap(({ who, silent }) =>
      silent.flatMap((silence) => {
        // Its figures only cover the run; afterwards, its limit counts.
        const claim = silence.fromMs > toMs ? { ...slo, times: [] } : slo;
        const [lengthMs, mostMs] = compared(report, claim, {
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

/** After these faults a process answers nobody; for signals, only some of them. */
const stopping = ["process-pause", "container-signal", "daemon-stop"];

const promptMs = 1_000;

/** Targets that kept answering although a fault of a held drill supposedly stopped them. */
function notInForce(
  { verdict, faults }: JudgedRun,
  { questions, asked, everyMs }: Testimony,
  zeroMs: number,
): string[] {
  if (verdict.value !== "held") return [];
  return faults.flatMap(({ id, kind, targets, injectedMs, undone }) => {
    if (!stopping.includes(kind) || injectedMs === null || !undone || undone.hadEnded) return [];
    return targets.flatMap(({ name, silenced }) => {
      // A process is named after its machine: `etcd on peer-3`.
      const index = questions.findIndex(({ about: { is } }) => is["target"] === name.split(" on ").at(-1));
      // Queued requests are answered as soon as the process resumes, before it is seen as restored.
      const answered = asked.filter(
        ({ question, said, sentMs, tookMs }) =>
          question === index &&
          said !== undefined &&
          tookMs < promptMs &&
          sentMs > zeroMs + injectedMs &&
          sentMs + tookMs < zeroMs + undone.atMs,
      );
      const [lastedMs, answeredMs] = [undone.atMs - injectedMs, answered.length * everyMs];
      // Confirming the restore takes a while.
      if (!(silenced || kind === "process-pause") || answeredMs < lastedMs / 2) return [];
      return [
        `fault ${id} stopped ${name} for ${seconds(lastedMs)}, as it says; but it answered for ${seconds(answeredMs)} of them`,
      ];
    });
  });
}

const nameOf = (at: readonly string[]): string => (at.length > 1 ? `any of ${at.length} addresses` : at.join());

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(2)} s`;

/** A silence's length in an SLO's terms, and the most that the report allows; times count from the first fault. */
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
  // It may have been down unseen between two checks.
  if (silence.leastMs <= unseenMs(scenario.probes[probe]!)) return [0, 0];
  return [silence.toMs - last.atMs - (silence.toMs - silence.fromMs - silence.leastMs), limited(slo.recoversWithin)];
}

/** Kinds of probes that ask each pod once a second at most. */
const askPods = ["pods-ready", "workload-available", "endpoints"];

/** The longest outage that may fall between two checks. */
const unseenMs = ({ kind, every = 0 }: ProbeSpec): number => 2 * Math.max(every, askPods.includes(kind) ? 1_000 : 0);

function isAbout({ kinds, is }: About, { kind, select = {}, ...spec }: ProbeSpec): boolean {
  // `atLeast` allows missing pods.
  if (!kinds.includes(kind) || (kind !== "endpoints" && spec["atLeast"] !== undefined)) return false;
  return (
    ["url", "via", "method"].every((key) => spec[key] === is[key]) &&
    Object.entries(select).every(([key, value]) => {
      const its = is[key === "notZone" ? "zone" : key];
      // The zone that `any` resolved to isn't known here.
      if (its === undefined || (typeof value === "object" && !Array.isArray(value))) return false;
      return (String(value) === its) === (key !== "notZone");
    })
  );
}
