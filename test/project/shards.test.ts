import assert from "node:assert/strict";
import { closeSync, globSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Result } from "../../scripts/test/reporter.ts";
import { filesOf, root, shards, shardsNamed, testFiles, stagesOf } from "../../scripts/test/shards.ts";
import type { TestStep } from "../../scripts/test/shard-types.ts";
import { runStep } from "../../scripts/test/steps.ts";
import { summary } from "../../scripts/test/summary.ts";
import { tempFolder } from "../scratch.ts";
import { programsFor } from "../../scripts/test/programs.ts";
import { lockMachine } from "../../scripts/test/machine-lock.ts";
import { leftOut, unexpectedGaps } from "../../scripts/test/left-out.ts";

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

  it("run the tests of every safety promise in CI, except for these variants", () => {
    assert.match(read(".ci/run"), /npm test\n.*npm test -- faults safety\n/);
    const promises = read("docs/design/safety-tests.md");
    const named = testFiles("**/*").filter((file) =>
      [file, `${dirname(file)}/\``].some((path) => promises.includes(path)),
    );
    const wholeInFaults = stagesOf("faults")
      .flat()
      .flatMap((step) => ("files" in step && !step.only ? step.files : []));
    assert.deepEqual(
      missingFrom(["quick", "safety"], named).filter((file) => !wholeInFaults.includes(file)),
      [],
    );
    const steps = ["quick", "safety"].flatMap(stagesOf).flat();
    assert.ok(steps.every((step) => "script" in step || (!step.only && String(step.without) === "@nightly")));
    const tagged = named.map((file) => [file, read(file).split("@nightly").length - 1] as const);
    assert.deepEqual(Object.fromEntries(tagged.filter(([, count]) => count > 0)), {
      "test/e2e/command-fault.test.ts": 1, // CI runs it in `faults`
      "test/e2e/hold.test.ts": 1, // a hold that is set with kubectl
      "test/e2e/store.test.ts": 4, // advice, more commands while the store hangs, and 20 runs at once
      "test/e2e/unhealthy.test.ts": 1, // a margin, which test/contracts/campaigns.test.ts has as well
      "test/in-lab/watchdog.test.ts": 1, // a run that needs no watchdog
      "test/simulation/team.test.ts": 1, // the simulation is repeatable
    });
  });

  it("hide no tests behind an early return", () =>
    assert.deepEqual(
      testFiles("**/*").filter((file) => /if \(!(all|.*_TEST_ALL.*)\) return/.test(read(file))),
      [],
    ));

  it("declare only programs that the set-up script knows", () => {
    for (const program of new Set(Object.values(programsFor).flat()))
      assert.match(read("scripts/setup.sh"), new RegExp(`(^|wants )${program}\\b`, "m"));
  });
});

describe("npm test", () => {
  async function run(source: string, step: Partial<TestStep> = {}): Promise<Result> {
    const scratch = tempFolder();
    const file = join(scratch, "example.test.js");
    writeFileSync(file, source);
    const output = openSync(join(scratch, "output"), "w");
    try {
      return await runStep({ title: "step", files: [file], ...step }, { output, env: process.env, scratch });
    } finally {
      closeSync(output);
    }
  }

  it("fails if a test that it should select no longer exists", async () => {
    const { passed, failures } = await run('it("a (b)", () => {}); it("c", () => {});', { only: ["a (b)", "renamed"] });
    assert.deepEqual({ passed, failures }, { passed: ["a (b)"], failures: ["no test is named “renamed”"] });
  });

  it("leaves out tagged tests, and fails if none is left", async () => {
    const [tag, step] = ["@linux", { without: ["@linux"], jobs: 2 }] as const;
    const tagged = `describe("a ${tag}", () => it("b", () => {}));`;
    assert.deepEqual((await run(`${tagged} it("c", () => {});`, step)).passed, ["c"]);
    assert.deepEqual((await run(tagged, step)).failures, ["step: no test ran"]);
  });

  it("keeps the journal of a failed test, and no other", async () => {
    const kept = tempFolder();
    const source = `import { put, tempFolder } from "${import.meta.resolve("../scratch.ts")}";
      it("fails", () => { throw new Error(put(tempFolder(), "run/journal.ndjson", "failed")); });
      it("passes", () => void put(tempFolder(), "run/journal.ndjson", "passed"));`;
    await run(source, { env: { FIREDRILL_TEST_FAILED: kept } });
    assert.deepEqual(
      globSync(`${kept}/*/run/*`).map((file) => readFileSync(file, "utf8")),
      ["failed"],
    );
  });

  it("waits while other tests have the machine @linux", async () => {
    const name = `firedrill-tests-${process.pid}`;
    const first = await lockMachine(() => assert.fail("nobody has it"), name);
    const second = await lockMachine(() => void first.close(), name);
    assert.deepEqual([first.listening, second.listening], [false, true]);
    second.close();
  });

  it("accepts only the listed gaps in CI", () => {
    const notes = [...leftOut, "delay: no netem"].map((text) => ({ type: "untested" as const, text }));
    assert.deepEqual(unexpectedGaps(notes), ["delay: no netem"]);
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
