import { stringify } from "yaml";
import type { Scenario } from "../../scenarios/schema.ts";
import { matchesPattern, type Inventory, type Labels, type Plan } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { Identity } from "../platform/index.ts";
import { affectedBy, type AffectedResource } from "./affected-resources.ts";

/** What a drill would hit, in one draw. */
export interface Draw {
  readonly scenario: Scenario;
  readonly plan: Plan;
}

export interface BoundsInput {
  readonly environment: Environment;
  readonly inventory: Inventory;
  readonly identity: Identity;
  readonly drawn: readonly Draw[];
}

type OptIn = NonNullable<Environment["optIn"]>;

/**
 * Tags and labels that are unique to one resource, or change with each rollout: requiring them would lock out its
 * replacement.
 */
const passing = /^(aws:|Name$|firedrill|eks:|karpenter)|hash$|pod-name$|pod-index$|hostname$|generation$|[Vv]ersion$/;

/** If the targets have nothing in common, the user has to mark what may be hit. */
const toBeGiven = { chaos: "allowed" };

/**
 * An opt-in from the tags and labels that the targets have in common with all others of their roles.
 *
 * @param stillRuns whether the drills run under it
 * @returns YAML
 */
export function proposeOptIn(
  { environment, inventory, drawn }: BoundsInput,
  stillRuns: (optIn: OptIn) => boolean,
): string {
  const faults = drawn.flatMap(({ plan }) => plan.faults);
  const hit = faults.flatMap((fault) =>
    affectedBy(fault, inventory, environment.aws !== undefined).things.filter(({ because }) => because === undefined),
  );
  const roles = new Set(faults.flatMap(({ targets }) => targets.flatMap((target) => target.roles)));
  const alike = [...inventory.instances, ...inventory.groups].filter((one) =>
    one.roles.some((role) => roles.has(role)),
  );
  const isOfAws = ({ kind }: AffectedResource): boolean => kind === "instance" || kind === "group";
  const onAws = hit.filter(isOfAws);
  const inCluster = hit.filter((thing) => !isOfAws(thing));
  const tags = inCommon(
    [...onAws.map(({ marks }) => marks), ...alike.map((one) => one.tags)],
    Object.values(environment.roles),
  );
  const labels =
    [
      inCommon(inCluster.map(({ marks }) => marks)),
      inCommon(inCluster.map(({ namespaceLabels }) => namespaceLabels)),
    ].find((marks) => Object.keys(marks).length > 0) ?? {};

  const optIn: OptIn = { ...(onAws.length > 0 && { tags }), ...(inCluster.length > 0 && { labels }) };
  const isWhole = Object.values(optIn).every((marks) => Object.keys(marks).length > 0);
  if (isWhole && stillRuns(optIn)) return stringify({ optIn });
  const given: OptIn = Object.fromEntries(Object.keys(optIn).map((kind) => [kind, toBeGiven]));
  return `# what these drills hit has nothing in common: first add this to everything that may be hit\n${stringify({ optIn: given }, { aliasDuplicateObjects: false })}`;
}

/** What all of them have: with the same value, or one that a role of the environment file describes. */
function inCommon(all: readonly (Labels | undefined)[], roles: readonly Labels[] = []): Labels {
  const [first = {}, ...others] = all;
  const found = Object.entries(first).flatMap(([key, value]) => {
    if (passing.test(key)) return [];
    const isShared = (pattern: string): boolean =>
      [first, ...others].every((marks) => marks?.[key] !== undefined && matchesPattern(marks[key], pattern));
    const pattern = others.every((marks) => marks?.[key] === value)
      ? value
      : roles.flatMap((role) => role[key] ?? []).find(isShared);
    return pattern === undefined || pattern === "" ? [] : [[key, pattern] as const];
  });
  return Object.fromEntries(found);
}
