import { reportSchema } from "../../runner/judging/index.ts";
import { fileJsonSchema, type JsonSchema } from "../../scenarios/json-schema.ts";
import type { Part } from "./fill-page.ts";
import { code, table } from "./markdown.ts";

/** The keys of `report.json`, and a table for each set of codes in it. */
export function reportParts(): Part[] {
  const report = fileJsonSchema(reportSchema, "");
  const codes = Object.entries(report.$defs ?? {}).flatMap(([name, { oneOf }]) =>
    oneOf ? [{ name, text: table(["code", "with", "means"], oneOf.map(codeRow)) }] : [],
  );
  return [
    {
      name: "keys",
      text: table(
        ["key", "holds"],
        keysOf(report).map(([name, { description = "" }]) => [code(name), description]),
      ),
    },
    ...codes,
  ];
}

function codeRow(fact: JsonSchema): string[] {
  const [[, first], ...figures] = keysOf(fact) as [[string, JsonSchema], ...[string, JsonSchema][]];
  return [code(String(first.const)), figures.map(([name]) => code(name)).join(", "), fact.description ?? ""];
}

function keysOf({ properties = {} }: JsonSchema): [string, JsonSchema][] {
  return Object.entries(properties) as [string, JsonSchema][];
}
