import type { HistoryRecord, OperationRecord } from "../../../runner/consistency/records.ts";
import { seeded, type Rng } from "../../../runner/core/rng.ts";
import type { WatchEvent } from "../../../runner/platform/etcd/data.ts";
import { ModelEtcd } from "./etcd-model.ts";

export interface EtcdLogOptions {
  readonly seed: number;
  readonly operations: number;
  /** Each member is watched, unless `watched` is false. */
  readonly members: number;
  readonly watched?: boolean;
  /** The chance of someone else's write before each operation. */
  readonly foreign?: number;
  /**
   * What goes wrong at the first kill in the last tenth: the store forgets its last revisions, or counts more puts to a
   * key than there are revisions for. Only a search can show that no lost answer explains the second.
   */
  readonly bug?: "forgets" | "miscounts";
}

const clients = 8;
const keys = Array.from({ length: 10 }, (_, index) => `k${index}`);
const operationsPerKill = 1_000;
/** After a kill, this many operations get no answer. Half of them take effect. */
const lostPerKill = 16;
const keptRevisions = 200;

/**
 * The history of a long drill at 1,000 operations a second, with a kill every second. Its clients put, delete, compare
 * and swap, list, read old revisions, compact and use leases.
 */
export function* etcdLog(options: EtcdLogOptions): Generator<HistoryRecord> {
  const { operations, watched = true, foreign = 0 } = options;
  const rng = seeded(options.seed);
  const members = Array.from({ length: options.members }, (_, index) => `m${index}`);
  const watches = watched ? members : [];
  const store = new ModelEtcd();
  const leases = new Map<number, Lease>();
  let { bug } = options;
  for (const m of watches) yield { watch: m, m, t: 0, from: 2 };
  for (let now = 0; now < operations; now += 1) {
    if (rng.next() < foreign) store.foreign(store.revision + 1);
    const sinceKill = now < operationsPerKill ? Infinity : now % operationsPerKill;
    if (bug && sinceKill === lostPerKill && now > operations * 0.9) {
      corrupt(store, bug);
      bug = undefined;
    }
    const c = now % clients;
    const when = { c, m: members[c % members.length]!, t: [now, now + 3] as const };
    const asked = { ...when, ...request(rng, store, leases, now) } as OperationRecord;
    const isLost = sinceKill < lostPerKill;
    const before = store.revision;
    const answer = isLost && rng.next() < 0.5 ? {} : store.apply(asked);
    yield (isLost ? { ...asked, t: [now, null], is: "ambiguous" } : { ...asked, ...answer }) as OperationRecord;
    const r = store.revision;
    if (r > before) for (const m of watches) yield { watch: m, m, t: now + 4, r, events: lastEvents(store) };
    if (sinceKill === operationsPerKill / 2)
      for (const m of members) yield { hash: `${r}`, m, t: now, at: r, compact: 0 };
    for (const old of store.past.keys()) {
      if (old >= r - keptRevisions) break;
      store.past.delete(old);
    }
  }
  const last = { c: 0, t: [operations + 9, operations + 10], op: "range", k: "k", end: "m" } as const;
  yield { ...last, m: members[0]!, ...store.apply(last) } as OperationRecord;
}

interface Lease {
  readonly id: string;
  isAttached: boolean;
}

function request(rng: Rng, store: ModelEtcd, leases: Map<number, Lease>, now: number): object {
  const next = (count: number): number => Math.floor(rng.next() * count);
  const k = keys[next(keys.length)]!;
  const v = `v${now}`;
  const at = Math.max(1, store.revision - next(keptRevisions / 2));
  // One comparison in five is with an outdated revision.
  const mod = (next(5) === 0 ? store.past.get(at)! : store.keys).get(k)?.mod ?? 0;
  const guarded = { op: "txn", compare: [[k, "mod", "=", mod]], failure: [["get", k]] };
  const dice = next(100);
  if (dice < 15) return { op: "put", k, v };
  if (dice < 35) return { ...guarded, success: [["put", k, v]] };
  if (dice < 41) return { ...guarded, success: [["delete", k]] };
  if (dice < 45) return { ...guarded, success: [k, "k-other"].map((key) => ["put", key, v]) };
  if (dice < 48)
    return {
      ...guarded,
      success: [
        ["range", "k", "m", at],
        ["put", k, v],
      ],
    };
  if (dice < 52) return { op: "delete", k };
  if (dice < 70) return { op: "get", k };
  if (dice < 80) return { op: "get", k, serializable: true };
  if (dice < 85) return { op: "get", k, at };
  if (dice < 91) return { op: "range", k: "k", end: "m" };
  if (dice < 92) return { op: "compact", at: Math.max(1, store.revision - keptRevisions) };
  const client = now % clients;
  const lease = leases.get(client);
  if (!lease) {
    leases.set(client, { id: `${now}`, isAttached: false });
    return { op: "grant", lease: `${now}`, ttl: 5 };
  }
  if (lease.isAttached) {
    leases.delete(client);
    return { op: "revoke", lease: lease.id };
  }
  lease.isAttached = true;
  return { op: "put", k: `l${client}`, v, lease: lease.id };
}

function corrupt(store: ModelEtcd, bug: NonNullable<EtcdLogOptions["bug"]>): void {
  if (bug === "forgets") {
    store.revision -= lostPerKill;
    store.keys = new Map(store.past.get(store.revision));
  } else for (const [key, held] of store.keys) store.keys.set(key, { ...held, version: held.version + 3 });
}

function lastEvents({ revision, keys: now, past }: ModelEtcd): WatchEvent[] {
  const events: WatchEvent[] = [];
  for (const [key, { value, mod, create, version }] of now)
    if (mod === revision) events.push(["put", key, value, mod, create, version]);
  for (const key of past.get(revision - 1)!.keys()) if (!now.has(key)) events.push(["delete", key, revision]);
  return events;
}
