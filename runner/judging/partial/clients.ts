// A probe stands for many users. Where it says which client each request belongs to, such as an address, a partition
// or a node, a good answer to one client doesn't end the outage of another.
import type { RequestWindow } from "../../platform/index.ts";
import type { Attempt, EventHistory, StreamHistory } from "../run-history.ts";

/** Consecutive failures of one client. */
export interface Downtime {
  readonly client: string;
  /** When the good request before them was sent. */
  readonly beforeMs: number;
  /** When the first of them was sent, and when it had certainly failed. */
  readonly firstMs: number;
  readonly knownMs: number;
  lastMs: number;
  /** When it had certainly ended; infinite if that wasn't seen. */
  afterMs: number;
  failed: number;
  /** The longest time between two of its requests. */
  turnMs: number;
}

/** All requests of a stream that have a client, in the order in which each client sent them. */
export function* attemptsOf(
  stream: StreamHistory,
  events: EventHistory | undefined,
  timeoutMs: number,
): Iterable<Attempt> {
  yield* (stream.attempts ?? []).toSorted((a, b) => a.sentMs - b.sentMs);
  if (!stream.requests) return;
  if (events && events.partitions > 1) yield* ofPartitions(events, timeoutMs);
  for (const window of stream.requests.windows) if (window.byAddress) yield* ofWindow(window);
}

export function* ofPartitions(
  { keys, partitions, sentMs, ackedMs }: EventHistory,
  timeoutMs: number,
): Iterable<Attempt> {
  for (const [n, ms] of sentMs.entries()) {
    if (ms === undefined) continue;
    const isGood = ackedMs[n]! - ms <= timeoutMs;
    const client = `partition ${(n % keys) % partitions}`;
    yield { client, sentMs: ms, answeredMs: isGood ? ackedMs[n]! : ms + timeoutMs, isGood };
  }
}

function* ofWindow({ byAddress = {}, ok: allOk, good, bad, endMs }: RequestWindow): Iterable<Attempt> {
  const counts = Object.entries(byAddress);
  const failing = counts.filter(([, [, failed]]) => failed > 0).length;
  for (const [client, [ok, failed]] of counts) {
    if (ok > 0 && good)
      yield { client, sentMs: good.firstMs, answeredMs: allOk === 1 ? good.answeredMs : endMs, isGood: true };
    else if (bad)
      for (let n = 0; n < failed; n++)
        yield { client, sentMs: bad.firstMs, answeredMs: failing === 1 ? bad.settledMs : endMs, isGood: false };
  }
}

/** A client that misses this many turns has left, like a pod that is deleted or an address that is no longer in DNS. */
const maxMissedTurns = 4;

/** @param endMs when the stream's last request was sent */
export function downtimesOf(attempts: Iterable<Attempt>, endMs: number, maxMissed = maxMissedTurns): Downtime[] {
  const all: Downtime[] = [];
  const open = new Map<string, Downtime>();
  const goodMs = new Map<string, number>();
  const hasLeft = ({ lastMs, turnMs }: Downtime, nowMs: number): boolean =>
    turnMs > 0 && nowMs - lastMs > maxMissed * turnMs;
  const leave = (down: Downtime): void => {
    down.afterMs = down.lastMs + 2 * down.turnMs;
    open.delete(down.client);
  };
  for (const { client, sentMs, answeredMs, isGood, servedMs } of attempts) {
    if (open.has(client) && hasLeft(open.get(client)!, sentMs)) leave(open.get(client)!);
    const down = open.get(client);
    if (isGood) {
      if (down) down.afterMs = answeredMs;
      open.delete(client);
      goodMs.set(client, sentMs);
    } else if (down) {
      down.turnMs = Math.max(down.turnMs, sentMs - down.lastMs);
      down.lastMs = sentMs;
      down.failed += 1;
    } else {
      const beforeMs = servedMs ?? goodMs.get(client) ?? sentMs;
      goodMs.delete(client);
      const times = { beforeMs, firstMs: sentMs, knownMs: answeredMs, lastMs: sentMs, afterMs: Infinity };
      all.push({ client, ...times, failed: 1, turnMs: sentMs - beforeMs });
      open.set(client, all.at(-1)!);
    }
  }
  for (const down of open.values()) if (hasLeft(down, endMs)) leave(down);
  return all;
}
