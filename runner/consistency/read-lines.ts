import { closeSync, openSync, readSync } from "node:fs";
import { ExpectedError, messageOf } from "../core/index.ts";

const chunkBytes = 1 << 20;
/** A JavaScript string holds at most half a gigabyte. */
const longestLineBytes = 1 << 28;
const newline = 10;
const carriageReturn = 13;

/**
 * Gives each line of a file, whatever its size, without its end: LF, CRLF, or CR alone. Nothing else could go on
 * meanwhile, so it is read without a stream, which would take longer to load than most histories to judge.
 *
 * @param each the line's number from 1, and whether it was cut short: the last one, without an end
 * @throws ExpectedError when the file can't be read, and what `each` throws
 */
export function readLines(path: string, each: (line: string, number: number, torn: boolean) => void): void {
  const file = reading(path, () => openSync(path, "r"));
  try {
    let buffer = Buffer.allocUnsafe(chunkBytes);
    let filled = 0;
    let number = 0;
    const give = (text: string): void => {
      if (number === 0 && text.includes("\0"))
        throw new ExpectedError(`${path} is not text in UTF-8; save it as UTF-8`);
      // A BOM isn't part of the first line.
      const lines = (number === 0 && text.charCodeAt(0) === 0xfeff ? text.slice(1) : text).replaceAll(/\r\n?/g, "\n");
      let start = 0;
      for (let stop = lines.indexOf("\n"); stop >= 0; start = stop + 1, stop = lines.indexOf("\n", start))
        each(lines.slice(start, stop), (number += 1), false);
      if (start < lines.length) each(lines.slice(start), number + 1, true);
    };
    for (;;) {
      const read = reading(path, () => readSync(file, buffer, filled, buffer.length - filled, null));
      if (read === 0) break;
      const from = Math.max(0, filled - 1);
      filled += read;
      // A CR that stands last may be the first half of a CRLF.
      const end = Math.max(
        buffer.subarray(from, filled).lastIndexOf(newline),
        buffer.subarray(from, filled - 1).lastIndexOf(carriageReturn),
      );
      if (end >= 0) {
        give(buffer.toString("utf8", 0, from + end + 1));
        buffer.copyWithin(0, from + end + 1, filled);
        filled -= from + end + 1;
      } else if (filled > longestLineBytes)
        throw new ExpectedError(
          `${path}:${number + 1} is longer than ${longestLineBytes} bytes; give each operation a line of its own`,
        );
      else if (filled === buffer.length) buffer = Buffer.concat([buffer, Buffer.allocUnsafe(buffer.length)]);
    }
    give(buffer.toString("utf8", 0, filled));
  } finally {
    closeSync(file);
  }
}

function reading<T>(path: string, how: () => T): T {
  try {
    return how();
  } catch (error) {
    throw new ExpectedError(`${path} can't be read: ${messageOf(error)}; give the file of a history`);
  }
}
