import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { ExpectedError, hasCode, messageOf } from "./errors.ts";

/**
 * When a local process started, which distinguishes it from a later one with the same PID.
 *
 * @returns field 22 of `/proc/<pid>/stat`, in clock ticks since boot; undefined when there is no such process, or no
 *   /proc
 * @throws ExpectedError when it can't be inspected
 */
export function startTimeOf(pid: number): number | undefined {
  return statOf(pid)?.startTime;
}

function statOf(pid: number): { readonly state: string; readonly startTime: number } | undefined {
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  } catch (error) {
    if (hasCode(error, "ENOENT", "ESRCH")) return undefined;
    throw new ExpectedError(`process ${pid} can't be inspected: ${messageOf(error)}`);
  }
  // The second field is the program's name in parentheses, which may contain spaces, so count from its end.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return { state: fields[0]!, startTime: Number(fields[19]) };
}

/**
 * Whether a local process still runs. A zombie doesn't: in a container without an init, it stays one forever.
 *
 * @param startTime from {@link startTimeOf}, if it was known: the PID may have been reused
 */
export function isProcessAlive(pid: number, startTime: number | undefined): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // EPERM: it exists, and belongs to another user.
    if (!hasCode(error, "EPERM")) return false;
  }
  // /proc may be mounted to hide other users' processes.
  if (startTime === undefined || !seesProcesses() || !existsSync(`/proc/${pid}/stat`)) return true;
  const stat = statOf(pid);
  return stat?.startTime === startTime && stat.state !== "Z";
}

interface Machine {
  readonly bootId?: string;
  readonly pidNamespace?: string;
}

let machine: Machine | undefined;

/** Where this process's id is valid. What `/proc` doesn't show is left out: all of it on macOS, the namespace in a lab. */
export function thisMachine(): Machine {
  const [bootId, pidNamespace] = ["/proc/sys/kernel/random/boot_id", "/proc/self/ns/pid"];
  return (machine ??= {
    ...(existsSync(bootId) && { bootId: readFileSync(bootId, "utf8").trim() }),
    ...(existsSync(pidNamespace) && { pidNamespace: readlinkSync(pidNamespace) }),
  });
}

/** Whether `/proc` shows this process's own PID namespace. In a lab it shows the lab's. */
export function seesProcesses(): boolean {
  try {
    return readlinkSync("/proc/self") === String(process.pid);
  } catch {
    // There is no /proc, or this process isn't in it.
    return false;
  }
}

export function killGroup(leader: number | undefined): void {
  try {
    if (leader) process.kill(-leader, "SIGKILL");
  } catch (error) {
    // The group is empty, or has only zombies (for which macOS says EPERM) or another user's processes.
    if (!hasCode(error, "ESRCH", "EPERM")) throw error;
  }
}
