import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { judge } from "../judged.ts";
import { checked } from "../reports/invariants.ts";
import { zones } from "../runner/sample-platform.ts";
import { verdictText } from "../verdict-text.ts";
import { shortZoneLoss, withParameters } from "./catalogue.ts";
import { quickCluster, quickPlatform, type DrawnLife, type DrawnPlatform } from "./life.ts";
import { fair, live } from "./live.ts";
import { addManaged } from "./matrix/cell.ts";
import { Scene } from "./scene.ts";

const kinds = await loadKinds();
const drill = {
  ...shortZoneLoss,
  parameters: { ...shortZoneLoss.parameters, zone: { ...shortZoneLoss.parameters!["zone"], default: zones[1] } },
  recovery: { timeout: "2m", stableFor: "2s" },
};

async function lived(platform: Partial<DrawnPlatform>, more?: Partial<DrawnLife>, own = kinds) {
  const fleet = { role: "worker", keptBy: "group", spansZones: {} } as const;
  const life: DrawnLife = {
    seed: 1,
    weather: fair,
    hasWatchdog: false,
    accidents: [],
    platform: { ...quickPlatform, membersByZone: [1, 1, 1], fleet, ...platform },
    drill,
    ...more,
  };
  const scene = new Scene(life);
  addManaged(scene);
  return { ...(await live(life, own, scene)), aws: scene.platform.aws };
}

async function loseZone(platform: Partial<DrawnPlatform> = {}) {
  const { ending, journal } = await lived(platform);
  assert.equal(ending.how, "ended", JSON.stringify(ending));
  return checked(judge(parseJournal(journal, "journal")));
}

describe("aws-zone-loss in an account with groups, databases, caches and tasks", () => {
  it("hits them all, holds, and names the replica that it spared", async () => {
    const { verdict, faults, waterfall, capacity } = await loseZone();
    assert.equal(verdict.value, "held", verdictText(verdict));
    assert.deepEqual(
      faults.map(({ id, targets }) => `${id} ${targets.length}`),
      ["databases 2", "caches 2", "tasks 1", "power 3"],
    );
    assert.match(verdictText(verdict), /^Not tested: what the fault spared in eu-west-1b: database replica orders$/m);
    assert.equal(capacity![0]!.state, "balanced");
    const { whole } = waterfall.find(({ target }) => target === "orders")!;
    assert.ok(whole!.max < 30_000, "the database is seen to be back while the power is still off");
  });

  it("leaves nothing broken, and fails nothing over twice, after a SIGKILL at any call", async () => {
    for (let atChange = 0; ; atChange += 1) {
      const { ending, wanted, after, aws } = await lived(
        {},
        {
          drill: withParameters(drill, "-after", "8s"),
          accidents: [{ what: "killed", withItsMachine: true, atChange, when: "after" }],
        },
      );
      assert.deepEqual(after["groups"], wanted["groups"], `at call ${atChange}`);
      assert.deepEqual(
        [...aws.instances.values()].filter(({ state }) => state.startsWith("stop")),
        [],
      );
      const events = aws.managed.events.map(({ SourceIdentifier, Message }) => `${SourceIdentifier}: ${Message}`);
      assert.deepEqual(events, [...new Set(events)]);
      if (ending.how !== "killed") return assert.equal(atChange, aws.changes.length, "it was killed at every call");
    }
  });

  it("isn't held if nobody could see whether a machine started in the zone", async () => {
    const blind = { ...kinds.faults["zone-power-loss"]!, finalCheck: () => Promise.reject(new Error("no answer")) };
    const { journal } = await lived({}, {}, { ...kinds, faults: { ...kinds.faults, "zone-power-loss": blind } });
    assert.match(judge(parseJournal(journal, "journal")).verdict.headline, /^Inconclusive.*stayed in force/);
  });

  it("holds with Karpenter's nodes", async () => {
    const { verdict } = await loseZone({ cluster: quickCluster, fleet: { role: "worker", keptBy: "karpenter" } });
    assert.equal(verdict.value, "held", verdictText(verdict));
  });

  it("isn't held if pods wait for the zone", async () => {
    const { slos } = await loseZone({ cluster: quickCluster, sabotage: ["no-reschedule"] });
    assert.equal(slos.find(({ probe }) => probe === "deployments")!.verdict, "broken");
  });

  it("is broken if the group doesn't refill while the power is off", async () => {
    const { slos } = await loseZone({ sabotage: ["no-replacement"] });
    assert.equal(slos.find(({ probe }) => probe === "refill")!.verdict, "broken");
  });

  it("isn't held if a database stays down", async () => {
    const { verdict } = await loseZone({ sabotage: ["managed-stays-down"] });
    assert.notEqual(verdict.value, "held");
    assert.match(verdictText(verdict), /^(Cause|Recovery): .*ledger/m);
  });
});
