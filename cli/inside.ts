import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { entering } from "../lab/enter.ts";
import { findProgram } from "../lab/programs.ts";
import { ExpectedError, ownFolder, startTimeOf } from "../runner/core/index.ts";
import type { Environment } from "../runner/environment/index.ts";
import { textOrEmpty } from "../scenarios/read-file.ts";
import { userMarker, userName } from "./run/who-runs.ts";

/**
 * Passes the environment file to the process that has already entered the platform: process ids mean nothing inside.
 */
const marker = "FIREDRILL_INSIDE";

export function steppedInto(): string | undefined {
  return process.env[marker];
}

/**
 * Only a platform with `enter` can have been entered. For any other file the variable is dropped: it would override
 * --env and --env-from.
 */
export async function dropStrayMarker(): Promise<void> {
  const file = steppedInto();
  if (file !== undefined && !(await hasEnter(file))) delete process.env[marker];
}

async function hasEnter(file: string): Promise<boolean> {
  const [{ parseDocument }, { environmentLimitBytes }] = await Promise.all([
    import("yaml"),
    import("../runner/environment/index.ts"),
  ]);
  return parseDocument(await textOrEmpty(file, environmentLimitBytes)).has("enter");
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
  if (!process.execve) throw new ExpectedError(`Node ${process.version} can't enter namespaces; use 22.19 or newer`);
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
