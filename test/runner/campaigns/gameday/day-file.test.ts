import assert from "node:assert/strict";
import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { verifiedInWords } from "../../../../reports/words/evidence.ts";
import { isAnythingLeft, openDay, pauseLeftMs, progressOf, readDay } from "../../../../runner/campaigns/index.ts";
import { createMask } from "../../../../runner/core/mask.ts";
import { verifyRun } from "../../../../runner/journal/verify-run.ts";
import { judgeDay } from "../../../judged.ts";
import { DayBuilder, sampleDay } from "../../../reports/gameday/sample-day.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { scratchFolder } from "../../scratch.ts";

describe("a game day's journal", () => {
  let folder: string;
  const path = (): string => join(folder, "day.ndjson");
  const sampleLines = sampleDay().map((entry) => `${JSON.stringify(entry)}\n`);
  const resumed = { by: "kim", command: "x", unattended: false };
  beforeEach(() => void (folder = scratchFolder()));

  const [{ type: _type, seq: _seq, at: _at, t: _t, ...started }] = DayBuilder.begun().entries as [
    ReturnType<typeof sampleDay>[0] & { type: "day.started" },
  ];

  it("has one timed, masked line per entry, in order, and only one writer", async () => {
    const mask = createMask();
    mask.add("hunter2-secret", { of: "a test" });
    const clock = simulatedClock();
    const journal = await openDay({ folder, clock, mask });
    await journal.append("day.started", started);
    await clock.advance(1_500);
    await Promise.all([
      journal.append("note", { step: null, text: "a", runMs: null }),
      journal.append("note", { step: 0, text: "my hunter2-secret", runMs: 5 }),
    ]);
    await journal.close();
    const entries = await readDay(folder);
    assert.deepEqual(
      entries.map(({ seq, t, type }) => [seq, t, type]),
      [
        [0, 0, "day.started"],
        [1, 1_500, "note"],
        [2, 1_500, "note"],
      ],
    );
    assert.doesNotMatch(readFileSync(path(), "utf8"), /hunter2/);
    await assert.rejects(openDay({ folder, clock, mask }), /day\.ndjson can't be made: EEXIST/);
  });

  it("ends the day once it has been deleted", async () => {
    const journal = await openDay({ folder, clock: simulatedClock(), mask: createMask() });
    await journal.append("day.started", started);
    rmSync(path());
    await assert.rejects(journal.append("day.resumed", resumed), { message: /goes no further/, exitCode: 4 });
    await journal.close();
  });

  it("is resumed after its last complete line", async () => {
    const lines = sampleLines.join("");
    writeFileSync(path(), lines);
    appendFileSync(path(), '{"seq":99,"at":"20');
    assert.equal((await readDay(folder)).length, sampleDay().length);
    const journal = await openDay({ folder, clock: simulatedClock(), mask: createMask(), again: true });
    await journal.append("note", { step: null, text: "ü", runMs: null });
    await journal.append("note", { step: null, text: "again", runMs: null });
    await journal.close();
    const text = readFileSync(path(), "utf8");
    assert.ok(text.startsWith(lines));
    assert.deepEqual(
      (await readDay(folder))
        .slice(sampleDay().length)
        .map((entry) => entry.type === "note" && [entry.seq, entry.text]),
      [
        [sampleDay().length, "ü"],
        [sampleDay().length + 1, "again"],
      ],
    );
  });

  it("is hashed like a run's, even if killed mid-line and resumed, so edits are detected", async () => {
    const clock = simulatedClock();
    const write = async (again: boolean): Promise<void> => {
      const journal = await openDay({ folder, clock, mask: createMask(), again });
      if (!again) await journal.append("day.started", started);
      for (const text of ["one", "two “quoted”"]) await journal.append("note", { step: null, text, runMs: null });
      await journal.close();
    };
    await write(false);
    writeFileSync(path(), readFileSync(path()).subarray(0, -20));
    await write(true);
    const { run, lines, changes, proof } = await verifyRun(path()).then(verifiedInWords);
    assert.deepEqual([run, lines, changes, proof], [started.day, 4, [], "hashes"]);
    writeFileSync(path(), readFileSync(path(), "utf8").replace('"text":"one"', '"text":"no!"'));
    assert.deepEqual((await verifyRun(path()).then(verifiedInWords)).changes, ["line 2 was changed or added"]);
  });

  it("is unsigned if it predates hashes; new lines get them", async () => {
    writeFileSync(path(), sampleLines.join(""));
    assert.deepEqual((await verifyRun(path()).then(verifiedInWords)).proof, "none");
    const journal = await openDay({ folder, clock: simulatedClock(), mask: createMask(), again: true });
    await journal.append("day.resumed", resumed);
    await journal.close();
    const { changes, proof, notes } = await verifyRun(path()).then(verifiedInWords);
    assert.deepEqual([changes, proof], [[], "hashes"]);
    assert.match(notes.join(), /it has no end: .*its first \d+ lines have no hashes of their own/);
  });

  it("keeps its start, end and notes in order when the wall clock is set back", async () => {
    const clock = simulatedClock();
    const whole = async (
      append: (journal: Awaited<ReturnType<typeof openDay>>) => Promise<void>,
      again: boolean,
    ): Promise<void> => {
      const journal = await openDay({ folder, clock, mask: createMask(), again });
      await append(journal);
      await journal.close();
    };
    const beganMs = clock.wall();
    await whole(async (journal) => {
      await journal.append("day.started", started);
      await clock.advance(60_000);
      await journal.append("drill.broke", { step: 0, faultAt: new Date(clock.wall()).toISOString(), says: "kill" });
      clock.setWall(-3_600_000);
      await clock.advance(5_000);
      await journal.append("note", { step: 0, text: "a", runMs: 5 });
    }, false);
    await clock.advance(10_000);
    await whole((journal) => journal.append("day.resumed", resumed), true);
    const { day, timeline } = judgeDay(await readDay(folder));
    assert.deepEqual(
      [day.startedAt, day.endedAt].map((at) => Date.parse(at) - beganMs),
      [0, 75_000],
    );
    assert.deepEqual(
      timeline.map(({ at }) => Date.parse(at) - beganMs),
      [0, 60_000, 65_000, 75_000],
    );
    assert.equal(timeline[2]!.text, "Note, 5 s after the first fault: a");
  });

  it("never goes back in time if it has only wall-clock times", () => {
    const entries = sampleDay().map((entry) =>
      entry.t > 92_000
        ? { ...entry, t: entry.t - 3_600_000, at: new Date(Date.parse(entry.at) - 3_600_000).toISOString() }
        : entry,
    );
    const { day, timeline } = judgeDay(entries);
    assert.ok(day.startedAt < day.endedAt);
    assert.deepEqual(
      timeline.map(({ at }) => at),
      timeline.map(({ at }) => at).sort(),
    );
  });

  it("ignores duplicate lines", async () => {
    writeFileSync(path(), [...sampleLines.slice(0, 12), ...sampleLines.slice(3), ...sampleLines.slice(5, 9)].join(""));
    assert.deepEqual(await readDay(folder), sampleDay());
  });

  it("is rejected, with a hint, if the file is something else", async () => {
    await assert.rejects(readDay(folder), /day\.ndjson can't be read: ENOENT.*; give the folder of a game day/);
    writeFileSync(path(), '{"seq":1,"t":0,"type":"note"}\n');
    await assert.rejects(readDay(folder), /does not begin with day\.started/);
  });

  it("still gives a report if truncated anywhere, but never a pass", () => {
    for (let length = 1; length <= sampleDay().length; length++) {
      const day = judgeDay(sampleDay().slice(0, length));
      assert.notEqual(day.exitCode, 0);
      assert.equal(day.drills.length, 4);
    }
  });

  it("shows where the day stopped", () => {
    const after = (count: number) => progressOf(sampleDay().slice(0, count));
    assert.deepEqual(after(1), { next: 0, cutOff: null, postponed: [] });
    assert.deepEqual(after(9), { next: 1, cutOff: { step: 0, run: "20261124T100100Z-one-0001" }, postponed: [] });
    assert.deepEqual(after(12), { next: 1, cutOff: null, postponed: [] });
    assert.deepEqual(after(sampleDay().length), {
      next: 4,
      cutOff: { step: 3, run: "20261124T100501Z-four-0004" },
      postponed: [],
    });
  });

  it("shows that a no-go drill can still be run, until it has been, even if truncated", () => {
    const day = DayBuilder.begun();
    const { steps } = day.entries[0] as ReturnType<typeof sampleDay>[0] & { type: "day.started" };
    for (const step of steps.keys())
      day.add(10 + step, "step.skipped", { step, because: step === 1 ? "no-go" : "refused", why: "no-go", code: 4 });
    assert.deepEqual(progressOf(day.entries), { next: 4, cutOff: null, postponed: [1] });
    day.add(20, "drill.begun", { step: 1, plan: "7-abc" }).add(21, "drill.running", { step: 1, run: "run-1" });
    assert.deepEqual(progressOf(day.entries), { next: 4, cutOff: { step: 1, run: "run-1" }, postponed: [] });
    assert.equal(judgeDay(day.entries).drills[1]!.state, "died");
    day.add(30, "drill.ended", { step: 1, code: 0, signal: null, run: null, said: [] });
    assert.equal(isAnythingLeft(day.entries), false);
    assert.equal(judgeDay(day.entries).drills[1]!.state, "run");
  });

  it("tracks the rest of a pause, which stops on an interruption and keeps running after a crash", () => {
    const paused = () => DayBuilder.begun().add(100, "pause", { step: 1, forMs: 600_000 });
    assert.equal(pauseLeftMs(paused().entries, 0), null);

    assert.equal(
      pauseLeftMs(
        paused().add(160, "day.ended", { outcome: "interrupted", reason: "Ctrl-C" }).add(5_000, "day.resumed", resumed)
          .entries,
        1,
      ),
      540_000,
    );
    assert.equal(pauseLeftMs(paused().add(400, "day.resumed", resumed).entries, 1), 300_000);
    assert.equal(pauseLeftMs(paused().add(5_000, "day.resumed", resumed).entries, 1), 0);
  });
});
