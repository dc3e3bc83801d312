import assert from "node:assert/strict";
import type { Target } from "../../../runner/core/index.ts";
import { followCluster } from "../../../runner/execution/follow-cluster.ts";
import { followWarnings, waitDetail } from "../../../runner/execution/follow-warnings.ts";
import type { Milestone } from "../../../runner/journal/index.ts";
import { warningReader, watchCluster } from "../../../runner/platform/index.ts";
import { afterTest } from "../../scratch.ts";
import { rawPod, refused } from "../fake-kubernetes-api.ts";
import { podTarget, sampleClusterApi } from "../probes/kubernetes/sample-cluster.ts";

/** web-1 has just been killed, and web-9 is to replace it. */
async function setUp() {
  const { clock, api } = sampleClusterApi();
  const [notes, milestones]: [unknown[], Milestone[]] = [[], []];
  const note = (one: unknown): void => void notes.push(one);
  const hits: Target[] = [];
  const planned = [podTarget("web-1", { workload: "deployment/web", node: "node-1" })];
  const reading = { api: async () => api, clock, note };
  const cluster = watchCluster(reading);
  const common = { clock, note, hit: () => hits };
  const warnings = followWarnings({
    ...common,
    readWarnings: warningReader(reading),
    milestone: (one) => milestones.push(one),
  });
  const unfollow = await clock.until(followCluster({ ...common, cluster, planned, milestone: warnings.pass }));
  afterTest(async () => {
    unfollow();
    await clock.until(Promise.all([warnings.stop(), cluster.close()]));
  });
  await clock.advance(50);
  hits.push(...planned);
  api.remove("uid-web-1");
  api.put("pods", rawPod("web-9", { ready: false }));
  let events = 0;
  const warn = (pod: string, reason: string, message: string, ageMs = 0): void =>
    api.put("events", {
      metadata: { name: `event-${(events += 1)}` },
      involvedObject: { kind: "Pod", name: pod, uid: `uid-${pod}` },
      ...{ reason, message, lastTimestamp: new Date(clock.wall() + api.aheadMs - ageMs).toISOString() },
    });
  const waits = () =>
    milestones.filter(({ state }) => state === "waiting").map(({ subject, detail }) => `${subject} ${detail!["why"]}`);
  return { clock, api, notes, warn, waits };
}

describe("what Kubernetes says about a recovery", () => {
  it("is recorded once for a pod that is waited for, unless it is older than the pod's last step", async () => {
    const { clock, api, warn, waits } = await setUp();
    api.aheadMs = 600_000;
    warn("web-9", "FailedMount", 'secret "tls" not found');
    warn("web-9", "FailedCreatePodSandBox", "over by now", 60_000);
    warn("web-9", "FailedScheduling", "it has a node by now");
    warn("web-2", "Unhealthy", "nobody waits for this one");
    await clock.advance(10_000);
    assert.deepEqual(waits(), ['web-9 FailedMount: secret "tls" not found']);
  });

  it("names the init container that is running, and none that waits for a volume", async () => {
    const { clock, api, waits } = await setUp();
    const message = "containers with incomplete status: [wait-for-db]";
    const conditions = [{ type: "Initialized", status: "False", reason: "ContainersNotInitialized", message }];
    const report = async (state: object): Promise<string[]> => {
      const pod = rawPod("web-9", { ready: false });
      const initContainerStatuses = [{ name: "wait-for-db", ready: false, restartCount: 0, state }];
      api.put("pods", { ...pod, status: { ...pod.status, conditions, initContainerStatuses } });
      await clock.advance(20);
      return waits();
    };
    assert.deepEqual(await report({ waiting: { reason: "PodInitializing" } }), []);
    assert.deepEqual(await report({ running: {} }), [`web-9 ContainersNotInitialized: ${message}`]);
  });

  it("isn't asked for if the replacement is ready quickly", async () => {
    const { clock, api } = await setUp();
    await clock.advance(1_500);
    api.put("pods", rawPod("web-9"));
    await clock.advance(30_000);
    assert.deepEqual([...api.lists("events"), ...api.lists("replicasets")], []);
  });

  it("is read again after the API was down, which is noted once", async () => {
    const { clock, api, notes, warn, waits } = await setUp();
    await clock.advance(100);
    api.down = refused();
    await clock.advance(10_000);
    api.down = undefined;
    warn("web-9", "Unhealthy", "Readiness probe failed");
    await clock.advance(4_000);
    assert.equal(notes.filter((one) => String(one).includes("could not read why")).length, 1);
    assert.deepEqual(waits(), ["web-9 Unhealthy: Readiness probe failed"]);
  });

  it("is never cut within a word, where a secret would escape masking", () => {
    const { why } = waitDetail("Unhealthy", `${"word ".repeat(96)}token=0123456789abcdef`);
    assert.match(String(why), /word$/);
  });
});
