import assert from "node:assert/strict";
import rolloutRestart from "../../../runner/faults/rollout-restart.ts";
import { FakeAws } from "./fake-aws.ts";
import { underTest } from "./fault-under-test.ts";

const web = { owner: "deployment/web" };

describe("rollout-restart", () => {
  it("changes the pod template as kubectl does, and counts what its strategy lets go at once", async () => {
    const one = underTest(rolloutRestart);
    const plan = await one.plan({ select: web });
    assert.equal(plan.targets[0]!.takes, 1, "25% of 6, rounded down");
    await one.inject(plan);
    const { annotations } = one.aws.kubernetes.get("deployments", "web").spec.template.metadata;
    assert.equal(annotations["kubectl.kubernetes.io/restartedAt"], "2026-01-02T03:04:05Z");
    assert.equal(annotations["firedrill.dev/restarted-by"], "run-1");
    assert.equal(
      annotations["firedrill.dev/run"],
      undefined,
      "pods would inherit the mark, and nobody would ever remove it",
    );
  });

  it("counts what a DaemonSet or StatefulSet lets go at once, as a number or a part", async () => {
    for (const [maxUnavailable, takes] of [
      [undefined, 1],
      [3, 3],
      ["30%", 3],
      ["100%", 9],
      [0, 1],
      [20, 9],
    ] as const) {
      const one = underTest(rolloutRestart);
      one.aws.kubernetes.get("daemonsets", "agent").spec.updateStrategy.rollingUpdate = { maxUnavailable };
      const { targets } = await one.plan({ select: { owner: "daemonset/agent" } });
      assert.equal(targets[0]!.takes, takes, String(maxUnavailable));
    }
  });

  it("counts the one that goes where neither one more nor one less is allowed", async () => {
    const pace = async (
      owner: string,
      change: (spec: { replicas?: number; strategy: object; updateStrategy: object }) => void,
    ): Promise<number | undefined> => {
      const one = underTest(rolloutRestart);
      const [resource, name] = owner.split("/") as [string, string];
      change(one.aws.kubernetes.get(`${resource}s`, name).spec);
      return (await one.plan({ select: { owner } })).targets[0]!.takes;
    };
    for (const [replicas, maxSurge, takes] of [
      [1, 0, 1],
      [3, "0%", 1],
      [1, 1, 0],
      [1, "1%", 0],
      [1, undefined, 0],
      [8, 0, 2],
    ] as const) {
      const strategy = { type: "RollingUpdate", rollingUpdate: { maxUnavailable: "25%", maxSurge } };
      assert.equal(
        await pace("deployment/web", (spec) => Object.assign(spec, { replicas, strategy })),
        takes,
        `${replicas} with a surge of ${maxSurge}`,
      );
    }
    const surging = { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } };
    assert.equal(await pace("daemonset/agent", (spec) => (spec.updateStrategy = surging)), 0);
  });

  const still: [name: string, owner: string, change: (aws: FakeAws) => void, says: RegExp][] = [
    [
      "is paused",
      "deployment/web",
      (aws) => (aws.kubernetes.get("deployments", "web").spec.paused = true),
      /is paused: nothing would restart its pods until you run kubectl rollout resume deployment\/web$/,
    ],
    [
      "has no pods",
      "deployment/web",
      (aws) => (aws.kubernetes.get("deployments", "web").spec.replicas = 0),
      /has no pods to restart$/,
    ],
    [
      "updates none of its pods",
      "statefulset/db",
      (aws) =>
        (aws.kubernetes.get("statefulsets", "db").spec.updateStrategy = {
          type: "RollingUpdate",
          rollingUpdate: { partition: 1 },
        }),
      /partition 1: none of its 1 pods would be restarted/,
    ],
  ];
  for (const [name, owner, change, says] of still) {
    it(`refuses a workload that ${name}: nothing would happen`, async () => {
      const one = underTest(rolloutRestart);
      change(one.aws);
      assert.match((await one.plan({ select: { owner } })).objections[0]!, says);
    });
  }

  it("counts all pods of one that is recreated, and objects where nothing would restart", async () => {
    const aws = new FakeAws();
    aws.kubernetes.get("deployments", "web").spec.strategy = { type: "Recreate" };
    const one = underTest(rolloutRestart, aws);
    assert.equal((await one.plan({ select: web })).targets[0]!.takes, 6);
    assert.match((await one.plan({ select: { owner: "statefulset/db" } })).objections[0]!, /OnDelete/);
  });
});
