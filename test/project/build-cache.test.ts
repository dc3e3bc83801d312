import assert from "node:assert/strict";
import { rmSync, utimesSync } from "node:fs";
import { cached } from "../../scripts/build/cached.ts";
import { put, tempFolder } from "../scratch.ts";

describe("a checkout's cached build", () => {
  it("is reused until an input is newer, older or gone, and never if one changed during the build", async () => {
    const root = tempFolder();
    const source = put(root, "main.ts", "");
    let builds = 0;
    const build = () => cached(root, "test", () => Promise.resolve({ text: String(++builds), inputs: ["main.ts"] }));
    const seen = [];
    for (const seconds of [20, 30, 10, Date.now() / 1000 + 3600]) {
      utimesSync(source, seconds, seconds);
      seen.push(`${await build()} ${await build()}`);
    }
    assert.deepEqual(seen, ["1 1", "2 2", "3 3", "4 5"]);
    rmSync(source);
    assert.equal(await build(), "6");
  });
});
