import { messageOf, withDeadline, type Answer, type Clock } from "../../../core/index.ts";
import type { EventOutcomes } from "../../../kinds/index.ts";
import type { EventLog, Sender, TopicReader } from "../../../platform/index.ts";

type Ended = NonNullable<EventOutcomes["ended"]>;

interface EventFlowInput {
  readonly log: Pick<EventLog, "publish" | "inHand">;
  /** Whether the events are read back from a consumer's output. */
  readonly isConsumed: boolean;
  readonly topic: string;
  /** The body to publish, with `{id}` and `{key}` placeholders. */
  readonly text: string;
  readonly prefix: string;
  readonly keys: number;
  /** A key's partition is the key modulo this. */
  readonly partitions: number;
  readonly timeoutMs: number;
  /** An acknowledged event that hasn't arrived after this long is overdue. */
  readonly overdueMs: number;
  /** After this long it is lost. */
  readonly lostMs: number;
  readonly clock: Clock;
  /** Receives the outcomes of events, a few times per second. */
  record(fates: EventOutcomes): void;
}

const recordEveryMs = 250;
const lookEveryMs = 20;
/** Events in flight at the end of the run normally arrive within this time. */
const soonMs = 1_000;
/** How long a reader that is told to give up may take to say why. */
const graceMs = 10_000;

/** Tracks numbered events from publishing until they are read back. Event n has the key n modulo `keys`. */
export class EventFlow {
  readonly #input: EventFlowInput;
  /** Published but not yet acknowledged: when each was sent. */
  readonly #sent = new Map<number, number>();
  /** Acknowledged but not yet arrived: when each was acknowledged, oldest first. */
  readonly #owed = new Map<number, number>();
  /** Arrived before the acknowledgement did. */
  readonly #early = new Set<number>();
  /** The latest event of each key that has arrived. */
  readonly #newest: number[] = [];
  readonly #unacknowledged = new Set<number>();
  /** The latest event that each partition has acknowledged. */
  readonly #accepted: number[] = [];
  /** The partitions that have not acknowledged their latest event, or any. */
  readonly #unproven: Set<number>;
  #ended: Ended | undefined;
  #readBack: NonNullable<Ended["readBack"]> = { found: [], error: "the run ended early" };
  #next = 0;
  #lastAckMs = -Infinity;
  #lastArrivalMs = -Infinity;
  #published: number[] = [];
  #arrived: number[] = [];
  #takeBack: (() => void) | undefined;

  constructor(input: EventFlowInput) {
    this.#input = input;
    this.#unproven = new Set(Array.from({ length: input.partitions }).keys());
  }

  /** Each send publishes the next event. A response after the request was abandoned still counts for the event. */
  readonly sender: Sender = {
    send: (done) => {
      let isOver = false;
      this.#publish((...result) => void (isOver || done(...result)));
      return () => void (isOver = true);
    },
    close: () => {},
  };

