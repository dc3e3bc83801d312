/** What the environment's `roleLookups` and `healthChecks` require of the clusters that a fault has hit. */
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import type { FaultPlan, FaultTraits, Inventory, Target } from "../core/index.ts";
import { withCandidates, type Environment, type RoleLookup } from "../environment/index.ts";
import type { Absence, Requirement } from "../journal/index.ts";
import {
  askAll,
  candidateName,
  candidatesIn,
  lookupsHitBy,
  machinesIn,
  matchMachines,
  wasHit,
} from "../kinds/index.ts";
import type { Candidate, RoleAnswer, World } from "../platform/index.ts";
import type { RequirementOf } from "./check-record.ts";

type LookupRequirement = RequirementOf<"role" | "health-check">;

export function isLookup(requirement: Requirement): requirement is LookupRequirement {
  return requirement.code === "role" || requirement.code === "health-check";
}

export interface LookupInput {
  readonly plan: Pick<FaultPlan, "targets" | "undo" | "groups">;
  readonly spec: Pick<FaultSpec, "failover" | "overlaps"> & { readonly peers?: Select | undefined };
  readonly traits: FaultTraits | undefined;
  readonly slos: Scenario["slos"];
  readonly live: Inventory;
  readonly environment: Environment;
  readonly ignoredRoles: readonly string[];
}

/** @returns the requirements of one target or, without one, those of the whole fault. Pure. */
export function lookupRequirements(input: LookupInput): (target?: Target) => LookupRequirement[] {
  const { plan, live, environment, ignoredRoles } = input;
  const lookups = lookupsHitBy([plan], live, environment).filter(
    ({ code, name }) => code !== "role" || !ignoredRoles.includes(name),
  );
  return (target) =>
    lookups
      .filter(({ candidates }) => !target || candidates.some((one) => wasHit(one, [target])))
      .map(({ code, name, candidates }) =>
        code === "role" && target?.holds === name && mustFailOver(target, candidates, input)
          ? { code, name, mustMove: true }
          : { code, name },
      );
}

/** A holder that is killed may restart in place, and one that is only slowed down may keep its role. */
function mustFailOver(holder: Target, candidates: readonly Candidate[], input: LookupInput): boolean {
  const { spec, plan, traits, slos, live, environment } = input;
  if (spec.failover) return spec.failover === "required";
  if (!plan.undo || spec.overlaps || slos.some(({ outageUntilUndo }) => outageUntilUndo === "expected")) return false;
  if (!traits?.cutsOffPeers) return holder.silenced === true;
  const { pick = "all", ...select } = withCandidates(spec.peers, environment) ?? {};
  const peers = new Set(matchMachines(machinesIn(live), select).map(({ id }) => id));
  return pick === "all" && candidates.every((one) => peers.has(one.id) || wasHit(one, [holder]));
}

export function settingsOf({ code, name }: LookupRequirement, { roleLookups, healthChecks }: Environment): RoleLookup {
  return (code === "role" ? roleLookups : healthChecks)![name]!;
}

/**
 * Asks the whole cluster, not only what was hit: after a failover, the other replicas have to follow too.
 *
 * @param excused the targets that needn't answer: their fault is still in force, or they are gone for good
 */
export async function lookupAbsences(
  requirement: LookupRequirement,
  inventory: Inventory,
  {
    world,
    signal,
    excused,
  }: { readonly world: World; readonly signal: AbortSignal; readonly excused: readonly Target[] },
): Promise<Absence[]> {
  const { code, name } = requirement;
  const lookup = settingsOf(requirement, world.environment);
  const answers = await askAll(code, lookup, candidatesIn(lookup, inventory, world.environment), { world, signal });
  const due = answers.filter(({ candidate }) => !wasHit(candidate, excused));
  const about = (one: RoleAnswer) => ({ name: candidateName(one, answers), why: one.says });
  if (code === "health-check") {
    if (answers.length === 0) return [{ code: "no-members", check: name }];
    return due.filter(({ holds }) => !holds).map((one) => ({ code: "unhealthy", check: name, ...about(one) }));
  }
  const holders = answers.filter(({ holds }) => holds).map((one) => candidateName(one, answers));
  const silent = due.filter(({ holds }) => holds === undefined);
  return [
    ...(holders.length === 1 ? [] : [{ code: "role" as const, role: name, holders }]),
    ...silent.map((one) => ({ code: "candidate" as const, role: name, ...about(one) })),
  ];
}
