import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { kindFiles } from "../../runner/kinds/kind-files.ts";
import { faultCoverage } from "../fault-coverage.ts";
import { root } from "../scratch.ts";

describe("test/fault-coverage.ts", () => {
  it("has a row for every kind of fault, and for nothing else", () => {
    const names = kindFiles("faults").map(({ name }) => name);
    assert.deepEqual(Object.keys(faultCoverage).sort(), names);
  });

  it("names only files that exist", () => {
    for (const [kind, row] of Object.entries(faultCoverage))
      if ("file" in row) assert.ok(existsSync(join(root, row.file)), `${kind}: there is no ${row.file}`);
  });
});
