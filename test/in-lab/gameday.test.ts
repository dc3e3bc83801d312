import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { readDay, type JudgedDay } from "../../runner/campaigns/index.ts";
import { expectAccount } from "../e2e/account.ts";
import { expectExit, type RunsFolder } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { writeSmallDrill } from "../e2e/small-drill.ts";
import { onTerminal, type OnTerminal } from "../e2e/terminal.ts";
import { judgeDay } from "../judged.ts";
import { put, textAt } from "../scratch.ts";

const kill = "id: kill, kind: etcd-member-kill, select: { names: [peer-9] }";
const isolate = "id: alone, kind: instance-isolate, for: 5m, select: { names: [peer-9] }";

describe("a game day, in the lab", () => {
  let lab: string;
  let runs: RunsFolder;
  let before: unknown;
  let terminal: OnTerminal | undefined;
  eachInLab((test) => ({ lab, runs, before } = test));
  afterEach(() => {
    terminal?.end();
    terminal = undefined;
  });

  const begun = async (fault: string, more: string): Promise<OnTerminal> => {
    const drill = writeSmallDrill(runs, { faults: [fault] });
    const file = put(
      runs.drills(),
      "gameday.yaml",
      `name: lab\ntitle: A day in the lab\ncountdown: 1s\ndrills:\n  - { drill: ${drill} }\n${more}`,
    );
    terminal = onTerminal("gameday", "run", file, "--lab", lab, "--seed", "3", "--out", runs.path);
    await terminal.sees(/Who is leading\?/);
    terminal.types("Ann");
    return terminal;
  };
  const goes = async (on: OnTerminal): Promise<void> => {
    await on.sees(/Who is answering\?/);
    on.types("Kim: go");
    await on.sees(/Who else\?/);
    on.types("");
  };
  const day = async (): Promise<{ folder: string; judged: JudgedDay }> => {
    const name = readdirSync(runs.path).find((one) => one.includes("-gameday-"));
    assert.ok(name);
    const folder = join(runs.path, name);
    return { folder, judged: judgeDay(await readDay(folder)) };
  };

  it("runs two drills in turn, keeps the notes, and links to their reports", async () => {
    terminal = await begun(kill, "  - { drill: etcd-leader-loss }\n");
    await terminal.sees(/blast radius/);
    await goes(terminal);
    await terminal.sees(/fault kill: injected/);
    terminal.types("the graphs dip");
    await terminal.sees(/Drill 2 of 2/);
    await goes(terminal);
    const { code, stdout } = await terminal.ended;
    assert.equal(code, 0, stdout);

    const { folder, judged } = await day();
    assert.deepEqual(
      judged.drills.map(({ state, run }) => [state, run?.verdict.value]),
      [
        ["run", "held"],
        ["run", "held"],
      ],
    );
    const note = judged.timeline.find(({ kind }) => kind === "note");
    assert.match(note!.text, /^Note, .* after the first fault: the graphs dip$/);
    const page = textAt(folder, "report.html");
    const links = [...page.matchAll(/<a href="([^"]*)"/g)].map((match) => match[1]!);
    assert.equal(new Set(links).size, 2);
    for (const link of links) assert.ok(existsSync(resolve(folder, link)), link);
  });

  it("resumes after a no-go, a pause and an interruption, and reports them all", async () => {
    terminal = await begun(kill, "  - { pause: 1h }\n  - { drill: etcd-leader-loss }\n");
    await terminal.sees(/Who is answering\?/);
    terminal.types("n: the dashboards are red");
    await terminal.sees(/pause: 59:\d\d left · next, at \d\d:\d\d UTC: drill 2 of 2/);
    terminal.pressesCtrlC();
    const interrupted = await terminal.ended;
    assert.equal(interrupted.code, 130, interrupted.stdout);
    const { folder } = await day();
    assert.match(interrupted.stdout, /To resume it: firedrill gameday run --resume/);

    terminal = onTerminal("gameday", "run", "--resume", folder);
    await terminal.sees(/Who is leading\? Name, or Enter for Ann/);
    terminal.types("");
    // The no-go first, then what was left of the pause.
    await terminal.sees(/Drill 1 of 2[\s\S]*Who is answering\?/);
    terminal.types("g: green again");
    await terminal.sees(/The pause resumed, with \S+ of 1 h left[\s\S]*c continue/);
    terminal.types("c");
    await terminal.sees(/Drill 2 of 2[\s\S]*Who is answering\?/);
    terminal.types("g");
    const { code, stdout } = await terminal.ended;
    assert.equal(code, 0, stdout);
    assert.doesNotMatch(stdout, /To resume it/);
    const report = textAt(folder, "report.md");
    for (const line of [
      /Led by: Ann/,
      /Ann: no-go: the dashboards are red/,
      /The day was interrupted/,
      /Ann: go: green again/,
      /Ann ended the pause early/,
      /2 of 2 drills run: 2 held/,
    ])
      assert.match(report, line);
  });

  it("undoes the drill on Ctrl-C, writes the report, and runs nothing more", async () => {
    terminal = await begun(isolate, "  - { drill: etcd-leader-loss }\n");
    await goes(terminal);
    await terminal.sees(/fault alone: injected/);
    terminal.pressesCtrlC();
    const { code, stdout } = await terminal.ended;
    assert.equal(code, 130, stdout);
    await expectAccount(lab, before);
    const { folder, judged } = await day();
    assert.deepEqual(
      judged.drills.map(({ state, exitCode }) => [state, exitCode]),
      [
        ["run", 130],
        ["not run", null],
      ],
    );
    assert.match(textAt(folder, "report.md"), /The day was interrupted by Ctrl-C/);
  });

  it("ends when a drill's process is killed, names recover, and can be resumed afterwards", async () => {
    terminal = await begun(isolate, "  - { drill: etcd-leader-loss }\n");
    await goes(terminal);
    await terminal.sees(/fault alone: injected/);
    const { stdout: locks } = await expectExit(0, "locks", "--lab", lab);
    process.kill(Number(/process (\d+) on /.exec(locks)![1]), "SIGKILL");
    const { code, stdout } = await terminal.ended;
    assert.equal(code, 6, stdout);
    const run = /Undo it, and check by hand: firedrill recover (\S+)/.exec(stdout)?.[1];
    assert.ok(run, stdout);
    await expectExit(0, "recover", run, "--lab", lab, "--out", runs.path);
    await expectAccount(lab, before);

    const { folder } = await day();
    const report = (): string => textAt(folder, "report.md");
    assert.match(report(), /A fault may still be in force/);
    await expectExit(4, "gameday", "report", folder);
    assert.doesNotMatch(report(), /A fault may still be in force/);
    await expectExit(4, "gameday", "run", "--resume", folder, "--yes");
    assert.doesNotMatch(report(), /A fault may still be in force/);
    const { judged } = await day();
    assert.deepEqual(
      judged.drills.map(({ state, run: one }) => [state, one?.verdict.value]),
      [
        ["died", "inconclusive"],
        ["run", "held"],
      ],
    );
  });
});
