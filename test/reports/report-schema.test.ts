import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import * as fc from "fast-check";
import json from "../../reports/json.ts";
import { judge, savedEntries } from "../judged.ts";
import { violations } from "../scenarios/json-schema-validator.ts";
import { shippedSchema } from "../shipped-schema.ts";
import { anyRun } from "./any-run.ts";
import { heldRun, sampleRuns } from "./sample-runs.ts";

const shipped = await shippedSchema("report");

/** The same schema, but rejecting unknown keys, so that each must be described. */
function strict(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(strict);
  if (typeof schema !== "object" || schema === null) return schema;
  const inner = Object.fromEntries(Object.entries(schema).map(([key, value]) => [key, strict(value)]));
  return "properties" in inner && !("additionalProperties" in inner)
    ? { ...inner, additionalProperties: false }
    : inner;
}

const strictly = strict(shipped) as Record<string, unknown>;

describe("the JSON Schema of report.json", () => {
  it("has the version that reports name", () => {
    assert.match(shipped.title!, new RegExp(`version ${heldRun.schemaVersion}$`));
  });

  for (const [name, run] of Object.entries(sampleRuns)) {
    it(`describes every key of a report: ${name}`, () =>
      assert.deepEqual(violations(strictly, JSON.parse(json.render(run))), []));
  }

  for (const file of readdirSync(new URL("../journals/", import.meta.url)).filter((name) => name.endsWith(".ndjson"))) {
    it(`describes every key of the report of a saved journal: ${file}`, () => {
      const entries = savedEntries(`journals/${file}`);
      assert.deepEqual(violations(strictly, JSON.parse(json.render(judge(entries)))), []);
    });
  }

  it("describes every report that the types allow", async () => {
    await fc.assert(
      fc.property(anyRun, (run) => assert.deepEqual(violations(strictly, JSON.parse(json.render(run))), [])),
      { numRuns: 60 },
    );
  });

  it("accepts a new key, and refuses another version, a missing key and an unknown verdict", () => {
    const report = JSON.parse(json.render(heldRun)) as Record<string, unknown>;
    assert.deepEqual(violations(shipped, { ...report, weather: "fine" }), []);
    const { slos: _, ...without } = report;
    for (const wrong of [
      { ...report, schemaVersion: 2 },
      without,
      { ...report, verdict: { value: "good", exitCode: 0, headline: "" } },
    ]) {
      assert.notDeepEqual(violations(shipped, wrong), []);
    }
  });
});
