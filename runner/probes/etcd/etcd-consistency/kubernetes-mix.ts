import type { HistoryRecord, OperationRecord } from "../../../consistency/index.ts";
import { EtcdFailure, type EtcdMemberClient, type EtcdStore, type WatchStream } from "../../../platform/index.ts";
import { kubernetesChooser, writeWithOldRead } from "./kubernetes-requests.ts";
import { sizeOf, withLargeValues } from "./large-values.ts";
import { hashOf, isChange, sleptUntil, type Mix, type MixInput } from "./mix.ts";
import { Retention } from "./retention.ts";
import { planStream, runStream } from "./short-watches.ts";
import type { Chooser, Client } from "./workload-client.ts";
import { MemberWatch } from "./workload-watch.ts";

/** The number of short-lived streams that are open at a time. */
const shortStreams = 2;
/** Hashes wait when the clients have this many turns to make up for, which is more than one crowd of watchers takes. */
const mostOwedTurns = 400;
const betweenStreamsMs = 100;
const crowdEveryMs = 8_000;
/** A watch is far behind when it lacks this many revisions. */
const farBehind = 30;
/** No run reaches a revision this far ahead. */
const farAhead = 1_000_000_000;
/** A member that has just come back is busy, so its old connection gets longer than a request to answer. */
const connectionTimeoutMs = 5_000;
const hashEveryMs = 3_000;
/** The time for followers to apply the revision that is hashed. */
const hashDelayMs = 250;
/** A hash reads the whole database, so members with a large one spend at most this share of their time on it. */
const hashTimeShare = 0.05;
/** An upper estimate of what etcd stores for a revision, beyond the prefix and the value. */
const revisionOverheadBytes = 150;

/** Uses etcd as Kubernetes does: with compaction, large values, and watches of every kind. */
export class KubernetesMix implements Mix {
  readonly chooser: Chooser;
  readonly watches: readonly MemberWatch[];
  readonly #input: MixInput;
  readonly #writesWithCompactedRead: boolean;
  readonly #retention: Retention;
  readonly #futureWatches: readonly MemberWatch[];
  readonly #running: Promise<unknown>;
  /** The requests that it has sent itself, and for which no client has skipped a turn yet. */
  #owedTurns = 0;
  #tookLastTurn = false;
  #streams = 0;
  #crowdAtMs: number;

  /**
   * @param allowedBytes how much it may keep in etcd
   * @param writesWithCompactedRead whether it ends with the transaction that corrupts some releases
   */
  constructor(input: MixInput, allowedBytes: number, writesWithCompactedRead: boolean) {
    this.#writesWithCompactedRead = writesWithCompactedRead;
    const { fleet, rng, keys, firstRevision, clock } = input;
    const retention = new Retention(firstRevision);
    this.#input = { ...input, record: (record) => this.#learn(record, input) };
    this.#retention = retention;
    this.#crowdAtMs = clock.now() + crowdEveryMs / 2;
    this.#futureWatches = fleet.members.map((member) => this.#futureWatch(member));
    this.watches = fleet.members.map((member, index) => this.#memberWatch(member, this.#futureWatches[index]!));
    this.chooser = kubernetesChooser({
      rng,
      keys,
      members: fleet.members.length,
      retention,
      allowedBytes,
      isWatchBehind: () =>
        this.watches.some(({ isOpen, toldUpTo }) => isOpen && toldUpTo < retention.newest - farBehind),
    });
    this.#running = Promise.all([
      this.#keepHashing(),
      ...Array.from({ length: shortStreams }, () => this.#keepOpeningStreams()),
    ]);
  }

