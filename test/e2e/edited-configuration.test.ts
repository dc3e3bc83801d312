import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { eventually, patiently } from "../eventually.ts";
import { put, textAt } from "../scratch.ts";
import type { Running } from "./firedrill.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";

describe("configuration that is edited", function () {
  this.timeout("5m");
  let service: SmallService;
  const at = (name: string): string => join(service.folder, name);
  const env = ["--env", "env.json"];
  const hits = (): string[] => (existsSync(at("hits")) ? textAt(at("hits")).trim().split("\n") : []);
  /** The fault notes what it hits, and then waits for the file `go`, so that a test can edit in between. */
  const aimAt = (target: string, more: object = {}): void => {
    // As git does. A shell that is running the script would read on in a file that is overwritten.
    rmSync(at("hit.sh"), { force: true });
    put(service.folder, "hit.sh", `echo ${target} >> hits; touch down; until [ -e go ]; do sleep 0.05; done`);
    put(service.folder, "restore.sh", `cd "$(dirname "$0")"; rm -f ${target === "staging" ? "down" : target}`);
    const inForce = ["test", "-e", target === "staging" ? "down" : target];
    const commands = { down: { ...downCommand, run: ["sh", "hit.sh"], undo: ["sh", "restore.sh"], inForce } };
    service.environment({ name: target, commands, ...more });
  };
  const checkOut = (target: string): void => {
    put(service.folder, "target.txt", target);
    for (const args of [
      ["init", "-q"],
      ["add", "target.txt"],
    ])
      execFileSync("git", ["-C", service.folder, ...args]);
  };
  const duringFirstFault = async (args: string[], edit: () => void): Promise<Running> => {
    aimAt("staging");
    const running = service.start([...args, ...env]);
    await eventually("the first fault", () => service.isDown(), patiently);
    edit();
    put(service.folder, "go", "");
    return running;
  };

  beforeEach(async () => {
    service = await startSmallService();
    put(service.folder, "second.json", textAt(at("short.json")).replace('"short"', '"second"'));
    const drills = [{ drill: "./short.json" }, { drill: "./second.json" }];
    const day = { name: "day", title: "A day", timeZone: "UTC" };
    put(service.folder, "suite.json", JSON.stringify({ name: "suite", drills }));
    put(service.folder, "day.json", JSON.stringify({ ...day, countdown: "1s", drills }));
    const schedule = ["one", "two"].map((name, index) => ({ name, cron: "* * * * *", drills: [drills[index]] }));
    put(service.folder, "schedule.json", JSON.stringify({ ...day, schedule }));
  });
  afterEach(() => service.close());

  describe("during a campaign", () => {
    const gate = ["gate", "suite.json", "--yes"];
    const schedule = ["gameday", "schedule", "schedule.json", "--state", "slots", "--once"];

    it("doesn't move a game day to the environment that replaces its own", async () => {
      const day = await duringFirstFault(["gameday", "run", "day.json", "--yes"], () => aimAt("production"));
      assert.deepEqual([(await day.ended).code, hits(), service.isDown()], [0, ["staging", "staging"], false]);
    });

    it("is not missed by a gate when its environment, scripts and drills are deleted", async () => {
      const running = await duringFirstFault(gate, () => {
        for (const name of ["env.json", "restore.sh", "hit.sh", "second.json"]) rmSync(at(name));
      });
      assert.deepEqual([(await running.ended).code, hits(), service.isDown()], [0, ["staging", "staging"], false]);
      assert.deepEqual(readdirSync(at("state/firedrill/runs")), []);
    });

    it("doesn't crash a gate when its folder of runs is deleted too", async () => {
      const running = await duringFirstFault(gate, () => rmSync(at("runs"), { recursive: true }));
      assert.deepEqual([(await running.ended).code, hits(), service.isDown()], [0, ["staging", "staging"], false]);
    });

    it("stops a gate before its next fault if a checkout replaces a file that a script reads", async () => {
      const run = ["sh", "-c", "cat target.txt >> hits; touch down; until [ -e go ]; do sleep 0.05; done"];
      service.environment({ commands: { down: { ...downCommand, run } } });
      checkOut("staging");
      const running = service.start([...gate, ...env]);
      await eventually("the first fault", () => service.isDown(), patiently);
      checkOut("production");
      put(service.folder, "go", "");
      const { code, stdout } = await running.ended;
      assert.match(stdout.replaceAll(/\s+/g, " "), /target\.txt was replaced after the run or its campaign began/);
      assert.deepEqual([code, hits(), service.isDown()], [3, ["staging"], false]);
    });

    const blackouts = [{ from: "2000-01-01", to: "2100-01-01", why: "a freeze" }];
    for (const [what, more, says] of [
      ["a blackout", { timeZone: "UTC", blackouts }, /env\.json was edited .* now forbids this: .*a freeze/],
      ["protected", { protected: true }, /now forbids this: environment staging is protected/],
      ["a mistyped blackout", { blackout: blackouts }, /is now invalid/],
    ] as const)
      it(`stops a gate before its next fault if it adds ${what}`, async () => {
        const { code, stdout } = await (await duringFirstFault(gate, () => aimAt("staging", more))).ended;
        assert.match(stdout.replaceAll(/\s+/g, " "), says);
        assert.deepEqual([code, hits(), service.isDown()], [3, ["staging"], false]);
      });

    it("stops a game day before its next drill if it adds a blackout to the day's own file", async () => {
      const day = await duringFirstFault(["gameday", "run", "day.json", "--yes"], () =>
        put(service.folder, "day.json", JSON.stringify({ ...JSON.parse(textAt(at("day.json"))), blackouts })),
      );
      const { code, stdout } = await day.ended;
      assert.match(stdout, /day\.json was edited .* now forbids this: .*a freeze[^]*Exit code 3: a drill was refused/);
      await service.expect(3, "gameday", "run", "--resume", /--resume (\S+)/.exec(stdout)![1]!, "--yes");
      assert.deepEqual([code, hits(), service.isDown()], [3, ["staging"], false]);
    });

    it("is used by the next slot of a schedule", async () => {
      const running = await duringFirstFault(schedule, () => {
        rmSync(at("hit.sh"));
        put(service.folder, "hit.sh", "echo corrected >> hits; touch down");
      });
      assert.deepEqual([(await running.ended).code, hits()], [0, ["staging", "corrected"]]);
    });

    it("makes a schedule refuse its next slot if it describes another platform", async () => {
      const { code, stdout } = await (await duringFirstFault(schedule, () => aimAt("production"))).ended;
      assert.match(stdout, /no longer describes the platform .* its name is "production", not "staging"/);
      assert.deepEqual([code, hits(), service.isDown()], [3, ["staging"], false]);
    });
  });

  describe("after a run has died", () => {
    const killDuringFault = async (...flags: string[]): Promise<void> => {
      const run = await duringFirstFault(["run", "long.json", "--yes", ...flags], () => {});
      await run.says(/says yes/);
      if (flags.length === 0) aimAt("production");
      run.child.kill("SIGKILL");
      await run.ended;
    };
    const editUndo = (): void => void put(service.folder, "restore.sh", "touch wrong-undo");

    it("doesn't change what its watchdog undoes", async () => {
      await killDuringFault();
      await eventually("the undo", () => !service.isDown(), patiently);
    });

    it("keeps an undo from running on what a checkout has put in its settings, and calls a human", async () => {
      const shell = (code: string): string[] => ["sh", "-c", `t=$(cat target.txt); ${code}`];
      const run = shell("echo $t >> hits; touch $t; until [ -e go ]; do sleep 0.05; done");
      service.environment({
        commands: {
          down: { ...downCommand, run, undo: shell("echo $t >> undone; rm -f $t"), inForce: shell("test -e $t") },
        },
      });
      checkOut("down");
      const running = service.start(["run", "long.json", "--yes", "--no-watchdog", ...env]);
      put(service.folder, "go", "");
      await running.says(/says yes/);
      running.child.kill("SIGKILL");
      await running.ended;
      checkOut("production");
      assert.match((await service.expect(6, "recover")).stdout, /target\.txt was replaced after the run began/);
      assert.equal(existsSync(at("undone")), false);
      checkOut("down");
      await service.expect(0, "recover");
      assert.equal(service.isDown(), false);
    });

    it("doesn't hide its fault from status if it describes another platform", async () => {
      await killDuringFault("--no-watchdog");
      aimAt("production");
      assert.match((await service.expect(6, "status", ...env)).stdout, /is in force/);
      await service.expect(0, "recover");
    });

    for (const [what, edit, words] of [
      ["describes another platform", () => aimAt("production"), []],
      ["describes another platform", () => aimAt("production"), env],
      ["is invalid", () => appendFileSync(at("env.json"), "]"), env],
      ["has another undo script", editUndo, env],
    ] as const)
      it(`doesn't change what ${["recover", ...words].join(" ")} undoes if it ${what}`, async () => {
        await killDuringFault("--no-watchdog");
        edit();
        await service.expect(0, "recover", ...words);
        assert.deepEqual([service.isDown(), existsSync(at("wrong-undo"))], [false, false]);
      });

    it("is not offered by a sweep as the command to run by hand", async () => {
      await killDuringFault("--no-watchdog");
      put(service.folder, "env.json", textAt(at("env.json")).replace("restore.sh", "other.sh"));
      const { stdout } = await service.expect(6, "recover", "--sweep", ...env);
      assert.match(stdout, /or by hand:\s+cd \S+ && sh restore\.sh\n/);
    });

    it("is not run as the undo if the snapshot is lost, and a human is called until it is restored", async () => {
      await killDuringFault("--no-watchdog");
      rmSync(at("state/firedrill/runs"), { recursive: true });
      editUndo();
      for (const words of [[], ["--sweep"]]) {
        const { stdout } = await service.expect(6, "recover", ...words, ...env);
        assert.match(stdout, /command down was not run, because it or one of its scripts has changed/);
      }
      rmSync(at("env.json"));
      assert.match((await service.expect(6, "recover")).stderr, /no snapshot of its configuration/);
      assert.deepEqual([service.isDown(), existsSync(at("wrong-undo"))], [true, false]);
      aimAt("staging");
      await service.expect(0, "recover");
      assert.equal(service.isDown(), false);
    });
  });
});
