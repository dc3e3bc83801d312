import type { Snapshot } from "../snapshot.ts";
import type { Manifest } from "./manifests/parse.ts";
import type { Overlay, Unknown } from "./overlay.ts";

/** Everything that is applied together. */
export interface Change {
  /** What `show -json` prints, parsed. */
  readonly plans: readonly { readonly name: string; readonly plan: unknown }[];
  readonly manifests: readonly Manifest[];
  /** The manifests before the change. */
  readonly previous?: readonly Manifest[];
}

/**
 * Lays the plans over a snapshot in order, then the manifests.
 *
 * @param namespace that of manifests that name none
 * @throws ExpectedError for a malformed plan, or ambiguous manifests
 */
export async function overlayChange(
  snapshot: Snapshot,
  { plans, manifests, previous }: Change,
  namespace?: string,
): Promise<Overlay> {
  const overlays: Overlay[] = [];
  const latest = (): Snapshot => overlays.at(-1)?.after ?? snapshot;
  for (const { plan } of plans) {
    const { overlayPlan } = await import("./terraform/index.ts");
    overlays.push(overlayPlan(latest(), plan));
  }
  if (manifests.length > 0) {
    const { overlayManifests } = await import("./manifests/index.ts");
    const overlay = overlayManifests(latest(), manifests, {
      ...(previous && { previous }),
      ...(namespace !== undefined && { namespace }),
    });
    overlays.push(previous ? overlay : { ...overlay, unknowns: overlay.unknowns.map(withoutPrevious) });
  }
  return {
    after: latest(),
    edits: overlays.flatMap(({ edits }) => edits),
    disruptions: overlays.flatMap(({ disruptions }) => disruptions),
    unknowns: overlays.flatMap(({ unknowns }) => unknowns),
    risks: overlays.flatMap(({ risks = [] }) => risks),
  };
}

/** An object that a snapshot doesn't have, such as a ConfigMap, may well be unchanged. */
function withoutPrevious(unknown: Unknown): Unknown {
  return unknown.reason === "not-understood" && unknown.attributes.length === 0
    ? { ...unknown, reason: "not-compared" }
    : unknown;
}
