import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { exitCodes } from "../../runner/core/index.ts";
import { eventually, patiently } from "../eventually.ts";
import { put, textAt } from "../scratch.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";

describe("the child of a command fault", function () {
  this.timeout("3m");
  let service: SmallService;
  const run = ["run", "short.json", "--env", "env.json", "--yes"];
  const hasStarted = (): boolean => existsSync(join(service.folder, "pid"));
  const pid = (): string => textAt(service.folder, "pid").trim();
  const isRunning = (): boolean =>
    /^\s*[^Z\s]/.test(spawnSync("ps", ["-o", "stat=", "-p", pid()], { encoding: "utf8" }).stdout);

  const inBackground = "sh child.sh & until [ -e pid ]; do sleep 0.05; done";
  /** `timeout` moves into a process group of its own. */
  const underTimeout = "timeout 100 sh child.sh & until [ -e pid ]; do sleep 0.05; done";
  const define = (inject: string, undo: string | undefined, more: object = {}): void => {
    const down = { ...downCommand, run: ["sh", "-c", inject], undo: undo && ["sh", "-c", undo], ...more };
    service.environment({ commands: { down } });
  };

  beforeEach(async () => {
    service = await startSmallService();
    put(service.folder, "child.sh", "echo $$ > pid.new; mv pid.new pid; exec sleep 100");
  });
  afterEach(() => {
    if (hasStarted() && isRunning()) process.kill(Number(pid()), "SIGKILL");
    service.close();
  });

  for (const [when, inject] of [
    ["fails", `${inBackground}; exit 1`],
    ["fails, even in another process group", `${underTimeout}; exit 1`],
    ["times out, even in another process group", `${underTimeout}; wait`],
  ] as const)
    it(`has ended before the undo if the command ${when}`, async () => {
      define(inject, 'ps -o stat= -p "$(cat pid)" > seen; true', { timeout: "3s" });
      await service.expect(exitCodes.aborted, ...run);
      assert.match(textAt(service.folder, "seen"), /^\s*(Z\S*\s*)?$/);
    });

  it("ends if firedrill is killed, even in another process group", async () => {
    define(`${underTimeout}; wait`, "true");
    const { child, ended } = service.start([...run, "--no-watchdog"]);
    await eventually("the child", hasStarted, patiently);
    child.kill("SIGKILL");
    await ended;
    await eventually("the child's end", () => !isRunning());
  });

  it("is left to the undo if the command succeeds", async () => {
    define(`${inBackground}; touch down`, "rm -f down");
    await service.expect(exitCodes.held, ...run);
    assert.equal(isRunning(), true);
  });

  it("stays if the command fails and has no undo that would start it again", async () => {
    define(`${inBackground}; exit 1`, undefined, { selfHealing: true });
    put(service.folder, "short.json", textAt(service.folder, "short.json").replace(',"for":"500ms"}]', "}]"));
    await service.expect(exitCodes.aborted, ...run);
    assert.equal(isRunning(), true);
  });

  it("stays if an undo starts it and then fails", async () => {
    define("touch down", `[ -e pid ] || { ${inBackground}; exit 1; }; rm -f down`);
    await service.expect(exitCodes.held, ...run);
    assert.equal(isRunning(), true);
  });
});
