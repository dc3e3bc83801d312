import { existsSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { entering, labConfigIn } from "../lab/enter.ts";
import { findProgram } from "../lab/programs.ts";
import { ExpectedError, ownFolder, startTimeOf } from "../runner/core/index.ts";
import type { Environment } from "../runner/environment/index.ts";
import { configOrEmpty } from "../scenarios/config-snapshot.ts";
import { userMarker, userName } from "./who-runs.ts";

/**
 * Passes the environment file to the process that has already entered the platform: process ids mean nothing inside.
 */
const marker = "FIREDRILL_INSIDE";

export function steppedInto(): string | undefined {
  return process.env[marker];
}

/**
 * The variable counts only inside a lab, and for a file with `enter`. Otherwise it is dropped: it would override --env
 * and --env-from, and lift the checks that a lab needs none of.
 */
export async function dropStrayMarker(): Promise<void> {
  const file = steppedInto();
  if (file !== undefined && !(enteredLabConfig() !== undefined && (await hasEnter(file)))) delete process.env[marker];
}

/** The configuration of the lab that this process runs in, as JSON; undefined outside of a lab. */
export function enteredLabConfig(): string | undefined {
  try {
    return labConfigIn(readFileSync("/proc/1/cmdline", "utf8"));
  } catch (error) {
    // There is no /proc, or it hides other users' processes.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return undefined;
  }
}

/**
 * A lab needs no confirmation and no TLS, so a file can't just claim to be one. A process that is gone is left to
 * {@link stepInside}.
 * @throws ExpectedError if `enter` names a process that is not one of this user's labs
 */
export async function requireOwnLab({ enter }: Environment, file: string): Promise<void> {
  if (!enter || steppedInto() !== undefined || startTimeOf(enter.pid) !== enter.startTime) return;
  const { labList } = await import("../lab/index.ts");
  if (labList().some((lab) => lab.process.pid === enter.pid)) return;
  throw new ExpectedError(
    `${file}: enter names process ${enter.pid}, which is not a lab that you have started; remove enter, or, if it is one, use the same XDG_RUNTIME_DIR as for firedrill lab up`,
  );
}

async function hasEnter(file: string): Promise<boolean> {
  const [{ parseDocument }, { environmentLimitBytes }] = await Promise.all([
    import("yaml"),
    import("../runner/environment/index.ts"),
  ]);
  if (parseDocument(await configOrEmpty(file, environmentLimitBytes)).has("enter")) return true;
  // Whoever undoes a run has entered the lab by the run's snapshot of that file.
  const { savedSnapshots } = await import("../runner/recovery/index.ts");
  return savedSnapshots(process.env).some(
    ({ environmentFile, load }) => environmentFile === file && parseDocument(String(load().get(file))).has("enter"),
  );
}

/** Returns a check for whether the entered platform's first process is gone. Always false where that can't be seen. */
export function watchPlatform(): () => boolean {
  const first = "/proc/1";
  const isSeen = steppedInto() !== undefined && existsSync(first);
  return () => isSeen && !existsSync(first);
}

/**
 * If the platform exists only inside another process's namespaces, re-executes this program there and doesn't return.
 * execve keeps the process, the terminal and the signals.
 * @throws ExpectedError if that process is gone
 */
export function stepInside(environment: Environment, file: string): void {
  const { enter } = environment;
  if (!enter || steppedInto() !== undefined) return;
  if (startTimeOf(enter.pid) !== enter.startTime) {
    throw new ExpectedError(
      `environment ${environment.name}: process ${enter.pid}, whose namespaces this platform uses, is gone; ` +
        "start the lab again with: firedrill lab up",
    );
  }
  const nsenter = findProgram("nsenter");
  if (nsenter === undefined) throw new ExpectedError("nsenter is not installed; on Debian: apt-get install util-linux");
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  if (!process.execve) throw new ExpectedError(`Node can't enter namespaces on ${process.platform}`);
  // Inside, this user has another uid, and the folder of its locks would have another name.
  const ownPlace = ownFolder("runtime", process.env);
  const { args, variables: ofLab } = entering(enter.pid, again, { seesProcesses: false });
  // This process can't find itself in that /proc, which a dynamically linked Node needs to find its libraries: the
  // loader uses this folder instead.
  const variables = {
    ...ofLab,
    LD_ORIGIN_PATH: dirname(process.execPath),
    [marker]: resolve(file),
    [userMarker]: userName(),
    ...(ownPlace === undefined ? {} : { FIREDRILL_RUNTIME_DIR: ownPlace }),
  };
  process.execve(nsenter, ["nsenter", ...args], { ...process.env, ...variables });
}
