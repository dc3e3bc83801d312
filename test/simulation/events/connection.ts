import { ExpectedError } from "../../../runner/core/errors.ts";
import type {
  Backlog,
  ClusterState,
  EventLog,
  PublishedEvent,
  TopicReader,
} from "../../../runner/platform/events/event-log.ts";
import type { FailureKind } from "../../../runner/platform/http/request.ts";
import { retryUntil } from "../../../runner/platform/events/retry.ts";
import { Happenings } from "../happenings.ts";
import type { SimulatedProcess } from "../process.ts";
import type { Standing } from "./containers.ts";
import type { EventFates } from "./fates.ts";
import type { SimulatedStream, StoredEvent, Taken } from "./stream.ts";

interface ConnectionInput {
  readonly process: SimulatedProcess;
  readonly brokers: readonly string[];
  readonly fates: EventFates;
  standingOf(broker: string): Standing;
  streamOf(topic: string): SimulatedStream;
  backlog(topic: string, group: string): Backlog;
  readonly streams: ReadonlyMap<string, SimulatedStream>;
  append(event: StoredEvent, done: (taken: Taken) => void): void;
}

const legMs = 0.5;
const dialMs = 100;
/** How long until the client leaves a silent broker for another. */
const silentMs = 2_000;

/** One harness process's client, connected to one broker at a time. */
export class EventConnection implements EventLog {
  readonly #input: ConnectionInput;
  readonly #happenings: Happenings;
  /** Undefined while disconnected. */
  #broker: string | undefined;
  readonly #waiting = new Set<(why?: FailureKind) => void>();
  readonly #readers = new Set<() => void>();

  constructor(input: ConnectionInput) {
    this.#input = input;
    this.#happenings = new Happenings(input.process.clock, () => this.changed());
    this.#broker = this.#working()[0];
  }

  changed(): void {
    const broker = this.#broker;
    if (broker === undefined) {
      if (this.#working().length > 0)
        this.#happenings.later("dial", dialMs, () => void (this.#broker ??= this.#working()[0]));
    } else if (!this.#isConnected()) {
      const isOver = this.#input.standingOf(broker) === "ended";
      this.#happenings.later(
        `${broker} ${isOver ? "has ended" : "is silent"}`,
        isOver ? legMs : silentMs,
        () => void (this.#isConnected() || this.#disconnect()),
      );
    }
    this.follow();
  }

  follow(): void {
    if (this.#isConnected()) for (const read of this.#readers) read();
  }

  publish({ topic, key, text }: PublishedEvent, done: (why?: FailureKind) => void): void {
    const {
      process: { clock },
      fates,
      append,
    } = this.#input;
    if (this.#broker === undefined) return done("unreachable");
    this.#waiting.add(done);
    fates.sent(text, clock.now());
    const answer = (taken: Taken): void => {
      // Nobody can answer.
      if (taken === "lost" || !this.#isConnected()) return;
      clock.schedule(clock.now() + legMs, () => {
        if (!this.#waiting.delete(done)) return;
        if (taken === "stored") fates.acked(text, clock.now());
        done(taken === "stored" ? undefined : "unreachable");
      });
    };
    clock.schedule(clock.now() + legMs, () => void (this.#isConnected() && append({ topic, key, text }, answer)));
  }

  /** Drills don't call this, and forecasts aren't simulated. */
  async kept(): Promise<never> {
    throw new ExpectedError("the simulated brokers do not tell who keeps what");
  }

  async describe(topic: string): ReturnType<EventLog["describe"]> {
    this.#input.streamOf(topic);
    return { partitions: 1, denied: [] };
  }

  async state(patterns?: readonly string[]): Promise<ClusterState> {
    const { process, brokers, streams } = this.#input;
    await process.clock.sleep(2 * legMs);
    const working = this.#working();
    if (working.length === 0) throw new ExpectedError("no broker answers");
    return {
      brokers: brokers.map((name) => ({ name, id: name, hosts: [name], isUp: working.includes(name) })),
      topics: [...streams]
        .filter(([name]) => patterns?.some((pattern) => pattern === "*" || pattern.startsWith(`${name}.`)) ?? true)
        .map(([name, stream]) => ({ name, subjects: [`${name}.>`], partitions: [stream.state()] })),
    };
  }

  async quorum(): ReturnType<EventLog["quorum"]> {
    return { unknown: "the simulated brokers have no controllers", isPermanent: true };
  }

  async groups(): ReturnType<EventLog["groups"]> {
    return [];
  }

  async read(topic: string, arrived: (text: string) => void): Promise<TopicReader> {
    const {
      process: { clock },
      streamOf,
    } = this.#input;
    const stream = streamOf(topic);
    let next = stream.length;
    let isOver = false;
    const read = (): void => {
      // Brokers that lost their disks start counting again.
      for (next = Math.min(next, stream.length); next < stream.length; next += 1) {
        const event = stream.at(next);
        if (event.topic === topic) clock.schedule(clock.now() + legMs, () => void (isOver || arrived(event.text)));
      }
    };
    this.#readers.add(read);
    return {
      stop: async () => {
        isOver = true;
        this.#readers.delete(read);
      },
      readAgain: (found, signal) =>
        retryUntil(signal, clock, async () => {
          if (!this.#isConnected() || !stream.hasLeader()) throw new Error("no broker answers");
          for (let at = 0; at < stream.length; at += 1) if (stream.at(at).topic === topic) found(stream.at(at).text);
          return { isTrimmed: false };
        }),
    };
  }

  async inHand(): Promise<number> {
    return 0;
  }

  async backlog(topic: string, group: string): Promise<Backlog[]> {
    const {
      process: { clock },
      streamOf,
      backlog,
    } = this.#input;
    const stream = streamOf(topic);
    await clock.sleep(2 * legMs);
    if (!this.#isConnected() || !stream.hasLeader()) throw new Error("no broker answers");
    return [backlog(topic, group)];
  }

  async close(): Promise<void> {
    this.#readers.clear();
  }

  #working(): string[] {
    return this.#input.brokers.filter((broker) => this.#input.standingOf(broker) === "runs");
  }

  #isConnected(): boolean {
    return this.#broker !== undefined && this.#input.standingOf(this.#broker) === "runs";
  }

  #disconnect(): void {
    this.#broker = undefined;
    const lost = [...this.#waiting];
    this.#waiting.clear();
    for (const done of lost) done("reset");
  }
}
