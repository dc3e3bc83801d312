import { messageOf, withDeadline, type Clock, type Target, type Volume } from "../core/index.ts";
import type { Milestone, RunNote } from "../journal/index.ts";
import { withRoles, type Activity, type PlatformView, type PlatformWatch, type World } from "../platform/index.ts";
import { PlatformHistory } from "./platform-history.ts";
import { scalingActivities } from "./scaling-activities.ts";

export interface PlatformWatchInput {
  readonly world: World;
  readonly clock: Clock;
  /** What the faults have hit so far. */
  hit(): readonly Target[];
  milestone(milestone: Milestone): void;
  note(fact: RunNote): void;
}

/** Each API is asked this often, in milliseconds, and less often while nothing happens: they throttle. */
const everyMs = { busy: 500, calm: 1000 };
const activitiesEveryMs = { busy: 800, calm: 5000 };
/** The name server is asked for what was hit only. */
const dnsEveryMs = { busy: 250, calm: 1000 };
/** The platform counts as quiet when nothing was hit or seen to change for this long. */
const settledAfterMs = 15_000;
const napMs = 100;
const timeoutMs = 5000;

/**
 * Begins to watch instances, groups, volumes, scaling activities and names, at most eight API calls a second.
 * Milestones are recorded for instances that have a role, and for everything related to what was hit.
 *
 * @throws ExpectedError when the first look fails
 */
export async function watchPlatform({
  world,
  clock,
  hit,
  milestone,
  note,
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
  const views = waitingRoom<PlatformView>();
  const volumeLists = waitingRoom<readonly Volume[]>();

  const lookAtMachines = async (signal: AbortSignal): Promise<void> => {
    const { resolve, reject } = views.call();
    const askedMs = clock.now();
    try {
      const [instances, groups] = await Promise.all([ec2.instances({ signal }), autoScaling.groups({ signal })]);
      newest = { ...withRoles(instances, groups, world), askedMs, seenMs: clock.now() };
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
      const volumes: readonly Volume[] = await ec2.volumes({ signal });
      history.sawVolumes(volumes, { askedMs, seenMs: clock.now() });
      resolve(volumes);
    } catch (error) {
      reject(error);
      throw error;
    }
  };
  let newestActivities: readonly Activity[] = [];
  const activities = scalingActivities({ autoScaling, clock, hit });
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
        const addresses = await dns.addresses(name, signal);
        history.sawAddresses(name, addresses, { askedMs, seenMs: clock.now() });
      }),
    );
  };

  const told = new Set<string>();
  const repeat = async (
    what: string,
    look: (signal: AbortSignal) => Promise<void>,
    pace: () => number,
  ): Promise<void> => {
    while (!closed.signal.aborted) {
      const startMs = clock.now();
      try {
        await withDeadline(clock, timeoutMs, what, look);
      } catch (error) {
        const why = messageOf(error);
        if (!told.has(what + why) && !closed.signal.aborted) note({ code: "unreadable", what, why });
        told.add(what + why);
      }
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

  await withDeadline(clock, timeoutMs * 2, "the platform", async (signal) => {
    await Promise.all([lookAtMachines(signal), lookAtVolumes(signal), lookAtActivities(signal)]);
  });
  const loops = Promise.all([
    repeat("instances and groups", lookAtMachines, byPace(everyMs)),
    repeat("volumes", lookAtVolumes, byPace(everyMs)),
    repeat("scaling activities", lookAtActivities, byPace(activitiesEveryMs)),
    repeat("names", lookAtNames, byPace(dnsEveryMs)),
  ]);
  return {
    latest: () => newest,
    next: (signal) => views.next(signal),
    nextVolumes: (signal) => volumeLists.next(signal),
    activities: () => newestActivities,
    async close() {
      closed.abort(new Error("the run ended"));
      for (const room of [views, volumeLists]) room.call().reject(new Error("the run ended"));
      // A look under way ends by itself, within its deadline; nobody waits for what it sees.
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

/** For rejections that are reported elsewhere. */
function ignore(): void {
  // The same rejection reaches whoever asked, or the journal.
}
