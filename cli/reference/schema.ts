import { ExpectedError } from "../../runner/core/index.ts";
import { reportSchema } from "../../runner/judging/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { gamedaySchema } from "../../scenarios/gameday.ts";
import { drillJsonSchema, fileJsonSchema, type JsonSchema } from "../../scenarios/json-schema.ts";
import { keysOf } from "../../scenarios/keys.ts";
import { nearest } from "../../scenarios/nearest.ts";
import { scenarioSchema } from "../../scenarios/schema.ts";
import { suiteSchema } from "../../scenarios/suite.ts";
import { environmentSchema, takesReference } from "../../runner/environment/index.ts";
import { kindsIn } from "../drills/known-kinds.ts";
import type { SchemaKind } from "./command.ts";
import { keyLines, sections } from "./explanation.ts";

const schemas: Readonly<Record<SchemaKind, (env?: string) => Promise<JsonSchema> | JsonSchema>> = {
  drill: async (env) => drillJsonSchema(await (env === undefined ? loadKinds() : kindsIn({ env }))),
  gameday: () => fileJsonSchema(gamedaySchema, "A firedrill game day"),
  environment: environmentJsonSchema,
  suite: () => fileJsonSchema(suiteSchema, "A suite of drills for firedrill gate"),
  report: () => fileJsonSchema(reportSchema, "The report of a firedrill run, report.json, version 1"),
};

/** The JSON Schema of this kind of file, for editors. */
export async function schemaText(kind: SchemaKind, env?: string): Promise<string> {
  return `${JSON.stringify(await schemas[kind](env), null, 2)}\n`;
}

/** Without the keys of each kind of fault and probe, which have pages of their own. */
async function ownSchema(kind: SchemaKind): Promise<JsonSchema> {
  return kind === "drill" ? fileJsonSchema(scenarioSchema, "A firedrill drill") : schemas[kind]();
}

/**
 * Explains one key of a file, and the keys below it.
 *
 * @param path such as `kubernetes.context`
 * @throws ExpectedError if the file has no such key
 */
export async function explainKey(kind: SchemaKind, path: string, columns: number): Promise<string> {
  const schema = await ownSchema(kind);
  const all = keysOf(schema);
  // Nobody should have to type the brackets of a list, as in `faults[].select`.
  const plain = (name: string): string => name.replaceAll("[]", "");
  const keys = all.filter(({ name }) => `${plain(name)}.`.startsWith(`${plain(path)}.`));
  if (keys.length === 0) {
    const near = nearest(
      path,
      all.map(({ name }) => plain(name)),
    );
    const hint = near === undefined ? `see firedrill explain ${kind}` : `did you mean ${kind}.${near}?`;
    throw new ExpectedError(`there is no key "${path}" in this kind of file; ${hint}`);
  }
  return sections([[schema.title ?? kind, keys.flatMap((key) => keyLines(key, columns))]]);
}

export async function explainFile(kind: SchemaKind, columns: number): Promise<string> {
  const schema = await ownSchema(kind);
  const all = keysOf(schema);
  // A report has hundreds of nested keys, for which its JSON Schema is the better reference.
  const keys =
    kind === "report"
      ? all.filter(({ name }) => !name.includes(".")).map((key) => ({ ...key, type: "", required: false }))
      : all;
  const more = kind === "drill" ? "Keys of a fault or a probe: firedrill explain <kind>\n" : "";
  return `${sections([
    [schema.title ?? kind, keys.flatMap((key) => keyLines(key, columns))],
    ...Object.entries(kind === "report" ? (schema.$defs ?? {}) : {}).map(
      ([name, { oneOf = [] }]) => [`Codes: ${name}`, oneOf.flatMap((fact) => codeLines(fact, columns))] as const,
    ),
  ])}${more}JSON Schema: firedrill explain ${kind} --schema\n`;
}

/** Explains a fact of a report: its code (the first key), its figures and its meaning. */
function codeLines({ properties = {}, description = "" }: JsonSchema, columns: number): string[] {
  const [code = "", ...figures] = Object.keys(properties);
  const name = String((properties[code] as JsonSchema).const);
  return keyLines({ name, type: figures.length > 0 ? `with ${figures.join(", ")}` : "", description }, columns);
}

const reference = "reference";

/** For editors (draft 2020-12). As strict as the loader, except for how keys relate to each other. */
export function environmentJsonSchema(): JsonSchema {
  const { $defs, ...schema } = fileJsonSchema(environmentSchema, "A firedrill environment");
  const definition: JsonSchema = {
    type: "string",
    pattern: "^\\$\\{(?:env|file):[^{}]+\\}$",
    description: "A value from outside the file: `${env:NAME}` from a variable, `${file:path}` from a file",
  };
  return { ...acceptReferences(schema, ""), $defs: { ...$defs, [reference]: definition } };
}

/** @param place its path, with `*` for names chosen in the file */
function acceptReferences(schema: JsonSchema, place: string): JsonSchema {
  const { properties, additionalProperties: values, description, ...rest } = schema;
  if (takesReference(place))
    return { ...(description === undefined ? {} : { description }), anyOf: [rest, { $ref: `#/$defs/${reference}` }] };
  const below = (child: unknown, key: string): JsonSchema =>
    acceptReferences(child as JsonSchema, place === "" ? key : `${place}.${key}`);
  return {
    ...schema,
    ...(properties && {
      properties: Object.fromEntries(Object.entries(properties).map(([key, child]) => [key, below(child, key)])),
    }),
    ...(typeof values === "object" && { additionalProperties: below(values, "*") }),
  };
}
