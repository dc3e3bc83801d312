import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
import { createMask } from "../../../runner/core/index.ts";
import { parseJournal, readJournal } from "../../../runner/journal/index.ts";
import { scratchFolder } from "../scratch.ts";
import { journalIn } from "../journals.ts";

describe("the journal on disk", () => {
  let folder: string;
  beforeEach(() => void (folder = scratchFolder()));

  it("has one line for each entry, numbered and timed", async () => {
    const journal = await journalIn(folder);
    for (let n = 0; n < 100; n += 1) journal.append("note", { text: `note ${n}` });
    await journal.close();
    const text = await readFile(join(folder, "journal.ndjson"), "utf8");
    const entries = parseJournal(text, "j");
    assert.deepEqual(
      entries.map((entry) => entry.seq),
      Array.from({ length: 100 }, (_, n) => n),
    );
    assert.ok(
      entries.every(
        (entry) => entry.type === "note" && entry.t >= 0 && /^\d{4}-\d\d-\d\dT[\d:]+\.\d{3}Z$/.test(entry.at),
      ),
    );
    assert.equal(text.split("\n").length, 101);
  });

  it("is never overwritten", async () => {
    await (await journalIn(folder)).close();
    await assert.rejects(journalIn(folder), /journal\.ndjson can't be made: EEXIST/);
  });

  it("keeps what it could not write, in order, and says why", async () => {
    let full = false;
    const journal = await journalIn(folder, {
      openSink: async () => ({
        write: async () => {
          if (full) throw new Error("ENOSPC: no space left on device");
        },
        sync: async () => {},
        close: async () => {},
      }),
    });
    journal.append("note", { text: "written" });
    await journal.commit();
    full = true;
    journal.append("note", { text: "lost 1" });
    journal.append("note", { text: "lost 2" });
    await assert.rejects(journal.commit(), /can't be written: ENOSPC/);
    assert.ok(journal.failed.aborted);
    assert.deepEqual(
      journal.unwritten.map((entry) => entry.type === "note" && entry.text),
      ["lost 1", "lost 2"],
    );
    await journal.close();
  });

  it("is read up to wherever it was truncated", async () => {
    const journal = await journalIn(folder);
    for (let n = 0; n < 5; n += 1) journal.append("note", { text: `note ${n} – with “quotes” and\nlines` });
    await journal.close();
    const text = await readFile(join(folder, "journal.ndjson"), "utf8");
    await fc.assert(
      fc.property(fc.nat(text.length), (length) => {
        const whole = text.slice(0, length).split("\n").length - 1;
        const entries = parseJournal(text.slice(0, length), "j");
        assert.ok(entries.length === whole || entries.length === whole + 1);
      }),
    );
  });

  it("is rejected, with the line, if damaged in the middle", () => {
    assert.throws(
      () => parseJournal('{"seq":0,"t":0,"type":"note"}\ngarbage\n{"seq":1,"t":0,"type":"note"}\n', "j"),
      /^ExpectedError: j:2 is not a journal entry: garbage/,
    );
  });

  it("is rejected if empty or missing", async () => {
    assert.throws(
      () => [...readJournal(join(folder, "nothing")).entries],
      /can't be read: ENOENT.*give the folder of a run/,
    );
    await writeFile(join(folder, "journal.ndjson"), "");
    assert.throws(() => [...readJournal(folder).entries], /has no entry: this run never started/);
  });

  describe("on a platform with secrets", () => {
    const mask = createMask();
    mask.add("hunter2", { of: "etcd.password" });

    it("contains none of them, and shows none to listeners", async () => {
      const heard: string[] = [];
      const journal = await journalIn(folder, { mask, onEntry: (entry) => heard.push(JSON.stringify(entry)) });
      journal.append("note", { text: "etcd says: hunter2 is wrong" });
      journal.append("observations", {
        probe: "p",
        stream: "s",
        raw: [
          [0, 1, "b", "no hunter2"],
          [1, 2, "g", undefined, { hunter2: "x" }],
        ],
      });
      await journal.close();
      const written = await readFile(join(folder, "journal.ndjson"), "utf8");
      assert.doesNotMatch(written + heard.join(""), /hunter2/);
      assert.match(written, /etcd says: \*\*\* is wrong/);
    });

    it("fails if an undo record contains one, so nothing is broken that couldn't be restored", async () => {
      const journal = await journalIn(folder, { mask });
      journal.append("fault.intent", {
        fault: "f",
        kind: "k",
        says: "s",
        sum: "",
        targets: [],
        undo: { original: { annotation: "hunter2" } },
      });
      await assert.rejects(journal.commit(), /the undo record of fault f holds a secret of this environment/);
      await journal.close();
      assert.doesNotMatch(await readFile(join(folder, "journal.ndjson"), "utf8"), /hunter2/);
    });
  });
});
