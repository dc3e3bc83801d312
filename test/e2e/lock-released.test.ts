// Runs the code of version 0.3.0, from the repository's history, against this one's.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import * as stateFiles from "../../runner/campaigns/schedule/state-file.ts";
import { realClock } from "../../runner/core/index.ts";
import { noteUntested } from "../notes.ts";
import { newMachine, race, stalled, startContender, type Contender } from "../runner/recovery/lock/contenders.ts";
import { root, tempFolder } from "../scratch.ts";

const release = "0fe3d73c";

describe("a run of 0.3.0 and one of this version", function () {
  if (spawnSync("git", ["cat-file", "-e", release], { cwd: root }).status !== 0)
    return noteUntested("locks beside version 0.3.0", "needs the repository's history");
  this.timeout("5m");
  let both: [then: Contender, now: Contender];
  let checkout: string;
  before(() => {
    checkout = tempFolder();
    const unpack = `git archive ${release} package.json reports runner scenarios | tar -x -C "$0"`;
    execFileSync("sh", ["-c", unpack, checkout], { cwd: root });
    symlinkSync(join(root, "node_modules"), join(checkout, "node_modules"));
    both = [startContender(checkout), startContender()];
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

  it("take turns with a schedule's state", async () => {
    const then = (await import(join(checkout, "runner/campaigns/schedule/state-file.ts"))) as typeof stateFiles;
    const [folder, slot] = [tempFolder(), "weekly@1"];
    const ours = await stateFiles.openStateFile(folder, realClock);
    await ours.append({ type: "begun", slot, drill: "d", seed: 1, run: "run-1" });
    await ours.append({ type: "ended", slot, exit: 6, unhealthy: ["etcd"] });
    await ours.close();
    const theirs = await then.openStateFile(folder, realClock);
    const stopped = await theirs.append({ type: "stopped", why: "SIGTERM" });
    await theirs.close();
    assert.deepEqual(
      theirs.records.map(({ type }) => type),
      ["begun", "ended", "stopped"],
    );
    assert.deepEqual(await stateFiles.readRecords(folder), [...ours.records, stopped]);
  });
});
