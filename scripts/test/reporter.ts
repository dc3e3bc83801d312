import { writeFileSync } from "node:fs";
import { relative } from "node:path";
import Mocha from "mocha";

export interface Result {
  /** Full titles. */
  readonly passed: string[];
  readonly failures: string[];
  /** What each file's tests and hooks took. */
  readonly fileMs: Record<string, number>;
}

/** How many lines of a failure are shown as it happens: all of it comes at the end. */
const maxLines = 80;
const maxSummaryLines = 14;

function indented(lines: readonly string[]): string {
  return lines.map((line) => `       ${line}`).join("\n");
}

/** Keeps both ends: after a run's output comes what was wrong with it. */
function inShort(lines: readonly string[], max: number): readonly string[] {
  return lines.length <= max ? lines : [...lines.slice(0, max / 2), "…", ...lines.slice(-max / 2)];
}

/** What a parallel run hands over is no longer an Error. */
function textOf(error: unknown): string {
  const { stack, message } = typeof error === "object" && error !== null ? (error as Partial<Error>) : {};
  return stack ?? message ?? String(error);
}

/**
 * Mocha's "spec" report, but prints each failure at once, and writes a `Result` to the file in the reporter option
 * `result`. A failed hook counts as a failure, as in mocha.
 */
export default class ResultReporter extends Mocha.reporters.Spec {
  constructor(runner: Mocha.Runner, options: Mocha.MochaOptions) {
    super(runner, options);
    const resultFile: unknown = options.reporterOptions?.result;
    if (typeof resultFile !== "string") throw new TypeError("the reporter needs --reporter-option result=<file>");
    const result: Result = { passed: [], failures: [], fileMs: {} };
    runner.on("pass", (test) => result.passed.push(test.fullTitle()));
    runner.on("fail", (test, error: unknown) => {
      // A test that has passed still fails if it turns out to have left a process behind, or to have dialled out.
      if (result.passed.at(-1) === test.fullTitle()) result.passed.pop();
      const lines = textOf(error).split("\n");
      result.failures.push(`${test.titlePath().join(": ")}\n${indented(inShort(lines, maxSummaryLines))}`);
      Mocha.reporters.Base.consoleLog("%s", indented(inShort(lines, maxLines)));
    });
    const addTime = ({ file, duration = 0 }: Mocha.Runnable): void => {
      const name = file ? relative("", file) : "set-up and clean-up";
      result.fileMs[name] = (result.fileMs[name] ?? 0) + duration;
    };
    runner.on("test end", addTime);
    runner.on("hook end", addTime);
    runner.once("end", () => writeFileSync(resultFile, JSON.stringify(result)));
  }
}
