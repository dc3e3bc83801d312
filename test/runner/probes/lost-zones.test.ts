import type { HitTarget, Probe } from "../../../runner/kinds/index.ts";
import ecsTasks from "../../../runner/probes/aws/ecs-tasks/ecs-tasks.ts";
import nodesReady from "../../../runner/probes/kubernetes/nodes-ready/nodes-ready.ts";
import podsReady from "../../../runner/probes/kubernetes/pods-ready/pods-ready.ts";
import targetsHealthy from "../../../runner/probes/aws/targets-healthy/targets-healthy.ts";
import workloadAvailable from "../../../runner/probes/kubernetes/workload-available/workload-available.ts";
import { rawPod } from "../fake-kubernetes-api.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { zones } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { openOnCluster, put, rawNode, remove } from "./kubernetes/sample-cluster.ts";
import { askOnce, sampleContext, walks } from "./aws/sample-fleet.ts";

const [a, b] = zones;
const inLostZone = /it depends on .* in eu-west-1a, which a real outage would take too/;
type On = { readonly context: { readonly hits: HitTarget[] } };

const loseZone =
  (target: Partial<HitTarget>) =>
  ({ context }: On) => {
    context.hits.push({ kind: "instance", id: "i-1", name: "one", zone: a, roles: [], ...target });
    Object.assign(context, { lostZones: () => (context.hits[0]!.undoingMs === undefined ? [a] : []) });
  };
const undo = ({ context }: On) => (context.hits[0] = { ...context.hits[0]!, undoingMs: 0 });

for (const [fault, fate] of Object.entries({
  "loses power": {},
  "is cut off": { survives: true, silenced: true, isCutOff: true },
} as const))
  describe(`while a zone ${fault}`, () => {
    const select = { namespace: "shop" };
    const pod = (name: string, node: string) => put("pods", rawPod(name, { node }));
    /** node-4 is in the zone too, and is spared. */
    const open = (probe: Probe, spec: Record<string, unknown>) => () =>
      openOnCluster(probe, spec, { before: (api) => api.put("nodes", rawNode(4)) });

    for (const [kind, probe] of Object.entries({ "pods-ready": podsReady, "workload-available": workloadAvailable })) {
      walks(open(probe, { select }), {
        [`${kind} only counts a replacement outside it`]: [
          loseZone(fate),
          "bad",
          pod("web-4", "node-4"),
          "unknown",
          inLostZone,
          pod("web-5", "node-2"),
          "good",
        ],
        [`${kind} counts a replacement there once it is back`]: [
          loseZone(fate),
          "bad",
          pod("web-4", "node-4"),
          undo,
          "good",
        ],
      });
      walks(open(probe, { select, atLeast: 1 }), {
        [`${kind} is bad if only a spared pod there is left`]: [
          pod("web-2", "node-4"),
          loseZone(fate),
          "good",
          remove("web-3"),
          /0 of 3 ready.* \(1 needed\)/,
        ],
      });
    }

    walks(open(nodesReady, {}), {
      "nodes-ready only counts a replacement outside it": [
        loseZone(fate),
        "bad",
        put("nodes", rawNode(7)),
        inLostZone,
        put("nodes", rawNode(5)),
        "good",
      ],
    });
  });

describe("ECS tasks while a zone is lost", () => {
  const target = (id: string, zone: string) => ({ id, zone, state: "healthy" });
  const open = (probe: Probe, spec: object) => async () => {
    const [aws, clock] = [new FakeAws(), simulatedClock()];
    for (const [index, zone] of zones.entries()) aws.managed.addTask(zone, { containerInstanceArn: `i-${index + 1}` });
    const targets = [target("10.0.0.1", a)];
    aws.targetGroups.push({ arn: "web", name: "web", targetType: "ip", balancers: ["x"], attributes: {}, targets });
    const context = { ...sampleContext(clock, {}), world: aws.world() };
    const opened = await probe.open({ kind: "k", ...spec }, context);
    return { managed: aws.managed, targets, context, ask: () => askOnce(opened, clock) };
  };

  walks(open(ecsTasks, {}), {
    "don't count on a stopped host, or if they start in the zone": [
      "good",
      loseZone({ survives: true, silenced: true }),
      "web: 2 of 3 tasks serving",
      ({ managed }) => managed.addTask(a),
      inLostZone,
      ({ managed }) => managed.addTask(b),
      "good",
    ],
    "needn't be more than the service wants now": [
      loseZone({}),
      ({ managed }) => (managed.service.desiredCount = 2),
      "good",
    ],
  });

  walks(open(targetsHealthy, {}), {
    "only count as healthy targets outside it": [
      loseZone({ kind: "task", addresses: ["10.0.0.1"] }),
      "bad",
      ({ targets }) => targets.push(target("10.0.0.2", a)),
      inLostZone,
      ({ targets }) => targets.push(target("10.0.1.1", b)),
      "good",
    ],
    "still count as targets of a service that nothing hit": [loseZone({}), "good"],
  });
});
