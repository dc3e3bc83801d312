import assert from "node:assert/strict";
import { globSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { ciRunner, until, type Runner } from "../e2e/ci-runner.ts";
import { read } from "../e2e/ci-templates.ts";
import { expectEnded } from "../e2e/firedrill.ts";
import { put, textAt } from "../scratch.ts";
import { callsOf, gitlab, gitlabArtifacts, recordCalls } from "./runners.ts";

const gate = (variables: object = {}, job: object = {}): object => ({
  drills: {
    extends: ".firedrill-gate",
    variables: { FIREDRILL_SUITE: "drill.yaml", FIREDRILL_ENV: "env.yaml", ...variables },
    ...job,
  },
});
const artifacts = (runner: Runner, job: string, pattern: string): string[] =>
  globSync(join(gitlabArtifacts(runner, job), pattern)).map((file) => textAt(file));
/** As `firedrill during` does. */
const runsItsCommand = '[ "$1" = during ] || exit 0; while [ "$1" != -- ]; do shift; done; shift; "$@"';

describe("GitLab's templates, under gitlab-ci-local", function () {
  this.timeout("4m");

  it("the gate runs a drill, cleans up, and keeps its runs", async () => {
    const runner = await ciRunner({ faultFor: "3s" });
    const pipeline = gitlab(runner, gate());
    await until(pipeline, "the fault", runner.isPaused);
    runner.release();
    const { stdout } = expectEnded(0, [], await pipeline.ended);
    assert.match(stdout, /has left nothing to undo/);
    assert.equal(runner.isPaused(), false);
    assert.equal(artifacts(runner, "drills", "runs/*/journal.ndjson").length, 1);
  });

  it("parallel jobs each run a shard, and one that fails keeps its runs too", async () => {
    const runner = await ciRunner();
    put(runner.checkout, "suite.yaml", "name: suite\ndrills:\n  - { drill: etcd-member-loss }\n");
    const { stdout } = expectEnded(
      1,
      [],
      await gitlab(runner, gate({ FIREDRILL_SUITE: "suite.yaml" }, { parallel: 2 })).ended,
    );
    assert.match(stdout, /\[1\/2\].*bad input {2}etcd-member-loss/);
    assert.match(stdout, /\[2\/2\].*Nothing to run/);
    assert.match(artifacts(runner, "*", "runs/*/gate.json").join(), /etcd-member-loss/);
  });

  it("Terraform, Argo CD and Helm run inside firedrill during, after a committed link is removed", async () => {
    const runner = await ciRunner();
    const commands = {
      "terraform-apply": "terraform apply -auto-approve -input=false change.tfplan\n",
      "argocd-sync": "argocd app sync shop --timeout 600\nargocd app wait shop --health --timeout 600\n",
      "helm-upgrade": "helm upgrade shop ./chart --install --wait --timeout 10m\n",
    };
    for (const tool of ["terraform", "argocd", "helm"]) recordCalls(runner, tool, "sleep 1");
    const variables = { FIREDRILL_ENV: "env.yaml", FIREDRILL_OBJECTIVE: "longestOutage: 1m" };
    symlinkSync(put(runner.folder, "private/key", ""), join(runner.checkout, "runs"));
    const jobs = Object.keys(commands).map((name) => [name, { extends: `.firedrill-${name}`, variables }]);
    expectEnded(0, [], await gitlab(runner, Object.fromEntries(jobs) as object).ended);
    for (const [name, calls] of Object.entries(commands)) {
      assert.ok(callsOf(runner).includes(calls), callsOf(runner));
      assert.match(artifacts(runner, name, "runs/*/report.json").join(), /longestOutage/);
    }
  });

  it("a change is forecast on its merge request, and then applied, gated and promoted, in that order", async () => {
    const runner = await ciRunner();
    for (const stage of ["staging", "production"]) put(runner.checkout, `infra/${stage}/main.tf`, "");
    recordCalls(runner, "firedrill", runsItsCommand);
    recordCalls(runner, "tofu", 'cd "${1#-chdir=}"; [ "$2" != plan ] || echo planned > plan.out');
    for (const CI_PIPELINE_SOURCE of ["merge_request_event", "push"]) {
      const manual = CI_PIPELINE_SOURCE === "push" ? ["--manual", "promote"] : [];
      expectEnded(0, [], await gitlab(runner, read("gitlab-change.yml"), { CI_PIPELINE_SOURCE }, manual).ended);
    }
    const calls = callsOf(runner)
      .match(/(?<=^firedrill )(?!recover).*\n/gm)!
      .join("");
    const forecast = (stage: string): string =>
      `forecast --change infra/${stage}/plan.json .* --env environments/${stage}.yaml .*\n`;
    const applied = (stage: string): string =>
      `${forecast(stage)}during --env environments/${stage}.yaml .*infra/${stage} apply .*\n`;
    const gated = "gate .* --change infra/staging/plan.json .*\n";
    assert.match(calls, new RegExp(`^${forecast("staging")}${applied("staging")}${gated}${applied("production")}$`));
    assert.deepEqual(artifacts(runner, "plan-*", "infra/*/plan.out"), ["planned\n", "planned\n"]);
    assert.deepEqual(artifacts(runner, "forecast", "**/plan.*"), []);
  });

  it("the sweep runs only in its own scheduled pipeline, and leaves a run that is under way alone", async () => {
    const runner = await ciRunner();
    const sweep = { sweep: { extends: ".firedrill-sweep", variables: { FIREDRILL_ENV: "env.yaml" } } };
    const pushed = await gitlab(runner, sweep).ended;
    assert.doesNotMatch(pushed.stdout, /PASS +sweep/);
    await until(runner.step("firedrill run drill.yaml --env env.yaml --yes"), "the fault", runner.isPaused);
    const scheduled = await gitlab(runner, sweep, { CI_PIPELINE_SOURCE: "schedule", FIREDRILL_SWEEP: "true" }).ended;
    assert.match(expectEnded(0, [], scheduled).stdout, /PASS +sweep/);
    assert.deepEqual([runner.isPaused(), runner.has("undoing")], [true, false]);
  });
});
