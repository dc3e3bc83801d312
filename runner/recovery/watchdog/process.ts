import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { appendHere, ExpectedError, messageOf, privateFile, realClock, type Clock } from "../../core/index.ts";
import type { RunNote } from "../../journal/index.ts";
import type { LeftRun } from "../recover.ts";

/** What a harness sends to its watchdog: regular heartbeats, and finally that everything is done. */
export const beat = ".";
export const farewell = "done";
const beatEveryMs = 1_000;

/** How many replacements are started in one run: if they all exit, one more won't help. */
const mostNew = 3;

/** GitHub's runner and Jenkins find a job's processes by these variables, and kill them when the job ends. */
const withoutJobTracking = {
  RUNNER_TRACKING_ID: undefined,
  JENKINS_NODE_COOKIE: undefined,
  JENKINS_SERVER_COOKIE: undefined,
  HUDSON_COOKIE: undefined,
};

export interface Watched {
  /** Aborted when the watchdog is gone and its replacements died too. */
  readonly lost: AbortSignal;
  end(): void;
  /** Hands over whatever could not be undone: from now on this process counts as gone. */
  leave(): void;
}

/**
 * Starts a watchdog in its own session, so that it outlives this process; it learns that this process is gone when its
 * standard input closes. If it dies, it is replaced.
 *
 * @param folder the run's folder: appended to `command`, and the place of `watchdog.log`
 */
export function startWatchdog(
  [program = "", ...words]: readonly string[],
  folder: string,
  variables: NodeJS.ProcessEnv,
  note: (fact: RunNote) => void,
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
    const child = spawn(program, [...words, folder], {
      detached: true,
      stdio: ["pipe", log, log],
      env: { ...variables, ...withoutJobTracking },
    });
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
      .on("exit", (code, signal) => gone(code === null ? String(signal) : `exit code ${code}`));
    pipe = child.stdin as Socket;
    pipe.on("error", (error) => gone(error.message));
    child.unref();
    pipe.unref();
  };
  const replace = (why: string): void => {
    try {
      if (started <= mostNew) {
        note({ code: "watchdog-replaced", why });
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

/** A harness that is silent for this long has hung, and won't undo overdue faults. Milliseconds. */
const silentMs = 5_000;
const lookEveryMs = 1_000;

export class Hearing {
  readonly ended: Promise<"farewell" | "gone">;
  readonly #clock: Clock;
  readonly #end: (how: "farewell" | "gone") => void;
  #heard: { readonly atMs: number; readonly wallMs: number };
  #lookedMs: number;
  #silentForMs = 0;
  #said = "";

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#heard = { atMs: clock.now(), wallMs: clock.wall() };
    this.#lookedMs = clock.now();
    const { promise, resolve } = Promise.withResolvers<"farewell" | "gone">();
    this.ended = promise;
    this.#end = resolve;
  }

  hear(text: string): void {
    this.#heard = { atMs: this.#clock.now(), wallMs: this.#clock.wall() };
    this.#silentForMs = 0;
    this.#said = (this.#said + text).replaceAll(beat, "");
  }

  end(): void {
    this.#end(this.#said === farewell ? "farewell" : "gone");
  }

  /**
   * How long it has been silent, in milliseconds. Time during which the watchdog itself was suspended doesn't count: so
   * was the harness.
   */
  look(): number {
    const nowMs = this.#clock.now();
    this.#silentForMs += Math.min(nowMs - this.#lookedMs, 2 * lookEveryMs);
    this.#lookedMs = nowMs;
    return this.#silentForMs;
  }

  /** The wall clock at the harness's last heartbeat, plus the time elapsed since. */
  wallMs(): number {
    return this.#heard.wallMs + this.#clock.now() - this.#heard.atMs;
  }
}

interface WatchOverInput {
  readonly hearing: Hearing;
  readonly clock: Clock;
  /** What the run's journal says it left behind. @throws ExpectedError while there is nothing to read */
  left(): Promise<LeftRun>;
  /** Kills the harness, which has hung while a fault is overdue. */
  kill(silentForMs: number): void;
}

/**
 * Watches a harness until it is gone, and kills it if it hangs while a fault is overdue.
 *
 * @returns `farewell` if nothing is left to do; `gone` if its faults must be undone at once, since nobody is watching
 *   its stop conditions
 */
export async function watchOver({ hearing, clock, left, kill }: WatchOverInput): Promise<"farewell" | "gone"> {
  for (;;) {
    const ended = await Promise.race([hearing.ended, clock.sleep(lookEveryMs)]);
    if (ended !== undefined) return ended;
    const silentForMs = hearing.look();
    if (silentForMs > silentMs && (await isOverdue(left, hearing.wallMs()))) kill(silentForMs);
  }
}

/** @param wallMs the wall clock, ignoring any adjustment since the journal's last entry */
async function isOverdue(left: WatchOverInput["left"], wallMs: number): Promise<boolean> {
  try {
    const { open, last } = await left();
    const runMs = last.t + wallMs - Date.parse(last.at);
    return open.some(({ endsAtMs }) => runMs > endsAtMs);
  } catch (error) {
    // It has broken nothing yet.
    if (error instanceof ExpectedError) return false;
    throw error;
  }
}

const pause = { firstMs: 1_000, longestMs: 60_000 };

/**
 * Retries until it is done, however long that takes; the pauses grow to a minute.
 *
 * @param requireUseful called every second between attempts; it throws to give up
 */
export async function untilDone(
  clock: Clock,
  attempt: () => Promise<boolean>,
  requireUseful = (): void => {},
): Promise<void> {
  let pauseMs = pause.firstMs;
  while (!(await attempt())) {
    for (let pausedMs = 0; pausedMs < pauseMs; pausedMs += pause.firstMs) {
      await clock.sleep(pause.firstMs);
      requireUseful();
    }
    pauseMs = Math.min(2 * pauseMs, pause.longestMs);
  }
}
