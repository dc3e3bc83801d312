import assert from "node:assert/strict";
import { hostname } from "node:os";
import { isBelow } from "../../../cli/platform/locks.ts";
import { theOneMeant } from "../../../cli/stop/stop.ts";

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
