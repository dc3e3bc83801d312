import { isAlias, isMap, isScalar, isSeq, parseDocument, type Document, type Node, type Pair } from "yaml";

export interface Finding {
  readonly offset: number;
  readonly text: string;
}

export interface YamlTree {
  /** Maps, lists, strings, numbers, booleans and null; undefined when the text is not YAML at all. */
  readonly value: unknown;
  readonly findings: readonly Finding[];
  /** The paths (see {@link pathText}) whose value could not be read, with a finding of their own. */
  readonly unreadable: ReadonlySet<string>;
  /** The offset of a value or of the key before it; of the nearest parent for what is missing. */
  offsetOf(path: Path, of: "key" | "value"): number;
  /** Line and column, from 1. */
  position(offset: number): { line: number; column: number };
}

export type Path = readonly PropertyKey[];
type Places = Map<string, { key: number; value: number }>;

/** More than any drill needs, and little enough to parse within a second, even if it is hostile. */
export const sizeLimitBytes = 64 * 1024;
const depthLimit = 32;
/** Limits the nesting before parsing: far more than any drill has. */
const openingLimit = 200;
const syntaxFindingLimit = 20;
/** Keys with a meaning to JavaScript's objects. */
const forbiddenKeys = new Set(["__proto__", "constructor", "prototype"]);

/**
 * Invisible characters that can make a file mean something other than it seems to: controls, bidirectional marks, line
 * breaks that editors don't show, zero-width characters and tags. Joiners are allowed, as some scripts need them.
 */
export const unseen =
  // oxlint-disable-next-line no-control-regex -- control characters are what this is about
  /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]|\p{Surrogate}|[\u{e0000}-\u{e007f}]/u;

/** Such as `faults[0].select.zone`. */
export function pathText(path: Path): string {
  return path
    .map((key, index) => (typeof key === "number" ? `[${key}]` : `${index > 0 ? "." : ""}${String(key)}`))
    .join("");
}

/** The keys of a path that {@link pathText} wrote, as in a recorded `usedAt`. The indexes of lists stay text. */
export function pathKeys(text: string): string[] {
  return text.replaceAll(/\[(\d+)\]/g, ".$1").split(".");
}

interface YamlOptions {
  readonly what?: string;
  /** The text may hold secrets: no message quotes it. */
  readonly quiet?: boolean;
  readonly limitBytes?: number;
}

/** Reads YAML 1.2 (the core schema, one document). Never throws. */
export function readYaml(
  text: string,
  { what = "the drill", quiet = false, limitBytes = sizeLimitBytes }: YamlOptions = {},
): YamlTree {
  const places: Places = new Map();
  const findings: Finding[] = [];
  const unreadable = new Set<string>();
  let lineStarts: number[] | undefined;
  const tree = (value: unknown): YamlTree => ({
    value,
    findings,
    unreadable,
    offsetOf(path, of) {
      for (let length = path.length; length >= 0; length--) {
        const place = places.get(pathText(path.slice(0, length)));
        if (place) return length === path.length ? place[of] : place.value;
      }
      return 0;
    },
    position(offset) {
      lineStarts ??= [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)];
      const next = lineStarts.findIndex((start) => start > offset);
      const line = next === -1 ? lineStarts.length : next;
      return { line, column: offset - lineStarts[line - 1]! + 1 };
    },
  });

  if (text.length > limitBytes) {
    findings.push({ offset: 0, text: `the file has ${text.length} characters; give at most ${limitBytes}` });
    return tree(undefined);
  }
  const hidden = unseen.exec(text.replace(/^\ufeff/, " "));
  if (hidden) {
    findings.push({
      offset: hidden.index,
      text: `the file has an invisible character here, ${codeOf(hidden[0])}; remove it`,
    });
    return tree(undefined);
  }
  const tooDeep = tooDeepAt(text);
  if (tooDeep !== undefined) {
    findings.push({ offset: tooDeep, text: `the file is nested too deeply here; give at most ${depthLimit} levels` });
    return tree(undefined);
  }
  const document = parse(withoutOddEnds(text), findings, what, quiet);
  if (findings.length > 0) return tree(undefined);
  if (!document.contents) {
    findings.push({ offset: 0, text: `the file is empty; give ${what.replace(/^the/, quiet ? "an" : "a")}` });
    return tree(undefined);
  }
  const reader = new Reader(places, findings, unreadable, { what, quiet });
  return tree(reader.read(document.contents, [], document.contents.range?.[0] ?? 0));
}

function codeOf(character: string): string {
  return `U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}`;
}

/** Where a text opens so many levels that the recursive parser would take seconds to give up. */
function tooDeepAt(text: string): number | undefined {
  let open = 0;
  for (const { index, 0: bracket } of text.matchAll(/[[\]{}]/g)) {
    open = Math.max(0, open + (bracket === "[" || bracket === "{" ? 1 : -1));
    if (open > openingLimit) return index;
  }
  let run = 0;
  for (const { index, 0: word } of text.matchAll(/\n|\S+/g)) {
    run = "-?:".includes(word.at(-1)!) ? run + 1 : 0;
    if (run > openingLimit) return index;
  }
  return undefined;
}

