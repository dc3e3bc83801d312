import { isDeepStrictEqual } from "node:util";
import { maxWeightOf, zoneSpread, type Clock, type Group } from "../core/index.ts";
import type { EntryBodies, Journal } from "../journal/index.ts";
import type { HitTarget } from "../kinds/index.ts";
import { launchesFail, membersThere, type PlatformView, type PlatformWatch } from "../platform/index.ts";

interface CapacityInput {
  readonly journal: Pick<Journal, "append" | "runTime">;
  readonly clock: Clock;
  hit(): readonly HitTarget[];
}

interface Reading {
  readonly capacity: Omit<EntryBodies["capacity"], "notYet" | "seen">;
  readonly serving: ReadonlySet<string>;
  readonly isFailing: boolean;
}

const retryMs = 100;

/**
 * Records the capacity of each group that was hit: before, at each change, and at the end. It makes no calls of its own.
 *
 * @returns a function that stops it
 */
export function followCapacity(platform: PlatformWatch, input: CapacityInput): () => Promise<void> {
  const { journal, clock } = input;
  const stopped = new AbortController();
  const followed = new Map<string, { readonly before: Group; last: Reading }>();
  let previous = platform.latest();
  const write = ({ capacity }: Reading, notYetMs: number, seenMs: number): void =>
    journal.append("capacity", { ...capacity, notYet: journal.runTime(notYetMs), seen: journal.runTime(seenMs) });

  const compare = (earlier: PlatformView, view: PlatformView): void => {
    const hit = input.hit();
    for (const before of earlier.groups) {
      // The recovery of its target says all there is about a single machine.
      const isSingle = before.desired <= 1 && before.zones.length === 1;
      if (isSingle || followed.has(before.name) || !hit.some(({ group }) => group === before.name)) continue;
      const last = read(before, earlier, new Set(), false);
      followed.set(before.name, { before, last });
      write(last, earlier.askedMs, earlier.seenMs);
    }
    const killed = new Set(hit.filter(({ survives, isUnsure }) => !survives && !isUnsure).map(({ id }) => id));
    const activities = platform.activities();
    for (const [name, one] of followed) {
      const { before, last } = one;
      // In a large account, each poll lists the activities of one group.
      const isFailing = activities.some(({ group }) => group === name)
        ? launchesFail(name, activities)
        : last.isFailing;
      const now = read(before, view, killed, isFailing);
      one.last = now;
      if (isDeepStrictEqual(now.capacity, last.capacity)) continue;
      // AWS reports a loss late: it may date from the call that caused it.
      const lost = hit.filter(({ id }) => last.serving.has(id) && !now.serving.has(id));
      write(now, Math.min(earlier.askedMs, ...lost.flatMap(({ sentMs }) => sentMs ?? [])), view.seenMs);
    }
  };

  const following = (async () => {
    while (!stopped.signal.aborted) {
      // The watch itself notes a failed poll, which only widens the error bars here.
      const view = await platform.next(stopped.signal).catch(() => undefined);
      if (view && previous) compare(previous, view);
      if (view) previous = view;
      else if (!stopped.signal.aborted) await clock.sleep(retryMs);
    }
  })();
  return async () => {
    stopped.abort(new Error("the run ended"));
    await following;
    if (previous) for (const { last } of followed.values()) write(last, previous.askedMs, previous.seenMs);
  };
}

function read(before: Group, view: PlatformView, killed: ReadonlySet<string>, isFailing: boolean): Reading {
  const group = view.groups.find(({ name }) => name === before.name) ?? { ...before, members: [] };
  const members = membersThere(group, view, killed);
  return {
    capacity: {
      group: group.name,
      // An autoscaler lowers the size when it gives up on a launch.
      desired: isFailing ? Math.max(before.desired, group.desired) : group.desired,
      zones: zoneSpread(members, before.zones),
      maxWeight: maxWeightOf(members),
      rebalances: !group.suspended.includes("AZRebalance"),
      ...(group.prefersReservations && { prefersReservations: true }),
    },
    serving: new Set(members.map(({ instanceId }) => instanceId)),
    isFailing,
  };
}
