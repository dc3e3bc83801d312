import { messageOf, type Clock, type Plan } from "../core/index.ts";
import {
  recordChanges,
  type Ending,
  type Journal,
  type Outcome,
  type PhaseName,
  type RunNote,
} from "../journal/index.ts";
import { NoSingleHolder } from "../kinds/index.ts";
import type { ObserverPool } from "../platform/index.ts";
import { TargetRecords, withOperatorPods } from "../targets/index.ts";
import { checkAfterRecovery } from "./check-once.ts";
import { Injector, type InjectorInput } from "./inject.ts";
import { ProxyCheck } from "./proxy-check.ts";
import { noteFact, noteSleep, Stop, type Recording } from "./record.ts";
import { recordStart, type RunStart } from "./record-start.ts";
import { observeOthers, takenByOthers } from "./taken-by-others.ts";
import { followManaged, recordReturn } from "./return-watch.ts";
import { startWatching, type Watching } from "./run-probes.ts";
import { watchStopConditions } from "./stop-conditions.ts";
import { becomesHealthy, troublesOf, waitForBaseline, waitUntilHealthy, type Hit } from "./steady-state.ts";
import { breaksNothing } from "../judging/index.ts";
import { StalePlan } from "./stalls.ts";

export interface RunInput extends RunStart {
  readonly journal: Journal;
  readonly clock: Clock;
  /** The approved plan: nothing else may be broken. */
  readonly approved?: Plan | undefined;
  readonly interrupt: AbortSignal;
  readonly renewLock?: InjectorInput["renewLock"];
  readonly observerPool?: ObserverPool | undefined;
  readonly beyond?: Beyond | undefined;
}

/** For a run that may go beyond what the platform can take, on purpose. */
export interface Beyond {
  /** Aborts with the name of an SLO that is already broken: the faults are undone at once then. */
  readonly broken: AbortSignal;
  /** How long `afterwards` may take. The guard adds it to the drill's own time. */
  readonly longestMs: number;
  /** Called once the faults are undone, while the probes and the load still run. */
  afterwards(ending: Ending, platform: Afterwards): Promise<void>;
}

/** All of these throw when the run is interrupted. */
export interface Afterwards {
  /** Sends only this share of the drill's HTTP requests from now on. */
  setLoad(share: number): void;
  sleep(forMs: number): Promise<void>;
  /** Waits as in the recovery phase. */
  recovers(withinMs: number): Promise<boolean>;
  note(fact: RunNote): void;
}

interface End {
  readonly outcome: Outcome;
  readonly because: Ending;
}

/**
 * Runs a drill that passed the guard: baseline, injection, recovery, undo. Whatever goes wrong, the faults are undone
 * before this returns.
 */
export async function run(input: RunInput): Promise<Outcome> {
  const { journal, words, scenario, interrupt } = input;
  const stopping = new AbortController();
  const onInterrupt = (): void => stopping.abort(new Stop("interrupted", quoting(interrupt.reason), words));
  const onJournalFailed = (): void => stopping.abort(new Stop("failed", quoting(journal.failed.reason), words));
  interrupt.addEventListener("abort", onInterrupt, { once: true });
  journal.failed.addEventListener("abort", onJournalFailed, { once: true });
  if (interrupt.aborted) onInterrupt();
  const { beyond } = input;
  beyond?.broken.addEventListener("abort", () =>
    stopping.abort(new Stop("aborted", { code: "slo-broken", slo: String(beyond.broken.reason) }, words)),
  );
  let share = 1;

  recordStart(input);
  if (input.world.environment.aws || input.world.environment.traffic)
    input.world.onNote((text) => journal.append("note", { text }));
  const changes = recordChanges(input.world, journal);
  const names = { id: input.id, drill: scenario.name };
  const reader = { world: input.world, note: (fact: RunNote) => noteFact(input, fact) };
  const inventory = breaksNothing(scenario)
    ? await withOperatorPods(input.inventory, reader, stopping.signal)
    : input.inventory;
  const records = new TargetRecords({ ...input, ...reader, inventory });
  let watching: Watching | undefined;
  const whole = (signal: AbortSignal): Promise<void> =>
    waitUntilHealthy(input, watching?.streams ?? [], { injector, records }, signal);
  // What can't be undone passes to the watchdog when this run ends: no more faults are injected, and no recovery is
  // awaited.
  const notUndone = (): void =>
    stopping.abort(new Stop("not-undone", { code: "not-undone", faults: injector.leftBroken() }, words));
  const injector: Injector = new Injector({
    ...input,
    records,
    run: names,
    stopping: stopping.signal,
    whole,
    notUndone,
  });
  const others = takenByOthers({ ...input, inventory, records, environment: input.world.environment });
  const proxies = new ProxyCheck(input);
  const endNotes = noteSleep(input);
  let end: End;
  try {
    watching = await startWatching({
      ...input,
      others,
      run: names,
      hit: () => injector.hit(),
      changes: () => changes,
      share: () => share,
      inForce: (kind) => injector.inForce(kind),
      failRun: (error) => stopping.abort(new Stop("failed", quoting(error), words)),
      stopping: stopping.signal,
    });
    end = await goThroughPhases(input, watching, { injector, records, proxies }, stopping);
  } catch (error) {
    end = endOf(stopping.signal.aborted ? stopping.signal.reason : error);
  }
  if (injector.hasOpen()) {
    enter(journal, "undo");
    await injector.undoAll();
  }
  await injector.stopLooking();
  enter(journal, "done");
  if (beyond && watching && injector.leftBroken().length === 0 && !interrupt.aborted) {
    // Probes that lag would show what an earlier load did.
    const streams = watching.streams.filter(({ delayMs }) => delayMs === 0);
    const within = (timeout: number) => ({ ...scenario, recovery: { ...scenario.recovery, timeout } });
    try {
      await beyond.afterwards(end.because, {
        setLoad: (lower) => (share = lower),
        sleep: (forMs) => input.clock.sleep(forMs, interrupt),
        recovers: (withinMs) =>
          becomesHealthy({ ...input, scenario: within(withinMs) }, streams, { injector, records }, interrupt),
        note: (fact) => noteFact(input, fact),
      });
    } catch (error) {
      end = { outcome: interrupt.aborted ? "interrupted" : "failed", because: quoting(error) };
    }
  }
  if (injector.leftBroken().length === 0)
    await watching?.readBack(stopping.signal).catch((error: unknown) => (end = endOf(error)));
  await stopWatching(watching, input);
  if (injector.leftBroken().length === 0) await proxies.end();
  if (end.because.code === "recovered")
    await checkAfterRecovery(input, stopping.signal).catch((error: unknown) => (end = endOf(error)));
  endNotes();
  const left = injector.leftBroken();
  if (left.length > 0) end = { outcome: "not-undone", because: { code: "not-undone", faults: left } };
  interrupt.removeEventListener("abort", onInterrupt);
  journal.failed.removeEventListener("abort", onJournalFailed);
  recordCalls(input);
  journal.append("run.ended", { outcome: end.outcome, reason: words.ending(end.because), because: end.because });
  return end.outcome;
}

