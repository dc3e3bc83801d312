import assert from "node:assert/strict";
import {
  closeSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { appendHere, replaceFile, writeNamedFile } from "../../../runner/core/own-files.ts";

describe("a file that is written where a link is", () => {
  let folder: string;
  let link: string;
  const mine = (): string => readFileSync(join(folder, "mine"), "utf8");
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "firedrill-files-"));
    writeFileSync(join(folder, "mine"), "mine");
    symlinkSync("mine", (link = join(folder, "report.html")));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("takes the link's place, and is private", () => {
    replaceFile(link, ["a ", "report"]);
    assert.deepEqual([mine(), readFileSync(link, "utf8"), lstatSync(link).mode & 0o777], ["mine", "a report", 0o600]);
  });

  it("is not added to", () => {
    assert.throws(() => openSync(link, appendHere), { code: "ELOOP" });
  });

  it("takes its place also where the user has named it, as it may have come with a pull request", () => {
    writeNamedFile(link, "a report");
    assert.deepEqual([mine(), readFileSync(link, "utf8")], ["mine", "a report"]);
  });

  it("goes to a descriptor that the user has named", () => {
    const descriptor = openSync(join(folder, "mine"), "w");
    writeNamedFile(`/dev/fd/${descriptor}`, "meant");
    closeSync(descriptor);
    assert.equal(mine(), "meant");
  });

  it("leaves nothing beside its place when it fails, and names that place", () => {
    mkdirSync(join(folder, "taken"));
    assert.throws(() => replaceFile(join(folder, "taken"), "x"), {
      message: new RegExp(`^EISDIR: [^']*'${folder}/taken'$`),
    });
    assert.deepEqual(readdirSync(folder).sort(), ["mine", "report.html", "taken"]);
  });
});
