import { messageOf, withDeadline, type Clock, type Inventory, type Target, type Volume } from "../core/index.ts";
import type { Milestone, RunNote } from "../journal/index.ts";
import {
  readFleet,
  readVolumes,
  type Activity,
  type Focus,
  type PlatformView,
  type PlatformWatch,
  type World,
} from "../platform/index.ts";
import { PlatformHistory } from "./platform-history.ts";
import { scalingActivities } from "./scaling-activities.ts";

export interface PlatformWatchInput {
  readonly world: World;
  readonly clock: Clock;
  hit(): readonly Target[];
  milestone(milestone: Milestone): void;
  note(fact: RunNote): void;
  /** What to poll; by default the whole region. */
  readonly focus?: Focus | undefined;
  readonly inventory?: Pick<Inventory, "instances"> | undefined;
}

/** APIs throttle, so they are polled less often while nothing happens. */
const everyMs = { busy: 500, calm: 1000 };
const activitiesEveryMs = { busy: 800, calm: 5000 };
/** DNS is only queried for what was hit. */
const dnsEveryMs = { busy: 250, calm: 1000 };
/** The platform counts as quiet when nothing was hit or seen to change for this long. */
const settledAfterMs = 15_000;
const napMs = 100;
const timeoutMs = 5000;
/** Once a poll has taken this long, the next one doesn't wait for it, so that probes still get an answer as often. */
export const slowPollMs = 1_500;
const maxInFlight = 3;

/**
 * Watches instances, groups, volumes, scaling activities and DNS names, with about eight API calls a second.
 *
 * @throws ExpectedError when the first poll fails
 */
