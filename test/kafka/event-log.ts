import type { EventLog, PublishedEvent } from "../../runner/platform/events/event-log.ts";
import { afterTest } from "../scratch.ts";
import { worldFor } from "../world.ts";

/** The real client for these `events` of an environment file, until the test ends. */
export function eventLogFor(events: object): Promise<EventLog> {
  const world = worldFor({ events });
  afterTest(() => world.close());
  return world.events();
}

/** @returns `ok`, or the kind of failure with its message */
export function publish(
  log: EventLog,
  topic: string,
  text: string,
  more: Partial<PublishedEvent> = {},
): Promise<string> {
  return new Promise((resolve) =>
    log.publish({ topic, key: "0", text, timeoutMs: 20_000, ...more }, (...why) => resolve(why.join(": ") || "ok")),
  );
}

/** Reads a topic until the test ends. */
export async function follow(log: EventLog, topic: string) {
  const arrived: string[] = [];
  const reader = await log.read(topic, (text) => arrived.push(text));
  afterTest(() => reader.stop());
  return {
    arrived,
    async readAgain(timeoutMs = 20_000) {
      const found: string[] = [];
      return { found, ...(await reader.readAgain((text) => found.push(text), AbortSignal.timeout(timeoutMs))) };
    },
  };
}

/** The numbers of the events that a journal has as acknowledged, and that none of these texts names. */
export function absentEvents(journal: string, texts: readonly string[]): number[] {
  const stored = new Set(texts.map((text) => Number(/\.events\.(\d+)"/.exec(text)?.[1])));
  const sent = journal
    .trim()
    .split("\n")
    .flatMap((line) => (JSON.parse(line) as { published?: number[] }).published ?? []);
  return sent.filter((n, at) => at % 3 === 0 && sent[at + 2]! >= 0 && !stored.has(n));
}
