/** The work of an etcd member that a kill can be timed to, and the evidence that it was running when the member died. */
import { quoted } from "../../../../scenarios/shell.ts";
import { count, messageOf, type Clock, type Damage } from "../../../core/index.ts";
import type { EtcdFaultRight } from "../../../kinds/index.ts";
import {
  compactionDamage,
  EtcdFailure,
  type BugTrigger,
  type Compare,
  type EtcdMemberClient,
  type EtcdSelf,
  type EtcdStore,
  type Step,
} from "../../../platform/index.ts";

interface WorkContext {
  readonly member: EtcdMemberClient;
  readonly status: EtcdSelf;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** The prefix of the keys that it may write. */
  readonly prefix: string;
  /** Requests per second. */
  readonly maxRate: number;
  /** How long the member's machine takes to run a script. */
  readonly roundTripMs: number;
}

/** What was measured, as a clause about the member. */
export interface Evidence {
  readonly wasRunning: boolean;
  readonly says: string;
}

/** Shell code around the kill, for work that shows on the member's machine. */
interface Trigger {
  /** For planning, after `findsProcesses`. It reports facts for `waits`, or refuses. */
  readonly finds: string;
  /** Returns `delayMs` into the work, or after `limitMs` without it. */
  waits(facts: Readonly<Record<string, string>>, delayMs: number, limitMs: number): string;
  /** Runs once the process is dead, and prints what the evidence needs. */
  readonly inspects: string;
}

interface ReadyWork {
  /** The moment of the kill is drawn from within this time after the work has begun. */
  readonly windowMs: number;
  /**
   * Starts the work, and never throws.
   *
   * @param killed aborted once the kill has returned
   * @param onBegun for work without a trigger: called when the member is seen to have begun
   * @returns a function that gives the evidence, from the output of the kill
   */
  run(killed: AbortSignal, onBegun: () => void): Promise<(output: string) => Evidence>;
}

export interface EtcdWork {
  /** `a defragmentation` */
  readonly name: string;
  readonly rights: readonly EtcdFaultRight[];
  /** What the work itself destroys. */
  readonly damage?: Damage;
  /** Some releases corrupt their data when they are killed during it. */
  readonly setsOff?: BugTrigger;
  readonly trigger?: Trigger;
  prepare(context: WorkContext): Promise<ReadyWork>;
}

const requestTimeoutMs = 20_000;
/** Limits the work if the kill is late, or never arrives. */
const maxDefragmentations = 100;
/** A fast disk, so that the moment rather falls into the first defragmentation than after it. */
const defragBytesPerMs = 200_000;

/**
 * etcd copies its database to a new file `db.tmp.*` in the same folder, and renames it when it is done. Some releases
 * never remove the copies of earlier crashes, so those in `$stale` don't count.
 */
const copyLibrary = `is_copying() {
  for copy in db.tmp*; do
    case " $stale " in *" $copy "*) ;; *) [ ! -e "$copy" ] || return 0 ;; esac
  done
  return 1
}`;

const defragmentation: EtcdWork = {
  name: "a defragmentation",
  rights: ["defragment"],
  setsOff: "kill-in-defragmentation",
  trigger: {
    finds: `folder=$(for pid in $(pids); do ls -l "/proc/$pid/fd" 2>/dev/null | sed -n "s|.* -> \\(/.*/snap\\)/db$|/proc/$pid/root\\1|p"; done | head -n 1)
if [ -z "$folder" ]; then echo 'refused: cannot find the database file of etcd, so a kill cannot be timed to its defragmentation'
else
  echo "fact: folder $folder"
  (cd "$folder" && echo "fact: stale" db.tmp*)
fi`,
    // The loop starts no process, as a small database is copied in a few milliseconds.
    waits: ({ folder = "", stale = "" }, delayMs, limitMs) => `${copyLibrary}
stale=${quoted(stale)}
read_uptime() { IFS=. read -r uptime rest < /proc/uptime; }
await_copy() { until is_copying || [ "$uptime" -gt "$deadline" ]; do read_uptime; done; }
if cd ${quoted(folder)}; then
  read_uptime
  deadline=$((uptime + ${Math.ceil((delayMs + limitMs) / 1_000)}))
  await_copy
  ${delayMs < 1 ? "" : `sleep ${(delayMs / 1_000).toFixed(3)}; await_copy`}
fi`,
    inspects: "if is_copying; then echo unfinished; fi",
  },

  prepare: async ({ member, status: { dbSizeBytes, dbSizeInUseBytes = dbSizeBytes } }) => ({
    windowMs: dbSizeInUseBytes / defragBytesPerMs,
    async run(killed) {
      const failure = await failureOf(async () => {
        for (let round = 0; round < maxDefragmentations && !killed.aborted; round += 1)
          await member.defragment(requestTimeoutMs);
      });
      return (output) =>
        /^unfinished$/m.test(output)
          ? { wasRunning: true, says: "left the unfinished copy of its database behind" }
          : missed("was not copying its database when it died", failure);
    },
  }),
};

/** By default, etcd compacts 1,000 revisions of keys at a time, and pauses between these batches. */
const batch = { size: 1_000, pauseMs: 10 };
const batches = { min: 8, max: 20 };
/** By default, etcd allows 128 steps in a transaction. */
const putsPerTxn = 125;

