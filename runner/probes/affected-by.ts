/** Implementations of `Probe.affectedBy` that several kinds share. */
import type { Select } from "../../scenarios/select.ts";
import { parseRef, type Target } from "../core/index.ts";
import {
  cannotTell,
  matchGroups,
  matchInstances,
  matchPods,
  throughPods,
  type Affects,
  type AffectsContext,
  type PlannedHits,
} from "../kinds/index.ts";
import { membersByPod } from "../platform/index.ts";

interface Spec {
  readonly select?: Select | undefined;
}

export function etcdMembers(_spec: unknown, { inventory }: AffectsContext): Affects {
  const inPods = membersByPod(inventory);
  return ({ id, kind, etcdMember }) =>
    etcdMember !== undefined || kind === "member" || inPods.has(id) ? "yes" : "unknown";
}

export function selectedInstances({ select = {} }: Spec, { inventory }: AffectsContext): Affects {
  const ids = new Set(matchInstances(inventory, select).map(({ id }) => id));
  return onlyMachines(({ id }) => ids.has(id));
}

export function selectedGroups({ select = {} }: Spec, { inventory }: AffectsContext): Affects {
  const names = new Set(matchGroups(inventory.groups, select).map(({ name }) => name));
  return onlyMachines(({ group = "" }) => names.has(group));
}

/** What EC2 reports about one machine doesn't depend on another. */
function onlyMachines(isWatched: (target: Target) => boolean): Affects {
  return (target) => (isWatched(target) ? "yes" : target.kind === "instance" ? "no" : "unknown");
}

/** `names` are those of workloads. */
export function selectedPods({ select = {} }: Spec, { inventory }: AffectsContext): Affects {
  if (!inventory.kubernetes) return cannotTell;
  const { names, ...ofPods } = select;
  const pods = matchPods(inventory.kubernetes, ofPods).filter(
    ({ workload = "" }) => names?.includes(parseRef(workload).name) ?? true,
  );
  return throughPods(pods, inventory);
}

/** For `Probe.needsTargets`: with `atLeast`, a probe can do without some of what it counts. */
export function needsEach(spec: object, { affecting }: PlannedHits): boolean {
  return affecting.length > 0 && !("atLeast" in spec && spec.atLeast !== undefined);
}
