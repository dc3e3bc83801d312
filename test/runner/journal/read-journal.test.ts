import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reportOf } from "../../../cli/results/judged-run.ts";
import { loadFormats } from "../../../reports/format.ts";
import { journalVersion, type Entry } from "../../../runner/journal/entries.ts";
import { answers, JournalBuilder } from "../journal-builder.ts";
import { scratchFolder } from "../scratch.ts";

const formats = Object.values(await loadFormats());

describe("a damaged or unusual journal", () => {
  let folder: string;
  beforeEach(() => void (folder = scratchFolder()));

  const written = (text: string): string => {
    writeFileSync(join(folder, "journal.ndjson"), text);
    return folder;
  };
  const linesOf = (entries: readonly unknown[]): string[] => entries.map((entry) => JSON.stringify(entry));
  const textOf = (lines: readonly string[]): string => `${lines.join("\n")}\n`;
  const whole = (): Entry[] =>
    new JournalBuilder().fault(0, "zone").observe("writes", answers(-5_000, 10_000)).end(1_000, 10_000).entries;
  const renders = async (text: string): ReturnType<typeof reportOf> => {
    const found = await reportOf(written(text), { observations: true });
    for (const { render } of formats) assert.ok(render(found.run).length > 0);
    return found;
  };

  it("is judged normally when intact", async () => {
    const { run, problems } = await renders(textOf(linesOf(whole())));
    assert.equal(run.verdict.value, "held");
    assert.deepEqual(problems, []);
  });

  it("counts duplicates once, as after a retried write", async () => {
    const lines = linesOf(whole());
    const { run, problems } = await renders(textOf(lines.flatMap((line) => [line, line])));
    const once = (await renders(textOf(lines))).run;
    assert.equal(JSON.stringify({ ...run, notes: [] }), JSON.stringify({ ...once, notes: [] }));
    assert.deepEqual(
      run.notes.map(({ text }) => text),
      [`the journal has ${lines.length} entries twice: each counts once`],
    );
    assert.deepEqual(problems, []);
  });

  it("says that the run never ended if truncated, even mid-line", async () => {
    const lines = linesOf(whole());
    for (const cut of [
      lines.slice(0, 4).join("\n"),
      textOf(lines.slice(0, 5)),
      `${lines.slice(0, 5).join("\n")}\n${lines[5]!.slice(0, 30)}`,
    ]) {
      const { run, problems } = await renders(cut);
      assert.equal(run.run.outcome, null);
      assert.notEqual(run.verdict.value, "held");
      assert.deepEqual(problems, []);
    }
  });

  it("reports a gap and the rest, and is not held", async () => {
    const entries = whole();
    const { run, problems } = await renders(textOf(linesOf(entries.filter(({ seq }) => seq !== 2))));
    assert.match(problems.join("\n"), /journal\.ndjson:3 is entry 3, and the one before was 1: the journal has a gap/);
    assert.deepEqual(
      [run.verdict.value, run.verdict.headline],
      ["inconclusive", "Inconclusive: The journal has 1 gap, which may hide a failure."],
    );
    assert.ok(run.notes.some(({ text }) => /has a gap: entry 3 comes after entry 1/.test(text)));
  });

  it("skips lines that are not entries, and names them", async () => {
    const lines = linesOf(whole());
    lines.splice(3, 1, "garbage", '{"half":');
    const { run, problems } = await renders(textOf(lines));
    assert.match(problems[0]!, /journal\.ndjson:4 is not a journal entry, and was left out: garbage/);
    assert.equal(run.verdict.value, "inconclusive");
  });

  it("names the line and key of a damaged entry, and is not held", async () => {
    const entries = whole();
    const at = entries.findIndex(({ type }) => type === "observations");
    const { run, problems } = await renders(
      textOf(
        linesOf(
          entries.map((entry, index) =>
            index === at
              ? {
                  ...entry,
                  raw: [
                    [0, 1, "g"],
                    [0, "soon", "g"],
                  ],
                }
              : entry,
          ),
        ),
      ),
    );
    assert.match(
      problems[0]!,
      new RegExp(
        `journal\\.ndjson:${at + 1} is a damaged observations entry, and was left out \\(raw\\.1\\.1: .*expected number`,
      ),
    );
    assert.equal(run.verdict.value, "inconclusive");
  });

  it("is not blamed for firedrill's own errors", async () => {
    const unwritten = [{ seq: 999, at: "", t: 0, type: "observations" } as Entry];
    await assert.rejects(reportOf(written(textOf(linesOf(whole()))), { unwritten }), TypeError);
  });

  it("summarises heavy damage as a count", async () => {
    const lines = linesOf(whole());
    const { problems } = await renders(`${lines[0]!}\n${"garbage\n".repeat(50)}${lines.slice(1).join("\n")}\n`);
    assert.equal(problems.length, 6);
    assert.match(problems.at(-1)!, /has 45 more lines that are not entries/);
  });

  it("from a newer firedrill is read as far as it is understood, with a note", async () => {
    const newer = whole().map((entry) =>
      entry.type === "run.started" ? { ...entry, version: journalVersion + 1 } : entry,
    );
    const { run, problems } = await renders(
      textOf(linesOf([...newer, { seq: newer.length, at: newer.at(-1)!.at, t: newer.at(-1)!.t, type: "weather" }])),
    );
    assert.match(
      problems[0]!,
      new RegExp(`has format ${journalVersion + 1}, and this firedrill knows up to ${journalVersion}`),
    );
    assert.equal(run.run.drill, "etcd-zone-plus-one");
  });

  const refused: [what: string, text: string, says: RegExp][] = [
    ["is empty", "", /has no entry: this run never started/],
    ["stops within its first line", '{"seq":0,"at":"2026', /has no entry: this run never started/],
    [
      "is a text",
      "Dear diary,\nnothing broke today.\n",
      /is not a journal of a run: line 1 is "Dear diary,"; give the folder of a run/,
    ],
    ["is another kind of JSON", '{"name":"left-pad","version":"1.3.0"}\n', /is not a journal of a run: line 1 is/],
    [
      "is bytes",
      `${String.fromCharCode(0, 1, 2)}\n\u001b[31m\n`,
      /is not a journal of a run: line 1 is "\\u0000\\u0001\\u0002"/,
    ],
    [
      "has lost its beginning",
      '{"seq":7,"at":"2026-11-23T10:21:33.298Z","t":1,"type":"phase","phase":"inject"}\n',
      /does not begin with run\.started, but with "phase"/,
    ],
    [
      "is of another shape",
      '{"seq":0,"at":"2026-11-23T10:21:33.298Z","t":0,"type":"run.started","drill":"x"}\n',
      /journal\.ndjson:1 is damaged, or wasn't written by firedrill \(version: .*expected number.*\); give the folder of a run/,
    ],
    [
      "is of a newer version, and of another shape",
      '{"seq":0,"at":"2026-11-23T10:21:33.298Z","t":0,"type":"run.started","version":99,"drill":"x"}\n',
      /has format 99, and this firedrill only reads up to \d+ .*use the firedrill that recorded it/,
    ],
  ];
  for (const [what, text, says] of refused) {
    it(`is rejected with a message when it ${what}`, () =>
      assert.rejects(
        reportOf(written(text)),
        (error: Error) => error.name === "ExpectedError" && says.test(error.message),
      ));
  }

  it("is rejected with a message if missing, or not a file", async () => {
    await assert.rejects(reportOf(join(folder, "no")), /can't be read: ENOENT.*give the folder of a run/);
    await assert.rejects(reportOf(join(folder, "..", ".ndjson")), /can't be read/);
  });
});

describe("journals of every version so far", () => {
  const journals = new URL("../../journals/", import.meta.url);
  const files = readdirSync(journals).filter((name) => name.endsWith(".ndjson"));

  it("each have a sample", () => {
    const versions = new Set(
      files.map(
        (file) =>
          (JSON.parse(readFileSync(new URL(file, journals), "utf8").split("\n")[0]!) as { version: number }).version,
      ),
    );
    assert.deepEqual(
      [...versions].sort((a, b) => a - b),
      Array.from({ length: journalVersion }, (_, index) => index + 1),
    );
  });

  for (const file of files) {
    it(`render in every format: ${file}`, async () => {
      const { run, problems } = await reportOf(new URL(file, journals).pathname, { observations: true });
      assert.deepEqual(problems, []);
      for (const { render } of formats) assert.match(render(run), /[^\n]\n$/);
    });
  }
});
