import { closeSync, openSync, readSync } from "node:fs";
import { ExpectedError, messageOf } from "../core/index.ts";
import { EtcdHistory } from "./etcd-history.ts";
import type { Budget, FindingBasis } from "./facts.ts";
import { BadRecord, historyVersion, type HistoryHead, type HistoryRecord } from "./records.ts";
import type { PlainOperation } from "./search/history.ts";
import { JepsenReader } from "./search/jepsen.ts";
import type { PlainModel } from "./search/models.ts";
import { PorcupineReader } from "./search/porcupine.ts";

export type ReadHistory =
  | { readonly kind: "etcd"; readonly history: EtcdHistory }
  /** `usual`: the default model for this format. */
  | { readonly kind: "plain"; readonly operations: readonly PlainOperation[]; readonly usual: PlainModel }
  | { readonly kind: "unknown"; readonly why: FindingBasis };

export type HistoryFormat = "firedrill" | "jepsen" | "porcupine";

const linesBetweenLooks = 4096;

class OutOfBudget extends Error {}

/**
 * Reads a history, line by line, into memory. A file that has lost its last lines can't be told from a complete one.
 *
 * @param format `auto` detects it from the first meaningful line
 * @throws ExpectedError with file and line if a line doesn't fit the format
 */
export async function readHistory(path: string, format: HistoryFormat | "auto", budget: Budget): Promise<ReadHistory> {
  let reader: EtcdHistoryReader | JepsenReader | PorcupineReader | undefined =
    format === "auto" ? undefined : readerOf(format, path);
  let bytes = 0;
  try {
    readLines(path, (line, number, torn) => {
      bytes += line.length;
      if (bytes > budget.memoryBytes || (number % linesBetweenLooks === 0 && budget.over())) throw new OutOfBudget();
      if (!reader && line.trim() !== "") {
        const found = formatOf(line);
        if (found) reader = readerOf(found, path);
        // Logs begin with lines of other loggers.
        else if (number > 1000) throw new BadRecord("and all lines before it are in no known format; give --format");
      }
      if (!reader) return;
      try {
        reader.take(line, number, torn);
      } catch (error) {
        if (error instanceof BadRecord)
          throw new ExpectedError(`${path}:${number} ${error.message}: ${excerpt(line)}`, undefined, { cause: error });
        throw error;
      }
    });
    if (!reader) throw new BadRecord("has no line in a known format; give --format firedrill, jepsen or porcupine");
    if (reader instanceof EtcdHistoryReader) return { kind: "etcd", history: reader.end() };
    return { kind: "plain", operations: reader.end(), usual: reader instanceof JepsenReader ? "cas-register" : "kv" };
  } catch (error) {
    if (error instanceof OutOfBudget)
      return { kind: "unknown", why: { code: "out-of-budget", of: budget.over() ? "time" : "memory", reading: true } };
    if (error instanceof BadRecord) throw new ExpectedError(`${path} ${error.message}`, undefined, { cause: error });
    throw error;
  }
}

function formatOf(line: string): HistoryFormat | undefined {
  // Both are Clojure maps, so try the narrower format first.
  if (PorcupineReader.matches(line)) return "porcupine";
  if (JepsenReader.matches(line)) return "jepsen";
  return line.startsWith("{") ? "firedrill" : undefined;
}

function readerOf(format: HistoryFormat, path: string): EtcdHistoryReader | JepsenReader | PorcupineReader {
  if (format === "jepsen") return new JepsenReader();
  return format === "porcupine" ? new PorcupineReader() : new EtcdHistoryReader(path);
}

export class EtcdHistoryReader {
  readonly #path: string;
  #history: EtcdHistory | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** Skips a truncated last line; throws ExpectedError with file and line for any other invalid one. */
  take(line: string, number: number, torn: boolean): void {
    if (line === "") return;
    let value: unknown;
    try {
      value = JSON.parse(line);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      // The writer died in the middle of this line.
      if (torn && this.#history) return;
      throw this.#bad(number, `no JSON: ${excerpt(line)}`);
    }
    if (typeof value !== "object" || value === null || Array.isArray(value))
      throw this.#bad(number, `no record: ${excerpt(line)}`);
    try {
      if (this.#history) this.#history.add(value as HistoryRecord, number);
      else this.#history = new EtcdHistory(checkedHead(value as HistoryHead));
    } catch (error) {
      if (error instanceof BadRecord) throw this.#bad(number, error.message);
      // The record's fields don't match its type.
      if (error instanceof TypeError) throw this.#bad(number, `no record: ${excerpt(line)}`);
      throw error;
    }
  }

  end(): EtcdHistory {
    if (!this.#history) throw new ExpectedError(`${this.#path} is empty; give the file of a history`);
    this.#history.close();
    return this.#history;
  }

  #bad(line: number, why: string): ExpectedError {
    return new ExpectedError(`${this.#path}:${line} ${why}`);
  }
}

function checkedHead(head: HistoryHead): HistoryHead {
  if (head.firedrill !== "etcd-history")
    throw new BadRecord(
      `is not a history header; it begins with {"firedrill":"etcd-history","version":${historyVersion}}`,
    );
  if (!(head.version <= historyVersion))
    throw new BadRecord(`"version" is ${JSON.stringify(head.version)}; this firedrill reads up to ${historyVersion}`);
  if (
    head.members !== undefined &&
    !(Array.isArray(head.members) && head.members.every((member) => typeof member === "string"))
  )
    throw new BadRecord('"members" is not a list of names');
  if (head.alone !== undefined && !(Array.isArray(head.alone) && head.alone.every((ms) => typeof ms === "number")))
    throw new BadRecord('"alone" is not a list of milliseconds');
  if (head.startedAt !== undefined && !(Date.parse(head.startedAt) > 0))
    throw new BadRecord('"startedAt" is not a time');
  return head;
}

function excerpt(line: string): string {
  return line.length > 60 ? `${line.slice(0, 60)}…` : line;
}

const chunkBytes = 1 << 16;
/** A JavaScript string holds at most half a gigabyte. */
const longestLineBytes = 1 << 28;
const newline = 10;
const carriageReturn = 13;

/**
 * Calls `each` for every line of a file of any size, without its LF, CRLF or CR. Synchronous, as nothing else is going
 * on, and loading streams would take longer than checking most histories.
 *
 * @param each the line's number from 1, and whether it was cut short: the last one, without an end
 * @throws ExpectedError when the file can't be read, and what `each` throws
 */
function readLines(path: string, each: (line: string, number: number, torn: boolean) => void): void {
  const file = reading(path, () => openSync(path, "r"));
  try {
    let buffer = Buffer.allocUnsafe(chunkBytes);
    let filled = 0;
    let number = 0;
    const give = (text: string): void => {
      if (number === 0 && text.includes("\0")) throw new ExpectedError(`${path} is not UTF-8 text; save it as UTF-8`);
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
      // A trailing CR may be the first half of a CRLF.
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
    throw new ExpectedError(`${path} can't be read: ${messageOf(error)}; give the file of a history`, undefined, {
      cause: error,
    });
  }
}
