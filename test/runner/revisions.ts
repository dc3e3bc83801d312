import type { Compare, Kv, Row, Step, StepAnswer, WatchEvent } from "../../runner/platform/etcd/data.ts";
import { EtcdFailure } from "../../runner/platform/etcd/failure.ts";
import type { EtcdStore, ReadOptions } from "../../runner/platform/etcd/store.ts";
import type { WatchListener, WatchStream } from "../../runner/platform/etcd/watch.ts";
import type { SimulatedClock } from "./simulated-clock.ts";

/** A key's value from a revision on; no value means that it was deleted. */
interface Held {
  readonly mod: number;
  readonly value?: string;
  readonly create?: number;
  readonly version?: number;
  readonly lease?: string | undefined;
}

type Asking = <T>(timeoutMs: number, answer: () => T) => Promise<T>;

/** How one member answers, and what it gets wrong. */
export interface Way {
  /** Requests that it answers alone. */
  readonly alone: Asking;
  /** Requests that need a majority, and those that also need space. */
  readonly agreed: Asking;
  readonly written: Asking;
  /** Reads are this many revisions stale. */
  behind(): number;
  /** Whether a watch gets a revision, misses it, or loses its connection. */
  tells(revision: number): "told" | "left out" | "lost";
}

interface Watch {
  readonly prefix: string;
  readonly way: Way;
  readonly listener: WatchListener;
  /** Its number on its stream. */
  readonly watcher: number;
  readonly from: number;
}

/** A lease outlives its TTL by a moment. */
const leaseEndsLateMs = 200;

/** An in-memory etcd store with its full history: linearizable, with revisions, leases and watches. */
export class Revisions {
  readonly #clock: SimulatedClock;
  readonly #mayEndLeases: () => boolean;
  readonly #held = new Map<string, Held[]>();
  /** By revision. */
  readonly #events: WatchEvent[][] = [[], []];
  readonly #leases = new Set<string>();
  readonly #watches = new Set<Watch>();
  /** All before it is gone. */
  compactedAt = 0;

  /** @param mayEndLeases whether there is a leader to expire leases */
  constructor(clock: SimulatedClock, mayEndLeases: () => boolean = () => true) {
    this.#clock = clock;
    this.#mayEndLeases = mayEndLeases;
  }

  get revision(): number {
    return this.#events.length - 1;
  }

  /** The current keys with this prefix. */
  keys(prefix: string): string[] {
    return [...this.#held].flatMap(([key, held]) =>
      key.startsWith(prefix) && held.at(-1)?.value !== undefined ? [key] : [],
    );
  }

  put(key: string, value: string): void {
    this.#change("", [["put", key, value]]);
  }

