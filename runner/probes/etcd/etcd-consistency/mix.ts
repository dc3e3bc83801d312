import type { HashRecord, HistoryRecord, OperationRecord } from "../../../consistency/index.ts";
import { messageOf, type Clock, type Rng } from "../../../core/index.ts";
import { EtcdFailure, type EtcdFleet, type EtcdMemberClient, type EtcdStore } from "../../../platform/index.ts";
import { chooser, type Chooser, type Client } from "./workload-client.ts";
import { MemberWatch, type ReopenPolicy } from "./workload-watch.ts";

/** What a workload sends and watches. */
export interface Mix {
  readonly chooser: Chooser;
  /** One for each member. They must deliver every change, and the workload closes them. */
  readonly watches: readonly MemberWatch[];
  storeOf(member: EtcdMemberClient): EtcdStore;
  observe(operation: OperationRecord): void;
  /** Whether a client must skip its turn, because the mix has used that part of the rate itself. */
  takesTurn(): boolean;
  /** Called when the clients have stopped, before the final reads. */
  finish(clients: readonly Client[]): Promise<void>;
}

export interface MixInput {
  readonly fleet: EtcdFleet;
  readonly prefix: string;
  readonly keys: number;
  /** The revision of the history's first response. */
  readonly firstRevision: number;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly rng: Rng;
  /** Aborts when the clients stop. */
  readonly stopped: AbortSignal;
  time(clockMs: number): number;
  record(record: HistoryRecord): void;
}

const reopenOnLag: ReopenPolicy = { keepsConnection: false, isDead: async () => true, isOutdated: () => false };

/** Reads, writes, transactions and leases, with one watch on each member. */
export function basicMix(input: MixInput): Mix {
  const { fleet, prefix, rng, keys, firstRevision } = input;
  const storeOf = (member: EtcdMemberClient): EtcdStore => member.store(prefix);
  return {
    chooser: chooser(rng, keys),
    watches: fleet.members.map((member) => {
      const { name } = member;
      const own = { name, member: name, store: storeOf(member), from: firstRevision + 1, policy: reopenOnLag };
      return new MemberWatch({ ...input, ...own });
    }),
    storeOf,
    observe() {},
    takesTurn: () => false,
    async finish() {},
  };
}

/** Whether the answer shows that the operation created a revision. */
export function isChange(operation: OperationRecord): boolean {
  if (operation.is !== undefined) return false;
  if (operation.op === "put") return true;
  if (operation.op === "delete") return operation.deleted !== 0;
  return operation.op === "txn" && operation.succeeded === true && operation.success.some(([kind]) => kind === "put");
}

/** @returns false if the signal aborted first */
export async function sleptUntil(dueMs: number, clock: Clock, signal: AbortSignal): Promise<boolean> {
  try {
    await clock.sleep(dueMs - clock.now(), signal);
    return true;
  } catch (error) {
    if (signal.aborted) return false;
    throw new Error(messageOf(error), { cause: error });
  }
}

/** Undefined while the member is down or has not reached that revision. */
export async function hashOf(
  member: EtcdMemberClient,
  at: number,
  timeoutMs: number,
): Promise<Omit<HashRecord, "t"> | undefined> {
  try {
    const { hash, compactRevision } = await member.hash(at, timeoutMs);
    // Before the first compaction, etcd reports -1.
    return { hash, m: member.name, at, compact: Math.max(0, Number(compactRevision)) };
  } catch (error) {
    if (error instanceof EtcdFailure) return undefined;
    throw error;
  }
}
