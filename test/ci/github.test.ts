import assert from "node:assert/strict";
import { globSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { ciRunner, kill, until, type Runner } from "../e2e/ci-runner.ts";
import { read } from "../e2e/ci-templates.ts";
import { expectEnded } from "../e2e/firedrill.ts";
import { eventually } from "../eventually.ts";
import { gitIn, put, textAt } from "../scratch.ts";
import { act, action, callsOf, recordCalls } from "./runners.ts";

/** One job, which uses an action and then prints its output. */
function workflow(uses: string, inputs: object, job: object = {}): object {
  const steps = [
    { uses: "actions/checkout@v7" },
    { id: "it", uses, with: inputs },
    { if: "always()", run: "echo 'it ended with ${{ steps.it.outputs.exit-code }}.'" },
  ];
  return { on: "push", jobs: { drills: { "runs-on": "ubuntu-latest", ...job, steps } } };
}

const gate = (inputs: object = {}, job: object = {}): object =>
  workflow(action(), { suite: "drill.yaml", env: "env.yaml", ...inputs }, job);
const artifacts = ({ folder }: Runner, pattern: string): string[] =>
  globSync(join(folder, "artifacts", pattern)).map((file) => textAt(file));

describe("GitHub's templates, under act", function () {
  this.timeout("4m");

  it("the gate runs a drill with the protected branch's environment, cleans up, and uploads its runs", async () => {
    const runner = await ciRunner({ faultFor: "3s" });
    gitIn(runner.checkout, "checkout", "-qb", "pull-request");
    put(runner.checkout, "env.yaml", "the file of the pull request\n");
    runner.commit();
    const job = act(runner, gate());
    await until(job, "the fault", runner.isPaused);
    runner.release();
    const { stdout } = expectEnded(0, [], await job.ended);
    assert.match(stdout, /has left nothing to undo[^]*it ended with 0\./);
    assert.match(stdout, /Summary - ## ✓/);
    assert.equal(runner.isPaused(), false);
    assert.match(artifacts(runner, "firedrill-runs/firedrill-junit.xml").join(), /<testcase name="it answers"/);
    assert.equal(artifacts(runner, "firedrill-runs/runs/*/journal.ndjson").length, 1);
    await eventually("no process to be left", () => runner.processes().length === 0);
  });

  it("a gate that fails annotates its drill, and still uploads its JUnit file", async () => {
    const runner = await ciRunner();
    put(runner.checkout, "suite.yaml", "name: suite\ndrills:\n  - { drill: etcd-member-loss }\n");
    const { stdout } = expectEnded(1, [], await act(runner, gate({ suite: "suite.yaml" })).ended);
    assert.match(stdout, /::error file=suite\.yaml,line=3,title=etcd-member-loss::bad input: /);
    assert.match(stdout, /Summary - ## ✗ Bad input: etcd-member-loss[^]*it ended with 2\./);
    assert.match(artifacts(runner, "*/firedrill-junit.xml").join(), /<testsuite name="etcd-member-loss"/);
  });

  it("the fault of a cancelled gate is undone", async () => {
    const runner = await ciRunner();
    const job = act(runner, gate());
    await until(job, "the fault", runner.isPaused);
    runner.release();
    kill(job.child.pid!, "SIGINT");
    // Harsher than GitHub: act kills the step at once, and runs no further step of an action.
    assert.match((await job.ended).stdout, /cancelled: signal: killed/);
    await eventually("the undo", () => !runner.isPaused(), 90_000);
  });

  it("the jobs of a matrix upload under different names", async () => {
    const runner = await ciRunner();
    recordCalls(runner, "firedrill");
    const matrix = { strategy: { "max-parallel": 1, matrix: { shard: ["1/2", "2/2"] } } };
    expectEnded(0, [], await act(runner, gate({ shard: "${{ matrix.shard }}" }, matrix)).ended);
    assert.deepEqual(readdirSync(join(runner.folder, "artifacts")), ["firedrill-runs-1-of-2", "firedrill-runs-2-of-2"]);
  });

  it("during removes a committed link, takes several objectives, and reports a command that failed", async () => {
    const runner = await ciRunner();
    const inputs = {
      env: "env.yaml",
      command: 'echo "a b" > "$TEST_RUNNER/deployed"; sleep 2; exit 3',
      objective: "longestOutage: 1m\navailability: 10%\n",
    };
    symlinkSync(put(runner.folder, "private/key", ""), join(runner.checkout, "runs"));
    runner.commit();
    const { stdout } = expectEnded(1, [], await act(runner, workflow(action("/during"), inputs)).ended);
    assert.match(stdout, /it ended with 7\./);
    assert.equal(textAt(runner.folder, "deployed"), "a b\n");
    assert.match(artifacts(runner, "firedrill-during/runs/*/report.json").join(), /longestOutage[^]*availability/);
  });

  it("a change is forecast on its pull request, and then applied, gated and promoted, in that order", async () => {
    const runner = await ciRunner();
    for (const stage of ["staging", "production"]) put(runner.checkout, `infra/${stage}/main.tf`, "");
    runner.commit();
    recordCalls(runner, "firedrill");
    put(runner.folder, "bin/tofu", "#!/bin/sh\n", 0o755);
    for (const event of ["pull_request", "push"])
      expectEnded(0, [event], await act(runner, read("github/change.yml"), event).ended);
    const calls = callsOf(runner).replaceAll(/^(?:npm|firedrill recover) .*\n|firedrill /gm, "");
    const applied = (stage: string): string =>
      `forecast --change infra/${stage}/plan.json --fail-on worse .*\nduring --env environments/${stage}.yaml .*infra/${stage} apply .*\n`;
    const gated = "gate .* --change infra/staging/plan.json .*\n";
    assert.match(
      calls,
      new RegExp(`^forecast .* --accepted .*\n${applied("staging")}${gated}${applied("production")}$`),
    );
  });

  it("an emitted schedule runs its slot, and both sweeps leave that run alone", async () => {
    const runner = await ciRunner({ environment: "lock: { file: ~/lock }", faultFor: "40s" });
    const emit = `firedrill gameday schedule day.yaml --env env.yaml --emit github --to ../emitted --source git+https://git.invalid/firedrill#${"a".repeat(40)}`;
    expectEnded(0, [emit], await runner.step(emit).ended);
    const emitted = (name: string): string =>
      textAt(runner.folder, "emitted/.github/workflows", `firedrill-often${name}.yaml`);
    const slot = act(runner, emitted(""), "schedule");
    await until(slot, "the fault", runner.isPaused);
    for (const sweep of [emitted(".sweep"), read("github/sweep.yml").replace("environments/default", "env")])
      expectEnded(0, [], await act(runner, sweep, "schedule").ended);
    assert.deepEqual([runner.isPaused(), runner.has("undoing")], [true, false]);
    runner.release();
    expectEnded(0, [], await slot.ended);
    assert.equal(runner.isPaused(), false);
    assert.equal(artifacts(runner, "runs/runs/*/report.json").length, 1);
  });
});
