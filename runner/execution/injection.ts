import { isResponse, type FaultSpec, type Scenario } from "../../scenarios/schema.ts";
import {
  DeadlineExceeded,
  injectDeadlineMs,
  messageOf,
  startsWithEffect,
  withDeadline,
  type Clock,
  type Inventory,
  type PlannedFault,
  type UndoRecord,
} from "../core/index.ts";
import type { Blocker, Journal, JournalWords } from "../journal/index.ts";
import {
  protectedGroups,
  argumentsFor,
  checkFault,
  destinationPart,
  injectFault,
  storedState,
  undoFromRecord,
  type Fault,
  type HitMachine,
  type JournalingContext,
  type Kinds,
  type SurgeControl,
} from "../kinds/index.ts";
import { describeSum, harmOf, quorumSum, takenFromEtcd } from "../planning/index.ts";
import { actFor, type World } from "../platform/index.ts";
import type { RecordedFault, TargetRecords } from "../targets/index.ts";
import { machinesAmong, undoFault } from "../undoing/index.ts";
import { watchEffect, type EffectWatch } from "./effect-watch.ts";
import { noteFact, Stop } from "./record.ts";
import { StalePlan } from "./stalls.ts";
import { Strikes } from "./strikes.ts";

/** Undoing waits for the injection, so once the run is stopping, an injection may only take this much longer. */
const stoppedDeadlineMs = 5_000;
/** The undo waits for this check. */
const finalCheckMs = 5_000;
const lateCheckMs = 30_000;

export interface InjectionInput {
  readonly scenario: Scenario;
  readonly world: World;
  readonly kinds: Kinds;
  readonly records: TargetRecords;
  readonly journal: Journal;
  readonly words: JournalWords;
  readonly clock: Clock;
  readonly run: { readonly id: string; readonly drill: string };
  readonly stopping: AbortSignal;
  readonly surges?: SurgeControl | undefined;
}

/** Repeated during an injection. Each throws Refused. */
export interface LateChecks {
  requireFreshPlan(): void;
  /** No other fault in force has tagged anything in this undo record. */
  requireUnmarked(record: UndoRecord): void;
}

/** The life of one planned fault: {@link recordIntent}, then {@link inject}, then {@link undo}. */
export class Injection {
  readonly spec: FaultSpec;
  readonly plan: PlannedFault;
  readonly isResponse: boolean;
  readonly kind: Fault;
  readonly strikes: Strikes;
  record: UndoRecord;
  /** Something may be broken, and its undo has not begun. */
  isOpen = false;
  /** From the end of the injection until the undo begins. */
  inForce: { readonly fromMs: number; toMs: number } | undefined;
  effect: EffectWatch | undefined;
  beganMs = 0;
  /** How long it was kept beyond its `for`, to overlap with other faults. */
  extendedMs = 0;
  readonly #input: InjectionInput;
  readonly #checks: LateChecks;
  readonly #blockers: Blocker[] = [];
  /** When the injection timed out, with a call in flight whose outcome will never be known. */
  #cutShortMs: number | undefined;
  #destination: UndoRecord = {};
  #stopFollowing: (() => Promise<void>) | undefined;

  constructor(spec: FaultSpec, plan: PlannedFault, input: InjectionInput, checks: LateChecks) {
    this.spec = spec;
    this.plan = plan;
    this.isResponse = isResponse(spec, input.scenario);
    this.kind = input.kinds.faults[spec.kind]!;
    this.strikes = new Strikes(
      plan.targets,
      () => input.clock.now(),
      () => this.effect?.isSeen() === true,
    );
    this.record = plan.undo ?? {};
    this.#input = input;
    this.#checks = checks;
  }

