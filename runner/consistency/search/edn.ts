import { BadRecord } from "../records.ts";

/**
 * A value of EDN, Clojure's notation: a word, number or text as it is written, a list of any kind, or a map by its
 * keys.
 */
export type Edn = string | readonly Edn[] | ReadonlyMap<string, Edn>;

/** The text ends within a value: more may follow. */
export class Unfinished extends BadRecord {}

const blank = /(?:[\s,]|;[^\n]*)*/y;
const word = /"(?:[^"\\]|\\.)*"|\\\S[^\s,()[\]{}]*|[^\s,()[\]{}"\\;]+/y;
const tag = /#[^\s,()[\]{}"]*/y;
/** Deeper than any operation. */
const deepest = 100;
const closing: Readonly<Record<string, string>> = { "[": "]", "(": ")", "{": "}" };

/**
 * Reads the value that begins at a position in a text. Tags such as `#inst` are skipped.
 *
 * @returns it, and where what follows it begins
 * @throws BadRecord where there is none, {@link Unfinished} where the text ends before it does
 */
export function readEdn(text: string, from = 0, depth = 0): { readonly value: Edn; readonly end: number } {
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

/** The position after a match there. */
export function past(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.test(text) ? pattern.lastIndex : from;
}

/** As it is written, with single spaces: the same value is the same text. */
export function shownEdn(value: Edn): string {
  if (typeof value === "string") return value;
  if (value instanceof Map)
    return `{${[...(value as ReadonlyMap<string, Edn>)].map(([key, of]) => `${key} ${shownEdn(of)}`).join(", ")}}`;
  return `[${(value as readonly Edn[]).map(shownEdn).join(" ")}]`;
}