  deleteBelow(prefix: string): void {
    this.#change(
      "",
      this.keys(prefix).map((key): Step => ["delete", key]),
    );
  }

  /** Rolls back, as if restored from an older backup. */
  forget(revisions: number): void {
    this.#events.length -= revisions;
    for (const held of this.#held.values()) while (held.length > 0 && held.at(-1)!.mod > this.revision) held.pop();
  }

  /** @returns the current revision */
  compact(revision: number): number {
    if (revision <= this.compactedAt)
      throw new EtcdFailure("answered", "etcdserver: mvcc: required revision has been compacted");
    this.compactedAt = revision;
    return this.revision;
  }

  /** Ends all watches, as when a member is killed. */
  cutWatches(): void {
    for (const watch of [...this.#watches]) this.#lose(watch);
  }

  /** Drops all watches without telling them, as when a machine dies. */
  hangWatches(): void {
    this.#watches.clear();
  }

  /** A member's view of the keys with this prefix. */
  below(prefix: string, way: Way): EtcdStore {
    const read = <T>(
      options: ReadOptions,
      timeoutMs: number,
      answer: (revision: number) => T,
    ): Promise<T & { readonly r: number }> =>
      (options.serializable ? way.alone : way.agreed)(timeoutMs, () => {
        const r = Math.max(1, this.revision - way.behind());
        const { at = r } = options;
        if (options.at !== undefined) this.#require(at, r);
        return { r, ...answer(at) };
      });
    return {
      put: (k, v, lease, timeoutMs) =>
        way.written(timeoutMs, () => {
          if (lease !== undefined && !this.#leases.has(lease))
            throw new EtcdFailure("answered", "etcdserver: requested lease not found");
          this.#change(prefix, [lease === undefined ? ["put", k, v] : ["put", k, v, lease]]);
          return { r: this.revision };
        }),
      get: (k, options, timeoutMs) =>
        read(options, timeoutMs, (revision) => ({ kv: kvOf(this.#at(prefix + k, revision)) })),
      range: (k, end, options, timeoutMs) =>
        read(options, timeoutMs, (revision) => ({ rows: this.#rows(prefix, k, end, revision) })),
      delete: (k, timeoutMs) =>
        way.agreed(timeoutMs, () => {
          const [deleted] = this.#change(prefix, [["delete", k]]);
          return { r: this.revision, deleted: deleted as number };
        }),
      txn: (compare, success, failure, timeoutMs) =>
        way.written(timeoutMs, () => {
          const succeeded = compare.every((one) => this.#holds(prefix, one));
          const taken = succeeded ? success : failure;
          for (const step of taken) if (step[0] === "range" && step[3]) this.#require(step[3], this.revision);
          const responses = this.#change(prefix, taken);
          return { r: this.revision, succeeded, responses };
        }),
      grant: (lease, ttl, timeoutMs) =>
        way.written(timeoutMs, () => {
          this.#leases.add(lease);
          this.#endLater(lease, ttl * 1_000 + leaseEndsLateMs);
          return { r: this.revision, ttl };
        }),
      revoke: (lease, timeoutMs) =>
        way.agreed(timeoutMs, () => {
          if (!this.#leases.has(lease)) throw new EtcdFailure("answered", "etcdserver: requested lease not found");
          this.#endLease(lease);
          return { r: this.revision };
        }),
      watch: ({ from }, listener, timeoutMs) => this.#watch({ prefix, way, listener }, from, timeoutMs),
    };
  }

  #require(revision: number, newest: number): void {
    if (revision < this.compactedAt)
      throw new EtcdFailure("answered", "etcdserver: mvcc: required revision has been compacted");
    if (revision > newest)
      throw new EtcdFailure("answered", "etcdserver: mvcc: required revision is a future revision");
  }

  async #watch(
    stream: Omit<Watch, "watcher" | "from">,
    starts: readonly number[],
    timeoutMs: number,
  ): Promise<WatchStream> {
    const { way, listener } = stream;
    const own: Watch[] = [];
    const close = (): void => {
      for (const watch of own) this.#watches.delete(watch);
    };
    try {
      await way.alone(timeoutMs, () => {
        for (const [watcher, from] of starts.entries()) {
          const watch = { ...stream, watcher, from: from || this.revision + 1 };
          if (this.#start(watch)) own.push(watch);
        }
        if (own.length === 0) listener.ended("compacted");
      });
    } catch (error) {
      close();
      throw error;
    }
    return {
      requestProgress: () => {
        if (own.every((watch) => this.#watches.has(watch)) && way.tells(this.revision) === "told")
          listener.told({ watcher: undefined, r: this.revision, events: [], opened: false });
      },
      pause() {},
      resume() {},
      isConnected: (withinMs) =>
        way.alone(withinMs, () => own.some((watch) => this.#watches.has(watch))).catch(() => false),
      close,
    };
  }

  /** @returns false if its first revision is compacted */
  #start(watch: Watch): boolean {
    const { listener, watcher, from } = watch;
    listener.told({ watcher, r: this.revision, events: [], opened: true });
    if (from < this.compactedAt) {
      listener.told({ watcher, r: this.revision, events: [], opened: false, compacted: this.compactedAt });
      return false;
    }
    this.#watches.add(watch);
    for (let revision = from; revision <= this.revision && this.#watches.has(watch); revision += 1)
      this.#tell(watch, revision);
    return true;
  }

  #endLater(lease: string, afterMs: number): void {
    this.#clock.schedule(this.#clock.now() + afterMs, () =>
      this.#mayEndLeases() ? this.#endLease(lease) : this.#endLater(lease, leaseEndsLateMs),
    );
  }

  #endLease(lease: string): void {
    if (!this.#leases.delete(lease)) return;
    this.#change(
      "",
      this.keys("")
        .filter((key) => this.#held.get(key)!.at(-1)!.lease === lease)
        .map((key): Step => ["delete", key]),
    );
  }

  #at(key: string, revision: number): Held | undefined {
    const held = this.#held.get(key)?.findLast(({ mod }) => mod <= revision);
    return held?.value === undefined ? undefined : held;
  }

  #rows(prefix: string, from: string, end: string, revision: number): Row[] {
    const keys = [...this.#held.keys()].filter(
      (key) => key.startsWith(prefix) && from <= key.slice(prefix.length) && key.slice(prefix.length) < end,
    );
    return keys
      .toSorted((a, b) => (a < b ? -1 : 1))
      .flatMap((key): Row[] => {
        const kv = kvOf(this.#at(key, revision));
        return kv ? [[key.slice(prefix.length), ...kv]] : [];
      });
  }

  #holds(prefix: string, [key, target, relation, operand]: Compare): boolean {
    if (target !== "mod" && target !== "version") throw new Error(`no comparison of ${target} is asked for`);
    const value = this.#at(prefix + key, this.revision)?.[target] ?? 0;
    if (relation === "=") return value === operand;
    if (relation === "<") return value < Number(operand);
    throw new Error(`no comparison by ${relation} is asked for`);
  }

  #change(prefix: string, steps: readonly Step[]): StepAnswer[] {
    const revision = this.revision + 1;
    const events: WatchEvent[] = [];
    const answers = steps.map((step): StepAnswer => {
      const [kind, name, third, fourth] = step;
      const key = prefix + name;
      const old = this.#at(key, revision);
      if (kind === "get") return kvOf(old);
      if (kind === "range") return this.#rows(prefix, name, third, fourth ?? revision);
      if (kind === "delete") {
        if (!old) return 0;
        this.#held.get(key)!.push({ mod: revision });
        events.push(["delete", key, revision]);
        return 1;
      }
      const [create, version] = [old?.create ?? revision, (old?.version ?? 0) + 1];
      const held = this.#held.get(key) ?? [];
      held.push({ value: third, mod: revision, create, version, lease: fourth });
      this.#held.set(key, held);
      events.push(["put", key, third, revision, create, version]);
      return null;
    });
    if (events.length === 0) return answers;
    this.#events.push(events);
    for (const watch of [...this.#watches]) this.#tell(watch, revision);
    return answers;
  }

  #tell(watch: Watch, revision: number): void {
    const { prefix, way, listener, watcher, from } = watch;
    if (revision < from) return;
    const events = this.#events[revision]!.flatMap((event): WatchEvent[] => {
      if (!event[1].startsWith(prefix)) return [];
      const name = event[1].slice(prefix.length);
      return [
        event[0] === "delete" ? ["delete", name, event[2]] : ["put", name, event[2], event[3], event[4], event[5]],
      ];
    });
    if (events.length === 0) return;
    const how = way.tells(revision);
    if (how === "told") listener.told({ watcher, r: revision, events, opened: false });
    else if (how === "lost") this.#lose(watch);
  }

  #lose(watch: Watch): void {
    this.#watches.delete(watch);
    watch.listener.ended("connection lost");
  }
}

function kvOf(held: Held | undefined): Kv | null {
  if (held?.value === undefined) return null;
  const kv = [held.value, held.mod, held.create!, held.version!] as const;
  return held.lease === undefined ? kv : [...kv, held.lease];
}
