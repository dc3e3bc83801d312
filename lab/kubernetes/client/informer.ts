import { messageOf } from "../../errors.ts";
import { pause } from "../../time.ts";
import type { KubeObject } from "../objects.ts";
import type { Client, Selection } from "./client.ts";
import { isGone, type WatchEvent } from "./connection.ts";
import { keyOf, type Resource } from "./resources.ts";

/** Called for each change, in the order of the server's revisions, after the store is updated. */
interface Handlers<T extends KubeObject> {
  added?(object: T): void;
  changed?(object: T, before: T): void;
  deleted?(object: T): void;
}

/** An in-memory copy of a resource's objects, with handlers for each change. */
export interface Informer<T extends KubeObject> {
  /** By `namespace/name`, or the name alone. */
  readonly store: ReadonlyMap<string, T>;
  readonly synced: Promise<void>;
  /** Objects already in the store are reported to the handlers as added. */
  on(handlers: Handlers<T>): void;
  close(): void;
}

interface InformerOptions extends Selection {
  /** Pauses before trying again, doubled each time; 200 ms to 1 s by default. */
  readonly backOff?: { readonly minMs: number; readonly maxMs: number };
  readonly watchSeconds?: () => number;
  readonly log?: (line: string) => void;
}

/** A watch that the server should have ended this long ago is dead. */
const graceForEndMs = 30_000;

/** Lists, then watches for good: resumes after a broken connection, and lists again on 410. */
export function startInformer<T extends KubeObject>(
  client: Client,
  resource: Resource<T>,
  options: InformerOptions = {},
): Informer<T> {
  const {
    backOff = { minMs: 200, maxMs: 1_000 },
    watchSeconds = () => 300 + Math.random() * 300,
    log = () => {},
    ...selection
  } = options;
  const store = new Map<string, T>();
  const listeners: Handlers<T>[] = [];
  const closing = new AbortController();
  /** The newest revision seen by list or watch; undefined before a list. */
  let position: string | undefined;
  let outdated = false;
  const synced = Promise.withResolvers<void>();

  const tell = (say: (handlers: Handlers<T>) => void): void => {
    for (const handlers of listeners) {
      try {
        say(handlers);
      } catch (error) {
        log(`${resource.plural}: a handler failed: ${error instanceof Error ? error.stack : String(error)}`);
      }
    }
  };
  const put = (object: T): void => {
    const before = store.get(keyOf(object));
    if (before && before.metadata.uid === object.metadata.uid) {
      if (before.metadata.resourceVersion === object.metadata.resourceVersion) return;
      store.set(keyOf(object), object);
      return tell((handlers) => handlers.changed?.(object, before));
    }
    if (before) remove(before);
    store.set(keyOf(object), object);
    tell((handlers) => handlers.added?.(object));
  };
  const remove = (object: T): void => {
    store.delete(keyOf(object));
    tell((handlers) => handlers.deleted?.(object));
  };

  const list = async (): Promise<void> => {
    const { items, resourceVersion } = await client.list(resource, {
      ...selection,
      resourceVersion: outdated ? undefined : "0",
    });
    if (closing.signal.aborted) return;
    const listed = new Set(items.map(keyOf));
    for (const object of [...store.values()]) if (!listed.has(keyOf(object))) remove(object);
    for (const item of items) put(item);
    [position, outdated] = [resourceVersion, false];
    synced.resolve();
  };
  const take = ({ type, object }: WatchEvent<T>): void => {
    if (closing.signal.aborted) return;
    position = object.metadata.resourceVersion ?? position;
    if (type === "BOOKMARK") return;
    if (type === "DELETED") remove(object);
    else put(object);
  };
  const watch = async (resourceVersion: string): Promise<void> => {
    const timeoutSeconds = Math.ceil(watchSeconds());
    const overdue = AbortSignal.timeout(timeoutSeconds * 1000 + graceForEndMs);
    const signal = AbortSignal.any([closing.signal, overdue]);
    for await (const event of client.watch(resource, { ...selection, resourceVersion, timeoutSeconds, signal }))
      take(event);
  };

  const run = async (): Promise<void> => {
    let pauseMs = 0;
    while (!closing.signal.aborted) {
      const before = position;
      try {
        if (position === undefined) await list();
        else await watch(position);
        pauseMs = position === before ? backOff.minMs : 0;
      } catch (error) {
        if (closing.signal.aborted) return;
        if (isGone(error)) [position, outdated] = [undefined, true];
        log(`${resource.plural}: ${messageOf(error)}`);
        pauseMs = Math.min(Math.max(position === before ? pauseMs * 2 : 0, backOff.minMs), backOff.maxMs);
      }
      // Jitter, so that the informers of a lost server don't all reconnect at once.
      if (pauseMs > 0) await pause(pauseMs * (0.75 + Math.random() * 0.5), closing.signal);
    }
  };
  const running = run();
  running.catch((error: unknown) => log(`${resource.plural}: the informer ended: ${String(error)}`));

  return {
    store,
    synced: synced.promise,
    on(handlers) {
      listeners.push(handlers);
      for (const object of [...store.values()]) handlers.added?.(object);
    },
    close: () => closing.abort(),
  };
}

interface WorkQueueOptions {
  /** Works on one key; what it throws is logged, and the key is requeued. */
  readonly work: (key: string) => Promise<void>;
  readonly retryMs: number;
  readonly log: (line: string) => void;
}

/**
 * Works on keys one at a time. A key that is added repeatedly before its turn is worked on once; one that is added
 * during its turn is worked on again. Returns the function that adds one.
 */
export function createWorkQueue({ work, retryMs, log }: WorkQueueOptions): (key: string) => void {
  const waiting = new Set<string>();
  let turn: Promise<unknown> = Promise.resolve();
  return function add(key) {
    if (waiting.has(key)) return;
    waiting.add(key);
    turn = turn
      .then(() => {
        waiting.delete(key);
        return work(key);
      })
      .catch((error: unknown) => {
        log(`${key}: ${String(error)}`);
        setTimeout(add, retryMs, key);
      });
  };
}
