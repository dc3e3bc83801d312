import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readDay } from "../../../runner/campaigns/gameday/day.ts";
import { brokenAs, ranAs, ScriptedDay } from "./scripted-day.ts";

const two = "drills: [{ drill: one }, { drill: two }]\n";
const go = ["kim: go", ""];

describe("a game day", () => {
  let day: ScriptedDay;
  beforeEach(() => {
    day = new ScriptedDay();
  });
  afterEach(() => day.remove());

  it("follows its plan, and runs the drills that got a go", async () => {
    await day.begin(
      `${two}tell: [{ who: Payments on-call, where: '#payments' }]\nannouncement: Expect pages.\ntimeZone: Europe/London\n`,
    );
    day.replies = [...go, ...go, ...go];
    const judged = await day.lead();
    assert.deepEqual(day.done, ["look one", "run one as hash-of-one", "look two", "run two as hash-of-two"]);
    assert.equal(judged.exitCode, 0);
    assert.deepEqual(
      judged.drills.map(({ state, run }) => [state, run?.id]),
      [
        ["run", "run-1"],
        ["run", "run-2"],
      ],
    );
    assert.match(
      judged.announcement!,
      /^Game day: A day\nWhen: from 2026-01-02 03:04 UTC \(03:04 in Europe\/London\)\nWhere: environment staging\n\nExpect pages\.\n\nWhat will be done, in this order \(seed 7\):\n {2}1\. Lose one \(one\)\n[\s\S]*any terminal: firedrill stop\n\nTo: Payments on-call \(#payments\)$/,
    );
    assert.ok(day.text().includes(judged.announcement!));
    assert.ok(day.text().indexOf("it would hit one") < day.text().indexOf("Go or no-go for “Lose one”?"));
  });

  it("records who answered what, and when", async () => {
    await day.begin(two);
    day.replies = [
      "",
      "kim",
      "well",
      "go, all green",
      async ({ clock }) => {
        await clock.advance(60_000);
        return "Sam: no-go: the dashboards are red";
      },
      "",
      ...go,
      "",
    ];
    const { timeline, drills, exitCode } = await day.lead();
    const said = timeline
      .filter(({ kind }) => kind === "answer" || kind === "decision")
      .map(({ at, who, text }) => [at.slice(11, 19), who, text]);
    assert.deepEqual(said.slice(0, 3), [
      ["03:04:05", "kim", "go: all green"],
      ["03:05:05", "Sam", "no-go: the dashboards are red"],
      ["03:05:05", null, "no-go for “Lose one”"],
    ]);
    assert.deepEqual(
      drills.map(({ state, skippedFor }) => [state, skippedFor]),
      [
        ["skipped", "no-go"],
        ["run", null],
      ],
    );
    assert.equal(exitCode, 4, "what was not run is not a pass");
    assert.equal(drills[0]!.why, "no-go by Sam: the dashboards are red");
    assert.match(day.text(), /Somebody has to answer: type a key or a name[\s\S]*Type go or no-go/);
  });

  it("doesn't take a typo for a person's name", async () => {
    await day.begin(two);
    // Only a name that comes with an answer is certainly a person.
    day.replies = ["goo", "sotp", "a", "dashbord", "", "Jo: go", "", ...go, ""];
    const { drills } = await day.lead();
    assert.deepEqual(drills[0]!.answers, [{ who: "Jo", go: true, why: "" }]);
    assert.match(day.text(), /“goo” is not a key here, but looks like “go”\. For a person of that name: goo: go/);
  });

  it("ends on a no-go if the file says so, and lists what was not run", async () => {
    await day.begin(`onNoGo: end\n${two}`);
    day.replies = ["kim: no", ""];
    const judged = await day.lead();
    assert.deepEqual(day.done, ["look one"]);
    assert.deepEqual(
      [judged.day.outcome, judged.day.outcomeReason],
      ["stopped", "no-go for “Lose one”, which ends the day (kim)"],
    );
    assert.deepEqual(
      judged.drills.map(({ state }) => state),
      ["skipped", "not run"],
    );
  });

  it("ends on a no-go to a standalone question", async () => {
    await day.begin("drills: [{ ask: Is everybody back? }, { drill: one }]\n");
    day.replies = ["kim: no", ""];
    const judged = await day.lead();
    assert.equal(judged.day.outcomeReason, "no-go: Is everybody back? (kim)");
    assert.deepEqual(day.done, []);
  });

  it("counts down before each drill", async () => {
    await day.begin("drills: [{ drill: one, countdown: 90s }]\n");
    day.replies = [...go];
    const began = day.clock.now();
    await day.lead();
    assert.equal(day.clock.now() - began, 90_000);
    const counted = day.said.filter((text) => text.startsWith("“Lose one” begins in "));
    assert.deepEqual(
      counted.map((text) => text.replace("“Lose one” begins in ", "")),
      ["90 s", "60 s", "30 s", "10 s", "5 s", "4 s", "3 s", "2 s", "1 s"],
    );
  });

  it("keeps notes with their time, and during a drill also with its t", async () => {
    await day.begin("countdown: 0s\ndrills: [{ drill: one }, { pause: 10m }]\n");
    day.replies = [...go];
    day.drills.set("one", {
      async during({ clock, note }, events) {
        await clock.advance(5_000);
        note("nothing broken yet");
        await clock.advance(5_000);
        events.onEntry(day.entry("fault.intent", { fault: "f", says: "kill peer-1", sum: "", targets: [] }));
        await clock.advance(2_500);
        note("  the graphs dip  ");
        note("");
      },
    });
    day.when(/^\nPause of 10 min/, () => day.clock.schedule(day.clock.now() + 60_000, () => day.note("coffee")));
    const { timeline } = await day.lead();
    assert.deepEqual(
      timeline
        .filter(({ kind }) => kind === "note" || kind === "fault")
        .map(({ at, text, tMs }) => [at.slice(11, 23), text, tMs]),
      [
        ["03:04:10.000", "nothing broken yet", -5_000],
        ["03:04:15.000", "the first fault of “Lose one”: kill peer-1", 0],
        ["03:04:17.500", "the graphs dip", 2_500],
        ["03:05:17.500", "coffee", null],
      ],
    );
    const note = (await readDay(day.folder)).find((entry) => entry.type === "note");
    assert.equal(note?.type === "note" && note.runMs, 5_000);
  });

  for (const [word, replies, runs, outcome] of [
    ["stop", [...go], 1, "stopped"],
    ["go-on", [...go, ...go], 2, "finished"],
    ["ask", [...go, ...go, ...go], 2, "finished"],
    ["ask", [...go, "kim: no", ""], 1, "stopped"],
  ] as const) {
    it(`with onBroken: ${word} ${outcome === "stopped" ? "ends" : "goes on"} after a broken SLO${word === "ask" ? ", as people say" : ""}`, async () => {
      await day.begin(`onBroken: ${word}\n${two}`);
      day.replies = [...replies];
      day.drills.set("one", { end: { code: 1, run: brokenAs("run-1") } });
      const judged = await day.lead();
      assert.equal(day.done.filter((one) => one.startsWith("run")).length, runs);
      assert.deepEqual([judged.day.outcome, judged.exitCode], [outcome, 1]);
    });
  }

  it("asks whether to continue after an inconclusive drill, whatever the file says", async () => {
    await day.begin(`onBroken: go-on\n${two}`);
    day.replies = [...go, "sam: no", ""];
    day.drills.set("one", { end: { code: 4 } });
    assert.equal((await day.lead()).day.outcomeReason, "no-go after “Lose one” (sam)");
    assert.match(day.text(), /“Lose one” ended with exit code 4\. .* Go on with the day\?/);
  });

  it("stops when something could not be undone, whatever the file says, and names recover", async () => {
    await day.begin(`onBroken: go-on\n${two}`);
    day.replies = [...go];
    day.drills.set("one", {
      end: {
        code: 6,
        run: ranAs("run-1", {
          open: ["cut"],
          verdict: { value: "inconclusive", exitCode: 6, headline: "Not undone, a human is needed." },
        }),
      },
    });
    const judged = await day.lead();
    assert.deepEqual([judged.day.outcome, judged.exitCode], ["stopped", 6]);
    assert.match(day.text(), /Something may still be broken\. Undo it, and check by hand: firedrill recover run-1/);
  });

  it("stops warning that something may be broken once the run’s journal shows it restored", async () => {
    await day.begin(two);
    day.replies = [...go];
    const verdict = { value: "inconclusive", exitCode: 6, headline: "Not undone, a human is needed." } as const;
    day.drills.set("one", { end: { code: 6, run: ranAs("run-1", { open: ["cut"], verdict }) } });
    const left = await day.lead();
    assert.deepEqual([left.exitCode, left.drills[0]!.mayBeLeft], [6, true]);
    day.since.set("run-1", ranAs("run-1", { verdict }));
    day.replies = [...go];
    const judged = await day.lead();
    assert.deepEqual(
      [judged.exitCode, judged.drills.map(({ state, mayBeLeft }) => [state, mayBeLeft])],
      [
        4,
        [
          ["run", false],
          ["run", false],
        ],
      ],
    );
    assert.deepEqual(
      judged.timeline.filter(({ text }) => text === "everything that “Lose one” had left broken is restored").length,
      1,
    );
  });

  it("stops when a drill is killed by SIGKILL, and names recover", async () => {
    await day.begin(two);
    day.replies = [...go];
    day.drills.set("one", {
      end: {
        code: null,
        signal: "SIGKILL",
        run: ranAs("run-1", {
          ended: false,
          open: ["lose"],
          verdict: { value: "inconclusive", exitCode: 4, headline: "Inconclusive." },
        }),
      },
    });
    const judged = await day.lead();
    assert.deepEqual(
      [judged.day.outcome, judged.exitCode, judged.drills[0]!.state, judged.drills[1]!.state],
      ["stopped", 6, "died", "not run"],
    );
    assert.match(day.text(), /“Lose one” was killed[\s\S]*firedrill recover run-1/);
    assert.match(judged.drills[0]!.why, /its process was killed by SIGKILL/);
  });

  it("skips go/no-go for a drill that the guard refuses, and asks whether to continue", async () => {
    await day.begin(two);
    day.replies = [...go, ...go];
    day.drills.set("one", { look: { code: 3, said: ["etcd would lose its quorum: 9 - 2 - 3 < 5"] } });
    const judged = await day.lead();
    assert.deepEqual(day.done, ["look one", "look two", "run two as hash-of-two"]);
    assert.deepEqual(
      [judged.drills[0]!.state, judged.drills[0]!.why, judged.exitCode],
      ["skipped", "etcd would lose its quorum: 9 - 2 - 3 < 5", 3],
    );
  });

  describe("in an environment that requires approval", () => {
    const lacks = ["nobody has approved plan hash-of-one"];

    it("shows what the second person must type, and asks for a go once they have approved", async () => {
      await day.begin("countdown: 0s\ndrills: [{ drill: one }]\n");
      const beganMs = day.clock.now();
      day.drills.set("one", {
        approval: () => (day.clock.now() - beganMs < 300_000 ? { lacks } : { by: "sam@ops-2", lacks: [] }),
      });
      day.replies = ["g"];
      const { drills, timeline } = await day.lead();
      assert.deepEqual([drills[0]!.state, day.clock.now() - beganMs], ["run", 300_000]);
      assert.match(
        day.text(),
        /Not approved yet: nobody has approved plan hash-of-one\nA second person types:\n\n {2}firedrill approve hash-of-one one\n\n.*: runs\/hash-of-one\.approval\nApproved by sam@ops-2\n\nGo or no-go/,
      );
      assert.ok(timeline.some(({ who, text }) => who === "sam@ops-2" && text === "approved the plan of “Lose one”"));
    });

    it("plans again if the platform has changed, and skips the drill if the lead says so", async () => {
      await day.begin(two);
      day.drills.set("one", { approval: () => ({ lacks }) });
      let told = 0;
      day.when(/^\nNot approved yet/, () =>
        day.clock.schedule(day.clock.now() + 20_000, () => day.note(told++ === 0 ? "a" : "s: Sam is ill")),
      );
      day.replies = ["g"];
      const { drills } = await day.lead();
      assert.deepEqual(day.done, ["look one", "look one", "look two", "run two as hash-of-two"]);
      assert.equal(drills[0]!.why, "left out by Kim: Sam is ill");
    });

    it("doesn't wait when it runs unattended", async () => {
      day.unattended = true;
      await day.begin("drills: [{ drill: one }]\n");
      day.drills.set("one", { approval: () => ({ lacks }) });
      const { drills, exitCode } = await day.lead();
      assert.deepEqual([drills[0]!.skippedFor, drills[0]!.why, exitCode], ["refused", lacks[0], 3]);
    });
  });

  it("asks whether to continue when the agreed plan is refused because the platform changed", async () => {
    await day.begin(two);
    day.replies = [...go, "kim: no", ""];
    day.drills.set("one", {
      end: { code: 3, run: null, said: ["refused: plan 1-abc was approved, and it is 1-def now"] },
    });
    const judged = await day.lead();
    assert.deepEqual(
      [judged.drills[0]!.state, judged.drills[0]!.skippedFor, judged.exitCode],
      ["skipped", "refused", 4],
    );
    assert.match(judged.drills[0]!.why, /it is 1-def now/);
  });

  it("ends when firedrill stop ends a drill", async () => {
    await day.begin(`onBroken: go-on\n${two}`);
    day.replies = [...go];
    day.drills.set("one", { end: { code: 130 } });
    const judged = await day.lead();
    assert.deepEqual([judged.day.outcome, judged.exitCode, judged.drills[1]!.state], ["stopped", 130, "not run"]);
  });

  describe("with windows", () => {
    const windows = `timeZone: Europe/London\nwindows: [{ from: '10:00', to: '16:00' }]\n${two}`;

    it("starts no drill that would overrun them", async () => {
      day.remove();
      day = new ScriptedDay(Date.UTC(2026, 0, 2, 15, 45));
      await day.begin(windows);
      day.drills.set("one", { look: { takesMs: 20 * 60_000 } });
      day.replies = [...go];
      const judged = await day.lead();
      assert.deepEqual(day.done, ["look one", "look two", "run two as hash-of-two"]);
      assert.equal(judged.exitCode, 3);
      assert.match(
        judged.drills[0]!.why,
        /this may take until fri 2026-01-02 16:05 in Europe\/London, but the hours in which drills may run/,
      );
    });

    it("starts no drill if the discussion took too long", async () => {
      day.remove();
      day = new ScriptedDay(Date.UTC(2026, 0, 2, 15, 45));
      await day.begin(windows.replace(", { drill: two }", ""));
      day.replies = [
        async ({ clock }) => {
          await clock.advance(10 * 60_000);
          return "kim: go";
        },
        "",
      ];
      const judged = await day.lead();
      assert.deepEqual(day.done, ["look one"]);
      assert.deepEqual([judged.drills[0]!.skippedFor, judged.exitCode], ["hours", 3]);
    });

    it("starts no drill during a blackout", async () => {
      await day.begin(`timeZone: UTC\nblackouts: [{ from: 2026-01-01, to: 2026-01-03, why: the holidays }]\n${two}`);
      const judged = await day.lead();
      assert.match(judged.drills[1]!.why, /within the blackout from 2026-01-01 to 2026-01-03 \(the holidays\)/);
    });
  });

  describe("with single keys", () => {
    const leads = async (text: string, ...replies: ScriptedDay["replies"]) => {
      await day.begin(text);
      day.replies = replies;
      return day.lead();
    };
    const states = ({ drills }: Awaited<ReturnType<ScriptedDay["lead"]>>): string[] =>
      drills.map(({ state, skippedFor }) => skippedFor ?? state);

    it("takes go and no-go from the lead, with a reason, and asks nobody else", async () => {
      day.leader = "Ann";
      const judged = await leads(two, "n: the dashboards are red", "g", "");
      assert.deepEqual(
        judged.drills.map(({ answers }) => answers),
        [[{ who: "Ann", go: false, why: "the dashboards are red" }], [{ who: "Ann", go: true, why: "" }]],
      );
      assert.deepEqual([judged.day.ledBy, judged.drills[0]!.why], [["Ann"], "no-go by Ann: the dashboards are red"]);
    });

    it("lists the keys that work at each point", async () => {
      await leads("drills: [{ drill: one }, { pause: 5m }]\n", "g");
      assert.match(
        day.text(),
        /^Go or no-go for “Lose one”\?\nKeys, then Enter: g go · n no-go · s skip it · p pause · note: … · x stop$/m,
      );
      const [countdown, , drill, , pause] = day.prompts;
      assert.deepEqual(
        [countdown, drill, pause],
        ["s skip it · p pause · x stop · or a note> ", "x stop · or a note> ", "c continue · x stop · or a note> "],
      );
    });

    it("skips a drill at its question or countdown, and records who and why", async () => {
      day.when(/^“Lose two” begins in 5 s/, () => day.note("s: lunch"));
      const judged = await leads(two, "s: did it last week", "g");
      assert.deepEqual(states(judged), ["left out", "left out"]);
      assert.deepEqual(
        judged.drills.map(({ why }) => why),
        ["left out by Kim: did it last week", "left out by Kim: lunch"],
      );
      assert.deepEqual([judged.exitCode, judged.day.isAnythingLeft], [4, false]);
    });

    it("pauses at a question for the given time, then asks again, and keeps a note", async () => {
      const began = day.clock.now();
      const judged = await leads(
        "countdown: 0s\ndrills: [{ drill: one }]\n",
        "note: on-call is late",
        "p 2 min 60 s",
        "g",
      );
      assert.equal(day.clock.now() - began, 180_000);
      assert.deepEqual(states(judged), ["run"]);
      assert.deepEqual(
        judged.timeline.filter(({ kind }) => kind === "note" || kind === "pause").map(({ text }) => text),
        ["on-call is late", "Kim began a pause of 3 min", "the pause ended"],
      );
      assert.equal(day.text().match(/^Go or no-go for “Lose one”\?/gm)?.length, 2);
    });

    it("restarts a countdown after a pause", async () => {
      let pauses = 0;
      day.when(/^“Lose one” begins in 5 s/, () => {
        if (pauses++ === 0) day.note("pause 1m");
      });
      const began = day.clock.now();
      assert.deepEqual(states(await leads("drills: [{ drill: one }]\n", "g")), ["run"]);
      assert.equal(day.clock.now() - began, 5_000 + 60_000 + 10_000);
    });

    it("shows the time left and the next step in a planned pause, which a key ends", async () => {
      const began = day.clock.now();
      let status = "";
      day.when(/^\nPause of 15 min/, () =>
        day.clock.schedule(day.clock.now() + 61_000, () => {
          status = day.status();
          day.note("c: all are back");
        }),
      );
      const { timeline } = await leads("drills: [{ pause: 15m }, { drill: one, countdown: 0s }]\n", "g");
      assert.equal(status, "pause: 13:59 left · next, at 03:19 UTC: drill 1 of 1, Lose one");
      assert.equal(day.clock.now() - began, 61_000);
      assert.equal(timeline.findLast(({ kind }) => kind === "pause")?.text, "Kim ended the pause early: all are back");
    });

    it("stops at a question, in a pause or during a drill, undoes first, and records who asked", async () => {
      const atQuestion = await leads(two, "x: an incident");
      assert.deepEqual(
        [atQuestion.day.outcome, atQuestion.day.outcomeReason, atQuestion.exitCode],
        ["stopped", "stopped by Kim: an incident", 4],
      );
      day.remove();
      day = new ScriptedDay();
      day.drills.set("one", {
        async during() {
          day.note("stop");
          await day.clock.advance(3_000);
        },
        end: { code: 130 },
      });
      const inDrill = await leads(two, "g");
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
      } = await leads("drills: [{ drill: one }]\n", "g");
      assert.equal(outcome, "finished");
      assert.equal(timeline.filter(({ kind }) => kind === "note").length, 4);
    });
  });

  describe("returns to a no-go", () => {
    it("by its number, when all else is done", async () => {
      await day.begin(two);
      day.replies = ["n: the dashboards are red", "g", "2", "1", "g: green again"];
      const judged = await day.lead();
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
      await day.begin(`onNoGo: end\n${two}`);
      day.replies = ["n"];
      assert.equal((await day.lead()).day.isAnythingLeft, true);
      day.replies = ["g", "g"];
      const judged = await day.lead();
      assert.deepEqual(
        judged.drills.map(({ run }) => run?.id),
        ["run-1", "run-2"],
      );
      assert.deepEqual([judged.exitCode, judged.day.isAnythingLeft], [0, false]);
    });
  });

  it("resumes an interrupted pause with the time that was left", async () => {
    await day.begin("drills: [{ pause: 10m }]\n");
    day.when(/^\nPause of 10 min/, () => day.clock.schedule(day.clock.now() + 240_000, () => day.note("x")));
    await day.lead();
    await day.clock.advance(3_600_000);
    const began = day.clock.now();
    const judged = await day.lead();
    assert.equal(day.clock.now() - began, 360_000);
    assert.match(day.text(), /The pause of 10 min resumes: 6:00 left; next, at \d\d:\d\d UTC: the end of the day/);
    assert.ok(judged.timeline.some(({ text }) => text === "the pause resumed, with 6:00 of 10 min left"));
  });

  describe("that is interrupted by Ctrl-C", () => {
    const press = (): null => {
      day.interrupt.abort(new Error("interrupted by Ctrl-C"));
      return null;
    };
    const isOver = (judged: Awaited<ReturnType<ScriptedDay["lead"]>>, states: string[]): void => {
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
      await day.begin(two);
      day.replies = [press];
      isOver(await day.lead(), ["not run", "not run"]);
      assert.deepEqual(day.done, ["look one"]);
    });

    it("at a countdown: the drill doesn't start", async () => {
      await day.begin(`countdown: 60s\n${two}`);
      day.replies = [...go];
      day.when(/begins in 30 s/, press);
      isOver(await day.lead(), ["not run", "not run"]);
      assert.deepEqual(day.done, ["look one"]);
    });

    it("in a pause", async () => {
      await day.begin("drills: [{ pause: 1h }, { drill: one }]\n");
      day.when(/Pause of/, () => day.clock.schedule(day.clock.now() + 20_000, press));
      isOver(await day.lead(), ["not run"]);
    });

    it("during a drill: waits for its undo, and runs nothing more", async () => {
      await day.begin(two);
      day.replies = [...go];
      day.drills.set("one", {
        async during() {
          press();
          await day.clock.advance(3_000);
        },
        end: { code: 130 },
      });
      isOver(await day.lead(), ["run", "not run"]);
    });
  });

  it("ends when its input is closed, and says so", async () => {
    await day.begin(two);
    day.replies = ["kim", null];
    const judged = await day.lead();
    assert.deepEqual(
      [judged.day.outcome, judged.day.outcomeReason, judged.exitCode],
      ["stopped", "nobody was there to answer: Go or no-go for “Lose one”?", 4],
    );
    assert.deepEqual(day.done, ["look one"]);
  });

  it("asks nobody with --yes, and records that for each decision", async () => {
    day.unattended = true;
    await day.begin(`${two}tell: [{ who: Kim }]\n`);
    day.drills.set("one", { end: { code: 1, run: brokenAs("run-1") } });
    const judged = await day.lead();
    assert.deepEqual(day.asked, []);
    assert.equal(judged.day.unattended, true);
    assert.deepEqual(
      judged.timeline.filter(({ kind }) => kind === "decision").map(({ text }) => text),
      [
        "go for the day: nobody was asked (--yes)",
        "go for “Lose one”: nobody was asked (--yes)",
        "go for going on after “Lose one”: nobody was asked (--yes)",
        "go for “Lose two”: nobody was asked (--yes)",
      ],
    );
  });

  describe("that was killed", () => {
    it("resumes where it stopped, and repeats nothing", async () => {
      await day.begin("drills: [{ drill: one }, { ask: Back? }, { drill: two }]\n");
      day.replies = [
        ...go,
        ...go,
        () => {
          throw new Error("killed");
        },
      ];
      await assert.rejects(day.lead(), /killed/);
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
      day.replies = [...go];
      const judged = await day.lead();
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
      await day.begin(two);
      day.replies = [...go];
      day.drills.set("one", { during: async () => Promise.reject(new Error("killed")) });
      await assert.rejects(day.lead(), /killed/);
      day.since.set("run-1", ranAs("run-1", { ended: false }));
      day.replies = [...go, ...go];
      const judged = await day.lead();
      assert.deepEqual(day.done.slice(-2), ["look two", "run two as hash-of-two"]);
      assert.deepEqual(
        judged.drills.map(({ state, runId }) => [state, runId]),
        [
          ["died", "run-1"],
          ["run", "run-2"],
        ],
      );
      assert.match(day.text(), /Everything that run run-1 had left broken is restored/);
      assert.doesNotMatch(day.text(), /may still be broken/);
      assert.equal(judged.exitCode, 4);
      assert.equal(
        judged.day.outcomeReason,
        "nothing is left to do, but “Lose one” was cut off and not watched to the end",
      );
    });
  });
});
