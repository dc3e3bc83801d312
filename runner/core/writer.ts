// What leaves this process for a file, a store or a server, and what only the user's terminal may see.
import type { Mask } from "./mask.ts";

/**
 * The one way to store or send a record: `sink` gets it without the secrets that this process knows. A project test
 * finds code that writes in another way.
 *
 * @param record plain data, or the text of a whole file. Text in pieces could split a secret
 * @returns what `sink` returns
 */
export function writeRecord<T, Result>(record: T, mask: Pick<Mask, "data">, sink: (safe: T) => Result): Result {
  return sink(mask.data(record));
}

/**
 * Shows a line that a command or a plugin has printed to the person at this terminal. It may hold anything, so it goes
 * nowhere else: a pipe or a file is somebody's log.
 */
export function showOnTerminal(line: string): void {
  if (process.stderr.isTTY) process.stderr.write(`${line.replaceAll(/\p{Cc}+/gu, " ")}\n`);
}
