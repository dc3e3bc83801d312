import assert from "node:assert/strict";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Result } from "../../scripts/test/reporter.ts";
import { filesOf, root, shards, shardsNamed, testFiles } from "../../scripts/test/shards.ts";
import { runStep } from "../../scripts/test/steps.ts";
import { summary } from "../../scripts/test/summary.ts";
import { tempFolder } from "../scratch.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");

function missingFrom(names: readonly string[], files: readonly string[]): string[] {
  const included = new Set(names.flatMap((name) => filesOf(shards[name]!)));
  assert.notEqual(files.length, 0);
  return files.filter((file) => !included.has(file));
}

describe("the shards of tests", () => {
  it("run every test file", () => assert.deepEqual(missingFrom(shardsNamed("all"), testFiles("**/*")), []));

  it("run every row of the tables that npm test samples", () => {
    const unsampled = shardsNamed("all").filter((name) => !shards[name]!.sampled);
    const withTables = testFiles("**/*").filter((file) =>
      /^import \{[^}]*\b(all|sample|someEtcds|outerEtcds)\b[^}]*\} from "(.*e2e|\.)\/(sample|etcds)\.ts"/m.test(
        read(file),
      ),
    );
    assert.deepEqual(missingFrom(unsampled, withTables), []);
  });

  it("run the test of every safety promise in CI", () => {
    assert.match(read(".ci/run"), /npm test\n.*npm test -- faults safety\n/);
    const promises = read("DESIGN.md")
      .split(/^## /m)
      .find((part) => part.startsWith("The tests behind each promise"))!;
    const named = testFiles("**/*").filter((file) => promises.includes(file));
    assert.deepEqual(missingFrom(["quick", "safety"], named), []);
  });
});

describe("npm test", () => {
  async function run(source: string, only?: string[]): Promise<Result> {
    const scratch = tempFolder();
    const file = join(scratch, "example.test.js");
    writeFileSync(file, source);
    const output = openSync(join(scratch, "output"), "w");
    try {
      return await runStep(
        { title: "step", files: [file], ...(only && { only }) },
        { output, env: process.env, scratch },
      );
    } finally {
      closeSync(output);
    }
  }

  it("fails if a test that it should select no longer exists", async () => {
    const { passed, failures } = await run('it("a (b)", () => {}); it("c", () => {});', ["a (b)", "renamed"]);
    assert.deepEqual({ passed, failures }, { passed: ["a (b)"], failures: ["no test is named “renamed”"] });
  });

  it("fails if the tests' process ends early with 0", async () => {
    const { failures } = await run('it("exits", () => process.exit(0));');
    assert.match(failures.join(), /ended before its tests could be counted/);
  });

  it("says what wasn't tested, and how often it retried", () => {
    const step = { title: "step", passed: ["a"], failures: [], fileMs: {}, tookMs: 1 };
    const retry = { type: "retry", text: "pod-kill: 2 s" } as const;
    const text = summary([step], [{ type: "untested", text: "delay: no netem" }, retry, retry], 1);
    assert.match(text, /Not tested on this machine.*\ndelay: no netem\n/);
    assert.match(text, /Retries after a stall: 2\b.*\n1 passed, 0 failed$/);
  });
});
