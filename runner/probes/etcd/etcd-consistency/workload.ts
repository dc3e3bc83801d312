import {
  historyVersion,
  type HashRecord,
  type HistoryHead,
  type HistoryRecord,
  type OperationRecord,
} from "../../../consistency/index.ts";
import type { Clock, Rng } from "../../../core/index.ts";
import type { EtcdFleet, EtcdMemberClient } from "../../../platform/index.ts";
import { basicMix, hashOf, isChange, sleptUntil, type Mix, type MixInput } from "./mix.ts";
import { allKeys, ask, Client, fenceKey } from "./workload-client.ts";
import type { MemberWatch } from "./workload-watch.ts";

/** The most writes that are timed before the workload starts; at any rate, this takes less than a second. */
const samplesAlone = 18;

interface WorkloadInput {
  readonly fleet: EtcdFleet;
  /** The prefix of its keys, which must be unused. */
  readonly prefix: string;
  readonly clients: number;
  readonly keys: number;
  /** The rate of all clients together. */
  readonly perSecond: number;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly rng: Rng;
  /** By default, {@link basicMix}. */
  readonly mix?: ((input: MixInput) => Mix) | undefined;
  begin(head: HistoryHead): Promise<(record: HistoryRecord) => void>;
  onOperation(record: OperationRecord): void;
}

/** Clients that use etcd as services do, and a record of every response. */
export class Workload {
  readonly #input: WorkloadInput;
  readonly #clients: readonly Client[];
  readonly #mix: Mix;
  readonly #time: (clockMs: number) => number;
  readonly #record: (record: HistoryRecord) => void;
  readonly #stopping = new AbortController();
  readonly #running: Promise<unknown>;

  private constructor(
    input: WorkloadInput,
    originMs: number,
    firstRevision: number,
    write: (record: HistoryRecord) => void,
  ) {
    const { fleet, clock, timeoutMs, onOperation } = input;
    const time = timeFrom(originMs);
    const stopped = this.#stopping.signal;
    const mix = (input.mix ?? basicMix)({ ...input, firstRevision, stopped, time, record: write });
    this.#input = input;
    this.#mix = mix;
    this.#time = time;
    this.#record = write;
    const record = (operation: OperationRecord): void => {
      write(operation);
      if (isChange(operation)) for (const watch of mix.watches) watch.expect(operation.r!);
      mix.observe(operation);
      onOperation(operation);
    };
    const membersOf = memberOfClient(fleet);
    this.#clients = Array.from({ length: input.clients }, (_, client) => {
      const member = membersOf(client);
      const store = mix.storeOf(member);
      return new Client({ client, member, store, timeoutMs, clock, time, chooser: mix.chooser, firstRevision, record });
    });
    this.#running = Promise.all(this.#clients.map((client, index) => this.#keepAsking(client, index)));
  }

  /** Throws when no member answers the initial read, or keys already exist. */
  static async start(input: WorkloadInput): Promise<Workload> {
    const { fleet, clock, prefix, clients, timeoutMs } = input;
    const membersOf = memberOfClient(fleet);
    const members = Array.from({ length: clients }, (_, client) => membersOf(client).name);
    const alone = await writesAlone(input);
    const originMs = clock.now();
    const write = await input.begin({
      firedrill: "etcd-history",
      version: historyVersion,
      members,
      startedAt: new Date(clock.wall()).toISOString(),
      prefix,
      alone,
    });
    let why = "";
    for (let client = 0; client < clients; client += 1) {
      const first = await ask({
        client,
        member: membersOf(client),
        store: membersOf(client).store(prefix),
        request: { op: "range", ...allKeys },
        timeoutMs,
        clock,
        time: timeFrom(originMs),
      });
      if (first.op !== "range" || first.r === undefined) {
        why = first.why ?? "";
        continue;
      }
      if (first.rows?.length) throw new Error(`there are already keys under ${prefix}`);
      write(first);
      return new Workload(input, originMs, first.r, write);
    }
    throw new Error(`could not read from any member: ${why}`);
  }

  /** Reads everything, compares the members and waits for the watches. Every step has a deadline. */
  async finish(): Promise<void> {
    const { fleet, timeoutMs, clock } = this.#input;
    const { watches } = this.#mix;
    this.#stopping.abort(new Error("the run is ending"));
    await this.#running;
    await this.#mix.finish(this.#clients);
    await finish({
      clients: this.#clients,
      watches,
      members: fleet.members,
      timeoutMs,
      clock,
      time: this.#time,
      record: this.#record,
    });
    await Promise.all(watches.map((watch) => watch.close()));
  }

  /** Keeps its own pace. A slow request delays the next, as only one is in flight at a time. */
  async #keepAsking(client: Client, index: number): Promise<void> {
    const { clock, clients, perSecond } = this.#input;
    const { signal } = this.#stopping;
    const everyMs = (1000 * clients) / perSecond;
    let dueMs = clock.now() + (everyMs * index) / clients;
    while (await sleptUntil(dueMs, clock, signal)) {
      if (!this.#mix.takesTurn()) await client.next();
      dueMs = Math.max(dueMs + everyMs, clock.now());
    }
  }
}

