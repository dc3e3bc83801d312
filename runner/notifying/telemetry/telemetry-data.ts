import { isCertain, type JudgedFault, type JudgedRun, type JudgedStream } from "../../judging/index.ts";

type Attributes = Readonly<Record<string, string | number | boolean | string[]>>;

/** A span as plain data. Times are Unix time in fractional milliseconds. */
export interface SpanOf {
  readonly name: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly attributes: Attributes;
  readonly events: readonly { readonly name: string; readonly atMs: number; readonly attributes: Attributes }[];
  readonly failed?: string;
  readonly children: readonly SpanOf[];
}

/** A metric as plain data. */
export interface Figure {
  readonly name: string;
  readonly of: string;
  /** In UCUM: `s`, `1`, `{answer}`. */
  readonly unit: string;
  readonly kind: "counter" | "gauge";
  readonly points: readonly { readonly value: number; readonly attributes: Attributes }[];
}

/** The run's span contains its phases and faults, and each fault its undo. Each SLO's result is an event at the end. */
export function traceOf(run: JudgedRun): SpanOf {
  const originMs = Date.parse(run.run.startedAt) - run.run.startMs;
  const wallMs = (atMs: number): number => originMs + atMs;
  const endMs = wallMs(run.run.endMs);
  const { id, drill, title, seed, outcome } = run.run;
  return {
    name: `drill ${drill}`,
    fromMs: wallMs(run.run.startMs),
    toMs: endMs,
    attributes: {
      "firedrill.run": id,
      "firedrill.drill": drill,
      "firedrill.title": title,
      "firedrill.environment": run.environment.name,
      "firedrill.seed": seed,
      "firedrill.outcome": outcome ?? "none",
      "firedrill.verdict": run.verdict.value,
      "firedrill.exit_code": run.verdict.exitCode,
      "firedrill.headline": run.verdict.headline,
      ...Object.fromEntries(
        Object.entries(run.verdict.fields ?? {}).map(([key, lines]) => [
          `firedrill.fields.${key.replace(/[A-Z]/, "_$&").toLowerCase()}`,
          lines.join("; "),
        ]),
      ),
    },
    events: run.slos.map((slo) => ({
      name: "slo",
      atMs: endMs,
      attributes: {
        "firedrill.slo": slo.name,
        "firedrill.probe": slo.probe,
        "firedrill.verdict": slo.verdict,
        "firedrill.objective": slo.objective,
        "firedrill.measured": slo.measured,
      },
    })),
    ...(run.verdict.value === "broken" ? { failed: run.verdict.headline } : {}),
    children: [
      ...run.phases.map(({ phase, fromMs, toMs }) => ({
        name: `phase ${phase}`,
        fromMs: wallMs(fromMs),
        toMs: wallMs(toMs),
        attributes: { "firedrill.phase": phase },
        events: [],
        children: [],
      })),
      ...run.faults.map((fault) => faultSpan("fault", run, fault, wallMs)),
      ...(run.responses?.given ?? []).map((response) => faultSpan("response", run, response, wallMs)),
    ],
  };
}

/** From its intent until it is undone, or injected if it has no undo; until the run's end if it is still open. */
function faultSpan(
  what: "fault" | "response",
  run: JudgedRun,
  fault: JudgedFault,
  wallMs: (atMs: number) => number,
): SpanOf {
  const { id, kind, says, targets, intentMs, injectedMs, undone, error, open } = fault;
  const endMs = undone?.atMs ?? (open ? run.run.endMs : (injectedMs ?? intentMs));
  const failed = error ?? (undone && !undone.verified ? undone.said : undefined);
  return {
    name: `${what} ${id}`,
    fromMs: wallMs(intentMs),
    toMs: wallMs(endMs),
    attributes: {
      "firedrill.fault": id,
      "firedrill.kind": kind,
      "firedrill.says": says,
      "firedrill.targets": targets.map((target) => target.name),
      "firedrill.open": open,
    },
    events: injectedMs === null ? [] : [{ name: "injected", atMs: wallMs(injectedMs), attributes: {} }],
    ...(failed === undefined ? {} : { failed }),
    children: undone && !undone.leftToPlatform ? [undoSpan(run, id, undone, wallMs)] : [],
  };
}

