import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import diskFail from "../../runner/faults/machines/disk-fail/disk-fail.ts";
import diskSlow from "../../runner/faults/machines/disk-slow/disk-slow.ts";
import type { FaultPlan } from "../../runner/core/index.ts";
import { DiskUser } from "./disk-user.ts";
import { faultHere } from "./fault-here.ts";
import { eventually, patiently } from "../eventually.ts";

/** Far longer than a real disk takes, however busy. */
const delay = "2s";
const isSlow = (took: number | string): boolean => typeof took === "number" && took >= 2_000;

describe("a disk that is slow or fails for one process", () => {
  const slow = faultHere(diskSlow);
  const fail = faultHere(diskFail);
  let user: DiskUser;
  let plan: FaultPlan | undefined;
  beforeEach(async () => void (user = await DiskUser.start()));
  afterEach(async () => {
    if (plan) await slow.undo(plan);
    plan = undefined;
    await user.stop();
  });

  const slowDown = async (spec: Record<string, unknown> = {}): Promise<FaultPlan> => {
    plan = await slow.plan({ delay, process: { port: user.port }, ...spec });
    assert.deepEqual(plan.objections, []);
    await slow.inject(plan);
    return plan;
  };

  it("delays flushes, is observed through the calls it hit, and leaves the process as it was", async () => {
    const begun = await slowDown();
    assert.match(begun.says, /^delay fsync of shop on peer-1 by 2s/);
    assert.equal((await slow.observe(begun))[0]!.took, false, "nothing was flushed yet");
    const { write, fsync } = await user.ask();
    assert.ok(isSlow(fsync) && !isSlow(write), `fsync took ${fsync}, and write ${write}`);
    assert.equal((await slow.observe(begun))[0]!.took, true);

    await slow.undo(begun);
    assert.deepEqual(user.tracers(), []);
    assert.ok(!isSlow((await user.ask()).fsync));
  });

  it("also hits the process that replaces it", async () => {
    await slowDown();
    await user.restart();
    await user.until(({ fsync }) => isSlow(fsync));
  });

  it("is observed while a call hangs, and ends at once if strace is killed, sparing the process", async () => {
    await slowDown({ delay: "10m" });
    const answer = user.ask();
    await eventually("the hanging call", async () => (await slow.observe(plan!))[0]!.took, patiently);
    for (const tracer of user.tracers()) process.kill(tracer, "SIGKILL");
    await answer;
    assert.deepEqual(user.tracers(), []);
  });

  it("is undone even if strace hangs", async () => {
    const begun = await slowDown();
    for (const tracer of user.tracers()) process.kill(tracer, "SIGSTOP");
    await slow.undo(begun);
    assert.deepEqual(user.tracers(), []);
    assert.ok(!isSlow((await user.ask()).fsync));
  });

  it("can delay only writes to files", async () => {
    await slowDown({ calls: ["write"] });
    const { write, fsync } = await user.ask();
    assert.ok(isSlow(write) && !isSlow(fsync), `fsync took ${fsync}, and write ${write}`);
  });

  it("refuses a process that is already traced", async () => {
    const other = spawn("strace", ["-f", "-o", "/dev/null", "-p", String(user.pid)], {
      stdio: ["ignore", "ignore", "pipe"],
    });
    await once(other.stderr, "data");
    const { objections } = await slow.plan({ process: { port: user.port } });
    other.kill("SIGTERM");
    await once(other, "exit");
    assert.match(
      objections.join(),
      new RegExp(`^peer-1: shop \\(${user.pid}\\) is already traced by strace \\(${other.pid}\\)$`),
    );
  });

  it("fails with the error that the drill names", async () => {
    const failing = await fail.plan({ error: "ENOSPC", process: { port: user.port } });
    assert.deepEqual(failing.objections, []);
    try {
      await fail.inject(failing);
      const { write, fsync } = await user.ask();
      assert.equal(typeof write, "number");
      assert.equal(fsync, "ENOSPC");
      assert.equal((await fail.observe(failing))[0]!.took, true);
    } finally {
      await fail.undo(failing);
    }
    assert.equal(typeof (await user.ask()).fsync, "number");
  });
});
