import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { afterTest, put, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";
import { startLocalEtcd } from "./local-etcd.ts";

describe("an etcd that firedrill only watches", function () {
  this.timeout("3m");

  it("has an outage for the clients of a follower that hangs, and none when that is killed", async () => {
    const etcd = await startLocalEtcd(3);
    afterTest(() => etcd.close());
    const cwd = tempFolder();
    const firedrill = (...args: string[]) => startFiredrill(args, { cwd });
    expectEnded(0, ["init"], await firedrill("init", "--etcd", etcd.endpoints[0]!).ended);
    const drill = {
      name: "watch",
      title: "Watch etcd",
      why: "A member will hang.",
      probes: { writes: { kind: "etcd-write" } },
      baseline: { for: "2s" },
      faults: [],
      observe: "22s",
      slos: [{ name: "writes never fail for long", probe: "writes", longestOutage: "4s" }],
      recovery: { timeout: "30s", stableFor: "2s" },
    };
    const running = firedrill("run", put(cwd, "drill.yaml", JSON.stringify(drill)), "--yes");
    await running.says(/fault others: nothing is broken/);

    const statusOf = (endpoint: string): string =>
      execFileSync("etcdctl", ["--endpoints", endpoint, "endpoint", "status"], { encoding: "utf8" });
    const follower = etcd.endpoints.findIndex((endpoint) => statusOf(endpoint).split(", ")[4] === "false");
    const beforeMs = Date.now();
    await etcd.pause(follower);
    await sleep(10_000);
    etcd.resume(follower);
    const pausedMs = Date.now() - beforeMs;
    await sleep(4_000);
    await etcd.kill(follower);
    await sleep(5_000);
    etcd.start(follower);

    expectEnded(1, ["run"], await running.ended);
    const report = JSON.parse(textAt(cwd, globSync("runs/*/report.json", { cwd })[0]!)) as JudgedRun;
    const outages = report.probes[0]!.streams[0]!.outages.filter(({ partial }) => partial?.clients);
    assert.deepEqual(
      outages.map(({ partial }) => partial!.clients),
      [[`member ${new URL(etcd.endpoints[follower]!).host}`]],
    );
    const { min, max } = outages[0]!.length;
    assert.ok(min <= pausedMs && max >= 10_000, `${min} to ${max} ms, for a pause of ${pausedMs} ms`);
  });
});
