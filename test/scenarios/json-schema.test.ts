import assert from "node:assert/strict";
import { parse } from "yaml";
import { catalogue, findDrill } from "../../scenarios/find.ts";
import { loadGameday } from "../../scenarios/gameday.ts";
import { drillJsonSchema } from "../../scenarios/json-schema.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { shippedSchema } from "../shipped-schema.ts";
import { textAt } from "../scratch.ts";
import { violations } from "./json-schema-validator.ts";
import { goodDrill, vocabulary } from "./vocabulary.ts";

const [shipped, ofGamedays] = await Promise.all([shippedSchema("drill"), shippedSchema("gameday")]);

describe("the JSON Schema of drills", () => {
  it("is one of draft 2020-12", () => assert.equal(shipped.$schema, "https://json-schema.org/draft/2020-12/schema"));

  it("accepts every drill of the catalogue", async () => {
    for (const name of await catalogue()) {
      const { text } = await findDrill(name);
      assert.deepEqual(violations(shipped, parse(text)), [], name);
    }
  });

  it("describes each kind for an editor's completion", async () => {
    const { faults, probes } = await loadKinds();
    type Described = Record<
      string,
      { readonly kind: { readonly oneOf: readonly { const: string; description: string }[] } }
    >;
    const { properties } = shipped as unknown as {
      properties: { probes: { additionalProperties: Described }; faults: { items: Described } };
    };
    for (const [kinds, offered] of [
      [faults, properties.faults.items],
      [probes, properties.probes.additionalProperties],
    ] as const) {
      const { oneOf } = offered["properties"]!.kind;
      assert.ok(oneOf.length > 10);
      for (const { const: name, description } of oneOf) assert.equal(description, kinds[name]!.summary);
    }
  });

  const refused: [what: string, from: string, to: string, where: RegExp][] = [
    ["an unknown key", "why:", "whi: x\nwhy:", /^\/whi is not allowed/],
    ["a missing unit", "for: 3s", "for: 3", /^\/baseline\/for: anyOf/],
    ["a ratio for a percentage", "longestOutage: 5s", "availability: 0.99", /^\/slos\/0\/availability: anyOf/],
    ["an unknown kind", "kind: asg-capacity", "kind: asg", /^\/probes\/groups\/kind: oneOf/],
    ["a key of another kind", "every: 20ms", "election: 5s", /^\/probes\/writes\/election is not allowed/],
    [
      "a selection that means nothing to its kind",
      "role: etcd, zone",
      "leader: true, zone",
      /^\/faults\/0\/select\/leader is not allowed/,
    ],
    ["a fault without an id", "id: zone, ", "", /^\/faults\/0: required id/],
    ["an SLO without an objective", ", longestOutage: 5s", "", /^\/slos\/0: oneOf/],
    ["an SLO with two", "longestOutage: 5s", "longestOutage: 5s, always: true", /^\/slos\/0: oneOf/],
    ["a wrong pick", "pick: 1", "pick: 3x", /^\/faults\/1\/select\/pick: anyOf/],
  ];
  for (const [what, from, to, where] of refused) {
    it(`refuses ${what}`, () => {
      const [first] = violations(drillJsonSchema(vocabulary), parse(goodDrill.replace(from, to)));
      assert.match(first ?? "accepted", where);
    });
  }
});

describe("the JSON Schema of game days", () => {
  const example = textAt(import.meta.dirname, "../../docs/how-to/gameday.yaml");

  it("accepts the example of the guide, as the loader does", () => {
    assert.deepEqual(violations(ofGamedays, parse(example)), []);
    assert.ok(loadGameday(example, "docs/how-to/gameday.yaml").drills!.length > 3);
  });

  it("refuses an unknown key, an invalid draw and a missing unit", () => {
    for (const [from, to, where] of [
      ["title:", "titel: x\ntitle:", /^\/titel is not allowed/],
      ["pick 1 of", "one of", /^\/drills\/\d+\/draw/],
      ["pause: 15m", "pause: 15", /^\/drills\/\d+\/pause/],
    ] as const) {
      assert.ok(example.includes(from));
      assert.match(violations(ofGamedays, parse(example.replace(from, to)))[0] ?? "accepted", where);
    }
  });
});
