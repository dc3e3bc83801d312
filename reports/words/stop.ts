import { advice } from "../../runner/core/advice.ts";
import { hasLocalLock, hasSharedLock, type LockSettings } from "../../runner/environment/lock-places.ts";
import type { EntryBodies } from "../../runner/journal/index.ts";
import type { LockRecord, MarkedFault, Waiter } from "../../runner/recovery/index.ts";
import { quoted } from "../../scenarios/shell.ts";

/** `run X`, `gate G`, or `run X of gate G`. */
export function holderName({ run, campaign }: Pick<LockRecord, "run" | "campaign">): string {
  if (!campaign) return `run ${run}`;
  return `${campaign.run === run ? "" : `run ${run} of `}${campaign.kind} ${campaign.run}`;
}

/** Where `firedrill stop` reaches a run on `host`. */
export function whereStopWorks(environment: LockSettings, host: string): string {
  return hasSharedLock(environment) ? "from any machine" : `on ${host}`;
}

export function howToStop(run: string, environment: LockSettings, host = "its machine"): string {
  const env = hasLocalLock(environment) ? [] : ["--env", "<file>"];
  return `To stop it, ${whereStopWorks(environment, host)}: ${advice("stop", "--run", run, ...env)}`;
}

/** What `firedrill stop` says. */
export const stopWords = {
  nothingRuns: (locks: readonly string[]) =>
    `nothing is running: nobody holds ${locks.join(" or ") || "a lock on this machine"}; to undo what a dead run left: ${advice("recover")}`,
  onlyThisMachine: "only this machine was checked; for a drill on another one, name its environment with --env",
  noMarks: (environment: string, host: string) =>
    `nothing is running on ${host}, and no fault is marked on the platform. Environment ${environment} has no shared lock, so there is no way to tell whether a drill is running on another machine; if one is, use ${advice("stop")} there`,
  marked: ({ run, fault }: MarkedFault) => `NOT STOPPED: fault ${fault} of run ${run} is in force`,
  stopItThere: () =>
    `no lock that this machine can see is held for it. If the run is alive, use ${advice("stop")} on its machine, or cancel its job; if it is dead: ${advice("recover --sweep")}`,
  notSearched: (why: string) =>
    `nothing is running on this machine, but there is no way to tell whether a drill on another one is: ${why}`,
  get otherUser() {
    return `NOT STOPPED: another user's drill can only be stopped by them, or with a hold: ${advice("stop --hold", "<reason>")}`;
  },
  onlyOneHere: (held: LockRecord) =>
    `stopping ${holderName(held)} in environment ${held.environment}. It does not belong to this folder, but is the only one on this machine; its records are in ${held.folder}`,
  badFile: (file: string, why: string) =>
    `warning: ${file} can't be used, so only this machine's records of it count:\n${why}`,
  earlierLock: (held: LockRecord, where: string) =>
    `${holderName(held)} in environment ${held.environment} still holds the lock that it began with (${where})`,
  holdingEarlier: (file: string, where: string) => `setting the hold next to ${where}, which a run of ${file} has used`,
  notReached: (file: string) =>
    `NOT STOPPED: no run of ${file} was found on this machine, and its lock was not read, so a drill on another machine was not reached. Neither was a gate or game day that is between two runs, if its lock is a Lease or a file. Correct the file, and repeat this command`,
  holdOnlyHere: (file: string) =>
    `the hold only applies to runs that are started from ${file} on this machine. The environment's lock was not reached, so CI and other machines can still run drills; correct the file, and repeat this command`,
  releasedOnlyHere: (file: string) =>
    `the environment's lock was not reached, so any hold there still applies; correct ${file}, and repeat this command`,
  asking: (run: string) => `asking run ${run} to stop and undo its faults`,
  asked: (held: LockRecord) =>
    `asked ${holderName(held)} (process ${held.pid} on ${held.host}) to stop${held.campaign?.run === held.run ? "" : " and undo its faults"}`,
  died: (run: string) => `run ${run} had died`,
  noUndo: (fault: string) =>
    `${fault} has no undo: the platform has to recover by itself; check: ${advice("status --health")}`,
  ended: ({ run, folder }: LockRecord, end: Pick<EntryBodies["run.ended"], "outcome" | "reason"> | undefined) =>
    `run ${run} has ended${end ? ` (${end.outcome}: ${end.reason})` : ""}; its report is in ${folder}`,
  confirmed: ({ run, host, folder }: LockRecord) =>
    `run ${run} has ended, and has left nothing to undo; if it had begun, its report is on ${host} in ${folder}`,
  campaignEnded: ({ kind, run }: NonNullable<LockRecord["campaign"]>) =>
    `${kind} ${run} has ended, and starts no more runs${kind === "scheduled slot" ? `; later slots will still run, unless you set a hold: ${advice("stop --hold", "<reason>")}` : ""}`,
  notUndone: ({ run, host, folder }: NonNullable<LockRecord["notUndone"]>) =>
    `${run} has ended without undoing everything; on ${host}, run: firedrill recover${folder === undefined ? "" : ` ${quoted(folder)}`}`,
  unconfirmed: (held: LockRecord) =>
    `${holderName(held)} no longer holds the lock, but has not confirmed that its faults are undone and that no run follows (earlier versions of firedrill don't); check on ${held.host}: ${advice("status")}`,
  silent: (held: LockRecord) =>
    held.leavesNothing
      ? `${holderName(held)} on ${held.host} is not responding, so there is no way to tell whether it has ended; it has nothing to undo here, and stops when it next reads its lock`
      : `run ${held.run} on ${held.host} is not responding, and its faults may be in force; if that machine is gone: ${advice("recover --sweep")}; otherwise undo them there: firedrill recover ${quoted(held.folder)}`,
  unreadable: (why: string, wasAsked: boolean) =>
    `${wasAsked ? "there is no way to tell whether it has stopped" : "there is no way to tell whether a drill is running, or to ask it to stop"}: ${why}. On the drill's own machine, Ctrl-C or SIGTERM ends it and undoes its faults`,
  cancelled: ({ run, host }: Waiter) => `${run} on ${host} was waiting for the lock, and will not start`,
  startsNext: ({ run, host }: Waiter) =>
    `warning: ${run} on ${host} is waiting for the lock, and will start when it is free; to stop that too, leave out --run`,
  waitersUnseen: () =>
    `warning: the environment's store was not read, so a job that waits for its lock will start next; to cancel those: ${advice("stop", "--env", "<file>")}`,
  labEnded: "interrupted: the temporary lab has ended, and its faults are gone with it",
  endedMeanwhile: "it had just ended by itself",
};
