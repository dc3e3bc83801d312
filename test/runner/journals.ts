import { createMask, realClock } from "../../runner/core/index.ts";
import { openJournal, type Journal, type JournalSink } from "../../runner/journal/journal-file.ts";

/** Opens a journal in this folder, by default on the real clock and without secrets. */
export function journalIn(folder: string, more: Partial<Parameters<typeof openJournal>[0]> = {}): Promise<Journal> {
  return openJournal({ folder, clock: realClock, mask: createMask(), ...more });
}

/** Collects a journal's text. A real disk takes real time, and a simulated clock would run ahead of it. */
export function memorySink(written: string[]): () => Promise<JournalSink> {
  return async () => ({ write: async (text) => void written.push(text), sync: async () => {}, close: async () => {} });
}
