import { isResponse, type FaultSpec } from "../../scenarios/schema.ts";
import {
  asRefusals,
  entryOf,
  Refused,
  type FaultStep,
  type Inventory,
  type Plan,
  type PlannedFault,
} from "../core/index.ts";
import { maxFaultDurationMs } from "../environment/index.ts";
import { needsOf, reducedToPlan } from "../kinds/index.ts";
import {
  currentRefusals,
  discover,
  droppedSincePlan,
  focusOf,
  hostNeeds,
  longestFaultMs,
  namespacesHit,
  needsWholeRegion,
  planFault,
  responseRefusals,
  withLag,
  without,
  type GivenApproval,
  type Prepared,
} from "../planning/index.ts";
import type { UnverifiedLink } from "../platform/index.ts";
import type { InjectionInput } from "./injection.ts";
import { noteFact } from "./record.ts";
import { StalePlan, type Stalls } from "./stalls.ts";

/** A refusal may be temporary, as when members learn of a new leader at different times: retry before giving up. */
const replan = { tries: 6, everyMs: 300 };

/** A run, with what was planned and approved before it began. */
export interface PlannedRun extends InjectionInput {
  readonly plan: Plan;
  /** Only what this plan lists may be broken. Without it, targets are picked from the platform as it is then. */
  readonly approved?: Plan | undefined;
  readonly inventory: Inventory;
  readonly lagMs?: number;
  readonly allowProtected?: string | undefined;
  readonly unverified?: readonly UnverifiedLink[];
  /** The id of the whole plan, and a second person's approval of it. */
  readonly planHash?: string | undefined;
  readonly written?: Prepared["written"];
  readonly approval?: GivenApproval | undefined;
  readonly seed: number;
}

interface LivePlanInput extends PlannedRun {
  readonly step: FaultStep | undefined;
  /** What earlier faults have hit, as far as it still counts towards the limits. */
  hit(): readonly PlannedFault[];
  /** How long the fault may stay beyond its `for`. */
  readonly extensionMs: number;
  readonly stalls: Stalls | undefined;
  readonly signal: AbortSignal;
}

export interface LivePlan {
  readonly fault: PlannedFault;
  readonly inventory: Inventory;
  readonly lookedMs: number;
}

/**
 * Plans a fault again on the platform as it is now, and asks the guard.
 *
 * @throws Refused, StalePlan, the signal's reason, or what the platform answered
 */
export async function planLive(spec: FaultSpec, input: LivePlanInput): Promise<LivePlan> {
  const { scenario, world, clock, kinds, step, signal } = input;
  if (isResponse(spec, scenario)) return planResponse(spec, input);
  const { environment } = world;
  const planned = input.plan.faults.find(({ id }) => id === spec.id);
  const { hitsNodes, hostedTasks } = hostNeeds(planned, input.inventory);
  // The guard's totals include what earlier faults have hit in other namespaces.
  const needs = {
    kubernetes: hitsNodes || needsOf({ faults: [spec] }, kinds).kubernetes,
    hostedTasks,
    namespaces: namespacesHit(scenario, kinds, environment),
    focus: focusOf(input),
    wholeRegion: needsWholeRegion([spec], kinds),
  };
  for (let attempt = 1; ; attempt += 1) {
    const lookedMs = clock.now();
    const { identity, inventory } = await discover(world, clock, needs, signal);
    const written = { ...(await planOn(inventory, spec, input)), ...(step && { step }) };
    const reduced = planned && attempt > 1 && reducedToPlan(kinds.faults[spec.kind], spec, planned, written);
    const fault = reduced ? await planOn(inventory, reduced, input) : written;
    const { inventory: before, approved, allowProtected, unverified, planHash, approval } = input;
    const takesMs = longestFaultMs(spec, fault, withLag(scenario, input).recovery);
    const refusals = await currentRefusals(
      {
        scenario,
        environment,
        inventory,
        before,
        faults: [fault],
        hit: input.hit(),
        unproven: input.records.unproven(),
        identity,
        approved: reduced ? undefined : approved,
        allowProtected,
        unverified,
        written: input.written,
        planHash,
        approval,
        ownPlace: world.ownPlace,
        ownHost: world.ownHost,
        span: { wallMs: clock.wall(), takesMs: takesMs + input.extensionMs },
      },
      world,
    );
    const hit = [...input.hit(), fault].flatMap(({ targets }) => targets);
    const dropped = droppedSincePlan(spec, planned?.targets ?? [], hit, inventory);
    refusals.push(...asRefusals("target", dropped));
    if (reduced && refusals.length === 0) noteFact(input, { code: "reduced", fault: spec.id, says: fault.says });
    if (refusals.length === 0) {
      if (!input.stalls?.since(lookedMs)) return { fault, inventory, lookedMs };
      if (attempt >= replan.tries) throw new StalePlan(spec.id);
    }
    if (attempt >= replan.tries) {
      const subject = { kind: "fault", id: spec.id } as const;
      throw new Refused(refusals.map((refusal) => ({ subject, ...refusal })));
    }
    await clock.sleep(replan.everyMs, signal);
  }
}

/** The platform is broken by now and may not answer, so only what the response acts on is read again. */
async function planResponse(spec: FaultSpec, input: LivePlanInput): Promise<LivePlan> {
  const { scenario, world, clock, approved, inventory } = input;
  const { environment } = world;
  const lookedMs = clock.now();
  const fault = await planOn(inventory, spec, input);
  const refusals = responseRefusals({ scenario, environment, responses: [fault], inventory, approved });
  if (refusals.length > 0) throw new Refused(refusals);
  return { fault, inventory, lookedMs };
}

async function planOn(inventory: Inventory, spec: FaultSpec, input: LivePlanInput): Promise<PlannedFault> {
  const { scenario, plan, world, clock, kinds, seed, step, signal } = input;
  const lastsMs = maxFaultDurationMs(spec, scenario, world.environment);
  const earlier = { inventory, hit: input.hit().flatMap(({ targets }) => targets) };
  const responds = isResponse(spec, scenario);
  const left = spec.overlaps || responds ? inventory : without(inventory, earlier.hit);
  const context = { world, clock, inventory: left, earlier, lastsMs, signal, isResponse: responds };
  const { hold, among } = entryOf({ id: spec.id, ...(step && { step }) }, plan.faults) ?? {};
  const fault = await planFault({ spec, zones: plan.zones, kinds, seed, probes: scenario.probes, among, ...context });
  return { ...fault, ...(hold && { hold }) };
}