function parse(text: string, findings: Finding[], what: string, quiet: boolean): Document.Parsed {
  const document = parseDocument(text, {
    prettyErrors: false,
    schema: "core",
    resolveKnownTags: false,
    merge: false,
    stringKeys: true,
    // Checked while reading instead: the parser's own search takes quadratic time.
    uniqueKeys: false,
  });
  const causes = new Map<number, Finding>();
  const others: Finding[] = [];
  for (const { pos, message, code } of [...document.errors, ...document.warnings].slice(0, syntaxFindingLimit)) {
    const slip = slipAt(text, pos[0], quiet);
    // The rest of the parser's message quotes the text, and the file may be the wrong one and hold secrets.
    const says =
      ownWords[code] ??
      (quiet
        ? code.toLowerCase().replaceAll("_", " ")
        : message.replace(/ in YAML stream: .*$/s, "").replaceAll(/\s+/g, " "));
    const found = slip ?? { offset: pos[0], text: `${what} is not valid YAML: ${says}` };
    if (slip || code === "TAB_AS_INDENT") causes.set(found.offset, found);
    else others.push(found);
  }
  // Errors on the lines after a typo are only its consequences.
  findings.push(...(causes.size > 0 ? causes.values() : others));
  return document;
}

const ownWords: Readonly<Record<string, string>> = {
  BAD_DQ_ESCAPE: "a backslash in double quotes begins an escape that YAML does not have; use single quotes",
  BAD_SCALAR_START: "a string that begins with this character must be quoted",
  DUPLICATE_KEY: "a key is given twice; keep one",
  MISSING_CHAR: "a quote, bracket, comma or colon is missing",
  MULTIPLE_DOCS: "there are several documents; give one",
  TAB_AS_INDENT: "there is a tab in the indentation; type spaces",
  TAG_RESOLVE_FAILED: "tags are not allowed; a string that begins with ! must be quoted",
  UNEXPECTED_TOKEN: "this has no meaning here; is a quote missing?",
};

class Reader {
  readonly #places: Places;
  readonly #findings: Finding[];
  readonly #unreadable: Set<string>;
  readonly #options: Required<Pick<YamlOptions, "what" | "quiet">>;

  constructor(
    places: Places,
    findings: Finding[],
    unreadable: Set<string>,
    options: Required<Pick<YamlOptions, "what" | "quiet">>,
  ) {
    this.#options = options;
    this.#places = places;
    this.#findings = findings;
    this.#unreadable = unreadable;
  }

  /** @param keyOffset of the node's key, or where the node would be if it is missing */
  read(node: Node | null, path: Path, keyOffset: number): unknown {
    const offset = node?.range?.[0] ?? keyOffset;
    this.#places.set(pathText(path), { key: keyOffset, value: offset });
    if (path.length > depthLimit)
      return this.#refuse(path, offset, `is nested too deeply; give at most ${depthLimit} levels`);
    if (node === null) return null;
    // Aliases can expand without bound; a drill that needs a value twice has parameters.
    if (isAlias(node)) {
      const { quiet } = this.#options;
      return this.#refuse(
        path,
        offset,
        quiet
          ? "is an alias; write the value out, in quotes where it begins with *"
          : `is the alias *${node.source}; write the value out, or use a parameter`,
      );
    }
    if (isSeq<Node | null>(node)) {
      return node.items.map((item, index) => this.read(item, [...path, index], item?.range?.[0] ?? offset));
    }
    if (isMap<Node, Node | null>(node)) return this.#readMap(node.items, path, offset);
    if (isScalar(node) && isPlain(node.value)) {
      const hidden = typeof node.value === "string" && unseen.exec(node.value);
      if (hidden) return this.#refuse(path, offset, `has an invisible character, ${codeOf(hidden[0])}; remove it`);
      return node.type === "PLAIN" && typeof node.value === "string" ? withoutQuotes(node.value) : node.value;
    }
    return this.#refuse(path, offset, "is not a plain string, number, true or false");
  }

  #readMap(items: readonly Pair<Node, Node | null>[], path: Path, offset: number): Record<string, unknown> {
    const map: Record<string, unknown> = {};
    for (const { key: keyNode, value } of items) {
      const keyOffset = keyNode.range?.[0] ?? offset;
      const key = isScalar(keyNode) && isPlain(keyNode.value) ? String(keyNode.value ?? "") : undefined;
      const childPath = [...path, key ?? "?"];
      if (key === undefined) this.#refuse(childPath, keyOffset, "is a key that is not a plain string");
      else if (unseen.test(key))
        this.#refuse([...path, "?"], keyOffset, "is a key with an invisible character; remove it");
      else if (isKeyWithOddSpace(key))
        this.#refuse([...path, "?"], keyOffset, "is a key with a no-break space or the like; type an ordinary space");
      else if (forbiddenKeys.has(key)) this.#refuse(childPath, keyOffset, "is not allowed as a key");
      else if (key === "<<")
        this.#refuse(
          childPath,
          keyOffset,
          `is a merge key, which ${this.#options.what.replace("the ", "")}s don't have; write the keys out`,
        );
      else if (Object.hasOwn(map, key)) this.#refuse(childPath, keyOffset, "is given twice; keep one");
      else map[key] = this.read(value, childPath, keyOffset);
    }
    return map;
  }

  #refuse(path: Path, offset: number, reason: string): null {
    const text = pathText(path);
    this.#findings.push({ offset, text: `${text || this.#options.what} ${reason}` });
    this.#unreadable.add(text);
    return null;
  }
}

