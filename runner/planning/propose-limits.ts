import { stringify } from "yaml";
import type { Scenario } from "../../scenarios/schema.ts";
import {
  isManaged,
  listed,
  managedKinds,
  managedOptIn,
  matchesPattern,
  messageOf,
  type Inventory,
  type Labels,
  type Plan,
} from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { Kinds } from "../kinds/index.ts";
import type { Identity, World } from "../platform/index.ts";
import { affectedBy } from "./affected-resources.ts";
import { guardRefusals } from "./guard.ts";
import { missingBounds } from "./limits.ts";
import { makePlan } from "./plan.ts";
import { withZoneNames } from "./zone-names.ts";
import { hasTags } from "./target-policy.ts";

/**
 * How many times the targets of a drill are drawn: another draw may hit a larger node, or a zone with more machines.
 */
const draws = 5;

interface ProposalInput {
  readonly scenarios: readonly Scenario[];
  readonly world: World;
  readonly kinds: Kinds;
  readonly inventory: Inventory;
  readonly identity: Identity;
  readonly seed: number;
}

/**
 * The `limits` and `optIn` that an environment file lacks: the tightest that still let these drills run on the platform
 * as it is. Touches nothing.
 *
 * @returns YAML to add to the file, ending in a newline; only comments where no drill can be planned there
 */
export async function proposeLimits({
  scenarios,
  world,
  kinds,
  inventory,
  identity,
  seed,
}: ProposalInput): Promise<string> {
  const drawn: Draw[] = [];
  const failed = new Map<string, string>();
  for (const scenario of scenarios) {
    for (let draw = 0; draw < draws && !failed.has(scenario.name); draw += 1) {
      try {
        const named = await withZoneNames({ scenario, world, inventory });
        drawn.push({
          scenario,
          plan: await makePlan({ scenario: named, world, kinds, inventory, seed: (seed + draw) % 2 ** 32 }),
        });
      } catch (error) {
        failed.set(scenario.name, messageOf(error));
      }
    }
  }
  const planned = [...new Set(drawn.map(({ scenario }) => scenario.name))];
  const [why] = failed.values();
  if (scenarios.length === 0) return comment("nothing to propose: there is no drill to plan");
  if (planned.length === 0)
    return comment(
      `nothing to propose: ${listed([...failed.keys()], 3)} can't be planned here (${why}); plan one that can, with its --set options`,
    );
  const left =
    failed.size === 0 ? "" : comment(`not counted, as they can't be planned here: ${listed([...failed.keys()], 3)}`);
  return `${comment(`the tightest that still allows ${listed(planned, 3)}`)}${left}${boundsFor({ environment: world.environment, inventory, identity, drawn })}`;
}

/** The same for existing draws, without the comments. */
export function boundsFor(input: BoundsInput): string {
  const { environment, drawn, inventory, identity } = input;
  const refusals = (environment: Environment, { scenario, plan: { faults } }: Draw): string[] =>
    // A message may name the file that the limits came from, which proposed ones don't have. Its summary doesn't.
    guardRefusals({ scenario, environment, inventory, before: inventory, faults, hit: [], identity }).map(
      ({ message, summary = message }) => summary,
    );
  const before = drawn.map((draw) => new Set(refusals(environment, draw)));
  const stillRuns = (more: Partial<Environment>): boolean =>
    drawn.every((draw, index) =>
      refusals({ ...environment, ...more }, draw).every((reason) => before[index]!.has(reason)),
    );

  const missing = missingBounds(environment);
  const limits = missing.includes("limits")
    ? stringify({ limits: smallestLimits(environment, drawn, (own) => stillRuns({ limits: own })) })
    : "";
  return `${limits}${missing.includes("optIn") ? proposeOptIn(input, (optIn) => stillRuns({ optIn })) : ""}`;
}

type Limits = Environment["limits"];

/** The section that each limit belongs to: without that section, it means nothing. */
const limitsOf = { aws: ["zones", "instances"], etcd: ["etcdMembersDown"], kubernetes: ["nodes", "pods"] } as const;

