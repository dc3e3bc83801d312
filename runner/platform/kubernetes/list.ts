import type { CallOptions, KubernetesConnection } from "./connection.ts";
import { KubernetesFailure } from "./failure.ts";

/** A kind of object, by where the API keeps it. */
export interface Resource {
  /** `/api/v1` or `/apis/apps/v1`. */
  readonly base: string;
  /** Plural, as in URLs: `pods`. */
  readonly name: string;
  /**
   * Nested lists and objects that we never read and that `listAll` may return empty, in addition to `managedFields`.
   */
  readonly unread?: readonly string[];
}

/** The containers' inputs, their probes other than readiness, and the pod's placement. */
const podParts = [
  ...["env", "envFrom", "args", "command", "resources", "volumeMounts", "volumes", "securityContext", "lifecycle"],
  ...["livenessProbe", "startupProbe", "tolerations", "affinity", "topologySpreadConstraints"],
];

export const resources = {
  namespaces: { base: "/api/v1", name: "namespaces" },
  nodes: { base: "/api/v1", name: "nodes" },
  pods: { base: "/api/v1", name: "pods", unread: podParts },
  services: { base: "/api/v1", name: "services" },
  deployments: { base: "/apis/apps/v1", name: "deployments" },
  statefulsets: { base: "/apis/apps/v1", name: "statefulsets" },
  daemonsets: { base: "/apis/apps/v1", name: "daemonsets" },
  replicasets: { base: "/apis/apps/v1", name: "replicasets" },
  endpointslices: { base: "/apis/discovery.k8s.io/v1", name: "endpointslices" },
  leases: { base: "/apis/coordination.k8s.io/v1", name: "leases" },
  poddisruptionbudgets: { base: "/apis/policy/v1", name: "poddisruptionbudgets" },
  persistentvolumeclaims: { base: "/api/v1", name: "persistentvolumeclaims" },
  persistentvolumes: { base: "/api/v1", name: "persistentvolumes" },
  networkpolicies: { base: "/apis/networking.k8s.io/v1", name: "networkpolicies" },
} as const satisfies Record<string, Resource>;

/** The API group of a kind: `/apis/apps/v1` is `apps`, `/api/v1` the core group, which is `''`. */
export function groupOf({ base }: Pick<Resource, "base">): string {
  return /^\/apis\/([^/]+)\//.exec(base)?.[1] ?? "";
}

/** Which objects of a kind: all of the cluster by default. */
export interface Scope {
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
}

export interface Listed<T> {
  readonly items: readonly T[];
  /** Where a watch continues from. */
  readonly resourceVersion: string;
}

/** Objects per page: few enough not to strain the API server. */
const pageSize = 500;
/** How many times a list is started if its pages keep expiring. */
const beginnings = 3;

/** The path of a collection, or of one object in it. */
export function pathOf({ base, name }: Resource, namespace?: string, object?: string, subresource?: string): string {
  const within = namespace === undefined ? "" : `/namespaces/${encodeURIComponent(namespace)}`;
  const of = object === undefined ? "" : `/${encodeURIComponent(object)}`;
  return `${base}${within}/${name}${of}${subresource === undefined ? "" : `/${subresource}`}`;
}

/** The query of a scope, for lists and watches. */
export function queryOf({ labelSelector, fieldSelector }: Scope): Record<string, string> {
  return {
    ...(labelSelector === undefined ? {} : { labelSelector }),
    ...(fieldSelector === undefined ? {} : { fieldSelector }),
  };
}

interface Page {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly unknown[] | null;
}

/** A page being fetched. */
interface Asked<T> {
  /** The page up to its items, or all of it; empty if it failed. */
  readonly head: Promise<Page>;
  readonly whole: Promise<Page>;
  /** What was kept of the items that have arrived. */
  readonly items: readonly T[];
}

/**
 * Lists page by page, mapping each object with `keep` (undefined drops it). Fields that we never read may be empty, so
 * these objects must not be written back. Starts again if the server no longer has the state that the pages belong to
 * (410).
 *
 * @throws KubernetesFailure
 */
export async function listAll<Raw, T>(
  connection: Pick<KubernetesConnection, "request">,
  resource: Resource,
  scope: Scope,
  keep: (raw: Raw) => T | undefined,
  options: CallOptions = {},
): Promise<Listed<T>> {
  for (let beginning = 1; ; beginning += 1) {
    try {
      return await listOnce(connection, resource, scope, keep, options);
    } catch (error) {
      if (!(error instanceof KubernetesFailure) || error.status !== 410 || beginning === beginnings) throw error;
    }
  }
}

/** The pages in order. The next is requested while one is still arriving, since its token comes before the items. */
async function listOnce<Raw, T>(
  connection: Pick<KubernetesConnection, "request">,
  resource: Resource,
  scope: Scope,
  keep: (raw: Raw) => T | undefined,
  options: CallOptions,
): Promise<Listed<T>> {
  const giveUp = new AbortController();
  const signal = AbortSignal.any([giveUp.signal, ...(options.signal ? [options.signal] : [])]);
  const unread = ["managedFields", ...(resource.unread ?? [])];
  const ask = (token?: string): Asked<T> => {
    const query = { ...queryOf(scope), limit: pageSize, ...(token === undefined ? {} : { continue: token }) };
    const request = {
      verb: "list",
      resource: resource.name,
      namespace: scope.namespace,
      path: pathOf(resource, scope.namespace),
      query,
    };
    const items: T[] = [];
    const eachItem = (raw: unknown): void => {
      const kept = keep(raw as Raw);
      if (kept !== undefined) items.push(kept);
    };
    const head = Promise.withResolvers<Page>();
    const whole = connection
      .request<Page>(request, { ...options, signal, eachItem, unread, head: (seen) => head.resolve(seen as Page) })
      .then((page) => {
        page.items?.forEach(eachItem);
        return page;
      });
    // Its error is raised when its turn comes, and not at all if the previous page failed.
    whole.then(head.resolve, () => head.resolve({}));
    return { head: head.promise, whole, items };
  };
  const items: T[] = [];
  try {
    for (let page: Asked<T> | undefined = ask(); ;) {
      const metadata: Page["metadata"] = (await page.head).metadata ?? (await page.whole).metadata;
      const next: Asked<T> | undefined = metadata?.continue ? ask(metadata.continue) : undefined;
      await page.whole;
      items.push(...page.items);
      if (!next) return { items, resourceVersion: metadata?.resourceVersion ?? "" };
      page = next;
    }
  } finally {
    giveUp.abort(new Error("the list was given up"));
  }
}
