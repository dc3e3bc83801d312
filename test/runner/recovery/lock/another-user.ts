import { chownSync, lutimesSync, renameSync, symlinkSync } from "node:fs";

/** Everybody's "nobody". */
export const nobody = 65_534;

/**
 * Makes a file what this user may not believe: another user's, where the tests are run by root; else, as only root can
 * give files away, a link.
 *
 * @param changedAgoMs how old it seems
 */
export function handOver(path: string, changedAgoMs = 0): void {
  if (process.getuid?.() === 0) chownSync(path, nobody, nobody);
  else {
    renameSync(path, `${path}.elsewhere`);
    symlinkSync(`${path}.elsewhere`, path);
  }
  const changed = new Date(Date.now() - changedAgoMs);
  lutimesSync(path, changed, changed);
}

/** What is said of it. */
export const notBelieved = /belongs to another user \(uid 65534\)|is a link, and links are not followed/;
