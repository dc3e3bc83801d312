import {
  messageOf,
  type Change,
  type Clock,
  type WatchedCollection,
  type WatchedObject,
  type WatchScope,
} from "../../core/index.ts";
import { isAsNewAs, isNewer, snapshotOf, type Snapshot } from "./check.ts";
import type { KubernetesConnection, KubernetesRequest } from "./connection.ts";
import { inFewWords, KubernetesFailure, pauseAfter } from "./failure.ts";
import { linesOf } from "../network.ts";
import { listAll, pageSize } from "./list.ts";
import { queryOf, requestFor, resources } from "./api.ts";

export type KubernetesApi = Pick<KubernetesConnection, "request" | "stream">;

interface WatchInput<T> {
  readonly api: KubernetesApi;
  readonly clock: Clock;
  readonly scope: WatchScope;
  shrink(raw: never): T;
  note(text: string): void;
}

export interface OpenCollection<T extends WatchedObject> extends WatchedCollection<T> {
  close(): Promise<void>;
}

const openDeadlineMs = 5_000;
const checkDeadlineMs = 2_000;
const checksAtOnce = 3;
/** The server is asked to end each watch after this; one that doesn't is broken. Before that it sends a bookmark. */
const lastsMs = { small: 10_000, large: 4_000 };
const overdueMs = 2_000;
/**
 * When a watch of a large collection is silent, it is compared with a full list of versions: after `stream` on one
 * stream if the server is known to send bookmarks, or after the longer times across streams.
 */
const silentMs = { stream: 3_500, all: 10_000, withoutBookmarks: 60_000 };
/** How long a watch may take to deliver what a list shows, waited in these steps; after that it has stalled. */
const graceMs = [0, 50, 150, 300];
/** A reopened watch first replays what it missed; for a large collection there is no way to tell when that is over. */
const replayMs = 100;
const tickMs = 50;
const lateMs = 20;
const retry = { firstMs: 20, mostMs: 1_000 };
/** A watch that ends sooner than this has failed, and is reopened with back-off. */
const shortMs = 200;
const sayAgainMs = 60_000;

interface RawEvent {
  readonly type: string;
  readonly object: {
    readonly metadata?: { readonly uid: string; readonly resourceVersion: string };
    readonly code?: number;
    readonly message?: string;
  };
}

/** The server no longer has the watch's position, or the watch is no longer trusted: list again. */
class ListAgain extends Error {}

/**
 * Lists a collection once, in pages, and follows it from there. A watch that ends resumes where it left off; if its
 * position has expired (410), it lists again.
 *
 * A silent watch proves nothing: it may have stalled. So an independent read keeps confirming it: for small collections
 * by comparing all versions, for large ones by checking that the server answers and that bookmarks arrive. Anything
 * unconfirmed is in doubt, and a missed change causes a new list. The library's own `Watch` can't do that: it ends
 * streams that are quiet for 30 seconds, and swallows errors in its callbacks. See `docs/design/clients.md`.
 *
 * @throws KubernetesFailure when it can't be listed
 */
export async function watchCollection<T extends WatchedObject>(input: WatchInput<T>): Promise<OpenCollection<T>> {
  const watch = new CollectionWatch(input);
  await watch.start();
  return watch;
}

class CollectionWatch<T extends WatchedObject> implements OpenCollection<T> {
  readonly items = new Map<string, T>();
  readonly #input: WatchInput<T>;
  readonly #call: KubernetesRequest;
  readonly #selector: Readonly<Record<string, string>>;
  readonly #closed = new AbortController();
  readonly #listeners = new Set<(change: Change<T>) => void>();
  readonly #waiting = new Set<() => void>();
  #heard = "";
  #listAgain = false;
  #stream: AbortController | undefined;
  #openedMs = 0;
  #heardMs = 0;
  #sendsBookmarks = false;
  #broken = false;
  /** The open stream has caught up with what it missed. */
  #whole = false;
  #why = "";
  /** When a list last agreed with `items`. For a large collection, that list has only one object. */
  #confirmedMs: number | undefined;
  /** When `items` was last known to be correct: any missed change happened later. */
  #completeMs = 0;
  #checkedMs = Number.NEGATIVE_INFINITY;
  #checking = 0;
  #comparesAll = false;
  #checkWhy: string | undefined;
  /** How long a change may have been in transit, estimated from request latency. */
  #lagMs = 50;
  #tickedMs: number;
  /** When this process is known to have last read its sockets. */
  #presentMs: number;
  #takeBackTick = (): void => {};
  #saidMs = Number.NEGATIVE_INFINITY;
  #running: Promise<void> | undefined;

