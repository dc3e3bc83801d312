import { parseJournal } from "../../runner/journal/read-journal.ts";
import { openFaults } from "../../runner/recovery/recover.ts";
import { isFair } from "./life.ts";
import type { Lived } from "./live.ts";

/** What a calm platform takes to undo it. */
const undoneAtOnceMs = 12_000;

/** A fault that became due while the machine slept is undone as soon as it wakes. */
export function endsFaultsOnWaking({ life, finalJournal }: Lived): string[] {
  if (!isFair(life) || life.accidents.some(({ what }) => !["asleep", "pod lost", "interrupted"].includes(what)))
    return [];
  const entries = parseJournal(finalJournal, "journal");
  const started = entries.find(({ type }) => type === "run.started");
  const woke = entries.find((entry) => entry.type === "note" && entry.fact?.code === "slept");
  if (!woke || started?.type !== "run.started") return [];
  return entries.flatMap((entry, index) => {
    if (entry.type !== "fault.intent" || !entry.undo || openFaults([entry], started)[0]!.endsAtMs > woke.t) return [];
    // An interrupted injection is only undone once its last call must have ended.
    if (
      !entries
        .slice(index)
        .some((later) => later.type === "fault.injected" && later.fault === entry.fault && later.seq < woke.seq)
    )
      return [];
    const undone = entries.slice(index).find((later) => later.type === "fault.undone" && later.fault === entry.fault);
    const lateMs = (undone?.t ?? Infinity) - woke.t;
    return lateMs > undoneAtOnceMs
      ? [
          `fault ${entry.fault} was to end while the machine slept, and has lasted for ${(lateMs / 1_000).toFixed(1)} s more`,
        ]
      : [];
  });
}

/**
 * A sleeping harness sends no heartbeats, which is no reason to kill it. Unlike on a real machine, a replacement
 * watchdog here hasn't slept.
 */
export function isNotKilledForSleeping({ life: { accidents }, ending }: Lived): string[] {
  const hasSlept = accidents.some(({ what }) => what === "asleep");
  return ending.how === "killed" &&
    hasSlept &&
    !accidents.some(({ what }) => ["killed", "stalled", "disk full", "watchdog killed"].includes(what))
    ? ["the harness was killed, and its machine has only slept"]
    : [];
}
