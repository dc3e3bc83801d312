/** Whether NetworkPolicies still allow the traffic that they allowed. */
import { isDeepStrictEqual } from "node:util";
import {
  allowancesOf,
  allowsPort,
  labelsOf,
  matchesSelector,
  mayAllowPeer,
  workloadIdOf,
  type Allowance,
  type Link,
  type LinkedObject,
  type PolicyType,
  type SeenPod,
} from "../../../../kubernetes-model/index.ts";
import { identify } from "../../../risk.ts";
import type { Draft } from "../draft.ts";
import { isReleaseLabel } from "../metadata.ts";
import { blame } from "./blame.ts";
import { pairsWith, serviceIdOf, type Graph, type Pair } from "./graph.ts";
import { trafficTo } from "./traffic.ts";

const fields = /template\.metadata\.labels|^spec\.(podSelector|ingress|egress|policyTypes)|\.ports/;
const harm = {
  leads: "Those connections time out, if the network plugin enforces policies.",
  fix: "Keep a policy that allows them, and the labels that it selects.",
};

export function checkPolicies(draft: Draft): void {
  const workloads = pairsWith("pods", draft.links).filter(({ was }) => was?.pods);
  const changed = workloads.filter(({ was, is }) => was !== is);
  for (const pair of workloads)
    for (const type of ["Ingress", "Egress"] as const) checkDirection(pair, type, { workloads, changed }, draft);
  const areRead = draft.before.links?.unread.includes("NetworkPolicy") === false;
  for (const [address, change] of draft.links.changes) {
    const doubt = change.kind === "NetworkPolicy" && doubtAbout(address, workloads, areRead, draft);
    if (doubt) blame(draft, [address], fields).unknown(doubt);
  }
  if (areRead) return;
  for (const { address, was, is } of changed) {
    const [had, has] = [was!.pods!.labels, is.pods!.labels];
    const lost = Object.keys(had).find((key) => had[key] !== has[key] && !isReleaseLabel(key));
    if (
      lost !== undefined &&
      !draft.risks.some(({ kind, subject }) => kind === "cut-off" && subject === serviceIdOf(is))
    )
      blame(draft, [address], fields).unknown(
        `a NetworkPolicy may select its label ${lost}, and the platform's were not read`,
      );
  }
}

/** What a changed policy may do beyond the known workloads, as to the pods that an operator runs itself. */
function doubtAbout(address: string, workloads: readonly Pair[], areRead: boolean, draft: Draft): string | undefined {
  const { before, after } = draft.links;
  const [was, is] = [before.objects.get(address), after.objects.get(address)];
  if (isDeepStrictEqual(was?.policy, is?.policy)) return undefined;
  const { namespace } = (is ?? was)!;
  const templates = new Map(workloads.map((pair) => [serviceIdOf(pair.was!), pair.was!.pods!.labels]));
  const selectors = [was, is].flatMap((one) => (one?.policy ? [one.policy.podSelector] : []));
  // A running pod may have labels that its template lacks, as a database's primary does.
  const isUnjudged = (pod: SeenPod): boolean => {
    const template = templates.get(workloadIdOf(pod));
    return selectors.some(
      (one) => matchesSelector(one, labelsOf(pod, draft.before)) && !(template && matchesSelector(one, template)),
    );
  };
  const other = draft.before.pods.find((pod) => pod.namespace === namespace && isUnjudged(pod));
  if (other) return `it is not known what pod ${other.name} needs`;
  const freed = before
    .from(address, "isolates")
    .find(({ to }) => after.objects.has(to) && after.to(to, "isolates").length === 0);
  if (freed && !areRead) return `another policy may still isolate ${freed.to}, and the platform's were not read`;
  return draft.blindSpot({ namespace }, ["pods", "workloads"]);
}

function rulesFor(graph: Graph, address: string, type: PolicyType): { policies: string[]; allowed: Allowance[] } {
  const policies = graph.to(address, "isolates").flatMap(({ from, part }) => (part === type ? [from] : []));
  const allowed = policies.flatMap((one) => allowancesOf(graph.objects.get(one)!.policy, type));
  return { policies, allowed: policies.length > 0 ? allowed : [{ peer: undefined, port: undefined }] };
}

/** A policy may give a pod's port by its number or by its name. */
function aliasesOf(port: number | string | undefined, { pods }: LinkedObject) {
  const own = pods!.ports.find(
    ({ name, containerPort }) => port !== undefined && (name === port || containerPort === port),
  );
  return own ? [own.containerPort, own.name] : [port];
}

