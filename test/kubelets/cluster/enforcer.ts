// Enforces NetworkPolicies for one test, with kube-network-policies, which kind also uses.
import { existsSync, globSync, mkdirSync } from "node:fs";
import { basename, join } from "node:path";
import { afterTest, tempFolder } from "../../scratch.ts";
import { apply, kubectl } from "./api.ts";
import { addImages } from "./images.ts";
import { fromDebian } from "./install.ts";
import { inPrograms, nodes } from "./layout.ts";
import { createNamespace, type Namespace } from "./namespace.ts";
import { onNode, run } from "./processes.ts";

/** The path of its program. */
export const enforcerProgram = process.env["FIREDRILL_NETWORK_POLICIES"] || undefined;

const name = "kube-network-policies";
const image = `docker.io/test/${name}:1`;
let imported: Promise<void> | undefined;

/** The enforcer's own rules need a kernel with nft_queue. Debian's iptables hands it packets without that. */
async function sendToEnforcer(addresses: readonly string[]): Promise<void> {
  const folder = inPrograms("iptables");
  const program = join(folder, "usr/sbin/xtables-nft-multi");
  if (!existsSync(program)) {
    mkdirSync(folder, { recursive: true });
    await fromDebian(["iptables", "libxtables12"], folder, tempFolder());
  }
  const libraries = globSync(join(folder, "usr/lib/*-gnu"))[0]!;
  const iptables = ["env", `LD_LIBRARY_PATH=${libraries}`, `XTABLES_LIBDIR=${libraries}/xtables`, program, "iptables"];
  const rule = `FORWARD -s ${addresses.join()} -m conntrack --ctstate NEW -j NFQUEUE --queue-num 100 --queue-bypass`;
  for (const node of nodes) {
    const change = (how: string) => run(onNode(node.name, ...iptables, "-t", "mangle", how, ...rule.split(" ")));
    await change("-A");
    afterTest(() => change("-D"));
  }
}

/** It decides on the new connections of this namespace's present pods. */
export async function enforcePolicies(program: string, namespace: Namespace): Promise<void> {
  await (imported ??= addImages({ name: image, programs: [program], entrypoint: [basename(program)] }));
  const own = await createNamespace("enforcer");
  const rbac = { apiVersion: "rbac.authorization.k8s.io/v1", metadata: { name: own.name } };
  afterTest(async () => {
    await own.kubectl("delete", "daemonset", name, "--cascade=foreground", "--ignore-not-found");
    await kubectl("delete", "clusterrole,clusterrolebinding", own.name, "--ignore-not-found");
    // It only removes its table on SIGINT.
    for (const node of nodes) await run(onNode(node.name, "nft", `add table inet ${name}; delete table inet ${name}`));
  });
  const resources = ["pods", "namespaces", "networkpolicies"];
  await apply([
    {
      ...rbac,
      kind: "ClusterRole",
      rules: [{ apiGroups: ["", "networking.k8s.io"], resources, verbs: ["list", "watch"] }],
    },
    {
      ...rbac,
      kind: "ClusterRoleBinding",
      roleRef: { kind: "ClusterRole", name: own.name },
      subjects: [{ kind: "ServiceAccount", name: "default", namespace: own.name }],
    },
  ]);
  const container = {
    name,
    image,
    args: ["--hostname-override=$(NODE)", "--fail-open", "--netfilter-bug-1766-fix=false"],
    env: [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    securityContext: { capabilities: { add: ["NET_ADMIN"] } },
    readinessProbe: { tcpSocket: { port: 9080 }, periodSeconds: 1 },
  };
  const spec = { hostNetwork: true, terminationGracePeriodSeconds: 1, containers: [container] };
  await own.apply({
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name },
    spec: { selector: { matchLabels: { name } }, template: { metadata: { labels: { name } }, spec } },
  });
  await own.kubectl("rollout", "status", `daemonset/${name}`, "--timeout=120s");
  await sendToEnforcer((await namespace.pods()).map(({ status }) => status!.podIP!));
}
