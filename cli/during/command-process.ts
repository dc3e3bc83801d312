import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import type { Readable } from "node:stream";
import { findProgram } from "../../lab/programs.ts";
import { hasCode, realClock } from "../../runner/core/index.ts";
import { shellWords } from "../terminal/arguments.ts";
import { exitOf, onSignals } from "../terminal/processes.ts";
import { relaySignals, sendSignal } from "./signal-relay.ts";

/** How long output is still read after the command has exited. */
const drainMs = 250;
/** How long the rest of a signalled command's process group gets to clean up. */
const maxCleanupMs = 5 * 60_000;

export interface CommandProcess {
  /** The exit code as a shell reports it. Rejects with the system's error if the command can't be started. */
  readonly exited: Promise<number>;
  forward(signal: NodeJS.Signals): Promise<void>;
}

/** Runs a command on this process's standard streams. What it prints passes through them, so known secrets are masked. */
export function startCommand(words: readonly string[], env: NodeJS.ProcessEnv): CommandProcess {
  const { child, target } = spawnCommand(words, env);
  child.stdout?.on("data", (chunk: Buffer) => process.stdout.write(chunk));
  child.stderr?.on("data", (chunk: Buffer) => process.stderr.write(chunk));
  const closed = new Promise<true>((resolve) => void child.once("close", () => resolve(true)));
  const relay = target.then((pid) => (pid === undefined ? undefined : relaySignals(pid)));
  let isSignalled = false;

  const wait = async (): Promise<number> => {
    const exitCode = await exitOf(child);
    const pid = await target;
    const deadlineMs = realClock.now() + maxCleanupMs;
    while (!(await Promise.race([closed, realClock.sleep(drainMs)]))) {
      // A signal ends `sh -c` at once, while the program that it started is still cleaning up.
      const isCut = isSignalled || child.signalCode !== null;
      if (isCut && pid !== undefined && sendSignal(pid, 0) && realClock.now() < deadlineMs) continue;
      for (const stream of [child.stdout, child.stderr]) if (stream?.readable) discard(stream);
      break;
    }
    (await relay)?.close();
    return exitCode;
  };
  return {
    exited: onSignals(["SIGWINCH"], (signal) => void child.kill(signal), wait),
    async forward(signal) {
      isSignalled = true;
      await (await relay)?.forward(signal);
    },
  };
}

interface Spawned {
  readonly child: ChildProcess;
  /** Where signals go, as for kill(2); undefined if the command didn't start. */
  readonly target: Promise<number | undefined>;
}

function spawnCommand(words: readonly string[], env: NodeJS.ProcessEnv): Spawned {
  const isInteractive = [process.stdin, process.stdout, process.stderr].every((one) => one.isTTY);
  const script = isInteractive ? findProgram("script") : undefined;
  if (script !== undefined) return spawnInTerminal(script, words, env);
  // Its own process group lets a signal reach all of a script's programs, but would take /dev/tty from ssh and sudo.
  const detached = !hasTerminal();
  const child = spawn(words[0]!, words.slice(1), {
    stdio: isInteractive ? "inherit" : ["inherit", "pipe", "pipe"],
    detached,
    env,
  });
  return { child, target: Promise.resolve(child.pid && (detached ? -child.pid : child.pid)) };
}

/**
 * `script` gives the command a terminal of its own, so that its output can be masked. Signals bypass `script`, which
 * would follow them with SIGKILL.
 */
function spawnInTerminal(script: string, words: readonly string[], env: NodeJS.ProcessEnv): Spawned {
  // This suspends a background job until it owns the terminal; job control doesn't apply to a detached process.
  process.stdin.setRawMode(true).setRawMode(false);
  const line = shellWords(["exec", "/bin/sh", "-c", 'echo $$ >&3; exec "$@" 3>&-', "sh", ...words]);
  const child = spawn(script, ["-qefc", line, "/dev/null"], {
    stdio: ["inherit", "pipe", "inherit", "pipe"],
    detached: true,
    env,
  });
  const pid = child.stdio[3]!;
  const target = Promise.race([
    once(pid, "data").then(([text]) => -Number(String(text))),
    once(pid, "close").then(() => undefined),
  ]);
  return { child, target };
}

export function hasTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch (error) {
    if (hasCode(error, "ENXIO", "ENOENT", "ENODEV", "EACCES", "EPERM", "EIO")) return false;
    throw error;
  }
}

/** A server that the command left running would die of SIGPIPE if nobody read its output any more. */
function discard(stream: Readable): void {
  const cat = findProgram("cat");
  if (cat !== undefined) spawn(cat, [], { stdio: [stream, "ignore", "ignore"], detached: true, cwd: "/" }).unref();
  stream.destroy();
}
