import assert from "node:assert/strict";
import { EtcdHistory } from "../../../../runner/consistency/etcd-history.ts";
import { checkEtcd } from "../../../../runner/consistency/etcd/check.ts";
import { noLimit, type HistoryRecord } from "../../../../runner/consistency/index.ts";
import type { Inventory } from "../../../../runner/core/index.ts";
import { seeded } from "../../../../runner/core/rng.ts";
import type { EtcdSelf } from "../../../../runner/platform/etcd/data.ts";
import { EtcdFailure } from "../../../../runner/platform/etcd/failure.ts";
import type { World } from "../../../../runner/platform/world.ts";
import etcdConsistency from "../../../../runner/probes/etcd/etcd-consistency/etcd-consistency.ts";
import { KubernetesMix } from "../../../../runner/probes/etcd/etcd-consistency/kubernetes-mix.ts";
import { sizeOf, withLargeValues } from "../../../../runner/probes/etcd/etcd-consistency/large-values.ts";
import { allowedBytes } from "../../../../runner/probes/etcd/etcd-consistency/retention.ts";
import { Workload } from "../../../../runner/probes/etcd/etcd-consistency/workload.ts";
import { lacksAtEtcd } from "../../../../runner/planning/doctor.ts";
import type { Kinds } from "../../../../runner/kinds/index.ts";
import { scratchFolder } from "../../scratch.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { sampleContext } from "../aws/sample-fleet.ts";
import { SampleEtcd } from "./sample-etcd.ts";

const mebibyte = 1024 ** 2;
const perSecond = 100;

type Meddling = (etcd: SampleEtcd, sleep: (forMs: number) => Promise<void>) => Promise<void>;

async function recorded(meddle: Meddling, spaceBytes = 16 * mebibyte, sendsAll = true) {
  const clock = simulatedClock();
  const etcd = new SampleEtcd(3, clock);
  const records: HistoryRecord[] = [];
  const workload = await clock.until(
    Workload.start({
      fleet: etcd.fleet,
      prefix: "drills/run-1/",
      clients: 6,
      keys: 5,
      perSecond,
      timeoutMs: 1000,
      clock,
      rng: seeded(1),
      mix: (input) => new KubernetesMix(input, spaceBytes, sendsAll),
      begin: async () => (record) => records.push(record),
      onOperation() {},
    }),
  );
  await meddle(etcd, (forMs) => clock.advance(forMs));
  await clock.until(workload.finish());
  const history = new EtcdHistory({ members: ["peer-0", "peer-1", "peer-2", "peer-0", "peer-1", "peer-2"] });
  for (const record of records) history.add(record);
  history.close();
  return {
    notHeld: checkEtcd(history, noLimit).filter(({ verdict }) => verdict !== "held"),
    operations: records.filter((record) => "op" in record),
    watches: history.watches,
    hashes: history.hashes,
  };
}

