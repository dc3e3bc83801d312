import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { eventually, patiently } from "../eventually.ts";
import { afterTest, freePorts, put, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";
import { startLocalEtcd } from "./local-etcd.ts";
import { optedIn } from "../open-policy.ts";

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
    await running.says(/firedrill injects no fault/);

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

/** Writes through one endpoint with etcdctl. `stop` gives the longest time between two acknowledgements. */
function witness(endpoint: string): { stop(): Promise<number> } {
  const stopped = new AbortController();
  const write = () =>
    promisify(execFile)("etcdctl", ["--endpoints", endpoint, "--command-timeout=1s", "put", "w", "1"]);
  const longest = (async () => {
    let [servedMs, longestMs] = [Date.now(), 0];
    while (!stopped.signal.aborted) {
      const [{ status }] = await Promise.allSettled([write()]);
      longestMs = Math.max(longestMs, Date.now() - servedMs);
      if (status === "fulfilled") servedMs = Date.now();
      await sleep(300);
    }
    return longestMs;
  })();
  const stop = () => (stopped.abort(), longest);
  afterTest(async () => void (await stop()));
  return { stop };
}

describe("a drill that hits one of five etcd members", function () {
  this.timeout("3m");

  for (const fault of [
    { kind: "process-kill", restartedBy: "this test" },
    { kind: "process-pause", for: "16s" },
  ])
    it(`has an outage for the clients of another that hangs, and none for the target of ${fault.kind}`, async () => {
      const etcd = await startLocalEtcd(5);
      afterTest(() => etcd.close());
      const statuses = etcd.endpoints.map((endpoint) =>
        execFileSync("etcdctl", ["--endpoints", endpoint, "endpoint", "status", "-w", "json"], { encoding: "utf8" }),
      );
      const idIn = (status: string, key: string): string => new RegExp(`"${key}":(\\d+)`).exec(status)![1]!;
      const [target, other] = statuses.flatMap((status, member) =>
        idIn(status, "member_id") === idIn(status, "leader") ? [] : member,
      ) as [number, number];
      const closed = `127.0.0.1:${(await freePorts(1))[0]!}`;
      const environment = {
        name: "local",
        etcd: {
          endpoints: [...etcd.endpoints, `http://${closed}`],
          clusterId: BigInt(idIn(statuses[0]!, "cluster_id")).toString(16),
        },
        machines: [{ name: "here", address: "127.0.0.1", tags: optedIn }],
        optIn: { tags: optedIn },
        reach: { local: {} },
        limits: { zones: 1, instances: 1, etcdMembersDown: 1 },
      };
      const drill = {
        name: "one-of-five",
        title: "Lose one member of five",
        why: "Another member will hang meanwhile.",
        probes: { writes: { kind: "etcd-write" }, kept: { kind: "etcd-write", readBack: {} } },
        baseline: { for: "2s" },
        faults: [{ id: "member", at: "0s", select: { names: [`m${target}`] }, ...fault }],
        slos: [{ name: "writes never fail for long", probe: "writes", longestOutage: "4s" }],
        limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: "refuse" },
        recovery: { timeout: "60s", stableFor: "2s" },
      };
      const cwd = tempFolder();
      const files = [
        put(cwd, "drill.yaml", JSON.stringify(drill)),
        "--env",
        put(cwd, "env.yaml", JSON.stringify(environment)),
      ];
      const witnesses = etcd.endpoints.map(witness);
      const running = startFiredrill(["run", ...files, "--yes"], { cwd });
      const journal = () =>
        globSync("runs/*/journal.ndjson", { cwd })
          .map((path) => textAt(cwd, path))
          .join("");
      await Promise.race([
        eventually("the fault", () => journal().includes('"fault.injected"'), patiently),
        running.ended.then((ended) => expectEnded(1, ["run"], ended)),
      ]);

      await etcd.pause(other);
      await sleep(10_000);
      etcd.resume(other);
      await sleep(3_000);
      if (fault.kind === "process-kill") etcd.start(target);

      expectEnded(1, ["run"], await running.ended);
      const gapsMs = await Promise.all(witnesses.map((one) => one.stop()));
      assert.deepEqual(
        gapsMs.flatMap((ms, member) => (ms >= 10_000 ? member : [])),
        [target, other],
      );
      const report = JSON.parse(textAt(cwd, globSync("runs/*/report.json", { cwd })[0]!)) as JudgedRun;
      const outages = report.probes[0]!.streams[0]!.outages.filter(({ partial }) => partial?.clients);
      assert.deepEqual(
        outages.map(({ partial }) => partial!.clients),
        [[`member ${new URL(etcd.endpoints[other]!).host}`]],
      );
      const untested = report.verdict.unchecked!.filter(({ code }) => code === "ways");
      assert.deepEqual(
        untested.map(({ names, why }) => [...names, why]),
        [
          [closed, "no healthy voting member was identified there at the start"],
          [new URL(etcd.endpoints[other]!).host, "it took no writes, which is no outage with readBack"],
        ],
      );
      const { min, max } = outages[0]!.length;
      assert.ok(min <= gapsMs[other]! && max >= 10_000, `${min} to ${max} ms, and ${gapsMs[other]} ms for etcdctl`);
    });
});
