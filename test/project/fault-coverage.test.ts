import assert from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { basename, join } from "node:path";
import { faultCoverage } from "../fault-coverage.ts";
import { root } from "../scratch.ts";

describe("test/fault-coverage.ts", () => {
  it("has a row for every kind of fault, and for nothing else", () => {
    const names = globSync("runner/faults/*.ts", { cwd: root }).map((file) => basename(file, ".ts"));
    assert.deepEqual(Object.keys(faultCoverage).sort(), names.filter((name) => name !== "index").sort());
  });

  it("names only files that exist", () => {
    for (const [kind, row] of Object.entries(faultCoverage))
      if ("file" in row) assert.ok(existsSync(join(root, row.file)), `${kind}: there is no ${row.file}`);
  });
});
