import { advice } from "../runner/core/advice.ts";
import type { JudgedRun, JudgedSlo, MeasuredTime } from "../runner/judging/index.ts";
import { defineFormat } from "./format.ts";
import { failureOfWork } from "./words/events.ts";
import { trackedName } from "./data/slos.ts";
import { visible, visibleJson } from "./escaping/untrusted.ts";
import { exitMeaning, reasonOf } from "./words/verdicts.ts";
import { openFaults } from "./data/faults.ts";
import { writesInLines } from "./words/writes.ts";
import { lookOf, qualificationInWords } from "./words/looks.ts";
import { sentence } from "./words/sentences.ts";
import { fieldLines } from "./fields/render.ts";

export default defineFormat({
  summary: "For CI systems: JUnit XML, a test case for each SLO; broken is a failure, inconclusive an error.",
  extension: "xml",
  render: (run) => junitDocument([runSuite(run)]),
});

export interface TestSuite {
  readonly name: string;
  /** UTC. */
  readonly startedAt: string;
  readonly tookMs: number;
  readonly cases: readonly TestCase[];
  readonly properties: readonly (readonly [name: string, value: string])[];
  /** What CI systems show as the suite's output. */
  readonly output?: string;
}

export interface TestCase {
  readonly name: string;
  readonly className: string;
  readonly tookMs: number;
  readonly outcome?: {
    /** failure: it did not hold; error: inconclusive; skipped: it was not run. */
    readonly kind: "failure" | "error" | "skipped";
    readonly type: string;
    readonly message: string;
    readonly text: string;
  };
}

/**
 * Follows the schema of Ant's JUnit task, the strictest in use: Jenkins, GitLab and GitHub's reporters accept whatever
 * it does.
 */
export function junitDocument(suites: readonly TestSuite[]): string {
  return `<?xml version="1.0" encoding="UTF-8"?>\n${element("testsuites", {}, suites.map(suiteElement))}\n`;
}

function suiteElement(suite: TestSuite, id: number): Xml {
  const { name, startedAt, tookMs, cases, properties, output } = suite;
  const count = (kind: string): number => cases.filter(({ outcome }) => outcome?.kind === kind).length;
  const counts = { tests: cases.length, failures: count("failure"), errors: count("error"), skipped: count("skipped") };
  const facts = properties.map(([key, value]) => element("property", { name: key, value }));
  return element(
    "testsuite",
    {
      name: token(name),
      id,
      package: "firedrill",
      timestamp: timestampOf(startedAt),
      hostname: "localhost",
      ...counts,
      time: secondsOf(tookMs),
    },
    [
      element("properties", {}, facts),
      ...cases.map(caseElement),
      element("system-out", {}, output ? [content(output)] : []),
      element("system-err", {}),
    ],
  );
}

function caseElement({ name, className, tookMs, outcome }: TestCase): Xml {
  const attributes = { name: token(name), classname: token(className), time: secondsOf(tookMs) };
  if (!outcome) return element("testcase", attributes);
  const { kind, type, message, text } = outcome;
  const child =
    kind === "skipped"
      ? element("skipped", { message })
      : element(kind, { message, type }, text === "" ? [] : [content(text)]);
  return element("testcase", attributes, [child]);
}

/** The schema requires a trimmed, non-empty name. */
function token(text: string): string {
  return text.replaceAll(/\s+/g, " ").trim() || "–";
}

/** UTC, without a fraction or a zone, as the schema requires. */
function timestampOf(utc: string): string {
  return /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d/.exec(utc)?.[0] ?? "1970-01-01T00:00:00";
}

function secondsOf(durationMs: number): string {
  return (Number.isFinite(durationMs) ? Math.max(0, durationMs) / 1_000 : 0).toFixed(3);
}

/** A test case for each SLO, and one for the run itself if it ended early. */
export function runSuite(run: JudgedRun, name = run.run.drill): TestSuite {
  const { verdict, run: about, environment } = run;
  const output = [visible(verdict.headline), ...fieldLines(verdict.fields)].join("\n");
  const cases = [
    ...commandCase(run),
    ...run.slos.map((slo) => sloCase(run, slo)),
    ...endCase(run),
    ...qualifiedCase(run),
  ];
  return {
    name,
    output,
    startedAt: about.startedAt,
    tookMs: about.endMs - about.startMs,
    // Many CI systems only show the text of the test that failed.
    cases: cases.map(({ outcome, ...test }) =>
      outcome ? { ...test, outcome: { ...outcome, text: `${output}\n\n${outcome.text}`.trimEnd() } } : test,
    ),
    properties: [
      ["verdict", verdict.value],
      ...(verdict.qualifications ?? []).map(({ code }): [string, string] => ["qualification", code]),
      ["exit code", `${verdict.exitCode} (${exitMeaning(verdict.exitCode)})`],
      ["headline", verdict.summary],
      ...(verdict.notChecked ? [["not checked", verdict.notChecked] as [string, string]] : []),
      ["run", about.id],
      ["seed", String(about.seed)],
      ["environment", environment.name],
      ["firedrill", about.firedrillVersion],
      ["command", about.command],
      ...openFaults(run).map((fault): [string, string] => [
        "still broken",
        `${fault.id} (${fault.kind}); undo it with: ${advice("recover", about.id)}`,
      ]),
      ...run.slos.flatMap(({ name: slo, measured }): [string, string][] => [[`measured: ${slo}`, measured]]),
    ],
  };
}

