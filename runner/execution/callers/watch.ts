import { DeadlineExceeded, messageOf, withDeadline } from "../../core/index.ts";
import type { Journal } from "../../journal/index.ts";
import { callersIn, isDown, stillFailing, type CallerRound } from "../../judging/index.ts";
import { patiently } from "../../planning/index.ts";
import { Proxies } from "./proxies.ts";
import { scopeOf, type Scope, type ScopeInput } from "./scope.ts";

interface WatchInput extends ScopeInput {
  readonly journal: Pick<Journal, "append" | "runTime">;
}

const roundTimeoutMs = 20_000;
/** How long the baseline waits for callers that are failing, as they may be after an earlier drill. */
const settleWithinMs = 30_000;
/** Enough to tell whether a caller is still failing. */
const keptRounds = 10;

/**
 * Records what a mesh's proxies count for the real callers of what a run hits or probes. firedrill's own requests have
 * another identity, another path and a fresh proxy, so they may succeed while those fail.
 */
export class CallerWatch {
  readonly #input: WatchInput;
  readonly #ending = new AbortController();
  readonly #baseline: CallerRound[] = [];
  #recent: CallerRound[] = [];
  #scope: Scope | undefined;
  #proxies: Proxies | undefined;
  #following: Promise<void> | undefined;
  #faultMs: number | undefined;
  /** When the latest round began, if no caller was failing in it. */
  #goodMs = -Infinity;
  /** Why the pods couldn't be listed the last time. */
  #failure: string | undefined;

  constructor(input: WatchInput) {
    this.#input = input;
  }

  /** Call it before the probes start: the first round may load a library, which would stall them. */
  async start(stop: AbortSignal): Promise<void> {
    const { world, clock, journal } = this.#input;
    try {
      const scope = (this.#scope = await patiently(world, clock, () => scopeOf(this.#input), { stop }));
      if (!scope) return;
      journal.append("callers.started", { hit: scope.hit, nodes: scope.nodes });
      const proxies = new Proxies(await world.kubernetes(), scope, clock);
      await patiently(world, clock, () => proxies.open(stop), { stop });
      this.#proxies = proxies;
      await this.#read("all", stop);
      this.#following = this.#follow(proxies).catch((error: unknown) => {
        if (!this.#ending.signal.aborted) this.#failure = messageOf(error);
      });
    } catch (error) {
      stop.throwIfAborted();
      this.#failure = messageOf(error);
    }
  }

  /** Waits for a second reading, and for a while for callers that are failing. */
  async awaitBaseline(stop: AbortSignal): Promise<void> {
    const { clock } = this.#input;
    while (
      this.#proxies?.callers &&
      (this.#baseline.length < 2 || this.#goodMs === -Infinity) &&
      clock.now() - this.#baseline[0]!.t < settleWithinMs
    )
      await clock.sleep(100, stop);
  }

  /** The first fault follows. */
  begin(): void {
    this.#faultMs = this.#input.clock.now();
    this.#proxies?.endBaseline();
  }

  /** Whether the callers were read after this time, and none was failing any more. */
  areGoodSince(sinceMs: number): boolean {
    return !this.#proxies?.callers || this.#ending.signal.aborted || this.#goodMs >= sinceMs;
  }

  async stop(): Promise<void> {
    this.#ending.abort(new Error("ended"));
    await this.#following;
  }

  /** Takes the last reading, unless the run is interrupted, and records what couldn't be read. */
  async end(interrupt: AbortSignal): Promise<void> {
    await this.stop();
    if (!this.#scope && this.#failure === undefined) return;
    if (this.#proxies && this.#faultMs !== undefined && !interrupt.aborted) {
      await this.#list(interrupt);
      await this.#read("all", interrupt);
    }
    const { proxies = 0, unread = [] } = this.#proxies?.summary() ?? {};
    const failed = { reason: "failed" as const, names: this.#scope?.namespaces ?? [], detail: this.#failure };
    this.#input.journal.append("callers.ended", { proxies, unread: failed.detail ? [...unread, failed] : unread });
  }

  async #follow(proxies: Proxies): Promise<never> {
    const { signal } = this.#ending;
    for (;;) {
      await this.#input.clock.sleep(proxies.pauseMs, signal);
      const { isListDue } = proxies;
      if (isListDue) await this.#list(signal);
      await this.#read(isListDue ? "all" : "callers", signal);
    }
  }

  async #list(stop: AbortSignal): Promise<void> {
    const list = (signal: AbortSignal) => this.#proxies!.list(signal);
    this.#failure = await withDeadline(this.#input.clock, roundTimeoutMs, "listing pods", list, stop).then(
      () => undefined,
      messageOf,
    );
  }

  async #read(which: "all" | "callers", stop: AbortSignal): Promise<void> {
    const { clock, journal } = this.#input;
    const fromMs = clock.now();
    // Unlike `withDeadline`, this keeps what was read in time.
    const late = new AbortController();
    const cancel = clock.schedule(fromMs + roundTimeoutMs, () =>
      late.abort(new DeadlineExceeded("its proxy", roundTimeoutMs)),
    );
    const calls = await this.#proxies!.read(which, AbortSignal.any([stop, late.signal])).finally(cancel);
    const recorded = calls.map((one) => ({
      ...one,
      ...(one.from !== undefined && { from: journal.runTime(one.from) }),
      to: journal.runTime(one.to),
    }));
    if (calls.length > 0 || this.#proxies!.callers > 0) journal.append("callers", { calls: recorded });
    const round = { t: clock.now(), calls };
    if (this.#faultMs === undefined) this.#baseline.push(round);
    else this.#recent = [...this.#recent, round].slice(-keptRounds);
    this.#goodMs = this.#isAnyFailing(round.t) ? -Infinity : fromMs;
  }

  #isAnyFailing(nowMs: number): boolean {
    const faultMs = this.#faultMs;
    const { hit, probed } = this.#scope!;
    return callersIn([...this.#baseline, ...this.#recent], faultMs ?? nowMs).some((caller) =>
      faultMs === undefined
        ? isDown(caller.baseline) && [...hit, ...probed].includes(caller.service)
        : stillFailing(caller, nowMs - faultMs),
    );
  }
}
