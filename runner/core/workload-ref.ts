// Drills, journals, snapshots and reports store a workload as text: a ref such as `deployment/web` within a namespace,
// and an id such as `shop/deployment/web` within a cluster. Only this file takes that text apart.

/** A workload, or another Kubernetes object, within its namespace. */
export interface WorkloadRef {
  /** A parsed kind is in lower case. It may be that of any custom resource. */
  readonly kind: string;
  readonly name: string;
}

interface WorkloadId extends WorkloadRef {
  readonly namespace: string;
  readonly ref: string;
}

export function formatRef({ kind, name }: WorkloadRef): string {
  return `${kind.toLowerCase()}/${name}`;
}

export function parseRef(ref: string): WorkloadRef {
  const [kind, name] = splitAtSlash(ref);
  return { kind, name };
}

/** @param ref undefined for a pod that no workload owns */
export function hasKind(ref: string | undefined, ...kinds: readonly string[]): boolean {
  return ref !== undefined && kinds.includes(parseRef(ref).kind);
}

/** @param ref undefined for a pod that no workload owns; no workload has the resulting id */
export function formatWorkloadId(namespace: string | undefined, ref: string | undefined): string {
  return `${namespace}/${ref}`;
}

export function parseWorkloadId(id: string): WorkloadId {
  const [namespace, ref] = splitAtSlash(id);
  return { namespace, ref, ...parseRef(ref) };
}

/** Parses `shop/web`, which names a Service or another object whose kind is known. */
export function parseNamespacedName(text: string): { readonly namespace: string; readonly name: string } {
  const [namespace, name] = splitAtSlash(text);
  return { namespace, name };
}

/** The name of a probe's stream for one pod. The journal identifies the pod by this name only. */
export const podStreamName = (probe: string, pod: string): string => `${probe}/${pod}`;

export const podOfStream = (stream: string): string => splitAtSlash(stream)[1];

/** The first part is empty if the text has no slash. */
function splitAtSlash(text: string): [string, string] {
  const slash = text.indexOf("/");
  return [text.slice(0, Math.max(0, slash)), text.slice(slash + 1)];
}

/** The name under `allowLoss` for the data that a workload can reach: `data/shop/deployment/web`. */
export function workloadDataLoss(namespace: string, ref: string): string {
  return `data/${namespace}/${ref}`;
}
