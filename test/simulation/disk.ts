import { createHash } from "node:crypto";
import type { Rng } from "../../runner/core/rng.ts";
import { continued, type JournalSink } from "../../runner/journal/journal-file.ts";
import type { SimulatedProcess } from "./process.ts";

/** How long a disk takes to have something for good, in milliseconds. */
const syncMs = 4;

/** The disk on which the journal of one run is. What was not synced may be lost with the machine, from any byte on. */
export class SimulatedDisk {
  #chunks: Buffer[] = [];
  #sizeBytes = 0;
  #syncedBytes = 0;
  /** It takes nothing more. */
  isFull = false;

  text(): string {
    return this.#whole().toString("utf8");
  }

  #whole(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  #keep(bytes: Buffer): void {
    this.#chunks = [bytes];
    this.#sizeBytes = bytes.length;
  }

  /** The machine dies: some of what was not synced is there all the same. */
  loseUnsynced(rng: Rng): void {
    const unsyncedBytes = this.#sizeBytes - this.#syncedBytes;
    this.#keep(this.#whole().subarray(0, this.#syncedBytes + Math.floor(rng.next() * (unsyncedBytes + 1))));
  }

  /** The journal's file, as one process writes it; a second one goes on behind the first. */
  openFor(process: SimulatedProcess): JournalSink {
    const before = createHash("sha256");
    if (this.#sizeBytes > 0) {
      const bytes = this.#whole();
      const { keptBytes, text } = continued(bytes);
      this.#keep(Buffer.concat([bytes.subarray(0, keptBytes), Buffer.from(text)]));
      before.update(this.#whole());
    }
    return {
      before,
      write: async (text) => {
        if (process.isDead()) return;
        if (this.isFull) throw Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
        this.#sizeBytes += this.#chunks[this.#chunks.push(Buffer.from(text)) - 1]!.length;
      },
      sync: async () => {
        const sizeBytes = this.#sizeBytes;
        await process.clock.sleep(syncMs);
        this.#syncedBytes = Math.max(this.#syncedBytes, sizeBytes);
      },
      close: async () => {},
    };
  }
}
