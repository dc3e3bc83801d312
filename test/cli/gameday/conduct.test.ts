import assert from "node:assert/strict";
import { answersText } from "../../../reports/words/day.ts";
import { readDay } from "../../../runner/campaigns/gameday/day.ts";
import { brokenAs, ranAs, ScriptedDay } from "./scripted-day.ts";

const two = "drills: [{ drill: one }, { drill: two }]\n";
const go = ["kim: go", ""];

describe("a game day", () => {
  let day: ScriptedDay;
  beforeEach(() => {
    day = new ScriptedDay();
  });

  it("follows its plan, and runs the drills that got a go", async () => {
    const judged = await day.run(
      `${two}tell: [{ who: Payments on-call, where: '#payments' }]\nannouncement: Expect pages.\ntimeZone: Europe/London\n`,
      ...go,
      ...go,
      ...go,
    );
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
      /^Game day: A day\nWhen: from 2026-01-02 03:04 UTC \(03:04 in Europe\/London\)\nWhere: environment staging\n\nExpect pages\.\n\nWhat will be done, in this order \(seed 7\):\n {2}1\. Lose one \(one\)\n[\s\S]*on ops-1: firedrill stop\n\nTo: Payments on-call \(#payments\)$/,
    );
    assert.ok(day.text().includes(judged.announcement!));
    assert.ok(day.text().indexOf("it would hit one") < day.text().indexOf("Go or no-go for “Lose one”?"));
  });

  it("records who answered what, and when", async () => {
    const { timeline, drills, exitCode } = await day.run(
      two,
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
    );
    const said = timeline
      .filter(({ kind }) => kind === "answer" || kind === "decision")
      .map(({ at, text }) => [at.slice(11, 19), text]);
    assert.deepEqual(said.slice(0, 3), [
      ["03:04:05", "kim: go: all green"],
      ["03:05:05", "Sam: no-go: the dashboards are red"],
      ["03:05:05", "No-go for “Lose one”"],
    ]);
    assert.deepEqual(
      drills.map(({ state, skippedFor }) => [state, skippedFor]),
      [
        ["skipped", "no-go"],
        ["run", null],
      ],
    );
    assert.equal(exitCode, 4, "what was not run is not a pass");
    assert.equal(answersText(drills[0]!), "no-go: Sam (the dashboards are red); go: kim (all green)");
    assert.equal(drills[0]!.why, "no-go by Sam: the dashboards are red");
    assert.match(day.text(), /Somebody has to answer: type a key or a name[\s\S]*Type go or no-go/);
  });

  it("doesn't take a typo for a person's name", async () => {
    // Only a name that comes with an answer is certainly a person.
    const { drills } = await day.run(two, "goo", "sotp", "a", "dashbord", "", "Jo: go", "", ...go, "");
    assert.deepEqual(drills[0]!.answers, [{ who: "Jo", go: true, why: "" }]);
    assert.match(day.text(), /“goo” is not a key here, but looks like “go”\. For a person of that name: goo: go/);
  });

  it("ends on a no-go if the file says so, and lists what was not run", async () => {
    const judged = await day.run(`onNoGo: end\n${two}`, "kim: no", "");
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
    const judged = await day.run("drills: [{ ask: Is everybody back? }, { drill: one }]\n", "kim: no", "");
    assert.equal(judged.day.outcomeReason, "no-go: Is everybody back? (kim)");
    assert.deepEqual(day.done, []);
  });

  it("counts down before each drill", async () => {
    const began = day.clock.now();
    await day.run("drills: [{ drill: one, countdown: 90s }]\n", ...go);
    assert.equal(day.clock.now() - began, 90_000);
    const counted = day.said.filter((text) => text.startsWith("“Lose one” begins in "));
    assert.deepEqual(
      counted.map((text) => text.replace("“Lose one” begins in ", "")),
      ["90 s", "60 s", "30 s", "10 s", "5 s", "4 s", "3 s", "2 s", "1 s"],
    );
  });

  it("keeps notes with their time, and during a drill also with its t", async () => {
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
    day.when(/^\nA pause of 10 min/, () => day.clock.schedule(day.clock.now() + 60_000, () => day.note("coffee")));
    const { timeline } = await day.run("countdown: 0s\ndrills: [{ drill: one }, { pause: 10m }]\n", ...go);
    assert.deepEqual(
      timeline
        .filter(({ kind }) => kind === "note" || kind === "drill.broke")
        .map(({ at, text }) => [at.slice(11, 23), text]),
      [
        ["03:04:10.000", "Note, 5 s before the first fault: nothing broken yet"],
        ["03:04:15.000", "The first fault of “Lose one”: kill peer-1"],
        ["03:04:17.500", "Note, 2.5 s after the first fault: the graphs dip"],
        ["03:05:17.500", "Note: coffee"],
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
      day.drills.set("one", { end: { code: 1, run: brokenAs("run-1") } });
      const judged = await day.run(`onBroken: ${word}\n${two}`, ...replies);
      assert.equal(day.done.filter((one) => one.startsWith("run")).length, runs);
      assert.deepEqual([judged.day.outcome, judged.exitCode], [outcome, 1]);
    });
  }

  it("asks whether to continue after an inconclusive drill, whatever the file says", async () => {
    day.drills.set("one", { end: { code: 4 } });
    assert.equal(
      (await day.run(`onBroken: go-on\n${two}`, ...go, "sam: no", "")).day.outcomeReason,
      "no-go after “Lose one” (sam)",
    );
    assert.match(day.text(), /“Lose one” ended with exit code 4\. .* Continue the day\?/);
  });

  it("stops when something could not be undone, whatever the file says, and names recover", async () => {
    day.drills.set("one", {
      end: {
        code: 6,
        run: ranAs("run-1", {
          open: ["cut"],
          verdict: { value: "inconclusive", exitCode: 6, headline: "Not undone, a human is needed." },
        }),
      },
    });
    const judged = await day.run(`onBroken: go-on\n${two}`, ...go);
    assert.deepEqual([judged.day.outcome, judged.exitCode], ["stopped", 6]);
    assert.match(day.text(), /A fault may still be in force\. Undo it, and check by hand: firedrill recover run-1/);
  });

  it("stops warning that something may be broken once the run’s journal shows it restored", async () => {
    const verdict = { value: "inconclusive", exitCode: 6, headline: "Not undone, a human is needed." } as const;
    day.drills.set("one", { end: { code: 6, run: ranAs("run-1", { open: ["cut"], verdict }) } });
    const left = await day.run(two, ...go);
    assert.deepEqual([left.exitCode, left.drills[0]!.mayBeLeft], [6, true]);
    day.since.set("run-1", ranAs("run-1", { verdict }));
    const judged = await day.resume(...go);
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
      judged.timeline.filter(({ text }) => text === "All faults that “Lose one” had left are undone").length,
      1,
    );
  });

  it("stops when a drill is killed by SIGKILL, and names recover", async () => {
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
    const judged = await day.run(two, ...go);
    assert.deepEqual(
      [judged.day.outcome, judged.exitCode, judged.drills[0]!.state, judged.drills[1]!.state],
      ["stopped", 6, "died", "not run"],
    );
    assert.match(day.text(), /“Lose one” was killed[\s\S]*firedrill recover run-1/);
    assert.match(judged.drills[0]!.why, /its process was killed by SIGKILL/);
  });

  it("skips go/no-go for a drill that the guard refuses, and asks whether to continue", async () => {
    day.drills.set("one", { look: { code: 3, said: ["etcd would lose its quorum: 9 - 2 - 3 < 5"] } });
    const judged = await day.run(two, ...go, ...go);
    assert.deepEqual(day.done, ["look one", "look two", "run two as hash-of-two"]);
    assert.deepEqual(
      [judged.drills[0]!.state, judged.drills[0]!.why, judged.exitCode],
      ["skipped", "etcd would lose its quorum: 9 - 2 - 3 < 5", 3],
    );
  });

  describe("in an environment that requires approval", () => {
    const lacks = ["nobody has approved plan hash-of-one"];

    it("shows what the second person must type, and asks for a go once they have approved", async () => {
      const beganMs = day.clock.now();
      day.drills.set("one", {
        approval: () => (day.clock.now() - beganMs < 300_000 ? { lacks } : { by: "sam@ops-2", lacks: [] }),
      });
      const { drills, timeline } = await day.run("countdown: 0s\ndrills: [{ drill: one }]\n", "g");
      assert.deepEqual([drills[0]!.state, day.clock.now() - beganMs], ["run", 300_000]);
      assert.match(
        day.text(),
        /Not approved yet: nobody has approved plan hash-of-one\nA second person types:\n\n {2}firedrill approve hash-of-one one\n\n.*: runs\/hash-of-one\.approval\nApproved by sam@ops-2\n\nGo or no-go/,
      );
      assert.ok(timeline.some(({ text }) => text === "sam@ops-2 approved the plan of “Lose one”"));
    });

    it("plans again if the platform has changed, and skips the drill if the lead says so", async () => {
      day.drills.set("one", { approval: () => ({ lacks }) });
      let told = 0;
      day.when(/^\nNot approved yet/, () =>
        day.clock.schedule(day.clock.now() + 20_000, () => day.note(told++ === 0 ? "a" : "s: Sam is ill")),
      );
      const { drills } = await day.run(two, "g");
      assert.deepEqual(day.done, ["look one", "look one", "look two", "run two as hash-of-two"]);
      assert.equal(drills[0]!.why, "left out by Kim: Sam is ill");
    });

    it("doesn't wait when it runs unattended", async () => {
      day.unattended = true;
      day.drills.set("one", { approval: () => ({ lacks }) });
      const { drills, exitCode } = await day.run("drills: [{ drill: one }]\n");
      assert.deepEqual([drills[0]!.skippedFor, drills[0]!.why, exitCode], ["refused", lacks[0], 3]);
    });
  });

  it("asks whether to continue when the agreed plan is refused because the platform changed", async () => {
    day.drills.set("one", {
      end: { code: 3, run: null, said: ["refused: the plan is now 1-def instead of 1-abc"] },
    });
    const judged = await day.run(two, ...go, "kim: no", "");
    assert.deepEqual(
      [judged.drills[0]!.state, judged.drills[0]!.skippedFor, judged.exitCode],
      ["skipped", "refused", 4],
    );
    assert.match(judged.drills[0]!.why, /the plan is now 1-def/);
  });

  it("ends when firedrill stop ends a drill", async () => {
    day.drills.set("one", { end: { code: 130 } });
    const judged = await day.run(`onBroken: go-on\n${two}`, ...go);
    assert.deepEqual([judged.day.outcome, judged.exitCode, judged.drills[1]!.state], ["stopped", 130, "not run"]);
  });

  describe("with windows", () => {
    const windows = `timeZone: Europe/London\nwindows: [{ from: '10:00', to: '16:00' }]\n${two}`;

    it("starts no drill that would overrun them", async () => {
      day = new ScriptedDay(Date.UTC(2026, 0, 2, 15, 45));
      day.drills.set("one", { look: { takesMs: 20 * 60_000 } });
      const judged = await day.run(windows, ...go);
      assert.deepEqual(day.done, ["look one", "look two", "run two as hash-of-two"]);
      assert.equal(judged.exitCode, 3);
      assert.match(
        judged.drills[0]!.why,
        /this may take until fri 2026-01-02 16:05 in Europe\/London, but the hours in which drills may run/,
      );
    });

    it("starts no drill if the discussion took too long", async () => {
      day = new ScriptedDay(Date.UTC(2026, 0, 2, 15, 45));
      const judged = await day.run(
        windows.replace(", { drill: two }", ""),
        async ({ clock }) => {
          await clock.advance(10 * 60_000);
          return "kim: go";
        },
        "",
      );
      assert.deepEqual(day.done, ["look one"]);
      assert.deepEqual([judged.drills[0]!.skippedFor, judged.exitCode], ["hours", 3]);
    });

    it("starts no drill during a blackout", async () => {
      const judged = await day.run(
        `timeZone: UTC\nblackouts: [{ from: 2026-01-01, to: 2026-01-03, why: the holidays }]\n${two}`,
      );
      assert.match(judged.drills[1]!.why, /within the blackout from 2026-01-01 to 2026-01-03 \(the holidays\)/);
    });
  });

  it("ends when its input is closed, and says so", async () => {
    const judged = await day.run(two, "kim", null);
    assert.deepEqual(
      [judged.day.outcome, judged.day.outcomeReason, judged.exitCode],
      ["stopped", "nobody was there to answer: Go or no-go for “Lose one”?", 4],
    );
    assert.deepEqual(day.done, ["look one"]);
  });

  it("asks nobody with --yes, and records that for each decision", async () => {
    day.unattended = true;
    day.drills.set("one", { end: { code: 1, run: brokenAs("run-1") } });
    const judged = await day.run(`${two}tell: [{ who: Kim }]\n`);
    assert.deepEqual(day.asked, []);
    assert.equal(judged.day.unattended, true);
    assert.deepEqual(
      judged.timeline.filter(({ kind }) => kind === "decision").map(({ text }) => text),
      [
        "Go for the day: nobody was asked (--yes)",
        "Go for “Lose one”: nobody was asked (--yes)",
        "Go for going on after “Lose one”: nobody was asked (--yes)",
        "Go for “Lose two”: nobody was asked (--yes)",
      ],
    );
  });
});