/** A run that a retry replaced is skipped: it shows, but fails nothing. */
export function retriedCase(run: string, className: string, retry: number | undefined, message: string): TestCase {
  const outcome = { kind: "skipped", type: "retried", message, text: "" } as const;
  return { name: `${run}, attempt ${(retry ?? 0) + 1}`, className, tookMs: 0, outcome };
}

const maxIds = 100;

function sloCase(run: JudgedRun, slo: JudgedSlo): TestCase {
  const { verdict, objective, measured, margin, cause, times = [] } = slo;
  // The recovery time is what makes a CI system's charts of test times useful.
  const base = { name: trackedName(slo), className: run.run.drill, tookMs: tookMs(times[0]) };
  if (verdict === "held") return base;
  const text = [
    `limit: ${objective}`,
    `measured: ${measured}`,
    ...(margin === "" ? [] : [`margin: ${margin}`]),
    `why: ${reasonOf(slo)}`,
    ...writesInLines({ writes: run.writes?.filter(({ probe }) => slo.noun && probe === slo.probe) }, maxIds),
    `run: ${run.run.id}, seed ${run.run.seed}`,
  ].join("\n");
  const kind = verdict === "broken" ? "failure" : "error";
  return {
    ...base,
    outcome: {
      kind,
      type: verdict,
      message: `${objective}: ${measured}${margin === "" ? "" : ` (${margin})`}${cause === undefined ? "" : `; ${cause}`}`,
      text,
    },
  };
}

/** For something that never ended, its minimum duration. */
function tookMs(time: MeasuredTime | undefined): number {
  return time === undefined ? 0 : Number.isFinite(time.bestMs) ? time.bestMs : time.length.min;
}

/** The command that was measured is a test of its own: it may fail though every SLO held. */
function commandCase({ measured, run }: JudgedRun): TestCase[] {
  if (measured?.of !== "command" || measured.toMs === null) return [];
  const base = {
    name: `the command succeeds: ${measured.says}`,
    className: run.drill,
    tookMs: measured.toMs - measured.fromMs,
  };
  if (measured.exitCode === 0) return [base];
  const message = failureOfWork(measured);
  return [
    {
      ...base,
      outcome: {
        kind: measured.exitCode === undefined ? "error" : "failure",
        type: "command",
        message,
        text: `command: ${measured.says}\nrun: ${run.id}`,
      },
    },
  ];
}

/** A qualified pass has a skipped case, so that it isn't all green. A failed command has a case of its own. */
function qualifiedCase({ verdict, run }: JudgedRun): TestCase[] {
  const told = (verdict.qualifications ?? []).filter(({ code }) => code !== "command-failed");
  if (told.length === 0) return [];
  const message = told.map((one) => sentence(qualificationInWords(one).says)).join(" ");
  const outcome = { kind: "skipped", type: lookOf(verdict).label, message, text: "" } as const;
  return [{ name: "the pass is unqualified", className: run.drill, tookMs: 0, outcome }];
}

/** What no SLO covers: that the run ended early, or left something broken. */
function endCase(run: JudgedRun): TestCase[] {
  const { verdict, run: about } = run;
  if (verdict.basis?.code === "callers") {
    const kind = verdict.value === "broken" ? "failure" : "error";
    const outcome = { kind, type: verdict.value, message: verdict.summary, text: "" } as const;
    return [{ name: "real callers fail no more than the drill allows", className: about.drill, tookMs: 0, outcome }];
  }
  const told =
    about.outcome === "finished" &&
    openFaults(run).length === 0 &&
    run.slos.some((slo) => slo.verdict === verdict.value);
  if (told) return [];
  const outcome = { kind: "error", type: about.outcome ?? "no end", message: verdict.summary, text: "" } as const;
  return [{ name: "the run comes to its end, and everything is undone", className: about.drill, tookMs: 0, outcome }];
}

type Xml = string & { readonly xml: unique symbol };

type Attributes = Readonly<Record<string, string | number | undefined>>;

/** Always escapes text, and leaves out undefined attributes. */
function element(name: string, attributes: Attributes, children: readonly Xml[] = []): Xml {
  const said = Object.entries(attributes)
    .map(([key, value]) => (value === undefined ? "" : ` ${key}="${escaped(visible(String(value)))}"`))
    .join("");
  if (children.length === 0) return `<${name}${said}/>` as Xml;
  const lines = children.join("\n");
  return (
    lines.startsWith("<") ? `<${name}${said}>\n${indented(lines)}\n</${name}>` : `<${name}${said}>${lines}</${name}>`
  ) as Xml;
}

function content(text: string): Xml {
  return escaped(visibleJson(text)) as Xml;
}

/** Only markup is indented: lines of text must not move. */
function indented(lines: string): string {
  return lines
    .split("\n")
    .map((line) => (line.trimStart().startsWith("<") ? `  ${line}` : line))
    .join("\n");
}

/** XML doesn't allow noncharacters; all other invisible characters have been spelled out already. */
function escaped(text: string): string {
  return text
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;")
    .replaceAll(/[\ufffe\uffff]/g, (character) => `\\u${character.charCodeAt(0).toString(16)}`);
}
