import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { constants, getPriority, setPriority } from "node:os";
import { exitCodes, ExpectedError } from "../../runner/core/index.ts";
import { warn } from "./output.ts";
import { ownerDeath } from "./owner.ts";

/** What asks a command to end in good order: Ctrl-C, a supervisor or CI system, and a terminal that was closed. */
export const stopSignals: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"];

/** The command that starts this program again: Node, its options, and the script. */
export function thisProgram(): string[] {
  return [process.execPath, ...process.execArgv, process.argv[1]!];
}

interface ChildEnd {
  readonly code: number | null;
  readonly killedBy: NodeJS.Signals | null;
}

/**
 * Waits until a process has exited and its output has been read. When `stop` aborts, sends `signal` once and keeps
 * waiting.
 * @throws the system's error if it could not be started
 */
export async function childEnd(child: ChildProcess, stop: AbortSignal, signal: NodeJS.Signals): Promise<ChildEnd> {
  const tell = (): void => void child.kill(signal);
  stop.addEventListener("abort", tell, { once: true });
  if (stop.aborted) tell();
  try {
    const [code, killedBy] = (await once(child, "close")) as [number | null, NodeJS.Signals | null];
    return { code, killedBy };
  } finally {
    stop.removeEventListener("abort", tell);
  }
}

export async function onSignals<T>(
  signals: readonly NodeJS.Signals[],
  handle: (signal: NodeJS.Signals) => void,
  work: () => Promise<T>,
): Promise<T> {
  for (const signal of signals) process.on(signal, handle);
  try {
    return await work();
  } finally {
    for (const signal of signals) process.off(signal, handle);
  }
}

/** Waits until a process has exited, whoever still holds its output. */
export async function exitOf(child: ChildProcess): Promise<number> {
  const [code, killedBy] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
  return exitNumber({ code, killedBy });
}

/** As in shells: above 128 for a killed process. */
function exitNumber({ code, killedBy }: ChildEnd): number {
  return code ?? 128 + constants.signals[killedBy!];
}

/** A run that has begun handles {@link stopSignals} and undoes its faults: one that dies of them had not begun. */
export function runExitCode(end: ChildEnd): number {
  return end.killedBy !== null && stopSignals.includes(end.killedBy) ? exitCodes.interrupted : exitNumber(end);
}

/**
 * Aborts at the first of {@link stopSignals}, or when the owner of this process dies. Later signals only print
 * `meanwhile`: the undo must finish.
 */
export function interruptSignal(meanwhile: string): AbortSignal {
  const controller = new AbortController();
  for (const signal of stopSignals) {
    process.on(signal, () => {
      if (controller.signal.aborted) warn(meanwhile);
      controller.abort(new ExpectedError(`interrupted by ${signal}`, exitCodes.interrupted));
    });
  }
  return AbortSignal.any([controller.signal, ownerDeath()]);
}

/** Raises this process's priority, if allowed: a harness that waits for a CPU sees nothing, and then can't say held. */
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
