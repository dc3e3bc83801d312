import assert from "node:assert/strict";
import { expectEnded, expectExit, firedrill, RunsFolder } from "../e2e/firedrill.ts";
import { etcds } from "../e2e/etcds.ts";
import { retryAfterStall } from "../e2e/retry.ts";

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
    const args = ["run", "etcd-leader-loss", "--lab", lab, "--yes", "--out", runs.path];
    expectEnded(0, args, await retryAfterStall(runs.path, () => firedrill(...args)));
    const { probes, slos } = runs.report();
    const consistency = probes.find(({ kind }) => kind === "etcd-consistency")!;
    assert.equal(slos.find(({ probe }) => probe === consistency.name)?.verdict, "held");
    const { stdout: status } = await expectExit(0, "lab", "reset", "--lab", lab);
    assert.match(status, /is healthy again/);
  });
});
