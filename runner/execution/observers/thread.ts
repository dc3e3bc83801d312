/** An observer as a worker thread: it has its own heap, and its timers and connections end with it. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { parentPort, Worker, workerData } from "node:worker_threads";
import { privateFile } from "../../core/index.ts";
import type { Guest } from "./host.ts";
import { ordersFile, type Call, type Orders } from "./protocol.ts";
import { countUnanswered, newUnansweredCounts, type UnansweredCounts } from "./stale-ports.ts";

/** In memory, and writable even with a read-only root. An emptyDir would make `kubectl drain` refuse the node. */
const sharedMemory = "/dev/shm";

interface Message {
  readonly id: number;
  readonly body: unknown;
}

/** @param program calls {@link serveHost} when it runs as a thread */
export function startThread(
  program: string,
  onError: (error: unknown) => void,
  reservePorts: (counts: UnansweredCounts) => void,
): Guest {
  const unanswered = newUnansweredCounts();
  const worker = new Worker(program, { workerData: unanswered }).on("error", onError);
  const pending = new Map<number, (answer: unknown) => void>();
  let calls = 0;
  let folder: string | undefined;
  worker.on("message", ({ id, body }: Message) => {
    pending.get(id)?.(body);
    pending.delete(id);
  });
  const ended = new Promise((resolve) => worker.once("exit", resolve)).then(() => {
    for (const resolve of pending.values()) resolve(undefined);
    reservePorts(unanswered);
    if (folder === undefined) return;
    process.chdir(sharedMemory);
    rmSync(folder, { recursive: true });
  });
  const end = (): void => void worker.terminate().catch(onError);
  return {
    ended,
    end,
    begin({ [ordersFile]: orders, ...certificates }) {
      try {
        // The orders name them by relative paths.
        if (Object.keys(certificates).length > 0) process.chdir((folder = mkdtempSync(`${sharedMemory}/observer-`)));
        for (const [name, text] of Object.entries(certificates))
          writeFileSync(name, text, { ...privateFile, flag: "wx" });
        worker.postMessage(JSON.parse(orders!), []);
      } catch (error) {
        onError(error);
        end();
      }
    },
    call: (body) =>
      new Promise((resolve) => {
        pending.set((calls += 1), resolve);
        worker.postMessage({ id: calls, body } satisfies Message, []);
      }),
  };
}

/** The thread's side: the first message has its orders, and each later one a call. */
export function serveHost(start: (orders: Orders) => (call: Call) => Promise<unknown>): void {
  const port = parentPort!;
  countUnanswered(workerData as UnansweredCounts);
  port.once("message", (orders: Orders) => {
    const handle = start(orders);
    port.on("message", ({ id, body }: Message) => {
      const reply = (answer: unknown): void => port.postMessage({ id, body: answer } satisfies Message, []);
      handle(body as Call).then(reply, () => reply(undefined));
    });
  });
}
