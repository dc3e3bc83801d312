import { actsOf, isResponse, type FaultSpec } from "../../scenarios/schema.ts";
import {
  entryOf,
  isRepeat,
  messageOf,
  Refused,
  type FaultStep,
  type PlannedFault,
  type Target,
} from "../core/index.ts";
import { maxFaultDurationMs } from "../environment/index.ts";
import { claimsOf, lastingDamage } from "../planning/index.ts";
import { markedIn } from "../undoing/index.ts";
import type { StreamState } from "./ask-repeatedly.ts";
import { awaitedAlerts, holdFaults } from "./hold-faults.ts";
import { Injection } from "./injection.ts";
import { planLive, type LivePlan, type PlannedRun } from "./live-plan.ts";
import { extendedRecord, Overlaps } from "./overlaps.ts";
import { needsNewPreflight, preflightFault, preflightFaults } from "./preflight.ts";
import { noteFact } from "./record.ts";
import { StalePlan, watchForStalls, type Stalls } from "./stalls.ts";
import { stepsOfRepeats, stepsOfRolling, type Step } from "./steps.ts";
import { undoAtCondition } from "./until.ts";

const lookEveryMs = 50;
/** Another machine watches a lock for longer than this before it takes it, whatever its clock says. */
const maxRenewalAgeMs = 5_000;

export interface InjectorInput extends PlannedRun {
  /** Waits until every probe is good again; throws on timeout. */
  whole(signal: AbortSignal): Promise<void>;
  notUndone(): void;
  /** Proves before each fault that no other machine has taken the lock; otherwise it aborts `stopping`. */
  readonly renewLock?: ((signal: AbortSignal, hasInjected: boolean) => Promise<void>) | undefined;
  /** Tells the lock what a repeat is about to change, which its plan couldn't. */
  readonly announceRepeat?: ((fault: PlannedFault, signal: AbortSignal) => Promise<void>) | undefined;
}

interface LeftBroken {
  readonly fault: string;
  readonly why: string;
}

interface Renewal {
  readonly askedMs: number;
  readonly answeredMs: number;
}

const nothing = (): void => {};

/** Decides when each fault of a drill is planned, injected and undone. {@link Injection} carries out one of them. */
export class Injector {
  readonly #input: InjectorInput;
  readonly #injections: Injection[] = [];
  readonly #overlaps: Overlaps;
  readonly #leftBroken: LeftBroken[] = [];
  readonly #cancelLimit = new Map<Injection, () => void>();
  /** Settles with the last queued injection. They run one at a time, so the guard's totals can't change during one. */
  #turn: Promise<unknown> = Promise.resolve();
  /**
   * Resolves once the current injection has marked all that it changes: an earlier undo could alter what it records as
   * the original state.
   */
  #marking: Promise<unknown> = Promise.resolve();
  readonly #undoing = new Set<Promise<unknown>>();
  /** Their time is over, but they protect the machines of a fault that is still in force. */
  readonly #overdue = new Set<Injection>();
  readonly #repeating: readonly FaultSpec[];
  /** The repeats from which the platform has recovered. */
  readonly #recovered = new Set<Injection>();
  readonly #toInject: Set<FaultSpec>;
  #stalls: Stalls | undefined;
  /** Shared by faults that are due together, which keeps their order. */
  #renewal: Promise<Renewal> | undefined;

  constructor(input: InjectorInput) {
    this.#input = input;
    this.#toInject = new Set(input.scenario.faults);
    this.#repeating = input.scenario.faults.filter((spec) => entryOf(spec, input.plan.faults)?.repeat);
    this.#overlaps = new Overlaps(input, this.#injections);
  }

