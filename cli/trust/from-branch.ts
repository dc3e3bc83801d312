import { existsSync, mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync, utimesSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { ExpectedError, messageOf, ownFolder, privateFolder, realClock } from "../../runner/core/index.ts";
import { commitOfBranch, copyCommit, requireRepository, UnsafeRepository } from "../git.ts";
import { removeOld } from "./agreements.ts";

const asItIs = "to use the file as it is in the checkout, give --env-from none";

/**
 * Copies the whole branch, as the file may name kubeconfigs, scripts and signers next to it. The copy stays, for the
 * watchdog and `recover`.
 * @returns the file's path in the copy; the same path if it is outside the repository
 */
export async function fromBranch(branch: string, file: string): Promise<string> {
  const needs = `--env-from ${branch} needs git, and a working folder in a repository`;
  const top = await requireRepository(".", needs).catch((error: unknown) => {
    // Git has named the remedy, which keeps the protection.
    throw error instanceof UnsafeRepository ? error : new ExpectedError(`${messageOf(error)}; ${asItIs}`);
  });
  const path = pathWithin(realpathSync(top), file);
  if (path === undefined) return file;
  const copy = join(await copyOf(top, await commitOfBranch(branch)), path);
  if (!existsSync(copy)) throw new ExpectedError(`${file} is not on branch ${branch}; merge it first, or, ${asItIs}`);
  return copy;
}

/** A path in a branch's copy as colleagues know it, from the repository's root. Any other text stays as it is. */
export function inCheckout(path: string): string {
  return path.replace(/^\/.*\/branches\/[0-9a-f]{40,64}\//, "");
}

/** Follows links only until it is in the repository: from there on, a pull request decides where they lead. */
function pathWithin(top: string, file: string): string | undefined {
  const parts = resolve(file).split(sep);
  for (let count = 1; count <= parts.length; count += 1) {
    const start = parts.slice(0, count).join(sep) || sep;
    if (!existsSync(start)) return undefined;
    const within = relative(top, realpathSync(start));
    if (within.split(sep)[0] !== "..") return join(within, ...parts.slice(count));
  }
  return undefined;
}

async function copyOf(top: string, commit: string): Promise<string> {
  const cache = ownFolder("cache", process.env);
  if (cache === undefined)
    throw new ExpectedError(
      "--env-from needs a folder for its copy of the branch; set XDG_CACHE_HOME to one that can be written",
    );
  const copies = join(cache, "branches");
  const copy = join(copies, commit);
  mkdirSync(copies, privateFolder);
  if (!existsSync(copy)) {
    const beside = mkdtempSync(`${copy}-`);
    try {
      await copyCommit(top, commit, { to: join(beside, "files"), index: join(beside, "index") });
      renameSync(join(beside, "files"), copy);
    } catch (error) {
      // Another job on this machine may have been quicker.
      if (!existsSync(copy)) throw error;
    } finally {
      rmSync(beside, { recursive: true, force: true });
    }
  }
  const now = new Date(realClock.wall());
  utimesSync(copy, now, now);
  removeOld(copies);
  return copy;
}
