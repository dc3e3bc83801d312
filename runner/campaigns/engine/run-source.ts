/** The loop of every campaign: approval, health before and after a run, retries, time limit, stopping, progress. */
import { exitCodes, ExpectedError, messageOf, mostSevere } from "../../core/index.ts";
import { approvalRule } from "../../environment/index.ts";
import { runId, type Entry } from "../../journal/index.ts";
import { isSpoiledByStall } from "../../judging/index.ts";
import { longestDrillMs, withLag } from "../../planning/index.ts";
import { Stopped } from "../../recovery/index.ts";
import { healthState } from "../health-coverage.ts";
import type { Unhealthy } from "../health.ts";
import type {
  ApprovalState,
  CampaignHost,
  DrillCall,
  FinalHealth,
  Outcome,
  Planner,
  Reporter,
  RunReport,
  RunRequest,
  RunResult,
  Source,
  Stop,
} from "./contract.ts";
import { healthMonitor } from "./health-monitor.ts";

/** How long a resumed campaign waits for a healthy platform before it has a plan, which knows better. */
const resumeWithinMs = 60_000;

/** Whether a run was refused, or given bad input, before it touched anything. An exit code alone can't prove that. */
export function wasRefused({ exitCode, judged, failedAfterStart }: RunReport): boolean {
  if (failedAfterStart || judged?.faults.length) return false;
  return exitCode === exitCodes.refused || exitCode === exitCodes.badInput;
}

/** What a drill has left unhealthy: to be recorded, and given to the campaign that follows as `unresolved`. */
export function leftUnhealthy(stop: Stop | null): { unhealthy?: string[] } {
  if (stop?.code !== "unhealthy" || stop.after === null) return {};
  return { unhealthy: stop.found.flatMap((one) => (one.code === "lack" ? one.lack.what : [])) };
}

export async function approvalOf(call: DrillCall, host: CampaignHost): Promise<ApprovalState | undefined> {
  return approvalRule(host.environments.get(call.environment ?? null)!) && host.approval(call);
}

