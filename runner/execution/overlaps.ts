import type { FaultSpec } from "../../scenarios/schema.ts";
import { isKill, maxExtensionMs, overlapsOf, slotsOf, type Plan, type Slot, type UndoRecord } from "../core/index.ts";
import { maxFaultDurationMs } from "../environment/index.ts";
import { sharedClaim } from "../planning/index.ts";
import type { Injection, InjectionInput } from "./injection.ts";

const checkEveryMs = 50;

type Input = Pick<InjectionInput, "scenario" | "world" | "clock" | "kinds"> & { readonly plan: Plan };

/**
 * Injections take time and run one after another. This makes faults overlap as the drill says all the same, and keeps
 * apart those that it keeps apart. Every wait throws its signal's reason.
 */
export class Overlaps {
  readonly #input: Input;
  readonly #slots: readonly Slot[];
  readonly #injections: readonly Injection[];

  /** @param injections grows as faults are injected */
  constructor(input: Input, injections: readonly Injection[]) {
    this.#input = input;
    this.#slots = slotsOf(input.scenario, input.plan);
    this.#injections = injections;
  }

  /** How long a fault may stay beyond its `for`, within the environment's limit. */
  maxExtensionMs({ id, for: forMs = 0 }: FaultSpec): number {
    return Math.max(0, Math.min(maxExtensionMs(id, this.#slots), this.#limitMs() - forMs));
  }

  /** Once its `for` is over: waits until a fault has had its time with each of the others, or may stay no longer. */
  async extend(injection: Injection, signal: AbortSignal): Promise<void> {
    const { clock } = this.#input;
    const { spec } = injection;
    const { fromMs } = injection.inForce!;
    const dueMs = fromMs + spec.for!;
    const latestMs = Math.min(dueMs + this.maxExtensionMs(spec), injection.beganMs + this.#limitMs());
    const overlaps = this.#overlapsOf(spec);
    while (injection.isOpen) {
      const endsMs = overlaps.map(({ other, forMs }) => {
        const partner = this.#injectionOf(other);
        const togetherMs = Math.max(injection.startedMs() ?? fromMs, partner?.startedMs() ?? Infinity);
        return Math.min(togetherMs + forMs, isKill(other.fault) ? Infinity : (partner?.inForce?.toMs ?? Infinity));
      });
      const untilMs = Math.min(latestMs, Math.max(...endsMs));
      if (clock.now() >= untilMs) return;
      const nextMs = Math.min(untilMs, clock.now() + checkEveryMs);
      injection.extendedMs = nextMs - dueMs;
      await clock.sleep(Math.ceil(nextMs - clock.now()), signal);
    }
  }

  /** A fault that is to start after the end of others keeps that distance if they are extended, or have what it needs. */
  async waitForEarlier({ id }: FaultSpec, signal: AbortSignal): Promise<void> {
    const { clock, kinds } = this.#input;
    const slot = this.#slots.find(({ spec }) => spec.id === id);
    if (!slot) return;
    for (const other of this.#slots) {
      const gapMs = slot.startMs - other.endMs;
      if (gapMs < 0 || other.origin !== slot.origin) continue;
      if (this.maxExtensionMs(other.spec) === 0 && sharedClaim(slot.fault, other.fault, kinds) === undefined) continue;
      while (clock.now() < this.#endOf(other) + gapMs) await clock.sleep(checkEveryMs, signal);
    }
  }

  /** Once a fault has started, records whether the targets of earlier kills are still away. */
  async checkKills(spec: FaultSpec, signal: AbortSignal): Promise<void> {
    const own = this.#injections.findIndex((one) => one.spec.id === spec.id);
    for (const { other } of this.#overlapsOf(spec)) {
      const kill = this.#injectionOf(other);
      if (!kill || !isKill(kill.plan) || this.#injections.indexOf(kill) > own) continue;
      while ([kill, this.#injections[own]!].some((one) => one.startedMs() === undefined))
        await this.#input.clock.sleep(checkEveryMs, signal);
      await kill.checkStillAway(spec.id, signal);
    }
  }

  /** Infinite until its undo has begun. A live plan may turn out to have none. */
  #endOf(slot: Slot): number {
    const { inForce, plan } = this.#injectionOf(slot) ?? {};
    return (plan?.undo ? inForce?.toMs : inForce?.fromMs) ?? Infinity;
  }

  #limitMs(): number {
    return maxFaultDurationMs({ for: Infinity }, this.#input.scenario, this.#input.world.environment);
  }

  #overlapsOf({ id }: FaultSpec): ReturnType<typeof overlapsOf> {
    return this.#slots.flatMap((slot) => (slot.spec.id === id ? overlapsOf(slot, this.#slots) : []));
  }

  #injectionOf({ spec }: Slot): Injection | undefined {
    return this.#injections.find((one) => one.spec.id === spec.id);
  }
}

/**
 * Machines' timers and the expiry of ownership tags follow the `lastsMs` of a record and of its parts. It is raised only
 * after the guard, since approvals are hashes of the record as planned.
 */
export function extendedRecord(record: UndoRecord, byMs: number): UndoRecord {
  const entries = Object.entries(record).map(([key, value]): [string, unknown] => {
    if (key === "lastsMs") return [key, Number(value) + byMs];
    return [key, value && typeof value === "object" && "lastsMs" in value ? extendedRecord(value, byMs) : value];
  });
  return Object.fromEntries(entries);
}