  preflight(): Promise<void> {
    return preflightFaults(this.#input);
  }

  /**
   * Injects every fault at its time, and undoes those with `for` when it is over.
   *
   * @throws the reason of `stopping`, Refused by the guard, or what the platform answered
   */
  async injectAll(): Promise<void> {
    const { scenario, clock, stopping } = this.#input;
    const startMs = clock.now();
    this.#stalls = watchForStalls(clock);
    const failed = new AbortController();
    const signal = AbortSignal.any([stopping, failed.signal]);
    const injected = new Map<string, Promise<void>>();
    const injectOnce = (spec: FaultSpec): Promise<void> => {
      if (!injected.has(spec.id)) injected.set(spec.id, injectWhenDue(spec));
      return injected.get(spec.id)!;
    };
    const injectWhenDue = async (spec: FaultSpec): Promise<void> => {
      const before = scenario.faults.find(({ id }) => id === spec.after);
      await (before && injectOnce(before));
      const dueMs = (before ? clock.now() : startMs) + (spec.at ?? 0);
      await clock.sleep(dueMs - clock.now(), signal);
      await this.#overlaps.waitForEarlier(spec, signal);
      await (spec.rolling ? this.#injectOneByOne(spec, signal) : this.#inject(spec, signal));
      this.#toInject.delete(spec);
    };
    const once = actsOf(scenario).filter((spec) => !this.#repeating.includes(spec));
    const all = once.map(async (spec) => {
      await injectOnce(spec);
      const injection = this.#injections.find((one) => one.spec.id === spec.id);
      await this.#undoWhenDue(spec, injection, signal);
    });
    for (const spec of once.filter((one) => !isResponse(one, scenario)))
      all.push(injectOnce(spec).then(() => this.#overlaps.checkKills(spec, signal)));
    all.push(this.#injectRepeats(signal));
    try {
      await Promise.all(all);
    } catch (error) {
      failed.abort(error);
      await Promise.allSettled(all);
      throw error;
    } finally {
      this.#stalls.end();
    }
  }

  /** Keeps the faults without `for` in force for as long as their SLOs need. Throws the reason of `stopping`. */
  hold(streams: readonly StreamState[]): Promise<void> {
    return holdFaults(this.#input, this.#injections, streams, this.#input.stopping);
  }

  /**
   * Undoes all that is still open, last first. Responses come after the faults, as they keep customers away from what
   * is broken. Never throws: see {@link leftBroken}.
   */
  async undoAll(): Promise<void> {
    await this.#turn;
    const open = this.#injections.filter(({ isOpen }) => isOpen).reverse();
    const faults = open.filter((one) => !one.isResponse);
    const responses = open.filter((one) => one.isResponse);
    await Promise.all([...this.#undoing, ...faults.map((one) => this.#undo(one))]);
    await Promise.all([...this.#undoing, ...responses.map((one) => this.#undo(one))]);
  }

  awaitsAlert(streams: readonly StreamState[]): boolean {
    return awaitedAlerts(this.#input, this.#injections, streams).length > 0;
  }

  /** Whether a fault is in force, or still to come. */
  isUnfinished(): boolean {
    return this.#toInject.size > 0 || this.#faults().some(({ isOpen, plan }) => isOpen && !plan.undoOnlyCleansUp);
  }

  hasOpen(): boolean {
    return this.#injections.some(({ isOpen }) => isOpen) || this.#undoing.size > 0;
  }

  leftBroken(): readonly LeftBroken[] {
    return [...this.#leftBroken];
  }

  /** All that faults have hit so far, in order; responses hit nothing. */
  hit(): Target[] {
    return this.#faults().flatMap(({ strikes }) => strikes.hit());
  }

  /** The faults and responses whose injection has begun. */
  begun(): readonly Injection[] {
    return this.#injections;
  }

  /** Whether anything is known to have been broken, unlike by an injection that failed at its first call. */
  hasBroken(): boolean {
    return this.#faults().some(({ inForce, strikes }) => inForce ?? strikes.hit().some(({ isUnsure }) => !isUnsure));
  }

  inForce(kind: string): readonly { readonly fromMs: number; readonly toMs: number }[] | undefined {
    if (!this.#input.scenario.faults.some((fault) => fault.kind === kind)) return undefined;
    return this.#injections.flatMap(({ spec, inForce }) => (spec.kind === kind && inForce ? [inForce] : []));
  }

  isLooking(): boolean {
    return this.#injections.some(({ effect }) => effect?.isLooking());
  }

  /** Waits until every effect so far was seen, or given up on. Throws the signal's reason. */
  async effectsSeen(signal: AbortSignal): Promise<void> {
    while (this.isLooking()) await this.#input.clock.sleep(lookEveryMs, signal);
  }

  async stopLooking(): Promise<void> {
    await Promise.all(this.#injections.flatMap(({ effect }) => effect?.stop() ?? []));
  }

  /** Waits for the end that the drill gives a fault, and undoes it. A fault without an end of its own stays open. */
  async #undoWhenDue(spec: FaultSpec, injection: Injection | undefined, signal: AbortSignal): Promise<void> {
    const { clock } = this.#input;
    if (injection?.isOpen && spec.minDuration !== undefined) await clock.sleep(spec.minDuration, signal);
    if (injection?.inForce && injection.plan.moment?.key === "until")
      return undoAtCondition(injection, () => this.#undo(injection), this.#input, signal);
    if (spec.for === undefined) return;
    await clock.sleep(spec.for, signal);
    if (injection) await this.#overlaps.extend(injection, signal);
    if (!injection || !this.#isProtecting(injection)) return this.#undo(injection);
    noteFact(this.#input, { code: "protecting", fault: spec.id });
    this.#overdue.add(injection);
  }

  #isProtecting(injection: Injection): boolean {
    return this.#faults().some((other) => injection.protects(other) && !this.#overdue.has(other));
  }

  /** What the faults so far have hit, without the targets that have survived a repeat and recovered. */
  #damage(): PlannedFault[] {
    return this.#faults().map((injection) => {
      const hit = { ...injection.plan, targets: injection.strikes.hit() };
      return this.#recovered.has(injection) ? lastingDamage(hit) : hit;
    });
  }

  #faults(): Injection[] {
    return this.#injections.filter((one) => !one.isResponse);
  }

  /** Not in a fault's turn, where a store that hangs would delay the undo of another. */
  #renewLock(spec: FaultSpec, signal: AbortSignal): Promise<Renewal> | undefined {
    const { renewLock, scenario, clock } = this.#input;
    if (!renewLock || isResponse(spec, scenario)) return undefined;
    const askedMs = clock.now();
    return (this.#renewal ??= renewLock(signal, this.#injections.length > 0)
      .then(() => ({ askedMs, answeredMs: clock.now() }))
      .finally(() => (this.#renewal = undefined)));
  }

  async #inject(spec: FaultSpec, signal: AbortSignal, step?: FaultStep): Promise<void> {
    const renewing = this.#renewLock(spec, signal);
    const renewal = renewing && (await renewing);
    const isInjected = await this.#inTurn(async (allMarked) => {
      // Planning a runbook asks the broken platform, which may hang until the fault is undone.
      if (this.#input.kinds.faults[spec.kind]?.mayRespond && isResponse(spec, this.#input.scenario)) allMarked();
      const { fault, inventory, lookedMs } = await this.#planLive(spec, signal, step);
      if (needsNewPreflight(fault, this.#input.plan)) {
        // Trying its undo could otherwise undo another fault.
        this.#requireUnmarked(spec.id, claimsOf(fault, this.#input.kinds));
        await preflightFault(fault, this.#input, signal);
      }
      if (isRepeat(fault, this.#input.plan)) await this.#input.announceRepeat?.(fault, signal);
      signal.throwIfAborted();
      if (renewal && (this.#stalls?.since(renewal.askedMs) || lookedMs - renewal.answeredMs > maxRenewalAgeMs))
        return false;
      const undo = fault.undo && extendedRecord(fault.undo, this.#overlaps.maxExtensionMs(spec));
      const injection = new Injection(spec, { ...fault, undo }, this.#input, {
        requireFreshPlan: () => {
          if (this.#stalls?.since(lookedMs)) throw new StalePlan(spec.id);
        },
        requireUnmarked: (record) => this.#requireUnmarked(spec.id, markedIn(record)),
      });
      await injection.recordIntent(inventory, signal);
      this.#injections.push(injection);
      await injection.inject(allMarked);
      if (injection.isOpen && spec.for === undefined) this.#undoAtTimeLimit(injection);
      return true;
    });
    if (!isInjected) await this.#inject(spec, signal, step);
  }

  async #injectOneByOne(spec: FaultSpec, signal: AbortSignal): Promise<void> {
    const { fault } = await this.#inTurn(() => this.#planLive(spec, signal));
    const steps = stepsOfRolling(spec, fault, () => this.#input.whole(signal));
    await this.#injectSteps(steps, signal);
  }

  async #injectRepeats(signal: AbortSignal): Promise<void> {
    const specs = this.#repeating;
    const recover = async (): Promise<void> => {
      await this.#input.whole(signal);
      for (const one of this.#injections) if (isRepeat(one.plan, this.#input.plan)) this.#recovered.add(one);
    };
    await this.#injectSteps(stepsOfRepeats(specs, this.#input, recover, signal), signal);
    for (const spec of specs) this.#toInject.delete(spec);
  }

  /** Each step is over, and undone if it has an undo, before the next one is asked for. */
  async #injectSteps(steps: AsyncIterable<Step>, signal: AbortSignal): Promise<void> {
    for await (const { spec, step } of steps) {
      await this.#inject(spec, signal, step);
      const injection = this.#injections.find((one) => one.plan.step === step)!;
      if (isRepeat(injection.plan, this.#input.plan)) await this.#undoWhenDue(spec, injection, signal);
      while (injection.isOpen && this.#overdue.has(injection)) await this.#input.clock.sleep(lookEveryMs, signal);
      if (!injection.plan.undo) continue;
      // An undo that only cleans up is not due at any time, but the target isn't checked before it.
      await this.effectsSeen(signal);
      await this.#undo(injection);
    }
  }

  /** Injections run one at a time, and never during an undo. */
  async #inTurn<T>(work: (allMarked: () => void) => Promise<T>): Promise<T> {
    const mine = this.#turn.then(async () => {
      while (this.#undoing.size > 0) await Promise.all(this.#undoing);
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#marking = promise;
      return work(resolve).finally(resolve);
    });
    // The caller gets the error; the next turn must still run.
    this.#turn = mine.then(nothing, nothing);
    return mine;
  }

  #planLive(spec: FaultSpec, signal: AbortSignal, step?: FaultStep): Promise<LivePlan> {
    const hit = (): PlannedFault[] => this.#damage();
    const extensionMs = this.#overlaps.maxExtensionMs(spec);
    return planLive(spec, { ...this.#input, step, hit, extensionMs, stalls: this.#stalls, signal });
  }

  /**
   * AWS reports ownership tags late, so the plan may have missed those of another fault in this run. Neither fault
   * could be undone then.
   *
   * @throws Refused if that fault has tagged something that this one is about to tag
   */
  #requireUnmarked(id: string, things: readonly string[]): void {
    const marks = new Set(things);
    const others = this.#injections.filter(({ isOpen, spec }) => isOpen && spec.id !== id);
    const refusals = others.flatMap((other) =>
      markedIn(other.record)
        .filter((thing) => marks.has(thing))
        .map(
          (thing) =>
            // Not about a run: a refusal.
            `fault ${other.spec.id} has changed ${thing} and is not undone yet; let ${id} begin after that, or select something else`,
        ),
    );
    if (refusals.length > 0) throw new Refused(refusals);
  }

  /** A fault without `for` ends at its time limit, whatever the drill is still waiting for. */
  #undoAtTimeLimit(injection: Injection): void {
    const { clock, scenario, world } = this.#input;
    const fault = injection.spec.id;
    const lastedMs = maxFaultDurationMs(injection.spec, scenario, world.environment);
    const cancel = clock.schedule(clock.now() + lastedMs, () => {
      if (!injection.isOpen) return;
      noteFact(this.#input, { code: "time-limit", fault, lastedMs });
      this.#undo(injection).catch((error: unknown) =>
        noteFact(this.#input, { code: "undo-error", fault, why: messageOf(error) }),
      );
    });
    this.#cancelLimit.set(injection, cancel);
  }

  /**
   * Undos don't wait for each other: another fault may have cut off what one of them needs to reach. They only wait for
   * an injection that is about to change something.
   */
  async #undo(injection: Injection | undefined): Promise<void> {
    const undone = this.#marking.then(() => injection && this.#undoNow(injection));
    const settled = undone.then(nothing, nothing);
    this.#undoing.add(settled);
    try {
      await undone;
    } finally {
      this.#undoing.delete(settled);
    }
  }

  async #undoNow(injection: Injection): Promise<void> {
    if (!injection.isOpen) return;
    const fault = injection.spec.id;
    this.#cancelLimit.get(injection)?.();
    const responses = this.#injections.filter((one) => one.isResponse && one.spec.after === fault);
    const hitMachines = this.#faults().flatMap((one) => one.hitMachines());
    const { verified, said } = await injection.undo(responses, hitMachines);
    if (!verified) {
      this.#leftBroken.push({ fault, why: said });
      return this.#input.notUndone();
    }
    for (const one of this.#overdue) if (!this.#isProtecting(one)) await this.#undoNow(one);
  }
}
