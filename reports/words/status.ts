// What status, watch and a schedule say about runs that are under way, or that left a fault in force.
import { advice } from "../../runner/core/advice.ts";
import { recoverIn } from "./left-runs.ts";
import type { Broken, OpenSlot, RunReport, ScheduleWords, SlotWords, Status } from "../../runner/campaigns/index.ts";
import { listed } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { LeftRun, LockRecord } from "../../runner/recovery/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { stopInWords } from "./gate.ts";
import { storeWords } from "./store.ts";
import { holderName } from "./stop.ts";
import { lookOfRow, signs } from "./looks.ts";

const whyUnchecked = {
  platform: "its platform was not searched; name it with --env or --lab",
  partly: "part of its platform could not be searched",
  foreign: "you did not start the run on this machine, so its check was not run",
  plugin: "status doesn't run a plugin's code",
  "no-check": "it has no check",
};

export const statusWords = {
  campaign: ({ kind, id, host, run }: NonNullable<Status["campaigns"]>[number]) =>
    `${kind} ${id} on ${host}${run === null ? ", between runs" : ""}`,
  scheduler(found: NonNullable<Status["schedule"]>["scheduler"] | undefined): string {
    if (!found) return "not running";
    const { pid, host, since, lastSeen } = found;
    return `${lastSeen === undefined ? "running" : `last seen running at ${lastSeen}`}: process ${pid} on ${host}, since ${since}`;
  },
  waiting: ({ run, host, until }: NonNullable<Status["waiting"]>[number]) => `${run} on ${host}, until ${until}`,
  judging: (done: number, total: number) =>
    `Judging this machine's runs: ${done} of ${total}. Ctrl-C keeps the work done.`,
  judgingInterrupted: (done: number, total: number) =>
    `interrupted after ${done} of ${total} runs; run the command again to continue`,
  noJournal: "it has no journal: it is not a firedrill run, or was refused before it began",
  unfinished: "under way, or killed before its report was written",
  notUndone: ({ started, open }: Pick<LeftRun, "started" | "open">) =>
    `run ${started.run} has not undone ${open.map(({ id, says }) => `fault ${id} (${says})`).join(", ")}`,
  diedWithLock: ({ run, environment }: LockRecord, where: string) =>
    `run ${run} has died holding the lock of environment ${environment} (${where})`,
  nothingKnown: (isRunning: boolean) =>
    `none known${isRunning ? " here; a run's faults are only shown on its own machine" : ""}`,
  lost: ({ run, host, renewed }: LockRecord) =>
    `run ${run} on ${host} was last heard of at ${renewed}, and its faults may still be in force`,
  observersLeft: ({ run, namespace, until }: { run: string; namespace: string; until: string }): string =>
    `run ${run} has left observers in namespace ${namespace}, which end by themselves at ${until} at the latest`,
  tagsLeft: ({ run, fault }: { readonly run: string; readonly fault: string }, things: readonly string[]) =>
    `fault ${fault || "(unknown)"} of run ${run || "(unknown)"} has left its ownership tags on ${things.join(", ")}`,
  notSearched: ({ what, why }: { readonly what: string; readonly why: string }) =>
    `${what} could not be searched: ${why}`,
  skipped: ({ what, why }: { readonly what: string; readonly why: string }) => `${what}: ${why}`,
  otherNamespaces: (searched: readonly string[]) =>
    `namespaces other than ${searched.join(", ")}, which these credentials may not list`,
  forbidden: (parts: readonly string[]) => `${listed(parts, 5)}, which these credentials may not list`,
  noPlatform: "no platform was searched for faults; name one with --env or --lab",
  defaultIsLab: (file: string) => `the lab of ${file} was not searched for faults; name it with --env`,
  stillMarked: (fault: string) => `checked just now: the platform still has the ownership tags of fault ${fault}`,
  unmarked: (fault: string) =>
    `checked just now: no ownership tags of fault ${fault} were found, so it may be over; recover verifies that`,
  checked: (fault: string, isInForce: boolean, says: string) =>
    isInForce
      ? `checked just now: fault ${fault} is in force (${says})`
      : `checked just now: fault ${fault} is no longer in force (${says}), but new runs are refused until recover has recorded that`,
  checkFailed: (fault: string, why: string) =>
    `fault ${fault} is only known from the journal: its check failed: ${why}`,
  unchecked: (fault: string, why: keyof typeof whyUnchecked) =>
    `fault ${fault} is only known from the journal: ${whyUnchecked[why]}`,
  last({ drill, running, died, exitCode, at, run, ...row }: Status["last"][number]): string {
    if (running) return `… ${drill}: running since ${at}, run ${run}`;
    if (died) return `${signs.inconclusive} ${drill}: died before its end, ${at}, run ${run}`;
    const { sign, label } = lookOfRow(row);
    return `${sign} ${drill}: ${label}, exit code ${exitCode}, ${at}, run ${run}`;
  },
  breaking: ({ run, fault, says }: Status["breaking"][number]) =>
    `fault ${fault} of run ${run}, which is under way: ${says}`,
  elsewhere: ({ run, environment, folder, underWay }: Status["elsewhere"][number]) =>
    `run ${run} in ${environment} ${underWay ? "is under way" : "has died, and may have left something"}; its records are in ${folder}`,
  broken({ what, todo, since, tried = [] }: Broken): string {
    const failed = tried.map(({ at, said }) => `; tried at ${at}: ${said}`).join("");
    return `${what}${since === undefined ? "" : `, since ${since}`}${failed}; undo it with: ${todo}`;
  },
};

