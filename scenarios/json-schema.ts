import { z } from "zod";
import {
  faultBase,
  faultSchema,
  kindsUnder,
  probeBase,
  probeSchema,
  responseBase,
  responseSchema,
  scenarioSchema,
  type Kind,
  type Vocabulary,
} from "./schema.ts";
import { sloForms } from "./slo-forms.ts";

export type JsonSchema = z.core.JSONSchema.BaseSchema;

const draft = "https://json-schema.org/draft/2020-12/schema";
const parameterReference = "parameter-reference";
/** Keys that name parts of the drill can't be parameters. */
const neverParameters = new Set(["name", "parameters", "kind", "id"]);

/**
 * The JSON Schema (draft 2020-12) of drills, for editors. As strict as the loader, except for references between the
 * parts of a drill.
 */
export function drillJsonSchema(vocabulary: Vocabulary): JsonSchema {
  const definitions: Record<string, JsonSchema> = {};
  const { properties, ...root } = convert(scenarioSchema, definitions);
  const probes = byKind(vocabulary.probes, probeBase, probeSchema, "probe", definitions);
  const faults = byKind(kindsUnder("faults", vocabulary), faultBase, faultSchema, "fault", definitions);
  const responses = byKind(kindsUnder("respond", vocabulary), responseBase, responseSchema, "response", definitions);
  definitions[parameterReference] = {
    type: "string",
    pattern: "^\\$[a-z][a-z0-9-]*$",
    description: "The value of a parameter of this drill",
  };
  return {
    $schema: draft,
    title: "A firedrill drill",
    ...root,
    properties: {
      ...properties,
      probes: { ...(properties?.probes as JsonSchema), additionalProperties: probes },
      faults: { ...(properties?.faults as JsonSchema), items: faults },
      respond: { ...(properties?.respond as JsonSchema), items: responses },
      slos: withOneForm(properties?.slos as JsonSchema),
    },
    $defs: Object.fromEntries(Object.entries(definitions).sort(([a], [b]) => (a < b ? -1 : 1))),
  };
}

/** The JSON Schema of any other kind of file; those have no parameters. */
export function fileJsonSchema(schema: z.ZodType, title: string): JsonSchema {
  return { $schema: draft, title, ...written(schema) };
}

function written(schema: z.ZodType): JsonSchema {
  const { $schema: _draft, ...converted } = z.toJSONSchema(schema, {
    io: "input",
    target: "draft-2020-12",
    cycles: "throw",
    override: correct,
  });
  return converted;
}

function correct({ zodSchema, jsonSchema }: { zodSchema: z.core.$ZodType; jsonSchema: JsonSchema }): void {
  // JSON Schema has no such format, and strict validators reject it. The pattern next to it says the same.
  if (jsonSchema.format === "includes") delete jsonSchema.format;
  // Defaults are stored parsed (30000), but a file needs the written form (`30s`).
  if (zodSchema instanceof z.ZodDefault)
    jsonSchema.default = z.encode(zodSchema.unwrap() as z.ZodType, zodSchema.def.defaultValue);
}

/**
 * One definition for each kind, chosen by the value of `kind`, so that an editor completes the keys of that kind only.
 */
function byKind(
  kinds: Readonly<Record<string, Kind>>,
  base: z.ZodObject,
  schemaOf: (kind: Kind) => z.ZodObject,
  what: "fault" | "response" | "probe",
  definitions: Record<string, JsonSchema>,
): JsonSchema {
  const names = Object.keys(kinds).sort();
  // Editors show the description of a constant next to it, whichever part of the schema it came from.
  const constant = (name: string): JsonSchema => ({ const: name, ...described(kinds[name]!) });
  for (const name of names) {
    const schema = convert(schemaOf(kinds[name]!), definitions);
    definitions[`${what}-${name}`] = {
      ...described(kinds[name]!),
      ...schema,
      properties: { ...schema.properties, kind: { const: name } },
    };
  }
  const { required = [] } = convert(base, definitions);
  return {
    type: "object",
    required,
    properties: { kind: { description: `The kind of ${what}`, oneOf: names.map(constant) } },
    allOf: names.map((name) => ({
      if: { properties: { kind: constant(name) }, required: ["kind"] },
      // oxlint-disable-next-line unicorn/no-thenable -- a keyword of JSON Schema; nobody awaits it
      then: { $ref: `#/$defs/${what}-${name}` },
    })),
  };
}

function described({ summary }: Kind): JsonSchema {
  return summary === undefined ? {} : { description: summary };
}

/** Several are fine if they are parameters, since one that is left empty removes its key. */
function withOneForm(slos: JsonSchema): JsonSchema {
  const one: JsonSchema = { oneOf: sloForms.map((form) => ({ required: [form] })) };
  const parameter: JsonSchema = { type: "string", pattern: "^\\$" };
  const several: JsonSchema = {
    anyOf: sloForms.flatMap((form, index) => sloForms.slice(index + 1).map((other) => ({ required: [form, other] }))),
    properties: Object.fromEntries(sloForms.map((form) => [form, parameter])),
  };
  return { ...slos, items: { ...(slos.items as JsonSchema), oneOf: [one, several] } };
}

/** Converts one schema; its definitions join those of the whole, and `$name` is accepted wherever a value is. */
function convert(schema: z.ZodType, definitions: Record<string, JsonSchema>): JsonSchema {
  const { $defs = {}, ...converted } = written(schema);
  for (const [name, definition] of Object.entries($defs)) definitions[name] ??= without(definition, "id");
  return acceptReferences(converted);
}

function without(schema: JsonSchema, key: string): JsonSchema {
  return Object.fromEntries(Object.entries(schema).filter(([name]) => name !== key));
}

function acceptReferences(schema: JsonSchema, fixedKeys: ReadonlySet<string> = neverParameters): JsonSchema {
  const { properties, items, additionalProperties, ...rest } = schema;
  // The long form of a value is no part of the drill, so even its `name` can be a parameter.
  const anyOf = schema.anyOf?.map((form) => (form.type === "object" ? acceptReferences(form, new Set()) : form));
  if (anyOf) return orReference({ ...schema, anyOf });
  if (schema.type !== "object" && schema.type !== "array") return isOpenText(schema) ? schema : orReference(schema);
  return {
    ...rest,
    ...(properties && {
      properties: Object.fromEntries(
        Object.entries(properties).map(([key, child]) => [key, fixedKeys.has(key) ? child : nested(child)]),
      ),
    }),
    ...(items !== undefined && { items: nested(items as JsonSchema) }),
    ...(additionalProperties !== undefined && { additionalProperties: nested(additionalProperties) }),
  };
}

function nested(schema: JsonSchema | boolean): JsonSchema | boolean {
  return typeof schema === "boolean" ? schema : acceptReferences(schema);
}

/** Any string is accepted, so `$name` is too. */
function isOpenText(schema: JsonSchema): boolean {
  return (
    schema.type === "string" &&
    schema.pattern === undefined &&
    schema.format === undefined &&
    schema.enum === undefined &&
    schema.const === undefined
  );
}

function orReference(schema: JsonSchema): JsonSchema {
  const { description, default: value, ...rest } = schema;
  return {
    ...(description === undefined ? {} : { description }),
    ...(value === undefined ? {} : { default: value }),
    anyOf: [rest, { $ref: `#/$defs/${parameterReference}` }],
  };
}
