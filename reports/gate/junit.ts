import type { EndedRun, GateResult, NotRun } from "../../runner/campaigns/index.ts";
import { junitDocument, retriedCase, runSuite, type TestCase, type TestSuite } from "../junit.ts";
import { baselineWords, comparedInWords, whyOf } from "../words/gate.ts";
import { healthWords } from "../words/health.ts";
import { exitLabel } from "../words/verdicts.ts";
import { retriedLine } from "./text.ts";

/**
 * A gate as JUnit: a test suite per run, skipped if it didn't run, and one for the gate itself, with the compared times
 * and whether the environment was left intact.
 */
export function gateJunit(result: GateResult): string {
  return junitDocument([
    ...result.runs.map(endedSuite),
    ...result.notRun.map((each) => notRunSuite(each, result)),
    gateSuite(result),
  ]);
}

function nameOf({ drill, round }: EndedRun | NotRun): string {
  return drill.repeat === 1 ? drill.id : `${drill.id} (${round} of ${drill.repeat})`;
}

function endedSuite(ended: EndedRun): TestSuite {
  const { judged, exitCode, drill, startedAt, tookMs } = ended;
  if (judged) {
    const suite = runSuite(judged, nameOf(ended));
    // The gate overrides the journal, as for a run that the time limit ended.
    return judged.verdict.exitCode === exitCode ? suite : { ...suite, cases: [...suite.cases, runCase(ended)] };
  }
  return {
    name: nameOf(ended),
    startedAt,
    tookMs,
    cases: [runCase(ended)],
    properties: [
      ["drill", drill.name],
      ["exit code", String(exitCode)],
    ],
  };
}

function runCase(ended: EndedRun): TestCase {
  const { drill, exitCode, tookMs } = ended;
  const outcome = { kind: "error", type: exitLabel(exitCode), message: whyOf(ended), text: "" } as const;
  return { name: "the drill is run", className: drill.name, tookMs, ...(exitCode === 0 ? {} : { outcome }) };
}

function notRunSuite(notRun: NotRun, { startedAt }: GateResult): TestSuite {
  const { drill, why } = notRun;
  const outcome = { kind: "skipped", type: "not run", message: `not run: ${why}`, text: "" } as const;
  return {
    name: nameOf(notRun),
    startedAt,
    tookMs: 0,
    cases: [{ name: "the drill is run", className: drill.name, tookMs: 0, outcome }],
    properties: [["drill", drill.name]],
  };
}

function healthOutcome({ notWhole, health }: GateResult): Pick<TestCase, "outcome"> {
  if (notWhole.length > 0)
    return { outcome: { kind: "failure", type: "not whole", message: notWhole[0]!, text: notWhole.join("\n") } };
  if (health.state === "healthy") return {};
  return { outcome: { kind: "skipped", type: "not checked", message: healthWords.ofGate(health.unchecked), text: "" } };
}

function gateSuite(result: GateResult): TestSuite {
  const { suite, startedAt, tookMs, comparison, gate, exitCode, headline, firedrillVersion } = result;

  const whole: TestCase = {
    name: "the environment is left healthy",
    className: suite,
    tookMs: 0,
    ...healthOutcome(result),
  };
  const times = (comparison?.times ?? []).map((time): TestCase => {
    const base = { name: baselineWords.noSlowerTest(time), className: suite, tookMs: time.nowMs };
    const outcome = {
      kind: "failure",
      type: "slower",
      message: comparedInWords(time),
      text: `${time.nowRuns} runs now, ${time.beforeRuns} in ${comparison!.baseline}`,
    } as const;
    if (time.finding === "too few runs")
      return { ...base, outcome: { kind: "skipped", type: "not compared", message: comparedInWords(time), text: "" } };
    return time.slower ? { ...base, outcome } : base;
  });
  const missing = (comparison?.missing ?? []).map(({ drill, why, remedy }): TestCase => ({
    name: baselineWords.comparedTest(drill),
    className: suite,
    tookMs: 0,
    outcome: { kind: remedy ? "error" : "skipped", type: "not compared", message: why, text: remedy ?? "" },
  }));
  // Skipped cases alone would look like a pass, as when time ran out between two runs.
  const isUnexplained =
    exitCode !== 0 &&
    result.runs.every((run) => run.exitCode === 0) &&
    [whole, ...times, ...missing].every(({ outcome }) => !outcome || outcome.kind === "skipped");
  const outcome = { kind: "error", type: exitLabel(exitCode), message: headline, text: "" } as const;
  return {
    name: `gate ${suite}`,
    startedAt,
    tookMs,
    cases: [
      whole,
      ...times,
      ...missing,
      ...(isUnexplained ? [{ name: baselineWords.passesTest, className: suite, tookMs: 0, outcome }] : []),
      ...result.retried.map((run) => retriedCase(nameOf(run), suite, run.retry, retriedLine(run))),
    ],
    properties: [
      ["gate", gate],
      ["exit code", String(exitCode)],
      ["headline", headline],
      ...result.notes.map((note) => ["note", note] as const),
      ["firedrill", firedrillVersion],
    ],
  };
}
