import { fileJsonSchema, type JsonSchema } from "../../scenarios/json-schema.ts";
import { environmentSchema, takesReference } from "../../runner/environment/index.ts";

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
