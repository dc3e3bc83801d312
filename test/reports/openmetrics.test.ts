import assert from "node:assert/strict";
import * as fc from "fast-check";
import openmetrics from "../../reports/openmetrics.ts";
import { anyRun, hostileTexts, runFullOf } from "./any-run.ts";
import { abortedRun, brokenRun, heldRun, requestsRun, sampleRuns, unfinishedRun } from "./sample-runs.ts";

interface Read {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Parses OpenMetrics as strictly as its own parsers and Prometheus' older text parser together. */
function read(text: string): Read[] {
  assert.ok(text.endsWith("# EOF\n"));
  const samples: Read[] = [];
  const families = new Set<string>();
  const seen = new Set<string>();
  let family = "";
  for (const line of text.slice(0, -"# EOF\n".length).split("\n").slice(0, -1)) {
    const [, keyword, name = "", rest = ""] = /^# (TYPE|UNIT|HELP) ([a-z_]+) (.+)$/.exec(line) ?? [];
    if (keyword === "TYPE") {
      assert.ok(!families.has(name), `${name} comes twice`);
      assert.equal(rest, "gauge", "the only type that both have which fits figures of one run");
      families.add((family = name));
    } else if (keyword === "UNIT") {
      assert.equal(name, family);
      assert.ok(name.endsWith(`_${rest}`), `${name} ends in its unit`);
    } else if (keyword === "HELP") {
      assert.equal(name, family);
      assert.match(rest, /^[A-Z][^"\\]*\.$/);
    } else {
      const [, sample, set = "", value = ""] =
        /^([a-z_]+)\{((?:[a-z_]+="(?:[^"\\]|\\["\\n])*",?)+)\} (\S+)$/.exec(line) ?? assert.fail(line);
      assert.equal(sample, family, "samples stand behind their own TYPE");
      assert.match(value, /^(?:-?\d+(?:\.\d+)?(?:e[+-]?\d+)?|[+-]Inf)$/, "a value, and no timestamp");
      assert.ok(!seen.has(`${sample}{${set}}`), `${line} comes twice`);
      seen.add(`${sample}{${set}}`);
      const labels = Object.fromEntries(
        [...set.matchAll(/([a-z_]+)="((?:[^"\\]|\\["\\n])*)"/g)].map(([, key, said]) => [
          key!,
          said!.replaceAll(/\\(["\\])/g, "$1"),
        ]),
      );
      samples.push({ name: sample, labels, value: Number(value.replace("Inf", "Infinity")) });
    }
  }
  return samples;
}

function valuesOf(samples: readonly Read[], name: string, wanted: Record<string, string> = {}): number[] {
  return samples
    .filter(
      (one) =>
        one.name === `firedrill_${name}` && Object.entries(wanted).every(([key, value]) => one.labels[key] === value),
    )
    .map(({ value }) => value);
}

describe("the OpenMetrics report", () => {
  it("parses strictly, whatever the run", async () => {
    for (const run of Object.values(sampleRuns)) assert.ok(read(openmetrics.render(run)).length > 10);
    await fc.assert(
      fc.property(anyRun, (run) => void read(openmetrics.render(run))),
      { numRuns: 60 },
    );
  });

  it("tells a qualified pass from a plain one", () => {
    const plain = sampleRuns["node-loss"]!;
    const samplesOf = (qualifications?: [{ code: "no-requests" }]) =>
      read(openmetrics.render({ ...plain, verdict: { ...plain.verdict, value: "held", qualifications } }));
    assert.deepEqual(valuesOf(samplesOf(), "run_qualified"), [0]);
    const qualified = samplesOf([{ code: "no-requests" }]);
    assert.deepEqual(valuesOf(qualified, "run_qualified"), [1]);
    assert.deepEqual(valuesOf(qualified, "run_info", { qualifications: "no-requests" }), [1]);
  });

  it("keeps the names and labels that dashboards are built on", () => {
    const series = read(openmetrics.render(sampleRuns["node-loss"]!)).map(({ name, labels }) =>
      `${name.replace("firedrill_", "")} ${Object.keys(labels)
        .filter((key) => key !== "nth")
        .slice(2)
        .join()}`.trim(),
    );
    assert.deepEqual(
      [...new Set(series)],
      [
        "run_info run,seed,version,outcome",
        "run_verdict verdict",
        "run_qualified",
        "run_exit_code",
        "run_score_ratio",
        "run_start_timestamp_seconds",
        "run_end_timestamp_seconds",
        "run_duration_seconds",
        "slo_verdict slo,probe,form,verdict",
        "slo_margin_ratio slo,probe,form",
        "slo_time_seconds slo,probe,form,of",
        "slo_time_min_seconds slo,probe,form,of",
        "slo_time_max_seconds slo,probe,form,of",
        "fault_targets fault,kind",
        "fault_open fault,kind",
        "recovery_complete target,zone,fault",
        "recovery_min_seconds target,zone,fault",
        "recovery_max_seconds target,zone,fault",
        "recovery_step_seconds target,zone,fault,step",
        "probe_answers probe,stream,kind,value",
        "probe_outages probe,stream,kind",
        "probe_longest_outage_seconds probe,stream,kind",
      ],
    );
  });

  it("has the figures of the run, its probes and its recoveries", () => {
    const samples = read(openmetrics.render(sampleRuns["node-loss"]!));
    const figures: [name: string, labels: Record<string, string>, value: number][] = [
      ["run_score_ratio", {}, 0.7],
      ["run_start_timestamp_seconds", {}, 1795763408.172],
      ["run_end_timestamp_seconds", {}, 1795763427.755],
      ["run_duration_seconds", {}, 19.583173],
      ["fault_targets", { fault: "node", kind: "node-loss" }, 3],
      ["recovery_min_seconds", { target: "worker", zone: "eu-west-1a", fault: "node" }, 3.686876],
      ["recovery_max_seconds", { target: "worker", zone: "eu-west-1a", fault: "node" }, 7.66004],
      [
        "recovery_step_seconds",
        { target: "worker", zone: "eu-west-1a", fault: "node", step: "instance gone" },
        0.6300535,
      ],
      ["probe_answers", { probe: "api", stream: "api/read", kind: "kube-api", value: "good" }, 57],
      ["probe_outages", { probe: "pods", stream: "pods", kind: "pods-ready" }, 1],
      ["probe_longest_outage_seconds", { probe: "pods", stream: "pods", kind: "pods-ready" }, 10.10107625],
    ];
    for (const [name, labels, value] of figures) assert.deepEqual(valuesOf(samples, name, labels), [value], name);
  });

  it("has the verdict as a state set: 1 for the actual verdict, 0 for the others", () => {
    const samples = read(openmetrics.render(brokenRun));
    assert.deepEqual(valuesOf(samples, "run_verdict", { verdict: "broken" }), [1]);
    assert.deepEqual(valuesOf(samples, "run_verdict", { verdict: "held" }), [0]);
    assert.deepEqual(valuesOf(samples, "run_exit_code"), [1]);
    assert.equal(valuesOf(samples, "slo_verdict").length, 3 * brokenRun.slos.length);
  });

  it("gives margins as fractions of the limit and times in seconds, with error bars", () => {
    const samples = read(openmetrics.render(requestsRun));
    for (const slo of requestsRun.slos) {
      assert.ok(Math.abs(valuesOf(samples, "slo_margin_ratio", { slo: slo.name })[0]! - (1 - slo.used!)) < 1e-6);
      for (const { of, bestMs, length } of slo.times ?? []) {
        const told = [
          valuesOf(samples, "slo_time_seconds", { slo: slo.name, of })[0]!,
          valuesOf(samples, "slo_time_max_seconds", { slo: slo.name, of })[0]!,
        ];
        const measured = [bestMs / 1_000, length.max / 1_000];
        for (const [index, value] of told.entries())
          assert.ok(
            value === measured[index] || Math.abs(value - measured[index]!) < 1e-6,
            `${of}: ${value}, ${measured[index]}`,
          );
      }
    }
  });

  it("omits unknown values, and gives unfinished times as infinite", () => {
    const samples = read(openmetrics.render(unfinishedRun));
    assert.deepEqual(valuesOf(samples, "run_score_ratio"), []);
    assert.deepEqual([...new Set(valuesOf(samples, "recovery_complete"))], [0]);
    assert.ok(valuesOf(samples, "probe_longest_outage_seconds").includes(Infinity));
    assert.deepEqual(
      valuesOf(read(openmetrics.render(heldRun)), "recovery_complete").filter((value) => value !== 1),
      [],
    );
  });

  it("says which fault may still be in force", () => {
    assert.deepEqual(valuesOf(read(openmetrics.render(abortedRun)), "fault_open", { fault: "cut" }), [1]);
  });

  it("round-trips labels, except for invisible characters", () => {
    for (const hostile of hostileTexts) {
      const samples = read(openmetrics.render(runFullOf(hostile)));
      // oxlint-disable-next-line no-control-regex -- control characters are what this is about
      if (!/[\u0000-\u001f\u200b-\u206f\ud800]/.test(hostile)) assert.equal(samples[0]!.labels["drill"], hostile);
    }
  });
});
