import assert from "node:assert/strict";
import { noLimit } from "../../runner/consistency/budget.ts";
import { EtcdHistory } from "../../runner/consistency/etcd-history.ts";
import { checkEtcd } from "../../runner/consistency/etcd/check.ts";
import { judgeWatches } from "../../runner/consistency/etcd/watch.ts";
import type { Finding } from "../../runner/consistency/facts.ts";
import type { HistoryRecord } from "../../runner/consistency/records.ts";
import { realClock as clock } from "../../runner/core/clock.ts";
import { seeded } from "../../runner/core/rng.ts";
import type { EtcdFleet } from "../../runner/platform/etcd/client.ts";
import type { World } from "../../runner/platform/world.ts";
import { KubernetesMix } from "../../runner/probes/etcd/etcd-consistency/kubernetes-mix.ts";
import { mostKeptBytes } from "../../runner/probes/etcd/etcd-consistency/retention.ts";
import { Workload } from "../../runner/probes/etcd/etcd-consistency/workload.ts";
import { eventually, patiently } from "../eventually.ts";
import { noteUntested } from "../notes.ts";
import { worldFor } from "../world.ts";
import { etcds } from "./etcds.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";

const patienceMs = 20_000;
const affected = etcds.find(({ name }) => name === "etcd 3.4.23");

if (!affected) noteUntested("the known bugs of etcd", "this machine's etcd is not 3.4.23");
else
  describe("the kubernetes workload on etcd 3.4.23", function () {
    this.timeout(3 * patiently.withinMs);
    let etcd: LocalEtcd;
    let world: World;
    let fleet: EtcdFleet;
    let workload: Workload;
    let finishing: Promise<void> | undefined;
    let records: HistoryRecord[];

    const finish = (): Promise<void> => (finishing ??= workload.finish());
    const history = (): EtcdHistory => {
      const recorded = new EtcdHistory();
      for (const record of records) recorded.add(record);
      recorded.close();
      return recorded;
    };
    const untilWatchesShow = (...kinds: string[]) =>
      eventually(
        kinds.join(" and "),
        () => {
          const found = kindsIn([judgeWatches(history())]);
          return kinds.every((kind) => found.includes(kind));
        },
        { withinMs: 2 * patiently.withinMs, everyMs: 2_000 },
      );

    beforeEach(async () => {
      etcd = await startLocalEtcd(3, { program: affected.program, flags: ["--snapshot-count=100"] });
      world = worldFor({ etcd: { endpoints: etcd.endpoints, clusterId: "0" } });
      fleet = await world.etcd();
      await fleet.warm(patienceMs);
      [records, finishing] = [[], undefined];
      workload = await Workload.start({
        fleet,
        prefix: "drills/",
        clients: 6,
        keys: 5,
        perSecond: 200,
        timeoutMs: 2_000,
        clock,
        rng: seeded(1),
        mix: (input) => new KubernetesMix(input, mostKeptBytes, true),
        begin: async () => (record) => records.push(record),
        onOperation() {},
      });
    });
    afterEach(async () => {
      await finish();
      await world.close();
      await etcd.close();
    });

    it("finds early progress, a silent gap, a lost deletion and a half-applied transaction without any fault", async () => {
      await untilWatchesShow("watch-progress", "watch-skipped", "lost deletion");
      await finish();
      const found = kindsIn(checkEtcd(history(), noLimit));
      assert.ok(found.includes("refused-write"), found.join());
    });

    it("finds repeated and premature events on a follower that catches up from a snapshot", async () => {
      const statuses = await Promise.all(fleet.members.map((member) => member.status(patienceMs)));
      const follower = statuses.findIndex(({ leader, memberId }) => leader !== memberId);
      const leader = fleet.members[statuses.findIndex((status) => status.leader === status.memberId)]!;
      const { name } = fleet.members[follower]!;
      // Only a watch that is newer than the last compaction can repeat events, instead of being cancelled.
      const isRenewed = (): boolean => {
        const own = records.filter((record) => "watch" in record).filter(({ watch }) => watch === name);
        const renewal = own.findLastIndex(({ from }) => from !== undefined);
        return renewal > 0 && own.length > renewal + 5;
      };
      await eventually("the follower's watch to be renewed", isRenewed, patiently);
      await etcd.pause(follower);
      // The leader keeps 5,000 entries for a follower, and more may wait in the buffers of their connection.
      await Promise.all(
        Array.from({ length: 30 }, async (_, writer) => {
          for (let n = 0; n < 300; n += 1) await leader.put(`filler-${writer}`, "", patienceMs);
        }),
      );
      etcd.resume(follower);
      await untilWatchesShow("watch-order", "watch-early");
    });
  });

function kindsIn(findings: readonly Finding[]): string[] {
  return findings
    .flatMap(({ counterexample, otherCounterexamples = [] }) => [counterexample ?? [], otherCounterexamples].flat())
    .map(({ violation }) => ("isKnown" in violation && violation.isKnown ? "lost deletion" : violation.code));
}
