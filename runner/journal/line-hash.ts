import { createHash, type Hash } from "node:crypto";

/**
 * Writes entries as the lines of a journal, in their order. Each line ends with a hash of all lines before it and of
 * its own entry, so that editing, removing or inserting a line shows in those that follow.
 *
 * @param before what is in the journal already
 * @returns takes an entry, and gives its line with the line break
 */
export function hashedLines(before: Hash = createHash("sha256")): (entry: object) => string {
  return (entry) => {
    const text = JSON.stringify(entry);
    const line = `${text.slice(0, -1)},"hash":"${lineHash(before, text)}"}\n`;
    before.update(line);
    return line;
  };
}

/**
 * The hash of a line: SHA-256 as base64, of the lines before it as they are and of its own without the hash.
 *
 * @param before of all lines before it
 * @param text the line without its hash and its line break
 */
export function lineHash(before: Hash, text: string): string {
  return before.copy().update(`${text}\n`).digest("base64");
}

/** A line without its hash, and the hash; undefined when it has none. */
export function splitHash(line: string): { readonly text: string; readonly hash: string } | undefined {
  const [end, hash] = /,"hash":"([\w+/]{43}=)"\}$/.exec(line.slice(-60)) ?? [];
  return end === undefined ? undefined : { text: `${line.slice(0, -end.length)}}`, hash: hash! };
}
