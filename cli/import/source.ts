import { isMap, isScalar, LineCounter, parseAllDocuments, visit, type Document } from "yaml";
import { ExpectedError } from "../../runner/core/index.ts";
import { isMapping, pathText, slipAt } from "../../scenarios/yaml-tree.ts";

export interface Left {
  readonly line: number;
  readonly path: string;
  readonly why: string;
}

type Path = readonly (string | number)[];

/**
 * A part of a foreign file. Whatever is read counts as converted; the rest is reported at the end, so that nothing is
 * dropped silently.
 */
export interface Part {
  readonly value: unknown;
  /** A missing part is empty. */
  at(...keys: Path): Part;
  text(...keys: Path): string | undefined;
  texts(...keys: Path): string[];
  /** Also accepts a quoted number. */
  number(...keys: Path): number | undefined;
  items(...keys: Path): readonly { readonly key: string; readonly part: Part }[];
  /** Marks all of it as converted, or as implied in a drill. */
  take(...keys: Path): void;
  leave(why: string, ...keys: Path): void;
}

interface SourceDocument {
  readonly root: Part;
  /** Everything that was not converted, in file order. */
  left(): Left[];
}

const mostDocuments = 200;

/**
 * Reads YAML or JSON.
 * @param fill substitutes variables
 */
export function readDocuments(
  text: string,
  file: string,
  fill: (document: Readonly<Record<string, unknown>>) => Readonly<Record<string, unknown>>,
): SourceDocument[] {
  const lines = new LineCounter();
  const documents = parseAllDocuments(text, { lineCounter: lines, logLevel: "silent" }) as Document[];
  if (documents.length > mostDocuments)
    throw new ExpectedError(`${file} has ${documents.length} documents; give at most ${mostDocuments} at once`);
  return documents.flatMap((document) => {
    const [error] = document.errors;
    if (error) {
      const slip = slipAt(text, error.pos[0], false);
      throw new ExpectedError(
        `${file}:${lines.linePos(slip?.offset ?? error.pos[0]).line}: ${slip?.text ?? error.message.split("\n")[0]}`,
      );
    }
    const value: unknown = toPlain(document, file);
    return isMapping(value) ? [sourceOf(fill(value), (path) => lines.linePos(offsetOf(document, path)).line)] : [];
  });
}

/** A few aliases can expand to more than fits in memory. */
function toPlain(document: Document, file: string): unknown {
  // In CloudFormation, `!Ref zone` refers to a value outside this file: rewrite it to its long form.
  visit(document, {
    Scalar(_key, node) {
      if (node.tag === "!Ref" || node.tag === "!GetAtt" || node.tag === "!ImportValue")
        node.value = { [node.tag.slice(1)]: node.value };
    },
  });
  try {
    return document.toJS({ maxAliasCount: 100 });
  } catch (error) {
    if (!(error instanceof ReferenceError)) throw error;
    throw new ExpectedError(`${file}: ${error.message}`);
  }
}

/** The key's offset, if it has one: its value may begin a line later. */
function offsetOf(document: Document, path: Path): number {
  const parent = path.length > 1 ? document.getIn(path.slice(0, -1), true) : document.contents;
  const pair = isMap(parent) ? parent.items.find(({ key }) => isScalar(key) && key.value === path.at(-1)) : undefined;
  const node = pair?.key ?? document.getIn(path, true);
  return (node as { range?: readonly number[] } | undefined)?.range?.[0] ?? 0;
}

function sourceOf(root: Readonly<Record<string, unknown>>, lineOf: (path: Path) => number): SourceDocument {
  const taken = new Set<string>();
  const refused = new Map<string, string>();
  /** The ancestors of what was taken or refused: their other children are reported one by one. */
  const opened = new Set<string>();
  const idOf = (path: Path): string => JSON.stringify(path);
  const touch = (path: Path): string => {
    for (let length = 0; length < path.length; length += 1) opened.add(idOf(path.slice(0, length)));
    return idOf(path);
  };

  const partAt = (path: Path, value: unknown): Part => {
    const find = (keys: Path): { path: Path; value: unknown } => {
      let found = { path, value };
      for (const key of keys) {
        const own = ownKey(found.value, key);
        found = { path: [...found.path, own], value: childOf(found.value, own) };
      }
      return found;
    };
    const read = (keys: Path): unknown => {
      const found = find(keys);
      if (found.value !== undefined) taken.add(touch(found.path));
      return found.value;
    };
    const part: Part = {
      value,
      at: (...keys) => {
        const found = find(keys);
        return partAt(found.path, found.value);
      },
      text: (...keys) => {
        const found = read(keys);
        return (typeof found === "string" && found.trim() !== "") || typeof found === "number"
          ? String(found).trim()
          : undefined;
      },
      texts: (...keys) => part.items(...keys).flatMap((item) => item.part.text() ?? []),
      number: (...keys) => {
        const found = read(keys);
        const number = typeof found === "string" && found.trim() !== "" ? Number(found) : found;
        return typeof number === "number" && Number.isFinite(number) ? number : undefined;
      },
      items: (...keys) => {
        const found = find(keys);
        if (Array.isArray(found.value))
          return found.value.map((item: unknown, index) => ({
            key: String(index),
            part: partAt([...found.path, index], item),
          }));
        return isMapping(found.value)
          ? Object.entries(found.value).map(([key, item]) => ({ key, part: partAt([...found.path, key], item) }))
          : [];
      },
      take: (...keys) => void read(keys),
      leave: (why, ...keys) => {
        const found = find(keys);
        if (found.value !== undefined) refused.set(touch(found.path), why);
      },
    };
    return part;
  };

  const unread = (path: Path, value: unknown): Left[] => {
    const id = idOf(path);
    const why = refused.get(id);
    if (why !== undefined) return [{ line: lineOf(path), path: pathText(path), why }];
    if (taken.has(id) || isEmpty(value)) return [];
    if (!opened.has(id)) return [{ line: lineOf(path), path: pathText(path), why: "a drill has nothing like it" }];
    const children: [string | number, unknown][] = Array.isArray(value)
      ? value.map((item: unknown, index) => [index, item])
      : Object.entries(value as object);
    return children.flatMap(([key, item]) => unread([...path, key], item));
  };
  return { root: partAt([], root), left: () => unread([], root).sort((a, b) => a.line - b.line) };
}

/** CloudFormation capitalises keys that begin in lowercase in the API. */
function ownKey(value: unknown, key: string | number): string | number {
  if (!isMapping(value) || typeof key === "number" || Object.hasOwn(value, key)) return key;
  const capital = `${key.slice(0, 1).toUpperCase()}${key.slice(1)}`;
  return Object.hasOwn(value, capital) ? capital : key;
}

function childOf(value: unknown, key: string | number): unknown {
  if (Array.isArray(value)) return typeof key === "number" ? value[key] : undefined;
  return isMapping(value) && Object.hasOwn(value, key) ? value[key] : undefined;
}

function isEmpty(value: unknown): boolean {
  return (
    value === null ||
    value === undefined ||
    value === "" ||
    (typeof value === "object" && Object.keys(value).length === 0)
  );
}
