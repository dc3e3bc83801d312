import { resolve } from "node:path";
import { lockHost, storeBucket, type Environment, type StoreBucket } from "../environment/index.ts";
import type { SharedStore, Store } from "./store.ts";

type Client = Omit<Store, "where"> & { close?(): unknown };
type SharedClient = Client & Pick<SharedStore, "list">;

interface Drivers {
  s3(bucket: StoreBucket): Promise<SharedClient>;
  folder(path: string): Promise<SharedClient>;
  ssh(host: NonNullable<NonNullable<Environment["lock"]>["ssh"]>): Promise<Client>;
}

/** The stores that an environment names. Each is loaded and connected on first use. */
export function connectStores(environment: Environment, drivers: Drivers) {
  const closed = new AbortController();
  const clients: Client[] = [];
  const lazy = <C extends Client>(where: string, open: () => Promise<C>) => {
    let opening: Promise<C> | undefined;
    const load = (): Promise<C> => (opening ??= open());
    const call = async <T>(signal: AbortSignal, work: (client: C, signal: AbortSignal) => Promise<T>) => {
      const client = await load();
      // A call that nobody waits for any more must not keep the process alive.
      closed.signal.throwIfAborted();
      if (!clients.includes(client)) clients.push(client);
      return work(client, AbortSignal.any([signal, closed.signal]));
    };
    const store: Store = {
      where,
      load,
      get: (key, signal) => call(signal, (client, either) => client.get(key, either)),
      put: (key, body, ifVersion, signal) => call(signal, (client, either) => client.put(key, body, ifVersion, either)),
    };
    return { store, call };
  };
  const shared = (where: string, open: () => Promise<SharedClient>): SharedStore => {
    const { store, call } = lazy(where, open);
    return {
      ...store,
      list: (prefix, page, signal) => call(signal, (client, either) => client.list(prefix, page, either)),
    };
  };
  const { store } = environment;
  const ssh = lockHost(environment);
  const bucket = storeBucket(environment);
  const folder = !bucket && typeof store === "string" ? resolve(store) : undefined;
  const inFolder = folder === undefined ? undefined : shared(folder, () => drivers.folder(folder));
  return {
    /** That of `store`. */
    shared: bucket ? shared(bucket.url, () => drivers.s3(bucket)) : inFolder,
    /** That on the host that keeps the lock. */
    lockHost: ssh && lazy(`${ssh.host}:${resolve(ssh.folder)}`, () => drivers.ssh(ssh)).store,
    async close(): Promise<void> {
      closed.abort(new Error("it has not answered"));
      await Promise.all(clients.splice(0).map(async (client) => client.close?.()));
    },
  };
}
