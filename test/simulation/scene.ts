import { createHash } from "node:crypto";
import { ExpectedError, messageOf } from "../../runner/core/errors.ts";
import type { Rng } from "../../runner/core/rng.ts";
import type { Outcome } from "../../runner/journal/entries.ts";
import { continued, type JournalSink } from "../../runner/journal/journal-file.ts";
import type { World } from "../../runner/platform/world.ts";
import type { LockRecord, LockStore } from "../../runner/recovery/lock/record.ts";
import { leftRunIn, NotBegun, type LeftRun } from "../../runner/recovery/recover.ts";
import { simulatedClock } from "../runner/simulated-clock.ts";
import { momentInWords, type DrawnLife, type Moment, type Weather } from "./life.ts";
import { oddities } from "./oddities.ts";
import { SimulatedPlatform } from "./platform.ts";
import type { DrawnPolicy } from "./policy.ts";
import { startProcess, type SimulatedProcess } from "./process.ts";
import { Switches } from "./switches.ts";
import { Wire } from "./wire/wire.ts";
import { worldFor } from "./world.ts";

/** A process id that is always alive, and one that never exists. */
const living = 1;
const dead = 99_999_999;

/** The environment's lock. All harness processes run on one machine, so each can tell whether another is alive. */
class SimulatedLock {
  #held: LockRecord | undefined;
  #holder: SimulatedProcess | undefined;

