import { constants, getPriority, setPriority } from "node:os";

/**
 * Raises this process's priority where allowed: a harness that waits for a CPU sees nothing, and what it didn't see
 * can't be held. An ordinary user isn't allowed to, and then nothing changes.
 */
export function comeFirst(): void {
  const wanted = constants.priority.PRIORITY_ABOVE_NORMAL;
  if (getPriority() <= wanted) return;
  try {
    setPriority(wanted);
  } catch (error) {
    const code = (error as { info?: { code?: string } }).info?.code;
    if (code !== "EACCES" && code !== "EPERM") throw error;
  }
}
