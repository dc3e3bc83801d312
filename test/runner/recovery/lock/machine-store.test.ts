import assert from "node:assert/strict";
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { realClock } from "../../../../runner/core/clock.ts";
import { fileStore } from "../../../../runner/recovery/lock/file-store.ts";
import { lockName, locksOfMachine, machineStore } from "../../../../runner/recovery/lock/machine-store.ts";
import type { LockStore } from "../../../../runner/recovery/lock/record.ts";
import { handOver, notBelieved } from "./another-user.ts";
import { takeIn } from "./any-store.ts";
import { scratchFolder } from "../../scratch.ts";
import { eventually } from "../../../eventually.ts";

const name = lockName("0123456789abcdef");

/** A fake machine: a shared temporary folder, and the login's runtime folder. */
function machine(): { shared: string; login: string; store: LockStore } {
  const folder = scratchFolder();
  const [shared, login] = [join(folder, "tmp"), join(folder, "login")];
  mkdirSync(shared);
  mkdirSync(login, { mode: 0o700 });
  return {
    shared,
    login,
    store: machineStore(name, { TMPDIR: shared, XDG_RUNTIME_DIR: login }, realClock),
  };
}

describe("the lock of an environment, on a shared machine", () => {
  let here: ReturnType<typeof machine>;
  beforeEach(() => void (here = machine()));

  /** As in version 0.1. */
  const released = (): LockStore => fileStore(join(here.shared, name), realClock);

  it("is in a private folder", async () => {
    const lock = await takeIn(here.store, "run-1");
    assert.equal(here.store.where, `lock ${join(here.login, "firedrill/.locks", name)}`);
    for (const path of ["firedrill", "firedrill/.locks"])
      assert.equal(lstatSync(join(here.login, path)).mode & 0o777, 0o700, path);
    await lock.release();
    assert.deepEqual([...readdirSync(join(here.login, "firedrill/.locks")), ...readdirSync(here.shared)], []);
  });

  it("is named by an existing file, for a user whose own folder differs", async () => {
    const lock = await takeIn(here.store, "run-1");
    const elsewhere = join(here.login, "other");
    mkdirSync(elsewhere, { mode: 0o700 });
    assert.deepEqual(
      locksOfMachine({ TMPDIR: here.shared, XDG_RUNTIME_DIR: elsewhere }, realClock).map(({ where }) => where),
      [`lock ${join(here.shared, name)}`],
    );
    await lock.release();
  });

  it("excludes version 0.1, and is excluded by it", async () => {
    const ours = await takeIn(here.store, "run-1");
    await assert.rejects(takeIn(released(), "run-2"), /run run-1 .* is in progress/);
    await ours.release();
    const theirs = await takeIn(released(), "run-2");
    await assert.rejects(takeIn(here.store, "run-3"), /run run-2 .* is in progress/);
    assert.deepEqual(
      await Promise.all(
        locksOfMachine({ TMPDIR: here.shared, XDG_RUNTIME_DIR: here.login }, realClock).map(
          async (store) => (await store.read())?.run,
        ),
      ),
      ["run-2"],
    );
    await theirs.release();
  });

  it("is the same for a user with and without a login", async () => {
    const lock = await takeIn(here.store, "run-1");
    await assert.rejects(
      takeIn(machineStore(name, { TMPDIR: here.shared }, realClock), "run-2"),
      /run run-1 .* is in progress/,
    );
    await lock.release();
  });

  it("outlives the login's runtime folder", async () => {
    const lock = await takeIn(here.store, "run-1");
    rmSync(here.login, { recursive: true });
    await assert.rejects(takeIn(here.store, "run-2"), /run run-1 .* is in progress/);
    assert.equal(lock.ended.aborted, false);
    await here.store.change((held) => held && { ...held, stop: { by: "kim@desk", at: "now" } });
    await eventually("the lock to end", () => lock.ended.aborted);
    assert.match(String(lock.ended.reason), /firedrill stop, by kim@desk/);
    await lock.release();
  });

  it("of another user blocks a run, whatever the file says, but not an undo", async () => {
    const path = join(here.shared, name);
    writeFileSync(path, "whatever");
    handOver(path);
    const refused = await takeIn(here.store, "run-1").then(
      () => assert.fail("it was taken"),
      (error: Error) => error.message,
    );
    assert.match(refused, notBelieved);
    assert.match(refused, /they seem to be running a drill .* set your own lock in the environment file/);
    await (await takeIn(here.store, "run-1", { restoring: true })).release();
    assert.equal(readFileSync(path, "utf8"), "whatever");
  });

  it("of another user is reported but blocks nothing once it is no longer renewed", async () => {
    const path = join(here.shared, name);
    writeFileSync(path, "whatever");
    handOver(path, 61_000);
    const lock = await takeIn(here.store, "run-1");
    assert.match(here.store.others!()!.says, /it is ignored, and blocks nobody$/);
    await assert.rejects(takeIn(here.store, "run-2"), /run run-1 .* is in progress/);
    await lock.release();
    assert.ok(existsSync(path));
  });

  it("of a dead run is free even if its pid was reused @linux", async () => {
    const lock = await takeIn(here.store, "run-1");
    await here.store.change((held) => held && { ...held, startTime: held.startTime! - 1 });
    await assert.rejects(takeIn(here.store, "run-2"), /run run-1 died holding the lock/);
    await lock.release();
  });
});
