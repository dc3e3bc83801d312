import type { z } from "zod";
import { withoutPasswords, shownUrl } from "./passwords.ts";
import { isMapping, oddSpaceIn, pathText, type Finding, type Path, type Report, type YamlTree } from "./yaml-tree.ts";
import { otherKindIn } from "./file-kinds.ts";
import { suggest } from "./nearest.ts";

export interface Problem {
  /** 1-based; null if the problem has no position, such as a missing file. */
  readonly at: { readonly line: number; readonly column: number } | null;
  readonly text: string;
}

/**
 * A file that can't be used. Its message has a line for each problem, `file:line:column …`, in the order of the file.
 */
export class ScenarioError extends Error {
  override readonly name = "ScenarioError";
  readonly exitCode = 2;
  readonly file: string;
  readonly problems: readonly Problem[];
  /** The kind of file that it was read as, with its article: `the suite`. */
  readonly what: string | undefined;

  constructor(file: string, problems: readonly Problem[], options?: ErrorOptions & { readonly what?: string }) {
    super(problems.map((problem) => lineOf(file, problem)).join("\n"), options);
    this.file = file;
    this.problems = problems;
    this.what = options?.what;
  }

  /** The message, and a last line with the kind of file unless a problem already names it. */
  get explanation(): string {
    const { what, problems, message, file } = this;
    if (what === undefined || problems.some(({ text }) => text.startsWith(what))) return message;
    return `${message}\n${what} ${file} was not loaded`;
  }
}

function lineOf(file: string, { at, text }: Problem): string {
  return at ? `${file}:${at.line}:${at.column} ${text}` : text;
}

/** A file with more problems than this is probably not the right kind of file. */
const problemLimit = 200;

/**
 * All findings of a file as one error, in file order. For a file of another kind, it only says which kind that is.
 * @param mask removes secrets from the messages
 */
export function refusalOf(
  file: string,
  tree: YamlTree,
  findings: readonly Finding[],
  mask = withoutPasswords,
): ScenarioError {
  const { what } = tree;
  const other = otherKindIn(tree.value, what);
  if (other !== undefined) return new ScenarioError(file, [{ at: tree.position(0), text: other }], { what });
  const inOrder = findings.toSorted((a, b) => a.offset - b.offset);
  const shown = inOrder.slice(0, problemLimit);
  const problems: Problem[] = shown.map(({ offset, text }) => ({ at: tree.position(offset), text: mask(text) }));
  if (shown.length < inOrder.length)
    problems.push({ at: null, text: `${file} has ${inOrder.length - shown.length} more problems` });
  return new ScenarioError(file, problems, { what });
}

interface CheckInput {
  readonly schema: z.ZodType;
  readonly value: unknown;
  readonly path: Path;
  readonly report: Report;
  readonly what?: string;
  /** Places whose value is never shown, as it may be a secret. */
  readonly secret?: (path: Path) => boolean;
  readonly unknownKey?: (path: Path, key: string) => string | undefined;
}

/** Checks a part of a drill and reports every problem; undefined if there were any. */
export function check({
  schema,
  value,
  path,
  report,
  unknownKey,
  what = "the drill",
  secret = () => false,
}: CheckInput): unknown {
  const result = schema.safeParse(value, { error: remedyFor });
  if (result.success) return result.data;
  for (const issue of result.error.issues.flatMap(withinChosenForm)) {
    const issuePath = [...path, ...issue.path];
    const where = pathText(issuePath) || what;
    if (issue.code === "unrecognized_keys") {
      for (const key of issue.keys) {
        const known = issue.message.split(" ").filter((word) => word !== "");
        const text = unknownKey?.(issuePath, key) ?? `is not known here; ${suggest(key, known, "keys")}`;
        report([...issuePath, key], "key", `${pathText([...issuePath, key])} ${text}`);
      }
    } else if (issue.code === "invalid_key") {
      report(issuePath, "key", `${where} has an invalid name; ${issue.issues[0]?.message ?? issue.message}`);
    } else {
      const found = at(value, issue.path);
      if (found === undefined) report(issuePath, "value", `${where} is missing; ${issue.message}`);
      else
        report(
          issuePath,
          "value",
          `${where} is ${secret(issuePath) ? kindOf(found) : describe(found)}; ${issue.message}`,
        );
    }
  }
  return undefined;
}

