import { writeFileSync } from "node:fs";
import Mocha from "mocha";

/** How many lines of a failure are shown as it happens: all of it comes at the end. */
const mostLines = 60;
const fewLines = 7;

function indented(lines: readonly string[]): string {
  return lines.map((line) => `       ${line}`).join("\n");
}

function inShort(lines: readonly string[]): readonly string[] {
  return lines.length <= 2 * fewLines ? lines : [...lines.slice(0, fewLines), "…", ...lines.slice(-fewLines)];
}

/** What a parallel run hands over is no longer an Error. */
function textOf(error: unknown): string {
  const { stack, message } = typeof error === "object" && error !== null ? (error as Partial<Error>) : {};
  return stack ?? message ?? String(error);
}

/**
 * Mocha's "spec" report, but prints each failure at once. Writes the counts, failures and suite times as JSON to the
 * file in the reporter option `counts`, for `npm test`. A failed hook counts as a failure, as in mocha.
 */
export default class CountingReporter extends Mocha.reporters.Spec {
  constructor(runner: Mocha.Runner, options: Mocha.MochaOptions) {
    super(runner, options);
    const countsFile: unknown = options.reporterOptions?.counts;
    if (typeof countsFile !== "string") throw new TypeError("the reporter needs --reporter-option counts=<file>");
    const failures: string[] = [];
    runner.on("fail", (test, error: unknown) => {
      const text = textOf(error);
      failures.push(`${test.titlePath().join(": ")}\n${indented(inShort(text.split("\n")))}`);
      Mocha.reporters.Base.consoleLog(indented(text.split("\n").slice(0, mostLines)));
    });
    const suites = new Map<string, number>();
    const add = (done: Mocha.Runnable): void => {
      const [suite = ""] = done.titlePath();
      suites.set(suite, (suites.get(suite) ?? 0) + (done.duration ?? 0));
    };
    runner.on("test end", add);
    runner.on("hook end", add);
    runner.once("end", () => {
      writeFileSync(
        countsFile,
        JSON.stringify({
          passed: this.stats.passes,
          failed: this.stats.failures,
          failures,
          suites: [...suites].map(([title, tookMs]) => ({ title, tookMs })),
        }),
      );
    });
  }
}
