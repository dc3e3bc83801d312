import assert from "node:assert/strict";
import { takenAtOnce } from "../../../runner/faults/kubernetes/workloads/update-strategy.ts";
import { lostSafeguards } from "../../../runner/forecast/change/manifests/safeguards.ts";
import { forecast, snapshotSchema } from "../../../runner/forecast/index.ts";
import { workloadOf } from "../../../runner/forecast/reading/workload.ts";
import { emptySnapshot } from "../../../runner/forecast/snapshot.ts";
import { minHealthy } from "../../../runner/kubernetes-model/index.ts";
import type { V1DaemonSet, V1Deployment } from "../../../runner/platform/index.ts";
import { daemonSetOf, deploymentOf } from "../../../runner/platform/kubernetes/objects.ts";
import { find } from "../campaigns/survey/configured.ts";

const metadata = { namespace: "shop", name: "web" };
const platformWith = (kind: string, raw: object) => ({ ...emptySnapshot, workloads: [workloadOf(kind, raw)] });

/** Whether the fault, a change's forecast and the survey each say that a rollout stops all pods. */
function aboutDeployment(replicas: number, rollingUpdate: object): boolean[] {
  const spec = { replicas, strategy: { rollingUpdate } };
  const raw = { metadata, spec } as V1Deployment;
  const lost = lostSafeguards(
    platformWith("deployment", { metadata, spec: { replicas } }),
    platformWith("deployment", raw),
  );
  return [
    takenAtOnce(deploymentOf(raw), raw) === replicas,
    lost.some(({ id }) => id.startsWith("rollout-at-once")),
    find("rollout", { spec, replicas }).some(({ code }) => code === "rollout-stops-all"),
  ];
}

/** The same for the fault and the forecast. */
function aboutDaemonSet(nodes: number, rollingUpdate: object): boolean[] {
  const raw = {
    metadata,
    spec: { updateStrategy: { rollingUpdate } },
    status: { desiredNumberScheduled: nodes },
  } as V1DaemonSet;
  return [
    takenAtOnce(daemonSetOf(raw), raw) === nodes,
    forecast(platformWith("daemonset", raw)).risks.some(({ kind }) => kind === "daemon-at-once"),
  ];
}

describe("faults, forecast and survey", () => {
  it("all see that a DaemonSet of three at 75% loses every pod", () =>
    assert.deepEqual(aboutDaemonSet(3, { maxUnavailable: "75%" }), [true, true]));

  it("all see that one replica without a surge goes down", () =>
    assert.deepEqual(aboutDeployment(1, { maxSurge: 0 }), [true, true, true]));

  it("agree on whether a rollout stops all pods, for every size and strategy", () => {
    for (const replicas of [1, 2, 3, 4, 10])
      for (const maxUnavailable of [0, 1, 3, "10%", "50%", "75%", "99%", "100%"])
        for (const maxSurge of [0, "0%", 1, "25%"]) {
          const pace = { maxUnavailable, maxSurge };
          for (const answers of [aboutDeployment(replicas, pace), aboutDaemonSet(replicas + 1, pace)])
            assert.equal(new Set(answers).size, 1, JSON.stringify({ replicas, pace, answers }));
        }
  });
});

describe("a snapshot that an older version saved", () => {
  it("keeps the limits of its budgets", () => {
    const budgets = ["minAvailable: 50%", "maxUnavailable: 1"].map((says) => ({
      ...metadata,
      says,
      pods: 5,
      healthy: 5,
      allowed: 1,
    }));
    assert.deepEqual(snapshotSchema.parse({ ...emptySnapshot, budgets }).budgets.map(minHealthy), [3, 4]);
  });
});