  storeOf(member: EtcdMemberClient): EtcdStore {
    return withLargeValues(member.store(this.#input.prefix));
  }

  observe(operation: OperationRecord): void {
    const retention = this.#retention;
    if (operation.op === "compact" && operation.is === undefined) retention.compactedTo(operation.at);
    if (isChange(operation)) retention.changed(operation.r!, operation.op === "delete");
    else if (operation.is !== "ambiguous") return;
    const overheadBytes = revisionOverheadBytes + this.#input.prefix.length;
    for (const value of valuesOf(operation))
      retention.wrote(operation.r ?? retention.newest + 1, overheadBytes + sizeOf(value));
  }

  /** Takes at most every other turn, so that the watchers that it has just opened see changes. */
  takesTurn(): boolean {
    this.#tookLastTurn = this.#owedTurns > 0 && !this.#tookLastTurn;
    if (this.#tookLastTurn) this.#owedTurns -= 1;
    return this.#tookLastTurn;
  }

  /**
   * Sends transactions that write and read at an old revision. They come last because some versions of etcd apply the
   * one whose revision is compacted on only some members, whose lasting divergence would hide all later findings.
   */
  async finish(clients: readonly Client[]): Promise<void> {
    await this.#running;
    await Promise.all(this.#futureWatches.map((watch) => watch.close()));
    // Even the first of them is unsafe: another client may compact its revision before etcd applies it.
    if (!this.#writesWithCompactedRead) return;
    const key = "k0";
    for (const [index, client] of clients.entries()) {
      const { r: old } = await client.ask({ op: "put", k: key, v: this.chooser.value(index) });
      if (old === undefined) continue;
      const { r: next } = await client.ask(writeWithOldRead(key, this.chooser.value(index), old));
      if (next === undefined) continue;
      await client.ask({ op: "compact", at: next });
      await client.ask(writeWithOldRead(key, this.chooser.value(index), old));
      await Promise.all(clients.map((reader) => reader.ask({ op: "get", k: key })));
      return;
    }
  }

  /** Others may compact too, which shows in hashes and in cancelled watches. */
  #learn(record: HistoryRecord, { record: write }: MixInput): void {
    write(record);
    if ("hash" in record) this.#retention.compactedTo(record.compact);
    else if ("watch" in record) this.#retention.compactedTo(record.compacted ?? 0);
  }

  /**
   * A watch that stays open however far it lags, unless its connection is dead. Once it has caught up, it is renewed
   * after each compaction: a member that goes back to the start of a watch would otherwise just cancel it as compacted.
   */
  #memberWatch(member: EtcdMemberClient, futureWatch: MemberWatch): MemberWatch {
    const store = this.storeOf(member);
    const isDead = async (stream: WatchStream): Promise<boolean> => {
      this.#owedTurns += 2;
      if (!(await answers(store, this.#input.timeoutMs)) || (await stream.isConnected(connectionTimeoutMs)))
        return false;
      futureWatch.reopen();
      return true;
    };
    const isOutdated = (from: number): boolean => {
      if (from >= this.#retention.compacted) return false;
      this.#owedTurns += 1;
      return true;
    };
    return new MemberWatch({
      ...this.#input,
      name: member.name,
      member: member.name,
      store,
      from: this.#input.firstRevision + 1,
      policy: { keepsConnection: true, isDead, isOutdated },
    });
  }

  /** A watch that must never report anything. If it does, it is renewed, or else it would repeat every change. */
  #futureWatch(member: EtcdMemberClient): MemberWatch {
    return new MemberWatch({
      ...this.#input,
      name: `${member.name}/future`,
      member: member.name,
      store: this.storeOf(member),
      from: this.#input.firstRevision + farAhead,
      policy: { keepsConnection: true, isDead: async () => false, isOutdated: () => true },
    });
  }

  async #keepOpeningStreams(): Promise<void> {
    const { fleet, rng, clock, stopped } = this.#input;
    while (await sleptUntil(clock.now() + betweenStreamsMs, clock, stopped)) {
      if (this.#owedTurns > 0) continue;
      const isCrowd = clock.now() >= this.#crowdAtMs;
      if (isCrowd) this.#crowdAtMs = Infinity;
      const plan = planStream(rng, this.#retention, isCrowd);
      const member = rng.sample(fleet.members, 1)[0]!;
      this.#owedTurns += plan.from.length + plan.progressAtMs.length;
      this.#streams += 1;
      const name = `${member.name}/${this.#streams}`;
      await runStream(plan, { ...this.#input, name, member: member.name, store: this.storeOf(member) });
      // At a low rate, the clients take long to make up for a crowd, and the other streams need their turn after that.
      if (isCrowd) await this.#postponeCrowd();
    }
  }

  async #postponeCrowd(): Promise<void> {
    const { clock, stopped } = this.#input;
    while (this.#owedTurns > 0) if (!(await sleptUntil(clock.now() + betweenStreamsMs, clock, stopped))) return;
    this.#crowdAtMs = clock.now() + crowdEveryMs;
  }

  async #keepHashing(): Promise<void> {
    const { fleet, timeoutMs, clock, stopped, time, record } = this.#input;
    let pauseMs = hashEveryMs;
    while (await sleptUntil(clock.now() + pauseMs, clock, stopped)) {
      const at = this.#retention.newest;
      if (!(await sleptUntil(clock.now() + hashDelayMs, clock, stopped))) return;
      if (this.#owedTurns > mostOwedTurns) continue;
      this.#owedTurns += fleet.members.length;
      const startMs = clock.now();
      const tookMs = await Promise.all(
        fleet.members.map(async (member) => {
          const hash = await hashOf(member, at, timeoutMs);
          if (hash) record({ ...hash, t: time(clock.now()) });
          return clock.now() - startMs;
        }),
      );
      pauseMs = Math.max(hashEveryMs, Math.min(...tookMs) / hashTimeShare);
    }
  }
}

/** The values that an operation stores; a deletion stores an empty one. */
function valuesOf(operation: OperationRecord): string[] {
  if (operation.op === "put") return [operation.v];
  if (operation.op === "delete") return [""];
  return operation.op === "txn" ? operation.success.flatMap((step) => (step[0] === "put" ? [step[2]] : [])) : [];
}

async function answers(store: EtcdStore, timeoutMs: number): Promise<boolean> {
  try {
    await store.get("k0", { serializable: true }, timeoutMs);
    return true;
  } catch (error) {
    if (error instanceof EtcdFailure) return false;
    throw error;
  }
}
