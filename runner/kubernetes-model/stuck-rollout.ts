import { hasKind, type Labels } from "../core/index.ts";
import type { ClusterWorkload, Constraints } from "./cluster.ts";
import { isMetByNewNode, mayRunOn, scalesNodes } from "./nodes.ts";
import { repels } from "./scheduler.ts";
import type { PodNeeds, SeenNode, Strategy } from "./schemas.ts";
import { matchesSelector } from "./selectors.ts";
import { rolloutLimits } from "./strategy.ts";

interface Workload extends ClusterWorkload {
  readonly spec?:
    | (Constraints & { readonly labels: Labels; readonly needs: PodNeeds; readonly strategy: Strategy })
    | undefined;
}

/**
 * The setting by which a Deployment's own pods keep the extra pod of a rollout off every node, while none of them may
 * stop first. Free capacity and other workloads are left out: they change from one minute to the next.
 *
 * @param pods its own
 */
export function whatBlocksSurge(
  { namespace, ref, wants, spec }: Workload,
  pods: readonly { readonly node?: string | undefined }[],
  cluster: { readonly nodes: readonly SeenNode[]; readonly workloads: readonly ClusterWorkload[] },
): "podAntiAffinity" | "hostPort" | undefined {
  // With another number of pods it is already rolling, or scaling.
  if (!spec || !hasKind(ref, "deployment") || pods.length !== wants) return undefined;
  const { unavailable, surge } = rolloutLimits(ref, spec.strategy, wants);
  const rules = spec.rules
    .filter((rule) => repels(rule) && rule.unclear === undefined && !rule.sameLabels.includes("pod-template-hash"))
    .filter(({ namespaces, selector }) => namespaces.includes(namespace) && matchesSelector(selector, spec.labels));
  const hasPort = spec.hostPorts.length > 0;
  if (unavailable > 0 || surge === 0 || (rules.length === 0 && !hasPort)) return undefined;

  const names = new Set(pods.map(({ node }) => node));
  const homes = cluster.nodes.filter(({ name }) => names.has(name));
  const isTaken = ({ name, labels }: SeenNode): boolean =>
    (hasPort && names.has(name)) ||
    rules.some(({ topologyKey: key }) => key in labels && homes.some((home) => home.labels[key] === labels[key]));
  const eligible = cluster.nodes.filter((node) => mayRunOn(spec.needs, node));
  if (eligible.length === 0 || !eligible.every(isTaken)) return undefined;
  if (rules.every(isMetByNewNode) && scalesNodes(cluster)) return undefined;
  return rules.length > 0 ? "podAntiAffinity" : "hostPort";
}
