import { reportSchema } from "../../runner/judging/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { environmentJsonSchema } from "./environment-schema.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { gamedaySchema } from "../../scenarios/gameday.ts";
import { drillJsonSchema, fileJsonSchema, type JsonSchema } from "../../scenarios/json-schema.ts";
import { suiteSchema } from "../../scenarios/suite.ts";
import type { SchemaKind } from "./choices.ts";

/** By the kind of file. */
const schemas: Readonly<Record<SchemaKind, () => Promise<JsonSchema> | JsonSchema>> = {
  drill: async () => drillJsonSchema(await loadKinds()),
  gameday: () => fileJsonSchema(gamedaySchema, "A firedrill game day"),
  environment: environmentJsonSchema,
  suite: () => fileJsonSchema(suiteSchema, "A suite of drills for firedrill gate"),
  report: () => fileJsonSchema(reportSchema, "The report of a firedrill run, report.json, version 1"),
};

/** The JSON Schema by which editors check and complete files of this kind. */
export async function schemaText(kind: SchemaKind): Promise<string> {
  return `${JSON.stringify(await schemas[kind](), null, 2)}\n`;
}

/** `firedrill schema`: prints a JSON Schema. */
export async function schemaCommand(kind: SchemaKind): Promise<number> {
  process.stdout.write(await schemaText(kind));
  return exitCodes.held;
}
