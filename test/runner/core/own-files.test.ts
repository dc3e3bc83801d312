import assert from "node:assert/strict";
import {
  closeSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { appendHere, branchCopyAround, replaceFile, writeNamedFile } from "../../../runner/core/own-files.ts";
import { ownFolder } from "../../../runner/core/own-folder.js";
import { tempFolder } from "../../scratch.ts";
import { scratchFolder } from "../scratch.ts";

describe("writing a file where a symlink is", () => {
  let folder: string;
  let link: string;
  const mine = (): string => readFileSync(join(folder, "mine"), "utf8");
  beforeEach(() => {
    folder = scratchFolder();
    writeFileSync(join(folder, "mine"), "mine");
    symlinkSync("mine", (link = join(folder, "report.html")));
  });

  it("replaces the link with a private file", () => {
    replaceFile(link, ["a ", "report"]);
    assert.deepEqual([mine(), readFileSync(link, "utf8"), lstatSync(link).mode & 0o777], ["mine", "a report", 0o600]);
  });

  it("never appends through the link", () => {
    assert.throws(() => openSync(link, appendHere), { code: "ELOOP" });
  });

  it("replaces it even if the user named it, as it may have come with a pull request", () => {
    writeNamedFile(link, "a report");
    assert.deepEqual([mine(), readFileSync(link, "utf8")], ["mine", "a report"]);
  });

  it("writes to a descriptor that the user named @linux", () => {
    const descriptor = openSync(join(folder, "mine"), "w");
    writeNamedFile(`/dev/fd/${descriptor}`, "meant");
    closeSync(descriptor);
    assert.equal(mine(), "meant");
  });

  it("leaves no temporary file on failure, and names the path", () => {
    mkdirSync(join(folder, "taken"));
    assert.throws(() => replaceFile(join(folder, "taken"), "x"), {
      message: new RegExp(`^EISDIR: [^']*'${folder}/taken'$`),
    });
    assert.deepEqual(readdirSync(folder).sort(), ["mine", "report.html", "taken"]);
  });
});

describe("the copy of a branch", () => {
  for (const variable of ["XDG_CACHE_HOME", "HOME", "FIREDRILL_RUNTIME_DIR", "XDG_RUNTIME_DIR", "TMPDIR"])
    it(`is recognised in a cache under ${variable}`, () => {
      const cache = ownFolder("cache", { [variable]: tempFolder() })!;
      const copy = join(cache, "branches", "a".repeat(40));
      assert.equal(branchCopyAround(join(copy, "environments/staging.yaml")), copy);
      assert.equal(branchCopyAround(join(cache, "staging.yaml")), undefined);
    });
});
