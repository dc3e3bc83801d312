import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { privateFolder, replaceFile, writeNamedFile, writeRecord } from "../../runner/core/index.ts";
import { mask, writing } from "./output.ts";

interface OutputOptions {
  /** The option that names the file, such as `--junit`. An error starts with it. */
  readonly option?: string;
  /** Lets the umask decide who can read a new file and its folders. By default only their owner can. */
  readonly isShared?: boolean;
  /** Ends the message of an error. */
  readonly remedy?: string;
}

/**
 * Writes one of firedrill's own files, such as a report, for its owner only.
 *
 * @throws the system's error
 */
export function saveRecord(path: string, text: string): void {
  writeRecord(text, mask, (safe) => replaceFile(path, safe));
}

/**
 * Writes a file that the user named in an option, and creates its folder if that is missing.
 *
 * @param content in pieces only if it is made from a journal, which was masked as it was written
 * @throws ExpectedError that names the path
 */
export function writeOutputFile(
  path: string,
  content: string | Iterable<string>,
  { option, isShared = false, remedy }: OutputOptions = {},
): Promise<void> {
  const write = (): void => {
    mkdirSync(dirname(path), isShared ? { recursive: true } : privateFolder);
    writeRecord(content, mask, (safe) => writeNamedFile(path, safe, isShared ? { mode: 0o666 } : undefined));
  };
  return writing(option === undefined ? path : `${option} ${path}`, write, remedy);
}
