import type { Clock } from "../../../../runner/core/clock.ts";
import type { EventLog, PublishedEvent } from "../../../../runner/platform/events/event-log.ts";

/** An event log that the test scripts. */
export interface SampleEvents extends EventLog {
  readonly published: PublishedEvent[];
  /** What a second reading finds: at first, all that arrived. */
  stored: PublishedEvent[];
  isTrimmed: boolean;
  /** What happens to the n-th event: by default it is acknowledged after 1 ms, and read back after 2 ms. */
  fate: (n: number, event: PublishedEvent) => { readonly acked?: boolean; readonly cameAfterMs?: readonly number[] };
}

export function sampleEvents(clock: Clock): SampleEvents {
  const readers = new Map<string, (text: string) => void>();
  const later = (afterMs: number, task: () => void): void => void clock.schedule(clock.now() + afterMs, task);
  const log: SampleEvents = {
    published: [],
    stored: [],
    isTrimmed: false,
    fate: () => ({}),
    publish(event, done) {
      const { acked = true, cameAfterMs = [2] } = log.fate(log.published.push(event) - 1, event);
      later(1, () => done(acked ? undefined : "refused"));
      if (cameAfterMs.length > 0) log.stored.push(event);
      for (const afterMs of cameAfterMs) later(afterMs, () => readers.get(event.topic)?.(event.text));
    },
    async read(topic, arrived) {
      readers.set(topic, arrived);
      return {
        stop: async () => void readers.delete(topic),
        async readAgain(found) {
          for (const event of log.stored) if (event.topic === topic) found(event.text);
          return { isTrimmed: log.isTrimmed };
        },
      };
    },
    describe: async () => ({ partitions: 1, denied: [] }),
    state: async () => ({ topics: [], brokers: [] }),
    quorum: async () => ({ unknown: "it has none", isPermanent: true }),
    groups: async () => [],
    backlog: async () => [],
    inHand: async () => 0,
    kept: async () => ({ topics: [], brokers: [] }),
    close: async () => {},
  };
  return log;
}
