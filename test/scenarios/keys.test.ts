import assert from "node:assert/strict";
import { z } from "zod";
import { fileJsonSchema } from "../../scenarios/json-schema.ts";
import { keysOf, type Key } from "../../scenarios/keys.ts";
import { share } from "../../scenarios/select.ts";
import { duration, positiveDuration } from "../../scenarios/values.ts";

const keys = (shape: z.ZodRawShape): Key[] => keysOf(fileJsonSchema(z.strictObject(shape), ""));
const typeOf = (schema: z.ZodType): string => keys({ key: schema })[0]!.type;

describe("the keys of a file", () => {
  const types: [schema: z.ZodType, type: string][] = [
    [z.string(), "string"],
    [z.int(), "integer"],
    [z.url(), "URL"],
    [z.enum(["crash", "shutdown", "orderly"]), "`crash`, `shutdown` or `orderly`"],
    [z.union([z.int().min(1), share, z.literal("all")]), "integer, percentage or `all`"],
    [z.array(z.string()), "list of strings"],
    [z.union([z.string(), z.array(z.string())]), "string or list"],
    [z.record(z.string(), z.union([z.string(), z.array(z.string())])), "map of strings or lists"],
    [positiveDuration.optional(), "duration"],
  ];
  for (const [schema, type] of types) it(`may be: ${type}`, () => assert.equal(typeOf(schema), type));

  it("show their defaults as a user writes them, and omit empty ones", () => {
    const all = keys({
      wait: duration.default(30_000),
      names: z.array(z.string()).default(["a", "b"]),
      tags: z.array(z.string()).default([]),
      name: z.string(),
    });
    assert.deepEqual(
      all.map((key) => [key.default, key.required]),
      [
        ["30s", false],
        ["[a, b]", false],
        [undefined, false],
        [undefined, true],
      ],
    );
  });

  it("are followed by their nested keys", () => {
    const inner = z.strictObject({ url: z.url().describe("Where") });
    assert.deepEqual(
      keys({ one: inner, many: z.array(inner), named: z.record(z.string(), inner) }).map(({ name, description }) =>
        `${name} ${description}`.trim(),
      ),
      ["one", "one.url Where", "many", "many[].url Where", "named", "named.<name>.url Where"],
    );
  });
});