export type LockState = "under way" | "died" | "over";

export const lockWords = {
  none: "no environment is locked",
  /** @param endsAtMs when it expires, on the wall clock */
  held(record: LockRecord, where: string, state: LockState, endsAtMs: number): string {
    const end = (): string => new Date(endsAtMs).toISOString();
    const how = {
      "under way": () => (record.undoing ? "over; what it has left is being undone" : "under way"),
      died: () => `died; the lock expires at ${end()}`,
      over: () => `died; the lock expired at ${end()} and can be taken once nothing is left to undo`,
    }[state]();
    return [
      `${record.environment}: ${holderName(record)}, ${how}`,
      `  process ${record.pid} on ${record.host}, since ${record.since}; ${where}`,
      `  journal in ${record.folder}`,
      ...(record.stop ? [`  ${record.stop.by} asked it to stop at ${record.stop.at}`] : []),
    ].join("\n");
  },
  stillInForce: ({ run, fault }: Record<"run" | "fault", string>) =>
    `fault ${fault} of run ${run} is still in force, as its own check says, and only the lock keeps other runs away from it; undo it first: ${advice("recover --sweep")}`,
  broken: ({ run, folder }: LockRecord, where: string) =>
    `lock removed: ${where}; to undo what run ${run} may have left: firedrill recover ${quoted(folder)}`,
};

const andNext = (next: string | null | undefined): string => (next == null ? "" : `; next: ${next}`);

export const wallWords = {
  noneDown: (faults: number) => (faults === 0 ? "nothing was hit" : "nothing: all have recovered"),
  notBegun: "not stopped: no run has begun",
  silent: (quietMs: number) =>
    `Nothing new in the journal for ${roughTime(quietMs)}: the run has stalled, or its process is gone.`,
  gate: ({ suite, done, all, next }: { suite: string; done: number; all: number; next: string | null }) =>
    `Gate ${suite}: ${done} of ${all} runs done${andNext(next)}`,
  day: (day: { title: string; step: number; steps: number; done: number; all: number; next: string | undefined }) =>
    `Game day ${day.title}: step ${day.step} of ${day.steps}, ${day.done} of ${day.all} drills done${andNext(day.next)}`,
};