  constructor(input: WatchInput<T>) {
    const { collection, namespace } = input.scope;
    this.#input = input;
    this.#call = requestFor("watch", { resource: resources[collection], namespace });
    this.#selector = queryOf(input.scope);
    this.#tickedMs = this.#presentMs = input.clock.now();
  }

  async start(): Promise<void> {
    await this.#list();
    this.#tick();
    this.#running = this.#run();
  }

  doubt(): string | undefined {
    const { resource, namespace } = this.#call;
    if (!this.#stream) return `the watch of ${resource} is interrupted${this.#why && `: ${this.#why}`}`;
    if (!this.#whole) {
      const which = `${resource}${namespace === undefined ? "" : ` in ${namespace}`}`;
      return this.#checkWhy === undefined
        ? `the API server has not yet confirmed the watch of ${which}`
        : `the API server does not list ${which}: ${this.#checkWhy}`;
    }
    if (this.#input.clock.now() - this.#confirmedMs! <= 2.5 * this.#checkEveryMs()) return undefined;
    return `the watch of ${resource} is silent, and the list does not answer${this.#checkWhy === undefined ? "" : `: ${this.#checkWhy}`}`;
  }

  async settled(signal: AbortSignal): Promise<void> {
    while (this.doubt() !== undefined) {
      signal.throwIfAborted();
      this.#closed.signal.throwIfAborted();
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#waiting.add(resolve);
      const abort = (): void => resolve();
      signal.addEventListener("abort", abort, { once: true });
      await promise;
      this.#waiting.delete(resolve);
      signal.removeEventListener("abort", abort);
    }
  }

  onChange(listener: (change: Change<T>) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    this.#closed.abort(new Error("the run ended"));
    this.#takeBackTick();
    this.#wake();
    await this.#running;
  }

  #wake(): void {
    for (const resolve of this.#waiting) resolve();
  }

  /** A large collection is only listed again if it has to be. */
  #isLarge(): boolean {
    return this.items.size > pageSize;
  }

  #checkEveryMs(): number {
    return this.#isLarge() ? 1_000 : 1_000 + 2 * this.items.size;
  }

  async #run(): Promise<void> {
    const { clock } = this.#input;
    let failures = 0;
    while (!this.#closed.signal.aborted) {
      const startMs = clock.now();
      let failure: unknown;
      try {
        if (this.#listAgain) await this.#list();
        await this.#follow();
        this.#why = "the server ended it";
        failures = clock.now() - startMs < shortMs ? failures + 1 : 0;
      } catch (error) {
        if (error instanceof ListAgain || isExpired(error)) this.#listAgain = true;
        this.#why = inFewWords(error);
        this.#broken = true;
        failures += 1;
        failure = error;
      }
      await this.#nap(
        failures === 0 ? 0 : pauseAfter(failure, Math.min(retry.mostMs, retry.firstMs * 2 ** (failures - 1))),
      );
    }
  }

  /** @returns false if the watch was closed in the meantime */
  async #nap(durationMs: number): Promise<boolean> {
    try {
      await this.#input.clock.sleep(durationMs, this.#closed.signal);
    } catch (error) {
      if (!this.#closed.signal.aborted) throw error;
    }
    return !this.#closed.signal.aborted;
  }