/** From the first call that was made for it. */
function undoSpan(
  run: JudgedRun,
  fault: string,
  undone: NonNullable<JudgedFault["undone"]>,
  wallMs: (atMs: number) => number,
): SpanOf {
  const calls = (run.changes ?? []).filter((change) => change.fault === fault && change.during === "undo");
  const fromMs = Math.min(undone.atMs, ...calls.map(({ atMs }) => atMs));
  return {
    name: `undo ${fault}`,
    fromMs: wallMs(fromMs),
    toMs: wallMs(undone.atMs),
    attributes: { "firedrill.fault": fault, "firedrill.verified": undone.verified, "firedrill.said": undone.said },
    events: [],
    ...(undone.verified ? {} : { failed: undone.said }),
    children: [],
  };
}

/** Probe results, SLO measurements and recovery times; unknown values are left out. */
export function figuresOf(run: JudgedRun): Figure[] {
  const common: Attributes = { "firedrill.drill": run.run.drill, "firedrill.run": run.run.id };
  const streams = run.probes.flatMap((probe) =>
    probe.streams.map((stream) => ({
      stream,
      attributes: {
        ...common,
        "firedrill.probe": probe.name,
        "firedrill.stream": stream.name,
        "firedrill.kind": probe.kind,
      },
    })),
  );
  const each = (
    points: (one: (typeof streams)[number]) => Record<string, number | undefined>,
    label: string,
  ): Figure["points"] =>
    streams.flatMap((one) =>
      Object.entries(points(one)).flatMap(([key, value]) =>
        value === undefined || !Number.isFinite(value)
          ? []
          : [{ value, attributes: { ...one.attributes, [label]: key } }],
      ),
    );
  return [
    {
      name: "firedrill.run.duration",
      of: "from the start of a run to its end",
      unit: "s",
      kind: "gauge",
      points: [
        {
          value: (run.run.endMs - run.run.startMs) / 1_000,
          attributes: { ...common, "firedrill.verdict": run.verdict.value },
        },
      ],
    },
    {
      name: "firedrill.probe.answers",
      of: "answers of a probe, or requests of one that counts them",
      unit: "{answer}",
      kind: "counter",
      points: each(({ stream: { good, bad, unknown } }) => ({ good, bad, unknown }), "firedrill.value"),
    },
    {
      name: "firedrill.probe.outage",
      of: "how long the outages of a probe were, not counting uncertain ones",
      unit: "s",
      kind: "gauge",
      points: each(({ stream }) => outages(stream), "firedrill.of"),
    },
    {
      name: "firedrill.probe.latency",
      of: "latency of good answers",
      unit: "s",
      kind: "gauge",
      points: each(({ stream }) => latencies(stream), "firedrill.of"),
    },
    {
      name: "firedrill.slo.verdict",
      of: "1 for the verdict on an SLO",
      unit: "1",
      kind: "gauge",
      points: run.slos.map((slo) => ({
        value: 1,
        attributes: { ...common, "firedrill.slo": slo.name, "firedrill.verdict": slo.verdict },
      })),
    },
    {
      name: "firedrill.slo.used",
      // Not about a run: help.
      of: "the share of an SLO's limit that was used",
      unit: "1",
      kind: "gauge",
      points: run.slos.flatMap(({ name, used }) =>
        used === null || !Number.isFinite(used)
          ? []
          : [{ value: used, attributes: { ...common, "firedrill.slo": name } }],
      ),
    },
    {
      name: "firedrill.recovery",
      // Not about a run: help.
      of: "from a fault until what it hit was healthy again",
      unit: "s",
      kind: "gauge",
      points: run.waterfall.flatMap(({ target, fault, whole }) =>
        whole === null || !Number.isFinite(whole.max)
          ? []
          : [
              {
                value: (whole.min + whole.max) / 2_000,
                attributes: { ...common, "firedrill.target": target, "firedrill.fault": fault },
              },
            ],
      ),
    },
  ];
}

function outages({ outages: all }: JudgedStream): Record<string, number> {
  const lengths = all.filter(isCertain).map(({ lengthMs }) => lengthMs / 1_000);
  return { longest: Math.max(0, ...lengths), sum: lengths.reduce((sum, length) => sum + length, 0) };
}

function latencies({ requests, latency }: JudgedStream): Record<string, number | undefined> {
  const all = requests?.latency;
  if (all) return Object.fromEntries(Object.entries(all).map(([of, ms]) => [of, ms / 1_000]));
  return latency.length === 0 ? {} : { max: Math.max(...latency.map(({ max }) => max)) / 1_000 };
}
