import { formatStreamName, parseStreamName } from "./data/stream-name.ts";
import type { JudgedRun, JudgedSlo } from "../runner/judging/index.ts";
import { defineFormat } from "./format.ts";
import { lookOf } from "./words/looks.ts";
import { trackedName } from "./data/slos.ts";
import { visible } from "./escaping/untrusted.ts";
import { certainOutages, longestOutage } from "./data/outages.ts";

/**
 * The figures of one run as OpenMetrics text. A Pushgateway and node_exporter's textfile collector read the older
 * Prometheus format, so every figure is a gauge, a state is one gauge per value (1 for the current one), and no sample
 * has a timestamp. Unknown values are left out, never written as zero.
 *
 * Durations are in seconds, and infinite if they haven't ended. `margin` is what is left of an SLO's limit.
 */
export default defineFormat({
  summary:
    "For monitoring: verdict, margins, recovery times and outages as OpenMetrics, for a Pushgateway or a textfile collector.",
  extension: "prom",
  render: (run) => exposition(families(run), { drill: run.run.drill, environment: run.environment.name }),
});

const verdicts = ["held", "broken", "inconclusive"] as const;
const answers = ["good", "bad", "unknown"] as const;

function families(run: JudgedRun): Family[] {
  const all = [
    ...ofRun(run),
    ...ofSlos(run),
    ...ofFaults(run),
    ...ofRecoveries(run),
    ...ofProbes(run),
    ...ofWrites(run),
  ];
  return all.map((one) => ({ ...one, samples: one.samples.map((sample) => tracked(sample, run)) }));
}

/** A renamed probe keeps its time series. */
function tracked(sample: Sample, { scenario }: JudgedRun): Sample {
  const { probe: name, stream } = sample.labels ?? {};
  if (name === undefined) return sample;
  const probe = scenario.probes?.[name]?.formerly ?? name;
  return {
    ...sample,
    labels: {
      ...sample.labels,
      probe,
      ...(stream && { stream: formatStreamName(probe, ...parseStreamName(stream).path) }),
    },
  };
}

function ofRun({ run, verdict, score }: JudgedRun): Family[] {
  const qualifications = [...new Set(verdict.qualifications?.map(({ code }) => code))].join();
  const info = {
    run: run.id,
    seed: String(run.seed),
    version: run.firedrillVersion,
    outcome: run.outcome ?? "no end",
    ...(qualifications && { qualifications }),
  };
  return [
    family("run_info", "The run's name, and what produced it.", [{ labels: info, value: 1 }]),
    family(
      "run_verdict",
      "The verdict on the whole run.",
      verdicts.map((value) => ({ labels: { verdict: value }, value: Number(verdict.value === value) })),
    ),
    family("run_qualified", "Whether the run held, but proves less than a plain pass.", [
      { value: Number(lookOf(verdict).tone === "qualified") },
    ]),
    family("run_exit_code", "The command's exit code.", [{ value: verdict.exitCode }]),
    family(
      "run_score_ratio",
      "Margin of the worst SLO as a share of its limit; below zero it was broken.",
      known(score.value),
    ),
    family("run_start_timestamp_seconds", "When the run began, since 1970.", known(Date.parse(run.startedAt) / 1_000)),
    family("run_end_timestamp_seconds", "When the run ended, since 1970.", known(Date.parse(run.endedAt) / 1_000)),
    family("run_duration_seconds", "How long the run took.", known((run.endMs - run.startMs) / 1_000)),
  ];
}

function ofSlos({ slos }: JudgedRun): Family[] {
  const labelsOf = (slo: JudgedSlo) => ({ slo: trackedName(slo), probe: slo.probe, form: slo.form });
  const times = slos.flatMap((slo) =>
    (slo.times ?? []).map((time) => ({ labels: { ...labelsOf(slo), of: time.of }, time })),
  );
  return [
    family(
      "slo_verdict",
      "The verdict on each SLO.",
      slos.flatMap((slo) =>
        verdicts.map((value) => ({
          labels: { ...labelsOf(slo), verdict: value },
          value: Number(slo.verdict === value),
        })),
      ),
    ),
    family(
      "slo_margin_ratio",
      "Margin of an SLO as a share of its limit; below zero it was broken.",
      slos.flatMap((slo) => (slo.used === null ? [] : known(1 - slo.used, labelsOf(slo)))),
    ),
    family(
      "slo_time_seconds",
      "What an SLO about a length of time measured.",
      times.flatMap(({ labels, time }) => known(time.bestMs / 1_000, labels)),
    ),
    family(
      "slo_time_min_seconds",
      "The lower end of its error bar.",
      times.flatMap(({ labels, time }) => known(time.length.min / 1_000, labels)),
    ),
    family(
      "slo_time_max_seconds",
      "The upper end of its error bar.",
      times.flatMap(({ labels, time }) => known(time.length.max / 1_000, labels)),
    ),
  ];
}

/** A count that the read-back couldn't establish is left out, so that no dashboard shows it as zero. */
function ofWrites({ writes }: JudgedRun): Family[] {
  if (!writes) return [];
  return [
    family(
      "writes",
      "How many writes of a probe had this outcome.",
      writes.flatMap((one) =>
        (["acknowledged", "refused", "unanswered"] as const).map((outcome) => ({
          labels: { probe: one.probe, outcome },
          value: one[outcome],
        })),
      ),
    ),
    family(
      "writes_lost",
      "How many acknowledged writes were lost.",
      writes.flatMap(({ probe, lost, missing, readBack }) =>
        lost.count > 0 || (readBack === "complete" && missing.count === 0) ? known(lost.count, { probe }) : [],
      ),
    ),
    family(
      "writes_duplicated",
      "How many writes were stored more than once.",
      writes.flatMap(({ probe, duplicated, countsCopies }) =>
        duplicated.count > 0 || countsCopies ? known(duplicated.count, { probe }) : [],
      ),
    ),
  ];
}

