import { actsOf, type FaultSpec, type Scenario } from "../../scenarios/schema.ts";
import {
  DeadlineExceeded,
  messageOf,
  Refused,
  type Clock,
  type Inventory,
  type Plan,
  type PlannedFault,
  type Target,
  type UndoRecord,
} from "../core/index.ts";
import { maxFaultDurationMs } from "../environment/index.ts";
import type { Journal, JournalWords } from "../journal/index.ts";
import { needsOf, Strikes, type Kinds } from "../kinds/index.ts";
import {
  describeSum,
  discover,
  longestFaultMs,
  namespacesHit,
  planFault,
  quorumSum,
  refusalsFor,
  responseRefusals,
  takenAtOnce,
  without,
  type GivenApproval,
} from "../planning/index.ts";
import { actFor, type UnverifiedLink, type World } from "../platform/index.ts";
import { markedIn, undoFault } from "../recovery/index.ts";
import { watchEffect, type EffectWatch } from "./effect-watch.ts";
import { followFault } from "./follow-fault.ts";
import { withInjectionDeadline } from "./injection-deadline.ts";
import { noteFact, Stop } from "./record.ts";
import { watchForStalls, type Stalls } from "./stalls.ts";

const lookEveryMs = 50;
const stalled =
  "firedrill itself stalled after it had looked at the platform, and what it was about to hit may have changed; run it again";
/**
 * A refusal may be a passing state (members that change leader at different moments): look again before believing it.
 */
const settle = { tries: 6, everyMs: 300 };

export interface InjectorInput {
  readonly scenario: Scenario;
  readonly plan: Plan;
  /** Nothing but what it says may be broken; without it, what the drill draws on the platform as it is then. */
  readonly approved?: Plan | undefined;
  /** The platform before the first fault. */
  readonly inventory: Inventory;
  readonly world: World;
  readonly allowProtected?: string | undefined;
  readonly unverified?: readonly UnverifiedLink[];
  /** The id of the whole plan, and a second person's approval of it. */
  readonly planHash?: string | undefined;
  readonly approval?: GivenApproval | undefined;
  readonly kinds: Kinds;
  readonly seed: number;
  readonly journal: Journal;
  readonly words: JournalWords;
  readonly clock: Clock;
  readonly run: { readonly id: string; readonly drill: string };
  /** No injection starts once this aborts. */
  readonly stopping: AbortSignal;
  /** Waits until every probe is good again, as at the end of a recovery. Throws when that takes too long. */
  whole(signal: AbortSignal): Promise<void>;
  /** Called when something could not be undone in time. */
  notUndone(): void;
}

/** What has to be undone. */
interface OpenFault {
  readonly spec: FaultSpec;
  record: UndoRecord;
  readonly beganMs: number;
  /** When its injection timed out, with a call in flight whose outcome will never be known. */
  cutShortMs?: number;
}

interface LeftBroken {
  readonly fault: string;
  readonly why: string;
}

const nothing = (): void => {};

interface LivePlan {
  readonly fault: PlannedFault;
  readonly inventory: Inventory;
  /** When the platform was last looked at for it. */
  readonly lookedMs: number;
}

/** Breaks what the drill says, when it says so, and remembers how to put it back. */
export class Injector {
  readonly #input: InjectorInput;
  readonly #hit: { readonly fault: PlannedFault; readonly strikes: Strikes }[] = [];
  readonly #open: OpenFault[] = [];
  /** By fault: whether it is seen to take effect. */
  readonly #effects = new Map<string, EffectWatch>();
  /** By externally run fault: stops following it. */
  readonly #following = new Map<string, () => Promise<void>>();
  /** By fault: from the end of its injection until its undo begins. */
  readonly #inForce = new Map<string, { readonly kind: string; readonly fromMs: number; toMs: number }>();
  readonly #leftBroken: LeftBroken[] = [];
  /** By fault: cancels its scheduled undo. */
  readonly #takeBack = new Map<string, () => void>();
  /**
   * Settles with the last queued injection. They run one at a time, so that the guard's totals can't change during one.
   */
  #turn: Promise<unknown> = Promise.resolve();
  /**
   * Ends once the injection under way has marked all that it changes: an undo before that could change what it takes
   * for the original.
   */
  #marking: Promise<unknown> = Promise.resolve();
  readonly #undoing = new Set<Promise<unknown>>();
  /** Undefined while nothing is injected. */
  #stalls: Stalls | undefined;

