import { messageOf } from "../../errors.ts";
import { command } from "../../commands.ts";
import { defineResource, namespaces, pods, startInformer, type Client, type Informer } from "../client/index.ts";
import type { KubeObject, LabelSelector, LabelSelectorRequirement, Namespace, Pod } from "../objects.ts";
import type { KubeletContext } from "./context.ts";

const networkPolicies = defineResource<NetworkPolicy>("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies");

interface PolicyAgent {
  changed(): void;
}

/** Changes that arrive together are applied together. */
const settleMs = 50;

/** Enforces NetworkPolicies for this node's pods. Watches all pods and namespaces only once there is a policy. */
export function startPolicyAgent(
  client: Client,
  localPods: () => readonly Pod[],
  sabotage: KubeletContext["sabotage"],
  log: (line: string) => void,
): PolicyAgent {
  let others: { pods: Informer<Pod>; namespaces: Informer<Namespace> } | undefined;
  let timer: NodeJS.Timeout | undefined;
  let loaded = "";
  const policies = startInformer(client, networkPolicies, { log });

  async function load(): Promise<void> {
    const current = sabotage.isOn("no-network-policies") ? [] : [...policies.store.values()];
    if (current.length > 0 && !others) {
      others = { pods: startInformer(client, pods, { log }), namespaces: startInformer(client, namespaces, { log }) };
      for (const informer of [others.pods, others.namespaces])
        informer.on({ added: changed, changed, deleted: changed });
      await Promise.all([others.pods.synced, others.namespaces.synced]);
    }
    const script = renderPolicies({
      policies: current,
      local: localPods().flatMap(asPolicyPod),
      pods: [...(others?.pods.store.values() ?? [])].flatMap(asPolicyPod),
      namespaces: [...(others?.namespaces.store.values() ?? [])].map(({ metadata }) => ({
        name: metadata.name,
        labels: metadata.labels ?? {},
      })),
    });
    if (script === loaded || (loaded === "" && current.length === 0)) return;
    await command("nft", ["-f", "-"], script);
    loaded = script;
  }

  function changed(): void {
    timer ??= setTimeout(() => {
      timer = undefined;
      load().catch((error: unknown) => log(`network policies: ${messageOf(error)}`));
    }, settleMs);
  }

  policies.on({ added: changed, changed, deleted: changed });
  return { changed };
}

/** Policies are about pods with an address of their own. */
function asPolicyPod({ metadata, spec, status }: Pod): PolicyPod[] {
  if (spec.hostNetwork || !status?.podIP || status.phase === "Succeeded" || status.phase === "Failed") return [];
  const ports = Object.fromEntries(
    spec.containers.flatMap((container) =>
      (container.ports ?? []).flatMap(({ name, containerPort }) => (name ? [[name, containerPort] as const] : [])),
    ),
  );
  return [{ namespace: metadata.namespace ?? "", labels: metadata.labels ?? {}, address: status.podIP, ports }];
}

export interface NetworkPolicy extends KubeObject {
  spec: {
    podSelector?: LabelSelector;
    policyTypes?: ("Ingress" | "Egress")[];
    ingress?: { from?: PolicyPeer[]; ports?: PolicyPort[] }[];
    egress?: { to?: PolicyPeer[]; ports?: PolicyPort[] }[];
  };
}

interface PolicyPeer {
  podSelector?: LabelSelector;
  namespaceSelector?: LabelSelector;
  ipBlock?: { cidr: string; except?: string[] };
}

interface PolicyPort {
  protocol?: string;
  port?: number | string;
  endPort?: number;
}

export interface PolicyPod {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly address: string;
  readonly ports: Readonly<Record<string, number>>;
}

interface PolicyWorld {
  readonly policies: readonly NetworkPolicy[];
  readonly local: readonly PolicyPod[];
  readonly pods: readonly PolicyPod[];
  readonly namespaces: readonly { readonly name: string; readonly labels: Readonly<Record<string, string>> }[];
}

const directions = {
  Ingress: { own: "daddr", peer: "saddr", chain: "in" },
  Egress: { own: "saddr", peer: "daddr", chain: "out" },
} as const;

/**
 * The policies as nft rules. A pod that no policy selects is open; a selected one lets through what any policy allows.
 * Only new connections are checked, and traffic from the node itself, such as probes, is never blocked.
 */