export const scheduleWords: ScheduleWords = {
  missed: ({ first, last, count }, why) =>
    count === 1
      ? `missed: ${last.key}: ${why}`
      : `missed: ${count} slots of ${last.of}, from ${first.wall} to ${last.wall} in ${last.timeZone}: ${why}`,
  whyMissed: {
    down: "no scheduler was running",
    overtaken: "a later one was due by then",
    late: "its time passed between two checks of the clock",
  },
  busyWith: ({ key }) => `slot ${key} was under way`,
  behindStopped: ({ key }) => `it was queued behind slot ${key}, which was stopped`,
  tooLate: ({ key, startMs, lateFromMs }, nowMs) =>
    `not run: ${key} was due ${roughTime(nowMs - startMs)} ago, and may start at most ${roughTime(lateFromMs - startMs)} late; if this start was meant for it, raise late in the schedule`,
  nothingDue: (next) => `no slot is due now${next ? `; the next is ${next.key}` : ""}`,
  whyInterrupted: ({ begun }) =>
    begun
      ? `its scheduler was gone before drill ${begun.drill} had ended`
      : "its scheduler was gone before its first drill, or between two drills",
  interrupted: ({ claimed }, why, todo) => `interrupted: ${claimed.slot}: ${why}; it is not run again; ${todo}`,
  behind: (lastAt) => `the clock is behind the last record, of ${lastAt}: it was set back`,
  stepped: ({ byMs, slept }) =>
    slept
      ? `this machine slept for ${roughTime(byMs)}`
      : `the clock was set ${byMs < 0 ? "back" : "forward"} by ${roughTime(Math.abs(byMs))}`,
  claimed: ({ key, asked }) =>
    `slot ${key}${asked === undefined ? "" : `, asked for ${asked}, which the clocks skip on this day`}`,
  ended: ({ key }, exit) => `ended: ${key}: exit code ${exit}`,
  skipped: ({ key }, why) => `skipped: ${key}: ${why}`,
};

export const slotRunWords: SlotWords = {
  notBegun: "the scheduler was stopped before any of the slot's drills began",
  stopped: (stop) => ("why" in stop && stop.why ? stop.why : stopInWords(stop, "slot")),
  refused: (drill, why, exit) => `drill ${drill}: ${exit === 3 ? "refused: " : ""}${why}`,
  killsUnknown: storeWords.killsUnknown,
  endedEarly: (slot, why) => `slot ${slot} goes no further: ${why}`,
};

export const slotWords = {
  begins: (drill: string, slot: string, log: string) =>
    `drill ${drill} of slot ${slot} begins; its output is in ${log}`,
  /** @param folder the run's, if it left one */
  ended: (drill: string, slot: string, { exitCode, judged, error }: RunReport, folder: string) =>
    `drill ${drill} of slot ${slot} has ended with exit code ${exitCode}${judged ? `; ${folder}` : `: ${error}`}`,
  notNotified: (receiver: string, why: string) => `${receiver} could not be notified: ${why}`,
  otherPlatform: (file: string, difference: string) =>
    `${file} no longer describes the platform that this scheduler was started for: its ${difference}. If that is intended, restart the scheduler`,
  entryRemoved: (file: string, entry: string) => `${file} no longer has the schedule entry ${entry}`,
  willBeLeftOut: (why: string) => `will be left out: ${why}`,
  noRun: (begun: OpenSlot["begun"]) =>
    `${!begun ? "none of its drills was running" : begun.run ? "it had not injected a fault yet" : "its run was not recorded"}; to be sure that no fault is left: ${advice("recover --sweep")}`,
  stillRuns: (run: string, out: string) =>
    `run ${run} is ending, and undoes its faults; afterwards: ${recoverIn(run, out)}`,
  leftNothing: (run: string, out: string) =>
    `run ${run} has left nothing to undo, according to its journal; to be sure: ${recoverIn(run, out)}`,
};
