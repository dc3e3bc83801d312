import assert from "node:assert/strict";
import { readdirSync, symlinkSync } from "node:fs";
import { randomUUID } from "node:crypto";
import { realClock } from "../../../runner/core/index.ts";
import { swapFile } from "../../../runner/platform/index.ts";
import { put, tempFolder, textAt } from "../../scratch.ts";

const clock = { ...realClock, now: () => realClock.now() * 100, sleep: () => realClock.sleep(1) };
const always = { clock, isUnchanged: async () => true };

describe("the conditional write of a file", () => {
  for (const [change, body] of [
    ["overwrites", "slow"],
    ["deletes", undefined],
  ] as const)
    it(`gets past a writer that has stalled in its turn, which ${change} nothing when it wakes up`, async () => {
      const folder = tempFolder();
      const path = put(folder, "key", "old");
      const isUnchanged = () => swapFile(path, "quick", always);
      assert.equal(await swapFile(path, body, { clock, isUnchanged }), false);
      assert.deepEqual([textAt(path), readdirSync(folder)], ["quick", ["key"]]);
    });

  for (const [writer, left] of [
    ["this version", `key.changing/${randomUUID()}`],
    ["version 0.3", "key.changing"],
  ] as const)
    it(`gets past a writer of ${writer} that died in its turn`, async () => {
      const folder = tempFolder();
      put(folder, left, "x");
      assert.equal(await swapFile(`${folder}/key`, "new", always), true);
      assert.deepEqual(readdirSync(folder), ["key"]);
    });

  it("deletes nothing that isn't a turn, and says what is in the way", async () => {
    const [folder, other] = [tempFolder(), tempFolder()];
    const kept = [put(other, randomUUID(), "mine"), put(folder, "b.changing/notes", "mine")];
    symlinkSync(other, `${folder}/a.changing`);
    assert.equal(await swapFile(`${folder}/a`, "new", always), true);
    await assert.rejects(swapFile(`${folder}/b`, "new", always), /b\.changing is not going away; delete it/);
    for (const path of kept) assert.equal(textAt(path), "mine");
  });
});
