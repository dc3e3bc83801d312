/** What the environment's `roleLookups` and `healthChecks` require of the clusters that a fault has hit. */
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import {
  isKill,
  mayHitAnything,
  type FaultPlan,
  type FaultTraits,
  type Inventory,
  type Target,
} from "../core/index.ts";
import { portOfLookup, withCandidates, type Environment, type RoleLookup } from "../environment/index.ts";
import type { Requirement } from "../journal/index.ts";
import { lookupsHitBy, machinesIn, matchMachines, wasHit } from "../kinds/index.ts";
import type { Candidate } from "../platform/index.ts";
import type { RequirementOf } from "./check-record.ts";

export type LookupRequirement = RequirementOf<"role" | "health-check">;

export function isLookup(requirement: Requirement): requirement is LookupRequirement {
  return requirement.code === "role" || requirement.code === "health-check";
}

export interface LookupInput {
  readonly plan: Pick<FaultPlan, "targets" | "undo" | "undoOnlyCleansUp" | "maySurvive" | "groups" | "ports">;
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
      .filter(
        ({ candidates }) => !target || mayHitAnything([target]) || candidates.some((one) => wasHit(one, [target])),
      )
      .map(({ code, name, lookup, candidates }) => {
        if (code === "role")
          return {
            code,
            name,
            ...(target?.holds === name && mustFailOver(target, candidates, input) && { mustMove: true }),
          };
        const [asked, own] = [portOfLookup(lookup), target && plan.ports?.[target.id]];
        return { code, name, ...(asked !== undefined && own && !own.includes(asked) && { isIndirect: true }) };
      });
}

/** A holder that is killed may restart in place, and one that is only slowed down may keep its role. */
function mustFailOver(holder: Target, candidates: readonly Candidate[], input: LookupInput): boolean {
  const { spec, plan, traits, slos, live, environment } = input;
  if (spec.failover) return spec.failover === "required";
  if (!plan.undo || spec.overlaps || slos.some(({ outageUntilUndo }) => outageUntilUndo === "expected")) return false;
  const isStoppedAndReplaced = holder.kind === "instance" && !holder.survives && !isKill(plan);
  if (!traits?.cutsOffPeers) return holder.silenced === true || isStoppedAndReplaced;
  if (holder.kind === "pod" && !spec.peers) return true;
  const { pick = "all", ...select } = withCandidates(spec.peers, environment) ?? {};
  const peers = new Set(matchMachines(machinesIn(live), select).map(({ id }) => id));
  return pick === "all" && candidates.every((one) => peers.has(one.id) || wasHit(one, [holder]));
}

export function settingsOf({ code, name }: LookupRequirement, { roleLookups, healthChecks }: Environment): RoleLookup {
  return (code === "role" ? roleLookups : healthChecks)![name]!;
}
