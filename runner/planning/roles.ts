import { lockLeases, type LockSettings } from "../environment/index.ts";
import { clusterRules, inNamespaces, type RbacRule } from "../kinds/index.ts";

export interface ScopedRule {
  readonly apiGroup: string;
  readonly resource: string;
  readonly verbs: readonly string[];
  /** Undefined: in the whole cluster. */
  readonly namespace: string | undefined;
}

export class RuleSet {
  readonly #rules = new Map<string, { readonly rule: Omit<ScopedRule, "verbs">; readonly verbs: Set<string> }>();
  readonly #limitedTo: readonly string[] | undefined;

  /** @param limitedTo the only namespaces that are visible: they are read in place of the cluster's topology */
  constructor(limitedTo?: readonly string[]) {
    this.#limitedTo = limitedTo;
  }

  /** @param places the namespaces it must apply in; undefined: cluster-wide. Cluster-scoped resources always are. */
  add({ apiGroups, resources, verbs, namespaced, topology }: RbacRule, places: readonly string[] | undefined): void {
    if (topology && this.#limitedTo) return this.add(inNamespaces("", ["namespaces"], ["get"]), this.#limitedTo);
    for (const namespace of (namespaced ? places : undefined) ?? [undefined]) {
      for (const apiGroup of apiGroups) {
        for (const resource of resources) {
          const rule = { apiGroup, resource, namespace };
          const known = this.#rules.get(sortKey(rule)) ?? { rule, verbs: new Set<string>() };
          this.#rules.set(sortKey(rule), known);
          for (const verb of verbs) known.verbs.add(verb);
        }
      }
    }
  }

  /** Sorted. Cluster-wide rules aren't repeated for a namespace. */
  all(): ScopedRule[] {
    const rules = [...this.#rules.values()].map(({ rule, verbs }) => ({ ...rule, verbs: [...verbs].sort() }));
    const everywhere = rules.filter(({ namespace }) => namespace === undefined);
    return rules
      .map((rule) => {
        if (rule.namespace === undefined) return rule;
        const wide = everywhere.find(
          ({ apiGroup, resource }) => apiGroup === rule.apiGroup && resource === rule.resource,
        );
        return { ...rule, verbs: rule.verbs.filter((verb) => !wide?.verbs.includes(verb)) };
      })
      .filter(({ verbs }) => verbs.length > 0)
      .sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
  }
}

function sortKey({ namespace, apiGroup, resource }: Omit<ScopedRule, "verbs">): string {
  return `${namespace ?? ""} ${apiGroup} ${resource}`;
}

const lockRule = inNamespaces("coordination.k8s.io", ["leases"], ["create", "delete", "get", "update"]);
const watchdogRules: readonly RbacRule[] = [
  inNamespaces("", ["secrets"], ["create", "delete", "get", "patch"]),
  inNamespaces("batch", ["jobs"], ["create", "delete"]),
];

/** Lets a sweep find the Secrets that watchdogs left. */
const sweepRule = inNamespaces("", ["secrets"], ["list"]);

/**
 * Adds what the harness needs for itself, whatever the drill: for its lock, for its watchdog, and to identify the
 * cluster.
 *
 * @param looks include optional permissions
 */
export function addHarnessRules(rules: RuleSet, environment: LockSettings, looks = true): void {
  const { watchdog } = environment;
  for (const rule of clusterRules) rules.add(rule, undefined);
  addStartRules(rules, environment);
  if (watchdog?.job && looks) rules.add(sweepRule, [watchdog.job.namespace]);
}

function addLockRules(rules: RuleSet, environment: LockSettings): void {
  for (const { namespace } of lockLeases(environment)) rules.add(lockRule, [namespace]);
}

/** The subset that a run can't start without. */
export function addStartRules(rules: RuleSet, environment: LockSettings): void {
  const { watchdog } = environment;
  addLockRules(rules, environment);
  if (watchdog?.job) for (const rule of watchdogRules) rules.add(rule, [watchdog.job.namespace]);
}

/**
 * Adds what a watchdog needs for itself: to know the cluster, to watch the lock, and to use the Secret that a run made
 * for it.
 */
export function addWatchdogRules(rules: RuleSet, environment: LockSettings): void {
  const { watchdog } = environment;
  for (const rule of clusterRules) rules.add(rule, undefined);
  addLockRules(rules, environment);
  if (watchdog?.job) rules.add(inNamespaces("", ["secrets"], ["delete", "get", "patch"]), [watchdog.job.namespace]);
}

export interface Role {
  readonly apiVersion: string;
  readonly kind: "Role" | "ClusterRole";
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly rules: readonly {
    readonly apiGroups: readonly string[];
    readonly resources: readonly string[];
    readonly verbs: readonly string[];
  }[];
}

const apiVersion = "rbac.authorization.k8s.io/v1";

/** A ClusterRole for the cluster-wide rules, and a Role for each namespace. */
export function rolesFor({ rbac }: { readonly rbac: readonly ScopedRule[] }, name = "firedrill"): Role[] {
  return [...Map.groupBy(rbac, ({ namespace }) => namespace)].map(([namespace, rules]) => ({
    apiVersion,
    kind: namespace === undefined ? "ClusterRole" : "Role",
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
    rules: rules.map(({ apiGroup, resource, verbs }) => ({
      apiGroups: [apiGroup],
      resources: [resource],
      verbs: [...verbs],
    })),
  }));
}

export interface Account {
  readonly namespace: string;
  readonly name: string;
}

/** A service account, or a user by the name that the API server knows. */
export type Subject = Account | { readonly user: string };

const apiGroup = "rbac.authorization.k8s.io";

/** The bindings that grant these roles to the subjects; none if there are no subjects. */
export function bindingsFor(roles: readonly Role[], subjects: readonly Subject[]): object[] {
  if (subjects.length === 0) return [];
  return roles.map(({ kind, metadata }) => ({
    apiVersion,
    kind: `${kind}Binding`,
    metadata,
    roleRef: { apiGroup, kind, name: metadata.name },
    subjects: subjects.map((one) =>
      "user" in one
        ? { kind: "User", name: one.user, apiGroup }
        : { kind: "ServiceAccount", name: one.name, namespace: one.namespace },
    ),
  }));
}