  /**
   * Writes the undo record to disk without touching the platform. Throws if the fault must not be injected after all.
   */
  async recordIntent(inventory: Inventory, signal: AbortSignal): Promise<void> {
    const { journal, records, world } = this.#input;
    const { spec, plan, kind } = this;
    this.#destination = await destinationPart(kind, world);
    this.record = { ...this.record, ...this.#destination };
    const sum = this.isResponse ? null : quorumSum(takenFromEtcd([harmOf(plan, inventory)], inventory), inventory);
    const observed = plan.unobservable ?? (kind.isActive ? true : undefined);
    journal.append("fault.intent", {
      fault: spec.id,
      kind: spec.kind,
      says: plan.says,
      sum: sum ? describeSum(sum) : "",
      targets: plan.targets,
      undo: plan.undo && this.record,
      ...(observed !== undefined && { observed }),
      ...(this.isResponse
        ? { respondsTo: spec.after! }
        : { records: records.open(plan, spec, inventory, this.#asRecorded()) }),
    });
    try {
      await journal.commit();
      // The disk may have been slow.
      signal.throwIfAborted();
      this.#checks.requireFreshPlan();
    } catch (error) {
      // The record is written, but nothing has been touched: it must not be undone.
      const said = this.#input.words.notInjected;
      if (plan.undo) journal.append("fault.undone", { fault: spec.id, verified: true, said });
      throw error;
    }
  }

  /** @throws Stop on failure; the fault still has to be undone */
  async inject(allMarked: () => void): Promise<void> {
    const { journal, clock, words } = this.#input;
    const { spec, plan, kind, strikes } = this;
    const fault = spec.id;
    this.beganMs = clock.now();
    this.isOpen = Boolean(plan.undo);
    try {
      await this.#withinDeadline((deadline) =>
        actFor({ fault, during: "inject" }, () => injectFault(kind, plan, this.#context(deadline, allMarked))),
      );
    } catch (error) {
      strikes.end("failed");
      if (error instanceof DeadlineExceeded) this.#cutShortMs = clock.now();
      journal.append("fault.failed", { fault, error: messageOf(error) });
      const why = messageOf(error);
      if (this.isResponse) throw new Stop("failed", { code: "response-failed", response: fault, why }, words);
      throw new Stop(
        "failed",
        { code: "not-injected", fault, why, ...(error instanceof StalePlan && { isStall: true }) },
        words,
      );
    }
    strikes.end("injected");
    if (!plan.undo) strikes.restored();
    this.inForce = { fromMs: clock.now(), toMs: Infinity };
    journal.append("fault.injected", {
      fault,
      ...strikes.recorded((ms) => journal.runTime(ms)),
      ...(this.#blockers.length > 0 && { blockers: this.#blockers }),
    });
    this.#watchEffect();
    this.#follow();
  }

  /** When it came into force; undefined while its injection or its effect is awaited. */
  startedMs(): number | undefined {
    if (this.kind.traits?.isChore) return this.beganMs;
    const effect = startsWithEffect(this.plan) ? this.effect : undefined;
    return effect?.isLooking() ? undefined : (effect?.seenMs() ?? this.inForce?.fromMs);
  }

  /** For a kill whose return no watch would show: records whether its targets are away, now that `other` has started. */
  async checkStillAway(other: string, stop: AbortSignal): Promise<void> {
    const { journal, world, clock, run } = this.#input;
    const { kind, spec } = this;
    const plan = { ...this.plan, targets: this.strikes.hit() };
    const check = async (signal: AbortSignal): Promise<boolean | undefined> => {
      const context = { world, clock, run, signal };
      if (plan.maySurvive && this.effect) return (await checkFault(kind, plan, context)).every(({ took }) => took);
      const missing = await kind.checkRecovery?.(...argumentsFor(kind, plan, context));
      if (missing?.some(({ says }) => says === undefined)) return false;
      return missing?.length === plan.targets.length ? true : undefined;
    };
    try {
      const isAway = await withDeadline(clock, finalCheckMs, `check of ${spec.id}`, check, stop);
      if (isAway !== undefined) journal.append("kill.checked", { fault: spec.id, other, isAway });
    } catch (error) {
      stop.throwIfAborted();
      noteFact(this.#input, { code: "not-watched", what: "fault", name: spec.id, why: messageOf(error) });
    }
  }

  hitMachines(): HitMachine[] {
    const { clock } = this.#input;
    const agoMs = clock.now() - (this.effect?.seenMs() ?? this.beganMs);
    return machinesAmong({ ...this.plan, targets: this.strikes.hit() }, clock.wall() - agoMs);
  }

  /** Whether it keeps a group from replacing a machine on which the other is still in force. */
  protects(other: Injection): boolean {
    const groups = other !== this && other.isOpen && this.isOpen ? protectedGroups(this.kind, this.record) : [];
    return other.strikes.hit().some(({ group }) => groups.some(({ name }) => name === group));
  }

  /** @param responses the drill's responses to this fault */
  async undo(
    responses: readonly Injection[],
    hitMachines: readonly HitMachine[],
  ): Promise<{ readonly verified: boolean; readonly said: string }> {
    const { journal, scenario, world, clock, run, stopping } = this.#input;
    const { spec, strikes } = this;
    this.isOpen = false;
    if (this.inForce) this.inForce.toMs = clock.now();
    const isSeen = this.effect?.isSeen();
    await this.effect?.undo();
    let isUnconfirmed = false;
    const onUnconfirmed = (why: string): void => {
      isUnconfirmed = true;
      noteFact(this.#input, { code: "not-watched", what: "fault", name: spec.id, why });
    };
    if (this.kind.earlyEnd === "watched" && !stopping.aborted) {
      const failure = await this.effect?.confirm(finalCheckMs, stopping);
      if (failure !== undefined) onUnconfirmed(failure);
    }
    const checked = this.kind.finalCheck && this.inForce ? await this.#finalCheck() : [];
    // A response that took effect after this point would have nothing to respond to.
    for (const response of responses) await response.effect?.stop();
    const undoneMs = clock.wall();
    strikes.undoing();
    const beganMs = clock.now();
    const undone = await undoFault({
      id: spec.id,
      undo: undoFromRecord(this.kind, this.record),
      world,
      clock,
      run,
      timeoutMs: scenario.recovery.undoTimeout,
      ...(this.inForce && { injection: { beganMs: this.beganMs, isSeen, onUnconfirmed } }),
      cutShortMs: this.#cutShortMs,
      isRecoveryChecked: true,
      surges: this.#input.surges,
      hitMachines,
      note: this.#note,
      markRestarted: (ids) => strikes.markRestarted(ids),
    });
    await this.#stopFollowing?.();
    // A late check may count what only followed the undo, but that is better than a false held.
    const found = checked ?? (await this.#finalCheck({ undoneMs }));
    if (isUnconfirmed || (!found && !stopping.aborted))
      noteFact(this.#input, { code: "not-confirmed", fault: spec.id });
    const lapses = found ?? [];
    journal.append("fault.undone", {
      fault: spec.id,
      ...undone,
      ...(undone.verified && this.plan.maySurvive && !this.isResponse && { leftToPlatform: true }),
      ...(lapses.length > 0 && { hadEnded: [...lapses, ...(undone.hadEnded ?? [])] }),
      ...(this.extendedMs > 0 && { extendedMs: Math.ceil(this.extendedMs) }),
      tookMs: Math.ceil(clock.now() - beganMs),
    });
    if (undone.verified) strikes.restored();
    return undone;
  }

  /** Undefined if the check failed. */
  async #finalCheck(late?: { readonly undoneMs: number }): Promise<readonly string[] | undefined> {
    const { world, clock, run, stopping } = this.#input;
    const { id: name } = this.spec;
    const check = (signal: AbortSignal) =>
      this.kind.finalCheck!(...argumentsFor(this.kind, this.plan, { world, clock, run, signal, ...late }));
    try {
      return await withDeadline(clock, late ? lateCheckMs : finalCheckMs, `check of ${name}`, check, stopping);
    } catch (error) {
      if (!stopping.aborted) noteFact(this.#input, { code: "not-watched", what: "fault", name, why: messageOf(error) });
      return undefined;
    }
  }

  #asRecorded(): RecordedFault {
    const { world, clock, run } = this.#input;
    const { kind, plan, strikes } = this;
    return {
      hit: () => strikes.hit(),
      isOver: () => strikes.isRestored,
      missing: async (signal) =>
        (await kind.checkRecovery?.(
          ...argumentsFor(kind, { ...plan, targets: strikes.hit() }, { world, clock, run, signal }),
        )) ?? [],
    };
  }

  readonly #note = (text: string): void => this.#input.journal.append("note", { text });

  #context(deadline: AbortSignal, allMarked: () => void): JournalingContext {
    const { journal, world, clock, run, stopping } = this.#input;
    return {
      world,
      clock,
      run,
      kind: this.spec.kind,
      signal: deadline,
      stopping,
      services: { surges: this.#input.surges },
      allMarked,
      amend: async (record) => {
        deadline.throwIfAborted();
        this.#checks.requireUnmarked(record);
        this.record = { ...record, ...this.#destination };
        journal.append("fault.amended", { fault: this.spec.id, undo: this.record });
        await journal.commit();
      },
      note: this.#note,
      reportMoment: (isReached, says) =>
        noteFact(this.#input, { code: "moment", fault: this.spec.id, isReached, says }),
      spareTargets: (ids, why) => this.strikes.spare(ids, why),
      blockedBy: (blocker) => void this.#blockers.push(blocker),
      strike: async (ids, call) => {
        this.#checks.requireFreshPlan();
        return this.strikes.strike(ids, call);
      },
    };
  }

  /** @throws DeadlineExceeded when the injection takes too long, which is sooner once the run is stopping */
  async #withinDeadline(inject: (deadline: AbortSignal) => Promise<void>): Promise<void> {
    const { clock, stopping } = this.#input;
    const what = `injection of ${this.spec.id}`;
    const late = new AbortController();
    let cancel = (): void => {};
    const onStop = (): void => {
      cancel = clock.schedule(clock.now() + stoppedDeadlineMs, () =>
        late.abort(new DeadlineExceeded(`${what}, which the end of the run has cut short`, stoppedDeadlineMs)),
      );
    };
    if (stopping.aborted) onStop();
    else stopping.addEventListener("abort", onStop, { once: true });
    try {
      await withDeadline(clock, injectDeadlineMs + (this.plan.waitsMs ?? 0), what, inject, late.signal);
    } finally {
      cancel();
      stopping.removeEventListener("abort", onStop);
    }
  }

  #watchEffect(): void {
    const { spec, plan, kind } = this;
    const targets = this.strikes.hit();
    const isAllSpared = plan.targets.length > 0 && targets.length === 0;
    if (!kind.isActive || (plan.unobservable !== undefined && plan.verifiedBy === undefined) || isAllSpared) return;
    const untilMs = spec.for === undefined ? undefined : this.#input.clock.now() + spec.for;
    this.effect = watchEffect({
      ...this.#input,
      id: spec.id,
      fault: kind,
      plan: { ...plan, targets },
      untilMs,
      onHealed: (id, says) => {
        this.strikes.markHealed(id);
        noteFact(this.#input, { code: "healed", fault: spec.id, id, says });
      },
      maxWaitMs: this.#input.scenario.recovery.timeout,
    });
  }

  #follow(): void {
    const { world, clock } = this.#input;
    const undone = new AbortController();
    const { signal } = undone;
    const following = this.kind.aws
      ?.follow?.(storedState(this.kind, this.record), {
        world,
        clock,
        signal,
        note: (text) => void (signal.aborted || this.#note(text)),
      })
      .catch((error: unknown) => {
        if (signal.aborted) return;
        noteFact(this.#input, { code: "not-watched", what: "fault", name: this.spec.id, why: messageOf(error) });
      });
    this.#stopFollowing = async () => {
      undone.abort(new Error("the fault is undone"));
      await following;
    };
  }
}
