import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { open, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { realClock } from "../../../runner/core/index.ts";
import { folderStore } from "../../../runner/platform/folder-store.ts";
import { objectLockStore } from "../../../runner/recovery/index.ts";
import { put, tempFolder } from "../../scratch.ts";
import { takeIn } from "../recovery/lock/any-store.ts";

const { signal } = new AbortController();
const lockIn = (folder: string) => objectLockStore(folderStore(folder, realClock), "staging", realClock);

describe("a store in a folder", () => {
  it("is not created where the mount is missing", async () => {
    const folder = join(tempFolder(), "team");
    await assert.rejects(takeIn(lockIn(folder), "run-1"), /no such folder; mount or create it/);
    assert.equal(existsSync(folder), false);
  });

  it("leaves alone what isn't a lock", async () => {
    const folder = tempFolder();
    put(folder, "locks/staging.json", "{}");
    await assert.rejects(takeIn(lockIn(folder), "run-1"), /staging\.json is not a firedrill lock/);
  });

  it("doesn't block other files while it hangs", async () => {
    const folder = tempFolder();
    execFileSync("mkfifo", [join(folder, "key")]);
    const reads = Array.from({ length: 8 }, () => folderStore(folder, realClock).get("key", signal));
    const pipe = await open(join(folder, "key"), "w");
    await writeFile(join(tempFolder(), "journal"), "undone");
    rmSync(join(folder, "key"));
    await pipe.close();
    await Promise.all(reads);
  });
});
