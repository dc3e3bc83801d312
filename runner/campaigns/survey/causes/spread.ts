/** What keeps a workload's pods in one zone, and the command that spreads them. */
import { isDeepStrictEqual } from "node:util";
import { hasKind } from "../../../core/index.ts";
import { matchesSelector, selectsNode, termsOf } from "../../../kubernetes-model/index.ts";
import type { V1NodeSelector } from "../../../platform/index.ts";
import { zoneLabel, type Configuration } from "./configuration.ts";
import { command, mergePatch, type Step } from "./fix.ts";

type Terms = V1NodeSelector["nodeSelectorTerms"];

const required = "requiredDuringSchedulingIgnoredDuringExecution";
/** These only name a place. Any other label may stand for something that the pods need, such as a GPU. */
const placeLabels = new Set([zoneLabel, "failure-domain.beta.kubernetes.io/zone", "kubernetes.io/hostname"]);

function allowsTwoZones({ nodes }: Configuration, selector: Record<string, string> = {}, terms?: Terms): boolean {
  const nodeTerms = termsOf(terms && { nodeSelectorTerms: terms });
  const allowed = nodes.filter((node) => node.zone !== "" && selectsNode({ selector, nodeTerms }, node));
  return new Set(allowed.map(({ zone }) => zone)).size > 1;
}

/** The terms by which its pods must run next to each other. */
function selfAffinity({ template, pods }: Configuration) {
  return (template.affinity?.podAffinity?.[required] ?? []).filter(
    ({ topologyKey, labelSelector }) =>
      placeLabels.has(topologyKey) && matchesSelector(labelSelector, pods[0]?.metadata?.labels ?? {}),
  );
}

export function pinOf(configuration: Configuration): "nodeName" | "nodeSelector" | "affinity" | undefined {
  const { nodeName, nodeSelector, affinity } = configuration.template;
  if (!allowsTwoZones(configuration)) return undefined;
  if (nodeName) return "nodeName";
  if (!allowsTwoZones(configuration, nodeSelector)) return "nodeSelector";
  const terms = affinity?.nodeAffinity?.[required]?.nodeSelectorTerms;
  return allowsTwoZones(configuration, nodeSelector, terms) && selfAffinity(configuration).length === 0
    ? undefined
    : "affinity";
}

/** A merge patch for the pod's spec; undefined if something that has to stay may still hold the pods in one zone. */
function unpinPatch(configuration: Configuration): object | undefined {
  const { nodeName, nodeSelector = {}, affinity } = configuration.template;
  const together = selfAffinity(configuration).length;
  if (together < (affinity?.podAffinity?.[required]?.length ?? 0)) return undefined;

  const places = Object.keys(nodeSelector).filter((key) => placeLabels.has(key));
  const selector = Object.fromEntries(Object.entries(nodeSelector).filter(([key]) => !places.includes(key)));
  const terms = affinity?.nodeAffinity?.[required]?.nodeSelectorTerms;
  const kept = allowsTwoZones(configuration, selector, terms) ? terms : withoutPlaces(terms);
  if (!allowsTwoZones(configuration, selector, kept)) return undefined;

  const changed = {
    ...(kept !== terms && { nodeAffinity: { [required]: kept ? { nodeSelectorTerms: kept } : null } }),
    ...(together > 0 && { podAffinity: { [required]: null } }),
  };
  return {
    ...(nodeName && { nodeName: null }),
    ...(places.length > 0 && { nodeSelector: Object.fromEntries(places.map((key) => [key, null])) }),
    ...(Object.keys(changed).length > 0 && { affinity: changed }),
  };
}

/** Undefined if any node will do then: an empty term would match none. */
function withoutPlaces(terms: Terms | undefined): Terms | undefined {
  const kept = terms?.map(({ matchExpressions = [] }) => ({
    matchExpressions: matchExpressions.filter(({ key }) => !placeLabels.has(key)),
  }));
  return kept?.every(({ matchExpressions }) => matchExpressions.length > 0) ? kept : undefined;
}

/**
 * @param also more changes to the workload's spec
 * @returns undefined if there is no second zone that its pods are known to fit
 */
export function spreadStep(configuration: Configuration, also?: object): Step | undefined {
  const { object, template, ref, minorVersion } = configuration;
  const unpinned = unpinPatch(configuration);
  if (!unpinned) return undefined;
  const constraint = {
    maxSkew: 1,
    topologyKey: zoneLabel,
    whenUnsatisfiable: "DoNotSchedule",
    labelSelector: object?.spec?.selector,
    // Otherwise the nodes of a lost zone still count, and its pods can't be replaced elsewhere.
    ...(minorVersion >= 26 && { nodeTaintsPolicy: "Honor" }),
    // Otherwise the old pods count during a rollout, and the new ones may all end up in one zone.
    ...(minorVersion >= 27 && hasKind(ref, "deployment") && { matchLabelKeys: ["pod-template-hash"] }),
  };
  const { topologySpreadConstraints: before = [] } = template;
  const after = [...before.filter(({ topologyKey }) => topologyKey !== zoneLabel), constraint];
  // As after a zone's outage: the rule is there, but nothing moves running pods.
  if (!also && Object.keys(unpinned).length === 0 && isDeepStrictEqual(before, after))
    return command(configuration, "rollout", "restart", ref);
  return mergePatch(ref, {
    ...also,
    template: { spec: { ...unpinned, topologySpreadConstraints: after } },
  });
}
