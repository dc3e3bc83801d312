import type { EntryBodies } from "../../journal/index.ts";
import type { EventHistory } from "../run-history.ts";

/** Adds what an entry says of a probe's events. */
export function addEvents(
  all: Map<string, EventHistory>,
  { probe, keys, published, arrived, ended }: EntryBodies["events"],
  zeroMs: number,
): void {
  const events = all.get(probe) ?? { keys, sentMs: [], ackedMs: [], arrivals: [], ended: null };
  all.set(probe, events);
  for (let at = 0; at < published.length; at += 3) {
    const [n, sent, tookMs] = [published[at]!, published[at + 1]!, published[at + 2]!];
    events.sentMs[n] = sent - zeroMs;
    events.ackedMs[n] = tookMs < 0 ? Infinity : sent - zeroMs + tookMs;
  }
  for (let at = 0; at < arrived.length; at += 2) events.arrivals.push(arrived[at]!, arrived[at + 1]! - zeroMs);
  if (ended)
    events.ended = {
      readUntilMs: ended.readUntil - zeroMs,
      lostMs: ended.lostMs,
      ...(ended.inHand === undefined ? {} : { inHand: ended.inHand }),
    };
}
