import assert from "node:assert/strict";
import { forecastChange } from "../../../../runner/forecast/change/forecast-change.ts";
import { overlayManifests } from "../../../../runner/forecast/change/manifests/index.ts";
import { exitCodeOf, forecast, type Snapshot } from "../../../../runner/forecast/index.ts";
import { newImage, objectsOf, requesting, yamlOf, zoneKey, type Release } from "../../../kubelets/change/releases.ts";
import type { RawCluster } from "../raw-cluster.ts";
import { objectionsTo, snapshotOf, textOf, type Shop } from "./shop.ts";
import { manifestsIn } from "../change/sample.ts";

const free = { spread: false } as const;
const six = { on: [1, 2, 3, 4, 5, 6] };
const recreate = { spec: { strategy: { type: "Recreate" } } };
const inZoneA = { matchExpressions: [{ key: zoneKey, operator: "In", values: ["a"] }] };
const beside = (name: string) => ({ prepare: (cluster: RawCluster) => cluster.run({ name, on: ["node-5"] }) });
const withClaim = { pod: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] } };
const hostPort = { container: { ports: [{ name: "http", containerPort: 8080, hostPort: 80 }] } };
const surgeOnly = { spec: { strategy: { rollingUpdate: { maxUnavailable: 0 } } } };
const slower = { pod: { terminationGracePeriodSeconds: 60 } };
const required = (terms: object) => ({ requiredDuringSchedulingIgnoredDuringExecution: terms });

