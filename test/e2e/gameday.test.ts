import assert from "node:assert/strict";
import { stepsToResume } from "../../cli/gameday/secrets.ts";
import { readDay } from "../../runner/campaigns/gameday/day.ts";
import { put, textAt } from "../scratch.ts";
import { firedrill, RunsFolder, startFiredrill } from "./firedrill.ts";
import { onTerminal, type OnTerminal } from "./terminal.ts";
import { answers } from "./in-process.ts";

describe("firedrill gameday", () => {
  let runs: RunsFolder;
  let terminal: OnTerminal | undefined;
  beforeEach(() => {
    runs = new RunsFolder();
  });
  afterEach(() => {
    terminal?.end();
    terminal = undefined;
    runs.remove();
  });

  /** A game day in an empty environment: every drill is refused at once. */
  const gameday = (text: string): string => {
    put(runs.drills(), "nowhere.yaml", "name: nowhere\n");
    return put(
      runs.drills(),
      "gameday.yaml",
      `name: spring\ntitle: The spring game day\nenvironment: nowhere.yaml\ncountdown: 0s\n${text}`,
    );
  };
  const report = (): string => textAt(runs.newest(), "report.md");

  it("conducts a day on a terminal: answers, notes, a refused drill, a report", async () => {
    const file = gameday(
      "tell: [{ who: Payments on-call, where: '#payments' }]\ndrills: [{ drill: etcd-member-loss }, { pause: 1h }, { ask: Is everybody back? }, { drill: etcd-leader-loss }]\n",
    );
    terminal = onTerminal("gameday", "run", file, "--seed", "3", "--out", runs.path);
    await terminal.sees(/The spring game day, in nowhere, with seed 3[\s\S]*Who is leading\?/);
    terminal.types("Ann");
    await terminal.sees(/To: Payments on-call \(#payments\)[\s\S]*Has everybody been told\?[\s\S]*Who is answering\?/);
    terminal.types("Kim: go");
    await terminal.sees(/Who else\?/);
    terminal.types("Sam");
    await terminal.sees(/Sam, go or no-go\?/);
    terminal.types("yes, all are told");
    await terminal.sees(/Who else\?/);
    terminal.types("");
    await terminal.sees(
      /Drill 1 of 2[\s\S]*Not run: [\s\S]*names no etcd[\s\S]*continue the day\?[\s\S]*Who is answering\?/,
    );
    terminal.types("Kim: go");
    await terminal.sees(/Who else\?/);
    terminal.types("");
    await terminal.sees(
      /A pause of 1 h began; next, at \d\d:\d\d UTC: the question “Is everybody back\?”[\s\S]*pause: (?:1:00:00|59:59) left[\s\S]*c continue/,
    );
    terminal.types("the coffee is good");
    await terminal.sees(/pause: 59:5\d left/);
    terminal.types("c");
    await terminal.sees(/Is everybody back\?[\s\S]*Who is answering\?/);
    terminal.types("Sam: no-go: lunch");
    await terminal.sees(/Who else\?/);
    terminal.types("");
    const { code, stdout } = await terminal.ended;
    assert.equal(code, 4, stdout);
    assert.match(stdout, /· not run +2\. [^\n]*: the day ended before it/);

    const told = report();
    for (const line of [
      /Kim: go/,
      /Sam: go: all are told/,
      /Note: the coffee is good/,
      /Led by: Ann/,
      /Also answered: Kim, Sam/,
      /Ann ended the pause early/,
      /Sam: no-go: lunch/,
      /The day was ended early: no-go: Is everybody back\?/,
      /names no etcd/,
    ])
      assert.match(told, line);
    const note = (await readDay(runs.newest())).find(({ type }) => type === "note");
    assert.equal(note?.type === "note" && note.step, 1);

    put(runs.newest(), "report.md", told.replace("1.\n", "1. The alarm came late.\n"));
    const again = await answers(4, "gameday", "report", runs.newest());
    assert.match(again.stdout, /report\.html\n.*report\.md\n$/);
    assert.match(report(), /1\. The alarm came late\./);
  });

  it("ends on Ctrl-C at a question, says what was not run, and can be resumed", async () => {
    terminal = onTerminal(
      "gameday",
      "run",
      gameday("drills: [{ ask: Ready? }, { drill: etcd-member-loss }]\n"),
      "--out",
      runs.path,
    );
    await terminal.sees(/Who is leading\?/);
    terminal.types("");
    await terminal.sees(/Ready\?[\s\S]*Who is answering\?/);
    terminal.pressesCtrlC();
    const { code, stdout } = await terminal.ended;
    assert.equal(code, 130, stdout);
    assert.match(
      stdout,
      /The day was interrupted by Ctrl-C[\s\S]*To resume it: firedrill gameday run --resume \S+-gameday-/,
    );
    assert.match(report(), /\| 1 \| not run \| /);

    const again = await firedrill("gameday", "run", "--resume", runs.newest(), "--yes");
    assert.equal(again.code, 2, again.stdout + again.stderr);
    assert.match(again.stdout, /Go: nobody is asked \(--yes\)[\s\S]*names no etcd/);
    assert.match(report(), /Nobody was asked \\\(--yes\\\)[\s\S]*nobody was asked \\\(--yes\\\)/);
  });

  async function inPause() {
    const day = startFiredrill([
      "gameday",
      "run",
      gameday("drills: [{ pause: 1h }, { drill: etcd-member-loss }]\n"),
      "--out",
      runs.path,
      "--yes",
    ]);
    await day.says(/A pause of 1 h/);
    return day;
  }

  it("still gives a report after being killed", async () => {
    const day = await inPause();
    day.child.kill("SIGKILL");
    await day.ended;
    const { stdout } = await answers(4, "gameday", "report", runs.newest());
    assert.match(stdout, /The day did not end: it was killed, or is still going on/);
    assert.match(report(), /A pause of 1 h began/);
  });

  it("ends on SIGTERM in a pause", async () => {
    const day = await inPause();
    day.child.kill("SIGTERM");
    assert.equal((await day.ended).code, 130);
  });

  it("prints the JSON Schema of its file", async () => {
    assert.equal(
      (JSON.parse((await answers(0, "schema", "gameday")).stdout) as { title: string }).title,
      "A firedrill game day",
    );
    await answers(2, "schema", "nonsense");
  });

  it("records no secret parameter, and takes it from the file again to resume", async () => {
    put(
      runs.drills(),
      "pay.yaml",
      `name: pay
title: Pay
why: To send a token.
parameters: { who: { description: the header }, rate: { description: the rate, default: 5/s } }
probes: { pay: { kind: http, url: 'http://127.0.0.1:1/', rate: $rate, headers: { Authorization: $who } } }
baseline: { for: 1s }
faults: [{ id: f, kind: command, run: flip, for: 1s }]
slos: [{ name: back, probe: pay, longestOutage: 8s }]
recovery: { timeout: 20s, stableFor: 1s }
`,
    );
    const drills = (who: string): string => `drills: [{ drill: pay.yaml, set: { who: ${who}, rate: 6/s } }]`;
    const slot = `{ name: daily, cron: 0 9 * * *, timeZone: UTC, ${drills("made-up-2")} }`;
    const file = gameday(`${drills("made-up-1")}\nschedule: [${slot}]\n`);
    const { stdout } = await firedrill("gameday", "run", file, "--yes", "--out", runs.path);
    const day = runs.newest();
    assert.doesNotMatch(stdout + textAt(day, "day.ndjson") + report(), /made-up/);
    assert.match(stdout, /who=\*{3}, rate=6\/s/);

    put(day, "day.ndjson", `${textAt(day, "day.ndjson").split("\n")[0]}\n`);
    const entries = await readDay(day);
    gameday(drills("made-up-1").replace("[", "[{ drill: pay.yaml, set: { who: other, rate: 7/s } }, "));
    assert.partialDeepStrictEqual(await stepsToResume(entries), [{ set: ["who=made-up-1", "rate=6/s"] }]);
    gameday("drills: [{ pause: 1s }]");
    await assert.rejects(stepsToResume(entries), /has a secret parameter/);
  });

  const wrong: [what: string, args: () => string[], code: number, says: RegExp][] = [
    [
      "no terminal and no --yes",
      () => [gameday("drills: [{ drill: etcd-member-loss }]\n")],
      2,
      /there is no terminal, so nobody can answer; use one, or pass --yes/,
    ],
    [
      "a mistake in the file",
      () => [gameday("drills: [{ pause: 15 }]\n"), "--yes"],
      2,
      /gameday\.yaml:5:\d+ drills\[0\]\.pause is 15; its unit is missing/,
    ],
    [
      "a draw that finds too few",
      () => [gameday("drills: [{ draw: pick 90 of tag:zone }]\n"), "--yes"],
      2,
      /the draw "pick 90 of tag:zone" finds too few drills that this environment can run: there is none$/m,
    ],
    [
      "a day outside of its windows",
      () => [
        gameday(
          "timeZone: UTC\nblackouts: [{ from: 2020-01-01, to: 2099-01-01, why: the end }]\ndrills: [{ pause: 1s }]\n",
        ),
        "--yes",
      ],
      3,
      /^refused: it is .* within the blackout/,
    ],
  ];
  for (const [what, args, code, says] of wrong) {
    it(`answers ${what} with one clear message and exit code ${code}, and nothing is written`, async () => {
      const { stderr } = await answers(code, "gameday", "run", ...args(), "--out", runs.path);
      assert.match(stderr, says);
      assert.ok(runs.isEmpty());
    });
  }
});
