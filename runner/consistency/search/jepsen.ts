import { BadRecord } from "../records.ts";
import { Pairing, type Call, type PlainOperation, type Value } from "./history.ts";

/** An EDN value: a symbol, number or string as written, any kind of list, or a map. */
type Edn = string | readonly Edn[] | ReadonlyMap<string, Edn>;

/** The input ends inside a value; more may follow. */
class Unfinished extends BadRecord {}

const blank = /(?:[\s,]|;[^\n]*)*/y;
const word = /"(?:[^"\\]|\\.)*"|\\\S[^\s,()[\]{}]*|[^\s,()[\]{}"\\;]+/y;
const tag = /#[^\s,()[\]{}"]*/y;
/** Deeper than any operation. */
const deepest = 100;
const closing: Readonly<Record<string, string>> = { "[": "]", "(": ")", "{": "}" };

/** Reads one value, skipping tags such as `#inst`. Throws BadRecord, or {@link Unfinished} if the input ends early. */
function readEdn(text: string, from = 0, depth = 0): { readonly value: Edn; readonly end: number } {
  if (depth > deepest) throw new BadRecord("is nested too deeply for an operation");
  const at = past(blank, text, from);
  if (text.startsWith("#_", at)) throw new BadRecord("leaves a value out with #_; remove both");
  if (text[at] === "#")
    return text[at + 1] === "{" ? readList(text, at + 1, depth) : readEdn(text, past(tag, text, at), depth + 1);
  if (text[at] === "{") {
    const { value, end } = readList(text, at, depth);
    if (value.length % 2 !== 0) throw new BadRecord("has a map with a key and no value");
    return {
      value: new Map(
        value.flatMap((key, index) => (index % 2 === 0 ? [[shownEdn(key), value[index + 1]!] as const] : [])),
      ),
      end,
    };
  }
  if (text[at] === "[" || text[at] === "(") return readList(text, at, depth);
  const end = past(word, text, at);
  if (end === at && (at === text.length || text[at] === '"')) throw new Unfinished("ends within a value");
  if (end === at) throw new BadRecord(`has ${text[at]} where a value should be`);
  return { value: text.slice(at, end), end: past(blank, text, end) };
}

function readList(text: string, open: number, depth: number): { readonly value: Edn[]; readonly end: number } {
  const value: Edn[] = [];
  let at = past(blank, text, open + 1);
  while (text[at] !== closing[text[open]!]) {
    const next = readEdn(text, at, depth + 1);
    value.push(next.value);
    at = next.end;
  }
  return { value, end: past(blank, text, at + 1) };
}

function past(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.test(text) ? pattern.lastIndex : from;
}

/** Canonical text: equal values give equal strings. */
function shownEdn(value: Edn): string {
  if (typeof value === "string") return value;
  if (value instanceof Map)
    return `{${[...(value as ReadonlyMap<string, Edn>)].map(([key, of]) => `${key} ${shownEdn(of)}`).join(", ")}}`;
  return `[${(value as readonly Edn[]).map(shownEdn).join(" ")}]`;
}

/**
 * The operation logger's lines, in current logs (`… [jepsen worker 0] jepsen.util: 0 …`) and old ones (`INFO
 * jepsen.util - 0 …`).
 */