describe("the kubernetes workload of etcd-consistency", () => {
  describe("on a correct etcd", () => {
    const seconds = 30;
    let run: Awaited<ReturnType<typeof recorded>>;
    before(async () => {
      run = await recorded((_etcd, sleep) => sleep(seconds * 1000));
    });

    it("holds", () => assert.deepEqual(run.notHeld, []));

    it("compacts, also at a deletion, and hashes every member every few seconds", () => {
      const compactions = run.operations.filter((one) => one.op === "compact");
      assert.ok(compactions.length >= 6);
      assert.ok(compactions.some(({ at }) => run.operations.some(({ op, r }) => op === "delete" && r === at)));
      const rounds = [...Map.groupBy(run.hashes, ({ at }) => at).values()];
      assert.ok(rounds.length >= 8 && rounds.every(({ length }) => length === 3));
    });

    it("counts its watchers and hashes towards the rate", () => {
      const openings = run.watches.filter(({ from }) => from !== undefined).length;
      assert.ok(openings > 400, `${openings} watchers`);
      // The last crowd of watchers may not have been made up for.
      assert.ok(run.operations.length + openings + run.hashes.length <= seconds * perSecond + 350);
    });

    it("writes and reads an old revision in one transaction only at the end", () => {
      const oldReads = run.operations.filter((one) => one.op === "txn").filter((one) => one.success[0]![0] === "range");
      const writing = oldReads.filter(({ success }) => success.some(([kind]) => kind === "put"));
      assert.ok(oldReads.length > 50);
      assert.deepEqual(writing, oldReads.slice(-2));
      assert.deepEqual(
        writing.map(({ why }) => why),
        [undefined, "etcdserver: mvcc: required revision has been compacted"],
      );
    });
  });

  it("never writes and reads an old revision in one transaction where that is not allowed", async () => {
    const { operations, notHeld } = await recorded((_etcd, sleep) => sleep(5_000), undefined, false);
    const oldReads = operations.filter((one) => one.op === "txn").filter((one) => one.success[0]![0] === "range");
    assert.ok(oldReads.length > 0 && oldReads.every(({ success }) => success.every(([kind]) => kind !== "put")));
    assert.deepEqual(notHeld, []);
  });

  it("holds when members fall silent and refuse connections, and others compact", async () => {
    const { notHeld } = await recorded(async (etcd, sleep) => {
      await sleep(4_000);
      etcd.moods[0]!.answers = "silent";
      await sleep(3_000);
      etcd.moods[1]!.answers = "refused";
      await sleep(3_000);
      etcd.data.compactedAt = etcd.data.revision;
      etcd.data.cutWatches();
      for (const mood of etcd.moods) mood.answers = "well";
      await sleep(5_000);
    });
    assert.deepEqual(notHeld, []);
  });

  it("resumes the watches whose connections died without closing", async () => {
    const { notHeld, watches } = await recorded(async (etcd, sleep) => {
      await sleep(2_000);
      etcd.data.hangWatches();
      await sleep(20_000);
    });
    assert.deepEqual(notHeld, []);
    for (const name of ["peer-0", "peer-0/future"])
      assert.ok(
        watches.some(({ watch, t, from }) => watch === name && from !== undefined && t > 7_000),
        name,
      );
  });

  describe("when a watch is stuck on a member that answers", () => {
    let run: Awaited<ReturnType<typeof recorded>>;
    const spaceBytes = mebibyte;
    before(async () => {
      run = await recorded(async (etcd, sleep) => {
        etcd.moods[2]!.skips = 1;
        await sleep(60_000);
      }, spaceBytes);
    });

    it("doesn't reopen it, and doesn't hold", () => {
      assert.equal(run.watches.filter(({ watch, from }) => watch === "peer-2" && from !== undefined).length, 1);
      assert.deepEqual(
        run.notHeld.map(({ check }) => check),
        ["watch"],
      );
    });

    it("postpones compaction, but stays within its space", () => {
      let [keptBytes, mostBytes] = [0, 0];
      for (const one of run.operations) {
        if (one.op === "put") mostBytes = Math.max(mostBytes, (keptBytes += sizeOf(one.v)));
        if (one.op === "compact") keptBytes = 0;
      }
      assert.ok(mostBytes > spaceBytes / 8 && mostBytes < spaceBytes / 2, `${mostBytes} bytes`);
      const [, second] = run.operations.filter(({ op }) => op === "compact");
      assert.ok(second!.t[0] > 15_000);
    });
  });

  it("pads large values, and reads a damaged one as another value", async () => {
    const clock = simulatedClock();
    const plain = new SampleEtcd(1, clock).fleet.members[0]!.store("p/");
    const store = withLargeValues(plain);
    const read = async (from: typeof store): Promise<string> => (await clock.until(from.get("k", {}, 1000))).kv![0];
    await clock.until(store.put("k", "c0-1+2000", undefined, 1000));
    const stored = await read(plain);
    assert.equal(stored.length, 2000);
    assert.equal(await read(store), "c0-1+2000");
    for (const damaged of [stored.slice(0, -1), `${stored.slice(0, 999)}!${stored.slice(1000)}`, "c0-1+2000"]) {
      await clock.until(plain.put("k", damaged, undefined, 1000));
      assert.equal(await read(store), "damaged c0-1+2000");
    }
  });

  it("takes a tenth of the fullest member's free quota, and is refused if that is too little", () => {
    const status = (usedMib: number) => ({ dbSizeBytes: usedMib * mebibyte, quotaBytes: 500 * mebibyte }) as EtcdSelf;
    assert.equal(allowedBytes([status(0), new EtcdFailure("silent", "no answer")]), 16 * mebibyte);
    assert.equal(allowedBytes([status(0), status(450)]), 5 * mebibyte);
    assert.throws(() => allowedBytes([status(495)]), /needs 10 MiB below the quota/);
  });

  describe("as a probe", () => {
    const spec = { kind: "etcd-consistency", clients: 4, keys: 3, rate: 40, workload: "kubernetes" } as const;

    function setUp(allowLoss = ["etcd-history"]) {
      const clock = simulatedClock();
      const etcd = new SampleEtcd(3, clock);
      const sample = sampleContext(clock, { fleet: etcd.fleet, folder: scratchFolder() });
      const { environment } = sample.world;
      const world: World = {
        ...sample.world,
        environment: { ...environment, allowLoss },
      };
      return { clock, etcd, context: { ...sample, world } };
    }

    it("declares the loss of etcd's history, and that of its integrity only on releases with the bug", () => {
      const lossesOn = (...versions: string[]) => {
        const members = versions.map((version) => ({ status: { version } }));
        return etcdConsistency.damage!(spec, { etcd: { members } } as unknown as Inventory).map(({ loss }) => loss);
      };
      assert.deepEqual(lossesOn("3.7.0", "3.7.1"), ["etcd-history"]);
      assert.deepEqual(lossesOn("3.7.0", "3.6.5"), ["etcd-history", "etcd-integrity"]);
      assert.deepEqual(lossesOn(), ["etcd-history", "etcd-integrity"]);
    });

    it("deletes its keys and compacts their old values", async () => {
      const { clock, etcd, context } = setUp();
      const probe = await clock.until(etcdConsistency.open(spec, context));
      await clock.advance(2_000);
      await clock.until(probe.close());
      assert.deepEqual(etcd.deleted, ["drills/run-1/mine/"]);
      assert.equal(etcd.data.compactedAt, etcd.data.revision);
    });

    it("is refused for a user that may not compact, unlike the basic workload", async () => {
      const { etcd, context } = setUp();
      const denied = new EtcdFailure("answered", "etcdserver: permission denied");
      const answer = async (): Promise<never[]> => [];
      Object.assign(etcd.fleet.members[0]!, { hash: answer, keys: answer, compact: () => Promise.reject(denied) });
      const kinds = { probes: { "etcd-consistency": etcdConsistency }, faults: {} } as unknown as Kinds;
      const probes = { basic: { kind: "etcd-consistency" }, history: spec };
      const { shortcomings } = await lacksAtEtcd([{ faults: [], probes }], context.world, kinds);
      assert.match(shortcomings.join("\n"), /^probe history: etcd gives the right to compact only to .* root role.*$/);
    });
  });
});
