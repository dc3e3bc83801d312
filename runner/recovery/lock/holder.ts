import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { quoted } from "../../../scenarios/shell.ts";
import { seesProcesses, startTimeOf, type Clock } from "../../core/index.ts";
import { endsAt, type LockRecord, type LockStore } from "./record.ts";

/** After this long without a renewal, a process with that pid is assumed to be a different one. */
const believedMs = 60 * 60_000;

/**
 * Whether a lock may be taken over.
 *
 * @param fixes the run to be recovered, if that is the purpose
 */
export function mayTake(held: LockRecord, fixes: string | undefined, clock: Clock): boolean {
  if (isAlive(held, clock)) return false;
  const here = held.host === hostname();
  return isOver(held, clock) || (fixes !== undefined && (here || held.run === fixes));
}

/** Whether it expired without being released. */
export function isOver(held: LockRecord, clock: Clock): boolean {
  return clock.wall() > endsAt(held) && !isAlive(held, clock);
}

/** Whether it is known to be alive: a process of this machine. */
export function isAlive({ host, pid, startTime, renewed, left }: LockRecord, clock: Clock): boolean {
  if (left || host !== hostname() || clock.wall() - Date.parse(renewed) > believedMs) return false;
  try {
    process.kill(pid, 0);
    return startTime === undefined || !seesProcesses() || startTimeOf(pid) === startTime;
  } catch (error) {
    // EPERM: it exists, and belongs to another user.
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

/** Why it may not be taken over, and what to do. */
export function whyNot(held: LockRecord, store: LockStore, clock: Clock): string {
  const whose = `what run ${held.run} broke in environment ${held.environment}`;
  if (held.left)
    return `${whose} has not been undone (${store.where}); undo it: firedrill recover ${quoted(held.folder)}`;
  if (held.undoing && !isOver(held, clock))
    return `${whose} is being undone by process ${held.pid} on ${held.host} (${store.where}); check progress: firedrill status`;
  if (held.host !== hostname() || isAlive(held, clock)) {
    return `${describe(held)}; one drill at a time (${store.where}); end it with: firedrill stop`;
  }
  const died = `run ${held.run} died holding the lock of environment ${held.environment} (${store.where}), which expires at ${new Date(endsAt(held)).toISOString()}`;
  // The journal is created before anything is broken, but it may have been deleted since.
  if (!existsSync(held.folder)) {
    if (held.leavesNothing) return `${died}; it had not started, so it broke nothing`;
    return `${died}; ${held.folder} is missing: either the run had not started and broke nothing, or its journal was deleted; see what it may have left: firedrill recover --sweep, then firedrill locks --break ${quoted(held.run)}`;
  }
  return `${died}; undo what it may have left: firedrill recover ${quoted(held.folder)}`;
}

/** Who holds it, in words. */
export function describe({ run, pid, host, since, environment }: LockRecord): string {
  return `run ${run} (process ${pid} on ${host}, since ${since}) is in progress in environment ${environment}`;
}