export function renderPolicies(world: PolicyWorld): string {
  const chains: string[] = [];
  const jumps: string[] = [];
  for (const type of ["Egress", "Ingress"] as const) {
    const { own, chain } = directions[type];
    for (const pod of world.local) {
      const selecting = world.policies.filter((policy) => selects(policy, pod) && typesOf(policy).includes(type));
      if (selecting.length === 0) continue;
      const name = `${chain}_${pod.address.replaceAll(".", "_")}`;
      const allowed = selecting.flatMap((policy) => linesOf(policy, type, pod, world));
      chains.push(`  chain ${name} {\n${allowed.map((line) => `    ${line} return\n`).join("")}    drop\n  }\n`);
      jumps.push(`    ip ${own} ${pod.address} jump ${name}\n`);
    }
  }
  return `table ip policies
delete table ip policies
table ip policies {
${chains.join("")}  chain forwarded {
    type filter hook forward priority filter; policy accept;
    ct state established,related accept
${jumps.join("")}  }
}
`;
}

const selects = (policy: NetworkPolicy, pod: PolicyPod): boolean =>
  policy.metadata.namespace === pod.namespace && matchesSelector(policy.spec.podSelector ?? {}, pod.labels);

/** By default always Ingress, and Egress when there are rules for it. */
function typesOf({ spec }: NetworkPolicy): readonly ("Ingress" | "Egress")[] {
  return spec.policyTypes ?? (spec.egress ? ["Ingress", "Egress"] : ["Ingress"]);
}

function linesOf(policy: NetworkPolicy, type: "Ingress" | "Egress", pod: PolicyPod, world: PolicyWorld): string[] {
  const { peer } = directions[type];
  const rules =
    type === "Ingress"
      ? (policy.spec.ingress ?? []).map(({ from, ports }) => ({ peers: from, ports }))
      : (policy.spec.egress ?? []).map(({ to, ports }) => ({ peers: to, ports }));
  return rules.flatMap(({ peers, ports }) => {
    const sources =
      !peers || peers.length === 0
        ? [""]
        : peers.flatMap((each) => peerMatches(each, peer, policy.metadata.namespace ?? "", world));
    const targets = !ports || ports.length === 0 ? [""] : ports.flatMap((port) => portMatch(port, pod));
    // An empty match is everything, and nft needs an expression there.
    return sources.flatMap((source) =>
      targets.map((target) => [source, target].filter(Boolean).join(" ") || "meta l4proto { tcp, udp, sctp, icmp }"),
    );
  });
}

function peerMatches(
  { ipBlock, podSelector, namespaceSelector }: PolicyPeer,
  side: string,
  namespace: string,
  world: PolicyWorld,
): string[] {
  if (ipBlock) {
    const except = ipBlock.except && ipBlock.except.length > 0 ? ` ip ${side} != { ${ipBlock.except.join(", ")} }` : "";
    return [`ip ${side} ${ipBlock.cidr}${except}`];
  }
  const isNamespace = (name: string): boolean =>
    namespaceSelector
      ? matchesSelector(namespaceSelector, world.namespaces.find((each) => each.name === name)?.labels)
      : name === namespace;
  const addresses = world.pods
    .filter((pod) => isNamespace(pod.namespace) && (!podSelector || matchesSelector(podSelector, pod.labels)))
    .map(({ address }) => address);
  return addresses.length === 0 ? [] : [`ip ${side} { ${[...new Set(addresses)].join(", ")} }`];
}

function portMatch({ protocol = "TCP", port, endPort }: PolicyPort, pod: PolicyPod): string[] {
  const name = protocol.toLowerCase();
  if (port === undefined) return [`meta l4proto ${name}`];
  const number = typeof port === "number" ? port : pod.ports[port];
  return number === undefined ? [] : [`${name} dport ${endPort === undefined ? number : `${number}-${endPort}`}`];
}

type Labels = Readonly<Record<string, string>> | undefined;

/** Whether labels match a selector. No selector matches nothing, an empty one matches everything. */
function matchesSelector(selector: LabelSelector, labels: Labels): boolean {
  return (
    Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels?.[key] === value) &&
    (selector.matchExpressions ?? []).every((each) => matchesRequirement(each, labels))
  );
}

function matchesRequirement({ key, operator, values = [] }: LabelSelectorRequirement, labels: Labels): boolean {
  const value = labels && Object.hasOwn(labels, key) ? labels[key] : undefined;
  switch (operator) {
    case "In":
      return value !== undefined && values.includes(value);
    case "NotIn":
      return value === undefined || !values.includes(value);
    case "Exists":
      return value !== undefined;
    case "DoesNotExist":
      return value === undefined;
  }
}