function isPlain(value: unknown): value is string | number | boolean | null {
  return value === null || ["string", "number", "boolean"].includes(typeof value);
}

export type Report = (path: Path, of: "key" | "value", text: string) => void;

export function isMapping(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Characters that look like a space but aren't one to YAML, often pasted from web pages and word processors. */
const odd = "\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000";
const oddSpace = new RegExp(`[${odd}]`);
const keyWithOddSpace = new RegExp(`^[${odd}]|:[${odd}]`);
const atEnds = new RegExp(`(?<![${odd}])[${odd}]+(?= *(?:$|[,\\]}]|# ))`, "gm");
const quotes = "“”„‟«»‘’‚‛";

/**
 * Common typos and how to fix them: the parser only reports their consequences. `said` is the text before the typo,
 * and is left out if the file may hold secrets.
 */
const slips: readonly (readonly [line: RegExp, says: (at: string, said: string) => string])[] = [
  [/^ *(?<at>`{3,}|~{3,})/, (fence) => `${fence} is Markdown, not YAML; remove this line`],
  [
    new RegExp(`^(?<said>[ \\w.-]*:|[ -]*)(?<at>[${odd}])`),
    (space, said) => `there is ${spaceName(space)}${said === "" ? "" : ` after "${said}"`}; type an ordinary space`,
  ],
  [new RegExp(`^(?<said>[ \\w.-]+)(?<at>[：﹕])`), (colon) => `${colon} is a wide colon; type :`],
  [/^ *(?<at>[•‣◦–—−]) /, (bullet) => `${bullet} is not a YAML dash; type -`],
  [new RegExp(`(?:^|[-:,{[]) *(?<at>[${quotes}])`), (quote) => `${quote} is not a YAML quote; type " or '`],
  [
    /^(?:- | )*(?<said>[\w.-]+:)(?<at>[^\s/])/,
    (_, said) => `there is no space after ${said === "" ? "the colon" : `"${said}"`}; type one`,
  ],
];

/**
 * Looks for a common typo in the line at an offset.
 * @param quiet quote only the character itself
 */
export function slipAt(
  text: string,
  offset: number,
  quiet: boolean,
): { readonly offset: number; readonly text: string } | undefined {
  const start = text.lastIndexOf("\n", offset - 1) + 1;
  const [line = ""] = text.slice(start).split(/\r?\n/, 1);
  for (const [pattern, says] of slips) {
    const match = pattern.exec(line);
    if (!match) continue;
    const { at = "", said = "" } = match.groups!;
    return { offset: start + match.index + match[0].length - at.length, text: says(at, quiet ? "" : said.trim()) };
  }
  return undefined;
}

/** Replaces odd spaces with ordinary ones at the ends of values, where they have no meaning. Offsets don't change. */
function withoutOddEnds(text: string): string {
  return text.replaceAll(atEnds, (spaces) => " ".repeat(spaces.length));
}

/** Points out an odd space in a rejected value, since it is invisible. */
export function oddSpaceIn(text: string): string {
  const found = oddSpace.exec(text);
  return found ? `, with ${spaceName(found[0])} in it` : "";
}

/** Whether a key has an odd space where an ordinary one should delimit it. */
function isKeyWithOddSpace(key: string): boolean {
  return keyWithOddSpace.test(key);
}

/** Strips typographic quotes around a string: the author meant YAML quotes. */
function withoutQuotes(text: string): string {
  return (
    /^(?:[“„‟«»]([^“”„‟«»]*)[“”«»]|[‘‚‛]([^‘’‚‛]*)[‘’])$/
      .exec(text)
      ?.slice(1)
      .find((inner) => inner !== undefined) ?? text
  );
}

function spaceName(space: string): string {
  return /[\u00a0\u202f]/.test(space)
    ? "a no-break space"
    : `a space character that YAML does not recognise (U+${space.codePointAt(0)!.toString(16).toUpperCase()})`;
}
