import type { FaultSpec } from "../../../../scenarios/schema.ts";
import type { Select } from "../../../../scenarios/select.ts";
import {
  byName,
  forEachConcurrently,
  listed,
  managedOptIn,
  managedTarget,
  matchesPattern,
  matchesPatterns,
  NothingSelected,
  primaryOf,
  Refused,
  type ManagedResource,
  type ManagedService,
  type Target,
} from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import {
  describeSelect,
  pickFrom,
  requireTargets,
  type InjectContext,
  type PlanContext,
} from "../../../kinds/index.ts";
import { isNotServed, listManaged } from "../../../platform/index.ts";
import { denialOfManaged } from "../../../undoing/index.ts";

export const managedSelects = ["zone", "tags", "names", "pick", "optedIn"] as const;

export const optInNote =
  "A target has to opt in with the tags under `optIn.tags` in the environment file, by default `chaos: allowed`. If it lacks them, or can't be hit at the moment, the drill is refused. Set `select.optedIn` to skip such a target instead.";

const nouns = { rds: "database", elasticache: "cache", ecs: "task" } as const;

type Context = Pick<PlanContext, "world" | "inventory" | "signal">;

/**
 * What a selection matches by name and tags, in any zone.
 *
 * @throws NothingSelected if there is nothing, or no such service
 */
export async function findCandidates(
  service: ManagedService,
  { id, select = {} }: FaultSpec,
  { world, inventory, signal }: Context,
): Promise<ManagedResource[]> {
  const all = await listManaged(world, service, { signal }).catch(unlessServed(service, id));
  const inScope = all.filter((one) => isInScope(one, world.environment));
  const found = inScope.filter((one) => matches(one, select) && !inventory.managedHit?.includes(one.id));
  const hidden = all.find((one) => one.hasHiddenTags && matches(one, { ...select, tags: {} }));
  if (found.length === 0 && hidden) {
    const reason = `select ${describeSelect(select)} matches no ${nouns[service]}: ${hidden.name} ${tagsHidden(hidden)}`;
    throw NothingSelected.ofFault(id, reason);
  }
  if (found.length === 0) requireTargets(found, select, id, nouns[service], inScope.map(withZone));
  return found;
}

/** Without `aws.scope`, everything is. */
export function isInScope(resource: ManagedResource, { aws }: Environment): boolean {
  const { vpcs, tags = {} } = aws?.scope ?? {};
  return (vpcs?.includes(resource.vpc ?? "") ?? true) && matchesPatterns(resource.tags, tags);
}

/** For `catch`: an emulator that lacks the service has nothing to hit. */
export function unlessServed(service: ManagedService, fault: string): (error: unknown) => never {
  return (error) => {
    if (!isNotServed(error)) throw error;
    throw NothingSelected.ofFault(
      fault,
      `there is no ${nouns[service]} to hit, as this AWS endpoint doesn't support ${service}`,
      undefined,
      { cause: error },
    );
  };
}

function matches({ id, arn, name, owners, tags }: ManagedResource, select: Select): boolean {
  const names = [id, arn, name, ...owners.map((owner) => owner.name)];
  return (
    matchesPatterns(tags, select.tags ?? {}) &&
    (select.names?.some((wanted) => names.some((one) => matchesPattern(one, wanted))) ?? true)
  );
}

function withZone(resource: ManagedResource): ManagedResource & { readonly zone: string } {
  return { ...resource, zone: primaryOf(resource)?.zone ?? "" };
}

/** Why it can't be hit now, to follow its name. */
function obstacleOf(resource: ManagedResource, { zone }: Select): string | undefined {
  if (resource.status !== "available") return `is ${resource.status}; try again when it is available`;
  if (resource.noFailover !== undefined) return resource.noFailover;
  if (zone === undefined || primaryOf(resource)) return undefined;
  return "may have its primary in another zone, which AWS reports up to 10 minutes after a failover; try again later, or select it without a zone";
}

function tagsHidden({ status }: ManagedResource): string {
  return `is ${status}, and AWS withholds its tags meanwhile; try again when it is available`;
}

function whyNotAllowed(resource: ManagedResource, environment: Environment): string | undefined {
  if (denialOfManaged(environment, managedTarget(resource))) return "is denied";
  if (resource.hasHiddenTags) return tagsHidden(resource);
  const wanted = managedOptIn(environment);
  const tags = Object.entries(wanted).map((tag) => tag.join(": "));
  return matchesPatterns(resource.tags, wanted) ? undefined : `has not opted in (${tags.join(", ")})`;
}

/** The zones for `zone: any`: those with something that can be hit, or else those in which the fault would be refused. */
export function zonesOf(
  candidates: readonly ManagedResource[],
  { select = {}, optional }: FaultSpec,
  { world }: Context,
): string[] {
  const eligible = candidates.filter((one) => !whyNotAllowed(one, world.environment) && !obstacleOf(one, select));
  return (eligible.length > 0 || (optional && select.optedIn) ? eligible : candidates).flatMap(possibleZones);
}

