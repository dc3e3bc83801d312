import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { appendFileSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { drillOrigin } from "../../../cli/run/record.ts";
import { version } from "../../../cli/version.js";
import { findDrill } from "../../../scenarios/find.ts";
import { tempFolder, put, gitIn } from "../../scratch.ts";

describe("where a drill is from @linux", () => {
  let folder: string;
  let drill: string;
  beforeEach(() => {
    folder = tempFolder();
    drill = put(folder, "drills/mine.yaml", "name: mine\n");
  });

  const git = (...args: string[]): string => gitIn(folder, ...args);
  const commit = (): string => {
    git("init", "-q");
    git("add", ".");
    git("commit", "-qm", "a drill");
    return git("rev-parse", "HEAD");
  };
  const origin = async (path = drill) => drillOrigin(await findDrill(path));
  const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");

  it("is its commit, and whether the file was changed since", async () => {
    const head = commit();
    assert.deepEqual(await origin(), {
      path: "drills/mine.yaml",
      sha256: sha256("name: mine\n"),
      commit: head,
      changed: false,
    });
    writeFileSync(drill, "name: mine\r\n");
    assert.equal((await origin()).changed, false, "other line ends are no change");
  });

  it("is marked as changed if the commit has another version of the file, or none", async () => {
    const head = commit();
    writeFileSync(drill, "name: other\n");
    assert.deepEqual(await origin(), {
      path: "drills/mine.yaml",
      sha256: sha256("name: other\n"),
      commit: head,
      changed: true,
    });
    const added = put(folder, "new.yaml", "name: mine\n");
    assert.deepEqual([(await origin(added)).commit, (await origin(added)).changed], [head, true]);
  });

  it("has no commit outside a repository, or before the first commit", async () => {
    assert.deepEqual(await origin(), { path: drill, sha256: sha256("name: mine\n") });
    git("init", "-q");
    assert.deepEqual(await origin(), { path: drill, sha256: sha256("name: mine\n") });
  });

  it("is firedrill's version for a built-in drill", async () => {
    const { path, commit: from, changed } = await origin("etcd-member-loss");
    assert.deepEqual([path, from, changed], ["etcd-member-loss", `firedrill ${version()}`, undefined]);
  });

  it("is found without running programs from the repository's configuration", async () => {
    commit();
    const ran = join(folder, "ran");
    const program = put(folder, "program", `#!/bin/sh\necho "$0" >> ${ran}\ncat\n`, 0o755);
    put(folder, ".gitattributes", "*.yaml filter=own diff=own\n");
    const settings = {
      core: ["fsmonitor", "pager", "sshCommand"],
      diff: ["external"],
      'diff "own"': ["textconv"],
      'filter "own"': ["clean", "smudge"],
    };
    const lines = Object.entries(settings).flatMap(([part, keys]) => [
      `[${part}]`,
      ...keys.map((key) => `${key} = ${program}`),
    ]);
    appendFileSync(join(folder, ".git/config"), `${lines.join("\n")}\n`);
    for (const hook of ["post-index-change", "reference-transaction", "post-checkout"])
      writeFileSync(join(folder, ".git/hooks", hook), `#!/bin/sh\necho ${hook} >> ${ran}\n`, { mode: 0o755 });
    writeFileSync(drill, "name: other\n");
    assert.equal((await origin()).changed, true);
    assert.ok(!existsSync(ran), "a program of the repository was run");
    git("status");
    assert.ok(existsSync(ran), "those programs are run by git status: the test would see them");
  });
});
