import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { eventually } from "../eventually.ts";
import { textAt } from "../scratch.ts";
import { dueOnce } from "./due-once.ts";
import { collect, main, type Running } from "./firedrill.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";
import { openMachines, optedIn } from "../open-policy.ts";

describe("ending a series of runs", function () {
  this.timeout("4m");
  let service: SmallService;
  beforeEach(async () => (service = await startSmallService()));
  afterEach(() => service.close());
  const env = ["--env", "env.json"];
  const gate = ["gate", "long.json", "--repeat", "2", ...env, "--yes"];
  const at = (name: string): string => join(service.folder, name);
  const write = (name: string, value: object): void => writeFileSync(at(name), JSON.stringify(value));
  const fault = () => eventually("the fault", () => service.isDown(), 120_000);
  const machine = (name: string): NodeJS.ProcessEnv => {
    mkdirSync(at(name), { mode: 0o700, recursive: true });
    return { TMPDIR: at(name), XDG_RUNTIME_DIR: at(name), XDG_STATE_HOME: at(name) };
  };
  const exits = async (code: number, { ended }: Running): Promise<string> => {
    const end = await ended;
    assert.equal(end.code, code, end.stdout + end.stderr);
    return end.stdout + end.stderr;
  };
  const assertOneRunUndone = (): void =>
    assert.deepEqual([service.isDown(), service.runs().filter((run) => run.includes("-long-")).length], [false, 1]);
  /** In a process group of its own. */
  const startGroup = (program: string, ...args: string[]): Running =>
    collect(
      spawn(program, args, {
        cwd: service.folder,
        env: { ...process.env, ...machine("runner") },
        detached: true,
        stdio: ["ignore", "pipe", "pipe"],
      }),
    );

  it("stop on another machine ends a gate, and the job that waits for its lock", async () => {
    mkdirSync(at("shared"));
    service.environment({ store: at("shared") });
    const first = service.start(gate);
    await fault();
    const second = service.start([...gate, "--lock-timeout", "3m", "--junit", "second.xml"], machine("runner"));
    await second.says(/waiting up to .* for the lock/);
    assert.match(
      await exits(0, service.start(["stop", ...env], machine("laptop"))),
      /gate \S+ has ended, and starts no more runs\n.* was waiting for the lock, and will not start/,
    );
    assertOneRunUndone();
    await Promise.all([exits(130, first), exits(130, second)]);
    assert.match(textAt(service.folder, "second.xml"), /cancelled by firedrill stop/);
    assertOneRunUndone();
  });

  it("stop ends a game day in a pause, which status shows", async () => {
    write("day.json", { name: "day", title: "A day", drills: [{ pause: "3m" }, { drill: "./long.json" }] });
    const day = service.start(["gameday", "run", "day.json", ...env, "--yes"]);
    await day.says(new RegExp(`To end it at once, on ${hostname()}: firedrill stop`));
    assert.match((await service.expect(4, "status")).stdout, /^under way +game day \S+ on \S+, between runs$/m);
    assert.match((await service.expect(0, "stop")).stdout, /game day \S+ has ended/);
    assert.match(await exits(130, day), /firedrill stop, by/);
    assert.equal(service.runs().length, 1);
  });

  it("stop ends a slot and the one queued behind it, but not from a machine that doesn't share the lock @nightly", async () => {
    const slot = { cron: dueOnce(), drills: [{ drill: "./long.json" }, { drill: "./long.json" }] };
    write("day.json", {
      name: "day",
      title: "A day",
      timeZone: "UTC",
      onBroken: "go-on",
      schedule: ["a", "b"].map((name) => ({ name, ...slot })),
    });
    const scheduler = service.start(["gameday", "schedule", "day.json", ...env, "--state", "slots", "--once"]);
    await fault();
    assert.match(await exits(4, service.start(["stop", ...env], machine("laptop"))), /has no shared lock/);
    write("other-lock.json", {
      ...(JSON.parse(textAt(service.folder, "env.json")) as object),
      lock: { file: at("lock") },
    });
    assert.match((await service.expect(6, "stop", "--env", "other-lock.json")).stderr, /^NOT STOPPED: fault away/);
    assert.match((await service.expect(0, "stop", ...env)).stdout, /later slots will still run/);
    assert.match(await exits(130, scheduler), /queued behind slot a@/);
    assertOneRunUndone();
  });

  it("betweenKills holds on a fresh runner that only has the schedule's state @nightly", async () => {
    const down = { ...downCommand, hits: { role: "web" } };
    service.environment({
      reach: { local: {} },
      machines: [{ name: "web-1", address: "127.0.0.1", zone: "a", roles: ["web"], tags: optedIn }],
      ...openMachines,
      commands: { down },
    });
    write("short.json", {
      ...(JSON.parse(textAt(service.folder, "short.json")) as object),
      limits: { instances: 1, zones: 1 },
    });
    const runSlot = (name: string) => {
      const schedule = [{ name, cron: dueOnce(), drills: [{ drill: "./short.json" }] }];
      write("day.json", { name: "day", title: "A day", timeZone: "UTC", betweenKills: "20h", schedule });
      return service.start(["gameday", "schedule", "day.json", ...env, "--state", "slots", "--once", "--out", name]);
    };
    await exits(0, runSlot("a"));
    assert.match(await exits(0, runSlot("b")), /skipped: b@.*\(betweenKills\)/);
  });

  it("a refused slot is notified", async () => {
    service.environment({ notify: { slack: { team: { url: `${service.url}slack-hook-of-the-team` } } } });
    write("day.json", {
      name: "day",
      title: "A day",
      timeZone: "UTC",
      schedule: [{ name: "a", cron: dueOnce(), drills: [{ drill: "./long.json" }] }],
    });
    await service.expect(0, "stop", "--hold", "incident 42", ...env);
    await service.expect(3, "gameday", "schedule", "day.json", ...env, "--state", "slots", "--once");
    assert.match(service.posted.at(-1)!.body, /skipped: a@.*on hold: incident 42/);
  });

  it("signals to a gate's whole process group don't cut its undo short, and it writes JUnit", async () => {
    const undo = ["sh", "-c", "echo >> undoing; while [ -e busy ]; do sleep 0.1; done; rm -f down"];
    service.environment({ commands: { down: { ...downCommand, undo } } });
    const running = startGroup(process.execPath, main, ...gate, "--junit", "junit.xml");
    await fault();
    write("busy", {});
    process.kill(-running.child.pid!, "SIGHUP");
    await eventually("the undo", () => existsSync(at("undoing")), 120_000);
    for (const signal of ["SIGINT", "SIGTERM"]) process.kill(-running.child.pid!, signal);
    await running.says(/still undoing/);
    rmSync(at("busy"));
    await exits(130, running);
    assertOneRunUndone();
    assert.equal(textAt(service.folder, "undoing"), "\n");
    assert.match(textAt(service.folder, "junit.xml"), /<\/testsuites>/);
  });
});
