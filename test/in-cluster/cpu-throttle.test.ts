import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { cgroupName, cgroupTrees } from "../../lab/cgroups.ts";
import { labList } from "../../lab/index.ts";
import { busyDeployment } from "../e2e/busy-deployment.ts";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { textAt } from "../scratch.ts";
import { noteUntested } from "../notes.ts";
import { writableTrees } from "./writable-cgroups.ts";
import { eventually, patiently } from "../eventually.ts";

const patienceMs = 60_000;

interface Shown {
  metadata: { name: string; uid: string; annotations?: object };
  spec: { containers: { resources: object }[] };
  status: { qosClass: string; containerStatuses: { restartCount: number; resources: { limits: { cpu: string } } }[] };
}

describe("cpu-throttle, in the lab", function () {
  this.timeout("5m");
  const cluster = clusterUnderTest();
  const pod = async (): Promise<Shown> =>
    (
      JSON.parse(await cluster.kubectl("-n", "shop", "get", "pods", "-l", "app=busy", "-o", "json")) as {
        items: Shown[];
      }
    ).items[0]!;
  const throttle = () =>
    cluster.start(
      cluster.write({
        faults: [
          "id: slow, kind: cpu-throttle, at: 0s, for: 8s, to: 100m, select: { namespace: shop, owner: deployment/busy }",
        ],
        probes: [
          "busy: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: shop, owner: deployment/busy } }",
        ],
        slos: ["name: it is slow and not restarted, probe: busy, always: true"],
      }),
    );

  beforeEach(async () => {
    await cluster.apply(busyDeployment(1));
    await cluster.kubectl("-n", "shop", "rollout", "status", "deployment/busy", "--timeout=60s");
  });

  if (!writableTrees()) {
    noteUntested("cpu-throttle in the lab", "this user can't create control groups for memory and CPU");
    it("fails on a node that enforces no limits, and says so", async () => {
      const { code, stdout, stderr } = await throttle().ended;
      assert.equal(code, 5, `${stdout}\n${stderr}`);
      assert.match(
        `${stdout}\n${stderr}`,
        /its kubelet reports Infeasible: limits of containers are not enforced on this node/,
      );
    });
    return;
  }

  it("lowers the container's CPU quota during the fault and restores it, without a restart", async () => {
    const before = await pod();
    const running = throttle();
    const group = groupOf(cluster.lab, before.metadata.uid);
    assert.equal(quotaUs(group), 50_000);
    await running.says(/fault slow: injected/);
    assert.equal(quotaUs(group), 10_000);
    const throttled = throttledIn(group);
    await eventually("the container to be throttled", () => throttledIn(group) > throttled + 10, {
      ...patiently,
      withinMs: patienceMs,
    });
    assert.equal((await pod()).status.containerStatuses[0]!.resources.limits.cpu, "100m");
    const { code, stdout, stderr } = await running.ended;
    assert.equal(code, 0, `${stdout}\n${stderr}`);
    assert.equal(quotaUs(group), 50_000);
    const after = await pod();
    assert.deepEqual(after.spec.containers, before.spec.containers);
    assert.deepEqual(
      [after.metadata.name, after.metadata.annotations, after.status.qosClass],
      [before.metadata.name, before.metadata.annotations, before.status.qosClass],
    );
    assert.equal(after.status.containerStatuses[0]!.restartCount, 0);
    assert.match(cluster.runs.report().faults[0]!.undone!.said ?? "", /restored the CPU limit of \S+ to 500m/);
  });
});

/** The CPU control group of the pod's only container, in its first run. */
function groupOf(lab: string, uid: string): string {
  const { cpu, unified } = cgroupTrees();
  const own = labList().find(({ name }) => name === lab);
  assert.ok(own);
  const folder = join((cpu ?? unified)!, cgroupName(lab, own.process));
  const found = readdirSync(folder)
    .map((machine) => join(folder, machine, `${uid}.burn.0`))
    .find((path) => existsSync(path));
  assert.ok(found, `no group of ${uid} in ${folder}`);
  return found;
}

function quotaUs(group: string): number {
  const second = join(group, "cpu.max");
  return existsSync(second)
    ? Number(readFileSync(second, "utf8").split(" ")[0])
    : Number(textAt(group, "cpu.cfs_quota_us"));
}

const throttledIn = (group: string): number => Number(/^nr_throttled (\d+)$/m.exec(textAt(group, "cpu.stat"))?.[1]);
