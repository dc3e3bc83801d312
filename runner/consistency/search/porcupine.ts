import { BadRecord } from "../records.ts";
import { Pairing, type Call, type PlainOperation } from "./history.ts";

/**
 * One operation and its surroundings. Strings are matched in long runs, as appended values have thousands of
 * characters.
 */
const pattern =
  /[\s,[(]*\{\s*:process\s+(\S+?),?\s+:type\s+:(invoke|ok|info|fail),?\s+:f\s+:(get|put|append),?\s+:key\s+("[^"\\]*(?:\\.[^"\\]*)*"),?\s+:value\s+("[^"\\]*(?:\\.[^"\\]*)*"|nil)\s*\}[\s,\])]*/y;

type Operation = readonly [
  all: string,
  process: string,
  type: string,
  f: "get" | "put" | "append",
  key: string,
  value: string,
];

/** Reads Porcupine's key-value test logs: `{:process 0, :type :invoke, :f :put, :key "0", :value "x"}`. */
export class PorcupineReader {
  readonly #pairing = new Pairing();
  #found = 0;

  static matches(line: string): boolean {
    return /^\s*[[(]?\s*\{\s*:process [^}]*:key /.test(line);
  }

  take(line: string, number: number, torn: boolean): void {
    if (line.trim() === "") return;
    for (pattern.lastIndex = 0; pattern.lastIndex < line.length;) {
      const from = pattern.lastIndex;
      const match = pattern.exec(line);
      // The writer died in the middle of this line.
      if (!match && torn && !line.includes("}", from)) return;
      if (!match)
        throw new BadRecord(
          'is not an operation; give one such as {:process 0, :type :invoke, :f :put, :key "0", :value "x"}',
        );
      this.#takeOperation(match as unknown as Operation, number);
    }
  }

  #takeOperation([, process, type, f, key, value]: Operation, number: number): void {
    this.#found += 1;
    if (type === "invoke") this.#pairing.invoked(process, textOf(key), callOf(f, value), number);
    else if (type === "ok") this.#pairing.ended(process, "ok", f === "get" && value !== "nil" ? textOf(value) : null);
    else this.#pairing.ended(process, type === "info" ? "lost" : "nothing", null);
  }

  end(): PlainOperation[] {
    if (this.#found === 0) throw new BadRecord("has no operation");
    return this.#pairing.all();
  }
}

function callOf(f: "get" | "put" | "append", value: string): Call {
  if (f === "get") return { f: "read" };
  if (value === "nil") throw new BadRecord(`:${f} has no value`);
  return { f: f === "put" ? "write" : "append", value: textOf(value) };
}

/** Unquotes a string; Clojure and JSON write them alike. */
function textOf(quoted: string): string {
  if (!quoted.includes("\\")) return quoted.slice(1, -1);
  try {
    return JSON.parse(quoted) as string;
  } catch (error) {
    if (error instanceof SyntaxError) throw new BadRecord(`${quoted} is not a string`);
    throw error;
  }
}
