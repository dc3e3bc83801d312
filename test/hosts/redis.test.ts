// The witnesses are redis-cli and the API's own log. Every run has to list exactly the ids that they find lost.
import assert from "node:assert/strict";
import {
  lostPayments,
  paymentsUrl,
  redisHealthChecks as healthChecks,
  runWitnessed,
  startRedis,
} from "./platform/index.ts";
import { verdictText } from "../verdict-text.ts";

const stop = { id: "stop", kind: "service-stop", for: "20s", process: { unit: "redis-server.service" } };

describe("Redis with Sentinel, behind a payments API", () => {
  it("names the payments that a former master drops only after the cut, with the manual's first drill", async () => {
    const { verdict, seen } = await runWitnessed(await startRedis(), 1, lostPayments({ for: "20s" }));
    assert.ok(seen.lost.length > 0);
    assert.match(verdictText(verdict), new RegExp(`\\b${seen.lost.length} of \\d+ acknowledged payments were lost`));
  });

  it("holds in that drill if the API waits for a replica, and names both masters", async () => {
    const redis = await startRedis({ waitsForReplica: true });
    const { verdict, seen } = await runWitnessed(redis, 0, lostPayments({ for: "20s" }), { healthChecks });
    assert.notDeepEqual(seen.primaries, ["m1"]);
    assert.match(verdictText(verdict), new RegExp(`Fault: .*m1 [^]*Recovery: ${seen.primaries[0]} became the primary`));
  });

  it("is not held if no replica may take over, although no write fails", async () => {
    const never = "replica-priority 0";
    const redis = await startRedis({ settings: { m1: never, m2: never, m3: never } });
    const set = [`write-url=${paymentsUrl}`, `read-url=${paymentsUrl}`, "timeout=10s", "cut-for=15s"];
    const { verdict, seen } = await runWitnessed(redis, 4, "primary-cut-off", { set });
    assert.deepEqual([seen.primaries, seen.lost], [["m1"], []]);
    assert.match(verdictText(verdict), /Recovery: nobody else was seen to take over from m1/);
  });

  it("holds when the master is stopped, and rejoins as a replica", async () => {
    const redis = await startRedis({ waitsForReplica: true });
    const { verdict, seen } = await runWitnessed(redis, 0, lostPayments(stop), { healthChecks });
    assert.notDeepEqual(seen.primaries, ["m1"]);
    assert.deepEqual(verdict.unchecked, []);
  });

  describe("with a master whose outdated password keeps it from rejoining", () => {
    const start = () => startRedis({ waitsForReplica: true, settings: { m1: "masterauth outdated" } });

    it("is not held with a health check, and names the member", async () => {
      const drill = lostPayments(stop, { timeout: "50s" });
      const { verdict, seen } = await runWitnessed(await start(), 4, drill, { healthChecks, lockedOut: "m1" });
      assert.deepEqual([seen.outside, seen.lost], [["m1"], []]);
      assert.match(verdictText(verdict), /Recovery: .*m1 fails health check replication/);
    });

    it("says without one that it didn't ask, and how it would", async () => {
      const { verdict, seen } = await runWitnessed(await start(), 0, lostPayments(stop), { lockedOut: "m1" });
      assert.deepEqual(seen.outside, ["m1"]);
      assert.match(verdictText(verdict), /Not tested: the health of .*m1.*healthChecks/);
    });
  });
});
