import { isMapping } from "../../scenarios/yaml-tree.ts";
import { identifierOf } from "./experiment.ts";
import type { Part } from "./source.ts";

type Document = Readonly<Record<string, unknown>>;

/** The prefix that marks a string as a parameter: no file contains it by accident. */
const mark = "\u0001";
/** The keys that may be parameters: their values are strings, used as they are. */
const texts: ReadonlySet<string> = new Set(["az", "instance_id", "instance_ids", "name", "ns", "url", "Values"]);

export function parameterIn(text: string): string | undefined {
  return text.startsWith(mark) ? text.slice(mark.length) : undefined;
}

/** A variable without a value, in a place where a drill can't have a parameter. */
export function unknownIn(value: unknown, key = ""): string | undefined {
  if (typeof value === "string")
    return /\$\{[^}]*\}/.exec(value)?.[0] ?? (texts.has(key) ? undefined : parameterIn(value));
  if (typeof value !== "object" || value === null) return undefined;
  for (const [own, item] of Object.entries(value)) {
    const found = unknownIn(item, Array.isArray(value) ? key : own);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Substitutes a Chaos Toolkit experiment's `configuration` for `${name}`; other documents are unchanged. */
export function withConfiguration(document: Document): Document {
  const { configuration, method } = document;
  if (!isMapping(configuration) || !Array.isArray(method)) return document;
  const known = new Map(
    Object.entries(configuration).flatMap(([name, value]) =>
      valueOf(value) === undefined ? [] : [[name, valueOf(value)] as const],
    ),
  );
  const asked = new Set(Object.keys(configuration).filter((name) => isAsked(configuration[name])));
  const fill = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(fill);
    if (isMapping(value)) return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, fill(item)]));
    if (typeof value !== "string") return value;
    // A variable on its own keeps its type: a number stays a number.
    const alone = /^\$\{(\w+)\}$/.exec(value)?.[1];
    if (alone !== undefined && known.has(alone)) return known.get(alone);
    if (alone !== undefined && asked.has(alone)) return `${mark}${identifierOf(alone, "value")}`;
    return value.replaceAll(/\$\{(\w+)\}/g, (text, name: string) => (known.has(name) ? String(known.get(name)) : text));
  };
  return {
    ...document,
    ...Object.fromEntries(
      ["steady-state-hypothesis", "method"].filter((key) => key in document).map((key) => [key, fill(document[key])]),
    ),
  };
}

/** Reports the values that may differ when the toolkit runs it. */
export function leaveConfiguration(root: Part): void {
  for (const { part } of root.items("configuration")) {
    if (!isMapping(part.value) || isAsked(part.value)) part.take();
    else
      part.leave(
        valueOf(part.value) === undefined
          ? "the toolkit looks its value up at run time: write the value here"
          : "its default is used, not the environment variable",
      );
  }
}

/** The toolkit reads it from an environment variable, with no default. */
function isAsked(given: unknown): boolean {
  return isMapping(given) && given["type"] === "env" && given["default"] === undefined;
}

function valueOf(given: unknown): unknown {
  return isMapping(given) ? (given["type"] === "env" ? given["default"] : undefined) : given;
}
