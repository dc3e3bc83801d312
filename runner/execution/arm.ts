import {
  defaultReleaseTimeoutMs,
  realClock,
  withDeadline,
  type Mask,
  type Teardown,
  type TeardownStep,
} from "../core/index.ts";
import { openJournal, type Entry, type Journal, type JournalOptions, type JournalWords } from "../journal/index.ts";
import type { World } from "../platform/index.ts";
import { copyTo, startWatchdog, startWatchdogJob, type Lock, type Remark } from "../recovery/index.ts";
import { noteFact } from "./record.ts";

interface ArmInput {
  readonly teardown: Teardown;
  readonly world: World;
  readonly lock: Lock;
  readonly lockStep: TeardownStep;
  readonly mask: Mask;
  readonly run: { readonly id: string; readonly drill: string };
  /** The run's folder, absolute. */
  readonly folder: string;
  /** The watchdog's command, without the run's folder; undefined if no watchdog is needed or wanted. */
  readonly watchdog: readonly string[] | undefined;
  readonly nodesHit: readonly string[];
  readonly openSink?: JournalOptions["openSink"];
  onEntry(entry: Entry): void;
  readonly words: JournalWords;
  say(remark: Remark): void;
}

export interface Armed {
  readonly journal: Journal;
  /** Aborted when the watchdog is gone and can't be replaced: the run has to end then. */
  readonly lost: AbortSignal;
  readonly closeJournal: () => Promise<void>;
  /** Nothing is left to undo. */
  dismissWatchdog(): Promise<void>;
  /** A fault may still be in force: the teardown passes the lock to the watchdog, instead of releasing both. */
  handOver(): void;
}

/** Opens the journal and starts the watchdog, as a Job or a local process. If this throws, no fault may be injected. */
export async function arm(input: ArmInput): Promise<Armed> {
  const { teardown, world, lock, lockStep, mask, run, folder, watchdog: command, nodesHit, words, say } = input;
  const settings = command && world.environment.watchdog?.job;
  const job = settings && (await startWatchdogJob(settings, run, { world, hit: nodesHit, say }));
  const jobStep = job && teardown.defer("the watchdog", () => job.end());

  const copying = job && copyTo(job.records);
  const onEntry = (entry: Entry): void => {
    input.onEntry(entry);
    copying?.onEntry(entry);
  };
  const journal = await openJournal({ folder, clock: realClock, mask, openSink: input.openSink, onEntry });
  const journalStep = teardown.defer("the journal", () => journal.close());

  const local =
    command && !job
      ? startWatchdog(command, folder, world.variables, (fact) => noteFact({ journal, words }, fact))
      : undefined;
  const localStep = local && teardown.defer("the watchdog", () => local.end());

  const [watchdog, watchdogStep] = [job ?? local, jobStep ?? localStep];
  return {
    journal: copying?.committing(journal) ?? journal,
    lost: watchdog?.lost ?? new AbortController().signal,
    closeJournal: () => journalStep.release(),
    dismissWatchdog: async () => watchdogStep?.release(),
    handOver() {
      watchdogStep?.replace(() => {});
      lockStep.replace(async () => {
        // The lock goes first, as the watchdog needs it; but a lock that hangs must not keep the watchdog waiting.
        try {
          await withDeadline(realClock, defaultReleaseTimeoutMs / 2, "the lock", () => lock.leave());
        } finally {
          watchdog?.leave();
        }
      });
    },
  };
}