function possibleZones({ members }: ManagedResource): string[] {
  return members.flatMap(({ zone, isPrimary }) => (isPrimary === false ? [] : [zone]));
}

/**
 * Applies `zone`, `optedIn` and `pick`. A number is drawn among those that can be hit and aren't the last task of
 * their service, if there are enough.
 *
 * @param candidates at least one
 * @throws NothingSelected
 */
export function pickManaged(
  candidates: readonly ManagedResource[],
  { id, select = {} }: FaultSpec,
  { world, rng }: PlanContext,
): { picked: ManagedResource[]; objections: string[] } {
  const { zone, pick = "all", optedIn } = select;
  const noun = nouns[candidates[0]!.service];
  const whyNot = (one: ManagedResource) => whyNotAllowed(one, world.environment) ?? obstacleOf(one, select);
  const matching = candidates.filter((one) => typeof zone !== "string" || possibleZones(one).includes(zone));
  const eligible = matching.filter((one) => whyNot(one) === undefined);
  if (optedIn && matching.length > 0 && eligible.length === 0) {
    const reasons = matching.map((one) => `${one.name} ${whyNot(one)!}`);
    const reason = `select ${describeSelect(select)} matches no ${noun} that can be hit: ${listed(reasons, 3)}`;
    throw NothingSelected.ofFault(id, reason);
  }
  const redundant = eligible.filter(({ ecsService }) => ecsService?.serving !== 1);
  const preferred = [redundant, eligible].find(({ length }) => typeof pick === "number" && length >= pick);
  const pool = preferred ?? (optedIn ? eligible : matching);
  const picked = pickFrom(pool.map(withZone).sort(byName), pick, rng);
  requireTargets(picked, select, id, noun, candidates.map(withZone));
  // The guard would advise to tag it.
  const hidden = picked.filter(({ hasHiddenTags }) => hasHiddenTags);
  if (hidden.length > 0) throw new Refused(hidden.map((one) => `fault ${id}: ${noun} ${one.name} ${tagsHidden(one)}`));
  const objections = picked.flatMap((one) => {
    const obstacle = obstacleOf(one, select);
    return obstacle === undefined ? [] : [`${noun} ${one.name} ${obstacle}`];
  });
  return { picked, objections };
}

export const callsAtOnce = 8;

/** These services take one target in a call. No more calls are made after one has failed, or the run was stopped. */
export async function strikeEach(
  targets: readonly Target[],
  { strike, spareTargets, stopping }: InjectContext,
  call: (target: Target) => Promise<void>,
): Promise<void> {
  const waiting = new Set(targets.map(({ id }) => id));
  const failures = await forEachConcurrently(targets, callsAtOnce, async (target) => {
    if (stopping?.aborted) return;
    waiting.delete(target.id);
    await strike([target.id], () => call(target));
  });
  spareTargets([...waiting], "the run was stopped");
  if (failures.length > 0) throw failures[0];
}

type FailoverState = Pick<ManagedResource, "members" | "failedOverAtMs" | "recoveredAtMs" | "abandonedAtMs">;

/** Later events are compared with these, so our own clock doesn't matter. */
export function stateOf({ members, failedOverAtMs = 0, recoveredAtMs = 0, abandonedAtMs = 0 }: FailoverState) {
  return { members, failedOverAtMs, recoveredAtMs, abandonedAtMs };
}

/**
 * A failover shows as another primary, or as a new event. A changed status proves nothing, since a plain reboot has it
 * too, and neither does an instance's zone, which may still be catching up with an earlier failover.
 */
export function checkFailover(
  before: FailoverState,
  name: string,
  now: (FailoverState & Pick<ManagedResource, "status">) | undefined,
): { active: boolean; says: string; partly?: true } {
  if (!now) return { active: false, says: `${name} no longer exists` };
  const [from, to] = [primaryOf(before), primaryOf(now)];
  if (from && to && from.name !== to.name)
    return from.zone === to.zone
      ? { active: true, partly: true, says: `${name} failed over to ${to.name}, which is in ${to.zone} too` }
      : { active: true, says: `${name} failed over to ${to.name} in ${to.zone}` };
  const active = (now.failedOverAtMs ?? 0) > (before.failedOverAtMs ?? 0);
  if (!active && (now.abandonedAtMs ?? 0) > (before.abandonedAtMs ?? 0))
    return { active, says: `RDS abandoned the failover of ${name}, as it had one recently; try again later` };
  return {
    active,
    says: active ? `AWS logged a completed failover of ${name}` : `${name} is ${now.status}, and has not failed over`,
  };
}
