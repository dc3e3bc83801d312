/** Which Services' callers matter to a run. */
import type { Scenario } from "../../../scenarios/schema.ts";
import {
  breaksNothing,
  parseNamespacedName,
  type Clock,
  type Inventory,
  type Plan,
  type Pod,
  type Target,
} from "../../core/index.ts";
import { askedService } from "../../judging/index.ts";
import { destinationOf, nodeOfTarget } from "../../kinds/index.ts";
import { unlessForbidden, watchCluster, type World } from "../../platform/index.ts";

export interface ScopeInput {
  readonly scenario: Scenario;
  readonly plan: Plan;
  readonly inventory: Inventory;
  readonly world: World;
  readonly clock: Clock;
}

/** Services are `namespace/name`. */
export interface Scope {
  readonly hit: readonly string[];
  readonly probed: readonly string[];
  /** The node of each machine that is hit, by the machine's id. Their names often differ. */
  readonly nodes: Readonly<Record<string, string>>;
  /** Where they are, and where callers are looked for first. */
  readonly namespaces: readonly string[];
  readonly mayBlockDiscovery: boolean;
  matters(service: string): boolean;
}

const componentLabel = "linkerd.io/control-plane-component";
const namespaceOf = (service: string): string => parseNamespacedName(service).namespace;

/** Undefined if the run neither hits nor probes anything in a mesh. */
export async function scopeOf({ scenario, plan, inventory, world, clock }: ScopeInput): Promise<Scope | undefined> {
  const { kubernetes } = world.environment;
  if (!kubernetes) return undefined;
  const cluster = watchCluster({ api: async () => (await world.kubernetes()).connection, clock, note: () => {} });
  const known = inventory.kubernetes?.pods ?? [];
  const targets = plan.faults.flatMap((fault) => fault.targets);
  const nodes = Object.fromEntries(
    targets.flatMap((target) => {
      const node = target.kind === "process" ? undefined : nodeOfTarget(target, inventory.kubernetes?.nodes);
      return node ? [[target.id, node.name]] : [];
    }),
  );
  const hitPods = known.filter((pod) => pod.mesh && targets.some((target) => covers(target, pod, nodes)));
  const probed = Object.values(scenario.probes).flatMap((spec) => askedService(destinationOf(spec, true)) ?? []);
  // What others will hit isn't known, so all Services of the environment matter.
  const isMeasured = breaksNothing(scenario) && inventory.kubernetes !== undefined;
  const hitsMesh =
    plan.faults.some(({ meshNamespaces }) => meshNamespaces) || hitPods.some(({ labels }) => isControlPlane(labels));

  const namespaces = new Set(hitPods.map(({ namespace }) => namespace));
  const watched = [...probed.map(namespaceOf), ...(isMeasured ? (kubernetes.namespaces ?? [undefined]) : [])];
  for (const namespace of new Set(watched)) {
    const there = isMeasured ? [] : known.filter((pod) => pod.namespace === namespace);
    const pods = there.length > 0 ? there : await unlessForbidden(cluster.list({ collection: "pods", namespace }));
    for (const pod of pods ?? []) if (pod.mesh) namespaces.add(pod.namespace);
  }
  if (namespaces.size === 0 && !hitsMesh) return undefined;

  const hit = new Set<string>();
  const unknown = new Set<string>();
  for (const [namespace, pods] of Map.groupBy(hitPods, (pod) => pod.namespace)) {
    const slices = await unlessForbidden(cluster.list({ collection: "endpointslices", namespace }));
    if (!slices) unknown.add(namespace);
    for (const { service, endpoints } of slices ?? [])
      if (service && endpoints.some(({ podUid }) => pods.some(({ uid }) => uid === podUid)))
        hit.add(`${namespace}/${service}`);
  }
  const whole = isMeasured ? namespaces : unknown;
  return {
    hit: [...hit, ...[...unknown].map((namespace) => `${namespace}/*`)],
    probed,
    nodes,
    mayBlockDiscovery:
      scenario.faults.some(({ select }) => select?.mesh === "discovery") ||
      hitPods.some(({ labels }) => labels[componentLabel] === "destination") ||
      plan.faults.some(mayCutNetwork),
    namespaces: [...namespaces],
    matters: (service) => hitsMesh || hit.has(service) || probed.includes(service) || whole.has(namespaceOf(service)),
  };
}

/** Linkerd's own pods have proxies too. */
export function isControlPlane(labels: Pod["labels"] = {}): boolean {
  return componentLabel in labels;
}

/** Any lasting fault on a machine or a whole pod may. */
function mayCutNetwork({ undo, targets }: Plan["faults"][number]): boolean {
  return Boolean(undo) && targets.some(({ kind, container }) => kind !== "workload" && container === undefined);
}

function covers({ kind, name, id, namespace, workload }: Target, pod: Pod, nodes: Scope["nodes"]): boolean {
  if (kind === "node" || kind === "instance") return pod.node === (nodes[id] ?? name);
  return id === pod.uid || (workload !== undefined && namespace === pod.namespace && workload === pod.workload);
}