async function goThroughPhases(
  input: RunInput,
  watching: Watching,
  hit: Hit & { readonly proxies: ProxyCheck },
  stopping: AbortController,
): Promise<End> {
  const { journal, scenario, clock, interrupt } = input;
  const { injector, records } = hit;
  const onlyMeasures = scenario.faults.length === 0;
  enter(journal, "baseline");
  const preflight = records.preflight(input.plan.faults, stopping.signal);
  const { recovery } = scenario;
  const streams = await waitForBaseline(input, watching, stopping.signal);
  await hit.proxies.begin(await preflight, stopping.signal);
  watching.begin();
  enter(journal, "inject");
  const endConditions = watchStopConditions(input, streams, stopping);
  const stopFollowing = followManaged({ clock, records });
  try {
    if (onlyMeasures) await observeOthers(input, stopping.signal);
    else await injector.injectAll();
    // A fault that is undone before it takes effect proves nothing.
    if (injector.hasOpen()) await injector.effectsSeen(stopping.signal);
    await injector.hold(streams);
    stopFollowing();
    await injector.undoAll();
    enter(journal, "recover");
    const isWhole = await becomesHealthy(input, streams, hit, stopping.signal);
    recordReturn({ ...input, records, stableForMs: recovery.stableFor });
    if (isWhole)
      return {
        outcome: "finished",
        because: { code: "recovered", lost: troublesOf(streams.filter(({ isLost }) => isLost)) },
      };
    return {
      outcome: "finished",
      because: {
        code: "recovery-timeout",
        timeoutMs: recovery.timeout,
        troubles: troublesOf(streams),
        absent: records.absent(),
      },
    };
  } catch (error) {
    const byHand =
      onlyMeasures && stopping.signal.reason instanceof Stop && stopping.signal.reason.outcome === "interrupted";
    if (!byHand) throw error;
    // What was seen so far is still judged.
    return {
      outcome: "finished",
      because: { code: "ended-by-hand", why: messageOf(interrupt.reason), troubles: troublesOf(streams) },
    };
  } finally {
    stopFollowing();
    endConditions();
  }
}

/** A failure to close only gets a note: the measurements are still valid. */
async function stopWatching(watching: Watching | undefined, recording: Recording): Promise<void> {
  try {
    await watching?.stop();
  } catch (error) {
    noteFact(recording, { code: "close-error", why: messageOf(error) });
  }
}

function endOf(error: unknown): End {
  if (error instanceof NoSingleHolder)
    return { outcome: "failed", because: { code: "no-single-holder", why: error.reasons[0]! } };
  return error instanceof Stop ? error : { outcome: "failed", because: quoting(error) };
}

function quoting(error: unknown): Ending {
  return { code: "recorded", text: messageOf(error), ...(error instanceof StalePlan && { isStall: true }) };
}

function recordCalls({ journal, world }: RunInput): void {
  if (!world.environment.aws) return;
  const { byAction } = world.calls;
  journal.append("calls", { byAction: Object.fromEntries(byAction), mostInASecond: world.calls.mostInASecond() });
}

function enter(journal: Journal, phase: PhaseName): void {
  journal.append("phase", { phase });
}
