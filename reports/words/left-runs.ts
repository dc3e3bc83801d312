// Why what a run has left is in the way of others, and how to undo it.
import { basename, dirname } from "node:path";
import { advice } from "../../runner/core/advice.ts";
import { commandLines } from "../../runner/core/command-lines.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { LeftRun, Obstacle, RecoveryWords, Remark } from "../../runner/recovery/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { noteInWords } from "./endings.ts";
import { markFindingInWords } from "./marks.ts";

export const recoverIn = (run: string, out: string): string => `firedrill recover ${quoted(run)} --out ${quoted(out)}`;

/** How to undo what a run has left, in one line. */
export function howToRecover(run: LeftRun): string {
  return recoverWith(recoverIn(basename(run.folder), dirname(run.folder)), run);
}

export function recoverWith(command: string, { open, started }: LeftRun): string {
  const faults = open.map(({ id }) => id).join(", ");
  return `run ${started.run} did not undo fault${open.length === 1 ? "" : "s"} ${faults}; recover with: ${command}`;
}

export function obstacleInWords(obstacle: Obstacle): string {
  if (obstacle.code === "not-undone") return howToRecover(obstacle.run);
  const { where, held } = obstacle;
  const { run, pid, host, since, environment, folder } = held;
  const recover = `firedrill recover ${quoted(folder)}`;
  const inProgress = `run ${run} (process ${pid} on ${host}, since ${since}) is in progress in environment ${environment}`;
  const faults = `the faults of run ${run} in environment ${environment}`;
  const lock = `holding the lock of environment ${environment} (${where})`;
  switch (obstacle.code) {
    case "in-progress":
      return `${inProgress}; one drill at a time (${where}); end it with: ${advice("stop")}`;
    case "campaign": {
      const campaign = held.campaign!;
      return `${campaign.kind} ${campaign.run} (process ${campaign.pid} on ${campaign.host}, since ${campaign.since}) is in progress in environment ${environment}, and keeps the lock between its runs (${where}); end it with: ${advice("stop")}`;
    }
    case "stopping":
      return `${held.stop?.by ?? "somebody"} has just stopped a drill in environment ${environment} (${where}); ask why before you try again`;
    case "clocks-apart":
      return `${inProgress}, and its clock and this one are ${roughTime(obstacle.byMs)} apart (${where})`;
    case "left":
      return `${faults} have not been undone (${where}); undo them: ${recover}`;
    case "undoing":
      return `${faults} are being undone by process ${pid} on ${host} (${where}); check progress: ${advice("status")}`;
    case "no-journal":
      return `run ${run} died on ${host} ${lock}, and there is no way to tell from here what it left behind without its journal in ${folder}; undo it there: ${recover}; if the journal is gone, use the tags: ${advice("recover --sweep")}; if you know that nothing is left: ${advice("status --break-lock", run)}`;
    case "died": {
      const died = `run ${run} died ${lock}, which expires at ${new Date(obstacle.expiresMs).toISOString()}`;
      if (obstacle.hasFolder) return `${died}; undo what it may have left: ${recover}`;
      if (held.leavesNothing) return `${died}; it had not started, so it injected no fault`;
      return `${died}; ${folder} is missing: either the run had not started, or its journal was deleted; undo what it may have left: ${recover}; if that finds no copy of the journal: ${advice("recover --sweep")}`;
    }
  }
}

export function remarkInWords(remark: Remark): string {
  switch (remark.code) {
    case "undo-delayed":
      return `the run died while injecting ${remark.faults.join(", ")}: the undo starts in ${time(remark.byMs)}, since its last call may still be in flight`;
    case "watchdog-silent":
      return `the watchdog has sent no heartbeat for ${time(remark.forMs)}; starting a new one`;
    case "watchdog-stays":
      return `the watchdog could not be removed (${remark.why}); remove it with:${commandLines(remark.command)}`;
    case "watchdog-anywhere":
      return `the watchdog may be scheduled on a machine that is hit, because the cluster's nodes can't be read: ${remark.why}`;
    case "watchdog-takes-over":
      return "the watchdog goes on trying to undo what is left, until it succeeds or firedrill recover takes over";
    case "no-copy":
      return `warning: the undo records have no copy in the state folder, so don't delete the run's folder: ${remark.why}`;
    case "no-marks":
      return "none of its marks is left on the platform";
    case "not-completed":
      return `warning: the record of run ${remark.run} could not be completed: ${remark.why}`;
    case "nobody-takes-over":
      return `the watchdog is gone, so nothing is trying to undo what is left: firedrill recover ${quoted(remark.folder)}`;
    default:
      return noteInWords(remark);
  }
}

export const recoveryWords: RecoveryWords = {
  obstacle: obstacleInWords,
  remark: remarkInWords,
  mark: markFindingInWords,
  waiting: (maxMs, reason) => `waiting up to ${time(maxMs)} for the lock: ${reason}`,
  waited: (forMs, reason) => `the lock was not free within ${time(forMs)}: ${reason}`,
};
