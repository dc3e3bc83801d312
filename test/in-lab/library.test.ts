import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ExpectedError, runDrill } from "../../cli/library.ts";
import { labEnvironmentFile } from "../../lab/index.ts";
import { root, type RunsFolder } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { writeQuickDrill } from "../e2e/small-drill.ts";
import { put, textAt } from "../scratch.ts";

describe("drills from a test suite", () => {
  let lab: string;
  let runs: RunsFolder;
  eachInLab((test) => ({ lab, runs } = test));

  it("run as the documentation shows it", async () => {
    const [, example] = /```js\n([^]*?)```/.exec(textAt(root, "docs/how-to/test-runner.md"))!;
    // Laid out as npm would install it, but with the source instead of the build.
    const library = join(runs.path, "node_modules/firedrill");
    mkdirSync(library, { recursive: true });
    put(library, "package.json", JSON.stringify({ name: "firedrill", type: "module", exports: "./index.js" }));
    put(library, "index.js", `export * from ${JSON.stringify(pathToFileURL(join(root, "cli/library.ts")).href)};\n`);
    put(runs.path, "resilience.test.mjs", example!.replace("environments/staging.yaml", await labEnvironmentFile(lab)));

    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [join(root, "node_modules/mocha/bin/mocha.js"), "--no-config", "--no-color", "resilience.test.mjs"],
      { cwd: runs.path, encoding: "utf8" },
    );
    assert.equal(status, 0, `${stdout}\n${stderr}`);
    assert.match(stdout, /✔ survives the loss of a member[^]*1 passing/);
  });

  it("report every event, and stop on request with everything undone", async () => {
    const drill = writeQuickDrill(runs, "id: cut, kind: instance-isolate, select: { role: etcd, pick: 1 }");
    const stop = new AbortController();
    const report = await runDrill(drill, {
      lab,
      out: runs.path,
      signal: stop.signal,
      onEntry: (entry) => {
        if (entry.type === "fault.injected") stop.abort();
      },
    });
    assert.equal(report.run.outcome, "interrupted");
    assert.deepEqual(
      report.faults.map(({ id, undone }) => [id, undone?.verified]),
      [["cut", true]],
    );
  });

  it("throw the reason when they are refused", async () => {
    const drill = writeQuickDrill(runs, "id: all, kind: instance-terminate, select: { role: etcd }");
    await assert.rejects(
      runDrill(drill, { lab, out: runs.path }),
      (error: Error) =>
        error instanceof ExpectedError && error.exitCode === 3 && /etcd would lose quorum/.test(error.message),
    );
  });
});