const logged = /\bjepsen\.util(?: -|:)\s+(.*)$/s;
/** The format of logs and `history.txt`: process, type, function, value, and an optional error. */
const inWords = /^\s*(\S+)\s+(:\S+)\s+(:\S+)(?:\s+(.*?))?\s*$/s;
/** The format of `history.edn`: maps, possibly inside one vector. */
const inMaps = /^\s*[[(]?\s*(?:#[\w.]+)?\{\s*:/;
/** How far out of order the threads of early Jepsen versions could log operations. */
const jitterNs = 1e9;

interface Event {
  readonly process: string;
  readonly type: string;
  readonly f: string;
  readonly value: Edn;
  readonly failed: boolean;
}

/**
 * Reads Jepsen histories of one or several independent registers: `jepsen.log`, `history.txt` and `history.edn`. Skips
 * other loggers and the nemesis.
 */
export class JepsenReader {
  readonly #pairing = new Pairing();
  readonly #maps = new EdnMaps();
  readonly #asked = new Map<string, string>();
  #found = 0;
  #last: { readonly index: number; readonly timeNs: number } = { index: -Infinity, timeNs: -Infinity };
  /** Whether values come with their key, as `[key value]`. */
  #hasKeys = false;

  static matches(line: string): boolean {
    return inMaps.test(line) || logged.test(line) || /^\s*(?:\d+|:nemesis)\s+:(?:invoke|ok|fail|info)\s/.test(line);
  }

  take(line: string, number: number, torn: boolean): void {
    if (this.#maps.isWithin || inMaps.test(line)) {
      for (const { map, begunAt } of this.#maps.take(line, number)) {
        this.#checkOrder(map);
        this.#takeEvent(eventOfMap(map), begunAt);
      }
      return;
    }
    try {
      const event = eventInWords(line);
      if (event) this.#takeEvent(event, number);
    } catch (error) {
      // The writer died in the middle of this line.
      if (!torn || !(error instanceof BadRecord)) throw error;
    }
  }

  /** Time is the position in the file, so a history sorted by anything else would be misjudged. */
  #checkOrder(map: Edn): void {
    const [index, timeNs] = [":index", ":time"].map((key) =>
      Number((map instanceof Map && (map as ReadonlyMap<string, Edn>).get(key)) || Number.NaN),
    ) as [number, number];
    const { index: lastIndex, timeNs: lastNs } = this.#last;
    if (index <= lastIndex)
      throw new BadRecord(
        `has the :index ${index} behind ${lastIndex}; give the operations of one history in the order of their :index`,
      );
    if (timeNs < lastNs - jitterNs)
      throw new BadRecord(
        `has the :time ${timeNs} behind ${lastNs}; give the operations of one history in the order of their :time`,
      );
    this.#last = { index: Number.isNaN(index) ? lastIndex : index, timeNs: Number.isNaN(timeNs) ? lastNs : timeNs };
  }

  #takeEvent({ process, type, f: named, value, failed }: Event, number: number): void {
    if (process === ":nemesis") return;
    const f = named.slice(1);
    if (f !== "read" && f !== "write" && f !== "cas")
      throw new BadRecord(`its operation is :${f}; :read, :write and :cas are understood`);
    this.#found += 1;
    if (type === ":invoke") {
      this.#asked.set(process, f);
      const { key, call } = callOf(f, value);
      this.#hasKeys ||= key !== "";
      this.#pairing.invoked(process, key, call, number);
      return;
    }
    if (this.#asked.get(process) !== f) throw new BadRecord(`process ${process} has an answer without a matching call`);
    // An `:ok :read nil` means that the register was empty, and a `:fail :cas` without an error means that the
    // comparison failed. Knossos interprets both differently, so its result may differ.
    if (type === ":ok")
      this.#pairing.ended(process, "ok", f === "read" ? answerOf(value, this.#pairing.keyOf(process)) : null);
    else if (type === ":info") this.#pairing.ended(process, "lost", null);
    // A failure with any other reason may have been refused without comparing.
    else if (type === ":fail")
      this.#pairing.ended(process, f === "cas" && !failed && Array.isArray(value) ? "differs" : "nothing", null);
    else throw new BadRecord(`its type is ${type}; :invoke, :ok, :fail and :info are understood`);
  }

  end(): PlainOperation[] {
    this.#maps.end();
    if (this.#found === 0) throw new BadRecord("has no operation");
    const all = this.#pairing.all();
    return this.#hasKeys ? all.map(withOwnKey) : all;
  }
}

/** Undefined for other loggers' lines, and for prose. */
function eventInWords(line: string): Event | undefined {
  const said = logged.exec(line)?.[1] ?? line;
  const match = inWords.exec(said);
  if (!match || (said === line && !JepsenReader.matches(line))) return undefined;
  const [, process, type, f, rest = ""] = match as unknown as [string, string, string, string, string?];
  if (rest === "") return { process, type, f, value: "nil", failed: false };
  if (/\s:(?:invoke|ok|fail|info)\s+:(?:read|write|cas)\b/.test(rest))
    throw new BadRecord("has several operations; give each a line of its own");
  const { value, end } = readEdn(rest);
  return { process, type, f, value, failed: end < rest.length };
}

function eventOfMap(map: Edn): Event {
  if (!(map instanceof Map))
    throw new BadRecord("is not an operation; give one such as {:process 0, :type :invoke, :f :write, :value 4}");
  const [process, type, f] = [":process", ":type", ":f"].map((key) => {
    const value = (map as ReadonlyMap<string, Edn>).get(key);
    if (typeof value !== "string")
      throw new BadRecord(`has no ${key}; give one such as {:process 0, :type :invoke, :f :write, :value 4}`);
    return value;
  }) as [string, string, string];
  return { process, type, f, value: map.get(":value") ?? "nil", failed: (map.get(":error") ?? "nil") !== "nil" };
}

/** With several registers, a read is called as `[key nil]`; a comparison has its two values in a nested vector. */
function callOf(f: "read" | "write" | "cas", value: Edn): { readonly key: string; readonly call: Call } {
  const both = Array.isArray(value) && value.length === 2 ? (value as [Edn, Edn]) : undefined;
  if (f === "read") return { key: both?.[1] === "nil" ? shownEdn(both[0]) : "", call: { f } };
  if (f === "write") {
    if (value === "nil") throw new BadRecord("writes nothing; give a value");
    return { key: "", call: { f, value: shownEdn(value) } };
  }
  if (!both) throw new BadRecord(`compares by "${shownEdn(value)}"; give two values such as [0 3]`);
  const [first, second] = both;
  if (!Array.isArray(second) || second.length !== 2)
    return { key: "", call: { f, from: shownEdn(first), to: shownEdn(second) } };
  return { key: shownEdn(first), call: { f, from: shownEdn(second[0] as Edn), to: shownEdn(second[1] as Edn) } };
}

function answerOf(value: Edn, key: string): Value {
  const own = key !== "" && Array.isArray(value) && value.length === 2 ? (value[1] as Edn) : value;
  return own === "nil" ? null : shownEdn(own);
}

/** Only a history's reads and comparisons show whether a write of `[1 2]` means value 2 in register 1. */
function withOwnKey(operation: PlainOperation): PlainOperation {
  const { call } = operation;
  if (call.f !== "write") return operation;
  const { value } = readEdn(call.value);
  if (!Array.isArray(value) || value.length !== 2) return operation;
  return { ...operation, key: shownEdn(value[0] as Edn), call: { f: "write", value: shownEdn(value[1] as Edn) } };
}

/** Brackets, commas and comments between maps. */
const between = /(?:[\s,[\]()]|;[^\n]*)*/y;
/** No operation is longer. */
const longestMap = 65_536;

/** Extracts maps line by line: a line may hold several, and a map may span lines. */
class EdnMaps {
  #begun = "";
  #begunAt = 0;

  get isWithin(): boolean {
    return this.#begun !== "";
  }

  /** Yields the maps that end in this line, each with its first line's number. */
  *take(line: string, number: number): Generator<{ readonly map: Edn; readonly begunAt: number }> {
    const text = `${this.#begun}${line}\n`;
    let begunAt = this.isWithin ? this.#begunAt : number;
    this.#begun = "";
    for (let at = past(between, text, 0); at < text.length; begunAt = number) {
      if (text[at] !== "{" && text[at] !== "#")
        throw new BadRecord(`has ${JSON.stringify(text.slice(at, at + 20))} where an operation should be`);
      let end: number;
      let map: Edn;
      try {
        ({ value: map, end } = readEdn(text, at));
      } catch (error) {
        if (!(error instanceof Unfinished)) throw error;
        [this.#begun, this.#begunAt] = [text.slice(at), begunAt];
        if (this.#begun.length > longestMap) this.end();
        return;
      }
      yield { map, begunAt };
      at = past(between, text, end);
    }
  }

  /** Drops a truncated last operation; throws BadRecord if more would be lost. */
  end(): void {
    if ((this.#begun.match(/:type\s/g) ?? []).length > 1)
      throw new BadRecord(
        `has an operation in line ${this.#begunAt} that does not end; is a bracket or a quote missing?`,
      );
  }
}
