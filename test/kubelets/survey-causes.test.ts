import { addImages, useCluster } from "./cluster/index.ts";
import { expectSurvey, type ExpectedService } from "./survey/harness.ts";
import { namespaceOf, zoneLabel, type TestService } from "./survey/services.ts";
import { servers, workloadObjects } from "./survey/shop/index.ts";
import { sharedObjects } from "./survey/shop/manifests.ts";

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
  ["a StatefulSet of one", "rollout", { cause: "one-replica", onlyAdvice: true, kind: "StatefulSet", replicas: 1 }],
  ["a budget with maxUnavailable: 0", "evicted", { cause: "budget-blocks", budget: { maxUnavailable: 0 } }],
  ["the strategy Recreate", "rollout", { cause: "rollout-stops-all", spec: { strategy: { type: "Recreate" } } }],
];

const { front, catalog } = servers;
const shortGrace = { terminationGracePeriodSeconds: 5 };
const idle = "import time; time.sleep(3600)";
const slow = "import time; time.sleep(15)";

describe("a survey names the cause, and its printed fix turns the cell green", function () {
  this.timeout("10m");
  useCluster();

  it("or advises, for a Python worker without a Service that is killed", async () => {
    const container = {
      command: ["python3", "-c", idle],
      readinessProbe: { exec: { command: ["true"] }, timeoutSeconds: 5 },
    };
    await addImages(catalog.image);
    const objects = () => workloadObjects("catalog", { image: catalog.image, container, pod: shortGrace });
    await expectSurvey({ objects, expected: { catalog: { cause: "no-sigterm", onlyAdvice: true } } }, "--only=evicted");
  });

  it("for a rollout that finds no node for its extra pod", () => {
    const apart = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: "web" } } };
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } };
    const web: TestService = { cause: "rollout-stuck", replicas: 3, pod: { affinity } };
    return expectSurvey(
      namespaceOf({ web }),
      "--only=rollout",
      "--include-outages",
      "--set=recovers-within=45s",
      "--set=rate=20/s",
    );
  });

  it("for gunicorn whose threads in one pod can't carry the load of two", async () => {
    // Of over 25 requests a second, which take 150 ms, three threads can serve 20.
    const command = [...catalog.container!.command!, "--workers=1", "--threads=3", "--keep-alive=75"];
    const container = { lifecycle: catalog.container!.lifecycle!, command };
    const pod = { initContainers: [{ name: "migrate", image: catalog.image.name, command: ["python3", "-c", slow] }] };
    await addImages(catalog.image);
    const objects = () => [...sharedObjects(), ...workloadObjects("catalog", { ...catalog, container, pod })];
    const settings = ["--set=rate=20/s", "--set=path=/catalog"];
    await expectSurvey({ objects, expected: { catalog: { cause: "overloaded" } } }, "--only=pod-killed", ...settings);
  });

  it("for nginx in an image that stops it with SIGTERM", async () => {
    const config = { ...front.image.config, StopSignal: "SIGTERM" };
    const image = { ...front.image, name: "docker.io/test/nginx-sigterm:1", config };
    await addImages(image);
    const objects = () => [...sharedObjects(), ...workloadObjects("front", { ...front, image, container: {} })];
    const expected: ExpectedService = { cause: "exits-with-requests", also: ["no-prestop"] };
    await expectSurvey({ objects, expected: { front: expected } }, "--only=evicted", "--set=rate=20/s");
  });

  for (const [what, failure, web] of variants)
    it(`for ${what}`, () => expectSurvey(namespaceOf({ web }), `--only=${failure}`));
});
