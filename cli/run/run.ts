import { existsSync } from "node:fs";
import { join } from "node:path";
import { ExpectedError, randomSeed, realClock } from "../../runner/core/index.ts";
import { isRunId, runId } from "../../runner/journal/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { changesByProbes, onlyLooks, seedOf, type Prepared } from "../../runner/planning/index.ts";
import { comeFirst, interruptSignal } from "../terminal/processes.ts";
import { chooseDrill } from "../drills/drill.ts";
import { tellRun } from "./record.ts";
import { runHere } from "./run-here.ts";
import { counterpartsFor, earlierRunsOf, expectationsFor } from "../plan/expected.ts";
import { drillWords, lockTimeoutMs, optionWords, platformWords, shellWords } from "../terminal/arguments.ts";
import { chooseEnvironment, needsConfirming, ownLab } from "../platform/environment-file.ts";
import { observerPool } from "../platform/observer-pool.ts";
import { warnOfLocalLock } from "../platform/shared-lock.ts";
import { journalLines, liveOutput, type LiveOutput } from "../live/output.ts";
import { approvalRule } from "../../runner/environment/index.ts";
import { terminalColumns, warn } from "../terminal/output.ts";
import { inCheckout } from "../trust/from-branch.ts";
import { recordJobRun } from "./job-record.ts";
import type { OptionsOf } from "../options.ts";
import type { run } from "./command.ts";
import { campaignIn } from "../platform/campaign.ts";

type RunOptions = OptionsOf<typeof run>;

export async function runCommand(name: string, options: RunOptions): Promise<number> {
  const chosen = await chooseEnvironment(options);
  const kinds = await loadKinds(chosen?.environment);
  const drill = await chooseDrill(name, kinds, options, chosen?.environment);
  const { scenario } = drill;
  if (!chosen) {
    const { inOwnLab, labFor } = await import("../platform/own-lab.ts");
    return inOwnLab({ quiet: options.json === true, ...labFor(scenario, kinds) });
  }
  const { environment, file } = chosen;
  comeFirst();
  if (campaignIn(environment) === undefined) warnOfLocalLock(environment);
  const seed = seedFor(options);
  const approval =
    options.approval === undefined && !approvalRule(environment)
      ? undefined
      : await (await import("../approval/given-approval.ts")).givenApproval(options, environment, scenario);
  const id = idFor(scenario.name, options);
  recordJobRun(options.out, id);
  let live: LiveOutput | undefined;
  const earlier = earlierRunsOf({ scenario, out: options.out });
  const judged = await runHere(options, {
    ...drill,
    kinds,
    environment,
    seed,
    id,
    out: options.out,
    command: commandAgain(name, options, seed),
    observerPool: observerPool(campaignIn(environment), chosen, join(options.out, id)),
    lockTimeoutMs: lockTimeoutMs(options),
    requireRequests: options.requireRequests,
    approved: options.plan,
    approval,
    allowProtected: options.allowProtected,
    interrupt: interruptSignal("still undoing; firedrill will then exit"),
    compareWith: counterpartsFor({ scenario, environment, kinds }, earlier),
    expect: expectationsFor({ scenario, environment, kinds, out: options.out }, earlier),
    async confirm(prepared: Prepared, stop: AbortSignal) {
      if (
        needsConfirming(environment, options) &&
        !onlyLooks(scenario, changesByProbes(prepared.scenario, kinds, environment))
      ) {
        const { planText } = await import("../plan/plan-text.ts");
        const { confirmBreaking } = await import("../terminal/confirm.ts");
        await confirmBreaking(
          environment,
          planText(scenario, environment, prepared, { columns: terminalColumns(process.stdout) }),
          stop,
        );
      }
      live = options.json ? journalLines(process.stdout) : await liveOutput(process.stdout, options);
    },
    onEntry(entry) {
      live?.onEntry(entry);
      if (entry.type === "run.ended") live?.end();
    },
    say: warn,
  }).catch(async (error: unknown) => {
    const rights = [name, ...optionWords("--set", ...options.set), "--env", inCheckout(file)];
    const { withHints } = await import("../plan/hints.ts");
    return withHints(error, { scenario, environment, kinds, rights });
  });
  // With --json, standard output belongs to the journal.
  await tellRun(judged, environment, options, options.json ? process.stderr : process.stdout);
  return judged.verdict.exitCode;
}

/** An approved plan brings its seed along: the same targets are drawn again. */
function seedFor({ seed, plan }: RunOptions): number {
  if (plan === undefined) return seed ?? randomSeed();
  const own = seedOf(plan);
  if (own === undefined)
    throw new ExpectedError(`--plan is "${plan}"; give the hash that firedrill plan prints, in full`);
  if (seed !== undefined && seed !== own)
    throw new ExpectedError(`--seed ${seed} is not the plan's seed, ${own}; leave it out`);
  return own;
}

/** A campaign names its runs itself, to find them later. */
function idFor(drill: string, { id, out }: RunOptions): string {
  if (id === undefined) return runId(drill, realClock.wall());
  if (!isRunId(id)) throw new ExpectedError(`--id is "${id}"; give a name such as ${runId(drill, realClock.wall())}`);
  if (existsSync(join(out, id)))
    throw new ExpectedError(`--id is ${id}, but a run of this name already exists in ${out}; give another`);
  return id;
}

/** Without --yes and --allow-protected: whoever runs it has to give those each time. */
function commandAgain(name: string, options: RunOptions, seed: number): string {
  return shellWords([
    "firedrill",
    "run",
    ...drillWords({ ...options, drill: name, seed }, [], undefined),
    ...optionWords("--recovery-timeout", options.recoveryTimeout),
    ...optionWords("--undo-timeout", options.undoTimeout),
    ...(options.withoutResponses ? ["--without-responses"] : []),
    ...(ownLab() ? [] : platformWords(options)),
  ]);
}
