import { seeded, seedFor } from "../../../runner/core/rng.ts";
import { Chance } from "../../../test/simulation/chance.ts";

export const namespace = "drawn";
/** Sends each request on to another service, through the linkerd of its node. */
export const gateway = "gateway";

interface SeenNode {
  readonly name: string;
  readonly zone: string;
}

/** Services with weaknesses of their own: few replicas, and all of them on one node, on two, or in one zone. */
export function drawServices(
  seed: number,
  nodes: readonly SeenNode[],
): { readonly objects: readonly object[]; readonly names: readonly string[] } {
  const chance = new Chance(seeded(seedFor(seed, "services")));
  const places = (): readonly string[] => {
    const { zone } = chance.of(nodes);
    return chance
      .of([
        nodes,
        nodes,
        [chance.of(nodes)],
        [chance.of(nodes), chance.of(nodes)],
        nodes.filter((node) => node.zone === zone),
      ])
      .map(({ name }) => name);
  };
  const names = [gateway, "web-1", "web-2", "web-3", "web-4", "web-5"];
  const env = [
    { name: "PORT", value: "8080" },
    { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
  ];
  const throughLinkerd = [
    ...env,
    { name: "NODE_IP", valueFrom: { fieldRef: { fieldPath: "status.hostIP" } } },
    { name: "http_proxy", value: "$(NODE_IP):4140" },
  ];
  const deployments = names.map((name) => {
    const labels = { app: name };
    const program =
      name === gateway
        ? { image: "lab/specimen", args: ["api-gateway"], env: throughLinkerd }
        : { image: "lab/web", env };
    const container = {
      name: "app",
      ...program,
      ports: [{ containerPort: 8080 }],
      readinessProbe: { httpGet: { path: "/healthz", port: 8080 }, periodSeconds: 1 },
      resources: { requests: { cpu: "10m", memory: "16Mi" } },
    };
    const affinity = {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: places() }] },
          ],
        },
      },
    };
    return {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name, namespace },
      spec: {
        replicas: chance.of(name === gateway ? [1, 2, 3] : [1, 2, 2, 3, 4]),
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: { terminationGracePeriodSeconds: 1, affinity, containers: [container] },
        },
      },
    };
  });
  return { objects: [{ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }, ...deployments], names };
}
