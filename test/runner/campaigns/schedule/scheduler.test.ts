import assert from "node:assert/strict";
import { scheduleWords } from "../../../../reports/words/status.ts";
import type { Calendar } from "../../../../runner/planning/calendar.ts";
import type { NewRecord, StateFile } from "../../../../runner/campaigns/schedule/state-file.ts";
import { recordSchema, type ScheduleRecord } from "../../../../runner/campaigns/schedule/state.ts";
import { runSchedule, type Recurring, type Slot } from "../../../../runner/campaigns/index.ts";
import { simulatedClock, type SimulatedClock } from "../../simulated-clock.ts";

const minute = 60_000;
const hour = 60 * minute;

/** The state that a process leaves on disk when it dies, kept in memory. */
class Disk {
  readonly records: ScheduleRecord[] = [];
  /** Dies before the line with this number is written. */
  diesBefore = Infinity;

  file(clock: SimulatedClock): StateFile {
    const { records } = this;
    return {
      records,
      append: async (record: NewRecord) => {
        if (records.length >= this.diesBefore) throw new Error("killed");
        const whole = recordSchema.parse({ ...record, at: new Date(clock.wall()).toISOString() });
        records.push(whole);
        return whole;
      },
      close: async () => {},
    };
  }

  of<T extends ScheduleRecord["type"]>(type: T): Extract<ScheduleRecord, { type: T }>[] {
    return this.records.filter((record) => record.type === type) as Extract<ScheduleRecord, { type: T }>[];
  }
}

interface World {
  readonly clock: SimulatedClock;
  readonly disk: Disk;
  readonly ran: string[];
  readonly said: string[];
  stop: AbortController;
  takesMs: number;
}

function world(wall: string): World {
  return {
    clock: simulatedClock(1_000, Date.parse(wall)),
    disk: new Disk(),
    ran: [],
    said: [],
    stop: new AbortController(),
    takesMs: 5 * minute,
  };
}

function every(cron: string, rest: Partial<Recurring> = {}): Recurring {
  return { name: "drill", cron, timeZone: "UTC", jitterMs: 0, lateMs: 15 * minute, ...rest };
}

/** Starts a scheduler as a new process would. */
function begin(
  one: World,
  recurring: readonly Recurring[] = [every("0 * * * *")],
  options: { once?: boolean; calendar?: Calendar; notify?(slot: unknown, text: string): Promise<void> } = {},
): Promise<number[]> {
  one.stop = new AbortController();
  return runSchedule({
    words: scheduleWords,
    recurring,
    state: one.disk.file(one.clock),
    clock: one.clock,
    stop: one.stop.signal,
    async run(slot: Slot, stop: AbortSignal) {
      one.ran.push(`${slot.key} at ${new Date(one.clock.wall()).toISOString().slice(0, 16)}`);
      try {
        await one.clock.sleep(one.takesMs, stop);
      } catch (error) {
        if (!stop.aborted) throw error;
        return { exit: 130 };
      }
      return { exit: 0 };
    },
    look: async () => ({ run: "runs/x", todo: "undo it with: firedrill recover x --out runs" }),
    note: (text) => void one.said.push(text),
    ...options,
  });
}

async function stopped(one: World, scheduler: Promise<number[]>): Promise<number[]> {
  one.stop.abort(new Error("SIGTERM"));
  return one.clock.until(scheduler);
}

/** Starts a scheduler, and stops it after a while. */
async function runFor(
  one: World,
  forMs: number,
  recurring?: readonly Recurring[],
  options?: { calendar: Calendar },
): Promise<void> {
  const scheduler = begin(one, recurring, options);
  await one.clock.advance(forMs);
  await stopped(one, scheduler);
}

const ranSlots = ({ ran }: World): string[] => ran.map((text) => text.slice(6, 22));
const missed = ({ disk }: World): string[] =>
  disk.of("missed").map(({ slot, count, why }) => `${count} until ${slot.replace(/.*@|\[.*/g, "")}: ${why}`);

