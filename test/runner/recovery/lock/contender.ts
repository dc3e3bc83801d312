// A process that uses an environment's lock when its parent says so, and answers how that went. Its argument is the
// checkout whose code it runs.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import type { EnvironmentLock, Lock } from "../../../../runner/recovery/index.ts";

export type Order =
  | { readonly do: "open"; readonly keys: object; readonly variables: NodeJS.ProcessEnv; readonly uid?: number }
  /** `stallOn`: a pipe, which it reads between its first look at the lock and its write. */
  | { readonly do: "take" | "renew"; readonly stallOn?: string }
  | { readonly do: "release" }
  /** Adds one to the record's `lastsMs`. */
  | { readonly do: "count" };

const load = (path: string) => import(`${process.argv[2]}/${path}.ts`);
// Released versions have these words in another file.
const wordsFile = `reports/words/${existsSync(`${process.argv[2]}/reports/words/left-runs.ts`) ? "left-runs" : "endings"}`;
const loading = Promise.all([
  load(wordsFile) as Promise<typeof import("../../../../reports/words/left-runs.ts")>,
  load("runner/core/index") as Promise<typeof import("../../../../runner/core/index.ts")>,
  load("runner/environment/index") as Promise<typeof import("../../../../runner/environment/index.ts")>,
  load("runner/platform/clients") as Promise<typeof import("../../../../runner/platform/clients.ts")>,
  load("runner/recovery/index") as Promise<typeof import("../../../../runner/recovery/index.ts")>,
]);

let close = async (): Promise<void> => {};
let store: EnvironmentLock;
let lock: Lock;
let pipe: string | undefined;

async function obey(order: Order): Promise<string> {
  const [{ recoveryWords: words }, core, { environmentSchema }, { connect }, { lockStore, takeLock }] = await loading;
  const { realClock: clock } = core;
  if (order.do === "open") {
    await close();
    const environment = environmentSchema.parse({ name: "staging", ...order.keys });
    const { variables, uid } = order;
    const world = connect(environment, { run: "test", version: "0", clock, mask: core.createMask(), variables });
    close = () => world.close();
    store = lockStore(environment, world, clock);
    await store.read();
    // Released versions have one place.
    const place = store.places?.[0] ?? store;
    const { change } = place;
    place.change = (decide) =>
      change((...seen) => {
        if (pipe !== undefined) readFileSync(pipe);
        pipe = undefined;
        return decide(...seen);
      });
    process.umask(0o077);
    if (uid !== undefined) {
      process.setgroups!([0]);
      process.setgid!(uid);
      process.setuid!(uid);
    }
  } else if (order.do === "count") await store.change((held) => ({ ...held!, lastsMs: held!.lastsMs + 1 }));
  else if (order.do === "release") await lock.release();
  else {
    pipe = order.stallOn;
    if (order.do === "renew") await lock.renew(new AbortController().signal);
    else {
      const run = `run-${process.pid}`;
      lock = await takeLock({ environment: { name: "staging" }, store, run, folder: "/runs", clock, words });
    }
    lock.ended.throwIfAborted();
  }
  return "done";
}

process.on("message", (order: Order) => {
  obey(order).then(
    (answer) => process.send!(answer),
    (error: Error) => process.send!(error.name === "Refused" ? "refused" : error.message),
  );
});
process.on("disconnect", () => void close().then(() => process.exit(), assert.ifError));
