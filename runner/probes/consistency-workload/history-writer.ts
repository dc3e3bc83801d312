import { createHash } from "node:crypto";
import { historyFileName, recordLine, type HistoryHead, type HistoryRecord } from "../../consistency/index.ts";
import { ExpectedError, messageOf, type Mask } from "../../core/index.ts";
import type { JournalSink } from "../../journal/index.ts";
import type { ProbeContext } from "../../kinds/index.ts";

/** Writes a history to its file as it is recorded. */
export class HistoryWriter {
  readonly #file: JournalSink;
  readonly #mask: Mask;
  #queued: string[] = [];
  #writing: Promise<void> = Promise.resolve();
  #failure: string | undefined;
  #lines = 0;
  readonly #hash = createHash("sha256");

  private constructor(file: JournalSink, mask: Mask) {
    this.#file = file;
    this.#mask = mask;
  }

  /**
   * @param openFile creates a file in the run's folder
   * @throws ExpectedError when the file can't be created, or already exists: a run has one history
   */
  static async create(openFile: ProbeContext["openFile"], head: HistoryHead, mask: Mask): Promise<HistoryWriter> {
    let file: JournalSink;
    try {
      file = await openFile(historyFileName);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EEXIST")
        throw new ExpectedError(`${historyFileName} already exists; a drill can only have one etcd-consistency probe`);
      throw new ExpectedError(`${historyFileName} can't be created: ${messageOf(error)}`, undefined, { cause: error });
    }
    const writer = new HistoryWriter(file, mask);
    writer.#add(head);
    return writer;
  }

  /** Queues the record; it is not on disk yet on return. Never throws. */
  record(record: HistoryRecord): void {
    this.#add("why" in record ? this.#mask.data(record) : record);
  }

  /** @returns the number of lines and their SHA-256; undefined if a write failed, with the reason in {@link failure} */
  async close(): Promise<{ readonly lines: number; readonly sha256: string } | undefined> {
    await this.#writing;
    await this.#file.close();
    return this.#failure === undefined ? { lines: this.#lines, sha256: this.#hash.digest("hex") } : undefined;
  }

  get failure(): string {
    return this.#failure ?? "";
  }

  #add(record: HistoryHead | HistoryRecord): void {
    this.#lines += 1;
    this.#queued.push(recordLine(record));
    this.#writing = this.#writing.then(() => this.#drain());
  }

  /** Stops writing after the first failure: a gap in the middle would look like a violation by etcd. */
  async #drain(): Promise<void> {
    const batch = this.#queued.join("");
    this.#queued = [];
    if (batch === "" || this.#failure !== undefined) return;
    try {
      await this.#file.write(batch);
      this.#hash.update(batch);
    } catch (error) {
      this.#failure = messageOf(error);
    }
  }
}
