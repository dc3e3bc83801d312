// On a cancel, GitHub sends SIGINT, SIGTERM after 7.5 s and SIGKILL after 10 s. The others send SIGTERM and wait: GitLab 10
// minutes (shell), 10 s (Docker) or not at all (Kubernetes), Jenkins 20 s, Argo for the pod's grace period, and Tekton 30 s.
// Instead of waiting for a grace period to run out, the undo is held up until the system has done its worst.
//
// The sequences come from these sources. GitHub: the runner's ProcessInvoker.cs and JobExtension.cs; GitLab, shell:
// helpers/process/killer.go; GitLab, Docker: shells/bash.go, executors/docker/; GitLab, Kubernetes:
// executors/kubernetes/; Jenkins: ProcessTree.java, durable-task's FileMonitoringTask.java; Argo: the controller's
// pod cleanup; Tekton: cmd/entrypoint/runner.go.
import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import { eventually } from "../eventually.ts";
import { tempFolder } from "../scratch.ts";
import { emitted, type Job } from "./ci-emitted.ts";
import { ciRunner, kill, procFile, until, type Runner } from "./ci-runner.ts";
import { configured, githubAction, gitlabJob, templates } from "./ci-templates.ts";
import { expectEnded } from "./firedrill.ts";

/** @param reacts resolves once the undo, or the command's own cleanup, has begun */
type Cancel = (pid: number, runner: Runner, reacts: () => Promise<unknown>) => Promise<unknown>;

const childrenOf = (pid: number, runner: Runner): number[] =>
  runner.processes().filter((one) => procFile(one, "status").includes(`\nPPid:\t${pid}\n`));
const treeOf = (pid: number, runner: Runner): number[] => [
  ...childrenOf(pid, runner).flatMap((child) => treeOf(child, runner)),
  pid,
];
const terminate =
  (targets: (pid: number, runner: Runner) => number[]): Cancel =>
  (pid, runner, reacts) => {
    for (const target of targets(pid, runner)) kill(target, "SIGTERM");
    return reacts();
  };

const cancels = {
  async "SIGINT, SIGTERM and SIGKILL to the step"(pid, _runner, reacts) {
    kill(pid, "SIGINT");
    await reacts();
    kill(pid, "SIGTERM");
    await wait(500);
    kill(pid, "SIGKILL");
  },
  "no signal, as in a job's container": async () => {},
  "SIGKILL to all but the watchdog": (_pid, runner, reacts) => runner.killAll("RUNNER_TRACKING_ID").then(reacts),
  "SIGTERM to the first process": terminate((pid) => [pid]),
  "SIGTERM to the process group": terminate((pid) => [-pid]),
  "SIGTERM to the shell and its children": terminate((pid, runner) => [...childrenOf(pid, runner), pid]),
  "SIGTERM to the process tree": terminate(treeOf),
  async "SIGTERM to every process, and a new container"(pid, runner, reacts) {
    await terminate(() => runner.processes())(pid, runner, reacts);
    await runner.replaceContainer();
  },
} satisfies Record<string, Cancel>;
type How = keyof typeof cancels;

const github: How[] = ["SIGINT, SIGTERM and SIGKILL to the step", "no signal, as in a job's container"];
const gitlab: How[] = ["SIGTERM to the process group", "SIGTERM to the shell and its children"];

/** Cancels the job once it has `begun`, runs its cleanup, and throws the runner away. */
async function cancel(
  runner: Runner,
  { script, cleanup, variables }: Job,
  how: How,
  begun: () => boolean,
): Promise<void> {
  const step = runner.step(script, variables);
  await until(step, "it began", begun);
  const reacts = () => eventually("a reaction", () => runner.has("undoing") || runner.has("signals"), 90_000);
  await cancels[how](step.child.pid!, runner, reacts);
  const last = cleanup === undefined ? step : runner.step(cleanup, variables);
  // A cleanup that finds something at work says so.
  if (cleanup !== undefined && !how.includes("new container")) await last.says(/./);
  await reacts();
  await wait(500);
  runner.release();
  const ended = await last.ended;
  await runner.killAll();
  if (cleanup !== undefined) expectEnded(0, [cleanup], ended);
}

describe("a cancelled CI job", function () {
  this.timeout("4m");

  const gates: Record<string, How[]> = {
    "the GitHub Action": [...github, "SIGKILL to all but the watchdog"],
    "the GitLab template": [...gitlab, "SIGTERM to every process, and a new container"],
    "the Jenkins stage": ["SIGTERM to the process tree"],
    "the Argo workflow template": ["SIGTERM to the first process"],
    "the Tekton task": ["SIGTERM to the process group"],
    "--emit github": github,
    "--emit systemd": ["SIGTERM to the first process"],
    "--emit kubernetes": ["SIGTERM to the first process"],
  };
  for (const [name, hows] of Object.entries(gates))
    for (const how of hows)
      it(`${name} undoes its fault after ${how}`, async () => {
        const runner = await ciRunner();
        const job = name in templates ? configured(templates[name]!()) : await emitted(runner, name.split(" ")[1]!);
        await cancel(runner, job, how, runner.isPaused);
        assert.equal(runner.isPaused(), false);
      });

  for (const [name, template, hows] of [
    ["GitHub", () => githubAction("github/during/action.yml"), github],
    ["GitLab", () => gitlabJob("gitlab-during.yml", ".firedrill-during"), [...gitlab, "SIGTERM to the process tree"]],
  ] as const)
    for (const how of hows)
      it(`${name}'s during gives its command one signal, and time to clean up, after ${how}`, async () => {
        const runner = await ciRunner();
        const job = configured(template(), { COMMAND: "node deploy.cjs && echo deployed" });
        await cancel(runner, job, how, () => runner.has("deploying"));
        assert.deepEqual([runner.signals(), runner.has("saved")], [["SIGTERM"], true]);
      });

  it("lets the next job take its turn at a shared lock, though its container was removed", async () => {
    const runner = await ciRunner({ environment: `store: ${tempFolder()}` });
    const job = configured(templates["the GitLab template"]!(), { LOCK_TIMEOUT: "2m" });
    await cancel(runner, job, "SIGTERM to every process, and a new container", runner.isPaused);
    assert.equal(runner.isPaused(), false);
    await runner.replaceContainer();
    const next = runner.step(`git clean -qfdx\n${job.script}`, { ...job.variables, CI_JOB_ID: "42" });
    await until(next, "the next job's fault", runner.isPaused);
  });

  it("leaves another job's run alone, even in the same workspace; that run's watchdog outlives its build", async () => {
    const runner = await ciRunner();
    const { script, cleanup, variables } = configured(templates["the Jenkins stage"]!());
    const other = runner.step(script, { ...variables, BUILD_TAG: "jenkins-other-7" });
    await until(other, "the fault", runner.isPaused);
    assert.notEqual((await runner.step(script, variables).ended).code, 0);
    expectEnded(0, [], await runner.step(cleanup!, variables).ended);
    assert.deepEqual([runner.isPaused(), runner.has("undoing"), other.child.exitCode], [true, false, null]);
    await runner.killAll("JENKINS_SERVER_COOKIE");
    await runner.killAll("JENKINS_NODE_COOKIE");
    runner.release();
    await eventually("the watchdog's undo", () => !runner.isPaused(), 90_000);
  });
});
