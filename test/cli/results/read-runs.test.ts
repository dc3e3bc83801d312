import assert from "node:assert/strict";
import {
  appendFileSync,
  cpSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  unlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { reportOf } from "../../../cli/results/judged-run.ts";
import { readRuns } from "../../../cli/results/read-runs.ts";
import { backAfter } from "../../../reports/past/history-text.ts";
import { readOnce } from "../../../runner/journal/read-once.ts";
import { tempFolder, put, textAt } from "../../scratch.ts";

const stored = join(import.meta.dirname, "../..");

describe("runs that were judged before", () => {
  let folder: string;
  let out: string;
  const kept = (): string => join(out, ".firedrill-judged");
  const journalOf = (run: string): string => join(out, run, "journal.ndjson");
  /** Reads the runs without a cache. */
  const anew = async (): ReturnType<typeof readRuns> => {
    rmSync(kept(), { recursive: true, force: true });
    return readRuns(out);
  };

  beforeEach(() => {
    folder = tempFolder();
    out = join(folder, "runs");
    for (const path of globSync("journals/*.ndjson", { cwd: stored })) {
      cpSync(join(stored, path), journalOf(basename(path, ".ndjson")));
    }
    for (const path of globSync("released/stored/*/journal.ndjson", { cwd: stored }))
      cpSync(join(stored, dirname(path)), join(out, `released-${basename(dirname(path))}`), { recursive: true });
    // One killed, one damaged and one unreadable.
    const [whole] = globSync("journals/*.ndjson", { cwd: stored }).map((path) => textAt(stored, path));
    for (const [run, text] of Object.entries({
      killed: whole!.slice(0, whole!.length / 2),
      damaged: whole!.replace(/\n.{9}/, "\nxx"),
      odd: "hello\n",
    })) {
      put(out, `${run}/journal.ndjson`, text);
    }
  });

  it("read as if judged afresh, even after some changed, appeared or were deleted", async () => {
    const first = await readRuns(out);
    assert.ok(
      first.runs.length > 6 && first.odd.length === 1 && first.runs.some(({ problems }) => problems.length > 0),
    );
    const { ino } = statSync(kept());
    assert.deepEqual(await readRuns(out), first);
    assert.equal(statSync(kept()).ino, ino, "nothing was judged, so nothing new is kept");

    const text = readFileSync(journalOf("node-loss"), "utf8");
    writeFileSync(journalOf("node-loss"), text.slice(0, text.indexOf('"type":"run.ended"')));
    unlinkSync(join(out, "released-etcd-zone-plus-one/etcd-history.ndjson"));
    cpSync(join(out, "killed"), join(out, "copied"), { recursive: true });
    rmSync(join(out, "damaged"), { recursive: true });
    const changed = await readRuns(out);
    assert.notDeepEqual(changed, first);
    assert.deepEqual(changed, await anew());
    assert.doesNotMatch(readFileSync(kept(), "utf8"), /"damaged"/);
  });

  it("are judged each time if the cache can't be written, and no link is followed", async () => {
    const first = await readRuns(out);
    rmSync(kept());
    mkdirSync(kept());
    assert.deepEqual((await readRuns(out)).runs, first.runs);
    assert.deepEqual(
      readdirSync(out).filter((name) => name.startsWith(".")),
      [basename(kept())],
    );

    rmSync(kept(), { recursive: true });
    const elsewhere = put(folder, "elsewhere", "of others");
    symlinkSync(elsewhere, kept());
    assert.deepEqual(await readRuns(out), first);
    assert.equal(readFileSync(elsewhere, "utf8"), "of others");
  });

  it("survive two readers at once, and a truncated cache", async () => {
    const both = await Promise.all([readRuns(out), readRuns(out)]);
    assert.deepEqual(both[0], both[1]);
    const whole = readFileSync(kept(), "utf8");
    for (const text of [whole.slice(0, whole.length / 2), whole.replace('"held"', '"HELD"'), ""]) {
      writeFileSync(kept(), text);
      assert.deepEqual(await readRuns(out), both[0]);
      assert.equal(readFileSync(kept(), "utf8").length, whole.length);
    }
  });

  it("are read again only when their journal or history has changed", async () => {
    const run = "released-etcd-zone-plus-one";
    const journal = journalOf(run);
    const readAgain = async (): Promise<boolean> => {
      let isRead = false;
      const once = await readOnce<{ longest: number }>(out, "lengths");
      assert.deepEqual(
        await once.of(run, async () => {
          isRead = true;
          return { longest: Infinity };
        }),
        { longest: Infinity },
      );
      await once.keep();
      return isRead;
    };
    assert.equal(await readAgain(), true);
    const { atime, mtime } = statSync(journal);
    const changes: Record<string, [change: () => void, isAnother: boolean]> = {
      nothing: [() => {}, false],
      "its report": [() => appendFileSync(join(out, run, "report.json"), " "), false],
      "an entry more": [() => appendFileSync(journal, '{"type":"phase"}\n'), true],
      "as long, and as old by its date": [
        () => {
          writeFileSync(journal, readFileSync(journal, "utf8").replace("held", "HELD"));
          utimesSync(journal, atime, mtime);
        },
        true,
      ],
      "its history": [() => appendFileSync(join(out, run, "etcd-history.ndjson"), "\n"), true],
    };
    for (const [what, [change, isAnother]] of Object.entries(changes)) {
      change();
      assert.equal(await readAgain(), isAnother, what);
      assert.equal(await readAgain(), false, `${what}, the second time`);
    }
  });

  it("show the same recovery time as their reports", async () => {
    const { runs } = await readRuns(out);
    const held = runs.find(({ summary }) => summary.drill === "node-loss")!;
    const { slos } = (await reportOf(join(out, basename(held.folder)))).run;
    const [slowest] = slos.filter(({ form }) => form === "recoversWithin").toSorted((a, b) => b.used! - a.used!);
    assert.equal(backAfter(held.summary), slowest!.measured);
  });
});
