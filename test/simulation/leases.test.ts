import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { judge } from "../judged.ts";
import type { Raw } from "../raw.ts";
import { checked } from "../reports/invariants.ts";
import { verdictText } from "../verdict-text.ts";
import { quickCluster, quickPlatform, type DrawnDrill, type DrawnLife } from "./life.ts";
import { fair, live } from "./live.ts";
import { Scene } from "./scene.ts";

const kinds = await loadKinds();
const lastsMs = 45_000;
const select = { namespace: "shop", owner: "deployment/web" };

interface Election {
  /** How long the standbys wait for a silent leader. */
  readonly takesOverMs?: number;
  /** Nobody has renewed the Lease for a day. */
  readonly isAbandoned?: boolean;
  readonly namespace?: string;
  /** Whoever leads has the identity of the first leader, as the pods of a StatefulSet may. */
  readonly keepsIdentity?: boolean;
}

/** Lets the pods of web elect a leader, as client-go does. @returns who led when, as a witness */
function elect(
  { clock, platform }: Scene,
  { takesOverMs = lastsMs, isAbandoned, keepsIdentity, namespace = "shop" }: Election,
) {
  const { kubernetes } = platform.aws;
  const identityOf = ({ metadata }: Raw): string => `${metadata.name}_${metadata.uid}`;
  const running = (): string[] =>
    kubernetes
      .all("pods")
      .filter(
        ({ metadata, status }) =>
          metadata.labels.app === "web" && !metadata.deletionTimestamp && status.phase === "Running",
      )
      .map(identityOf);
  const onNode = kubernetes
    .all("pods")
    .find(({ metadata, spec }) => metadata.labels.app === "web" && spec.nodeName === "node-4");
  const seen = { first: identityOf(onNode), gapsMs: [] as number[] };
  let [leader, renewedMs] = [seen.first, clock.now()];
  const renew = (): void => {
    renewedMs = clock.now();
    const renewTime = new Date(clock.wall() - (isAbandoned ? 86_400_000 : 0)).toISOString();
    const spec = {
      holderIdentity: keepsIdentity ? seen.first.split("_")[0] : leader,
      leaseDurationSeconds: lastsMs / 1_000,
      renewTime,
    };
    kubernetes.put("leases", { metadata: { name: "controller", namespace }, spec });
  };
  const turn = (): void => {
    if (running().includes(leader)) renew();
    else if (clock.now() - renewedMs >= takesOverMs) {
      seen.gapsMs.push(clock.now() - renewedMs);
      leader = running()[0]!;
      renew();
    }
    if (!isAbandoned && clock.now() < 600_000) clock.schedule(clock.now() + 2_000, turn);
  };
  turn();
  return seen;
}

async function run(fault: object, election: Election = {}, limit = "20s", prepare = (_scene: Scene): void => {}) {
  const drill: DrawnDrill = {
    name: "leader",
    title: "Lose a leader",
    why: "Another has to take over.",
    probes: { pods: { kind: "pods-ready", select } },
    baseline: { for: "2s" },
    faults: [{ id: "f", kind: "pod-kill", ...fault }],
    slos: [{ name: "it recovers", probe: "pods", recoversWithin: limit }],
    recovery: { timeout: "2m", stableFor: "2s" },
  };
  const platform = { ...quickPlatform, cluster: quickCluster };
  const life: DrawnLife = { seed: 1, drill, hasWatchdog: false, accidents: [], platform, weather: fair };
  const scene = new Scene(life);
  const witness = elect(scene, election);
  prepare(scene);
  const { journal, ending } = await live(life, kinds, scene);
  assert.equal(ending.how, "ended", JSON.stringify(ending));
  return { witness, ...checked(judge(parseJournal(journal, "journal"))) };
}

