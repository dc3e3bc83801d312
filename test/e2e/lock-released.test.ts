// Runs the code of version 0.3.0, from the repository's history, against this one's.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { noteUntested } from "../notes.ts";
import { newMachine, race, stalled, startContender, type Contender } from "../runner/recovery/lock/contenders.ts";
import { root, tempFolder } from "../scratch.ts";

const release = "0fe3d73c";

describe("a run of 0.3.0 and one of this version", function () {
  if (spawnSync("git", ["cat-file", "-e", release], { cwd: root }).status !== 0)
    return noteUntested("locks beside version 0.3.0", "needs the repository's history");
  this.timeout("5m");
  let both: [then: Contender, now: Contender];
  before(() => {
    const folder = tempFolder();
    const unpack = `git archive ${release} package.json reports runner scenarios | tar -x -C "$0"`;
    execFileSync("sh", ["-c", unpack, folder], { cwd: root });
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
    both = [startContender(folder), startContender()];
  });

  for (const [place, keysIn] of [
    ["on one machine", () => ({})],
    ["in a file", (folder: string) => ({ lock: { file: `${folder}/lock` } })],
    ["in a store", (store: string) => ({ store })],
  ] as const)
    it(`exclude each other ${place}, whichever is first, and when they race or this one stalls`, async () => {
      const [keys, here] = [keysIn(tempFolder()), newMachine()];
      for (const tell of both)
        assert.equal(
          await tell({ do: "open", keys, variables: place === "on one machine" ? here : newMachine() }),
          "done",
        );
      for (const [first, second] of [both, both.toReversed()]) {
        assert.deepEqual([await first!({ do: "take" }), await second!({ do: "take" })], ["done", "refused"]);
        await first!({ do: "release" });
      }
      await race(both, 50);
      const [then, now] = both;
      assert.equal(await stalled(now, "take", async () => assert.equal(await then({ do: "take" }), "done")), "refused");
      await then({ do: "release" });
    });
});
