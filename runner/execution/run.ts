import { breaksNothing, messageOf, type Clock, type Plan, type Teardown } from "../core/index.ts";
import {
  recordChanges,
  type Ending,
  type Journal,
  type Outcome,
  type PhaseName,
  type RunNote,
} from "../journal/index.ts";
import { earlyUndoSlos } from "../planning/index.ts";
import type { ObserverPool } from "../platform/index.ts";
import { HealthChecker, TargetRecords, withOperatorPods } from "../targets/index.ts";
import type { StreamState } from "./ask-repeatedly.ts";
import { CallerWatch } from "./callers/watch.ts";
import { checkAfterRecovery } from "./check-once.ts";
import { watchSlos } from "./early-undo.ts";
import { followEtcdAbsences } from "./etcd-absences.ts";
import { Injector, type InjectorInput } from "./inject.ts";
import { ProxyCheck } from "./proxy-check.ts";
import { noteFact, noteSleep } from "./record.ts";
import { recordStart, type RunStart } from "./record-start.ts";
import { observeOthers, takenByOthers } from "./taken-by-others.ts";
import { followManaged, recordReturn } from "./return-watch.ts";
import { endOf, quoting, RunControl, type End } from "./run-control.ts";
import { startWatching, type Watching } from "./run-probes.ts";
import { watchStopConditions } from "./stop-conditions.ts";
import {
  becomesHealthy,
  troublesOf,
  waitForBaseline,
  waitForLastAnswers,
  waitUntilHealthy,
  type Hit,
} from "./steady-state.ts";
import { Surges } from "./traffic/surges.ts";

export interface RunInput extends RunStart {
  readonly journal: Journal;
  readonly clock: Clock;
  /** What this adds to it is released before it returns; if it throws, that is up to the caller. */
  readonly teardown: Teardown;
  /** The approved plan: nothing else may be broken. */
  readonly approved?: Plan | undefined;
  readonly interrupt: AbortSignal;
  readonly renewLock?: InjectorInput["renewLock"];
  readonly announceRepeat?: InjectorInput["announceRepeat"];
  readonly observerPool?: ObserverPool | undefined;
  readonly beyond?: Beyond | undefined;
}

/** For a run that may go beyond what the platform can take, on purpose. Any broken SLO ends its faults early. */
export interface Beyond {
  /** How long the recovery is awaited at full load, once the faults were cut short. */
  readonly patienceMs: number;
  /** How long `afterwards` may take. The guard adds it to the drill's own time. */
  readonly longestMs: number;
  /** Called once the faults are undone, while the probes and the load still run. */
  afterwards(ending: Ending, platform: Afterwards): Promise<void>;
}

/** All of these throw when the run is interrupted. */
export interface Afterwards {
  /** Sends only this share of the drill's HTTP requests from now on; `min` is as few as the probes need. */
  setLoad(share: number | "min"): void;
  sleep(forMs: number): Promise<void>;
  /** Waits as in the recovery phase. */
  recovers(withinMs: number): Promise<boolean>;
  note(fact: RunNote): void;
}

interface PhasesEnd extends End {
  /** How the wait for the recovery ended, even in an aborted run. */
  readonly recovery?: Ending;
}

/**
 * Runs a drill that passed the guard: baseline, injection, recovery, undo. Whatever goes wrong, the faults are undone
 * before this returns.
 */
