import assert from "node:assert/strict";
import * as fc from "fast-check";
import { plainStyle } from "../../reports/format.ts";
import text from "../../reports/text.ts";
import { tableLines, wrapped } from "../../reports/terminal/columns.ts";
import { heldRun } from "./sample-runs.ts";

describe("a table that has to fit a terminal", () => {
  it("wraps within the column", () => {
    assert.deepEqual(
      wrapped(
        [
          ["what", "measured"],
          ["writes are back within ten seconds", "829 ms"],
          ["x", "y"],
        ],
        30,
      ),
      [
        ["what                  measured"],
        ["writes are back       829 ms", "within ten seconds"],
        ["x                     y"],
      ],
    );
  });

  it("loses no letter, and fits the width if each column gets ten characters", async () => {
    const cell = fc.string({ unit: fc.constantFrom("a", "b", " "), maxLength: 60 });
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(cell, cell, cell), { minLength: 1, maxLength: 5 }),
        fc.integer({ min: 34, max: 120 }),
        (rows, width) => {
          const lines = wrapped(rows, width);
          const letters = (texts: readonly string[]): string =>
            texts
              .join("")
              .replaceAll(" ", "")
              .split("")
              .toSorted((a, b) => a.localeCompare(b))
              .join("");
          assert.equal(lines.length, rows.length);
          for (const [index, row] of rows.entries()) assert.equal(letters(lines[index]!), letters(row));
          for (const line of lines.flat()) assert.ok(line.length <= width, line);
        },
      ),
    );
  });

  it("moves columns that don't fit below the others, with labels", () => {
    const table = {
      heads: ["drill", "verdict", "run"],
      rows: [
        ["zone-loss", "✓ held", "20261123T102133Z-zone-loss-1a2b"],
        ["node-loss", "? inconclusive", "–"],
      ],
      spare: [[2, "run"]],
    } as const;
    assert.deepEqual(tableLines(table, 40), [
      ["drill      verdict"],
      ["zone-loss  ✓ held", "  run 20261123T102133Z-zone-loss-1a2b"],
      ["node-loss  ? inconclusive"],
    ]);
    assert.deepEqual(
      tableLines(table, 60).map((lines) => lines.length),
      [1, 1, 1],
    );
    assert.deepEqual(tableLines(table, undefined), tableLines(table, 60));
  });

  it("ends a run's output at any width", () => {
    for (const columns of [60, 100]) {
      const [, ...lines] = text
        .render(heldRun, { ...plainStyle, columns })
        .split("\n")
        .filter((line) => line.startsWith("  "));
      assert.ok(lines.length > 3);
      assert.deepEqual(
        lines.filter((line) => line.length > columns),
        [],
      );
    }
  });
});
