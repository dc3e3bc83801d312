import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { processLauncher } from "../../../cli/campaign/launcher.ts";
import { sampleScenario } from "../../runner/sample-scenario.ts";
import { put, tempFolder, textAt } from "../../scratch.ts";

const never = new AbortController().signal;
const id = "20261123T102133Z-etcd-zone-plus-one-7f3a";

describe("a campaign's run, in its own process", () => {
  let out: string;
  let logs: string;
  let types: string[];
  beforeEach(() => {
    [out, logs, types] = [tempFolder(), tempFolder(), []];
  });
  const launcher = () =>
    processLauncher({
      program: [process.execPath, join(import.meta.dirname, "stand-in.ts")],
      owner: "its gate",
      out,
      logs,
      wordsOf: ({ drill }) => [drill],
      scenarioOf: async () => sampleScenario(),
    });
  const plan = (drill: string) => launcher().plan({ drill, set: [] }, never);
  const launch = (drill: string, stop = new AbortController()) =>
    launcher().launch(
      { drill, set: [], plan: "1-abc", item: null, name: drill, label: drill, healthyWithinMs: 0 },
      {
        id,
        signal: stop.signal,
        onEntry({ type }) {
          types.push(type);
          if (drill === "interrupted") stop.abort();
        },
      },
    );

  it("is planned with the guard's reasons, or the error that prevents a plan", async () => {
    const plans = await Promise.all(["fine", "refused", "no-platform"].map(plan));
    assert.deepEqual(
      plans.map(({ exitCode, error, planned }) => [exitCode, error, planned?.hash]),
      [
        [0, "", "1-abc"],
        [3, "zones: 2 would be lost, 1 may be", "1-abc"],
        [4, "the platform could not be read: no answer", undefined],
      ],
    );
  });

  it("runs the plan under the id that it was given, and reports its verdict and its whole journal", async () => {
    const { exitCode, judged, error } = await launch("fine");
    assert.deepEqual([exitCode, judged?.verdict.value, error], [0, "held", ""]);
    assert.match(textAt(logs, `${id}.log`), new RegExp(`run fine --plan 1-abc --id ${id} --yes --out ${out} `, "m"));
    assert.deepEqual([types[0], types.at(-1)], ["run.started", "run.ended"]);
  });

  it("reports a refusal with its hints in one line, whatever its log says", async () => {
    assert.deepEqual(await launch("refused"), {
      exitCode: 3,
      judged: null,
      error: `another run holds the lock; to allow it, run: … (in full in ${logs}/${id}.log); what this platform can run: pod-kill`,
    });
    assert.deepEqual(readdirSync(logs), [`${id}.log`]);
  });

  it("reports that it had started when it failed", async () => {
    assert.partialDeepStrictEqual(await launch("loses-journal"), { exitCode: 2, judged: null, failedAfterStart: true });
  });

  it("names its log if it ends without a word", async () => {
    assert.equal((await launch("crashes")).error, `its output is in ${logs}/${id}.log`);
  });

  it("is inconclusive if its log can't be written", async () => {
    logs = join(put(logs, "file", ""), "logs");
    const { exitCode, error } = await launch("fine");
    assert.deepEqual([exitCode, error.includes("ENOTDIR")], [4, true]);
  });

  it("gets Ctrl-C passed on, and time to undo", async () => {
    const { exitCode, judged } = await launch("interrupted");
    assert.deepEqual([exitCode, judged?.run.outcome], [130, "interrupted"]);
  });

  it("is reported as killed after SIGKILL, with its journal so far", async () => {
    const { exitCode, killedBy, judged } = await launch("killed");
    assert.deepEqual([exitCode, killedBy, judged?.run.outcome, judged?.faults[0]?.open], [137, "SIGKILL", null, true]);
  });
});
