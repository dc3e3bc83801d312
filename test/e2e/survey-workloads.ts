// Workloads of every shape that a survey's plan tells apart.
const httpGet = { path: "/ready", port: 8080 };
export const quick = { httpGet, periodSeconds: 1, failureThreshold: 2 };
export const optIn = { chaos: "allowed" };
export const exemptAll = { "firedrill.dev/exempt": "all" };
export const operator = (name: string) => ({
  apiVersion: "db.example.com/v1",
  kind: "Cluster",
  name,
  uid: name,
  controller: true,
});

export interface Shape {
  readonly kind?: string;
  /** The node of each pod. Its first letter is its zone. */
  readonly nodes?: readonly string[];
  readonly metadata?: object;
  readonly spec?: object;
  readonly container?: object;
  readonly sidecars?: readonly object[];
  readonly service?: object | false;
  readonly serviceAnnotations?: object | undefined;
  readonly labels?: object;
}

const annotated = (key: string, value: string): Shape => ({
  metadata: { annotations: { [`firedrill.dev/${key}`]: value } },
});
const probed = (readinessProbe: object | undefined, livenessProbe?: object): Shape => ({
  container: { readinessProbe, livenessProbe },
});
export const all = (outcome: string): string => Array<string>(5).fill(outcome).join(" ");
const unfrozen = "runs runs runs needs-requests runs";

/** Each workload, what is measured of it, and what becomes of its five cells. */
export const shop: Record<string, [Shape, string, string]> = {
  web: [annotated("path", "/cart"), "requests", all("runs")],
  "2fa": [annotated("availability", "99%"), "requests", all("runs")],
  agent: [{ kind: "DaemonSet" }, "requests", all("runs")],
  grpc: [probed({ grpc: { port: 8080 } }), "requests", all("runs")],
  unprobed: [probed(undefined), "requests", all("runs")],
  "tcp-probed": [probed({ tcpSocket: { port: 8080 }, periodSeconds: 1 }), "requests", all("runs")],
  restarted: [probed(quick, quick), "requests", all("runs")],
  logged: [{ sidecars: [{ name: "logs" }] }, "requests", all("runs")],
  ambiguous: [{ sidecars: [{ name: "logs" }], ...probed(undefined) }, "requests", "runs runs runs refused runs"],
  single: [{ nodes: ["a1"] }, "requests", "one-replica runs one-replica one-replica one-replica"],
  "single-set": [{ kind: "StatefulSet", nodes: ["a1"] }, "requests", all("one-replica")],
  zonal: [{ nodes: ["a1", "a2"] }, "requests", "runs runs runs runs one-zone"],
  stacked: [{ nodes: ["a1", "a1"] }, "requests", "runs runs runs runs one-zone"],
  lopsided: [{ nodes: ["a1", "a2", "b1"] }, "requests", "runs runs runs runs over-limits"],
  recreated: [{ spec: { strategy: { type: "Recreate" } } }, "requests", "runs recreate runs runs runs"],
  paused: [{ spec: { paused: true } }, "requests", "runs not-applicable runs runs runs"],
  custom: [{ kind: "Cluster" }, "requests", "runs not-applicable runs runs runs"],
  operated: [
    { kind: "StatefulSet", metadata: { ownerReferences: [operator("main")] } },
    "requests",
    "runs not-applicable runs runs runs",
  ],
  budgeted: [{}, "requests", "budget-blocks runs runs runs runs"],
  sticky: [
    { service: { sessionAffinity: "ClientIP" } },
    "requests",
    "not-applicable runs not-applicable not-applicable not-applicable",
  ],
  db: [{ service: { ports: [{ port: 5432 }] } }, "connections", unfrozen],
  worker: [{ service: false }, "replicas", unfrozen],
  scraped: [{ service: { ports: [{ name: "metrics", port: 8080 }] } }, "replicas", unfrozen],
  headless: [{ service: { clusterIP: "None" } }, "replicas", unfrozen],
  idle: [{ nodes: [] }, "replicas", all("scaled-to-zero")],
  short: [{ spec: { replicas: 3 } }, "requests", all("unhealthy")],
  unlabelled: [{ labels: {} }, "requests", all("not-opted-in")],
  vault: [{}, "requests", all("refused")],
  spared: [annotated("exempt", "rollout, zone-lost"), "requests", "runs exempt runs runs exempt"],
  "mistyped-key": [annotated("exmpt", "all"), "requests", all("refused")],
  "mistyped-value": [annotated("exempt", "rolout"), "requests", all("refused")],
  "exempt-label": [{ labels: { ...optIn, ...exemptAll } }, "requests", all("refused")],
  "exempt-prefix": [{ metadata: { annotations: { "firedrill.io/exempt": "all" } } }, "requests", all("refused")],
  "exempt-service": [{ serviceAnnotations: exemptAll }, "requests", all("refused")],
  "exempt-copied": [{ ...annotated("exempt", "all"), serviceAnnotations: exemptAll }, "requests", all("exempt")],
  "wrong-port": [annotated("port", "81"), "replicas", all("refused")],
};
