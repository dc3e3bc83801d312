import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { setTimeout as wait } from "node:timers/promises";

/**
 * Waits until no other checkout or user runs tests with real servers here. The lock is an abstract socket of Linux, so
 * it needs no file, and ends with its process.
 */
export async function lockMachine(onWait: () => void, name = "firedrill-tests"): Promise<Server> {
  for (let attempt = 0; ; attempt += 1) {
    const server = createServer().listen(`\0${name}`);
    try {
      await once(server, "listening");
      return server.unref();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    }
    if (attempt === 0) onWait();
    await wait(500);
  }
}