describe("a schedule", () => {
  it("runs each slot once, at its time", async () => {
    const one = world("2026-07-01T08:00:00Z");
    await runFor(one, 3 * hour + minute);
    assert.deepEqual(one.ran, [
      "drill@2026-07-01T09:00[UTC] at 2026-07-01T09:00",
      "drill@2026-07-01T10:00[UTC] at 2026-07-01T10:00",
      "drill@2026-07-01T11:00[UTC] at 2026-07-01T11:00",
    ]);
    assert.deepEqual(missed(one), []);
  });

  it("stops the running slot on request, and says so", async () => {
    const one = world("2026-07-01T08:59:00Z");
    const scheduler = begin(one);
    await one.clock.advance(2 * minute);
    assert.deepEqual(await stopped(one, scheduler), [130]);
    assert.deepEqual(
      one.disk.records.map(({ type }) => type),
      ["started", "claimed", "ended", "stopped"],
    );
  });

  it("starts within the jitter, at the same moment even after a restart", async () => {
    const jittered = every("0 10 * * *", { jitterMs: 30 * minute });
    const one = world("2026-07-01T09:00:00Z");
    await runFor(one, 2 * hour, [jittered]);
    const two = world("2026-07-01T09:00:00Z");
    await runFor(two, hour + minute / 2, [jittered]);

    await runFor(two, 2 * hour, [jittered]);
    assert.equal(two.ran.length, 1);
    assert.deepEqual(two.ran, one.ran);
    assert.doesNotMatch(one.ran[0]!, /at 2026-07-01T10:00$/);
  });

  it("runs slots one at a time, and misses those that can't start in time", async () => {
    const one = world("2026-07-01T08:59:00Z");
    one.takesMs = 40 * minute;
    await runFor(one, 100 * minute, [
      every("0 * * * *", { name: "long" }),
      every("10 * * * *", { name: "near", lateMs: 5 * minute }),
      every("30 * * * *", { name: "soon" }),
    ]);
    assert.deepEqual(one.ran.slice(0, 2), [
      "long@2026-07-01T09:00[UTC] at 2026-07-01T09:00",
      "soon@2026-07-01T09:30[UTC] at 2026-07-01T09:40",
    ]);
    assert.equal(missed(one)[0], "1 until 2026-07-01T09:10: slot long@2026-07-01T09:00[UTC] was under way");
  });

  it("reports slots missed while it was down, and runs only those still in time", async () => {
    const one = world("2026-07-01T08:30:00Z");
    await stopped(one, begin(one));
    await one.clock.advance(5 * hour + 35 * minute);

    await runFor(one, 20 * minute);
    assert.deepEqual(missed(one), ["5 until 2026-07-01T13:00: no scheduler was running"]);
    assert.deepEqual(one.ran, ["drill@2026-07-01T14:00[UTC] at 2026-07-01T14:05"]);
  });

  it("never runs a slot due before its first start, or before its expression changed", async () => {
    const one = world("2026-07-01T09:05:00Z");
    await stopped(one, begin(one));

    await one.clock.advance(hour);
    await runFor(one, minute, [every("5 * * * *")]);
    assert.deepEqual([one.ran, missed(one)], [[], []]);
  });

  it("runs nothing on a blackout date, and says why", async () => {
    const one = world("2026-12-24T08:00:00Z");
    const calendar = {
      timeZone: "Europe/London",
      blackouts: [{ from: "2026-12-24", to: "2026-12-26", why: "Christmas" }],
    };
    await runFor(one, 76 * hour, [every("0 10 * * *", { timeZone: "Europe/London" })], { calendar });
    assert.deepEqual(one.ran, ["drill@2026-12-27T10:00[Europe/London] at 2026-12-27T10:00"]);
    assert.deepEqual(
      one.disk.of("skipped").map(({ slot }) => slot.slice(6, 22)),
      ["2026-12-24T10:00", "2026-12-25T10:00", "2026-12-26T10:00"],
    );
    assert.match(one.disk.of("skipped")[0]!.why, /Christmas/);
  });

  describe("whose process is killed", () => {
    // It dies before each line that a slot writes (started, claimed, ended, …), and is restarted.
    for (const diesBefore of [1, 2, 3]) {
      it(`before line ${diesBefore + 1} of its state, runs no slot twice, and reports an interrupted one`, async () => {
        const one = world("2026-07-01T08:59:00Z");
        one.disk.diesBefore = diesBefore;
        const dead = begin(one);
        dead.catch(() => {});
        await one.clock.advance(10 * minute);
        if (diesBefore < 3) await assert.rejects(dead, /killed/);
        else one.stop.abort();
        const ranBefore = one.ran.length;
        one.disk.diesBefore = Infinity;

        await runFor(one, minute);
        assert.equal(one.ran.length, 1, "the slot was run once, before or after");
        const interrupted = one.disk.of("interrupted");
        assert.equal(interrupted.length, diesBefore === 2 ? 1 : 0);
        if (diesBefore === 2) {
          assert.equal(ranBefore, 1);
          assert.match(interrupted[0]!.todo, /firedrill recover/);
          assert.match(
            one.said.join("\n"),
            /^interrupted: drill@2026-07-01T09:00\[UTC\]: .*it is not run again; undo it with: firedrill recover x/m,
          );
        }
      });
    }
  });

  it("started for one slot, as by a timer, waits for the jitter, runs what is due, and exits", async () => {
    const one = world("2026-07-01T10:00:02Z");
    const jittered = every("0 10 * * *", { jitterMs: 10 * minute });
    assert.deepEqual(await one.clock.until(begin(one, [jittered], { once: true })), [0]);
    assert.equal(one.ran.length, 1);
    const again = await one.clock.until(begin(one, [jittered], { once: true }));
    assert.deepEqual([again, one.ran.length], [[], 1]);
  });

  it("started for the first time, reports none of the earlier slots as missed", async () => {
    const one = world("2026-07-01T10:00:02Z");
    assert.deepEqual(await one.clock.until(begin(one, [every("* * * * *")], { once: true })), [0]);
    assert.deepEqual(
      missed(one).filter((line) => line.includes("T09:")),
      [],
    );
  });

  it("started for one slot, leaves slots that fall due meanwhile to the next start", async () => {
    const one = world("2026-07-01T10:00:02Z");
    const often = [every("* * * * *"), every("*/2 * * * *", { name: "other" })];
    assert.deepEqual(await one.clock.until(begin(one, often, { once: true })), [0, 0]);
    assert.deepEqual(one.ran, [
      "drill@2026-07-01T10:00[UTC] at 2026-07-01T10:00",
      "other@2026-07-01T10:04[UTC] at 2026-07-01T10:05",
    ]);
    assert.deepEqual(await one.clock.until(begin(one, often.slice(0, 1), { once: true })), [0]);
    assert.deepEqual(one.ran.slice(2), ["drill@2026-07-01T10:10[UTC] at 2026-07-01T10:10"]);
  });

  it("runs nothing if a timer starts it outside a slot of its time zone", async () => {
    const one = world("2026-07-01T10:00:02Z");
    assert.deepEqual(
      await one.clock.until(
        begin(one, [every("0 10 * * *", { timeZone: "Europe/London", lateMs: 50 * minute })], { once: true }),
      ),
      [],
    );
    assert.deepEqual(one.ran, []);
  });
});

