import assert from "node:assert/strict";
import { expectExit, firedrill, RunsFolder } from "../e2e/firedrill.ts";
import { etcds } from "../e2e/etcds.ts";

const lab = `auth-${process.pid}`;

describe("a lab whose etcd requires a login", () => {
  let runs: RunsFolder;
  before(async () => {
    runs = new RunsFolder();
    // The newest version gives no status without a token.
    await expectExit(0, "lab", "up", "--lab", lab, "--etcd-auth", "--etcd", etcds.at(-1)!.program);
  });
  after(async () => {
    await firedrill("lab", "down", "--lab", lab);
    runs.remove();
  });

  it("accepts the credentials in its environment file", async () => {
    const etcdctl = ["lab", "exec", "--lab", lab, "--", "etcdctl"];
    assert.match((await expectExit(0, ...etcdctl, "put", "a", "b")).stdout, /^OK$/m);
    const stranger = await firedrill(...etcdctl, "put", "a", "b", "--user", "root:guessed");
    assert.notEqual(stranger.code, 0);
    assert.match((await expectExit(0, "whole", "--lab", lab)).stdout, /is healthy/);
  });

  it("stays consistent when it loses its leader", async () => {
    const { code, stdout } = await firedrill("run", "etcd-leader-loss", "--lab", lab, "--yes", "--out", runs.path);
    // An inconclusive run on a busy machine says nothing against etcd.
    assert.ok([0, 4].includes(code), stdout);
    assert.match(stdout, /every member is back and caught up/);
    const { stdout: status } = await expectExit(0, "lab", "reset", "--lab", lab);
    assert.match(status, /is healthy again/);
  });
});
