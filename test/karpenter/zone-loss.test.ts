import assert from "node:assert/strict";
import { settlesAt } from "../eventually.ts";
import { zoneKey } from "../kwok/cloud.ts";
import { useMoto, zones } from "../moto/moto.ts";
import type { Raw } from "../raw.ts";
import { claimsPath, poolPath, startCluster, zoneIdKey, type Cluster } from "./platform.ts";

const [zone] = zones;
const strictly = (topologyKey: string) => ({ topologyKey, whenUnsatisfiable: "DoNotSchedule" });

const claimsOf = async ({ get }: Cluster): Promise<Raw[]> => (await get(claimsPath)).items;
const zonesOf = async (cluster: Cluster): Promise<string[]> =>
  (await claimsOf(cluster)).map(({ metadata }): string => metadata.labels[zoneKey]).sort();
const instanceOf = ({ status }: Raw): string => status.providerID.split("/").at(-1);

/** Runs the drill, and requires the pool to be as before. */
async function loseZone({ user, get }: Cluster, exitCode: number, select: object = { role: "app" }): Promise<void> {
  const settings = () => get(poolPath).then(({ metadata, spec }) => [metadata.annotations, spec]);
  const before = await settings();
  const drill = user.drill({
    probes: {
      web: {
        kind: "workload-available",
        atLeast: "100%",
        every: "1s",
        timeout: "5s",
        select: { namespace: "default" },
      },
    },
    baseline: { for: "3s" },
    faults: [{ id: "power", kind: "zone-power-loss", for: "50s", select: { ...select, zone } }],
    slos: [{ name: "web refills in the other zones", probe: "web", longestOutage: "40s" }],
    recovery: { timeout: "2m", stableFor: "3s" },
  });
  const { stdout } = await user.expectExit(exitCode, "run", drill, "--env", "env.yaml", "--yes");
  if (process.env["FIREDRILL_TEST_SHOW"]) console.log(stdout);
  assert.doesNotMatch(stdout, /not hit, which is enough/);
  assert.deepEqual(await settings(), before);
}

describe("real Karpenter that loses a zone", () => {
  const moto = useMoto();

  it("leaves a strictly spread pod pending in an outage, and frees it once the zone's name is excluded", async () => {
    const cluster = await startCluster(moto, 3, strictly(zoneKey));
    const { api, deadZones, kubectl, readyPods } = cluster;
    const loseClaims = () => kubectl("delete", "nodeclaims", "--selector", `${zoneKey}=${zone}`);
    deadZones.add(zone);
    // Karpenter deletes a claim whose launch has failed, and tries again.
    for (let attempt = 0; attempt < 2; attempt += 1) {
      await loseClaims();
      await settlesAt(zones, () => zonesOf(cluster), 60_000);
      assert.equal(await readyPods(), 2);
    }
    const requirements = [{ key: zoneKey, operator: "NotIn", values: [zone] }];
    await api.call("PATCH", poolPath, { spec: { template: { spec: { requirements } } } });
    await loseClaims();
    await settlesAt(3, readyPods, 60_000);
  });

  for (const key of [zoneKey, zoneIdKey])
    it(`breaks the drill if pods are strictly spread by ${key}`, async () => {
      const cluster = await startCluster(moto, 3, strictly(key));
      await loseZone(cluster, 1);
      assert.deepEqual(await zonesOf(cluster), zones);
      assert.equal(await cluster.readyPods(), 3);
    });

  it("holds if pods only prefer to be spread", async () => {
    const cluster = await startCluster(moto, 3, { topologyKey: zoneKey, whenUnsatisfiable: "ScheduleAnyway" });
    await loseZone(cluster, 0);
    assert.ok(!(await zonesOf(cluster)).includes(zone));
    assert.equal(await cluster.readyPods(), 3);
  });

  it("marks a node that wasn't selected as drifted, and keeps it", async () => {
    const cluster = await startCluster(moto, 2);
    assert.deepEqual(await zonesOf(cluster), [zone, zone]);
    const [lost, kept] = await claimsOf(cluster);
    const drift = async (): Promise<string | undefined> => {
      const { metadata, status } = await cluster.get(`${claimsPath}/${kept.metadata.name}`);
      assert.equal(metadata.deletionTimestamp, undefined);
      return status.conditions.find(({ type }: Raw) => /^(Drifted|DisruptionReason)$/.test(type))?.reason;
    };
    await Promise.all([
      loseZone(cluster, 0, { names: [instanceOf(lost)] }),
      settlesAt("RequirementsDrifted", drift, 90_000),
    ]);
    assert.equal(await drift(), undefined);
    assert.deepEqual(await zonesOf(cluster), zones.slice(0, 2));
  });
});
