import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { openStateFile, readRecords } from "../../runner/campaigns/schedule/state-file.ts";
import { realClock } from "../../runner/core/clock.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";
import { sampleScenario } from "../runner/sample-scenario.ts";
import { makeRun } from "../runner/campaigns/schedule/written-run.ts";
import { tempFolder, setVariable } from "../scratch.ts";
import { dueOnce } from "./due-once.ts";
import { expectExit, startFiredrill } from "./firedrill.ts";
import { answers, expectAnswer } from "./in-process.ts";

describe("firedrill status and gameday schedule", () => {
  let folder: string;

  beforeEach(() => {
    folder = tempFolder();
    // Otherwise other runs on this machine would be listed too.
    setVariable("XDG_RUNTIME_DIR", folder);
  });
  const at = (name: string): string => join(folder, name);
  const run = "20260702T080000Z-drill-aaaa";
  const written = {
    seed: 7,
    environment: sampleEnvironment(),
    scenario: sampleScenario({}),
    targets: [],
    at: "2026-07-02T08:00:00.000Z",
  };

  it("says what is broken right now and how to restore it, and exits with 6", async () => {
    await makeRun(at("runs"), run, { ...written, undo: { group: "g" } });
    const { stdout } = await answers(6, "status", "--out", at("runs"));
    assert.match(
      stdout,
      /^active faults {2}run 20260702T080000Z-drill-aaaa has not undone fault f \(suspend Launch\), since \S+Z; undo it with: firedrill recover 20260702T080000Z-drill-aaaa --out \S+runs$/m,
    );
  });

  it("looks where the schedule keeps its runs, from any folder", async () => {
    await makeRun(at("my runs"), run, { ...written, undo: { group: "g" } });
    const state = await openStateFile(at("state"), realClock);
    await state.append({ type: "finished", slot: "weekly", drill: "drill", exit: 6, run: at(`my runs/${run}`) });
    await state.close();
    assert.match((await answers(6, "status", "--state", at("state"))).stdout, /^active faults .* --out '\S+my runs'$/m);
  });

  it("shows the next slots and the last verdicts, and exits with 0 when nothing is broken", async () => {
    await makeRun(at("runs"), run, written);
    const state = await openStateFile(at("state"), realClock);
    await state.append({
      type: "started",
      pid: 1,
      host: "h",
      entries: [
        {
          name: "weekly",
          cron: "30 10 * * tue",
          timeZone: "Asia/Tokyo",
          jitterMs: 0,
          lateMs: 60_000,
          since: new Date().toISOString(),
        },
      ],
    });
    await state.close();
    const { stdout } = await answers(4, "status", "--out", at("runs"), "--state", at("state"));
    assert.match(stdout, /^scheduler {6}not running$/m);
    assert.match(
      stdout,
      /^next slots {5}weekly: \d{4}-\d\d-\d\d 10:30 Asia\/Tokyo \(\d{4}-\d\d-\d\dT01:30:00\.000Z\)$/m,
    );
    assert.match(stdout, /^last verdicts {2}\? drill: died before its end, .*, run 20260702T080000Z-drill-aaaa$/m);
    assert.match(stdout, /^active faults {2}none known$/m);
    const json = JSON.parse(
      (await answers(4, "status", "--out", at("runs"), "--state", at("state"), "--json")).stdout,
    ) as { schedule: { next: object[] }; broken: object[]; last: { exitCode: number }[] };
    assert.deepEqual([json.schedule.next.length, json.broken, json.last[0]!.exitCode], [1, [], 4]);
  });

  function files(cron: string): string {
    writeFileSync(at("environment.yaml"), "name: nowhere\n");
    writeFileSync(
      at("gameday.yaml"),
      `name: weekly\ntitle: Weekly\nenvironment: environment.yaml\ntimeZone: UTC\nschedule: [ { name: leader, cron: '${cron}', drills: [ { drill: etcd-leader-loss } ] } ]\n`,
    );
    return at("gameday.yaml");
  }

  it("skips a slot whose drill can't run there, says why, and doesn't retry it", async () => {
    const words = ["gameday", "schedule", files(dueOnce()), "--once", "--state", at("state"), "--out", at("runs")];
    const { stdout } = await expectExit(2, ...words);
    assert.match(stdout, /skipped: leader@\S+: drill etcd-leader-loss: .*the environment file names no etcd/);
    const [, ...records] = await readRecords(at("state"));
    assert.deepEqual(
      records.map(({ type }) => type),
      ["claimed", "skipped", "stopped"],
    );
  });

  it("waits for its next slot until it is stopped, then exits with 0", async () => {
    const one = startFiredrill([
      "gameday",
      "schedule",
      files("0 0 29 2 *"),
      "--state",
      at("state"),
      "--out",
      at("runs"),
    ]);
    for (;;) {
      const status = await expectExit(4, "status", "--state", at("state"), "--out", at("runs"));
      if (
        /^scheduler {6}running: process \d+ on \S+, since /m.test(status.stdout) &&
        /02-29 00:00 UTC/.test(status.stdout)
      )
        break;
    }
    one.child.kill("SIGTERM");
    assert.equal((await one.ended).code, 0);
    assert.deepEqual(
      (await readRecords(at("state"))).map(({ type }) => type),
      ["started", "stopped"],
    );
  });

  it("does not let the file alone choose a platform that gets credentials", async () => {
    const file = files("* * * * *");
    writeFileSync(at("environment.yaml"), "name: nowhere\nreach: { local: {} }\n");
    assert.match(
      (await answers(2, "gameday", "schedule", file, "--once", "--state", at("state"), "--out", at("runs"))).stderr,
      /In a schedule nobody is asked, so name it yourself: --env /,
    );
  });

  const wrong: [string, string[], RegExp][] = [
    ["without a state", [], /specify where to keep the schedule's state with --state/],
    [
      "with an invalid cron expression",
      ["--state", "x"],
      /gameday\.yaml:5:\d+ schedule\[0\]\.cron is "61 \* \* \* \*"; .*Invalid value for minute: 61/,
    ],
  ];
  for (const [name, more, says] of wrong) {
    it(`is refused ${name}`, async () => {
      const { stderr } = await answers(
        2,
        "gameday",
        "schedule",
        files(name.startsWith("with an") ? "61 * * * *" : "0 0 * * *"),
        ...more,
      );
      assert.match(stderr, says);
    });
  }

  for (const [target, ...from] of [
    ["kubernetes", "--image", "registry.example.com/firedrill:1"],
    ["systemd"],
    ["github", "--source", `git+https://git.example.com/firedrill#${"a".repeat(40)}`],
  ] as const) {
    it(`writes the schedule for ${target}, and touches nothing else`, async () => {
      files("30 10 * * tue");
      const emit = (code: number, ...more: string[]) =>
        expectAnswer(code, ["gameday", "schedule", "gameday.yaml", "--emit", target, ...more], folder);
      if (from[0])
        assert.match(
          (await emit(2)).stderr,
          new RegExp(`^specify .* ${from[0]} `),
          "firedrill has no public name to fetch it by",
        );
      const { stdout } = await emit(0, ...from);
      assert.match(stdout, new RegExp(`^written to weekly-${target}; review it, then`));
    });
  }
});
