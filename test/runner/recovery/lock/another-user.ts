import { chownSync, lutimesSync, renameSync, symlinkSync } from "node:fs";

export const nobody = 65_534;

/**
 * Makes a file untrustworthy: another user's if the tests run as root, otherwise a link, as only root can give files
 * away.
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

/** The message for such a file. */
export const notBelieved = /belongs to another user \(uid 65534\)|is a link, and links are not followed/;
