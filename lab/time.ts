import { messageOf } from "./errors.ts";

export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const done = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal?.addEventListener("abort", done, { once: true });
  });
}

export const rfc3339 = (): string => `${new Date().toISOString().slice(0, 19)}Z`;

/** Repeats the work until it succeeds, and logs each failure. */
export async function retry<T>(what: string, log: (line: string) => void, work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      log(`${what}: ${messageOf(error)}`);
      await pause(500);
    }
  }
}
