/** Where a team keeps what its machines share: a bucket, a folder, or a folder on a host. */
import {
  DeadlineExceeded,
  exitCodes,
  ExpectedError,
  messageOf,
  time,
  withDeadline,
  type Clock,
} from "../core/index.ts";

export interface StoredObject {
  readonly body: Buffer;
  /** Opaque. It may be derived from the body, so two writes of the same bytes may have the same version. */
  readonly version: string;
}

/** Objects by key, such as `locks/staging.json`. A read sees every write that has finished. */
export interface Store {
  /** For people, without a slash at the end: `s3://bucket/prefix`. */
  readonly where: string;
  /** Loads its client, without using the network. On a busy machine that takes long, which is not the store's fault. */
  load?(): Promise<unknown>;
  /** @returns undefined only if it is certain that there is no such object */
  get(key: string, signal: AbortSignal): Promise<StoredObject | undefined>;
  /**
   * Writes an object atomically, if it still has this version. If it throws, the object may have been written anyway.
   *
   * @param ifVersion undefined: only if there is no such object
   * @returns false if another write came first. That can be an earlier attempt of this call, whose answer was lost
   */
  put(key: string, body: Buffer, ifVersion: string | undefined, signal: AbortSignal): Promise<boolean>;
}

/** The environment's `store`, which also keeps runs. */
export interface SharedStore extends Store {
  /**
   * One page of the names of the objects directly under a prefix, in any order.
   *
   * @param prefix ends with a slash
   * @param page the `next` of the page before
   */
  list(
    prefix: string,
    page: string | undefined,
    signal: AbortSignal,
  ): Promise<{ names: string[]; next?: string | undefined }>;
}

/** Where an environment's runs are kept. In an IAM policy, a star in its name would match other environments. */
export function runsPrefix(environment: string): string {
  return `runs/${encodeURIComponent(environment).replaceAll("*", "%2A").replace(/^\./, "%2E")}/`;
}

/** The object on which a bucket's conditional writes are tried. */
export const conditionCheckKey = "locks/.conditional-writes";

/** A store is down, doesn't answer, or refuses us. */
export class StoreUnavailable extends ExpectedError {
  override readonly name = "StoreUnavailable";
  constructor(message: string, options?: ErrorOptions) {
    super(message, exitCodes.refused, options);
  }
}

/** The cause of a {@link StoreUnavailable} if the folder or the bucket itself doesn't exist. */
export class NoSuchStore extends ExpectedError {
  override readonly name = "NoSuchStore";
}

interface StoreCalls {
  readonly clock: Clock;
  /** Put before every key. */
  readonly prefix?: string;
  readonly deadlineMs?: number;
  readonly stop?: AbortSignal | undefined;
}

/** A transfer gets more time, as on a link of this speed. */
const minBytesPerMs = 100;

/** A store's objects. Its methods throw StoreUnavailable if a call fails, takes too long or is stopped. */
export class Objects<S extends Store = SharedStore> {
  readonly where: string;
  readonly #store: S;
  readonly #prefix: string;
  readonly #calls: StoreCalls;

  constructor(store: S, calls: StoreCalls) {
    this.#store = store;
    this.#prefix = calls.prefix ?? "";
    this.#calls = calls;
    this.where = `${store.where}/${this.#prefix}`.slice(0, -1);
  }

  /** @param sizeBytes how large it is expected to be */
  get(key: string, sizeBytes = 0): Promise<StoredObject | undefined> {
    return this.#call("read", sizeBytes, (signal) => this.#store.get(this.#prefix + key, signal));
  }

  /** See {@link Store.put}. */
  put(key: string, content: Buffer | string, ifVersion: string | undefined): Promise<boolean> {
    const body = typeof content === "string" ? Buffer.from(content) : content;
    return this.#call("written", body.length, (signal) => this.#store.put(this.#prefix + key, body, ifVersion, signal));
  }

  /** @param folder empty, or ends with a slash */
  async names(this: Objects, folder: string): Promise<string[]> {
    const pages: string[][] = [];
    let page: string | undefined;
    do {
      const found = await this.#call("listed", 0, (signal) => this.#store.list(this.#prefix + folder, page, signal));
      pages.push(found.names);
      page = found.next;
    } while (page !== undefined);
    return pages.flat();
  }

  async #call<T>(verb: string, sizeBytes: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const [store, { clock, stop }] = [this.#store, this.#calls];
    const deadlineMs = (this.#calls.deadlineMs ?? 10_000) + 1_000 * Math.floor(sizeBytes / minBytesPerMs / 1_000);
    try {
      if (store.load) await store.load();
      return await withDeadline(clock, deadlineMs, store.where, work, stop);
    } catch (error) {
      const why = error instanceof DeadlineExceeded ? `no answer within ${time(deadlineMs)}` : messageOf(error);
      throw new StoreUnavailable(`the store ${store.where} can't be ${verb}: ${why}`, { cause: error });
    }
  }
}
