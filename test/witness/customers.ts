import { labStatus, members } from "../../lab/index.ts";
import { findDrill } from "../../scenarios/find.ts";
import { expectInside } from "../e2e/inside-lab.ts";
import type { Question } from "./contradictions.ts";

/** Writes like an etcd client that moves to the next member when one is silent. */
export const etcdWrites = (endpoints: readonly string[]): Question => ({
  about: { kinds: ["etcd-write"], is: { via: "any" } },
  at: endpoints.map((url) => url.replace("http:", "etcd:")),
});

/**
 * A request to the bank passes four processes. Ten a second through each node, on top of a drill's own, overload two
 * cores.
 */
const bankEveryMs = 400;
const linkerdPort = 4140;
const balanced = "http://api.bank.eu-west-1.i.lab.example.com/accounts/acc_1";
const inMesh = "http://api-gateway/accounts/acc_1";

interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly labels: { readonly app: string };
    readonly ownerReferences: readonly { readonly kind: string }[];
  };
  readonly spec: {
    readonly nodeName: string;
    readonly containers: readonly { readonly ports?: readonly { readonly containerPort: number }[] }[];
  };
  readonly status: { readonly podIP?: string; readonly hostIP: string };
}

/**
 * What a lab's customers ask for, as far as the drill watches it: writes, each etcd member, the shop's pods, and the
 * bank through each node and the balancer.
 */
export async function customersOf(lab: string, drill: string): Promise<Question[]> {
  const { kubernetes } = await labStatus(lab);
  const { text } = await findDrill(drill);
  // Such a drill tells open connections from new ones, and the witness only makes new ones.
  const isOfDoors = text.includes("kind: etcd-reachable,");
  const ofEtcd = members.map(({ name, clientUrl }): Question => ({
    about: { kinds: [isOfDoors ? "etcd-reachable" : "etcd-members"], is: { target: name.split(".")[0]! } },
    at: [isOfDoors ? clientUrl.replace("http:", "tcp:") : `${clientUrl}/version`],
  }));
  const ofBank: Question[] = [];
  const ofShop: Question[] = [];
  if (kubernetes) {
    const { stdout } = await expectInside(lab, "kubectl", "get", "pods", "--all-namespaces", "-o", "json");
    const zones = new Map(kubernetes.nodes.map(({ name, zone }) => [name, zone]));
    for (const { metadata, spec, status } of (JSON.parse(stdout) as { items: Pod[] }).items) {
      const { name, namespace, labels } = metadata;
      const at = { node: spec.nodeName, zone: zones.get(spec.nodeName)! };
      const port = spec.containers[0]?.ports?.[0]?.containerPort;
      if (namespace === "shop") {
        const owner = `${metadata.ownerReferences[0]!.kind === "DaemonSet" ? "daemonset" : "deployment"}/${labels.app}`;
        ofShop.push({
          about: {
            kinds: ["pods-ready", "workload-available", "endpoints"],
            is: { namespace, owner, names: labels.app, target: name, ...at },
            mayMove: true,
          },
          at: [`http://${status.podIP}:${port}/`],
        });
      }
      if (namespace === "mesh")
        ofBank.push({
          about: { kinds: ["http"], is: { url: inMesh, method: "GET", via: "node-local", ...at } },
          at: [inMesh],
          by: `http://${status.hostIP}:${linkerdPort}`,
        });
    }
    if (kubernetes.specimen)
      ofBank.push({ about: { kinds: ["http"], is: { url: balanced, method: "GET", via: "direct" } }, at: [balanced] });
  }
  return [
    etcdWrites(members.map(({ clientUrl }) => clientUrl)),
    ...ofEtcd,
    ...ofShop,
    ...ofBank.map((question) => ({ ...question, everyMs: bankEveryMs })),
  ].filter(({ about }) => about.kinds.some((kind) => text.includes(`kind: ${kind},`)));
}
