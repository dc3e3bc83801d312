import type { FakeKubernetes } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import { zones } from "../runner/sample-platform.ts";
import { brokerSet } from "./events/event-log.ts";
import type { DrawnCluster } from "./life.ts";
import { permitted } from "./policy.ts";
import type { Sabotage } from "./sabotage.ts";
import type { Machine } from "./workers.ts";

interface Place {
  readonly deployments: Readonly<Record<string, number>>;
  readonly daemonsets?: readonly string[];
}

/** The workloads by namespace, as in the lab: Deployments with their replicas, each with a Service. */
const shop: Place = { deployments: { web: 6 }, daemonsets: ["agent"] };
const mesh: Place = { deployments: {}, daemonsets: ["linkerd"] };
const bank: Place = { deployments: { "api-gateway": 3, accounts: 3, cards: 2, payments: 3, pots: 2 } };
const bankWithEvents: Place = { deployments: { ...bank.deployments, ledger: 2, notifications: 2 } };

/** Creates the objects; controllers do the rest. */
export function fill(
  fake: FakeKubernetes,
  { hasMesh, hasEvents }: DrawnCluster,
  sabotage: Pick<Sabotage, "has">,
): void {
  const places = { shop, ...(hasMesh ? { mesh, bank: hasEvents ? bankWithEvents : bank } : {}) };
  for (const [key, object] of fake.objects) fake.drop(key.split(" ")[0]!, object);
  for (const name of ["kube-system", "default", ...Object.keys(places)])
    fake.put("namespaces", { metadata: { name, labels: { ...permitted } }, status: { phase: "Active" } });
  zones.forEach((zone, index) =>
    [1, 2].forEach((nth) =>
      addNode(fake, `node-${index * 2 + nth}`, {
        id: `i-w${index * 2 + nth}`,
        zone,
        address: `10.200.2.${index * 2 + nth}`,
      }),
    ),
  );
  for (const [namespace, { deployments, daemonsets = [] }] of Object.entries(places)) {
    const metadata = (name: string): object => ({ name, namespace, labels: { app: name } });
    for (const [name, usual] of Object.entries(deployments)) {
      const replicas = name === "api-gateway" && sabotage.has("gateway-single-replica") ? 1 : usual;
      fake.put("deployments", {
        metadata: metadata(name),
        spec: {
          replicas,
          strategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: "25%" } },
          template: { metadata: {} },
        },
        status: {},
      });
      fake.put("services", { metadata: metadata(name), spec: { selector: { app: name } } });
    }
    for (const name of daemonsets)
      fake.put("daemonsets", {
        metadata: metadata(name),
        spec: { updateStrategy: { type: "RollingUpdate" }, template: { metadata: {} } },
        status: {},
      });
  }
  if (!hasEvents) return;
  const { namespace, name, replicas } = brokerSet;
  fake.put("namespaces", { metadata: { name: namespace, labels: { ...permitted } }, status: { phase: "Active" } });
  fake.put("statefulsets", {
    metadata: { name, namespace, labels: { app: name } },
    spec: { replicas, updateStrategy: { type: "RollingUpdate" }, template: { metadata: {} } },
    status: {},
  });
}

export function addNode(fake: FakeKubernetes, name: string, { id, zone, address }: Machine): void {
  fake.put("nodes", {
    metadata: { name, labels: { "topology.kubernetes.io/zone": zone, ...permitted } },
    spec: { providerID: `aws:///${zone}/${id}` },
    status: { conditions: [{ type: "Ready", status: "True" }], addresses: [{ type: "InternalIP", address }] },
  });
}
