import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { readRecords } from "../../runner/campaigns/schedule/state-file.ts";
import { tempFolder, textAt } from "../scratch.ts";
import { collect, type Running } from "./firedrill.ts";
import { eventually, patiently } from "../eventually.ts";

describe("a scheduler, as a process", function () {
  this.timeout("5m");

  let folder: string;
  let state: string;
  let out: string;
  const began = Date.now();
  beforeEach(() => {
    folder = tempFolder();
    [state, out] = [join(folder, "state"), join(folder, "runs")];
    mkdirSync(out);
  });

  const start = (env: NodeJS.ProcessEnv = {}): Running =>
    collect(
      spawn(
        process.execPath,
        [join(import.meta.dirname, "../cli/schedule/scheduler-process.ts"), state, out, String(began)],
        { stdio: ["ignore", "pipe", "pipe"], env: { ...process.env, NODE_NO_WARNINGS: "1", ...env } },
      ),
    );
  const started = (): string[] => textAt(out, "started.log").trim().split("\n");

  it("runs each slot in its own process, and stops the current drill when it is stopped", async () => {
    const one = start({ STAND_IN_TAKES_MS: "60000" });
    await one.says(/drill small of slot \S+ begins/);
    // Wait until the drill can receive the signal.
    await eventually("the run to start", () => existsSync(join(out, "started.log")), patiently);
    one.child.kill("SIGTERM");
    assert.equal((await one.ended).code, 130);
    const records = await readRecords(state);
    assert.deepEqual(
      records.slice(-3).map(({ type }) => type),
      ["finished", "ended", "stopped"],
    );
    const finished = records.find((record) => record.type === "finished")!;
    assert.equal(finished.exit, 130);
    assert.match(finished.run!, /runs\/\d{8}T\d{6}Z-small-[0-9a-f]{4}$/);
    assert.match(started()[0]!, /^(\d+) small \1-cafe$/);
  });

  it("refuses to share its state with a second one", async () => {
    const one = start();
    await one.says(/slot often@/);
    const second = await start().ended;
    assert.equal(second.code, 3);
    assert.match(
      second.stderr,
      /^refused: another scheduler is using the state in \S+ \(process \d+ on \S+, since \S+\); stop it first \(SIGTERM\), or give another --state$/m,
    );
    one.child.kill("SIGTERM");
    await one.ended;
  });

  it("runs no slot twice after being killed at any instant, and reports the interrupted run", async () => {
    // Claimed, planned, with its drill just begun, in the middle of it, and just ended.
    for (const [says, afterMs] of [
      [/slot often@/, 0],
      [/slot often@/, 150],
      [/begins/, 0],
      [/begins/, 300],
      [/has ended/, 0],
    ] as const) {
      const one = start();
      await one.says(says);
      await wait(afterMs);
      one.child.kill("SIGKILL");
      await one.ended;
    }
    const last = start();
    await last.says(/ended: often@/);
    last.child.kill("SIGTERM");
    await last.ended;
    const seeds = started().map((line) => line.split(" ")[0]!);
    assert.equal(new Set(seeds).size, seeds.length, `a slot was run twice:\n${started().join("\n")}`);
    const records = await readRecords(state);
    const claims = records.flatMap((record) => (record.type === "claimed" ? [record.slot] : []));
    assert.equal(new Set(claims).size, claims.length);
    for (const slot of claims) {
      const ends = records.filter(
        (record) =>
          ["ended", "interrupted", "skipped"].includes(record.type) && "slot" in record && record.slot === slot,
      );
      assert.equal(ends.length, 1, `slot ${slot} has one end`);
    }
    const interrupted = records.filter((record) => record.type === "interrupted");
    assert.ok(interrupted.length > 0, "one of them was killed within a slot");
    for (const { todo } of interrupted) assert.match(todo, /firedrill recover/);
  });

  it("skips a slot that the guard refuses, and says why", async () => {
    const one = start({ STAND_IN_REFUSES: "1" });
    await one.says(/skipped: often@\S+: drill small: refused: too many zones/);
    one.child.kill("SIGTERM");
    await one.ended;
    assert.ok((await readRecords(state)).some((record) => record.type === "skipped"));
  });
});
