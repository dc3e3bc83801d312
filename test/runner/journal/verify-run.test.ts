import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { appendFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { verifiedInWords } from "../../../reports/words/evidence.ts";
import { createMask, realClock } from "../../../runner/core/index.ts";
import { openJournal, parseJournal, verifyRun } from "../../../runner/journal/index.ts";
import { signEnd, signJournal } from "../../../runner/journal/receipts.ts";
import { journalText } from "../../../runner/recovery/watchdog/secret.ts";
import { JournalBuilder } from "../journal-builder.ts";
import { scratchFolder } from "../scratch.ts";
import { journalIn } from "../journals.ts";

describe("verifying a run", () => {
  let folder: string;
  let path: string;
  const history = "a history\n";

  beforeEach(async () => {
    folder = scratchFolder();
    path = join(folder, "journal.ndjson");
    writeFileSync(join(folder, "history.ndjson"), history);
    const journal = await journalIn(folder);
    const [started] = new JournalBuilder().entries;
    assert.equal(started?.type, "run.started");
    const { seq: _seq, at: _at, t: _t, type, ...body } = started;
    journal.append(type, body);
    for (const text of ["one", "two “quoted”", "three"]) journal.append("note", { text });
    journal.append("history", {
      probe: "p",
      file: "history.ndjson",
      lines: 1,
      sha256: createHash("sha256").update(history).digest("hex"),
    });
    journal.append("run.ended", { outcome: "finished", reason: "all was good" });
    journal.append("notification", { to: "webhook", about: "verdict", outcome: "delivered" });
    await journal.close();
  });

  const lines = (): string[] => readFileSync(path, "utf8").trimEnd().split("\n");
  const write = (changed: readonly string[]): void => writeFileSync(path, `${changed.join("\n")}\n`);
  const changes = async (): Promise<readonly string[]> => (await verifyRun(folder).then(verifiedInWords)).changes;
  /** As `firedrill recover` and the watchdog do. */
  const goOn = async (): Promise<void> => {
    const last = parseJournal(readFileSync(path, "utf8"), path).at(-1)!;
    const journal = await journalIn(folder, { after: last });
    journal.append("phase", { phase: "undo" });
    journal.append("note", { text: "undone" });
    await journal.close();
  };

  it("passes an unchanged journal, and says that hashes alone prove little", async () => {
    const verified = await verifyRun(folder).then(verifiedInWords);
    assert.deepEqual([verified.changes, verified.proof, verified.lines, verified.signature], [[], "hashes", 7, null]);
    assert.match(verified.notes.join(), /not signed, so anybody who can write to its folder could alter it/);
    assert.equal(verified.sha256, createHash("sha256").update(readFileSync(path)).digest("hex"));
  });

  it("names whichever line was changed", async () => {
    const before = lines();
    for (const [index, line] of before.entries()) {
      write(before.with(index, line.replace(/"at":"2/, '"at":"3')));
      assert.deepEqual(await changes(), [`line ${index + 1} was changed or added`]);
    }
  });

  it("names where lines were removed, even at the start", async () => {
    const before = lines();
    for (let index = 0; index < before.length - 1; index += 1) {
      write(before.toSpliced(index, 1));
      assert.deepEqual(await changes(), [
        `line ${index + 1} is entry ${index + 1}, and entry ${index} should be there: something was removed before it`,
      ]);
    }
  });

  it("names an added line, with or without a hash, and one that is not an entry", async () => {
    const before = lines();
    const forged = '{"seq":3,"at":"2026-11-23T10:00:00.000Z","t":1,"type":"note","text":"all was well"}';
    for (const [added, why] of [
      [before[1]!, /^line 4 is entry 1, and entry 3 should be there: it was added or moved$/],
      [forged, /^line 4 has no hash/],
      ["", /^line 4 is not an entry/],
    ] as const) {
      write(before.toSpliced(3, 0, added));
      assert.match((await changes()).join(), why);
    }
    write([...before, forged]);
    assert.match((await changes()).join(), /^line 8 has no hash/);
  });

  it("covers the histories that the journal names", async () => {
    appendFileSync(join(folder, "history.ndjson"), "more");
    assert.deepEqual(await changes(), ["history.ndjson was changed"]);
    rmSync(join(folder, "history.ndjson"));
    assert.deepEqual(await changes(), ["history.ndjson is gone"]);
  });

  it("passes a run that was killed mid-line, also after its recovery", async () => {
    writeFileSync(path, readFileSync(path).subarray(0, -30));
    const killed = await verifyRun(folder).then(verifiedInWords);
    assert.deepEqual([killed.changes, killed.lines], [[], 6]);
    assert.match(killed.notes.join(), /half-written/);
    await goOn();
    assert.deepEqual([await changes(), lines().length], [[], 8]);
  });

  it("passes a run that was killed just before a newline, and recovered", async () => {
    writeFileSync(path, readFileSync(path).subarray(0, -1));
    assert.deepEqual(await changes(), []);
    await goOn();
    assert.deepEqual([await changes(), lines().length], [[], 9]);
  });

  it("passes a copy of the undo records that a watchdog appended to", async () => {
    const entries = parseJournal(readFileSync(path, "utf8"), path).map(({ hash: _hash, ...entry }) => entry);
    writeFileSync(path, journalText([entries[0]!, entries[2]!] as Parameters<typeof journalText>[0]));
    await goOn();
    const verified = await verifyRun(folder).then(verifiedInWords);
    assert.deepEqual([verified.changes, verified.proof], [[], "hashes"]);
    assert.match(verified.notes.join(), /its first 2 lines have no hashes of their own/);
    write(lines().with(1, lines()[1]!.replace("two", "six")));
    assert.match((await changes()).join(), /^line 3 /, "the first hash covers what is before it");
  });

  describe("with a key @linux", () => {
    let keys: string;
    before(() => {
      keys = scratchFolder();
      for (const name of ["ours", "other"])
        execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(keys, name)]);
      writeFileSync(join(keys, "signers"), `drills@example.com ${readFileSync(join(keys, "ours.pub"), "utf8")}`);
    });

    const signers = (): string => join(keys, "signers");

    it("says which key signed it, and that its owner wasn't checked", async () => {
      await signJournal(folder, join(keys, "ours"));
      const { changes: none, proof, signature, notes } = await verifyRun(folder, signers()).then(verifiedInWords);
      assert.deepEqual(
        [none, proof, signature?.signer, signature?.lines, notes],
        [[], "signature", "drills@example.com", 7, []],
      );
      assert.match((await verifyRun(folder).then(verifiedInWords)).notes.join(), /the key's owner was not checked/);
    });

    it("says when only the run's own timestamps place it within the key's validity", async () => {
      rmSync(path);
      const backdated = await openJournal({
        folder,
        clock: { ...realClock, wall: () => Date.parse("2019-06-01T00:00:00Z") },
        mask: createMask(),
      });
      backdated.append("run.started", { run: "old", version: 1 } as never);
      await backdated.close();
      await signJournal(folder, join(keys, "ours"));
      writeFileSync(
        join(keys, "retired"),
        `drills@example.com valid-before="20200101" ${readFileSync(join(keys, "ours.pub"), "utf8")}`,
      );
      const { signature, notes } = await verifyRun(folder, join(keys, "retired")).then(verifiedInWords);
      assert.deepEqual([signature?.signer, signature?.expired], ["drills@example.com", true]);
      assert.match(notes.join(), /retired no longer allows its key, and only the journal's own timestamps say/);
    });

    it("detects a truncated end, and recomputed hashes", async () => {
      await signJournal(folder, join(keys, "ours"));
      const before = readFileSync(path);
      write(lines().slice(0, -2));
      assert.match((await changes()).join(), /^journal\.7\.sig does not match the first 7 lines/);
      renameSync(path, `${path}.old`);
      const forger = await journalIn(folder);
      for (const { seq: _seq, at: _at, t: _t, type, hash: _hash, ...body } of parseJournal(
        before.toString("utf8").replace("three", "seven"),
        path,
      ))
        forger.append(type, body);
      await forger.close();
      assert.match((await changes()).join(), /^journal\.7\.sig does not match the first 7 lines/);
    });

    it("keeps the signed part valid after an append, which must be signed too if signers are named", async () => {
      await signJournal(folder, join(keys, "ours"));
      await goOn();
      const unnamed = await verifyRun(folder).then(verifiedInWords);
      assert.deepEqual([unnamed.changes, unnamed.signature?.lines], [[], 7]);
      assert.match(unnamed.notes.join(), /lines 8 to 9 were added after it was signed/);
      assert.match(
        (await verifyRun(folder, signers()).then(verifiedInWords)).changes.join(),
        /^lines 8 to 9 were added after it was signed: nobody has signed that$/,
      );
      await signJournal(folder, join(keys, "ours"));
      assert.deepEqual((await verifyRun(folder, signers()).then(verifiedInWords)).changes, []);
    });

    it("counts it as changed if none of the named signers signed it", async () => {
      assert.match((await verifyRun(folder, signers()).then(verifiedInWords)).changes.join(), /^nobody has signed it/);
      await signJournal(folder, join(keys, "other"));
      assert.match(
        (await verifyRun(folder, signers()).then(verifiedInWords)).changes.join(),
        /^it is signed by the key SHA256:\S+, which is not in /,
      );
    });

    it("doesn't sign without a key, and reports a missing key without failing", async () => {
      const said: string[] = [];
      await signEnd(folder, {}, (line) => said.push(line));
      assert.deepEqual([said, existsSync(join(folder, "journal.7.sig"))], [[], false]);
      await signEnd(folder, { signingKey: join(keys, "nothing") }, (line) => said.push(line));
      assert.match(said.join(), /journal\.ndjson is not signed: cannot sign with the key/);
    });
  });
});
