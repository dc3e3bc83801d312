import assert from "node:assert/strict";
import rolloutRestart from "../../../../runner/faults/kubernetes/rollout-restart/rollout-restart.ts";
import { planned, refuses, underTest } from "../fault-under-test.ts";

const web = { owner: "deployment/web" };

describe("rollout-restart", () => {
  it("changes the pod template as kubectl does, and counts the pods its strategy takes down at once", async () => {
    const [one, plan] = await planned(rolloutRestart, { select: web });
    assert.equal(plan.targets[0]!.takes, 1, "25% of 6, rounded down");
    await one.inject(plan);
    const { annotations } = one.kubernetes.get("deployments", "web").spec.template.metadata;
    assert.equal(annotations["kubectl.kubernetes.io/restartedAt"], "2026-01-02T03:04:05Z");
    assert.equal(annotations["firedrill.dev/restarted-by"], "run-1");
    assert.equal(
      annotations["firedrill.dev/run"],
      undefined,
      "pods would inherit the mark, and nobody would ever remove it",
    );
  });

  const rolling = (maxUnavailable?: number | string, maxSurge?: number | string) => ({
    type: "RollingUpdate",
    rollingUpdate: { maxUnavailable, maxSurge },
  });
  for (const [owner, spec, takes] of [
    ["daemonset/agent", { updateStrategy: rolling() }, 1],
    ["daemonset/agent", { updateStrategy: rolling(3) }, 3],
    ["daemonset/agent", { updateStrategy: rolling("30%") }, 3],
    ["daemonset/agent", { updateStrategy: rolling(0) }, 1],
    ["daemonset/agent", { updateStrategy: rolling(20) }, 9],
    ["daemonset/agent", { updateStrategy: rolling(0, 1) }, 0],
    ["deployment/web", { replicas: 1, strategy: rolling("25%", 0) }, 1],
    ["deployment/web", { replicas: 3, strategy: rolling("25%", "0%") }, 1],
    ["deployment/web", { replicas: 1, strategy: rolling("25%", "1%") }, 0],
    ["deployment/web", { replicas: 1, strategy: rolling("25%") }, 0],
    ["deployment/web", { replicas: 8, strategy: rolling("25%", 0) }, 2],
    ["deployment/web", { strategy: { type: "Recreate" } }, 6],
  ] as const) {
    it(`counts ${takes} pods of ${owner} as down at once with ${JSON.stringify(spec)}`, async () => {
      const one = underTest(rolloutRestart);
      const [kind, name] = owner.split("/");
      Object.assign(one.kubernetes.get(`${kind}s`, name!).spec, spec);
      assert.equal((await one.plan({ select: { owner } })).targets[0]!.takes, takes);
    });
  }

  const db = { select: { owner: "statefulset/db" } };
  refuses(rolloutRestart, { select: web }, [
    [
      "a paused rollout",
      (aws) => (aws.kubernetes.get("deployments", "web").spec.paused = true),
      /is paused: .* until its rollout is resumed$/,
    ],
    [
      "a workload without pods",
      (aws) => (aws.kubernetes.get("deployments", "web").spec.replicas = 0),
      /has no pods to restart$/,
    ],
    ["the strategy OnDelete", () => {}, /OnDelete/, db],
    [
      "a partition that covers all pods",
      (aws) => (aws.kubernetes.get("statefulsets", "db").spec.updateStrategy = { rollingUpdate: { partition: 1 } }),
      /partition 1: none of its 1 pods would be restarted/,
      db,
    ],
  ]);
});