  storeFor(process: SimulatedProcess): LockStore {
    const shown = (): LockRecord | undefined => {
      if (!this.#held || this.#holder === process) return this.#held;
      const { startTime: _startTime, ...record } = this.#held;
      return { ...record, pid: this.#holder!.isDead() ? dead : living };
    };
    return {
      where: "the lock",
      lookEveryMs: 1_000,
      read: async () => shown(),
      hold: { read: async () => undefined, change: async () => undefined },
      change: async (decide) => {
        const before = shown();
        const next = decide(before);
        if (next === before) return before;
        this.#held = next;
        this.#holder = process;
        return next;
      },
    };
  }
}

/** How long an fsync takes. */
const syncMs = 4;

/** The journal's disk. Unsynced data may be lost with the machine, from any byte on. */
class SimulatedDisk {
  #chunks: Buffer[] = [];
  #sizeBytes = 0;
  #syncedBytes = 0;
  isFull = false;

  text(): string {
    return this.#whole().toString("utf8");
  }

  #whole(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  #keep(bytes: Buffer): void {
    this.#chunks = [bytes];
    this.#sizeBytes = bytes.length;
  }

  /** The machine dies; some unsynced data survives. */
  loseUnsynced(rng: Rng): void {
    const unsyncedBytes = this.#sizeBytes - this.#syncedBytes;
    this.#keep(this.#whole().subarray(0, this.#syncedBytes + Math.floor(rng.next() * (unsyncedBytes + 1))));
  }

  /** One process's handle on the journal; a second one appends after the first. */
  openFor(process: SimulatedProcess): JournalSink {
    const before = createHash("sha256");
    if (this.#sizeBytes > 0) {
      const bytes = this.#whole();
      const { keptBytes, text } = continued(bytes);
      this.#keep(Buffer.concat([bytes.subarray(0, keptBytes), Buffer.from(text)]));
      before.update(this.#whole());
    }
    return {
      before,
      write: async (text) => {
        if (process.isDead()) return;
        if (this.isFull) throw Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
        this.#sizeBytes += this.#chunks[this.#chunks.push(Buffer.from(text)) - 1]!.length;
      },
      sync: async () => {
        const sizeBytes = this.#sizeBytes;
        await process.clock.sleep(syncMs);
        this.#syncedBytes = Math.max(this.#syncedBytes, sizeBytes);
      },
      close: async () => {},
    };
  }
}

/** No drill or recovery may take longer. */
const longestMs = 4 * 60 * 60_000;
/** How stale a read may be when it is acted on. */
const looksWithinMs = { calm: 4_000, bad: 60_000 };
/** How long a read and the change after it may take. */
const underWayMs = { calm: 3_000, bad: 10_000 };
const timersAtOnce = 64;
export const folder = "/runs/run-1";

/** An unexpected error is given by its message. */
export type Ending =
  | { readonly how: "ended"; readonly outcome: Outcome }
  | { readonly how: "refused"; readonly why: string }
  | { readonly how: "killed" }
  | { readonly how: "crashed"; readonly why: string };

export interface Actor {
  readonly process: SimulatedProcess;
  readonly world: World;
  kill(why: string): void;
}

function isCalm({ slowShare, throttledShare, lostShare }: Weather): boolean {
  return slowShare + throttledShare + lostShare === 0;
}

/** One life's platform, disk and lock, and the story of what happens to them. */
export class Scene {
  readonly clock = simulatedClock(undefined, undefined, timersAtOnce);
  readonly startMs = this.clock.now();
  readonly story: string[] = [];
  readonly disk = new SimulatedDisk();
  /** What a probe records beside the journal. */
  readonly recorded = new SimulatedDisk();
  readonly lock = new SimulatedLock();
  readonly platform: SimulatedPlatform;
  readonly switches = new Switches(() => this.changes() > 0);
  readonly #hasSwitch: boolean;
  readonly #seed: number;
  readonly #policy: DrawnPolicy | undefined;
  readonly #wire: Wire | undefined;
  calls = 0;
  machineLostMs = -Infinity;
  /** When the wall clock was set, or a pod died by itself. */
  disturbedMs = -Infinity;
  readonly #lateMs: number;
  readonly #interrupted = new AbortController();
  /** Aborted once somebody wants the run to end. */
  readonly interrupted = this.#interrupted.signal;
  interruptedMs: number | undefined;
  readonly edited: { readonly edit: string; readonly machine: number; readonly atMs: number; isOvertaken?: true }[] =
    [];
  readonly endedEarly: { readonly kind: string; readonly atMs: number }[] = [];
  /** The call that cost etcd its majority, if any did. */
  majorityLostBy: string | undefined;
  /** Called when the run has ended, before anybody cleans up after it. */
  onRunEnded: () => void = () => {};

  constructor({ platform, seed, hasRealClients, policy, accidents }: DrawnLife) {
    this.#hasSwitch = accidents.some(({ what }) => what === "switched");
    this.#seed = seed;
    this.#policy = policy;
    this.#lateMs = platform.late?.ms ?? 0;
    this.platform = new SimulatedPlatform(platform, { clock: this.clock, seed, tell: (what) => this.tell(what) });
    for (const name of platform.oddities ?? []) oddities[name]!.make(this.platform, this.clock);
    this.#wire = hasRealClients ? new Wire(this.platform, seed) : undefined;
  }

  tell(what: string): void {
    this.story.push(`${((this.clock.now() - this.startMs) / 1_000).toFixed(3).padStart(9)} s  ${what}`);
  }

  interrupt(): void {
    if (this.interrupted.aborted) return;
    this.tell("somebody presses Ctrl-C");
    this.interruptedMs = this.clock.now();
    this.#interrupted.abort(new Error("interrupted"));
  }

  /** How stale a read may be when it is acted on. */
  looksWithinMs(weather: Weather): number {
    return looksWithinMs[isCalm(weather) ? "calm" : "bad"];
  }

  /** The last outside change or failure that the harness could know of by now. */
  changedMs(): number {
    return Math.max(this.machineLostMs, this.disturbedMs, ...this.edited.map(({ atMs }) => atMs + this.#lateMs));
  }

  changes(): number {
    return this.platform.aws.changes.length;
  }

  /** @param at called at each moment of its changes, which are counted from 0 */
  begin(
    who: string,
    weather: Weather,
    at: (change: number, moment: Moment, itself: Pick<Actor, "kill">) => void = () => {},
  ): Actor {
    const process = startProcess(this.clock);
    let begun = 0;
    let told = this.changes();
    let hadMajority = true;
    const kill = (why: string): void => {
      if (process.isDead()) return;
      this.tell(`${who} is killed ${why}`);
      process.kill();
    };
    const onChange = (change: number, action: string, moment: Moment): void => {
      if (moment === "before") hadMajority = this.platform.etcd.hasMajority();
      // A dry run changes nothing.
      if (moment === "meanwhile" && this.changes() > told) {
        told = this.changes();
        const last = this.platform.aws.changes.at(-1);
        // No API has compare-and-set, so a call in flight can't know about the edit.
        for (const one of this.edited)
          if (
            this.clock.now() - one.atMs < underWayMs[isCalm(weather) ? "calm" : "bad"] &&
            /deployments|Group/.test(last ?? "")
          )
            one.isOvertaken = true;
        this.tell(`${who}: ${last}`);
        // A read from before a machine died could not have known.
        if (
          hadMajority &&
          !this.platform.etcd.hasMajority() &&
          this.clock.now() - this.machineLostMs > this.looksWithinMs(weather)
        )
          this.majorityLostBy ??= last;
      }
      at(change, moment, { kill: () => kill(`${momentInWords[moment]} ${action}`) });
    };
    const world = worldFor({
      platform: this.platform,
      clock: this.clock,
      process,
      weather,
      seed: this.#seed,
      policy: this.#policy,
      beginChange: (action) => onChange.bind(undefined, begun++, action),
      counted: () => void (this.calls += 1),
      wire: this.#wire,
    });
    return { process, kill, world: this.#hasSwitch ? this.switches.follow(world) : world };
  }

  /** Waits for a process to end, however it does. */
  async endOf(process: SimulatedProcess, work: () => Promise<Ending>, withinMs = longestMs): Promise<Ending> {
    const late = Promise.withResolvers<Ending>();
    const takeBack = this.clock.schedule(this.clock.now() + withinMs, () =>
      late.resolve({ how: "crashed", why: `it has not ended after ${withinMs / 60_000} minutes` }),
    );
    const killed = process.died.then((): Ending => ({ how: "killed" }));
    const working = work().catch((error: unknown): Ending =>
      error instanceof ExpectedError
        ? { how: "refused", why: messageOf(error) }
        : { how: "crashed", why: String((error as Error).stack) },
    );
    const ending = await this.clock.until(Promise.race([working, killed, late.promise]));
    takeBack();
    process.kill();
    return ending;
  }

  /**
   * From its journal.
   * @throws NotBegun if it had not begun
   */
  leftRun(): LeftRun {
    return leftRunIn(this.disk.text(), folder);
  }

  openFaults(): readonly string[] {
    try {
      return this.leftRun().open.map(({ id }) => id);
    } catch (error) {
      if (error instanceof NotBegun) return [];
      throw error;
    }
  }
}
