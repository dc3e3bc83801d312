/** How long the certificates of a mesh's proxies stay valid while nothing renews them. */
import type { V1Container, V1Pod } from "@kubernetes/client-node";
import { parseDuration } from "../../../scenarios/duration.ts";
import { resources, type Resource } from "./api.ts";
import { meshFacts, podMeshOf, type Mesh } from "./mesh.ts";

export interface CertificateLife {
  readonly lifetimeMs: number;
  /** The share of the lifetime that is left when a proxy renews its certificate. */
  readonly leftShare: number;
  /** The longest pause of a proxy between two attempts to renew it. */
  readonly retryMs: number;
  /** What sets the lifetime. */
  readonly setting: string;
}

/** The life of some proxies' certificates, or why it is unknown. */
export type CertificateReading = CertificateLife | { readonly unknown: string };

/** Pods with the flags and variables that an ordinary listing leaves out. */
export const podsWithSettings: Resource = { ...resources.pods, unread: [] };

/**
 * The lifetime is a flag of the issuer. A proxy renews its certificate after 70% of the time that is left, but waits at
 * least 10 s (linkerd2-proxy, identity-client/src/certify.rs).
 */
export function linkerdCertificates(issuer: V1Pod): CertificateReading {
  const words = containersIn(issuer).flatMap(({ command = [], args = [] }) => [...command, ...args]);
  const flags = [...words.join(" ").matchAll(/(?:^| )--?identity-issuance-lifetime[= ](\S*)/g)];
  const value = flags.at(-1)?.[1] || "not set";
  const lifetimeMs = parseDuration(value);
  return lifetimeMs
    ? { lifetimeMs, leftShare: 0.3, retryMs: 10_000, setting: "identity.issuer.issuanceLifetime in Linkerd's values" }
    : { unknown: `-identity-issuance-lifetime of pod ${nameOf(issuer)} is ${value}` };
}

/**
 * In Istio, each proxy asks for its own lifetime. A sidecar or gateway renews its certificate when the grace period
 * begins, give or take some jitter (istio, nodeagent/cache/secretcache.go). ztunnel does so halfway (ztunnel,
 * src/tls/certificate.rs), and backs off for up to 150 s, which is assumed for the others too.
 *
 * @returns undefined if the pod has no proxy of this mesh
 */
export function istioCertificates(pod: V1Pod, { revision }: Pick<Mesh, "revision">): CertificateReading | undefined {
  const proxy = containersIn(pod).find(({ name }) => name === meshFacts.istio.proxy);
  if (!proxy || (podMeshOf(pod)?.revision ?? revision) !== revision) return undefined;
  const defaults = {
    SECRET_TTL: "24h",
    SECRET_GRACE_PERIOD_RATIO: "0.5",
    SECRET_GRACE_PERIOD_RATIO_JITTER: "0.01",
  };
  const [ttl, ratio, jitter] = Object.entries(defaults).map(([name, usual]) => variableOf(proxy, name, usual));
  const lifetimeMs = parseDuration(ttl ?? "");
  const leftShare = isZtunnel(pod) ? 0.5 : Math.min(1, Math.max(0, Number(ratio) - Number(jitter)));
  const name = nameOf(pod);
  return lifetimeMs && !Number.isNaN(leftShare)
    ? { lifetimeMs, leftShare, retryMs: 150_000, setting: `SECRET_TTL of the proxy in pod ${name}` }
    : { unknown: `the proxy in pod ${name} has no plain value for SECRET_TTL or SECRET_GRACE_PERIOD_RATIO` };
}

/** istiod may leave the certificates to another issuer, such as cert-manager's. */
export function issuesCertificates(pod: V1Pod): boolean {
  return containersIn(pod).every((container) => variableOf(container, "ENABLE_CA_SERVER", "true") !== "false");
}

/** Undefined if the value comes from another object, or may do so. */
function variableOf({ env = [], envFrom = [] }: V1Container, name: string, usual: string): string | undefined {
  const variable = env.findLast((one) => one.name === name);
  if (!variable) return envFrom.length === 0 ? usual : undefined;
  return variable.valueFrom ? undefined : variable.value || usual;
}

function isZtunnel({ metadata }: V1Pod): boolean {
  return metadata?.labels?.["app"] === "ztunnel";
}

function containersIn({ spec }: V1Pod): V1Container[] {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
}

function nameOf({ metadata }: V1Pod): string {
  return `${metadata?.namespace}/${metadata?.name}`;
}
