import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

/** Ordinary users' paths often leave out where `ip` and `nft` are. */
export const programPath = [
  ...(process.env.PATH ?? "").split(delimiter),
  "/usr/local/sbin",
  "/usr/sbin",
  "/sbin",
  "/usr/bin",
  "/bin",
]
  .filter((folder, index, all) => folder !== "" && all.indexOf(folder) === index)
  .join(delimiter);

/** The full path of a program; undefined when it isn't installed. */
export function findProgram(name: string): string | undefined {
  return programPath
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find(canRun);
}

export function canRun(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    // Missing, or not executable by this user: another folder may have it.
    return false;
  }
}