describe("a workload that elects its leader through a Lease", () => {
  const onePod = { graceSeconds: 0, select: { ...select, pick: 1 } };

  it("loses its leader to a fault that picks one pod, and is broken if nobody leads for too long", async () => {
    const { witness, verdict, faults, elections, slos } = await run(onePod);
    assert.deepEqual(
      faults[0]!.targets.map(({ name }) => name),
      [witness.first.split("_")[0]],
    );
    assert.match(faults[0]!.says, /holds Lease controller, so it is the leader$/);
    assert.deepEqual([verdict.value, slos[0]!.basis?.code], ["broken", "no-leader"], verdictText(verdict));
    assert.match(verdictText(verdict), /^Broken: .*deployment\/web had no leader for 4\d s \(limit 20 s\)/);
    // The fault came up to one period after the last renewal.
    const [{ min, max }, [gapMs = NaN]] = [elections![0]!.leaderless!, witness.gapsMs];
    assert.ok(min <= gapMs && gapMs - 2_000 <= max, `${gapMs} ms, measured as ${min} to ${max}`);
  });

  it("holds if the election is within the limit, and says how long it took", async () => {
    const { verdict, targets } = await run(onePod, {}, "1m");
    assert.equal(verdict.value, "held", verdictText(verdict));
    assert.match(verdictText(verdict), /Recovery: deployment\/web had no leader for 4\d s \(Lease shop\/controller\)/);
    assert.ok(targets[0]!.back!.max > 40_000, "the pod is back when there is a leader");
  });

  it("is not back if nobody ever takes over", async () => {
    const { verdict, targets } = await run(onePod, { takesOverMs: Infinity });
    assert.deepEqual([verdict.value, targets[0]!.state], ["broken", "not-proven"], verdictText(verdict));
    assert.match(
      verdictText(verdict),
      /Recovery: not recovered .*Recovery: deployment\/web still had no leader after/s,
    );
  });

  it("says that no election was tested if a standby is named", async () => {
    const { verdict, faults } = await run({ select: { ...select, node: "node-1", pick: 1 } });
    assert.equal(verdict.value, "held", verdictText(verdict));
    assert.match(faults[0]!.says, /this is a standby, as \S+ holds Lease controller$/);
    assert.match(verdictText(verdict), /Not tested: a leader election, as the holder of Lease .* was not hit/);
  });

  for (const kind of ["node-drain", "node-loss"])
    it(`counts the time without a leader after ${kind}`, async () => {
      const { verdict, slos } = await run({ kind, select: { node: "node-4" } }, { takesOverMs: 100_000 }, "90s");
      assert.deepEqual([verdict.value, slos[0]!.basis?.code], ["broken", "no-leader"], verdictText(verdict));
    });

  it("sees the gap before a replacement with the same identity leads, although the Lease never expired", async () => {
    const { verdict } = await run(onePod, { keepsIdentity: true, takesOverMs: 30_000 });
    assert.match(verdictText(verdict), /^Broken: .* had no leader for (2[89]|30) s/);
  });

  it("counts a rollout's election from when the leader stopped", async () => {
    const { verdict, elections } = await run({ kind: "rollout-restart", select }, { takesOverMs: 8_000 });
    assert.equal(verdict.value, "held", verdictText(verdict));
    assert.ok(elections![0]!.leaderless!.min > 4_000);
    assert.deepEqual(elections![0]!.back, elections![0]!.leaderless);
  });

  it("finds a Lease in kube-system", async () => {
    const { verdict } = await run(onePod, { namespace: "kube-system" });
    assert.match(verdictText(verdict), /^Broken: .*\(Lease kube-system\/controller\)/s);
  });

  it("doesn't wait for a Lease that nobody was renewing", async () => {
    const { verdict, elections } = await run(onePod, { isAbandoned: true });
    assert.deepEqual([verdict.value, elections], ["held", undefined], verdictText(verdict));
  });

  it("says that it wasn't checked if Leases may not be listed", async () => {
    const { verdict } = await run(onePod, {}, "20s", ({ platform }) => platform.aws.kubernetes.unlisted.add("leases"));
    assert.equal(verdict.value, "held", verdictText(verdict));
    assert.deepEqual(
      verdict.unchecked?.filter(({ code }) => code === "leader"),
      [{ code: "leader", names: ["deployment/web"], right: "list leases" }],
    );
  });
});
