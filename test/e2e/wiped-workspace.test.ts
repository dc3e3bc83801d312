import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, globSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../eventually.ts";
import { put, tempFolder, textAt } from "../scratch.ts";
import type { Running } from "./firedrill.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";

describe("a run whose checkout is deleted", function () {
  this.timeout("5m");
  let service: SmallService;
  const where = ["--env", "checkout/env.json", "--out", "checkout/runs"];
  const at = (...path: string[]): string => join(service.folder, ...path);
  const wipe = (path = "checkout"): void => rmSync(at(path), { recursive: true, maxRetries: 10 });
  const copies = (): string[] => readdirSync(at("state/firedrill/runs"));
  const notices = (about: string): string[] =>
    service.posted
      .map(({ body }) => JSON.parse(body) as Record<string, string>)
      .flatMap((one) => (one["about"] === about ? one["says"]! : []));

  /** Its undo is a script that needs its neighbour, waits while the file `slow` exists, and fails while `stuck` does. */
  const checkOut = (more: object = {}): void => {
    put(at("checkout"), "bin/lib.sh", `down=${at("down")}; stuck=${at("stuck")}; slow=${at("slow")}`);
    const script = (name: string, text: string) =>
      put(at("checkout"), `bin/${name}.sh`, `#!/bin/sh\n. "$(dirname "$0")/lib.sh"\n${text}\n`, 0o755);
    script("cut", 'touch "$down"');
    script("mend", 'while [ -e "$slow" ]; do echo > "$slow.seen"; sleep 0.1; done; [ ! -e "$stuck" ] && rm -f "$down"');
    script("check", 'test -e "$down"');
    service.environment({
      commands: {
        down: { ...downCommand, run: ["bin/cut.sh"], undo: ["bin/mend.sh"], inForce: ["sh", "bin/check.sh"] },
      },
      notify: { webhooks: { pager: { url: service.url, secret: "0123456789abcdef0123" } } },
      ...more,
    });
    put(at("checkout"), "env.json", textAt(at("env.json")));
  };
  const start = async (...flags: string[]): Promise<Running> => {
    const run = service.start(["run", "long.json", ...where, "--yes", ...flags], { FIREDRILL_JOB: "7" });
    await run.says(/says yes/);
    return run;
  };
  const kill = async ({ child, ended }: Running): Promise<void> => void (child.kill("SIGKILL"), await ended);

  beforeEach(async () => (service = await startSmallService()));
  afterEach(() => service.close());

  it("is undone by its watchdog, even if that was retrying, and nothing exits with 0 until then", async () => {
    const store = tempFolder();
    checkOut({ store });
    put(service.folder, "stuck", "");
    await kill(await start("--undo-timeout", "5s"));
    await eventually("the first notice", () => notices("broken").length > 0, 120_000);
    wipe();
    assert.match((await service.expect(6, "status", "--out", "checkout/runs")).stdout, /fault away/);
    assert.match((await service.expect(6, "recover", "--job", "7", "--yes", ...where)).stdout, /^NOT UNDONE/);
    assert.equal(service.isDown(), true);

    wipe("stuck");
    await eventually("the end of the cleanup", () => copies().every((name) => name.includes(".job-")), 120_000);
    assert.deepEqual([service.isDown(), existsSync(at("checkout"))], [false, false]);
    assert.match(notices("abort").join("\n"), /^Run \S+ in small died .* \(by firedrill watchdog\)\.$/);
    assert.match(notices("broken").at(-1)!, /^Undone in small/);
    assert.equal(globSync(join(store, "runs/small/index/*.json")).length, 1);
    await service.expect(0, "recover", "--job", "7", "--yes", ...where);
    assert.deepEqual(copies(), []);
  });

  for (const words of [
    ["--out", "checkout/runs"],
    ["--env", "checkout/env.json"],
    ["--job", "7", "--yes", ...where, "--env-from", "main"],
    ["--job", "7"],
  ])
    it(`is undone without a watchdog by recover ${words.join(" ")}`, async () => {
      checkOut();
      await kill(await start("--no-watchdog"));
      wipe();
      const { stdout } = await service.expect(0, "recover", ...words);
      assert.match(stdout, /^undone: fault away: ran \S+\/mend\.sh$/m);
      assert.deepEqual([service.isDown(), notices("abort").length], [false, 1]);
      assert.deepEqual(
        copies().filter((name) => !name.includes(".job-")),
        [],
      );
    });

  it("is undone with the copy of a data file if the checkout's folder is only emptied", async () => {
    const given = (action: string) => ["sh", "-c", `xargs ${action} < "$1"`, "sh", "data/files.txt"];
    checkOut({
      commands: {
        down: { ...downCommand, run: given("touch"), undo: given("rm -f"), inForce: ["test", "-e", at("down")] },
      },
    });
    put(at("checkout"), "data/files.txt", at("down"));
    put(at("checkout"), ".git/HEAD", "");
    await kill(await start("--no-watchdog", "--undo-timeout", "5s"));
    for (const name of globSync(at("checkout/*"))) rmSync(name, { recursive: true });
    await service.expect(0, "recover", "--out", "checkout/runs");
    assert.deepEqual([service.isDown(), readdirSync(at("checkout"))], [false, [".git"]]);
  });

  it("is undone by its watchdog if the state folder goes too, and the cleanup step fails until then", async () => {
    checkOut();
    put(service.folder, "stuck", "");
    await kill(await start("--undo-timeout", "5s"));
    await eventually("the first notice", () => notices("broken").length > 0, 120_000);
    for (const gone of ["checkout/runs", "state"]) wipe(gone);
    await eventually(
      "the rescued journal",
      () => globSync(at("tmp/firedrill-run-*/*/journal.ndjson")).length > 0,
      120_000,
    );
    assert.match((await service.expect(6, "recover", "--job", "7", "--yes", ...where)).stderr, /recover/);
    await service.expect(0, "recover", "--job", "8", "--yes", ...where);
    wipe("stuck");
    await eventually("the undo", () => notices("abort").length > 0, 120_000);
    assert.equal(service.isDown(), false);
  });

  it("makes the cleanup step wait for its watchdog if the state folder goes too", async () => {
    checkOut();
    put(service.folder, "slow", "");
    const run = await start();
    const { pid } = run.child;
    const openInChildren = (): string =>
      textAt(`/proc/${pid}/task/${pid}/children`)
        .split(" ")
        .map((child) => spawnSync("ls", ["-l", `/proc/${child}/fd`], { encoding: "utf8" }).stdout)
        .join("");
    await eventually("the watchdog to open the journal", () => openInChildren().includes("journal.ndjson"), 120_000);
    for (const gone of ["checkout/runs", "state"]) wipe(gone);
    await kill(run);
    await eventually("the undo to begin", () => existsSync(at("slow.seen")), 120_000);
    const step = service.start(["recover", "--job", "7", "--yes", ...where]);
    await step.says(/waiting for it to end/);
    assert.equal(service.isDown(), true);
    wipe("slow");
    assert.deepEqual([(await step.ended).code, service.isDown()], [0, false]);
    await eventually("the notice", () => notices("abort").length > 0, 120_000);
  });

  it("is stopped by the cleanup step if it lives and no record is left, but not by another pipeline's", async () => {
    checkOut();
    const run = await start();
    for (const gone of ["checkout/runs", "state"]) wipe(gone);
    await service.expect(0, "recover", "--job", "7", "--env", "checkout/env.json", "--out", "elsewhere");
    assert.equal(service.isDown(), true);
    await service.expect(0, "recover", "--job", "7", "--yes", ...where);
    assert.equal(service.isDown(), false);
    await run.ended;
  });

  it("fails the job's cleanup step if no record is left at all", async () => {
    checkOut();
    await kill(await start("--no-watchdog"));
    for (const gone of ["checkout/runs", "state"]) wipe(gone);
    assert.match((await service.expect(6, "recover", "--job", "7", "--yes", ...where)).stderr, /recover --sweep/);
    wipe();
    assert.match((await service.expect(6, "recover", "--job", "7", "--yes", ...where)).stderr, /recover --sweep/);
    assert.match((await service.expect(4, "recover", "--job", "8", "--yes", ...where)).stderr, /can't tell what job 8/);
  });

  it("still ends with a verdict in the store if it lives, and leaves no copy", async () => {
    const store = tempFolder();
    checkOut({ store });
    const run = await start();
    wipe("checkout/runs");
    run.child.kill("SIGTERM");
    assert.deepEqual([(await run.ended).code, service.isDown()], [130, false]);
    assert.match(textAt(globSync(join(store, "runs/small/index/*.json"))[0]!), /"exitCode":130/);
    assert.deepEqual(
      copies().filter((name) => !name.includes(".job-")),
      [],
    );
  });
});
