import { all } from "../e2e/sample.ts";
import { useCluster } from "./cluster/index.ts";
import { shop } from "./survey/first-namespace.ts";
import { expectSurvey } from "./survey/harness.ts";
import { namespaceOf, zoneLabel, type TestService } from "./survey/services.ts";

const nodeSelectorTerms = [{ matchExpressions: [{ key: zoneLabel, operator: "In", values: ["zone-a"] }] }];
const inOneZone = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } };

/** The same weaknesses in other forms, each with a failure that shows it. */
const variants: readonly [what: string, failure: string, TestService][] = [
  [
    "a slow start without a probe",
    "rollout",
    { cause: "ready-before-listening", readinessProbe: false, args: ["--start-ms=4000"] },
  ],
  [
    "a preStop hook that the image can't run",
    "rollout",
    {
      cause: "no-prestop",
      args: ["--drain-ms=0"],
      container: { lifecycle: { preStop: { exec: { command: ["sleep", "5"] } } } },
    },
  ],
  [
    "a TCP readiness probe",
    "pod-frozen",
    { cause: "no-readiness", container: { readinessProbe: { tcpSocket: { port: "http" }, periodSeconds: 1 } } },
  ],
  [
    "a StatefulSet that is pinned by affinity",
    "zone-lost",
    { cause: "one-zone", kind: "StatefulSet", pod: { affinity: inOneZone, topologySpreadConstraints: [] } },
  ],
  ["a StatefulSet of one", "rollout", { cause: "one-replica", kind: "StatefulSet", replicas: 1 }],
  ["a budget with maxUnavailable: 0", "evicted", { cause: "budget-blocks", budget: { maxUnavailable: 0 } }],
  ["the strategy Recreate", "rollout", { cause: "rollout-stops-all", spec: { strategy: { type: "Recreate" } } }],
];

describe("a survey names the cause, and its printed fix turns the cell green", function () {
  this.timeout("10m");
  useCluster();

  it("for a missing preStop and a blocking budget, and accuses no service that drains by itself", () => {
    const { checkout, orders, payments } = shop;
    const only = ["checkout/rollout", "orders/evicted", "payments/evicted"].map((cell) => `--only=${cell}`);
    return expectSurvey(namespaceOf({ checkout, orders, payments }), ...only);
  });

  if (!all) return;

  for (const [what, failure, web] of variants)
    it(`for ${what}`, () => expectSurvey(namespaceOf({ web }), `--only=${failure}`));
});