  constructor(input: InjectorInput) {
    this.#input = input;
  }

  /** As {@link ProbeContext.inForce}. */
  inForce(kind: string): readonly { readonly fromMs: number; readonly toMs: number }[] | undefined {
    if (!this.#input.scenario.faults.some((fault) => fault.kind === kind)) return undefined;
    return [...this.#inForce.values()].filter((one) => one.kind === kind);
  }

  /** All that was hit so far, in order; what responses touch is not. */
  hit(): Target[] {
    return this.#hit.flatMap(({ strikes }) => strikes.hit());
  }

  /** As {@link Fault.missing}, of all that was hit so far and is not held down any more. */
  async missing(signal: AbortSignal): Promise<readonly string[]> {
    const { kinds, world, clock, run } = this.#input;
    const over = this.#hit.filter(({ fault }) => !this.#open.some(({ spec }) => spec.id === fault.id));
    const all = await Promise.all(
      over.map(
        async ({ fault, strikes }) =>
          (await kinds.faults[fault.kind]!.missing?.(
            { ...fault, targets: strikes.hit() },
            { world, clock, run, signal },
          )) ?? [],
      ),
    );
    return all.flat();
  }

  /** Whether anything is broken, or being undone. */
  hasOpen(): boolean {
    return this.#open.length > 0 || this.#undoing.size > 0;
  }

  /** What could not be undone, with what a human must do. */
  leftBroken(): readonly LeftBroken[] {
    return [...this.#leftBroken];
  }

  /**
   * Injects every fault at its time and undoes those with `for` when it is over.
   *
   * @throws the reason of `stopping`, Refused by the guard, or what the platform answered
   */
  async injectAll(): Promise<void> {
    const { scenario, clock } = this.#input;
    const startMs = clock.now();
    this.#stalls = watchForStalls(clock);
    const started = new Map<string, Promise<void>>();
    const failed = new AbortController();
    const start = (spec: FaultSpec): Promise<void> => {
      const known = started.get(spec.id);
      if (known) return known;
      const before =
        spec.after === undefined ? undefined : start(scenario.faults.find((other) => other.id === spec.after)!);
      const signal = AbortSignal.any([this.#input.stopping, failed.signal]);
      const begun = (async () => {
        await before;
        const fromMs = before ? clock.now() : startMs;
        await clock.sleep(fromMs + (spec.at ?? 0) - clock.now(), signal);
        await (spec.rolling
          ? this.#injectOneByOne(spec, signal)
          : this.#inTurn((allMarked) => this.#inject(spec, signal, allMarked)));
      })();
      started.set(spec.id, begun);
      return begun;
    };
    const whole = actsOf(scenario).map(async (spec) => {
      await start(spec);
      if (spec.for === undefined) return;
      await clock.sleep(spec.for, AbortSignal.any([this.#input.stopping, failed.signal]));
      await this.#undo(spec.id);
    });
    try {
      await Promise.all(whole);
    } catch (error) {
      failed.abort(error);
      await Promise.allSettled(whole);
      throw error;
    } finally {
      this.#stalls.end();
    }
  }

  /** Whether any fault's effect is still unconfirmed. */
  isLooking(): boolean {
    return [...this.#effects.values()].some((effect) => effect.isLooking());
  }

  /** Waits until what was injected so far was seen to take effect, or won't be any more. Throws the signal's reason. */
  async effectsSeen(signal: AbortSignal): Promise<void> {
    while (this.isLooking()) await this.#input.clock.sleep(lookEveryMs, signal);
  }

  /** Looks for no more effects. */
  async stopLooking(): Promise<void> {
    await Promise.all([...this.#effects.values()].map((effect) => effect.stop()));
  }

  /**
   * Undoes all that is still open, last first; responses once the faults are undone, as they keep customers away from
   * what is broken. Never throws: see {@link leftBroken}.
   */
  async undoAll(): Promise<void> {
    await this.#turn;
    const [faults, responses] = [false, true].map((responds) =>
      this.#open.flatMap(({ spec }) => (this.#responds(spec) === responds ? [spec.id] : [])).reverse(),
    ) as [string[], string[]];
    await Promise.all([...this.#undoing, ...faults.map((id) => this.#undo(id))]);
    await Promise.all([...this.#undoing, ...responses.map((id) => this.#undo(id))]);
  }

  #responds({ kind }: Pick<FaultSpec, "kind">): boolean {
    return this.#input.kinds.faults[kind]?.responds === true;
  }

  /** One injection after the other, and none while something is being undone. */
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

  /**
   * At once, unless an injection is just about to change something. Undos don't wait for each other: what one can't
   * reach, another may have cut off.
   */
  async #undo(id: string): Promise<void> {
    const undone = this.#marking.then(() => this.#putBack(id));
    const under = undone.then(nothing, nothing);
    this.#undoing.add(under);
    try {
      await undone;
    } finally {
      this.#undoing.delete(under);
    }
  }

  async #inject(spec: FaultSpec, signal: AbortSignal, allMarked: () => void): Promise<void> {
    const { journal, world, clock, kinds, run } = this.#input;
    const kind = kinds.faults[spec.kind]!;
    const { fault, inventory, lookedMs } = await this.#planLive(spec, signal);
    signal.throwIfAborted();

    const responds = this.#responds(spec);
    const sum = responds ? null : quorumSum(takenAtOnce(fault), inventory);
    const { says, targets, undo, unobservable } = fault;
    const observed = unobservable ?? (kind.observe ? true : undefined);
    journal.append("fault.intent", {
      fault: spec.id,
      kind: spec.kind,
      says,
      sum: sum ? describeSum(sum) : "",
      targets,
      undo,
      ...(observed === undefined ? {} : { observed }),
      ...(responds && { respondsTo: spec.after! }),
    });
    try {
      await journal.commit();
      signal.throwIfAborted();
      // A disk may take its time.
      this.#requireAwake(spec.id, lookedMs);
    } catch (error) {
      // The record is written, but nothing has been touched: it must not be undone.
      if (undo)
        journal.append("fault.undone", {
          fault: spec.id,
          verified: true,
          said: "nothing to undo: it was not injected",
        });
      throw error;
    }
    const strikes = new Strikes(targets, () => clock.now());
    if (!responds) this.#hit.push({ fault, strikes });
    const open: OpenFault = { spec, record: undo ?? {}, beganMs: clock.now() };
    if (undo) this.#open.push(open);
    try {
      await withInjectionDeadline(
        { clock, what: `injection of ${spec.id}`, waitsMs: fault.waitsMs, stopping: this.#input.stopping },
        (deadline) =>
          actFor({ fault: spec.id, during: "inject" }, () =>
            kind.inject(fault, {
              world,
              clock,
              run,
              kind: spec.kind,
              signal: deadline,
              stopping: this.#input.stopping,
              allMarked,
              amend: async (record) => {
                deadline.throwIfAborted();
                this.#requireUnmarked(spec.id, record);
                open.record = record;
                journal.append("fault.amended", { fault: spec.id, undo: record });
                await journal.commit();
              },
              note: (text) => journal.append("note", { text }),
              output: (text) => noteFact(this.#input, { code: "output", text }),
              spare: (ids, why) => strikes.spare(ids, why),
              strike: async (ids, call) => {
                this.#requireAwake(spec.id, lookedMs);
                return strikes.strike(ids, call);
              },
            }),
          ),
      );
    } catch (error) {
      strikes.end("failed");
      if (error instanceof DeadlineExceeded) open.cutShortMs = clock.now();
      journal.append("fault.failed", { fault: spec.id, error: messageOf(error) });
      throw new Stop("failed", { code: "not-injected", fault: spec.id, why: messageOf(error) }, this.#input.words);
    }
    strikes.end("injected");
    if (!undo) strikes.restored();
    this.#inForce.set(spec.id, { kind: spec.kind, fromMs: clock.now(), toMs: Infinity });
    journal.append("fault.injected", { fault: spec.id, ...strikes.recorded((ms) => journal.runTime(ms)) });
    if (observed === true && (targets.length === 0 || strikes.hit().length > 0)) {
      const plan = { ...fault, targets: strikes.hit() };
      this.#effects.set(
        spec.id,
        watchEffect({
          id: spec.id,
          fault: kind,
          plan,
          untilMs: spec.for === undefined ? undefined : clock.now() + spec.for,
          world,
          clock,
          run,
          journal,
          words: this.#input.words,
        }),
      );
    }
    const lost = (why: string): void =>
      noteFact(this.#input, { code: "not-watched", what: "fault", name: spec.id, why });
    this.#following.set(
      spec.id,
      followFault({
        fault: kind,
        record: open.record,
        world,
        clock,
        note: (text) => journal.append("note", { text }),
        lost,
      }),
    );
    if (undo) this.#undoInTime(spec);
  }

  /** @throws Refused if what was seen then may be out of date */
  #requireAwake(id: string, lookedMs: number): void {
    if (this.#stalls?.since(lookedMs)) throw new Refused([`fault ${id}: ${stalled}`]);
  }

  /**
   * AWS reports ownership tags late, so the plan may have missed those of another fault in this run: neither could be
   * undone then.
   *
   * @throws Refused if that fault has tagged something that this one is about to tag
   */
  #requireUnmarked(id: string, record: UndoRecord): void {
    const marks = new Set(markedIn(record));
    const refusals = this.#open.flatMap(({ spec, record: other }) =>
      markedIn(other).flatMap((thing) =>
        spec.id !== id && marks.has(thing)
          ? [
              `fault ${spec.id} has changed ${thing} and is not undone yet; let ${id} begin after that, or select something else`,
            ]
          : [],
      ),
    );
    if (refusals.length > 0) throw new Refused(refusals);
  }

  /** Whatever the drill still waits for, what has no `for` of its own ends when its time is over. */
  #undoInTime(spec: FaultSpec): void {
    if (spec.for !== undefined) return;
    const { clock, scenario, world } = this.#input;
    const lastsMs = maxFaultDurationMs(spec, scenario, world.environment);
    const undo = (): void => {
      if (!this.#open.some((open) => open.spec.id === spec.id)) return;
      noteFact(this.#input, { code: "time-limit", fault: spec.id, lastedMs: lastsMs });
      this.#undo(spec.id).catch((error: unknown) =>
        noteFact(this.#input, { code: "undo-error", fault: spec.id, why: messageOf(error) }),
      );
    };
    this.#takeBack.set(spec.id, clock.schedule(clock.now() + lastsMs, undo));
  }

  /** A rolling fault: each target on its own, planned and guarded when its turn comes. */
  async #injectOneByOne(spec: FaultSpec, signal: AbortSignal): Promise<void> {
    const { fault } = await this.#inTurn(() => this.#planLive(spec, signal));
    const { rolling: _rolling, ...once } = spec;
    for (const [index, { id, name }] of fault.targets.entries()) {
      if (index > 0) await this.#input.whole(signal);
      await this.#inTurn((allMarked) =>
        this.#inject({ ...once, id: `${spec.id}/${name}`, select: { names: [id] } }, signal, allMarked),
      );
    }
  }

  /** Plans on the platform as it is now, and asks the guard about that. */
  async #planLive(spec: FaultSpec, signal: AbortSignal): Promise<LivePlan> {
    if (this.#responds(spec)) return this.#planResponse(spec);
    const {
      scenario,
      world,
      clock,
      kinds,
      seed,
      plan,
      planHash,
      approved,
      allowProtected,
      approval,
      unverified,
      inventory: before,
    } = this.#input;
    for (let attempt = 1; ; attempt += 1) {
      // All that the drill hits is in the sums, also what earlier faults have hit elsewhere.
      const needs = {
        ...needsOf({ faults: [spec] }, kinds),
        namespaces: namespacesHit(scenario, kinds, world.environment),
      };
      const lookedMs = clock.now();
      const { identity, inventory } = await discover(world, clock, needs, signal);
      const left = spec.overlaps ? inventory : without(inventory, this.hit());
      const fault = await planFault({
        spec,
        zones: plan.zones,
        world,
        kinds,
        inventory: left,
        seed,
        lastsMs: maxFaultDurationMs(spec, scenario, world.environment),
      });
      const refusals = refusalsFor({
        scenario,
        environment: world.environment,
        inventory,
        before,
        faults: [fault],
        // Spared targets count towards no limit.
        hit: this.#hit.map((one) => ({ ...one.fault, targets: one.strikes.hit() })),
        identity,
        approved,
        allowProtected,
        unverified,
        planHash,
        approval,
        ownPlace: world.ownPlace,
        span: { wallMs: clock.wall(), takesMs: longestFaultMs(spec, fault, scenario.recovery) },
      });
      if (refusals.length === 0) {
        if (!this.#stalls?.since(lookedMs)) return { fault, inventory, lookedMs };
        refusals.push(stalled);
      }
      if (attempt >= settle.tries) throw new Refused(refusals.map((reason) => `fault ${spec.id}: ${reason}`));
      await clock.sleep(settle.everyMs, signal);
    }
  }

  /** The platform is broken by now and may not answer, so only what the response acts on is read again. */
  async #planResponse(spec: FaultSpec): Promise<LivePlan> {
    const { scenario, world, clock, kinds, seed, plan, approved, inventory } = this.#input;
    const lookedMs = clock.now();
    const { environment } = world;
    const fault = await planFault({
      spec,
      zones: plan.zones,
      world,
      kinds,
      inventory,
      seed,
      lastsMs: maxFaultDurationMs(spec, scenario, environment),
    });
    const refusals = responseRefusals({ scenario, environment, responses: [fault], inventory, approved });
    if (refusals.length > 0) throw new Refused(refusals);
    return { fault, inventory, lookedMs };
  }

  async #putBack(id: string): Promise<void> {
    const index = this.#open.findIndex(({ spec }) => spec.id === id);
    if (index < 0) return;
    this.#takeBack.get(id)?.();
    const lasted = this.#inForce.get(id);
    if (lasted) lasted.toMs = this.#input.clock.now();
    const [{ spec, record, beganMs, cutShortMs }] = this.#open.splice(index, 1) as [OpenFault];
    const isSeen = this.#effects.get(id)?.isSeen();
    await this.#effects.get(id)?.undo();
    // A response that took effect after this point would have nothing to respond to.
    for (const response of this.#input.scenario.respond ?? [])
      if (response.after === id) await this.#effects.get(response.id)?.stop();
    const { journal, scenario, kinds, world, clock, run } = this.#input;
    const timeoutMs = scenario.recovery.undoTimeout;
    const note = (text: string): void => journal.append("note", { text });
    const strikes = this.#hit.find(({ fault }) => fault.id === id)?.strikes;
    const lives = (ids: readonly string[]): void => strikes?.lives(ids);
    strikes?.undoing();
    const undone = await undoFault({
      id,
      fault: kinds.faults[spec.kind]!,
      record,
      world,
      clock,
      run,
      timeoutMs,
      ...(lasted && { injection: { beganMs, isSeen } }),
      cutShortMs,
      note,
      lives,
    });
    await this.#following.get(id)?.();
    journal.append("fault.undone", { fault: id, ...undone });
    if (undone.verified) return void strikes?.restored();
    this.#leftBroken.push({ fault: id, why: undone.said });
    this.#input.notUndone();
  }
}
