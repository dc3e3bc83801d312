/**
 * `until: etcd-snapshot`. Whenever an etcd member takes a snapshot, it drops all but the last 5,000 entries of its raft
 * log. A follower that lacks a dropped entry has to be sent the whole database.
 */
import { messageOf, type Target } from "../../core/index.ts";
import { askMembership, type EtcdMemberClient, type World } from "../../platform/index.ts";
import type { Condition, ConditionContext, ConditionOutcome } from "./contract.ts";

const keptEntries = 5_000;
/** A paused member still gets the up to 512 messages that wait in its sockets, and some have several entries. */
const inFlightEntries = 1_000;
/** From 3.6 on, a member takes a snapshot in memory after this many entries, whatever `--snapshot-count` is. */
const memorySnapshotEntries = 100;
const neededEntries = keptEntries + inFlightEntries + memorySnapshotEntries;

const savedSnapshots = "etcd_snap_fsync_duration_seconds_count";
const sentSnapshots = (memberId: string): string => `etcd_network_snapshot_send_success{To="${memberId}"}`;

const lookEveryMs = 500;
const timeoutMs = 2_000;
const arrivesWithinMs = 30_000;
const maxProposalRate = 1_000;
const proposeEveryMs = 50;

interface Leader {
  readonly id: string;
  readonly client: EtcdMemberClient;
  readonly raftIndex: number;
  readonly version: string;
}

/** What is known so far. Each look at the leader adds to it. */
interface Progress {
  leader?: Leader;
  /** The leader's raft index when the members were first seen to be away. */
  firstIndex?: number;
  /** How many snapshots each endpoint had sent to each of those members by then. */
  sentBefore?: ReadonlyMap<string, number>;
  /** How many snapshots this leader had saved when it was first far enough ahead. */
  saved?: { readonly leader: string; readonly count: number };
  isTrimmed: boolean;
  /** Why the last look failed. */
  error?: string | undefined;
}

export const etcdSnapshot: Condition = {
  planned: "until it needs a snapshot",
  reached: "until it needed a snapshot",

  objections(targets, { etcd }) {
    const away = membersAmong(targets);
    if (away.length === 0) return ["until: etcd-snapshot needs a fault that hits an etcd member"];
    const voters = etcd?.members.filter(({ learner }) => !learner) ?? [];
    return voters.filter(({ id }) => !away.includes(id)).length > voters.length / 2
      ? []
      : ["until: etcd-snapshot needs the other members to keep their quorum, or nobody gets ahead"];
  },

  warnings: ({ etcd }) =>
    etcd?.members.some(({ status }) => status && !trimsInMemory(status.version))
      ? [
          "waits until etcd trims its log, which before 3.6 takes up to 106,000 writes by default; if that is too long, start the members with --snapshot-count=10000 or less",
        ]
      : [],

  async wait(context, limit) {
    const progress: Progress = { isTrimmed: false };
    const done = new AbortController();
    const waiting = AbortSignal.any([limit, done.signal]);
    const proposing = propose(context, progress, waiting);
    while (!waiting.aborted) {
      progress.error = await look(context, progress).then(() => undefined, messageOf);
      if (progress.isTrimmed) done.abort();
      await pause(context, lookEveryMs, waiting);
    }
    await proposing;
    return (signal) => confirm(context, progress, signal);
  },
};

function membersAmong(targets: readonly Target[]): string[] {
  return [...new Set(targets.flatMap(({ etcdMember }) => etcdMember ?? []))];
}

function trimsInMemory(version: string): boolean {
  return !/^3\.[0-5]\./.test(version);
}

/** Sleeps, but returns at once when the signal aborts. */
async function pause({ clock }: ConditionContext, durationMs: number, signal: AbortSignal): Promise<void> {
  await Promise.allSettled([clock.sleep(durationMs, signal)]);
}

