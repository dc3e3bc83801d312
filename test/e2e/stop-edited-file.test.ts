import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { eventually, patiently } from "../eventually.ts";
import { put, textAt } from "../scratch.ts";
import { startFiredrill, type Running } from "./firedrill.ts";
import { startSmallService, type SmallService } from "./small-service.ts";

describe("firedrill stop, after the environment file has changed,", function () {
  this.timeout("5m");
  let service: SmallService;
  let running: Running | undefined;
  const at = (...path: string[]): string => join(service.folder, ...path);
  const env = ["--env", "env.json"];
  const mistype = (): void => service.environment({ blackout: [] });
  const withStore = (): void => (mkdirSync(at("store")), service.environment({ store: at("store") }));
  const startRun = async (): Promise<void> => {
    running = service.start(["run", "long.json", ...env, "--yes"]);
    await running.says(/says yes/);
  };
  const expectUndone = async (): Promise<void> => {
    assert.equal(service.isDown(), false);
    assert.equal((await running!.ended).code, 130);
  };
  const expectRefused = async (): Promise<void> =>
    assert.match((await service.expect(3, "run", "short.json", ...env, "--yes")).stderr, /on hold: incident 42/);

  beforeEach(async () => (service = await startSmallService()));
  afterEach(async () => {
    running?.child.kill("SIGTERM");
    await running?.ended;
    service.close();
  });

  it("works as the start notification prints it, despite a typo", async () => {
    service.environment({ notify: { webhooks: { pager: { url: service.url, secret: "0123456789abcdef0123" } } } });
    await startRun();
    const notice = await eventually("the notification", () => service.posted[0], patiently);
    mistype();
    const { stderr } = await service.expect(0, .../firedrill (stop [^"]+)/.exec(notice.body)![1]!.split(" "));
    assert.match(stderr, /env\.json can't be used.*\n.*blackout/);
    await expectUndone();
  });

  it("finds a lock file that only the deleted file named", async () => {
    service.environment({ lock: { file: at("lock") } });
    await startRun();
    rmSync(at("env.json"));
    await service.expect(0, "stop", ...env);
    await expectUndone();
  });

  it("stops the run under its own lock if the file now names another", async () => {
    await startRun();
    withStore();
    assert.match((await service.expect(0, "stop", ...env)).stdout, /still holds the lock that it began with/);
    await expectUndone();
  });

  it("ends a game day in a pause, and says that the store was not reached", async () => {
    withStore();
    put(service.folder, "day.yaml", "{ name: day, title: A day, drills: [{ pause: 1h }, { drill: ./long.json }] }");
    running = service.start(["gameday", "run", "day.yaml", ...env, "--yes"]);
    await running.says(/A pause of 1 h began/);
    mistype();
    assert.match((await service.expect(0, "stop", ...env)).stderr, /the environment's store was not read/);
    await expectUndone();
  });

  it("sets a hold in the store that the run began with", async () => {
    withStore();
    await startRun();
    mistype();
    await service.expect(0, "stop", "--hold", "incident 42", ...env);
    await expectUndone();
    assert.match(textAt(at("store/locks/small.hold")), /incident 42/);
  });

  it("holds only this machine if nothing leads to the store, says so, and exits with 4", async () => {
    mistype();
    assert.match((await service.expect(4, "stop", ...env)).stderr, /a drill on another machine was not reached/);
    const { stderr } = await service.expect(4, "stop", "--hold", "incident 42", ...env);
    assert.match(stderr, /CI and other machines can still run drills/);
    withStore();
    await expectRefused();
    assert.equal(existsSync(at("store/locks/small.hold")), false);
    await service.expect(0, "stop", "--release", ...env);
    await service.expect(0, "plan", "short.json", ...env);
  });

  it("takes an unknown file for a mistyped name, and sets no hold", async () => {
    await service.expect(2, "stop", "--hold", "incident 42", "--env", "evn.json");
    assert.deepEqual(
      readdirSync(at("tmp")).filter((name) => name.endsWith(".hold")),
      [],
    );
  });

  it("first names a run that belongs to another folder, also if this folder's file has a typo", async () => {
    await startRun();
    put(at("elsewhere"), "environments/default.yaml", "nmae: other\n");
    const own = { TMPDIR: at("tmp"), XDG_RUNTIME_DIR: at("login"), XDG_STATE_HOME: at("state") };
    const stop = startFiredrill(["stop"], { cwd: at("elsewhere"), env: { ...process.env, ...own } });
    const { code, stdout, stderr } = await stop.ended;
    assert.equal(code, 0, stderr);
    assert.match(stdout, /^stopping run \S+ in environment small\. It does not belong to this folder/);
    await expectUndone();
  });
});
