import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { put, textAt } from "../scratch.ts";
import { dueOnce } from "./due-once.ts";
import { startSmallService, type SmallService } from "./small-service.ts";
import { openMachines } from "../open-policy.ts";

describe("a drill whose fault has a lasting side effect", function () {
  this.timeout("4m");
  let service: SmallService;
  const has = (file: string): boolean => existsSync(join(service.folder, file));
  beforeEach(async () => {
    service = await startSmallService();
    // No probe watches the cache, and no fault is aimed at it.
    put(service.folder, "cache-up", "");
    service.environment({
      reach: { local: {} },
      machines: [{ name: "cache-1", address: "127.0.0.1", roles: ["cache"] }],
      ...openMachines,
      healthChecks: { cache: { among: { role: "cache" }, command: "ping" } },
      commands: {
        ping: { run: ["test", "-e", "cache-up", "-a", "-n", "$name"], use: "lookup" },
        down: {
          run: ["sh", "-c", "touch down; echo >> injected; rm -f cache-up"],
          undo: ["rm", "-f", "down"],
          inForce: ["test", "-e", "down"],
          hits: { external: ["service"] },
        },
      },
      notify: { slack: { team: { url: `${service.url}slack-hook-of-the-team` } } },
    });
    const drill = JSON.parse(textAt(service.folder, "short.json")) as object;
    const slos = [{ name: "it is back", probe: "service", recoversWithin: "8s", outageUntilUndo: "expected" }];
    put(
      service.folder,
      "short.json",
      JSON.stringify({ ...drill, slos, recovery: { timeout: "8s", stableFor: "500ms" } }),
    );
    const drills = [{ drill: "./short.json" }, { drill: "./short.json" }];
    const cron = dueOnce();
    const schedule = ["a", "b"].map((name) => ({ name, cron, drills }));
    const day = { name: "day", title: "A day", timeZone: "UTC", countdown: "0s", onBroken: "go-on", drills, schedule };
    put(service.folder, "day.json", JSON.stringify(day));
  });
  afterEach(() => service.close());

  async function expectStop(kind: string, ...words: string[]): Promise<string> {
    const { stdout } = await service.expect(6, ...words, "--env", "env.json");
    assert.deepEqual([textAt(service.folder, "injected"), has("down")], ["\n", false], "one fault, and that undone");
    assert.match(stdout, /cache on cache-1 is not healthy/);
    const notices = service.posted.filter(({ body }) => body.includes("a human is needed"));
    assert.equal(notices.length, 1);
    assert.match(notices[0]!.body, new RegExp(`${kind} \\S+ has stopped.* left the environment unhealthy: cache on`));
    return stdout;
  }

  it("ends an unattended game day, which can be resumed after the repair", async () => {
    const stdout = await expectStop("game day", "gameday", "run", "day.json", "--yes");
    assert.match(stdout, /Exit code 6: the platform was left unhealthy/);
    put(service.folder, "cache-up", "");
    rmSync(join(service.folder, "injected"));
    service.posted.length = 0;
    const resume = ["gameday", "run", "--resume", /--resume (\S+)/.exec(stdout)![1]!, "--yes"];
    assert.match(await expectStop("game day", ...resume), /2 of 2 drills run/);
    assert.match((await service.expect(2, ...resume, "--env", "env.json")).stderr, /nothing left to do/);
  });

  it("ends a schedule's slot, and keeps the next from starting", async () => {
    const stdout = await expectStop("scheduled slot", "gameday", "schedule", "day.json", "--once", "--state", "slots");
    assert.match(stdout, /skipped: b@\S+ the environment was not healthy before/);
    assert.match(service.posted.at(-1)!.body, /skipped: b@/);
    assert.doesNotMatch(stdout, /missed/);
  });

  it("ends a margin @nightly", async () => {
    await expectStop("margin", "margin", "short.json", "--vary", "faults.away.for=500ms..3s", "--yes");
  });
});
