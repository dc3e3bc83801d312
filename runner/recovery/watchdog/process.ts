import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { appendHere, messageOf, privateFile, realClock } from "../../core/index.ts";

/** What a harness sends to its watchdog: regular heartbeats, and finally that everything is done. */
export const beat = ".";
export const farewell = "done";
const beatEveryMs = 1_000;

/** How many replacements are started in one run: if they all exit, one more won't help. */
const mostNew = 3;

/** A watchdog that watches this process. */
export interface Watched {
  /** Aborted when the watchdog is gone and its replacements died too. */
  readonly lost: AbortSignal;
  /** Tells it that nothing is left to do. */
  end(): void;
  /** Hands over whatever could not be undone: from now on this process counts as gone. */
  leave(): void;
}

/**
 * Starts a watchdog as a separate process that outlives this one. It runs in its own session, and learns that this
 * process is gone, for whatever reason, when its standard input closes. If it dies, it is replaced.
 *
 * @param command the watchdog's command line, to which the run's folder is appended: `firedrill watchdog`, with its
 *   platform
 * @param folder the run's folder; the watchdog logs to `watchdog.log` there
 * @param note called when the watchdog is gone
 */
export function startWatchdog(
  [program = "", ...words]: readonly string[],
  folder: string,
  note: (text: string) => void,
): Watched {
  const lost = new AbortController();
  let pipe: Socket | undefined;
  let started = 0;
  let over = false;
  let takeBack = (): void => {};
  const stop = (): void => {
    over = true;
    takeBack();
  };
  const start = (): void => {
    started += 1;
    const log = openSync(join(folder, "watchdog.log"), appendHere, privateFile.mode);
    const child = spawn(program, [...words, folder], { detached: true, stdio: ["pipe", log, log] });
    closeSync(log);
    let isGone = false;
    const gone = (why: string): void => {
      if (isGone || over) return;
      isGone = true;
      // A watchdog that has only lost its pipe would assume this process is gone.
      child.kill("SIGKILL");
      replace(why);
    };
    child
      .on("error", (error) => gone(error.message))
      .on("exit", (code, signal) => gone(`it exited with ${code ?? signal}`));
    pipe = child.stdin as Socket;
    pipe.on("error", (error) => gone(error.message));
    child.unref();
    pipe.unref();
  };
  const replace = (why: string): void => {
    try {
      if (started <= mostNew) {
        note(`the watchdog is gone: ${why}; starting a new one`);
        start();
        return;
      }
    } catch (error) {
      why = messageOf(error);
    }
    stop();
    lost.abort(
      new Error(`the watchdog is gone, and its replacements keep failing: ${why}; see ${join(folder, "watchdog.log")}`),
    );
  };
  const tick = (): void => {
    if (over) return;
    pipe?.write(beat);
    takeBack = realClock.schedule(realClock.now() + beatEveryMs, tick);
  };
  start();
  tick();
  return {
    lost: lost.signal,
    end() {
      stop();
      pipe?.end(farewell);
    },
    leave() {
      stop();
      pipe?.end();
    },
  };
}