function checkDirection(
  pair: Pair,
  type: PolicyType,
  peers: Record<"workloads" | "changed", readonly Pair[]>,
  draft: Draft,
): void {
  const { address, oldAddress, is } = pair;
  const [old, now] = [rulesFor(draft.links.before, oldAddress, type), rulesFor(draft.links.after, address, type)];
  if (now.policies.length === 0) return;
  const report = (...others: string[]) => blame(draft, [address, ...old.policies, ...now.policies, ...others], fields);
  const identity = identify("cut-off", serviceIdOf(is));
  const cut =
    type === "Ingress" ? closedPort(pair, old.allowed, now.allowed, draft) : closedEgress(old.allowed, now.allowed);
  if (cut !== undefined) return report().worse(identity, `no NetworkPolicy allows ${address} ${cut}`, harm);
  const candidates = isDeepStrictEqual(old.allowed, now.allowed) ? peers.changed : peers.workloads;
  const admits = (allowance: Allowance, { namespace, pods }: LinkedObject): boolean =>
    mayAllowPeer(allowance, is.namespace, { namespace, labels: pods!.labels });
  for (const allowance of type === "Ingress" ? usedIngress(pair, old.allowed, draft) : old.allowed) {
    const { peer, port } = allowance;
    const asked = type === "Ingress" ? aliasesOf(port?.port, is) : [port?.port];
    const heirs = now.allowed.filter((one) =>
      port
        ? allowsPort(one, asked, port.protocol) && (!port.endPort || allowsPort(one, [port.endPort], port.protocol))
        : !one.port,
    );
    const members = peer?.podSelector ? candidates.filter(({ was }) => admits(allowance, was!)) : [];
    const lost = members.find((member) => !heirs.some((one) => !one.peer?.ipBlock && admits(one, member.is)));
    if (lost) {
      const [client, server] = type === "Ingress" ? [lost.address, address] : [address, lost.address];
      const where = port?.port === undefined ? "" : ` on port ${port.port}`;
      return report(lost.address).worse(identity, `no NetworkPolicy allows ${client} to reach ${server}${where}`, harm);
    }
    const isAccountedFor = members.length > 0 && !peer?.namespaceSelector;
    if (!isAccountedFor && !heirs.some((one) => !one.peer || isDeepStrictEqual(one.peer, peer)))
      return report().unknown(
        `policies allow less ${type.toLowerCase()} for ${address}, and it is not known what it needs`,
      );
  }
}

/** The old allowances, narrowed to the ports that the pods still have. */
function usedIngress({ address, was, is }: Pair, allowed: readonly Allowance[], { links }: Draft): Allowance[] {
  const served = links.after.to(address, "selects");
  const ports = [
    ...is.pods!.ports.map(({ containerPort, protocol }) => ({ port: containerPort, protocol })),
    ...served.flatMap(({ targetPort: port, protocol = "TCP" }) => (port ? [{ port, protocol }] : [])),
  ];
  if (ports.length === 0) return allowed.filter(({ peer, port }) => peer || port || served.length > 0);
  return allowed.flatMap((one) => {
    const own = ports.filter(({ port, protocol }) => allowsPort(one, aliasesOf(port, was!), protocol));
    // The policy may know of a port that the pods never declared.
    const wasDeclared = was!.pods!.ports.some(({ name, containerPort, protocol }) =>
      allowsPort(one, [name, containerPort], protocol),
    );
    return own.length > 0 || wasDeclared ? own.map((port) => ({ ...one, port })) : [one];
  });
}

function closedPort(
  { address, oldAddress, was, is }: Pair,
  old: Allowance[],
  now: Allowance[],
  { links }: Draft,
): string | undefined {
  const isOpen = ({ targetPort, protocol = "TCP" }: Link, allowed: Allowance[], object: LinkedObject): boolean =>
    allowed.some((one) => targetPort === undefined || allowsPort(one, aliasesOf(targetPort, object), protocol));
  const open = trafficTo(links.before, oldAddress).filter((link) => isOpen(link, old, was!));
  const closed = trafficTo(links.after, address).find(
    (link) => !isOpen(link, now, is) && open.some(({ from, part }) => from === link.from && part === link.part),
  );
  return closed && `to get the requests of ${closed.from}`;
}

function closedEgress(old: Allowance[], now: Allowance[]): string | undefined {
  if (old.length > 0 && now.length === 0) return "to open any connection";
  const resolves = (one: Allowance): boolean => allowsPort(one, [53, 5353, "dns"], "UDP");
  return old.some(({ peer, port }) => (port || !peer) && resolves({ peer, port })) && !now.some(resolves)
    ? "to reach DNS"
    : undefined;
}
