import { realClock, type Mask } from "../core/index.ts";
import { openJournal, type Entry, type Journal } from "../journal/index.ts";
import type { World } from "../platform/index.ts";
import { copyTo, startWatchdog, startWatchdogJob } from "../recovery/index.ts";

export interface ArmInput {
  readonly world: World;
  readonly mask: Mask;
  readonly run: { readonly id: string; readonly drill: string };
  /** The run's folder, absolute. */
  readonly folder: string;
  /** The watchdog's command, without the run's folder; undefined if no watchdog is needed or wanted. */
  readonly watchdog: readonly string[] | undefined;
  /** The names of the Kubernetes nodes that are to be hit. */
  readonly nodesHit: readonly string[];
  onEntry(entry: Entry): void;
  /** Prints a line for the user. */
  say(line: string): void;
}

/** A journal, and a watchdog that uses it to undo what is left if this process dies. */
export interface Armed {
  readonly journal: Journal;
  /** Aborted when the watchdog is gone and can't be replaced: the run has to end then. */
  readonly lost: AbortSignal;
  /** Nothing is left to undo. If this isn't called, the watchdog treats the end of this process as a crash. */
  end(): Promise<void>;
  /** Something could not be undone: from now on that is up to the watchdog. */
  leave(): void;
}

/**
 * Opens the journal of a run, and starts its watchdog: as a Job where the environment says so, else as a process beside
 * this one.
 *
 * @throws ExpectedError if either fails: no fault may be injected then
 */
export async function arm({ world, mask, run, folder, watchdog, nodesHit, onEntry, say }: ArmInput): Promise<Armed> {
  const job = world.environment.watchdog?.job;
  if (watchdog && job) {
    const watching = await startWatchdogJob(job, run, { world, hit: nodesHit, say });
    const copying = copyTo(watching.records);
    const tell = (entry: Entry): void => [onEntry, copying.onEntry].forEach((listen) => listen(entry));
    const journal = await openJournal({ folder, clock: realClock, mask, onEntry: tell });
    return {
      journal: copying.committing(journal),
      lost: watching.lost,
      end: () => watching.end(),
      leave: () => watching.leave(),
    };
  }
  const journal = await openJournal({ folder, clock: realClock, mask, onEntry });
  if (!watchdog) return { journal, lost: new AbortController().signal, end: async () => {}, leave: () => {} };
  const watched = startWatchdog(watchdog, folder, (text) => journal.append("note", { text }));
  return { journal, lost: watched.lost, end: async () => watched.end(), leave: () => watched.leave() };
}
