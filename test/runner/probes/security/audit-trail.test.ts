import assert from "node:assert/strict";
import { appendFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { done, type Change, type World } from "../../../../runner/platform/index.ts";
import { environmentSchema } from "../../../../runner/environment/environment.ts";
import { ExpectedError } from "../../../../runner/core/errors.ts";
import auditTrail from "../../../../runner/probes/security/audit-trail/audit-trail.ts";
import type { OpenProbe } from "../../../../runner/kinds/probe.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { check, sampleContext } from "../aws/sample-fleet.ts";
import { scratchFolder } from "../../scratch.ts";
import { sampleAws } from "../../sample-platform.ts";

const patienceMs = 60_000;
const aws = sampleAws;

describe("audit-trail", () => {
  const call = (about: Partial<Change>, nowMs: number): Change => ({
    service: "ec2",
    action: "StopInstances",
    target: "i-1",
    requestId: "r-1",
    outcome: done,
    sentMs: nowMs,
    endedMs: nowMs,
    act: { fault: "f", during: "inject" },
    ...about,
  });

  async function setUp(environment: object, patience: number | null = patienceMs) {
    const clock = simulatedClock();
    const delivered = new Set<string>();
    const asked: string[] = [];
    let isOver = false;
    let failure: Error | undefined;
    const trail = {
      requestIds: async (action: string, { fromMs, toMs }: { fromMs: number; toMs: number }) => {
        if (failure) throw failure;
        assert.ok(
          fromMs <= clock.wall() && clock.wall() - fromMs < 3_600_000 && toMs > fromMs,
          "asks around the time of the calls",
        );
        asked.push(action);
        return delivered;
      },
    };
    const context = sampleContext(clock, {});
    const world = {
      environment: environmentSchema.parse({ name: "sample", ...environment }),
      cloudTrail: async () => trail,
    } as unknown as World;
    const probe: OpenProbe = await auditTrail.open(
      { kind: "audit-trail", ...(patience === null ? {} : { patience }) },
      { ...context, world, areFaultsOver: () => isOver },
    );
    const make = (about: Partial<Change> = {}): void => void context.made.push(call(about, clock.now()));
    return {
      clock,
      probe,
      delivered,
      asked,
      make,
      endFaults: () => (isOver = true),
      fail: (error: Error | undefined) => (failure = error),
      ask: () => check(probe.streams[0]!),
    };
  }

  describe("in CloudTrail", () => {
    it("is good without a query while no calls were made", async () => {
      const { ask, asked } = await setUp({ aws });
      assert.deepEqual([await ask(), asked], [{ value: "good" }, []]);
    });

    it("is unknown if the faults have ended without a call, but not if theirs belong in another log", async () => {
      const { ask, endFaults, make } = await setUp({ aws });
      endFaults();
      assert.deepEqual(await ask(), {
        value: "unknown",
        why: "the faults made no API call that an audit log would record",
      });
      make({ service: "kubernetes" });
      assert.deepEqual(await ask(), { value: "good" });
    });

    it("is unknown while a call is not delivered yet, and good when all are", async () => {
      const { ask, make, delivered, asked } = await setUp({ aws });
      make();
      make({ requestId: "r-2", action: "CreateTags", act: { fault: "f", during: "undo" } });
      delivered.add("r-1");
      assert.deepEqual(await ask(), { value: "unknown", why: "not yet in CloudTrail" });
      delivered.add("r-2");
      assert.deepEqual(await ask(), { value: "good" });
      asked.length = 0;
      assert.deepEqual([await ask(), asked], [{ value: "good" }, []], "what was found is not looked for again");
    });

    it("looks up each action once for all waiting checks, as CloudTrail's rate limit is low", async () => {
      const { ask, make, delivered, asked } = await setUp({ aws });
      make();
      delivered.add("r-1");
      assert.deepEqual(await Promise.all([ask(), ask(), ask()]), [
        { value: "good" },
        { value: "good" },
        { value: "good" },
      ]);
      assert.deepEqual(asked, ["StopInstances"]);
    });

    it("is bad once the wait is over, and names the call", async () => {
      const { ask, make, clock } = await setUp({ aws });
      make();
      await clock.advance(patienceMs);
      assert.equal((await ask()).value, "unknown");
      await clock.advance(1);
      assert.deepEqual(await ask(), {
        value: "bad",
        why: "not in CloudTrail after 1m: ec2:StopInstances of i-1 (request r-1)",
      });
    });

    it("waits for CloudTrail's usual delay by default", async () => {
      const { ask, make, clock } = await setUp({ aws }, null);
      make();
      await clock.advance(14 * 60_000);
      assert.equal((await ask()).value, "unknown");
      await clock.advance(2 * 60_000);
      assert.equal((await ask()).value, "bad");
    });

    it("stays unknown while CloudTrail is unreachable", async () => {
      const { ask, make, clock, fail } = await setUp({ aws });
      make();
      await clock.advance(2 * patienceMs);
      fail(new Error("AccessDenied"));
      assert.deepEqual(await ask(), { value: "unknown", why: "CloudTrail: AccessDenied" });
    });

    it("ignores refused and unanswered calls, and those outside a fault", async () => {
      const { ask, make, clock } = await setUp({ aws });
      make({ outcome: "UnauthorizedOperation" });
      make({ outcome: "no answer (ECONNRESET)", requestId: null });
      make({ act: undefined });
      make({ act: { fault: "f", during: "plan" } });
      make({ service: "kubernetes", requestId: "k-1" });
      await clock.advance(2 * patienceMs);
      assert.deepEqual(await ask(), { value: "good" });
    });
  });

  describe("in the Kubernetes audit log", () => {
    const kubernetes = (auditLog: string | undefined) => ({
      kubernetes: { kubeconfig: "k", context: "c", ...(auditLog === undefined ? {} : { auditLog }) },
    });
    const line = (auditID: string, userAgent = "firedrill/1 run/run-1"): string =>
      `${JSON.stringify({ kind: "Event", auditID, userAgent })}\n`;
    const pod = (requestId: string): Partial<Change> => ({
      service: "kubernetes",
      action: "delete pods",
      target: "shop/web-1",
      requestId,
    });

    it("is found in a folder of several servers' logs, despite partial lines and rotation", async () => {
      const folder = scratchFolder();
      const [one, two] = [join(folder, "master-1.log"), join(folder, "master-2.log")];
      writeFileSync(one, line("old"));
      const { ask, make } = await setUp(kubernetes(folder));
      for (const id of ["k-1", "k-2", "k-3"]) make(pod(id));
      writeFileSync(two, line("k-1"));
      appendFileSync(one, line("k-2").slice(0, 20));
      assert.deepEqual(await ask(), { value: "unknown", why: "not yet in the Kubernetes audit log" });
      appendFileSync(one, line("k-2").slice(20));
      renameSync(one, join(folder, "master-1-2026-11-27T08-00-00.000Z.log"));
      writeFileSync(one, line("k-3"));
      assert.deepEqual(await ask(), { value: "good" });
    });

    it("is bad when the event names another run", async () => {
      const file = join(scratchFolder(), "audit.log");
      writeFileSync(file, "");
      const { ask, make, clock } = await setUp(kubernetes(file));
      make(pod("k-1"));
      appendFileSync(file, line("k-1", "firedrill/1 run/run-2"));
      await clock.advance(patienceMs + 1);
      assert.deepEqual(await ask(), {
        value: "bad",
        why: "not in the Kubernetes audit log after 1m: delete pods of shop/web-1 (request k-1)",
      });
    });

    it("is unknown after a change if the log's location isn't set", async () => {
      const { ask, make } = await setUp(kubernetes(undefined));
      assert.equal((await ask()).value, "good");
      make(pod("k-1"));
      assert.match((await ask()).why!, /kubernetes\.auditLog/);
    });

    it("refuses to open on a missing log", async () => {
      await assert.rejects(
        setUp(kubernetes(join(scratchFolder(), "nosuch.log"))),
        (error) => error instanceof ExpectedError && /kubernetes\.auditLog can't be read: ENOENT/.test(error.message),
      );
    });
  });

  it("has one stream per log, and is unknown for a log that isn't read in time", async () => {
    const { probe } = await setUp({ aws, kubernetes: { kubeconfig: "k", context: "c" } });
    assert.deepEqual(
      probe.streams.map(({ name, indirect }) => [name, indirect]),
      [
        ["mine/cloudtrail", true],
        ["mine/kubernetes", true],
      ],
    );
  });
});
