import type { JsonSchema } from "./json-schema.ts";

/** A key of a file, for the reference. In `type` and `description`, literal values are in backticks. */
export interface Key {
  /** With its parents: `expect.status`, `windows[].from`, `webhooks.<name>.url`. */
  readonly name: string;
  /** The accepted values: ``duration``, `` `crash` or `shutdown` ``, ``list of strings``. */
  readonly type: string;
  /** Only if its parent is present. */
  readonly required: boolean;
  /** As it is written in a file; undefined if there is none, or it is empty. */
  readonly default: string | undefined;
  readonly description: string;
}

/** Friendlier names for some definitions. */
const called: Readonly<Record<string, string>> = { "positive-duration": "duration", share: "percentage" };

/** The keys of a JSON Schema, each followed by its children. */
export function keysOf(schema: JsonSchema, within = ""): Key[] {
  const { properties = {}, required = [] } = schema;
  return Object.entries(properties).flatMap(([key, child]) => {
    if (!isSchema(child)) return [];
    const name = `${within}${key}`;
    return [
      {
        name,
        type: listed(typesOf(child)),
        required: required.includes(key),
        default: written(child.default),
        description: child.description ?? "",
      },
      ...keysBelow(child, name),
    ];
  });
}

function keysBelow(schema: JsonSchema, name: string): Key[] {
  const { properties, items, additionalProperties: values, anyOf = [] } = schema;
  // `true` or a map: the map has keys of its own.
  const map = anyOf.some(({ type }) => type === "boolean") ? anyOf.find((one) => one.properties) : undefined;
  if (map) return keysOf(map, `${name}.`);
  if (properties) return keysOf(schema, `${name}.`);
  if (isSchema(items)) return keysOf(items, `${name}[].`);
  return isSchema(values) ? keysOf(values, `${name}.<name>.`) : [];
}

function typesOf({
  $ref,
  type,
  enum: words,
  const: word,
  anyOf,
  items,
  additionalProperties: values,
  format,
}: JsonSchema): string[] {
  const definition = $ref?.replace("#/$defs/", "");
  if (definition !== undefined) return [called[definition] ?? definition];
  if (word !== undefined || words) return (words ?? [word]).map((one) => `\`${String(one)}\``);
  if (anyOf) return alternatives(anyOf);
  if (type === "array") return [isSchema(items) ? `list of ${listed(typesOf(items).map(plural))}` : "list"];
  if (type === "object")
    return [
      isSchema(values) && Object.keys(values).length > 0 ? `map of ${listed(typesOf(values).map(plural))}` : "map",
    ];
  return [format === "uri" ? "URL" : String(type)];
}

/** A list of types that are also accepted on their own is just called `list`. */
function alternatives(all: readonly JsonSchema[]): string[] {
  const single = all.filter((one) => one.type !== "array").flatMap(typesOf);
  const lists = all
    .filter((one) => one.type === "array")
    .flatMap((list) =>
      isSchema(list.items) && typesOf(list.items).every((type) => single.includes(type)) ? ["list"] : typesOf(list),
    );
  return [...new Set([...single, ...lists])];
}

function plural(type: string): string {
  return type.replace(/^(\w+)(?= of |$)/, "$1s");
}

function listed(types: readonly string[]): string {
  return types.length < 2 ? types.join("") : `${types.slice(0, -1).join(", ")} or ${types.at(-1)}`;
}

function isSchema(value: unknown): value is JsonSchema {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function written(value: unknown): string | undefined {
  if (typeof value === "object" && Object.keys(value ?? {}).length === 0) return undefined;
  return Array.isArray(value) ? `[${value.join(", ")}]` : value === undefined ? undefined : String(value);
}
