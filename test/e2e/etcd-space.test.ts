import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { realClock } from "../../runner/core/clock.ts";
import etcdSpace from "../../runner/faults/etcd/etcd-space/etcd-space.ts";
import { EtcdFailure } from "../../runner/platform/etcd/failure.ts";
import type { World } from "../../runner/platform/world.ts";
import { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { underTest, type UnderTest } from "../runner/faults/fault-under-test.ts";
import { simulatedClock } from "../runner/simulated-clock.ts";
import { tempFolder } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { someEtcds } from "./etcds.ts";
import { expectEnded, startFiredrill, type Ended, type Running } from "./firedrill.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { retryAfterStall } from "./retry.ts";
import { eventually, patiently } from "../eventually.ts";

/** Whether a member accepts a write, or why not. */
async function write(endpoint: string, bytes = 1): Promise<string> {
  const body = JSON.stringify({ key: btoa("theirs"), value: btoa("x".repeat(bytes)) });
  const { message = "taken" } = (await (await fetch(`${endpoint}/v3/kv/put`, { method: "POST", body })).json()) as {
    message?: string;
  };
  return message;
}

const full = "etcdserver: mvcc: database space exceeded";

for (const { name, program } of someEtcds)
  describe(`etcd-space on ${name}`, () => {
    const quota = 300_000;
    let etcd: LocalEtcd;
    let world: World;
    let one: UnderTest;
    const writes = (): Promise<string[]> => Promise.all(etcd.endpoints.map((endpoint) => write(endpoint)));

    before(async () => {
      etcd = await startLocalEtcd(3, { program, flags: ["--quota-backend-bytes", String(quota)] });
      world = worldFor({ etcd: { endpoints: etcd.endpoints, clusterId: "0" } });
      one = underTest(etcdSpace, new FakeAws(), world, {
        ...simulatedClock(),
        ...realClock,
        until: <T>(promise: Promise<T>) => promise,
      });
    });
    after(async () => {
      await world.close();
      await etcd.close();
    });

    it("is seen to make every member refuse writes, even after a restart, until it is undone", async () => {
      const plan = await one.plan();
      const seen = async () =>
        [...new Set((await one.observe(plan)).map(({ took, says }) => `${took}: ${says}`))].join();
      assert.equal(await seen(), "false: etcd accepts writes");
      await one.inject(plan);
      assert.equal(await seen(), "true: etcd refuses writes at 3 of 3 endpoints");
      assert.deepEqual(await writes(), [full, full, full]);
      for (const member of [0, 1, 2]) await etcd.kill(member);
      for (const member of [0, 1, 2]) etcd.start(member);
      await eventually(
        "the alarm on every member",
        async () => (await seen()).endsWith("at 3 of 3 endpoints"),
        patiently,
      );
      await one.undo(plan);
      assert.deepEqual(await writes(), ["taken", "taken", "taken"]);
      assert.match(await one.undo(plan), /^nothing to undo/);
    });

    it("keeps and reports the alarm of a member that really runs out of space meanwhile", async () => {
      const fleet = await world.etcd();
      // As before each injection: this detects broken connections to restarted members.
      await eventually(
        "every member to answer",
        async () => !(await fleet.statuses(10_000, 10_000)).some((status) => status instanceof EtcdFailure),
        patiently,
      );
      const plan = await one.plan();
      await one.inject(plan);
      assert.equal(await write(etcd.endpoints[1]!, quota), full);
      assert.deepEqual(one.missed, []);
      await one.undo(plan);
      assert.match(
        one.missed.join(),
        /^etcd has raised the alarm NOSPACE at member m1: it refuses writes because it is out of space/,
      );
      assert.deepEqual(await writes(), [full, full, full]);
      const left = await fleet.members[0]!.alarms(10_000);
      assert.equal(left.length, 1);
      await fleet.members[0]!.setNoSpace(left[0]!.memberId, false, 10_000);
      assert.deepEqual(await writes(), ["taken", "taken", "taken"]);
    });
  });

describe("an etcd that firedrill makes refuse writes", function () {
  this.timeout("4m");
  let etcd: LocalEtcd;
  let cwd: string;
  const start = (...args: string[]): Running => startFiredrill(args, { cwd });
  const expect = async (code: number, ...args: string[]): Promise<Ended> =>
    expectEnded(code, args, await start(...args).ended);
  const killed = async (...options: string[]): Promise<void> => {
    const running = start("run", "etcd-out-of-space", "--yes", "--set", "restored-after=5m", ...options);
    await running.says(/fault space: injected/);
    assert.match(
      (await expect(4, "health", "--env", "environments/default.yaml")).stdout,
      /^etcd has the alarm NOSPACE from a drill \(etcd-space\), and refuses writes/,
    );
    running.child.kill("SIGKILL");
    await running.ended;
  };

  before(async () => {
    etcd = await startLocalEtcd(3);
    cwd = tempFolder();
    await expect(0, "init", "--etcd", etcd.endpoints[0]!);
  });
  beforeEach(() => allowDown(3));
  after(() => etcd.close());

  function allowDown(members: number): void {
    const file = join(cwd, "environments/default.yaml");
    writeFileSync(file, readFileSync(file, "utf8").replace(/etcdMembersDown: \d/, `etcdMembersDown: ${members}`));
  }

  it("must be one that may lose all its members", async () => {
    allowDown(1);
    assert.match(
      (await expect(3, "plan", "etcd-out-of-space")).stderr,
      /^refused: 3 etcd members would be down( \(.*\))?, limits\.etcdMembersDown is 1/,
    );
    allowDown(3);
    assert.match(
      (await expect(0, "plan", "etcd-out-of-space")).stdout,
      /^undo +space: after 20 s$[^]*only refuses writes/m,
    );
    assert.match(
      (await expect(0, "plan", "etcd-out-of-space", "--json")).stdout,
      /"says": "etcd refuses all writes, for 20s"/,
    );
  });

  it("accepts them again when the drill ends", async () => {
    const ended = await retryAfterStall(
      join(cwd, "runs"),
      () => start("run", "etcd-out-of-space", "--yes", "--set", "restored-after=2s").ended,
    );
    assert.equal(ended.code, 0, ended.stdout + ended.stderr);
    assert.match(ended.stdout, /fault space: undone: .*disarmed the NOSPACE alarm/);
    assert.equal(await write(etcd.endpoints[0]!), "taken");
  });

  it("is restored by the watchdog when firedrill is killed", async () => {
    await killed();
    await eventually("a successful write", async () => (await write(etcd.endpoints[0]!)) === "taken", patiently);
  });

  it("is restored by a sweep when the watchdog and the journal are gone", async () => {
    await killed("--no-watchdog");
    assert.equal(await write(etcd.endpoints[0]!), full);
    rmSync(join(cwd, "runs"), { recursive: true });
    assert.match(
      (await expect(0, "recover", "--sweep", "--env", "environments/default.yaml")).stdout,
      /fault space .*disarmed the NOSPACE alarm/,
    );
    assert.equal(await write(etcd.endpoints[0]!), "taken");
  });
});
