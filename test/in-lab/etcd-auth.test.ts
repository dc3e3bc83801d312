import assert from "node:assert/strict";
import { expectExit, firedrill, RunsFolder } from "../e2e/firedrill.ts";
import { etcds } from "../e2e/etcds.ts";

const lab = `auth-${process.pid}`;

describe("a lab whose etcd wants a user and a password", () => {
  let runs: RunsFolder;
  before(async () => {
    runs = new RunsFolder();
    // The newest tells its state to nobody without a token.
    await expectExit(0, "lab", "up", "--lab", lab, "--etcd-auth", "--etcd", etcds.at(-1)!.program);
  });
  after(async () => {
    await firedrill("lab", "down", "--lab", lab);
    runs.remove();
  });

  it("lets in who has them, as its environment file does", async () => {
    const etcdctl = ["lab", "exec", "--lab", lab, "--", "etcdctl"];
    assert.match((await expectExit(0, ...etcdctl, "put", "a", "b")).stdout, /^OK$/m);
    const stranger = await firedrill(...etcdctl, "put", "a", "b", "--user", "root:guessed");
    assert.notEqual(stranger.code, 0);
    assert.match((await expectExit(0, "whole", "--lab", lab)).stdout, /is healthy/);
  });

  it("loses its leader, and keeps its promises", async () => {
    const { code, stdout } = await firedrill("run", "etcd-leader-loss", "--lab", lab, "--yes", "--out", runs.path);
    // A machine that was too busy to tell says nothing against etcd.
    assert.ok([0, 4].includes(code), stdout);
    assert.match(stdout, /every member is back and caught up/);
    const { stdout: status } = await expectExit(0, "lab", "reset", "--lab", lab);
    assert.match(status, /is healthy again/);
  });
});
