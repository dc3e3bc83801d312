/** From a NetworkPolicy to the pods that it isolates, and to those that it admits. */
import type { Labels } from "../../core/index.ts";
import { matchesSelector } from "../selectors.ts";

type Selector = Parameters<typeof matchesSelector>[0];
export type PolicyType = "Ingress" | "Egress";

export interface PolicyPeer {
  readonly podSelector?: Selector;
  readonly namespaceSelector?: Selector;
  readonly ipBlock?: object | undefined;
}

export interface PolicyPort {
  readonly protocol?: string;
  readonly port?: number | string | undefined;
  readonly endPort?: number | undefined;
}

interface Rule {
  readonly from?: readonly PolicyPeer[] | undefined;
  readonly to?: readonly PolicyPeer[] | undefined;
  readonly ports?: readonly PolicyPort[];
}

interface PolicySpec {
  readonly podSelector?: Selector;
  readonly policyTypes?: readonly string[];
  readonly ingress?: readonly Rule[];
  readonly egress?: readonly Rule[];
}

/** Traffic that a policy allows. An undefined peer or port stands for all. */
export interface Allowance {
  readonly peer: PolicyPeer | undefined;
  readonly port: PolicyPort | undefined;
}

/** Whether a policy of their namespace limits pods' traffic. By default it limits egress only if it has such rules. */
export function policyIsolates(spec: PolicySpec | undefined, type: PolicyType, labels: Labels): boolean {
  const { policyTypes = [], egress = [], podSelector } = spec ?? {};
  const applies = policyTypes.length > 0 ? policyTypes.includes(type) : type === "Ingress" || egress.length > 0;
  return applies && matchesSelector(podSelector, labels);
}

const orAll = <T>(some: readonly T[] = []): readonly (T | undefined)[] => (some.length > 0 ? some : [undefined]);

/** Policies are additive: a pod gets the allowances of all that isolate it. */
export function allowancesOf(spec: PolicySpec | undefined, type: PolicyType): Allowance[] {
  return ((type === "Ingress" ? spec?.ingress : spec?.egress) ?? []).flatMap(({ from, to, ports }) =>
    orAll(from ?? to).flatMap((peer) => orAll(ports).map((port) => ({ peer, port }))),
  );
}

/** @param asked numbers and names, of which one is enough */
export function allowsPort(allowance: Allowance, asked: readonly PolicyPort["port"][], over = "TCP"): boolean {
  if (!allowance.port) return true;
  const { protocol = "TCP", port, endPort = 0 } = allowance.port;
  return (
    protocol === over &&
    (port === undefined || asked.some((one) => one === port || (Number(one) > Number(port) && Number(one) <= endPort)))
  );
}

/**
 * Whether these pods may be its peer. Their addresses aren't known, and of their namespace's labels only its name is.
 *
 * @param own the policy's namespace
 */
export function mayAllowPeer(
  { peer }: Allowance,
  own: string,
  other: { readonly namespace: string; readonly labels: Labels },
): boolean {
  if (!peer || peer.ipBlock) return true;
  const namespace = peer.namespaceSelector ? peer.namespaceSelector.matchLabels?.["kubernetes.io/metadata.name"] : own;
  return (namespace ?? other.namespace) === other.namespace && matchesSelector(peer.podSelector, other.labels);
}
