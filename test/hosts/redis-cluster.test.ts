import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { basename, join } from "node:path";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { expectEnded, startFiredrill } from "../e2e/firedrill.ts";
import { afterTest, put, tempFolder, textAt } from "../scratch.ts";
import { startCluster, startPayments, startWitness } from "./platform/redis-cluster.ts";

const environment = (name: string, port: number): string => `name: ${name}
traffic: { hosts: [127.0.0.1], maxRate: 30/s, maxRequests: 100000 }
commands:
  stop-master:
    run: [redis-cli, -p, "${port}", shutdown, save]
    undo: [sh, -c, "test -e 0.pid || redis-server 0.conf"]
    inForce: [test, "!", -e, 0.pid]
    hits: { external: [shard-0] }
limits: { external: 1 }
`;

const drill = (url: string): string => `name: shard
title: Lose the master of one shard
why: Every key must be writable again within 3 s.
probes:
  pay:
    kind: http-writes
    noun: payment
    timeout: 3s
    write: { url: "${url}/{{uuid}}" }
    read: { url: "${url}/{{uuid}}", count: count }
  look: { kind: http, timeout: 3s, url: "${url}/{{uuid}}" }
baseline: { for: 2s }
faults: [{ id: stop, kind: command, run: stop-master, for: 18s }]
undoEarly: false
slos:
  - { name: writes are back within 3 s, probe: pay, longestOutage: 3s }
  - { name: nothing is lost, probe: pay, lossless: true }
  - { name: nothing is booked twice, probe: pay, duplicates: 0 }
recovery: { timeout: 1m, stableFor: 3s }
`;

describe("Redis Cluster, when one of three masters stops", function () {
  this.timeout(240_000);

  for (const [how, replicas] of [
    ["until its replica takes over", 1],
    ["until it is back, if it has no replica", 0],
  ] as const)
    it(`has an outage of some keys ${how}, as long as a witness saw it`, async () => {
      const cwd = tempFolder();
      const [stopped, seed] = (await startCluster(cwd, replicas)) as [number, number];
      const { url, posts } = await startPayments(seed);
      const witness = startWitness(cwd, seed);
      put(cwd, "env.yaml", environment(basename(cwd), stopped));
      put(cwd, "drill.yaml", drill(url));
      const args = ["run", "drill.yaml", "--env", "env.yaml", "--yes"];
      const running = startFiredrill(args, { cwd, env: { ...process.env, XDG_STATE_HOME: join(cwd, "state") } });
      afterTest(() => (running.child.kill(), running.ended));
      const { stdout } = expectEnded(1, args, await running.ended);
      const report = JSON.parse(textAt(cwd, globSync("runs/*/report.json", { cwd })[0]!)) as JudgedRun;
      const seen = witness();

      assert.deepEqual(
        seen.map(({ key }) => key),
        ["b", "f"],
      );
      for (const { name, streams } of report.probes) {
        const { length, partial } = streams[0]!.outages.toSorted((a, b) => b.lengthMs - a.lengthMs)[0]!;
        const told = `${name}: ${JSON.stringify({ length, partial, seen })}`;
        for (const { min, max } of seen) assert.ok(length.min <= max && min <= length.max, told);
        assert.ok(length.min > 0.6 * seen[0]!.min && length.max < 2 * seen[0]!.max, told);
        assert.ok(partial!.share > 0.12 && partial!.share < 0.6, told);
      }
      assert.deepEqual(
        report.slos.map(({ verdict }) => verdict),
        ["broken", "held", "held"],
      );
      assert.equal(new Set(posts).size, posts.length, "a payment was sent twice");
      // The shorter outage may have too few follow-ups to rule out chance.
      if (replicas === 0) assert.match(stdout.replaceAll(/\s+/g, " "), /only about .{3,9} of the keys were affected/);
    });
});
