import type { Clock, ClusterWatch, Heartbeats, Moment } from "../core/index.ts";
import { leasesOfNodes } from "../kinds/index.ts";

/** A kubelet renews its lease after a quarter of its duration. */
const renewedAfter = 0.25;
/** A renewal is late when it takes this many times the longest so far. */
const late = 1.3;

interface Beat {
  heardMs: number;
  /** The longest interval between renewals so far. */
  usualMs: number;
  isLate: boolean;
}

export async function followHeartbeats(cluster: ClusterWatch, clock: Clock): Promise<Heartbeats & { close(): void }> {
  const leases = await cluster.open({ collection: "leases", namespace: leasesOfNodes });
  const beats = new Map<string, Beat>();
  const listeners = new Set<Parameters<Heartbeats["onChange"]>[0]>();
  const tell = (moment: Moment & { readonly isTurn: boolean }): void =>
    listeners.forEach((listener) => listener(moment));
  const lateMs = ({ heardMs, usualMs }: Beat): number => heardMs + late * usualMs;
  // A lease's age at the start is unknown: its timestamp is from the node's clock.
  for (const { name, lastsMs } of leases.items.values())
    beats.set(name, { heardMs: clock.now(), usualMs: renewedAfter * lastsMs, isLate: false });
  const end = leases.onChange(({ after, before, ...moment }) => {
    const { name, lastsMs } = (after ?? before)!;
    const last = beats.get(name);
    if (!after) return void beats.delete(name);
    const { seenMs, live } = moment;
    const tookMs = last && live && !last.isLate ? seenMs - last.heardMs : 0;
    beats.set(name, {
      heardMs: seenMs,
      usualMs: Math.max(tookMs, last?.usualMs ?? renewedAfter * lastsMs),
      isLate: false,
    });
    tell({ ...moment, isTurn: last?.isLate === true });
    look();
  });
  let takeBack = (): void => {};
  const look = (): void => {
    takeBack();
    const nowMs = clock.now();
    for (const beat of beats.values()) {
      // If no node renews its lease, the API is the one that is silent.
      if (beat.isLate || lateMs(beat) > nowMs || leases.doubt() !== undefined) continue;
      beat.isLate = true;
      tell({ notYetMs: beat.heardMs, seenMs: nowMs, live: true, isTurn: true });
    }
    const next = Math.min(...[...beats.values()].flatMap((beat) => (beat.isLate ? [] : [lateMs(beat)])));
    takeBack = next === Infinity ? () => {} : clock.schedule(Math.max(next, nowMs + 100), look);
  };
  look();
  return {
    of: (node) => beats.get(node),
    doubt: () => leases.doubt(),
    settled: (signal) => leases.settled(signal),
    onChange(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    close() {
      takeBack();
      end();
    },
  };
}
