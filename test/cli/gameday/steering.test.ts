import assert from "node:assert/strict";
import { dayHeadline } from "../../../reports/words/day.ts";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readDay, type JudgedDay } from "../../../runner/campaigns/index.ts";
import { ranAs, ScriptedDay } from "./scripted-day.ts";

const two = "drills: [{ drill: one }, { drill: two }]\n";
const go = ["kim: go", ""];

describe("a game day", () => {
  let day: ScriptedDay;
  beforeEach(() => {
    day = new ScriptedDay();
  });

  describe("with single keys", () => {
    const states = ({ drills }: JudgedDay): string[] => drills.map(({ state, skippedFor }) => skippedFor ?? state);

    it("takes go and no-go from the lead, with a reason, and asks nobody else", async () => {
      day.leader = "Ann";
      const judged = await day.run(two, "n: the dashboards are red", "g", "");
      assert.deepEqual(
        judged.drills.map(({ answers }) => answers),
        [[{ who: "Ann", go: false, why: "the dashboards are red" }], [{ who: "Ann", go: true, why: "" }]],
      );
      assert.deepEqual([judged.day.ledBy, judged.drills[0]!.why], [["Ann"], "no-go by Ann: the dashboards are red"]);
    });

    it("lists the keys that work at each point", async () => {
      await day.run("drills: [{ drill: one }, { pause: 5m }]\n", "g");
      assert.match(
        day.text(),
        /^Go or no-go for “Lose one”\?\nKeys, then Enter: g go · n no-go · s skip it · p pause · note: … · x stop$/m,
      );
      const [countdown, drill, pause] = day.prompts;
      assert.deepEqual(
        [countdown, drill, pause],
        ["s skip it · p pause · x stop · or a note> ", "x stop · or a note> ", "c continue · x stop · or a note> "],
      );
    });

    it("skips a drill at its question or countdown, and records who and why", async () => {
      day.when(/^“Lose two” begins in 5 s/, () => day.note("s: lunch"));
      const judged = await day.run(two, "s: did it last week", "g");
      assert.deepEqual(states(judged), ["left out", "left out"]);
      assert.deepEqual(
        judged.drills.map(({ why }) => why),
        ["left out by Kim: did it last week", "left out by Kim: lunch"],
      );
      assert.deepEqual([judged.exitCode, judged.day.isAnythingLeft], [4, false]);
    });

    it("pauses at a question for the given time, then asks again, and keeps a note", async () => {
      const began = day.clock.now();
      const judged = await day.run(
        "countdown: 0s\ndrills: [{ drill: one }]\n",
        "note: on-call is late",
        "p 2 min 60 s",
        "g",
      );
      assert.equal(day.clock.now() - began, 180_000);
      assert.deepEqual(states(judged), ["run"]);
      assert.deepEqual(
        judged.timeline.filter(({ kind }) => kind === "note" || kind.startsWith("pause")).map(({ text }) => text),
        ["Note: on-call is late", "Kim began a pause of 3 min", "The pause ended"],
      );
      assert.equal(day.text().match(/^Go or no-go for “Lose one”\?/gm)?.length, 2);
    });

    it("restarts a countdown after a pause", async () => {
      let pauses = 0;
      day.when(/^“Lose one” begins in 5 s/, () => {
        if (pauses++ === 0) day.note("pause 1m");
      });
      const began = day.clock.now();
      assert.deepEqual(states(await day.run("drills: [{ drill: one }]\n", "g")), ["run"]);
      assert.equal(day.clock.now() - began, 5_000 + 60_000 + 10_000);
    });

    it("shows the time left and the next step in a planned pause, which a key ends", async () => {
      const began = day.clock.now();
      let status = "";
      day.when(/^\nA pause of 15 min/, () =>
        day.clock.schedule(day.clock.now() + 61_000, () => {
          status = day.status();
          day.note("c: all are back");
        }),
      );
      const { timeline } = await day.run("drills: [{ pause: 15m }, { drill: one, countdown: 0s }]\n", "g");
      assert.equal(status, "pause: 13:59 left · next, at 03:19 UTC: drill 1 of 1, Lose one");
      assert.equal(day.clock.now() - began, 61_000);
      assert.equal(
        timeline.findLast(({ kind }) => kind === "pause.ended")?.text,
        "Kim ended the pause early: all are back",
      );
    });

    it("stops at a question, in a pause or during a drill, undoes first, and records who asked", async () => {
      const atQuestion = await day.run(two, "x: an incident");
      assert.deepEqual(
        [atQuestion.day.outcome, atQuestion.day.outcomeReason, atQuestion.exitCode],
        ["stopped", "stopped by Kim: an incident", 4],
      );
      day = new ScriptedDay();
      day.drills.set("one", {
        async during() {
          day.note("stop");
          await day.clock.advance(3_000);
        },
        end: { code: 130 },
      });
      const inDrill = await day.run(two, "g");
      assert.deepEqual(
        [inDrill.day.outcomeReason, inDrill.exitCode, states(inDrill)],
        ["stopped by Kim", 130, ["run", "not run"]],
      );
    });

    it("doesn't take the first letter of a note for a key", async () => {
      day.drills.set("one", {
        async during({ note }) {
          for (const text of ["x-ray of the graphs", "stop sending traffic is what they said", "c", "p 5m"]) note(text);
        },
      });
      const {
        timeline,
        day: { outcome },
      } = await day.run("drills: [{ drill: one }]\n", "g");
      assert.equal(outcome, "finished");
      assert.equal(timeline.filter(({ kind }) => kind === "note").length, 4);
    });
  });

  describe("returns to a no-go", () => {
    it("by its number, when all else is done", async () => {
      const judged = await day.run(two, "n: the dashboards are red", "g", "2", "1", "g: green again");
      assert.match(
        day.text(),
        /Not run so far:\n {2}1\. Lose one: no-go by Kim: the dashboards are red\nType 1, or just press Enter/,
      );
      assert.deepEqual(
        day.done.filter((one) => one.startsWith("run")),
        ["run two as hash-of-two", "run one as hash-of-one"],
      );
      assert.deepEqual(
        [judged.exitCode, judged.day.isAnythingLeft, judged.drills[0]!.answers],
        [0, false, [{ who: "Kim", go: true, why: "green again" }]],
      );
    });

    it("first, when the day is resumed", async () => {
      assert.equal((await day.run(`onNoGo: end\n${two}`, "n")).day.isAnythingLeft, true);
      const judged = await day.resume("g", "g");
      assert.deepEqual(
        judged.drills.map(({ run }) => run?.id),
        ["run-1", "run-2"],
      );
      assert.deepEqual([judged.exitCode, judged.day.isAnythingLeft], [0, false]);
    });
  });

  it("resumes an interrupted pause with the time that was left", async () => {
    day.when(/^\nA pause of 10 min/, () => day.clock.schedule(day.clock.now() + 240_000, () => day.note("x")));
    await day.run("drills: [{ pause: 10m }]\n");
    await day.clock.advance(3_600_000);
    const began = day.clock.now();
    const judged = await day.resume();
    assert.equal(day.clock.now() - began, 360_000);
    assert.match(day.text(), /The pause resumed, with 6:00 of 10 min left; next, at \d\d:\d\d UTC: the end of the day/);
    assert.ok(judged.timeline.some(({ text }) => text === "The pause resumed, with 6:00 of 10 min left"));
  });

  describe("that is interrupted by Ctrl-C", () => {
    const press = (): null => {
      day.interrupt.abort(new Error("interrupted by Ctrl-C"));
      return null;
    };
    const isOver = (judged: JudgedDay, states: string[]): void => {
      assert.deepEqual(
        [judged.day.outcome, judged.day.outcomeReason, judged.exitCode],
        ["interrupted", "interrupted by Ctrl-C", 130],
      );
      assert.deepEqual(
        judged.drills.map(({ state }) => state),
        states,
      );
    };

    it("at a question: nothing more is run", async () => {
      isOver(await day.run(two, press), ["not run", "not run"]);
      assert.deepEqual(day.done, ["look one"]);
    });

    it("at a countdown: the drill doesn't start", async () => {
      day.when(/begins in 30 s/, press);
      isOver(await day.run(`countdown: 60s\n${two}`, ...go), ["not run", "not run"]);
      assert.deepEqual(day.done, ["look one"]);
    });

    it("in a pause", async () => {
      day.when(/A pause of/, () => day.clock.schedule(day.clock.now() + 20_000, press));
      isOver(await day.run("drills: [{ pause: 1h }, { drill: one }]\n"), ["not run"]);
    });

    it("during a drill: waits for its undo, and runs nothing more", async () => {
      day.drills.set("one", {
        async during() {
          press();
          await day.clock.advance(3_000);
        },
        end: { code: 130 },
      });
      isOver(await day.run(two, ...go), ["run", "not run"]);
    });
  });

  describe("that was killed", () => {
    it("resumes where it stopped, and repeats nothing", async () => {
      await assert.rejects(
        day.run("drills: [{ drill: one }, { ask: Back? }, { drill: two }]\n", ...go, ...go, () => {
          throw new Error("killed");
        }),
        /killed/,
      );
      const path = join(day.folder, "day.ndjson");
      writeFileSync(
        path,
        readFileSync(path, "utf8")
          .split("\n")
          .filter((line) => !line.includes('"day.ended"'))
          .join("\n"),
      );
      appendFileSync(path, '{"seq":99,"at":"2026');
      assert.equal((await readDay(day.folder)).at(-1)?.type, "question");
      const judged = await day.resume(...go);
      assert.deepEqual(day.done, [
        "look one",
        "run one as hash-of-one",
        "look two",
        "look two",
        "run two as hash-of-two",
      ]);
      assert.deepEqual([judged.day.outcome, judged.exitCode], ["finished", 0]);
      assert.equal(day.text().match(/Copy this for those who need to know/g)?.length, 1);
    });

    it("during a drill doesn't rerun it, shows what its journal says, and asks", async () => {
      day.drills.set("one", { during: async () => Promise.reject(new Error("killed")) });
      await assert.rejects(day.run(two, ...go), /killed/);
      day.since.set("run-1", ranAs("run-1", { ended: false }));
      const judged = await day.resume(...go, ...go);
      assert.deepEqual(day.done.slice(-2), ["look two", "run two as hash-of-two"]);
      assert.deepEqual(
        judged.drills.map(({ state, runId }) => [state, runId]),
        [
          ["died", "run-1"],
          ["run", "run-2"],
        ],
      );
      assert.match(day.text(), /All faults that run run-1 had left are undone/);
      assert.doesNotMatch(day.text(), /may still be in force/);
      assert.equal(judged.exitCode, 4);
      assert.equal(dayHeadline(judged), "1 of 2 drills run: 1 killed, 1 held.");
    });
  });
});
