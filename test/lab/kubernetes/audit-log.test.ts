import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openAuditLog } from "../../../lab/kubernetes/assets/audit-log.ts";

describe("an audit log", () => {
  let folder: string;
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "firedrill-audit-"))));
  afterEach(() => rmSync(folder, { recursive: true }));
  const textOf = (file: string): string => readFileSync(join(folder, file), "utf8");

  it("goes on with the file that is there", () => {
    writeFileSync(join(folder, "m.log"), "0\n");
    openAuditLog({ folder, name: "m", log: assert.fail })("1");
    assert.equal(textOf("m.log"), "0\n1\n");
  });

  it("stays small: a full file is put aside, and only the newest of those is kept", () => {
    const write = openAuditLog({ folder, name: "m", maxBytes: 4, log: assert.fail });
    for (let n = 0; n < 7; n += 1) write(String(n));
    const [aside = "", ...more] = readdirSync(folder).filter((file) => file !== "m.log");
    assert.match(aside, /^m-\d{4}-\d\d-\d\dT[\d.-]+Z\.log$/);
    assert.deepEqual([textOf(aside), textOf("m.log"), more], ["4\n5\n", "6\n", []]);
  });
});
