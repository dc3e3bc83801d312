import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { librariesOf } from "../../lab/world/mounts.ts";

describe("the Node that machines run", () => {
  it("has its libraries with it where they are its own, and the system's else", () => {
    const home = mkdtempSync(join(tmpdir(), "firedrill-node-"));
    try {
      const node = join(home, "bin/node");
      assert.equal(librariesOf(node), "");
      mkdirSync(join(home, "lib/node_modules"), { recursive: true });
      assert.equal(librariesOf(node), "");
      writeFileSync(join(home, "lib/libnode.so.137"), "");
      assert.equal(librariesOf(node), join(home, "lib"));
    } finally {
      rmSync(home, { recursive: true });
    }
  });
});
