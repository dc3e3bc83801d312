/** Members that answer and follow their leader may still hold different data, so a health check compares them. */
import { messageOf, type Clock } from "../core/index.ts";
import { EtcdFailure, type EtcdFleet, type EtcdHash, type EtcdMemberClient } from "../platform/index.ts";
import type { HealthGap } from "./health-coverage.ts";
import type { HealthProblem } from "./health.ts";

const statusTimeoutMs = 5_000;
/** A member reads its whole database to hash it. */
const hashTimeoutMs = 60_000;
/** A member that lags or is compacting catches up within this time. One that has diverged never does. */
const catchesUpWithinMs = 5_000;
const retryMs = 500;

export interface Agreement {
  readonly problems: HealthProblem[];
  readonly gaps: HealthGap[];
}

/** Compares the members' HashKV at the newest revision that any of them has. It only reads. */
export async function compareMembers(
  { members }: Pick<EtcdFleet, "members">,
  clock: Clock,
  signal?: AbortSignal,
): Promise<Agreement> {
  try {
    const voices = await distinct(members);
    if (voices.length < 2) return { problems: [], gaps: [] };
    const untilMs = clock.now() + catchesUpWithinMs;
    for (;;) {
      const isLast = clock.now() >= untilMs;
      const revision = await newestRevision(voices);
      const behind = await stillBehind(voices, revision, clock, signal);
      if (behind.length > 0) return disagreeing(behind, revision, "behind");
      const hashes = await Promise.all(voices.map((one) => one.hash(revision, hashTimeoutMs))).catch(
        (error: unknown) => {
          if (isLast || !isCompacted(error)) throw error;
        },
      );
      // Hashes from different compactions aren't comparable.
      if (hashes && new Set(hashes.map(({ compactRevision }) => compactRevision)).size === 1)
        return disagreeing(outvoted(voices, hashes), revision, "diverged");
      if (isLast) return { problems: [], gaps: [{ code: "etcd-compactions" }] };
      await clock.sleep(retryMs, signal);
    }
  } catch (error) {
    if (!(error instanceof EtcdFailure)) throw error;
    return { problems: [], gaps: [{ code: "etcd-data", why: messageOf(error) }] };
  }
}

/** Two endpoints may lead to the same member. */
async function distinct(members: readonly EtcdMemberClient[]): Promise<EtcdMemberClient[]> {
  const byId = members.map(async (one) => [(await one.status(statusTimeoutMs)).memberId, one] as const);
  return [...new Map(await Promise.all(byId)).values()];
}

function revisionsOf(members: readonly EtcdMemberClient[]): Promise<number[]> {
  return Promise.all(members.map(async (one) => (await one.status(statusTimeoutMs)).revision));
}

/** At an older revision, a member that has applied one write too many would still agree with the others. */
async function newestRevision(members: readonly EtcdMemberClient[]): Promise<number> {
  return Math.max(...(await revisionsOf(members)));
}

async function stillBehind(
  members: readonly EtcdMemberClient[],
  revision: number,
  clock: Clock,
  signal: AbortSignal | undefined,
): Promise<EtcdMemberClient[]> {
  const untilMs = clock.now() + catchesUpWithinMs;
  for (;;) {
    const isLast = clock.now() >= untilMs;
    const revisions = await revisionsOf(members);
    const behind = members.filter((_, index) => revisions[index]! < revision);
    if (behind.length === 0 || isLast) return behind;
    await clock.sleep(retryMs, signal);
  }
}

const isCompacted = (error: unknown): boolean => /has been compacted/.test(messageOf(error));

/** Without a majority, any of them may be the wrong one. */
function outvoted(members: readonly EtcdMemberClient[], hashes: readonly EtcdHash[]): EtcdMemberClient[] {
  const sharing = (index: number): number => hashes.filter(({ hash }) => hash === hashes[index]!.hash).length;
  return members.filter((_, index) => sharing(index) <= members.length / 2);
}

function disagreeing(members: readonly EtcdMemberClient[], revision: number, code: "behind" | "diverged"): Agreement {
  return {
    problems: members.map(({ name }) => ({ resource: { kind: "etcd-member", name }, code, revision })),
    gaps: [],
  };
}