/**
 * Measures write latency without our load, by deleting a missing key: that goes through consensus like any write, but
 * changes nothing. Stops at the first failure.
 */
async function writesAlone({ fleet, prefix, perSecond, timeoutMs, clock }: WorkloadInput): Promise<number[]> {
  const membersOf = memberOfClient(fleet);
  const took: number[] = [];
  for (let client = 0; client < Math.min(samplesAlone, perSecond); client += 1) {
    if (client > 0) await clock.sleep(1_000 / perSecond);
    const { t, is } = await ask({
      client,
      member: membersOf(client),
      store: membersOf(client).store(prefix),
      request: { op: "delete", k: allKeys.k },
      timeoutMs,
      clock,
      time: timeFrom(0),
    });
    // Each of the others would run into the deadline too.
    if (is !== undefined || t[1] === null) break;
    took.push(Math.round((t[1] - t[0]) * 1_000) / 1_000);
  }
  return took;
}

function memberOfClient({ members }: EtcdFleet) {
  return (client: number) => members[client % members.length]!;
}

function timeFrom(originMs: number): (clockMs: number) => number {
  return (clockMs) => Math.round((clockMs - originMs) * 1_000) / 1_000;
}

interface FinishInput {
  readonly clients: readonly Client[];
  readonly watches: readonly MemberWatch[];
  readonly members: readonly EtcdMemberClient[];
  readonly timeoutMs: number;
  readonly clock: Clock;
  time(clockMs: number): number;
  record(record: HistoryRecord): void;
}

/** How long members and watches get to catch up with the last write. */
const catchUpMs = 5_000;
const catchUpCheckMs = 50;
const apartMs = 2;
const askAgainMs = 250;

/**
 * Ends a history: a last write, then a read of all keys, both linearizable and from each client's own member, and each
 * member's hash at that revision. Whatever fails is left out, and the judge reports it as missing.
 */
export async function finish(input: FinishInput): Promise<void> {
  const revision = await lastWrite(input.clients);
  // A call made at the very instant the write returned would count as concurrent with it.
  await input.clock.sleep(apartMs);
  await readAll(input.clients);
  if (revision === undefined) return;
  await Promise.all([untilTold(input, revision), hashAll(input, revision)]);
}

async function lastWrite(clients: readonly Client[]): Promise<number | undefined> {
  for (const client of clients) {
    const { r } = await client.ask({ op: "put", k: fenceKey, v: `last-${clients.indexOf(client)}` });
    if (r !== undefined) return r;
  }
  return undefined;
}

async function readAll(clients: readonly Client[]): Promise<void> {
  for (const client of clients) if ((await client.ask({ op: "range", ...allKeys })).is === undefined) break;
  await Promise.all(clients.map((client) => client.ask({ op: "range", ...allKeys, serializable: true })));
}

async function untilTold({ watches, clock }: FinishInput, revision: number): Promise<void> {
  const untilMs = clock.now() + catchUpMs;
  while (clock.now() < untilMs && watches.some((watch) => watch.toldUpTo < revision)) await clock.sleep(catchUpCheckMs);
}

async function hashAll({ members, timeoutMs, clock, time, record }: FinishInput, at: number): Promise<void> {
  const untilMs = clock.now() + catchUpMs;
  await Promise.all(
    members.map(async (member) => {
      while (clock.now() < untilMs) {
        const hash = await hashOf(member, at, timeoutMs);
        if (hash) return record({ ...hash, t: time(clock.now()) } satisfies HashRecord);
        await clock.sleep(askAgainMs);
      }
    }),
  );
}
