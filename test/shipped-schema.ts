import type { SchemaKind } from "../cli/reference/command.ts";
import { schemaText } from "../cli/reference/schema.ts";
import type { JsonSchema } from "../scenarios/json-schema.ts";

/** A JSON Schema as `firedrill schema` prints it and the package contains it. */
export async function shippedSchema(kind: SchemaKind): Promise<JsonSchema> {
  return JSON.parse(await schemaText(kind)) as JsonSchema;
}