const rows: Record<string, readonly [from: Release, to: Release, expected: string | RegExp, shop?: Shop]> = {
  "a new image for pods that are apart by chance": [free, newImage, ""],
  "a new image for pods that share a node already": [free, newImage, "", { on: [1, 1] }],
  "a new image under an autoscaler": [{ replicas: null, autoscaler: [2, 9] }, newImage, "", six],
  "a new image with replicas that an autoscaler has raised": [
    { autoscaler: [2, 9] },
    { ...newImage, replicas: 1 },
    "",
    six,
  ],
  "an autoscaler's minimum of 1": [{ replicas: null, autoscaler: [2, 9] }, { autoscaler: [1, 9] }, "scales-to-one"],
  "scaling from 6 to 5": [{ replicas: 6 }, { replicas: 5 }, "", six],
  "scaling from 6 to 3, which may empty a zone": [
    { replicas: 6 },
    { replicas: 3 },
    /^undetermined: scaling down ignores zones/,
    six,
  ],
  "scaling down where the doubled-up pods go first": [
    { replicas: 4 },
    { replicas: 2 },
    "one-zone",
    { on: [1, 2, 3, 3] },
  ],
  "a spread that is only preferred": [{}, { spread: { whenUnsatisfiable: "ScheduleAnyway" } }, "spread-dropped"],
  "a spread that selects other pods": [
    {},
    { spread: { labelSelector: { matchLabels: { app: "wbe" } } } },
    "spread-dropped",
  ],
  "a spread by a label that no node has": [free, { spread: { topologyKey: "zone" } }, "unschedulable"],
  "a budget that allows everything": [{}, { budget: { maxUnavailable: "100%" } }, "budget-dropped"],
  "a budget that selects other pods": [
    {},
    { budget: { minAvailable: 1, selector: { matchLabels: { app: "wbe" } } } },
    "budget-dropped, budget-empty",
  ],
  "a Service that selects nothing": [{}, { selector: { app: "wbe" } }, "during, no-addresses"],
  "Recreate, before any rollout": [{}, recreate, "rollout-at-once"],
  "more replicas under Recreate": [recreate, { replicas: 3 }, ""],
  "maxUnavailable of 100%, as before": [
    { spec: { strategy: { rollingUpdate: { maxUnavailable: "100%" } } } },
    newImage,
    "",
  ],
  "a rollout on full nodes": [{ ...requesting("3"), replicas: 6, ...surgeOnly }, slower, "unschedulable", six],
  "the same where nodes are autoscaled": [
    { ...requesting("3"), replicas: 6, ...surgeOnly },
    slower,
    "",
    { ...six, ...beside("karpenter") },
  ],
  "a request that fits": [{}, requesting("3800m"), ""],
  "the same request beside a sidecar": [{}, requesting("3800m"), "unschedulable", { sidecarCpu: "300m" }],
  "a request that needs a new node": [
    {},
    requesting("5"),
    /^undetermined: .* autoscaler may add one$/,
    beside("karpenter"),
  ],
  "a request that fits nowhere under Recreate": [recreate, requesting("5"), "down, no-addresses, unschedulable"],
  "a request for a GPU": [
    {},
    { container: { resources: { limits: { "nvidia.com/gpu": 1 } } } },
    /request for nvidia.com\/gpu is not evaluated/,
  ],
  "a host port that leaves no node for the surge": [
    { ...hostPort, replicas: 6, ...surgeOnly },
    slower,
    "unschedulable",
    six,
  ],
  "a required zone": [
    { onePerNode: true },
    { pod: { affinity: { nodeAffinity: required({ nodeSelectorTerms: [inZoneA] }) } } },
    "one-zone",
  ],
  "a preferred zone": [
    free,
    {
      pod: {
        affinity: {
          nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: inZoneA }] },
        },
      },
    },
    /may draw all its pods to one place/,
  ],
  "affinity to a single pod": [
    free,
    {
      pod: {
        affinity: {
          podAffinity: required([
            { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: "cache" } } },
          ]),
        },
      },
    },
    "one-machine",
    beside("cache"),
  ],
  "a claim that doesn't exist": [{}, withClaim, /^unschedulable/],
  "a surge pod with a ReadWriteOnce claim, which Recreate had avoided": [
    { ...withClaim, ...recreate, replicas: 1 },
    { ...newImage, spec: {} },
    /only one node can use the claim data/,
    {
      on: [1],
      prepare: ({ api }) =>
        api.put("persistentvolumeclaims", { metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"] } }),
    },
  ],
  "a DaemonSet that is replaced everywhere at once": [
    { kind: "DaemonSet" },
    { ...newImage, spec: { updateStrategy: { rollingUpdate: { maxUnavailable: "100%" } } } },
    "daemon-at-once, during",
    six,
  ],
  "a DaemonSet that leaves nodes": [
    { kind: "DaemonSet" },
    { pod: { nodeSelector: { [zoneKey]: "a" } } },
    /on the nodes that it leaves/,
    six,
  ],
  "an immutable field": [{ kind: "StatefulSet" }, { spec: { serviceName: "other" } }, "refused"],
  "a renamed port": [{}, { container: { ports: [{ name: "web", containerPort: 8080 }] } }, "wrong-port"],
  "a probe of another port": [
    {},
    { container: { readinessProbe: { tcpSocket: { port: 81 } } } },
    /pass the changed probe/,
  ],
  "a slower probe": [{}, { container: { readinessProbe: { tcpSocket: { port: 8080 } } } }, ""],
  "leaving the mesh": [{}, { labels: { "sidecar.istio.io/inject": "false" } }, /^not-understood: .*inject$/],
  "a misspelt field": [{}, { pod: { nodeSelecter: { pool: "a" } } }, "not-understood: spec.template.spec.nodeSelecter"],
  "a new webhook that covers its own pods": [{}, { webhook: "Fail" }, "webhook-deadlock"],
  "more replicas where nodes can't be read": [
    {},
    { replicas: 3 },
    /nodes could not be read/,
    { prepare: ({ denied }) => void denied.add("nodes") },
  ],
};

const judged = (snapshot: Snapshot, text: string): string =>
  objectionsTo(overlayManifests(snapshot, manifestsIn(text), { namespace: "shop" }), snapshot);

describe("the forecast of a change to a workload", () => {
  for (const [name, [from, to, expected, shop]] of Object.entries(rows)) {
    it(`${expected === "" ? "passes" : "doesn't pass"} ${name}, with and without the old manifests`, async () => {
      const snapshot = await snapshotOf(from, shop);
      const original = structuredClone(snapshot);
      for (const previous of [manifestsIn(textOf(from)), undefined]) {
        const found = objectionsTo(
          overlayManifests(snapshot, manifestsIn(textOf({ ...from, ...to })), { previous }),
          snapshot,
        );
        if (typeof expected === "string") assert.equal(found, expected);
        else assert.match(found, expected);
      }
      assert.deepEqual(snapshot, original);
    });
  }

  it("names the one edit that causes each finding", async () => {
    const snapshot = await snapshotOf();
    const overlay = overlayManifests(snapshot, manifestsIn(textOf({ ...free, ...recreate, budget: false })), {
      previous: manifestsIn(textOf()),
    });
    assert.deepEqual(
      forecastChange(snapshot, overlay).change.worse.map(({ kind, causes }) => [
        kind,
        ...causes.map(({ description }) => description),
      ]),
      [
        ["budget-dropped", "is deleted"],
        ["spread-dropped", "drops its topologySpreadConstraints"],
        ["rollout-at-once", "changes its strategy to Recreate"],
      ],
    );
  });

  it("doesn't count on the scheduler to spread a new workload", async () => {
    const snapshot = await snapshotOf();
    assert.equal(judged(snapshot, yamlOf(objectsOf("api", "shop", {}))), "");
    assert.match(
      judged(snapshot, yamlOf(objectsOf("api", "shop", free))),
      /^undetermined: nothing keeps its pods apart/,
    );
  });

  it("can't tell what omitting replicas does without the old manifests", async () => {
    assert.match(judged(await snapshotOf(), textOf({ replicas: null })), /resets it to 1 if the old manifests had it/);
  });

  it("sees a restart that is written into the template", async () => {
    const text = textOf(recreate).replace(
      "    metadata:\n",
      "$&      annotations: {kubectl.kubernetes.io/restartedAt: now}\n",
    );
    assert.equal(judged(await snapshotOf(), text), "during, rollout-at-once");
  });

  it("takes a target group down with the pods that are its targets", async () => {
    const targets = ["node-1", "node-3"].map((on) => ({
      id: on,
      on,
      workload: "shop/deployment/web",
      state: "healthy",
    }));
    const snapshot = {
      ...(await snapshotOf()),
      targetGroups: [{ name: "web", balancers: ["public"], zones: ["a", "b"], targets }],
    };
    const { risks } = forecast(overlayManifests(snapshot, manifestsIn(textOf({ replicas: 1 }))).after);
    assert.ok(risks.some(({ id }) => id === "one-machine target-group/web"));
  });

  it("says unknown for a snapshot of an older version, or of other namespaces", async () => {
    const snapshot = await snapshotOf();
    const added = new Set(["spec", "podLabels", "admission", "autoscalers"]);
    const older = JSON.parse(
      JSON.stringify(snapshot, (key, value: unknown) => (added.has(key) ? undefined : value)),
    ) as Snapshot;
    assert.match(judged(older, textOf(newImage)), /^undetermined: the snapshot was saved by an older version/);
    assert.match(judged({ ...snapshot, namespaces: ["bank"] }, textOf(newImage)), /the namespace shop was not read/);
  });

  it("leaves a plain forecast as lenient as it was, also without the right to list autoscalers", async () => {
    const snapshot = await snapshotOf(
      { ...free, ...recreate, budget: false },
      { prepare: ({ denied }) => void denied.add("horizontalpodautoscalers").add("namespaces") },
    );
    assert.deepEqual([exitCodeOf(forecast(snapshot), "risk"), snapshot.unread], [0, {}]);
  });
});
