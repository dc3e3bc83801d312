import assert from "node:assert/strict";
import { hostname } from "node:os";
import { join } from "node:path";
import { mock } from "node:test";
import { isBelow } from "../../../cli/platform/locks.ts";
import { stop, theOneMeant } from "../../../cli/stop/stop.ts";
import type { LockRecord, LockStore } from "../../../runner/recovery/index.ts";

const held = (run: string, folder: string, host = hostname()) => ({
  record: { run, environment: `env-${run}`, folder: `${folder}/runs/${run}`, host },
});

describe("firedrill stop without a name", () => {
  const meant = (folder: string, ...all: ReturnType<typeof held>[]): string =>
    theOneMeant(all, ({ record }) => isBelow(record, folder)).record.run;

  it("means the run of the folder that it is called in, whatever else runs on this machine", () => {
    assert.equal(meant("/home/a", held("a", "/home/a"), held("b", "/home/b"), held("c", "/home/ab")), "a");
  });

  it("means the only run there is, from any folder", () => {
    assert.equal(meant("/somewhere", held("a", "/home/a")), "a");
  });

  it("does not take the same folder of another machine for this one", () => {
    assert.equal(meant("/home/a", held("a", "/home/a", "another"), held("b", "/home/a")), "b");
  });

  it("is told of the runs of others, and ends none of them, where there are several and none belongs to this folder", () => {
    assert.throws(
      () => meant("/home/c", held("a", "/home/a"), held("b", "/home/b")),
      /^ExpectedError: several runs are under way, and none belongs to this folder or its environment; choose one/,
    );
  });

  it("asks which one where it cannot be told, and lists those that it may mean", () => {
    assert.throws(
      () => meant("/home/a", held("a", "/home/a"), held("b", "/home/a"), held("c", "/home/c")),
      (error: Error) => {
        assert.match(
          error.message,
          /--run.*--env or --lab:\n {2}a in env-a, kept in \/home\/a\/runs\/a\n {2}b in env-b/,
        );
        return !error.message.includes("env-c");
      },
    );
  });
});

describe("firedrill stop", () => {
  const folder = join(import.meta.dirname, "../../released/stored/pod-kill");
  const record = { run: "a", host: hostname(), pid: 1, folder } as LockRecord;

  /** @param locks what the lock holds at each look, until it is free */
  async function printed(...locks: LockRecord[]): Promise<string> {
    const store = { change: async () => record, read: async () => locks.shift() } as unknown as LockStore;
    const write = mock.method(process.stdout, "write", () => true);
    await stop({ store, record }).finally(() => write.mock.restore());
    assert.deepEqual(locks, [], "it stopped looking too early");
    return write.mock.calls.map((call) => String(call.arguments[0])).join("");
  }

  it("says that a kill has no undo", async () => {
    assert.match(await printed(), /^fault \S+ has no undo: the platform has to recover by itself/m);
  });

  it("waits while a watchdog on another machine holds the lock to undo the run", async () => {
    const undoing = { ...record, host: "elsewhere", pid: 2, undoing: true, renewed: new Date().toISOString() };
    assert.match(await printed(undoing, undoing), /^run a has ended/m);
  });
});