/** If a value has the shape of only one of its possible forms, what is wrong inside that form is the problem to report. */
function withinChosenForm(issue: z.core.$ZodIssue): z.core.$ZodIssue[] {
  if (issue.code !== "invalid_union") return [issue];
  const isInside = ({ code, path }: z.core.$ZodIssue): boolean => path.length > 0 || code === "unrecognized_keys";
  const [chosen, ...others] = issue.errors.filter((issues) => issues.every(isInside));
  if (!chosen || others.length > 0) return [issue];
  return chosen.flatMap((inner) => withinChosenForm({ ...inner, path: [...issue.path, ...inner.path] }));
}

/** Says what to give in place of a value that a schema has rejected. */
export function remedyFor(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case "invalid_type": {
      const expected = `give ${typeNames[issue.expected] ?? `a value of type ${issue.expected}`}`;
      const scalar = typeof issue.input === "number" || typeof issue.input === "boolean";
      return issue.expected === "string" && scalar ? `${expected}: put it in quotes` : expected;
    }
    case "invalid_value": {
      const values = issue.values.map(String);
      if (values.length === 1) return `give ${values[0]}, or leave it out`;
      return typeof issue.input === "string"
        ? suggest(issue.input, values, "accepted")
        : `give one of ${values.join(", ")}`;
    }
    case "invalid_union":
      return (
        [...new Set(issue.errors.flatMap(([first]) => (first ? alternative(first) : [])))].join("; or ") || undefined
      );
    case "too_small":
      if (issue.origin === "string") return "give a non-empty string";
      if (issue.origin === "array") return `give at least ${issue.minimum}`;
      return `give ${issue.inclusive === false ? "more than" : "at least"} ${issue.minimum}`;
    case "too_big":
      return `give ${issue.inclusive === false ? "less than" : "at most"} ${issue.maximum}`;
    case "unrecognized_keys": {
      // The schema is only available here, so its keys are passed on in the message.
      const schema = issue.inst;
      return schema && "shape" in schema ? Object.keys(schema.shape as object).join(" ") : "";
    }
    default:
      return undefined;
  }
}

/** What one of a value's possible forms would need. */
function alternative({ code, path, message }: z.core.$ZodIssue): string {
  const needed = code === "unrecognized_keys" ? `use only the keys ${message.replaceAll(" ", ", ")}` : message;
  return path.length === 0 ? needed : `for ${pathText(path)}, ${needed}`;
}

const typeNames: Readonly<Record<string, string>> = {
  string: "a string",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  object: "a mapping",
  record: "a mapping",
  array: "a list",
};

function at(value: unknown, path: Path): unknown {
  let found = value;
  for (const key of path) {
    if (typeof found !== "object" || found === null || !Object.hasOwn(found, key)) return undefined;
    found = (found as Record<PropertyKey, unknown>)[key];
  }
  return found;
}

/** Describes a value that may be a secret, without showing it. */
function kindOf(value: unknown): string {
  if (value === null || value === "") return "empty";
  if (Array.isArray(value)) return "a list";
  return isMapping(value) ? "a mapping" : `a ${typeof value} that is not shown`;
}

/** Describes a file that is not a mapping. It may be the wrong file and contain a secret, so nothing is quoted. */
export function describeOther(value: unknown): string {
  return typeof value === "string" || typeof value === "number" ? `a ${typeof value}` : describe(value);
}

/** Describes a value as it appears in the file. */
export function describe(value: unknown): string {
  if (value === null) return "empty";
  if (Array.isArray(value)) return value.length === 0 ? "an empty list" : `a list of ${value.length}`;
  if (isMapping(value)) {
    const keys = Object.keys(value);
    return keys.length === 0
      ? "an empty mapping"
      : `a mapping of ${keys.slice(0, 8).join(", ")}${keys.length > 8 ? ", …" : ""}`;
  }
  if (typeof value !== "string") return `${value as number | boolean}`;
  // Mask before truncating: half a URL wouldn't be recognised as one.
  const shown = withoutPasswords(value.includes("?") ? shownUrl(value) : value);
  return JSON.stringify(shown.length > 60 ? `${shown.slice(0, 59)}…` : shown) + oddSpaceIn(value);
}
