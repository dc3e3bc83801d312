import type { IEvent } from "etcd3";
import type { Clock } from "../../core/index.ts";
import type { WatchEvent } from "./data.ts";
import { EtcdFailure, failureOf } from "./failure.ts";
import type { EtcdCall } from "./library.ts";
import type { EtcdLink } from "./link.ts";
import { endOfPrefix } from "./prefix.ts";

export interface WatchRequest {
  /** The first revision of each watcher on the stream; 0 starts a watcher after the member's current revision. */
  readonly from: readonly number[];
  /** Whether the stream keeps its connection open when a pause of the member makes the link dial a new one. */
  readonly keepsConnection?: boolean;
}

/** One response, with its fragments joined. */
export interface WatchResponse {
  /** The index in {@link WatchRequest.from}. A requested progress notification is for all watchers, and has none. */
  readonly watcher: number | undefined;
  /** The revision in the header. */
  readonly r: number;
  readonly events: readonly WatchEvent[];
  readonly opened: boolean;
  /** Everything before this revision is gone, which ends the watcher. */
  readonly compacted?: number;
}

export interface WatchListener {
  told(response: WatchResponse): void;
  /** The stream has failed, or the member has cancelled its last watcher. */
  ended(why: string): void;
}

/**
 * Watchers that share a gRPC stream. None can be added later, because it would be unknown whether a progress
 * notification that is already on its way applies to them.
 */
export interface WatchStream {
  /** The member may ignore this while a watcher is behind. */
  requestProgress(): void;
  /** Stops reading, so that flow control eventually blocks the member's writes to the stream. */
  pause(): void;
  resume(): void;
  /** Whether the member answers a read on the connection of this stream. */
  isConnected(timeoutMs: number): Promise<boolean>;
  /** The listener isn't called after this. */
  close(): void;
}

interface WatchInput {
  readonly prefix: string;
  readonly link: EtcdLink;
  readonly clock: Clock;
}

/** Waits until the member has confirmed every watcher: opening a stream proves nothing about the member. */
export async function watchBelow(
  input: WatchInput,
  { from, keepsConnection = false }: WatchRequest,
  listener: WatchListener,
  timeoutMs: number,
): Promise<WatchStream> {
  const closed = new AbortController();
  const open = openStream(input, from, listener, timeoutMs, () => closed.abort());
  return input.link.ask(timeoutMs, open, keepsConnection ? closed.signal : undefined);
}

function openStream(
  { prefix, clock }: WatchInput,
  from: readonly number[],
  { told, ended }: WatchListener,
  timeoutMs: number,
  onClose: () => void,
): EtcdCall<WatchStream> {
  const key = Buffer.from(prefix);
  return async (client, { deadline: _deadline, ...options }) => {
    const call = await client.watch(options);
    const { promise: opened, resolve, reject } = Promise.withResolvers<void>();
    let unconfirmed = from.length;
    let active = from.length;
    let isOver = false;
    let pending: WatchEvent[] = [];
    const close = (): void => {
      isOver = true;
      call.cancel();
      // A paused stream would never emit its end.
      call.resume();
      if (unconfirmed === 0) onClose();
    };
    const end = (why: EtcdFailure): void => {
      if (isOver) return;
      takeBack();
      close();
      if (unconfirmed === 0) ended(why.message);
      else reject(why);
    };
    const takeBack = clock.schedule(clock.now() + timeoutMs, () => end(new EtcdFailure("silent", "no answer")));
    call.on("error", (error) => end(failureOf(error)));
    call.on("end", () => end(new EtcdFailure("lost", "the member ended it")));
    call.on("data", ({ header, watch_id, created, canceled, compact_revision, fragment, events, cancel_reason }) => {
      if (isOver) return;
      for (const event of events) pending.push(eventOf(event, prefix));
      if (fragment) return;
      const [id, compacted] = [Number(watch_id), Number(compact_revision)];
      // A watcher that was refused or cancelled has promised nothing about the revision in the header.
      if (!canceled || compacted > 0)
        told({
          watcher: id < 0 ? undefined : id,
          r: Number(header.revision),
          events: pending,
          opened: created,
          ...(compacted > 0 ? { compacted } : {}),
        });
      pending = [];
      if (created && (unconfirmed -= 1) === 0) {
        takeBack();
        resolve();
      }
      if (canceled && ((active -= 1) === 0 || compacted === 0))
        end(new EtcdFailure("answered", cancel_reason || "the member cancelled it"));
    });
    // etcd numbers the watchers of a stream from 0, in the order of their requests.
    for (const revision of from)
      call.write({ create_request: { key, range_end: endOfPrefix(key), start_revision: revision, fragment: true } });
    await opened;
    return {
      requestProgress() {
        if (!isOver) call.write({ progress_request: {} });
      },
      pause: () => void call.pause(),
      resume: () => void call.resume(),
      isConnected: (withinMs) =>
        client.answers({ key, serializable: true }, { ...options, deadline: clock.wall() + withinMs }),
      close,
    };
  };
}

function eventOf(
  { type, kv: { key, value, mod_revision, create_revision, version } }: IEvent,
  prefix: string,
): WatchEvent {
  const name = key.toString().slice(prefix.length);
  if (String(type) === "Delete") return ["delete", name, Number(mod_revision)];
  return ["put", name, value.toString(), Number(mod_revision), Number(create_revision), Number(version)];
}