  /** Lists all pages, and reports any differences as changes. */
  async #list(): Promise<void> {
    const { api, clock, scope, shrink } = this.#input;
    const askedMs = clock.now();
    const { collection } = scope;
    const listed = await listAll(api, resources[collection], scope, shrink, { signal: this.#closed.signal });
    const found = new Map(listed.items.map((item) => [item.uid, item]));
    const first = this.#confirmedMs === undefined;
    const notYetMs = first ? askedMs : this.#completeMs;
    const seenMs = clock.now();
    this.#heard = listed.resourceVersion;
    this.#heardMs = seenMs;
    this.#confirmedMs = this.#completeMs = askedMs;
    this.#listAgain = false;
    for (const before of [...this.items.values()]) {
      if (found.has(before.uid)) continue;
      this.items.delete(before.uid);
      this.#tell({ before, after: undefined, notYetMs, seenMs, live: false });
    }
    for (const after of found.values()) {
      const before = this.items.get(after.uid);
      this.items.set(after.uid, after);
      if (!first && before?.version !== after.version) this.#tell({ before, after, notYetMs, seenMs, live: false });
    }
  }

  async #follow(): Promise<void> {
    const { api, clock } = this.#input;
    const stream = new AbortController();
    const query = {
      ...this.#selector,
      watch: true,
      allowWatchBookmarks: true,
      resourceVersion: this.#heard,
      timeoutSeconds: (this.#isLarge() ? lastsMs.large : lastsMs.small) / 1_000,
    };
    const signal = AbortSignal.any([stream.signal, this.#closed.signal]);
    const bytes = await api.stream({ ...this.#call, query }, { signal, deadlineMs: openDeadlineMs });
    this.#stream = stream;
    this.#openedMs = clock.now();
    // Silence doesn't count while no stream could be opened.
    if (this.#broken) this.#heardMs = this.#openedMs;
    this.#broken = false;
    this.#check();
    try {
      for await (const line of linesOf(bytes)) this.#hear(JSON.parse(line) as RawEvent);
      // The end of a stream arrives in order too, after all of its events.
      this.#deliveredUpToNow();
    } finally {
      this.#stream = undefined;
      this.#whole = false;
    }
  }

  #hear({ type, object }: RawEvent): void {
    const { clock, shrink } = this.#input;
    if (type === "ERROR") {
      if (object.code === 410) throw new ListAgain("the position is too old");
      throw new Error(object.message ?? "the server reports an error");
    }
    const seenMs = clock.now();
    this.#heardMs = seenMs;
    this.#deliveredUpToNow();
    const { resourceVersion, uid } = object.metadata!;
    if (isNewer(resourceVersion, this.#heard)) this.#heard = resourceVersion;
    if (type === "BOOKMARK") {
      this.#sendsBookmarks = true;
      return;
    }
    const before = this.items.get(uid);
    const notYetMs = this.#notYetMs(seenMs);
    if (type === "DELETED") {
      this.items.delete(uid);
      if (before) this.#tell({ before, after: undefined, notYetMs, seenMs, live: this.#whole });
      return;
    }
    const after = shrink(object as never);
    if (before && !isNewer(after.version, before.version)) return;
    this.items.set(uid, after);
    this.#tell({ before, after, notYetMs, seenMs, live: this.#whole });
  }

  #deliveredUpToNow(): void {
    if (this.#whole && this.#isLarge()) this.#completeMs = this.#notYetMs(this.#input.clock.now());
  }

  /** The earliest time at which a change that arrives now can have happened. */
  #notYetMs(seenMs: number): number {
    if (!this.#whole) return Math.min(this.#completeMs, seenMs);
    return Math.max(this.#completeMs, Math.min(seenMs - this.#lagMs, this.#presentMs));
  }

  #tell(change: Change<T>): void {
    for (const listener of this.#listeners) {
      try {
        listener(change);
      } catch (error) {
        // A failing listener must not end the watch for the others, or fail silently.
        this.#input.note(`a change to ${this.#call.resource} could not be processed: ${messageOf(error)}`);
      }
    }
  }

  #tick(): void {
    const { clock } = this.#input;
    const nowMs = clock.now();
    // After a stall, timers run before sockets are read: data read now may have arrived at any time during the stall.
    this.#presentMs = nowMs - this.#tickedMs > tickMs + lateMs ? this.#tickedMs : nowMs;
    this.#tickedMs = nowMs;
    const large = this.#isLarge();
    if (this.#stream && nowMs - this.#openedMs > (large ? lastsMs.large : lastsMs.small) + overdueMs) {
      this.#stream.abort(new Error("the server did not end it in time"));
    } else if (this.#stream && large && !this.#comparesAll && this.#isSilent(nowMs)) this.#checkSilence();
    if (nowMs - this.#checkedMs >= this.#checkEveryMs()) this.#check();
    this.#takeBackTick = clock.schedule(nowMs + tickMs, () => this.#tick());
  }

  #isSilent(nowMs: number): boolean {
    if (!this.#sendsBookmarks) return nowMs - this.#heardMs > silentMs.withoutBookmarks;
    return nowMs - this.#heardMs > silentMs.all || nowMs - Math.max(this.#heardMs, this.#openedMs) > silentMs.stream;
  }

  /**
   * A real server sends bookmarks only after a change: silence is a stall, or a collection in which nothing happens.
   */
  #checkSilence(): void {
    const { api, clock, scope } = this.#input;
    const askedMs = clock.now();
    this.#comparesAll = true;
    const conclude = (isQuiet: boolean): void => {
      this.#comparesAll = false;
      if (isQuiet) {
        this.#heardMs = clock.now();
        this.#completeMs = Math.max(this.#completeMs, askedMs);
      } else if (!this.#closed.signal.aborted) this.#distrust();
    };
    snapshotOf(api, scope, "all", { signal: this.#closed.signal, deadlineMs: checkDeadlineMs })
      .then((snapshot) => this.#catchesUp(snapshot))
      .then(conclude, () => conclude(false));
  }

  async #catchesUp(snapshot: Snapshot): Promise<boolean> {
    for (const napMs of graceMs) {
      if (napMs > 0 && !(await this.#nap(napMs))) return false;
      if (isAsNewAs(snapshot, this.items, this.#heard)) return true;
    }
    return false;
  }

  #check(): void {
    if (this.#checking >= checksAtOnce || this.#closed.signal.aborted) return;
    this.#checkedMs = this.#input.clock.now();
    this.#checking += 1;
    this.#compare().then(
      () => {
        this.#checking -= 1;
        this.#checkWhy = undefined;
        this.#wake();
      },
      (error: unknown) => {
        this.#checking -= 1;
        this.#checkWhy = inFewWords(error);
      },
    );
  }

  /** Lists independently of the watch, and waits until the watch has delivered everything that the list shows. */
  async #compare(): Promise<void> {
    const { api, clock, scope } = this.#input;
    const askedMs = clock.now();
    const stream = this.#stream;
    const large = this.#isLarge();
    const snapshot = await snapshotOf(api, scope, large ? 1 : pageSize, {
      signal: this.#closed.signal,
      deadlineMs: checkDeadlineMs,
    });
    this.#lagMs = clock.now() - askedMs;
    if (large && !this.#whole && !(await this.#nap(replayMs))) return;
    const isConfirmed = await this.#catchesUp(snapshot);
    if (isConfirmed) this.#confirmedMs = Math.max(this.#confirmedMs!, askedMs);
    if (isConfirmed && snapshot.complete) this.#completeMs = Math.max(this.#completeMs, askedMs);
    if (!stream || stream !== this.#stream || this.#closed.signal.aborted) return;
    if (isConfirmed) this.#whole = true;
    else this.#distrust();
  }

  #distrust(): void {
    const { clock, note, scope } = this.#input;
    const nowMs = clock.now();
    if (nowMs - this.#saidMs > sayAgainMs) {
      this.#saidMs = nowMs;
      const where = scope.namespace === undefined ? "" : ` in namespace ${scope.namespace}`;
      note(
        `the watch of ${scope.collection}${where} had stalled: it was open, but missed changes that the list shows; listing again`,
      );
    }
    this.#whole = false;
    this.#listAgain = true;
    this.#stream?.abort(new ListAgain("it had stalled"));
  }
}

function isExpired(error: unknown): boolean {
  return error instanceof KubernetesFailure && error.status === 410;
}
