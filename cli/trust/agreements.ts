import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { hashOf, ownFolder, privateFolder, realClock, replaceFile } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { mayHavePrograms, type Program } from "./programs.ts";

const keptMs = 30 * 24 * 3_600_000;

/**
 * Where this user's approvals are kept: outside every checkout, as empty files named by hashes. Undefined if nothing is
 * writable.
 */
function placeOf(...path: string[]): string | undefined {
  const state = ownFolder("state", process.env);
  return state && join(state, ".trust", ...path);
}

function mark(path: string | undefined): boolean {
  if (path === undefined) return false;
  mkdirSync(dirname(path), privateFolder);
  replaceFile(path, "");
  return true;
}

const isMarked = (path: string | undefined): boolean => path !== undefined && existsSync(path);
const agreementsTo = (file: string, ...more: string[]): string | undefined =>
  placeOf("agreed", hashOf(resolve(file)), ...more);
const ownRun = (folder: string): string | undefined => placeOf("runs", hashOf(resolve(folder)));
const ownRecord = (folder: string): string | undefined => placeOf("records", hashOf(resolve(folder)));

/**
 * Lets this environment file run these programs from now on.
 * @returns false if that can't be saved
 */
export function agree(file: string, programs: readonly Program[]): boolean {
  return programs.every(({ is }) => mark(agreementsTo(file, hashOf(is))));
}

export function isAgreed(file: string, { is }: Program): boolean {
  return isMarked(agreementsTo(file, hashOf(is)));
}

export function revoke(file: string): void {
  const folder = agreementsTo(file);
  if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
}

/** Records that this user started the run or game day in this folder, so that `recover` and `--resume` may trust it. */
export function noteOwnRecord(folder: string, environment: Environment): void {
  try {
    for (const path of [ownRun(folder), mayHavePrograms(environment) ? ownRecord(folder) : undefined])
      if (mark(path)) removeOld(dirname(path!));
  } catch (error) {
    // A home that is full or read-only stops no drill: recover asks for --env then.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
  }
}

/** Whether this user began the run in this folder. Unlike {@link isOwnRecord}, that allows no programs. */
export function isOwnRun(folder: string): boolean {
  return isMarked(ownRun(folder)) || isOwnRecord(folder);
}

export function isOwnRecord(folder: string): boolean {
  return isMarked(ownRecord(folder));
}

/** Deletes what hasn't been touched for a month. */
export function removeOld(folder: string): void {
  for (const name of readdirSync(folder)) {
    const changedMs = statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs;
    if (changedMs !== undefined && realClock.wall() - changedMs > keptMs)
      rmSync(join(folder, name), { recursive: true, force: true });
  }
}
