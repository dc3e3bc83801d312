import assert from "node:assert/strict";
import { ownPlace } from "../../../cli/platform/environment-file.ts";
import { refusalsFor, type GuardInput } from "../../../runner/planning/guard.ts";
import { loadKinds, workloadTarget } from "../../../runner/kinds/index.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import type { OwnPlace } from "../../../runner/platform/clients.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { faultOn, guardInput, kubernetes, machinesOf, nodesOf, podsOf } from "./sample-plan.ts";
import type { PlannedFault } from "../../../runner/core/plan.ts";

const here: OwnPlace = { pod: "web-1", namespace: "shop", node: "node-1", zone: "eu-west-1a" };
const inCluster = { kubeconfig: "in-cluster", context: "in-cluster", clusterUid: "cluster-1" };

const platform = new FakeAws().inventory();
const web = (n: number) => faultOn(podsOf(platform, `web-${n}`), { kind: "pod-kill" });
const drain = (n: number) => faultOn(nodesOf(platform, n), { kind: "node-drain" });
const terminate = (...numbers: number[]) => faultOn(machinesOf(platform, ...numbers));
const byKubeconfig = { environment: sampleEnvironment({ kubernetes }) };

describe("the guard, when firedrill runs in a pod", () => {
  const ownNode =
    /^fault f would hit node node-1, on which firedrill itself runs; select another, or run it elsewhere$/m;
  const ownZone = /^fault f would hit zone eu-west-1a, in which firedrill itself runs; choose another zone/m;
  const ownPod = /^fault f would hit pod web-1 in shop, which is firedrill itself; select others$/m;
  const rows: [what: string, fault: PlannedFault, says: RegExp | undefined, more?: Partial<GuardInput>][] = [
    ["its own pod", web(1), ownPod],
    ["its own pod by its workload", faultOn([workloadTarget(platform.kubernetes.workloads[0]!, 6)]), ownPod],
    ["its own node", drain(1), ownNode],
    ["its own node by a kubeconfig", drain(1), ownNode, byKubeconfig],
    ["the machine of its node", terminate(1), ownNode],
    [
      "that machine when the cluster no longer answers",
      terminate(1),
      ownNode,
      { inventory: { ...platform, kubernetes: undefined } },
    ],
    ["every machine of its zone", terminate(1, 2, 3), ownZone],
    ["a zone fault in its zone, whichever machines it names", { ...terminate(2), hitsZone: true }, ownZone],
    [
      "anything when it doesn't know where it runs",
      web(2),
      /but does not know where: give it POD_NAME, POD_NAMESPACE and NODE_NAME/,
      { ownPlace: {} },
    ],
    [
      "anything when its node is not in the cluster",
      web(2),
      /but its node other is not in that cluster/,
      { ownPlace: { ...here, node: "other" } },
    ],
    [
      "its machine by its name in AWS, where the environment names no cluster",
      terminate(4),
      /^fault f would hit node ip-10-200-1-14/m,
      {
        environment: sampleEnvironment(),
        ownPlace: { node: "ip-10-200-1-14.eu-west-1.compute.internal" },
        inventory: samplePlatform(),
      },
    ],
    ["another pod", web(2), undefined],
    ["a pod of its name in another namespace", web(1), undefined, { ownPlace: { ...here, namespace: "ops" } }],
    ["another node", drain(5), undefined],
    ["another machine of its zone", terminate(2), undefined],
    ["another zone", { ...terminate(4, 5, 6), hitsZone: true }, undefined],
    [
      "anything in a cluster that it doesn't run in",
      drain(1),
      undefined,
      { ...byKubeconfig, ownPlace: { pod: "runner", namespace: "ci", node: "elsewhere", zone: "eu-west-1a" } },
    ],
  ];
  for (const [what, fault, says, more] of rows) {
    it(`${says ? "refuses" : "allows"} ${what}`, () => {
      const environment = sampleEnvironment({ kubernetes: inCluster });
      const refusals = refusalsFor(guardInput(platform, [fault], { environment, ownPlace: here, ...more })).join("\n");
      if (says) assert.match(refusals, says);
      else assert.doesNotMatch(refusals, /firedrill itself|firedrill runs/);
    });
  }

  it("picks a zone other than its own if the drill takes any", async () => {
    const kinds = await loadKinds();
    const aws = new FakeAws();
    const scenario = sampleScenario({
      faults: [{ id: "f", kind: "instance-terminate", select: { role: "etcd", zone: { any: "zone" } } }],
    });
    const world = { ...aws.world(), ownPlace: here };
    for (let seed = 0; seed < 20; seed += 1) {
      const { zones } = await makePlan({ scenario, world, kinds, inventory: aws.inventory(), seed });
      assert.notEqual(zones["zone"], "eu-west-1a");
    }
  });
});

describe("firedrill's own location", () => {
  it("comes from what Kubernetes gives a pod", () => {
    const given = {
      KUBERNETES_SERVICE_HOST: "10.0.0.1",
      POD_NAME: "p",
      POD_NAMESPACE: "n",
      NODE_NAME: "node-1",
      NODE_ZONE: "",
    };
    assert.deepEqual(ownPlace(given), { pod: "p", namespace: "n", node: "node-1", zone: undefined });
  });

  it("is ignored outside a cluster, whatever variables are set", () => {
    assert.equal(ownPlace({ POD_NAME: "p", NODE_NAME: "n" }), undefined);
  });
});