/** Runs what `source` asks for until it has nothing more or the campaign must stop. No run outlasts it. */
export async function runSource<Item>(
  source: Source<Item>,
  reporters: readonly Reporter<Item>[],
  host: CampaignHost,
  signal: AbortSignal,
): Promise<Outcome<Item>> {
  const { clock } = host;
  const { withinMs, retries = 0, launch = host.launch, mayBegin } = source;
  // Following a journal has a cost.
  const onEntry = reporters.some((one) => one.onEntry)
    ? (entry: Entry) => reporters.forEach((one) => one.onEntry?.(entry))
    : undefined;
  const runs: (Item & RunResult)[] = [];
  const retried: (Item & RunResult)[] = [];
  const unhealthy: Unhealthy[] = [];
  const stops: Stop[] = [];
  const stop = (why: Stop): void => void stops.push(why);

  // Whoever interrupts one run doesn't want the next.
  const runInterrupted = new AbortController();
  const interrupt = AbortSignal.any([signal, source.interrupt ?? signal, runInterrupted.signal]);
  const budget = new AbortController();
  const spend = (): void => budget.abort(new ExpectedError("the time limit ran out", exitCodes.inconclusive));
  const cancelBudget = withinMs === undefined ? () => {} : clock.schedule(clock.now() + withinMs, spend);
  const ending = AbortSignal.any([interrupt, budget.signal]);
  const monitors = new Map(
    [...host.environments.keys()].map((key) => [key, healthMonitor(key, host, source, interrupt)]),
  );

  function hasStopped(): boolean {
    const reason: unknown = signal.reason;
    const why = reason instanceof Stopped && { why: reason.message };
    if (interrupt.aborted) stop({ code: "interrupted", ...why, exitCode: exitCodes.interrupted });
    return stops.length > 0;
  }

  function mayStart(): boolean {
    if (!hasStopped() && budget.signal.aborted)
      stop({ code: "out-of-time", withinMs: withinMs!, exitCode: exitCodes.inconclusive });
    return stops.length === 0;
  }

  async function settle(environment: string | null, forMs: number): Promise<Unhealthy[]> {
    const onWait = (found: Unhealthy[]): void => reporters.forEach((one) => one.onWait?.(found, environment));
    const found = await monitors.get(environment)!.settle(forMs, onWait);
    unhealthy.push(...found);
    return found;
  }

  /** @param forMs how long it may wait, if an earlier run can be the cause */
  async function checkBefore({ environment = null }: DrillCall, label: string, forMs: number): Promise<void> {
    const monitor = monitors.get(environment)!;
    if (monitor.isFresh()) return;
    const found = await settle(environment, monitor.wasHealthy() || source.isResumed ? forMs : 0);
    const before = (runs.length > 0 || source.isResumed) && { before: label };
    if (found.length > 0) stop({ code: "unhealthy", after: null, ...before, found, exitCode: exitCodes.inconclusive });
  }

  async function checkApproval(request: RunRequest): Promise<void> {
    try {
      const why = (await approvalOf(request, host))?.refusals.join("; ");
      if (why) stop({ code: "unapproved", why, exitCode: exitCodes.refused });
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      stop({ code: "unapproved", why: error.message, exitCode: error.exitCode });
    }
  }

  async function checkAfter(request: RunRequest, ended: RunResult): Promise<void> {
    const { run, exitCode } = ended;
    const { environment = null, label, healthyWithinMs } = request;
    if (!wasRefused(ended)) monitors.get(environment)!.invalidate();
    if (exitCode === exitCodes.notUndone) return stop({ code: "not-undone", run, exitCode });
    const left = await monitors.get(environment)!.leftovers();
    unhealthy.push(...left);
    if (left.length > 0) return stop({ code: "left-broken", run, exitCode: exitCodes.notUndone });
    if (wasRefused(ended)) return;
    const found = await settle(environment, healthyWithinMs);
    if (found.length === 0) return;
    const why: Stop = { code: "unhealthy", after: label, found, exitCode: exitCodes.notUndone };
    stop(why);
    await host.notify(request, why);
  }

  let lastWithinMs = resumeWithinMs;
  const plan: Planner = async (call, label) => {
    await checkBefore(call, label, lastWithinMs);
    const report = mayStart() ? await host.plan(call, interrupt) : undefined;
    if (!report || !mayStart()) throw new ExpectedError("the campaign has stopped");
    if (!report.planned || report.exitCode !== exitCodes.held) return report;
    const { scenario, hash } = report.planned;
    lastWithinMs = scenario.recovery.timeout;
    const request = { ...call, label, name: scenario.name, plan: hash, healthyWithinMs: lastWithinMs };
    const takesMs = longestDrillMs(withLag(scenario, report.planned), report.planned.plan.faults);
    return { ...report, ready: { request, takesMs } };
  };

  /** A run cut off by the time limit proves nothing; one that its user ended counts as interrupted. */
  function asCounted(report: RunReport): RunReport & Pick<RunResult, "stalled" | "cutShortAfterMs"> {
    const { judged, exitCode } = report;
    if (judged?.verdict.exitCode === exitCode && isSpoiledByStall(judged)) return { ...report, stalled: true };
    if (exitCode !== exitCodes.interrupted || interrupt.aborted || !budget.signal.aborted) return report;
    return { ...report, exitCode: exitCodes.inconclusive, cutShortAfterMs: withinMs! };
  }

  /** @param spoiled the run that this one is to replace */
  async function attempt(request: RunRequest<Item>, spoiled?: Item & RunResult): Promise<void> {
    // A plan was agreed for this moment, and within certain hours: it doesn't wait.
    if (mayStart()) await checkBefore(request, request.label, request.plan === undefined ? request.healthyWithinMs : 0);
    if (mayStart()) await checkApproval(request);
    if (!mayStart()) return;
    const retry = spoiled && (spoiled.retry ?? 0) + 1;
    if (spoiled) {
      retried.push(...runs.splice(runs.indexOf(spoiled), 1));
      for (const one of reporters) one.onRetry?.(spoiled, { retry: retry!, of: retries });
    }
    const planned = { ...request.item, run: runId(request.name, clock.wall()), ...(spoiled && { retry }) };
    for (const one of reporters) await one.onBegin?.(planned, runs.length);
    const [startedAt, startMs] = [new Date(clock.wall()).toISOString(), clock.now()];
    const report = asCounted(await launch(request, { id: planned.run, signal: ending, onEntry }));
    const ended = { ...planned, ...report, startedAt, tookMs: clock.now() - startMs };
    const { exitCode } = ended;
    if (exitCode === exitCodes.interrupted) runInterrupted.abort();
    const done = runs.push(ended);
    try {
      for (const one of reporters) await one.onEnd?.(ended, done);
    } finally {
      // A record that can't be written, as on a full disk, must not hide what the run has left.
      await checkAfter(request, ended);
    }
    if (ended.stalled && (retry ?? 0) < retries) return attempt(request, ended);
    const why = source.stopAfter?.(ended);
    if (why && !hasStopped()) stop(why);
    if (!hasStopped() && source.failFast && exitCode !== exitCodes.held)
      stop({ code: "fail-fast", drill: request.label, exitCode });
  }

  const running = new Map<Item, Promise<void>>();
  const requests = source.runs(plan);
  try {
    while (!hasStopped()) {
      const { done, value: request } = await requests.next();
      if (done) break;
      while (mayBegin && !mayBegin(request.item, [...running.keys()])) await Promise.race(running.values());
      const run = attempt(request).then(() => void running.delete(request.item));
      running.set(request.item, run);
      // An error is thrown by whichever wait comes next.
      await (mayBegin ? Promise.race([run, Promise.resolve()]) : run);
    }
    await Promise.all(running.values());
  } catch (error) {
    if (running.size > 0 && stops.some(({ exitCode }) => exitCode === exitCodes.notUndone))
      throw new ExpectedError(
        `a human is needed, as a drill has left a fault in force or the platform unhealthy; also: ${messageOf(error)}`,
        exitCodes.notUndone,
        { cause: error },
      );
    // A source that is waiting for a plan or a person is ended by an error.
    if (running.size > 0 || !hasStopped()) throw error;
  } finally {
    await Promise.allSettled(running.values());
    cancelBudget();
    for (const one of reporters) one.onClose?.();
  }
  hasStopped();
  const exitCode = mostSevere([...runs, ...stops].map((one) => one.exitCode));
  const health = finalHealth(unhealthy, [...monitors.values()]);
  return { runs, retried, unhealthy, health, exitCode, stopped: stops[0] ?? null };
}

function finalHealth(found: readonly Unhealthy[], monitors: readonly ReturnType<typeof healthMonitor>[]): FinalHealth {
  const unchecked = [...new Set(monitors.flatMap((one) => one.unchecked()))];
  const state = healthState(found, unchecked);
  const isCurrent = monitors.some((one) => one.wasHealthy()) && !monitors.some((one) => one.isCheckDue());
  return { state: state === "healthy" && !isCurrent ? "unknown" : state, unchecked };
}

/** A run that got as far as a journal has the reason in its field Cause. */
export function whyRefused({ judged, error }: Pick<RunResult, "judged" | "error">): string {
  return judged?.verdict.fields?.cause?.join("; ") ?? judged?.verdict.summary ?? error;
}
