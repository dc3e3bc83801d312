import { createServer } from "node:http";
import { afterTest, listen } from "../scratch.ts";

const labels = { app: "web", drills: "allowed" };
const ready = [{ type: "Ready", status: "True" }];
const containers = [{ name: "web", image: "web", ports: [{ containerPort: 8080 }] }];
const named = (name: string, more: object = {}) => ({ name, uid: `uid-${name}`, namespace: "shop", labels, ...more });
const pods = ["a", "b", "c"].map((letter, index) => ({
  metadata: named(`web-5d4f-${letter}`, {
    labels: { ...labels, "pod-template-hash": "5d4f" },
    ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web-5d4f", uid: "set", controller: true }],
  }),
  spec: { nodeName: `node-${letter}`, containers },
  status: {
    phase: "Running",
    podIP: `127.1.0.${index + 1}`,
    conditions: ready,
    containerStatuses: [{ name: "web", restartCount: 0, state: { running: {} } }],
  },
}));

const objects: Readonly<Record<string, readonly { metadata: { name: string }; [key: string]: unknown }[]>> = {
  namespaces: ["kube-system", "shop"].map((name) => ({ metadata: named(name, { namespace: undefined }) })),
  nodes: pods.map(({ spec }) => ({
    metadata: named(spec.nodeName, { namespace: undefined }),
    spec: {},
    status: { conditions: ready },
  })),
  pods,
  deployments: [
    {
      metadata: named("web", { generation: 1 }),
      spec: {
        replicas: 3,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers } },
      },
      status: { observedGeneration: 1, replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3 },
    },
  ],
  endpointslices: [
    {
      metadata: named("web", { labels: { "kubernetes.io/service-name": "web" } }),
      addressType: "IPv4",
      ports: [{ name: "http", port: 8080 }],
      endpoints: pods.map(({ metadata: { name, namespace, uid }, status }) => ({
        addresses: [status.podIP],
        conditions: { ready: true },
        targetRef: { kind: "Pod", namespace, name, uid },
      })),
    },
  ],
  services: [
    {
      metadata: named("web"),
      spec: {
        type: "ClusterIP",
        clusterIP: "127.3.0.1",
        selector: labels,
        ports: [{ name: "http", port: 8080, targetPort: 8080, protocol: "TCP" }],
      },
    },
  ],
};

/**
 * An API server that lists one Deployment, `web` in `shop`, and changes nothing: enough to plan a survey or forecast.
 *
 * @returns the text of its kubeconfig, whose context is `test`. Its `clusterUid` is `uid-kube-system`
 */
export async function listedCluster(): Promise<string> {
  const server = createServer((request, response) => {
    request.resume();
    const answer = (status: number, body: object): void =>
      void response
        .writeHead(status, { "content-type": "application/json" })
        .end(JSON.stringify({ kind: "Object", ...body }));
    const { pathname } = new URL(request.url!, "http://host");
    if (pathname === "/version") return answer(200, { gitVersion: "v1.34.3" });
    if (pathname.includes("selfsubject"))
      return answer(201, { status: { allowed: true, userInfo: { username: "tester" } } });
    const [, type, name] =
      /^\/(?:api|apis\/(?:\w+|\w+\.k8s\.io))\/v\w+(?:\/namespaces\/[^/]+(?=\/))?\/([^/]+)(?:\/([^/]+))?/.exec(
        pathname,
      ) ?? [];
    const items = objects[type ?? ""] ?? [];
    const found =
      name === undefined
        ? { metadata: { resourceVersion: "1" }, items }
        : items.find((one) => one.metadata.name === name);
    if (type !== undefined && found) answer(200, found);
    else answer(404, { kind: "Status", status: "Failure", code: 404, reason: "NotFound", message: "not found" });
  });
  afterTest(() => void server.close());
  const cluster = { server: `http://127.0.0.1:${await listen(server)}`, "insecure-skip-tls-verify": true };
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    clusters: [{ name: "test", cluster }],
    users: [{ name: "test", user: { token: "hush-of-the-kubeconfig" } }],
  });
}