export async function run(input: RunInput): Promise<Outcome> {
  const { journal, words, scenario, interrupt, beyond, teardown } = input;
  const releaseAll = teardown.mark();
  const control = new RunControl(input);
  const { stopping, ending } = control;
  const failRun = (error: unknown): void => control.end("failed", quoting(error));
  const onInterrupt = (): void => control.end("interrupted", quoting(interrupt.reason));
  const onJournalFailed = (): void => failRun(journal.failed.reason);
  interrupt.addEventListener("abort", onInterrupt, { once: true });
  journal.failed.addEventListener("abort", onJournalFailed, { once: true });
  teardown.defer("the listeners", () => {
    interrupt.removeEventListener("abort", onInterrupt);
    journal.failed.removeEventListener("abort", onJournalFailed);
  });
  if (interrupt.aborted) onInterrupt();
  watchSlos({
    ...input,
    isEager: beyond !== undefined,
    onBroken(breach) {
      if (injector.isUnfinished() && !breaksNothing(scenario)) control.undoEarly(breach);
    },
    onError: failRun,
  });

  recordStart(input);
  if (input.world.environment.aws || input.world.environment.traffic)
    input.world.onNote((text) => journal.append("note", { text }));
  const changes = recordChanges(input.world, journal);
  const names = { id: input.id, drill: scenario.name };
  const reader = { world: input.world, note: (fact: RunNote) => noteFact(input, fact) };
  const inventory = breaksNothing(scenario)
    ? await withOperatorPods(input.inventory, reader, stopping)
    : input.inventory;
  const healthChecker = new HealthChecker(input.world);
  const records = new TargetRecords({ ...input, ...reader, inventory, healthChecker });
  const callers = new CallerWatch({ ...input, inventory });
  const surges = new Surges(input);
  let watching: Watching | undefined;
  const whole = (signal: AbortSignal): Promise<void> =>
    waitUntilHealthy(input, watching?.streams ?? [], { injector, records, callers }, signal);
  // What can't be undone passes to the watchdog when this run ends: no more faults are injected, and no recovery is
  // awaited.
  const notUndone = (): void => control.end("not-undone", { code: "not-undone", faults: injector.leftBroken() });
  const injector: Injector = new Injector({
    ...input,
    records,
    run: names,
    stopping,
    whole,
    surges,
    notUndone,
  });
  const others = takenByOthers({ ...input, inventory, records, environment: input.world.environment });
  const proxies = new ProxyCheck(input);
  teardown.defer("the clock's watch", noteSleep(input));
  teardown.defer("the callers' watch", () => callers.stop());
  const stopWatching = teardown.mark();
  teardown.defer("the Leases' watch", () => records.leases.stop());
  let end: PhasesEnd;
  try {
    await callers.start(stopping);
    watching = await startWatching({
      ...input,
      healthChecker,
      others,
      run: names,
      hit: () => injector.hit(),
      onNode: (node) => records.sawNode(node),
      changes: () => changes,
      share: () => control.load,
      etcdAbsences: followEtcdAbsences(inventory, () => injector.begun()),
      areFaultsOver: () => !injector.isUnfinished(),
      inForce: (kind) => injector.inForce(kind),
      surges,
      failRun,
      stopping,
    });
    end = await goThroughPhases(input, watching, { injector, records, callers, proxies }, control);
  } catch (error) {
    end = control.reason() ?? endOf(error);
  }
  if (injector.hasOpen()) {
    journal.append("phase", { phase: "undo", reason: words.ending(end.because) });
    await injector.undoAll();
  }
  await injector.stopLooking();
  enter(journal, "done");
  if (watching && end.because.code === "recovered") await waitForLastAnswers(watching.streams, input.clock, interrupt);
  await callers.end(interrupt);
  if (beyond && watching && injector.leftBroken().length === 0 && end.outcome !== "interrupted") {
    // Probes that lag would show what an earlier load did.
    const streams = watching.streams.filter(({ delayMs }) => delayMs === 0);
    try {
      interrupt.throwIfAborted();
      await beyond.afterwards(end.recovery ?? end.because, {
        setLoad: (share) => control.setLoad(share),
        sleep: (forMs) => input.clock.sleep(forMs, interrupt),
        recovers: (withinMs) =>
          becomesHealthy(input, streams, { injector, records, callers }, interrupt, () => withinMs),
        note: (fact) => noteFact(input, fact),
      });
    } catch (error) {
      end = { outcome: interrupt.aborted ? "interrupted" : "failed", because: quoting(error) };
    }
  }
  // After a stop condition, a service that is still down gets no more requests.
  if (injector.leftBroken().length === 0 && (end.outcome !== "aborted" || end.recovery?.code === "recovered"))
    await watching?.readBack(ending).catch((error: unknown) => (end = control.reason() ?? endOf(error)));
  // A failure to close only gets a note. But a probe that is abandoned may not have recorded all that it saw.
  const abandoned = (await stopWatching()).find(({ timedOut }) => timedOut);
  if (abandoned && end.outcome === "finished") end = endOf(abandoned.error);
  if (injector.leftBroken().length === 0) await proxies.end();
  if (end.because.code === "recovered")
    await checkAfterRecovery(input, ending).catch((error: unknown) => (end = endOf(error)));
  await releaseAll();
  const left = injector.leftBroken();
  if (left.length > 0) end = { outcome: "not-undone", because: { code: "not-undone", faults: left } };
  recordCalls(input);
  journal.append("run.ended", { outcome: end.outcome, reason: words.ending(end.because), because: end.because });
  return end.outcome;
}

