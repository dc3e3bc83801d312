import { JournalFailed, type Entry, type Journal } from "../../journal/index.ts";
import { isNeededToUndo, type UndoRecords } from "./record.ts";

const nothing = (): void => {};

/**
 * A journal whose undo records are also stored elsewhere: `commit` resolves only once they are both on disk and in the
 * copy. A fault whose record can't be copied must not be injected, so that fails the commit.
 *
 * @param journal the journal itself
 * @param copy where the second copy goes
 * @returns the journal to write to, and the callback for each entry (the journal's `onEntry`)
 */
export function copyTo(copy: UndoRecords): { onEntry(entry: Entry): void; committing(journal: Journal): Journal } {
  let storing: Promise<void> = Promise.resolve();
  let failure: unknown;
  return {
    onEntry(entry) {
      // Knowing that an injection finished only saves the watchdog a wait, so it is fine if this entry is lost.
      if (entry.type === "fault.injected") copy.add(entry).catch(nothing);
      if (!isNeededToUndo(entry)) return;
      storing = storing.then(async () => {
        try {
          await copy.add(entry);
        } catch (error) {
          failure ??= error;
        }
      });
    },
    committing: (journal) => ({
      ...journal,
      // Getters, so that they follow the journal's current values.
      get failed() {
        return journal.failed;
      },
      get unwritten() {
        return journal.unwritten;
      },
      async commit() {
        await Promise.all([journal.commit(), storing]);
        if (failure !== undefined) throw new JournalFailed(copy.where, failure);
      },
      async close() {
        await Promise.all([journal.close(), storing]);
      },
    }),
  };
}