async function look(context: ConditionContext, progress: Progress): Promise<void> {
  const away = membersAmong(context.targets);
  const others = await membersExcept(away, context.world);
  const own = others.find(({ status }) => status.leader === status.memberId);
  if (!own) throw new Error("the other members have no leader");
  const leader = (progress.leader = { ...own.status, id: own.status.memberId, client: own.client });
  progress.firstIndex ??= leader.raftIndex;
  progress.sentBefore ??= await countSent(context);
  if (leader.raftIndex - progress.firstIndex <= neededEntries) return;
  if (trimsInMemory(leader.version)) {
    progress.isTrimmed = true;
    return;
  }
  const count = (await leader.client.metrics(timeoutMs)).get(savedSnapshots) ?? 0;
  if (progress.saved?.leader !== leader.id) progress.saved = { leader: leader.id, count };
  progress.isTrimmed = count > progress.saved.count;
}

/** Those that answer. */
async function membersExcept(ids: readonly string[], world: World) {
  const { asked } = await askMembership(world);
  return asked.flatMap(({ client, status }) => (status && !ids.includes(status.memberId) ? { client, status } : []));
}

/** By `<receiver> <sender>`. Any of the other members may be the leader by the time a snapshot is sent. */
async function countSent({ world, targets }: ConditionContext): Promise<Map<string, number>> {
  const away = membersAmong(targets);
  const counts = (await membersExcept(away, world)).map(async ({ client, status }) => {
    const metrics = await client.metrics(timeoutMs);
    return away.map((id) => [`${id} ${status.memberId}`, metrics.get(sentSnapshots(id)) ?? 0] as const);
  });
  return new Map((await Promise.all(counts)).flat());
}

/** Deleting a key that doesn't exist adds an entry to the log, but no revision, no event and no data. */
async function propose(context: ConditionContext, progress: Progress, waiting: AbortSignal): Promise<void> {
  const { world, clock, spareEtcdRate } = context;
  const perTick = (Math.min(spareEtcdRate, maxProposalRate) * proposeEveryMs) / 1_000;
  let due = 0;
  while (perTick > 0 && !waiting.aborted) {
    const nextMs = clock.now() + proposeEveryMs;
    const store = progress.leader?.client.store(world.environment.etcd!.prefix);
    due += perTick;
    const length = Math.floor(due);
    due -= length;
    // A proposal that fails only makes the wait longer.
    if (store) await Promise.allSettled(Array.from({ length }, () => store.delete("none", timeoutMs)));
    await pause(context, nextMs - clock.now(), waiting);
  }
}

/** The sender counts a snapshot once the receiver has acknowledged it. */
async function confirm(context: ConditionContext, progress: Progress, signal: AbortSignal): Promise<ConditionOutcome> {
  const { clock, targets } = context;
  const { leader, firstIndex = 0, sentBefore, isTrimmed } = progress;
  if (!leader || !sentBefore) return { isReached: false, says: `etcd could not be watched: ${progress.error}` };
  const behind = `${(leader.raftIndex - firstIndex).toLocaleString("en")} entries behind`;
  const untilMs = clock.now() + (isTrimmed ? arrivesWithinMs : timeoutMs);
  let error: string | undefined;
  do {
    await clock.sleep(lookEveryMs, signal);
    try {
      const grown = [...(await countSent(context))].filter(
        ([pair, count]) => count > (sentBefore.get(pair) ?? Infinity),
      );
      if (membersAmong(targets).every((id) => grown.some(([pair]) => pair.startsWith(`${id} `))))
        return { isReached: true, says: `it fell ${behind}, and received a snapshot` };
      error = undefined;
    } catch (thrown) {
      error = messageOf(thrown);
    }
  } while (clock.now() < untilMs);
  if (error !== undefined) return { isReached: false, says: `etcd's metrics could not be read: ${error}` };
  if (isTrimmed) return { isReached: false, says: `it fell ${behind}, but was not seen to receive a snapshot` };
  const advice = progress.saved
    ? "the leader took no snapshot; start the members with --snapshot-count=10000 or less"
    : `it takes more than ${neededEntries.toLocaleString("en")}; raise the fault's “for”, or etcd.maxRate`;
  return { isReached: false, says: `it fell ${behind} in the time allowed, but ${advice}` };
}