async function goThroughPhases(
  input: RunInput,
  watching: Watching,
  hit: Hit & { readonly proxies: ProxyCheck },
  control: RunControl,
): Promise<PhasesEnd> {
  const { journal, scenario, interrupt } = input;
  const { stopping } = control;
  enter(journal, "baseline");
  const preflight = hit.records.preflight(input.plan.faults, stopping);
  await hit.injector.preflight();
  await hit.callers.awaitBaseline(stopping);
  const streams = await waitForBaseline(input, watching, stopping);
  await hit.proxies.begin(await preflight, stopping);
  watching.begin();
  hit.callers.begin();
  enter(journal, "inject");
  const { environment } = input.world;
  const guarding = [...scenario.abort, ...(environment.protected ? earlyUndoSlos(scenario, environment) : [])];
  const probes = breaksNothing(scenario) ? [] : [...new Set(guarding.map(({ probe }) => probe))];
  const guardingProbes = () => (hit.injector.isUnfinished() && !stopping.aborted ? probes : []);
  const endConditions = watchStopConditions({ ...input, guardingProbes }, streams, control.ending, (because) => {
    // Whoever measures a deploy may be waiting for the exit code to roll it back.
    if (breaksNothing(scenario)) return control.end("aborted", because);
    control.abort(because);
    if (input.beyond) return;
    // The drill's own load may be what keeps the service down.
    control.setLoad("min");
    noteFact(input, { code: "watching" });
  });
  try {
    await injectAndUndo(input, streams, hit, control);
    const recovery = await recover(input, streams, hit, control);
    const { outcome, because } = control.reason() ?? { outcome: "finished", because: recovery };
    const recovered = recovery.code === "recovered";
    return { outcome, because: because.code === "stop-condition" ? { ...because, recovered } : because, recovery };
  } catch (error) {
    if (scenario.faults.length > 0 || control.reason()?.outcome !== "interrupted") throw error;
    // What was seen so far is still judged.
    return {
      outcome: "finished",
      because: { code: "ended-by-hand", why: messageOf(interrupt.reason), troubles: troublesOf(streams) },
    };
  } finally {
    endConditions();
  }
}

/** Also returns if the faults were cut short, as long as their recovery is to be watched. */
async function injectAndUndo(
  input: RunInput,
  streams: readonly StreamState[],
  { injector, records }: Hit,
  control: RunControl,
): Promise<void> {
  const { journal, scenario, clock } = input;
  const { stopping, ending } = control;
  const stopFollowing = followManaged({ clock, records });
  try {
    if (scenario.faults.length === 0) await observeOthers(input, stopping);
    else await injector.injectAll();
    // A fault that is undone before it takes effect proves nothing.
    if (injector.hasOpen()) await injector.effectsSeen(stopping);
    await injector.hold(streams);
  } catch (error) {
    // A fault that is refused, or fails, ends the drill. What the earlier ones have hit still has to come back.
    const { because } = endOf(error);
    if (!stopping.aborted && injector.hasBroken() && because.code !== "halted") control.fail(because);
    if (ending.aborted || !stopping.aborted) throw error;
    const end = control.reason();
    if (end && injector.hasOpen()) journal.append("phase", { phase: "undo", reason: input.words.ending(end.because) });
  } finally {
    stopFollowing();
  }
  await injector.undoAll();
}

async function recover(
  input: RunInput,
  streams: readonly StreamState[],
  hit: Hit,
  control: RunControl,
): Promise<Ending> {
  const { journal, scenario, clock, beyond } = input;
  const { records } = hit;
  enter(journal, "recover");
  const fromMs = clock.now();
  const timeoutMs = (): number =>
    beyond && control.stoppedMs !== undefined
      ? Math.max(0, Math.round(control.stoppedMs - fromMs)) + beyond.patienceMs
      : scenario.recovery.timeout;
  const { stableFor } = scenario.recovery;
  // Probes that turned good just in time may have recovered, or be between two crashes. Only `stableFor` tells.
  const extensionMs = (): number => {
    const goodSince = streams
      .filter(({ isWall, isLost }) => !isWall && !isLost)
      .map((one) => one.goodSince ?? Infinity);
    const goodForMs = fromMs + timeoutMs() - Math.max(...goodSince);
    return goodForMs >= 0 && goodForMs < stableFor ? stableFor : 0;
  };
  const isHealthy = await becomesHealthy(input, streams, hit, control.ending, () => timeoutMs() + extensionMs());
  recordReturn({ ...input, records, stableForMs: stableFor });
  return isHealthy
    ? { code: "recovered", lost: troublesOf(streams.filter(({ isLost, hasLeft }) => isLost && !hasLeft)) }
    : { code: "recovery-timeout", timeoutMs: timeoutMs(), troubles: troublesOf(streams), absent: records.absent() };
}

function recordCalls({ journal, world }: RunInput): void {
  if (!world.environment.aws) return;
  const { byAction } = world.calls;
  journal.append("calls", { byAction: Object.fromEntries(byAction), mostInASecond: world.calls.mostInASecond() });
}

function enter(journal: Journal, phase: PhaseName): void {
  journal.append("phase", { phase });
}