export async function watchPlatform({
  world,
  clock,
  hit,
  milestone,
  note,
  focus,
  inventory,
}: PlatformWatchInput): Promise<PlatformWatch> {
  const [ec2, autoScaling, dns] = await Promise.all([world.ec2(), world.autoScaling(), world.dns()]);
  const closed = new AbortController();
  let stirred = { hits: 0, atMs: -Infinity };
  const history = new PlatformHistory({
    hit,
    milestone(change) {
      if (hit().length > 0) stirred = { hits: hit().length, atMs: clock.now() };
      milestone(change);
    },
  });
  let newest: PlatformView | undefined;
  let slowestMs = 0;
  const views = waitingRoom<PlatformView>();
  const volumeLists = waitingRoom<readonly Volume[]>();

  const addresses = new Map(inventory?.instances.map(({ id, address }) => [id, address]));
  /** The volumes that can outlive their machines. */
  const volumeIds = new Set<string>();

  const lookAtMachines = async (signal: AbortSignal): Promise<void> => {
    const { resolve, reject } = views.call();
    const askedMs = clock.now();
    try {
      // Whatever was seen once is followed to its end, even if it no longer matches.
      const ids = [...(focus?.ids ?? []), ...(newest?.instances ?? []).map(({ id }) => id)];
      const view = { ...(await readFleet(world, focus && { ...focus, ids }, signal)), askedMs, seenMs: clock.now() };
      // A later poll has overtaken this one.
      if (newest && newest.askedMs > askedMs) return resolve(newest);
      const tookMs = Math.round(view.seenMs - askedMs);
      if (newest && tookMs > 2 * Math.max(slowPollMs, slowestMs)) note({ code: "slow-api", tookMs });
      slowestMs = Math.max(slowestMs, tookMs);
      newest = view;
      for (const { id, address, volumes } of newest.instances) {
        addresses.set(id, address);
        for (const volume of volumes) if (!volume.isRoot || !volume.deleteOnTermination) volumeIds.add(volume.id);
      }
      history.sawMachines(newest);
      resolve(newest);
    } catch (error) {
      reject(error);
      throw error;
    }
  };
  const lookAtVolumes = async (signal: AbortSignal): Promise<void> => {
    const { resolve, reject } = volumeLists.call();
    const askedMs = clock.now();
    try {
      const volumes = await (focus ? readVolumes(world, [...volumeIds], signal) : ec2.volumes({ signal }));
      history.sawVolumes(volumes, { askedMs, seenMs: clock.now() });
      resolve(volumes);
    } catch (error) {
      reject(error);
      throw error;
    }
  };
  let newestActivities: readonly Activity[] = [];
  const groups = focus && (() => (newest?.groups ?? []).map(({ name }) => name));
  const activities = scalingActivities({ autoScaling, clock, hit, groups });
  const lookAtActivities = async (signal: AbortSignal): Promise<void> => {
    const askedMs = clock.now();
    const found = await activities(signal);
    newestActivities = found;
    history.sawActivities(found, { askedMs, seenMs: clock.now() });
  };
  const lookAtNames = async (signal: AbortSignal): Promise<void> => {
    await Promise.all(
      history.hostNames().map(async (name) => {
        const askedMs = clock.now();
        const found = await dns.addresses(name, signal);
        history.sawAddresses(name, found, { askedMs, seenMs: clock.now() });
      }),
    );
  };

  const told = new Set<string>();
  const repeat = async (
    what: string,
    look: (signal: AbortSignal) => Promise<void>,
    pace: () => number,
    maxPolls = 1,
  ): Promise<void> => {
    const inFlight = new Set<Promise<void>>();
    while (!closed.signal.aborted) {
      const startMs = clock.now();
      const poll: Promise<void> = withDeadline(clock, timeoutMs * maxPolls, what, look)
        .catch((error: unknown) => {
          const why = messageOf(error);
          if (!told.has(what + why) && !closed.signal.aborted) note({ code: "unreadable", what, why });
          told.add(what + why);
        })
        .finally(() => inFlight.delete(poll));
      inFlight.add(poll);
      const slow = Promise.withResolvers<void>();
      await Promise.race([poll, slow.promise]).finally(clock.schedule(startMs + slowPollMs, slow.resolve));
      if (inFlight.size >= maxPolls) await Promise.race(inFlight);
      // Short sleeps, so that the pace changes as soon as something is hit.
      while (!closed.signal.aborted && clock.now() < startMs + pace()) {
        await clock.sleep(Math.min(napMs, startMs + pace() - clock.now()), closed.signal).catch(ignore);
      }
    }
  };
  const byPace = (pace: { busy: number; calm: number }) => () => {
    if (hit().length > stirred.hits) stirred = { hits: hit().length, atMs: clock.now() };
    return clock.now() < stirred.atMs + settledAfterMs ? pace.busy : pace.calm;
  };

  await withDeadline(clock, timeoutMs * maxInFlight, "the platform", async (signal) => {
    const machines = lookAtMachines(signal);
    // They say which volumes and activities to ask for.
    if (focus) await machines;
    await Promise.all([machines, lookAtVolumes(signal), lookAtActivities(signal)]);
  });
  const loops = Promise.all([
    repeat("instances and groups", lookAtMachines, byPace(everyMs), maxInFlight),
    repeat("volumes", lookAtVolumes, byPace(everyMs)),
    repeat("scaling activities", lookAtActivities, byPace(activitiesEveryMs)),
    repeat("names", lookAtNames, byPace(dnsEveryMs)),
  ]);
  return {
    latest: () => newest,
    addressOf: (id) => addresses.get(id),
    next: (signal) => views.next(signal),
    nextVolumes: (signal) => volumeLists.next(signal),
    activities: () => newestActivities,
    async close() {
      closed.abort(new Error("the run ended"));
      for (const room of [views, volumeLists]) room.call().reject(new Error("the run ended"));
      // A poll in flight ends by its deadline; its result is no longer needed.
      loops.catch(ignore);
    },
  };
}

/** Callers waiting for the next poll, which has to start after they called. */
function waitingRoom<T>() {
  let waiting = Promise.withResolvers<T>();
  waiting.promise.catch(ignore);
  return {
    /** A poll starts: later callers wait for the next one. */
    call() {
      const called = waiting;
      waiting = Promise.withResolvers<T>();
      waiting.promise.catch(ignore);
      return called;
    },
    async next(signal: AbortSignal): Promise<T> {
      signal.throwIfAborted();
      const aborted = Promise.withResolvers<never>();
      const abort = (): void => aborted.reject(signal.reason as Error);
      signal.addEventListener("abort", abort, { once: true });
      try {
        return await Promise.race([waiting.promise, aborted.promise]);
      } finally {
        signal.removeEventListener("abort", abort);
      }
    },
  };
}

function ignore(): void {
  // The caller or the journal gets the same rejection.
}