describe("a schedule and clocks", () => {
  const changes: [zone: string, from: string, to: string, cron: string, runs: string[]][] = [
    ["Europe/London", "2026-03-28T23:30Z", "2026-03-30T01:00Z", "30 1 * * *", ["2026-03-29T01:00", "2026-03-30T00:30"]],
    ["Europe/London", "2026-10-24T23:30Z", "2026-10-26T02:00Z", "30 1 * * *", ["2026-10-25T00:30", "2026-10-26T01:30"]],
    [
      "America/New_York",
      "2026-03-08T06:00Z",
      "2026-03-09T07:00Z",
      "30 2 * * *",
      ["2026-03-08T07:00", "2026-03-09T06:30"],
    ],
    [
      "America/New_York",
      "2026-11-01T05:00Z",
      "2026-11-02T07:00Z",
      "30 1 * * *",
      ["2026-11-01T05:30", "2026-11-02T06:30"],
    ],
  ];
  for (const [zone, from, to, cron, runs] of changes) {
    it(`each day has one run while ${zone} changes its clocks in ${from.slice(0, 7)}`, async () => {
      const one = world(from);
      await runFor(one, Date.parse(to) - Date.parse(from), [every(cron, { timeZone: zone })]);
      assert.deepEqual(
        one.ran.map((text) => text.slice(-16)),
        runs,
      );
      assert.deepEqual(missed(one), []);
    });
  }

  it("says when a requested time never occurs", async () => {
    const one = world("2026-03-29T00:30:00Z");
    await runFor(one, hour, [every("30 1 * * *", { timeZone: "Europe/London" })]);
    assert.equal(one.disk.of("claimed")[0]!.asked, "2026-03-29T01:30");
    assert.match(
      one.said.join("\n"),
      /slot drill@2026-03-29T02:00\[Europe\/London\], asked for 2026-03-29T01:30, which the clocks skip on this day/,
    );
  });

  it("doesn't repeat a slot when the clock is set back", async () => {
    const one = world("2026-07-01T09:59:00Z");
    const scheduler = begin(one);
    await one.clock.advance(20 * minute);
    one.clock.setWall(-hour / 2);
    await one.clock.advance(hour + 15 * minute);
    await stopped(one, scheduler);
    assert.deepEqual(ranSlots(one), ["2026-07-01T10:00", "2026-07-01T11:00"]);
    assert.equal(one.disk.of("clock")[0]!.byMs, -hour / 2);
    assert.match(one.said.join("\n"), /the clock was set back by 30 min/);
  });

  it("misses the slots that the clock jumps over, except those still in time", async () => {
    const one = world("2026-07-01T09:30:00Z");
    const scheduler = begin(one);
    await one.clock.advance(minute);
    one.clock.setWall(3 * hour + 34 * minute);
    await one.clock.advance(10 * minute);
    await stopped(one, scheduler);
    assert.deepEqual(ranSlots(one), ["2026-07-01T13:00"]);
    assert.deepEqual(missed(one), ["3 until 2026-07-01T12:00: the clock was set forward by 3 h 34 min"]);
  });

  it("loses no future slot when a clock that was years ahead is corrected", async () => {
    const one = world("2026-07-01T09:30:00Z");
    const scheduler = begin(one);
    await one.clock.advance(minute);
    one.clock.setWall(4 * 365 * 24 * hour);
    await one.clock.advance(minute);
    one.clock.setWall(-4 * 365 * 24 * hour);
    await one.clock.advance(hour);
    await stopped(one, scheduler);
    assert.deepEqual(ranSlots(one), ["2026-07-01T10:00"]);
  });

  it("notices from its records that the clock was set back while it was down", async () => {
    const one = world("2026-07-01T09:59:00Z");
    await runFor(one, 10 * minute);
    one.clock.setWall(-hour);

    await runFor(one, 2 * hour);
    assert.deepEqual(ranSlots(one), ["2026-07-01T10:00", "2026-07-01T11:00"]);
    assert.match(one.disk.of("clock")[0]!.says, /behind the last record/);
  });

  it("runs one slot when a laptop wakes up, and reports the rest", async () => {
    const one = world("2026-07-01T09:30:00Z");
    const scheduler = begin(one, [every("*/10 * * * *")]);
    await one.clock.advance(minute);
    one.clock.suspend(8 * hour);
    await one.clock.advance(minute);
    await stopped(one, scheduler);
    assert.deepEqual(ranSlots(one), ["2026-07-01T17:30"]);
    assert.deepEqual(
      missed(one).map((text) => text.split(":").slice(0, 2).join(":")),
      ["46 until 2026-07-01T17:10", "1 until 2026-07-01T17:20"],
    );
    assert.deepEqual(
      one.disk.of("clock").map(({ says }) => says),
      ["this machine slept for 8 h"],
    );
  });

  it("resumes a drill that a laptop slept through, and runs it once", async () => {
    const one = world("2026-07-01T09:59:00Z");
    const scheduler = begin(one);
    await one.clock.advance(2 * minute);
    one.clock.suspend(30 * minute);
    await one.clock.advance(10 * minute);
    await stopped(one, scheduler);
    assert.deepEqual(ranSlots(one), ["2026-07-01T10:00"]);
    assert.equal(one.disk.of("ended").length, 1);
  });

  it("is only late after its process stalled", async () => {
    const one = world("2026-07-01T09:59:00Z");
    const scheduler = begin(one);
    await one.clock.advance(minute / 2);
    one.clock.standStill(10 * minute);
    await one.clock.advance(minute);
    await stopped(one, scheduler);
    assert.deepEqual(ranSlots(one), ["2026-07-01T10:00"]);
    assert.deepEqual(one.disk.of("clock"), []);
  });
});

describe("a scheduler that a timer starts too late", () => {
  it("says so the first time, and notifies of the slots that it misses from then on", async () => {
    const one = world("2026-03-03T10:22:00Z");
    const notified: string[] = [];
    const start = () =>
      one.clock.until(begin(one, undefined, { once: true, notify: async (_, text) => void notified.push(text) }));
    await start();
    assert.match(
      one.said.join("\n"),
      /^not run: drill@2026-03-03T10:00\S+ was due 22 min.*\n.*the next is drill@\S+T11:00/,
    );
    await one.clock.advance(hour);
    await start();
    assert.deepEqual(notified, ["missed: drill@2026-03-03T11:00[UTC]: no scheduler was running"]);
  });
});
