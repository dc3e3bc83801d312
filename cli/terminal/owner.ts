// A firedrill process that another one has started ends when that one dies.
import { exitCodes, messageOf, realClock, whileOwned } from "../../runner/core/index.ts";
import { exitNow } from "./exit.ts";
import { warn } from "./output.ts";

/** The owner's process id, a space, and its name. */
const marker = "FIREDRILL_OWNER";

let orphaned = new AbortController().signal;
let isHandled = false;

/**
 * The variables that tie a child process to this one.
 * @param name what the child calls this process: `its gate 20260131T093000Z-gate-7f3a`
 */
export function ownedBy(name: string): NodeJS.ProcessEnv {
  return { [marker]: `${process.pid} ${name}` };
}

/** Aborts when the owner dies. Whoever calls this must then end the command, as with a handler for a signal. */
export function ownerDeath(): AbortSignal {
  isHandled = true;
  return orphaned;
}

/**
 * Runs a command under its owner, if it has one. Call it after entering a lab, which starts the program again.
 * @param willHandle the command is going to call {@link ownerDeath}, so it may finish starting up to report its end
 */
export function underOwner<T>(willHandle: boolean, command: () => Promise<T>): Promise<T> {
  const [, pid, name] = /^(\d+) (.+)$/.exec(process.env[marker] ?? "") ?? [];
  // It is not about the children of this process, such as a watchdog.
  delete process.env[marker];
  if (name === undefined) return command();
  return whileOwned({ pid: Number(pid), name }, realClock, (signal) => {
    orphaned = signal;
    const exit = (): void => {
      if (willHandle || isHandled) return;
      warn(`interrupted: ${messageOf(signal.reason)}`);
      exitNow(exitCodes.interrupted);
    };
    if (signal.aborted) exit();
    signal.addEventListener("abort", exit);
    return command();
  });
}