function smallestLimits(
  environment: Environment,
  drawn: readonly Draw[],
  stillRuns: (limits: Limits) => boolean,
): Limits {
  const limits: { -readonly [Key in keyof Limits]: Limits[Key] } = { ...environment.limits };
  for (const part of ["aws", "etcd", "kubernetes"] as const) {
    for (const key of environment[part] ? limitsOf[part] : []) {
      const least = smallest(0, (limit) => stillRuns({ [key]: limit }));
      if (least !== undefined) limits[key] = least;
    }
  }
  for (const key of [...managedKinds.map((kind) => `${kind}s` as const), "external" as const]) {
    const hit = Math.max(...drawn.map(({ plan }) => plan.blastRadius[key] ?? 0));
    if (hit > 0) limits[key] = hit;
  }
  // Listed machines count as instances. Where no other limit applies, this one still keeps drills off machines.
  if (environment.machines || Object.keys(limits).every((key) => key === "quorumLoss"))
    limits.instances ??= smallest(0, (limit) => stillRuns({ instances: limit }));
  if (limits.tasks) limits.tasksOfService = smallest(1, (limit) => stillRuns({ tasksOfService: limit }));
  const percent =
    environment.aws && limits.instances !== 0
      ? smallest(1, (limit) => limit >= 100 || stillRuns({ groupPercent: `${limit}%` }))
      : undefined;
  if (percent !== undefined && percent < 100) limits.groupPercent = `${percent}%`;
  const ofWorkload =
    environment.kubernetes && limits.pods !== 0
      ? smallest(1, (limit) => stillRuns({ podsOfWorkload: limit }))
      : undefined;
  if (ofWorkload !== undefined) limits.podsOfWorkload = ofWorkload;
  if (environment.etcd && drawn.every(({ scenario }) => scenario.limits.quorumLoss !== "expected"))
    limits.quorumLoss = "never";
  return limits;
}

/** No platform has this many of anything. */
const most = 2 ** 20;

/**
 * The smallest sufficient number from `from` up, given that every larger one is sufficient too; undefined if there is
 * none.
 */
function smallest(from: number, isEnough: (limit: number) => boolean): number | undefined {
  if (isEnough(from)) return from;
  let [tooFew, enough] = [from, Math.max(1, from * 2)];
  while (!isEnough(enough)) {
    if (enough > most) return undefined;
    [tooFew, enough] = [enough, enough * 2];
  }
  while (enough - tooFew > 1) {
    const middle = Math.floor((tooFew + enough) / 2);
    if (isEnough(middle)) enough = middle;
    else tooFew = middle;
  }
  return enough;
}

/** Always one line, whatever the text contains. */
function comment(text: string): string {
  return `# ${text.replaceAll(/\s+/g, " ")}\n`;
}

interface Draw {
  readonly scenario: Scenario;
  readonly plan: Plan;
}

interface BoundsInput {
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

/** An opt-in, as YAML, from the tags and labels that the targets share with all others of their roles. */
function proposeOptIn({ environment, inventory, drawn }: BoundsInput, stillRuns: (optIn: OptIn) => boolean): string {
  const faults = drawn.flatMap(({ plan }) => plan.faults);
  const hit = faults.flatMap((fault) =>
    affectedBy(fault, inventory, environment).things.filter(({ because }) => because === undefined),
  );
  const hitsManaged = faults.some(({ targets }) => targets.some(isManaged));
  const roles = new Set(faults.flatMap(({ targets }) => targets.flatMap((target) => target.roles)));
  const alike = [...inventory.instances, ...inventory.groups].filter((one) =>
    one.roles.some((role) => roles.has(role)),
  );
  const tagged = hit.filter(hasTags);
  const inCluster = hit.filter((thing) => !hasTags(thing));
  // A tag that the targets merely share would opt in every other database that has it.
  const tags = hitsManaged
    ? managedOptIn(environment)
    : inCommon(
        [...tagged.map(({ marks }) => marks), ...alike.map((one) => one.tags)],
        Object.values(environment.roles),
      );
  const labels =
    [
      inCommon(inCluster.map(({ marks }) => marks)),
      inCommon(inCluster.map(({ namespaceLabels }) => namespaceLabels)),
    ].find((marks) => Object.keys(marks).length > 0) ?? {};

  const optIn: OptIn = { ...((tagged.length > 0 || hitsManaged) && { tags }), ...(inCluster.length > 0 && { labels }) };
  // An empty opt-in is not valid.
  if (Object.keys(optIn).length === 0)
    return `# these drills hit nothing that can be opted in: for others, add this to what they may hit\n${stringify({ optIn: { [environment.kubernetes ? "labels" : "tags"]: toBeGiven } })}`;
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