  /** Takes an event that was read back, ignoring those that aren't ours. */
  arrived(text: string): void {
    const { keys, clock } = this.#input;
    const n = this.#numberIn(text);
    if (n === undefined || this.#ended) return;
    const nowMs = clock.now();
    this.#lastArrivalMs = nowMs;
    if (!this.#owed.delete(n) && this.#sent.has(n)) this.#early.add(n);
    this.#newest[n % keys] = Math.max(n, this.#newest[n % keys] ?? n);
    this.#arrived.push(n, nowMs);
    this.#recordSoon();
  }

  /** Whether events are getting through right now. Lost events will never arrive, so they don't count here. */
  delivery(): Answer {
    const { overdueMs, lostMs, keys, partitions, clock } = this.#input;
    const nowMs = clock.now();
    for (const [n, ackedMs] of this.#owed) {
      if (nowMs - ackedMs <= overdueMs) break;
      const isLost = nowMs - ackedMs > lostMs && this.#newest[n % keys]! > n;
      if (!isLost) return { value: "bad", why: "events are overdue" };
    }
    if (nowMs - this.#lastArrivalMs > overdueMs) return { value: "unknown", why: "no events are in flight" };
    // Publishing looks fine between two turns of a partition that is down.
    return partitions > 1 && this.#unproven.size > 0
      ? { value: "good", inProgress: true, why: "not every partition accepts events" }
      : { value: "good" };
  }

  /** Finds out which events the log still has. @throws the reason of `stop` */
  async readBack(reader: TopicReader, timeoutMs: number, stop: AbortSignal): Promise<void> {
    const { clock } = this.#input;
    this.#ended = await this.#settle(stop);
    const isFound = new Uint8Array(this.#next);
    const found = (text: string): void => {
      const n = this.#numberIn(text);
      if (n !== undefined) isFound[n] = 1;
    };
    const isComplete = (): boolean => isFound.every((is, n) => is === 1 || this.#unacknowledged.has(n));
    const late = new AbortController();
    const cancel = clock.schedule(clock.now() + timeoutMs, () => late.abort());
    const read = async (): Promise<undefined> => {
      await reader.readAgain(found, late.signal);
      if (isComplete()) return;
      // A replica that lags may have served that read.
      await clock.sleep(soonMs, stop);
      const { isTrimmed } = await reader.readAgain(found, late.signal);
      if (isTrimmed && !isComplete())
        throw new Error("retention or compaction has removed events; read from a topic that keeps them");
    };
    const error = await withDeadline(clock, timeoutMs + graceMs, "the brokers", read, stop).catch(messageOf);
    cancel();
    late.abort();
    stop.throwIfAborted();
    this.#readBack = { found: rangesOf(isFound), ...(error !== undefined && { error }) };
  }

  /** Writes the last record. */
  async finish(): Promise<void> {
    this.#ended ??= await this.#settle();
    this.#takeBack?.();
    this.#record({ ...this.#ended, readBack: this.#readBack });
  }

  #numberIn(text: string): number | undefined {
    const { prefix } = this.#input;
    const at = text.indexOf(prefix);
    const n = at < 0 ? NaN : Number.parseInt(text.slice(at + prefix.length, at + prefix.length + 12), 10);
    return n >= 0 && n < this.#next ? n : undefined;
  }

  /**
   * Waits for all acknowledged events, at most until they count as lost. If any are missing, one more event per key
   * shows whether anything is consuming at all.
   */
  async #settle(stop?: AbortSignal): Promise<Ended> {
    const { keys, lostMs, clock, log, isConsumed } = this.#input;
    const untilMs = Math.max(clock.now(), this.#lastAckMs) + lostMs;
    await this.#until(() => this.#owed.size + this.#sent.size === 0, clock.now() + soonMs);
    if (this.#owed.size > 0) {
      for (let key = 0; key < keys; key += 1) this.#publish(() => {});
      await this.#until(() => this.#owed.size === 0 || stop?.aborted === true, untilMs);
    }
    const readUntilMs = clock.now();
    // If we can't check, missing events count as lost.
    const inHand =
      isConsumed && this.#owed.size > 0
        ? await withDeadline(clock, soonMs, "the log", () => log.inHand()).catch(() => undefined)
        : undefined;
    for (const [n, sentMs] of this.#sent) {
      this.#published.push(n, sentMs, -1);
      this.#unacknowledged.add(n);
    }
    this.#sent.clear();
    return { readUntilMs, lostMs, ...(inHand === undefined ? {} : { inHand }) };
  }

  #publish(done: Parameters<Sender["send"]>[0]): void {
    const { log, topic, text, prefix, keys, partitions, timeoutMs, clock } = this.#input;
    const n = this.#next++;
    const key = `${n % keys}`;
    const sentMs = clock.now();
    this.#sent.set(n, sentMs);
    const partition = (n % keys) % partitions;
    const body = text.replaceAll("{id}", `${prefix}${n}`).replaceAll("{key}", key);
    log.publish({ topic, key, partition, timeoutMs, text: body }, (why, message) => {
      const nowMs = clock.now();
      // Already recorded at the end of the run.
      if (!this.#sent.delete(n)) return;
      this.#published.push(n, sentMs, why === undefined ? nowMs - sentMs : -1);
      const isHere = this.#early.delete(n);
      if (why === undefined) {
        this.#lastAckMs = nowMs;
        if (!isHere) this.#owed.set(n, nowMs);
        this.#accepted[partition] = Math.max(n, this.#accepted[partition] ?? n);
        this.#unproven.delete(partition);
      } else {
        this.#unacknowledged.add(n);
        if (n > (this.#accepted[partition] ?? -1)) this.#unproven.add(partition);
      }
      this.#recordSoon();
      done(why ?? "ok", undefined, message ? { explain: () => message } : undefined);
    });
  }

  async #until(isOver: () => boolean, untilMs: number): Promise<void> {
    const { clock } = this.#input;
    while (!isOver() && clock.now() < untilMs) await clock.sleep(lookEveryMs);
  }

  #recordSoon(): void {
    const { clock } = this.#input;
    this.#takeBack ??= clock.schedule(clock.now() + recordEveryMs, () => this.#record());
  }

  #record(ended?: Ended): void {
    this.#takeBack = undefined;
    const { keys, partitions, record } = this.#input;
    record({ keys, partitions, published: this.#published, arrived: this.#arrived, ...(ended && { ended }) });
    this.#published = [];
    this.#arrived = [];
  }
}

/** Where each run of ones begins, and where it has ended. */
function rangesOf(flags: Uint8Array): number[] {
  const edges: number[] = [];
  for (let n = 0; n <= flags.length; n += 1) if ((flags[n] ?? 0) !== edges.length % 2) edges.push(n);
  return edges;
}
