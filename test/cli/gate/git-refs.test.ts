import assert from "node:assert/strict";
import { join } from "node:path";
import { readBaseline } from "../../../cli/gate/baseline-file.ts";
import { changedPaths, commitOfBranch, fileOn } from "../../../cli/git.ts";
import { tempFolder, put, gitIn } from "../../scratch.ts";

describe("a tag with the name of the protected branch @linux", () => {
  const before = process.cwd();
  let folder: string;
  let reviewed: string;
  const git = (...args: string[]): string => gitIn(folder, ...args);
  const commit = (text: string): string => {
    put(folder, "baseline.json", text);
    git("add", "--all");
    git("commit", "--quiet", "--message", text);
    return git("rev-parse", "HEAD");
  };
  beforeEach(() => {
    folder = tempFolder();
    git("init", "--quiet", "--initial-branch", "main");
    git("remote", "add", "origin", join(folder, "nowhere"));
    reviewed = commit("reviewed");
    git("update-ref", "refs/remotes/origin/main", reviewed);
    commit("local");
    git("checkout", "--quiet", "--detach");
    commit("weakened");
    for (const name of ["main", "origin/main", "refs/remotes/origin/main"]) git("tag", name);
    process.chdir(folder);
  });
  afterEach(() => {
    process.chdir(before);
  });

  it("supplies neither the baseline nor the environment", async () => {
    assert.deepEqual([await fileOn("main", "baseline.json"), await commitOfBranch("main")], ["reviewed", reviewed]);
    git("update-ref", "-d", "refs/remotes/origin/main");
    assert.equal(await fileOn("main", "baseline.json"), "local");
    await assert.rejects(commitOfBranch("main"), /has no refs\/remotes\/origin\/main/);
  });

  it("doesn't supply a first baseline, and the message says how to make one", async () => {
    put(folder, "gates/new.baseline.json", "{}");
    git("tag", "--force", "main", commit("first"));
    await assert.rejects(readBaseline("main", "gates/new.baseline.json"), /is not on branch main.*--baseline none/);
    git("update-ref", "refs/remotes/origin/main", "HEAD");
    assert.equal(await fileOn("main", "gates/new.baseline.json"), "{}");
  });

  it("doesn't hide what has changed", async () => {
    await assert.rejects(changedPaths("origin/main...HEAD"), /origin\/main is both a branch and a tag/);
    assert.deepEqual(await changedPaths("refs/remotes/origin/main...HEAD"), ["baseline.json"]);
  });
});
