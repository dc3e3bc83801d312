// The requirement that keeps a node pool out of a zone. In an outage, Karpenter still counts the zone for topology
// spread, and launches nothing for pods that have to go there. Excluding a value of the label that they spread by would
// free them. A zone has two labels, its name and its id, so the other one is excluded.
import { listed } from "../../../core/index.ts";
import { isTerminalPhase } from "../../../kubernetes-model/index.ts";
import {
  resources,
  zoneLabel,
  type KubernetesClient,
  type NodeClaim,
  type NodeRequirement,
  type V1Pod,
} from "../../../platform/index.ts";

export const zoneIdLabel = "topology.k8s.aws/zone-id";
const zoneLabels = [zoneIdLabel, zoneLabel];

/** List entries have no names, so ours has a zone that doesn't exist. */
const marker = "firedrill";

export function isExclusion({ key, operator, values = [] }: NodeRequirement): boolean {
  return zoneLabels.includes(key) && operator === "NotIn" && values.length === 2 && values[1] === marker;
}

/** The same test, for jq. */
export const isExclusionInJq = `(.key | IN(${zoneLabels.map((key) => `"${key}"`).join(", ")})) and .operator == "NotIn" and .values[1:] == ["${marker}"]`;

/** Chooses a label of the zone that no pod is strictly spread by, or objects. */
export async function chooseExclusion(
  zone: string,
  claims: readonly NodeClaim[],
  client: KubernetesClient,
  signal: AbortSignal | undefined,
): Promise<NodeRequirement | { readonly objection: string }> {
  // A list of pods leaves out their placement by default.
  const spreads = (await client.all({ ...resources.pods, unread: [] }, {}, strictSpreads, { signal })).flat();
  const podsBy = (key: string): string[] => spreads.filter((one) => one.key === key).map(({ pod }) => pod);
  const id = claims.find((one) => one.zone === zone && zoneIdLabel in one.labels)?.labels[zoneIdLabel];
  const [byId, byName] = [podsBy(zoneIdLabel), podsBy(zoneLabel)];
  if (id && byId.length === 0) return { key: zoneIdLabel, operator: "NotIn", values: [id, marker] };
  if (byName.length === 0) return { key: zoneLabel, operator: "NotIn", values: [zone, marker] };
  const other = id
    ? `others by ${zoneIdLabel} (${listed(byId, 3)}); spread all by one label, or use`
    : `no NodeClaim there has the label ${zoneIdLabel}; use`;
  return {
    objection: `keeping Karpenter out of ${zone} would free pods that an outage leaves pending: some are strictly spread by ${zoneLabel} (${listed(byName, 3)}), and ${other} fis-experiment`,
  };
}

function strictSpreads({ metadata, spec, status }: V1Pod): { key: string; pod: string }[] | undefined {
  if (isTerminalPhase(status?.phase)) return undefined;
  return spec?.topologySpreadConstraints
    ?.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === "DoNotSchedule")
    .map(({ topologyKey }) => ({ key: topologyKey, pod: `${metadata?.namespace}/${metadata?.name}` }));
}
