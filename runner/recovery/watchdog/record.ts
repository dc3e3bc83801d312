import type { Entry, EntryBodies } from "../../journal/index.ts";

/** Whether an entry is needed for undoing. An intent without an undo record is not. */
export function isNeededToUndo(entry: Entry): boolean {
  const { type } = entry;
  // Whoever takes over the notifications needs to know what was already sent.
  if (type === "notification") return entry.about === "broken";
  return (
    ["run.started", "fault.amended", "fault.undone", "probe.leaves", "probe.cleaned"].includes(type) ||
    (type === "fault.intent" && entry.undo !== null)
  );
}

/** A copy of a journal's undo entries, kept where a watchdog on another machine can read it. */
export interface UndoRecords {
  /** For people: `Secret ops/firedrill-…`. */
  readonly where: string;
  /** Adds an entry; resolves when it is stored. */
  add(entry: Entry): Promise<void>;
}

/** The entries as a journal's text, `run.started` first. */
export function journalText(entries: readonly Entry[]): string {
  return entries.map((entry) => `${JSON.stringify(entry)}\n`).join("");
}

export type Started = EntryBodies["run.started"];