function ofFaults({ faults }: JudgedRun): Family[] {
  const labels = faults.map(({ id, kind }) => ({ fault: id, kind }));
  return [
    family(
      "fault_targets",
      "How many targets a fault hit.",
      faults.map(({ injectedMs, targets }, index) => ({
        labels: labels[index]!,
        value: injectedMs === null ? 0 : targets.length,
      })),
    ),
    family(
      "fault_open",
      "Whether a fault may still be in force.",
      faults.map(({ open }, index) => ({ labels: labels[index]!, value: Number(open) })),
    ),
  ];
}

function ofRecoveries({ waterfall }: JudgedRun): Family[] {
  const all = waterfall.map((recovery) => ({
    recovery,
    labels: { target: recovery.target, zone: recovery.zone, fault: recovery.fault },
  }));
  const expected = all.filter(({ recovery }) => recovery.forGood === undefined);
  const whole = expected.flatMap(({ recovery, labels }) => (recovery.whole ? [{ bar: recovery.whole, labels }] : []));
  const steps = all.flatMap(({ recovery, labels }) =>
    recovery.steps.flatMap(({ step, tookMs }) => (tookMs === null ? [] : known(tookMs / 1_000, { ...labels, step }))),
  );
  return [
    family(
      "recovery_complete",
      "Whether a target was seen to be healthy again.",
      expected.map(({ recovery, labels }) => ({ labels, value: Number(recovery.whole !== null) })),
    ),
    family(
      "recovery_min_seconds",
      "From the fault until a target was healthy again: the lower end of the error bar.",
      whole.flatMap(({ bar, labels }) => known(bar.min / 1_000, labels)),
    ),
    family(
      "recovery_max_seconds",
      "From the fault until a target was healthy again: the upper end of the error bar.",
      whole.flatMap(({ bar, labels }) => known(bar.max / 1_000, labels)),
    ),
    family("recovery_step_seconds", "How long a step of the recovery took, from the step before.", steps),
  ];
}

function ofProbes({ probes }: JudgedRun): Family[] {
  const streams = probes.flatMap((probe) =>
    probe.streams.map((stream) => ({ stream, labels: { probe: probe.name, stream: stream.name, kind: probe.kind } })),
  );
  return [
    family(
      "probe_answers",
      "How many answers a probe got or, of one that counts requests, how many requests had this result.",
      streams.flatMap(({ stream, labels }) =>
        answers.map((value) => ({ labels: { ...labels, value }, value: stream[value] })),
      ),
    ),
    family(
      "probe_outages",
      "How many outages a probe saw, not counting uncertain ones.",
      streams.map(({ stream, labels }) => ({ labels, value: certainOutages(stream.outages).length })),
    ),
    family(
      "probe_longest_outage_seconds",
      "The longest of them; zero if there was none.",
      streams.flatMap(({ stream, labels }) => {
        const longest = longestOutage(certainOutages(stream.outages));
        return known((longest?.end === null ? Infinity : (longest?.lengthMs ?? 0)) / 1_000, labels);
      }),
    ),
  ];
}

function known(value: number | null, labels: Sample["labels"] = {}): Sample[] {
  return value === null || Number.isNaN(value) ? [] : [{ labels, value }];
}

interface Sample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
}

interface Family {
  readonly name: string;
  readonly help: string;
  readonly samples: readonly Sample[];
}

/**
 * @param name without `firedrill_`; ends in the unit, if any
 * @param help without quotes or backslashes
 */
export function family(name: string, help: string, samples: readonly Sample[]): Family {
  return { name: `firedrill_${name}`, help, samples };
}

/**
 * OpenMetrics 1.0; families without samples are left out.
 * @param labels added to every sample
 */
function exposition(families: readonly Family[], labels: Readonly<Record<string, string>>): string {
  return `${families
    .filter(({ samples }) => samples.length > 0)
    .map((one) => familyText(one, labels))
    .join("")}# EOF\n`;
}

function familyText({ name, help, samples }: Family, common: Readonly<Record<string, string>>): string {
  const unit = /_(seconds|ratio)$/.exec(name)?.[1];
  const lines = [
    `# TYPE ${name} gauge`,
    ...(unit === undefined ? [] : [`# UNIT ${name} ${unit}`]),
    `# HELP ${name} ${help}`,
  ];
  const seen = new Map<string, number>();
  for (const { labels = {}, value } of samples) {
    const set = labelText({ ...common, ...labels });
    const times = (seen.get(set) ?? 0) + 1;
    seen.set(set, times);
    // Two targets may have one name; two samples may not have the same labels.
    lines.push(`${name}{${times === 1 ? set : `${set},nth="${times}"`}} ${numberText(value)}`);
  }
  return lines.map((line) => `${line}\n`).join("");
}

function labelText(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(visible(value))}"`)
    .join(",");
}

/** Line breaks are spaces by now. */
function escaped(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll('"', '\\"');
}

function numberText(value: number): string {
  if (value === Infinity) return "+Inf";
  return value === -Infinity ? "-Inf" : String(Number(value.toFixed(9)));
}