const compaction: EtcdWork = {
  name: "a compaction",
  rights: ["keys", "compact"],
  damage: compactionDamage,
  setsOff: "kill-in-compaction",

  // A compaction leaves no trace on the machine, and a small one is over before a kill can arrive. So it is given enough
  // old revisions to last for several round trips.
  async prepare({ member, clock, signal, prefix, maxRate, roundTripMs }) {
    const store = member.store(prefix);
    const batchCount = Math.min(batches.max, Math.max(batches.min, Math.ceil((4 * roundTripMs) / batch.pauseMs)));
    const lease = await grantLease(store, clock, (batchCount * batch.size) / putsPerTxn / maxRate);
    const puts = Array.from({ length: putsPerTxn }, (_, key): Step => ["put", String(key), "", lease]);
    try {
      for (let written = 0; written < batchCount * batch.size; written += putsPerTxn)
        await Promise.all([store.txn([], puts, [], requestTimeoutMs), clock.sleep(1_000 / maxRate, signal)]);
    } finally {
      await member.deletePrefix(prefix, requestTimeoutMs);
    }
    return {
      windowMs: batchCount * batch.pauseMs - roundTripMs,
      async run(killed, onBegun) {
        let hasBegun = false;
        let isOver = false;
        /** The member refuses to read an old revision as soon as it has begun. */
        const awaitBeginning = async (revision: number): Promise<void> => {
          const read = () => store.get("0", { at: revision - 1, serializable: true }, requestTimeoutMs);
          let refusal: unknown;
          while (!refusal && !isOver && !killed.aborted)
            [refusal] = await Promise.all([failureOf(read), clock.sleep(1)]);
          hasBegun = messageOf(refusal).includes("required revision has been compacted");
          onBegun();
        };
        const failure = await failureOf(async () => {
          const { revision } = await member.status(requestTimeoutMs);
          const compacting = member.compact(revision, requestTimeoutMs, { physical: true });
          await Promise.all([compacting.finally(() => (isOver = true)), awaitBeginning(revision)]);
        });
        return () => {
          if (failure === undefined) return missed("had finished the compaction when it died");
          return hasBegun && isCutOff(failure)
            ? { wasRunning: true, says: "had begun the compaction, and died before it reported the end" }
            : missed("was not seen to be compacting when it died", failure);
        };
      },
    };
  },
};

/** Each transaction reads a large value many times before it writes, so that applying it takes milliseconds. */
const burst = { writers: 4, comparisons: 100, valueBytes: 32 * 1024, warmUpMs: 300, windowMs: 200, maxMs: 5_000 };

const transactions: EtcdWork = {
  name: "a burst of transactions",
  rights: ["keys"],

  async prepare({ member, clock, prefix, maxRate }) {
    const store = member.store(prefix);
    const lease = await grantLease(store, clock);
    await store.put("large", "x".repeat(burst.valueBytes), lease, requestTimeoutMs);
    const comparisons = Array.from({ length: burst.comparisons }, (): Compare => ["large", "version", ">", 0]);
    return {
      windowMs: burst.windowMs,
      async run(killed, onBegun) {
        const startMs = clock.now();
        let acknowledged = 0;
        const keepWriting = async (key: string): Promise<void> => {
          while (!killed.aborted && clock.now() < startMs + burst.maxMs) {
            const paced = clock.sleep((1_000 * burst.writers) / maxRate);
            await Promise.all([store.txn(comparisons, [["put", key, "", lease]], [], requestTimeoutMs), paced]);
            acknowledged += 1;
            if (clock.now() >= startMs + burst.warmUpMs) onBegun();
          }
        };
        const failures = await Promise.all(
          Array.from({ length: burst.writers }, (_, writer) => failureOf(() => keepWriting(String(writer)))),
        );
        return () =>
          acknowledged > 0 && failures.some(isCutOff)
            ? { wasRunning: true, says: `died after ${count(acknowledged, "transaction")}, with more on their way` }
            : missed("was not seen to be applying transactions when it died", failures.find(Boolean));
      },
    };
  },
};

export const etcdWork = {
  "etcd-defrag": defragmentation,
  "etcd-compaction": compaction,
  "etcd-transactions": transactions,
} as const;

const leaseSeconds = 30;
/** Keeps the ids apart when several members are killed in the same millisecond. */
let leasesGranted = 0;

/** Keys with this lease expire by themselves, even if the member or firedrill dies before they can be deleted. */
async function grantLease(store: EtcdStore, clock: Clock, extraSeconds = 0): Promise<string> {
  const lease = String(BigInt(Math.round(clock.wall())) * 1_000n + BigInt(leasesGranted++ % 1_000));
  await store.grant(lease, leaseSeconds + Math.ceil(extraSeconds), requestTimeoutMs);
  return lease;
}

/** Whether a request failed because its member died. One that timed out may have been finished since. */
function isCutOff(failure: unknown): boolean {
  return failure instanceof EtcdFailure && ["lost", "refused"].includes(failure.kind);
}

/** What the work throws, or undefined. */
function failureOf(work: () => Promise<unknown>): Promise<unknown> {
  return work().then(
    () => undefined,
    (error: unknown) => error,
  );
}

/** If etcd refused the work, that explains the miss. Other failures come from the kill. */
function missed(says: string, failure?: unknown): Evidence {
  const isRefused = failure instanceof EtcdFailure && failure.kind === "answered";
  return { wasRunning: false, says: isRefused ? `${says} (${failure.message})` : says };
}
