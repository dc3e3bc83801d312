import assert from "node:assert/strict";
import * as fc from "fast-check";
import { flawOf, type Entry } from "../../../runner/journal/entries.ts";
import { parseLine } from "../../../runner/journal/parse-line.ts";

describe("a journal's line of observations", () => {
  const head = { seq: 1, at: "2026-11-23T10:00:00.000Z", t: 1.5, type: "observations", probe: "wéb", stream: "✓" };
  const plain = Array.from({ length: 20 }, (_, index) => [1_000.125 + index, 2_000 + index, "g"]);
  const lineOf = (raw: unknown[]): string => JSON.stringify({ ...head, raw, hash: "s5M+/=" });
  const resultOf = (parse: (line: string) => unknown, line: string): unknown => {
    try {
      return parse(line);
    } catch (error) {
      return (error as Error).name;
    }
  };
  const assertSame = (line: string): void => assert.deepEqual(resultOf(parseLine, line), resultOf(JSON.parse, line));

  it("has exactly the numbers that JSON.parse reads", async () => {
    const decimal = fc
      .tuple(fc.bigInt(0n, 10n ** 18n), fc.nat(17), fc.nat(14))
      .map(([digits, length, places]) => Number(`${String(digits).slice(0, length + 1)}e-${places}`));
    await fc.assert(
      fc.property(fc.oneof(decimal, fc.double()), (ms) => assertSame(lineOf([...plain, [ms, ms, "g"]]))),
      { numRuns: 2_000 },
    );
  });

  it("is read or refused as by JSON.parse, wherever it is cut or damaged", () => {
    const line = lineOf(plain);
    for (let at = 0; at < line.length; at++) {
      assertSame(line.slice(0, at));
      for (const other of ["", "0", ".", ",", "]", '"', "e", "\\", "ı"])
        assertSame(line.slice(0, at) + other + line.slice(at + 1));
    }
    assertSame(line.replace('"hash"', '"raw"'));
    assertSame(lineOf([...plain, [1, 2, "g", "", { by: "peer-1" }]]));
  });

  it("is checked as strictly late in a journal as at its start", () => {
    const flaw = (change: object): string => flawOf({ ...head, raw: plain, ...change } as Entry) ?? "none";
    for (let line = 0; line < 100; line++) {
      assert.equal(flaw({}), "none");
      assert.match(flaw({ at: "noon" }), /^at: expected a time/);
      assert.match(flaw({ raw: [...plain, [1, Infinity, "b"]] }), /^raw\.20\.1: /);
    }
  });
});
