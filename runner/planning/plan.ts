import { formatDuration } from "../../scenarios/duration.ts";
import { repeatOf, type FaultSpec, type Scenario } from "../../scenarios/schema.ts";
import {
  count,
  ExpectedError,
  formatStepId,
  isManaged,
  NothingSelected,
  objectionText,
  reasonAbout,
  repeatStep,
  seeded,
  seedFor,
  type BlastRadius,
  type Clock,
  type FaultPlan,
  type Inventory,
  type Plan,
  type PlannedFault,
  type SkippedFault,
  type Target,
} from "../core/index.ts";
import { maxFaultDurationMs } from "../environment/index.ts";
import { describeSelect, withCondition, type AffectsContext, type Kinds, type PlanContext } from "../kinds/index.ts";
import { actFor, type World } from "../platform/index.ts";
import { withProtection } from "./group-protection.ts";
import { betterCandidates, linksOf, relationOf, subjectsOf, type Relation } from "./links.ts";
import { aimedAtLeader } from "./leaders.ts";
import { explainHidden, planUnlessManaged } from "./managed-instances.ts";
import { requireWithinNamespaces } from "./namespaced.ts";
import { mentioningScope } from "./scope.ts";
import { placeObservers } from "./observers.ts";
import { selectableBy, whyLeftOut, withWhatIsLeftOut } from "./opted-in.ts";
import { mayHit, notToChoose } from "./target-policy.ts";
import { blastRadiusOf, machineOf } from "./blast-radius.ts";
import { harmOf } from "./harm.ts";
import { withHolds } from "./fault-duration.ts";
import { withIssuerTolerances } from "./mesh-issuers.ts";
import { withTargetDamage } from "./target-damage.ts";
import { withLongestTimes } from "./tolerance.ts";
import { chooseZones, withZones } from "./choose-zones.ts";
import { quorumSum, takenFromEtcd } from "./quorum.ts";
import { withRepeats, worstTurns } from "./repeats.ts";
import { requireUsableRoles, resolveRoles, targetsBefore, type Earlier } from "./role-selection.ts";

export interface PlanInput {
  readonly scenario: Scenario;
  readonly world: World;
  readonly kinds: Kinds;
  readonly inventory: Inventory;
  readonly seed: number;
  /** Used to retry for a while when data may be stale; omitted if there is no time for that. */
  readonly clock?: Clock;
  /** Reads which pods are behind a namespace's Services; omitted if the platform can't be asked. */
  readonly backends?: AffectsContext["backends"];
}

/** Nothing is broken yet, so waiting is harmless, and the previous run may have only just ended. */
const settlesWithinMs = 30_000;
const lookAgainMs = 1_000;

/** For {@link PlanContext.waitToRetry}, shared by all faults. */
export function lookingAgain(clock: Clock): NonNullable<PlanContext["waitToRetry"]> {
  let untilMs: number | undefined;
  return async () => {
    untilMs ??= clock.now() + settlesWithinMs;
    if (clock.now() >= untilMs) return false;
    await clock.sleep(lookAgainMs);
    return true;
  };
}

/**
 * Works out what the drill would hit on the platform as it is now. Touches nothing. The same seed on the same inventory
 * gives the same targets.
 *
 * @throws ExpectedError when a selection matches nothing
 */
export function makePlan(input: PlanInput): Promise<Plan> {
  return planAll(input).catch((error: unknown) =>
    explainHidden(error, input.scenario.faults, input.kinds, input.world),
  );
}

async function planAll(input: PlanInput): Promise<Plan> {
  const { scenario, world, kinds, inventory, seed, clock } = input;
  requireUsableRoles(scenario, kinds, world.environment);
  requireWithinNamespaces(scenario, kinds, { environment: world.environment, inventory });
  const again = clock ? { clock, waitToRetry: lookingAgain(clock) } : {};
  const zones = await chooseZones({ scenario, world, kinds, inventory, seed });
  const inputFor = (spec: FaultSpec): FaultPlanInput => {
    const lastsMs = maxFaultDurationMs(spec, scenario, world.environment);
    return { spec, zones, world, kinds, inventory, seed, lastsMs, ...again };
  };
  const faults: PlannedFault[] = [];
  const skipped: SkippedFault[] = [];
  let left = inventory;
  // Faults that repeat take turns, so they may pick each other's targets.
  let leftToRepeats = inventory;
  let relation: Promise<Relation> | undefined;
  for (const spec of scenario.faults) {
    const planOn = (some: Inventory, as = spec): Promise<PlannedFault> =>
      planFault({
        ...inputFor(as),
        inventory: withProtection(some, spec, { scenario, faults, kinds }),
        probes: scenario.probes,
        relation: () => (relation ??= relationOf(probesIn(subjectsOf(scenario, kinds), zones), kinds, input)),
        earlier: { inventory, planned: targetsBefore(spec, scenario, faults) },
      });
    const repeats = repeatOf(spec, kinds.faults[spec.kind]) !== undefined;
    const free = spec.overlaps ? inventory : repeats ? leftToRepeats : left;
    const fault = await planOn(free).catch(async (error: unknown) => {
      if (spec.optional && error instanceof NothingSelected)
        return { id: spec.id, why: objectionText(reasonAbout({ kind: "fault", id: spec.id }, error)) };
      if (!(error instanceof NothingSelected)) throw error;
      if (spec.overlaps || faults.length === 0)
        throw withWhatIsLeftOut(error, optedInWarnings({ ...input, scenario: { ...scenario, faults: [spec] } }, zones));
      // If the selection matches nothing on the whole platform either, `planOn` throws its own error.
      throw hitAlready(spec, await planOn(inventory), faults);
    });
    if ("why" in fault) {
      const { zone } = withZones(spec, zones).select ?? {};
      const isOutage = kinds.faults[spec.kind]?.hitsZone && typeof zone === "string";
      const forMs = maxFaultDurationMs(spec, scenario, world.environment);
      skipped.push({ ...fault, ...(isOutage && { outage: { zone, forMs } }) });
      continue;
    }
    const planOnce = (wider: FaultSpec) => planOn(free, wider);
    faults.push(
      await withRepeats(fault, {
        spec,
        kind: kinds.faults[spec.kind]!,
        scenario,
        environment: world.environment,
        planOnce,
      }),
    );
    left = without(left, fault.targets);
    if (!repeats) leftToRepeats = without(leftToRepeats, fault.targets);
  }
  // With only its databases failed over, a zone drill would hold without having taken any capacity away.
  const missesZone =
    scenario.faults.some(({ id, kind }) => kinds.faults[kind]?.hitsZone && skipped.some((one) => one.id === id)) &&
    faults.every(({ targets }) => targets.every(({ kind }) => kind === "database" || kind === "cache"));
  if (missesZone || (faults.length === 0 && skipped.length > 0))
    throw withWhatIsLeftOut(
      new NothingSelected(
        [
          missesZone ? "no machine or task in the zone can be hit" : "no fault has anything to hit",
          ...skipped.map(({ id, why }) => `fault ${id}: ${why}`),
        ].join("\n  "),
      ),
      optedInWarnings(input, zones),
    );
  const responses: PlannedFault[] = [];
  for (const spec of scenario.respond ?? []) responses.push(await planFault({ ...inputFor(spec), isResponse: true }));
  const { blastRadius, quorum } = worstCase(faults, inventory);
  const limited = await withIssuerTolerances(faults, inventory, world);
  const plan = {
    faults: withLongestTimes(limited, scenario, world.environment, kinds),
    ...(responses.length > 0 && { responses }),
    ...(skipped.length > 0 && { skipped }),
    zones,
    blastRadius,
    quorum,
  };
  return withProbes(plan, { ...input, scenario: withoutSkipped(scenario, plan) });
}

/** Each figure at its worst, which may be in the turns of different faults. */
function worstCase(all: readonly PlannedFault[], inventory: Inventory): Pick<Plan, "blastRadius" | "quorum"> {
  const turns = worstTurns(all, inventory).map(({ faults, hit }) => ({
    now: faults.map((fault) => harmOf(fault, inventory)),
    earlier: hit.map((fault) => harmOf(fault, inventory)),
  }));
  const quorum = turns
    .map(({ now }) => quorumSum(takenFromEtcd(now, inventory), inventory))
    .reduce((worst, sum) => (sum && worst && sum.taken > worst.taken ? sum : worst));
  const etcdMembersDown = quorum ? quorum.down + quorum.taken : 0;
  const totals = turns.map(({ now, earlier }) => ({
    ...blastRadiusOf([...earlier, ...now], inventory),
    etcdMembersDown,
  }));
  return { blastRadius: totals.reduce(larger), quorum };
}

function larger({ zonesLost: zones, ...counts }: BlastRadius, other: BlastRadius): BlastRadius {
  const more = Object.entries(counts).filter(([key, value]) => value > (other[key as keyof typeof counts] ?? 0));
  return { ...other, ...Object.fromEntries(more), ...(zones.length > other.zonesLost.length && { zonesLost: zones }) };
}

/** What `select.optedIn` leaves out, and why. */
export function optedInWarnings(
  { scenario, world, kinds, inventory }: Omit<PlanInput, "seed">,
  zones: Plan["zones"],
): string[] {
  return scenario.faults.flatMap((spec) =>
    whyLeftOut({ ...spec, ...withZones(spec, zones) }, kinds.faults[spec.kind]!, inventory, world.environment),
  );
}

/** The drill without the optional faults that this plan leaves out, and the SLOs that count from them. */
export function withoutSkipped(scenario: Scenario, { skipped }: Pick<Plan, "skipped">): Scenario {
  if (!skipped) return scenario;
  const isKept = (id: string | undefined): boolean => !skipped.some((one) => one.id === id);
  const slos = scenario.slos.filter(({ from }) => isKept(from));
  return { ...scenario, faults: scenario.faults.filter(({ id }) => isKept(id)), slos };
}

/** The plan with all that follows from this drill's probes. They may be more than it was made for. */
export async function withProbes(plan: Plan, input: PlanInput): Promise<Plan> {
  const { scenario, world, kinds, inventory, seed } = input;
  const { faults } = plan;
  const zones = await chooseZones(input, plan.zones);
  const observers = placeObservers(scenario, inventory, seed, faults);
  const probes = probesIn(scenario.probes, zones);
  const relation = await relationOf(probes, kinds, input);
  const subjects = subjectsOf(scenario, kinds);
  const links = linksOf(faults, new Map([...relation].filter(([name]) => name in subjects)), input);
  const targetProbes = probesOfTargets(probes, faults, relation, input);
  return {
    ...plan,
    faults: withHolds({ faults, targetProbes }, scenario, world.environment),
    zones,
    ...(links.length > 0 && { links }),
    ...(targetProbes.length > 0 && { targetProbes }),
    ...(observers.length > 0 && { observers }),
  };
}

/** See {@link Plan.targetProbes}. Without an undo, it makes no difference. */
function probesOfTargets(
  probes: Scenario["probes"],
  faults: Plan["faults"],
  relation: Relation,
  { kinds, inventory }: PlanInput,
): string[] {
  if (faults.every(({ undo }) => undo === null)) return [];
  const hit = faults.flatMap(({ targets, movesTargets }) => (movesTargets ? [] : targets));
  const refills = new Set(faults.flatMap((fault) => fault.refills ?? []));
  const awaitsUndo = hit.filter(({ group = "", survives }) => survives === true || !refills.has(group));
  return Object.entries(probes).flatMap(([name, spec]) => {
    const kind = kinds.probes[spec.kind];
    const all = kind?.countsOtherZones && spec.select?.zone === undefined ? awaitsUndo : hit;
    const affecting = all.filter((target) => relation.get(name)!(target) === "yes");
    return kind?.needsTargets?.(spec, { inventory, hit: all, affecting }) ? [name] : [];
  });
}

function probesIn(probes: Scenario["probes"], zones: Plan["zones"]): Scenario["probes"] {
  return Object.fromEntries(
    Object.entries(probes).map(([name, spec]) => [name, { ...spec, ...withZones(spec, zones) }]),
  );
}

function hitAlready(
  { id, select }: FaultSpec,
  { targets }: PlannedFault,
  earlier: readonly PlannedFault[],
): ExpectedError {
  const own = new Set(targets.map(machineOf));
  const same = earlier.filter((fault) => fault.targets.some((target) => own.has(machineOf(target))));
  const others = (same.length > 0 ? same : earlier).map((fault) => `fault ${fault.id}`).join(", ");
  const reason = `select ${describeSelect(select)} only matches what is already hit by ${others}; each fault hits something else unless it has overlaps: true`;
  return ExpectedError.ofFault(id, reason);
}

interface FaultPlanInput
  extends
    Omit<PlanInput, "scenario" | "clock">,
    Pick<PlanContext, "waitToRetry" | "lastsMs" | "isResponse" | "signal" | "clock" | "probes"> {
  readonly spec: FaultSpec;
  readonly earlier?: Earlier | undefined;
  readonly zones: Plan["zones"];
  /** In a plan: what affects the SLOs. */
  readonly relation?: () => Promise<Relation>;
  /** Before the injection: what the plan has made of that. */
  readonly among?: PlannedFault["among"];
}

/** Plans one fault on the platform as it is now; also called right before its injection. */
export async function planFault({
  spec,
  zones,
  world,
  kinds,
  inventory: left,
  earlier,
  seed,
  lastsMs,
  waitToRetry,
  isResponse,
  signal,
  probes,
  clock,
  relation,
  among: planned,
}: FaultPlanInput): Promise<PlannedFault> {
  const kind = kinds.faults[spec.kind];
  if (!kind) throw ExpectedError.ofFault(spec.id, `there is no kind ${spec.kind}`);
  const roles = await resolveRoles(spec, kind, { world, clock, signal, inventory: left }, earlier);
  const { inventory } = roles;
  const repeat = repeatOf(spec, kind);
  // The plan of a fault that repeats has the draw of its first repeat.
  const drawnFor = repeat ? formatStepId(repeatStep(spec.id, 1)) : spec.id;
  const drawBy = spec.overlaps ? describeSelect(spec.select) : `fault ${drawnFor}`;
  const zoned = { ...roles.spec, ...withZones(roles.spec, zones) };
  const planOn = (some: Inventory, names?: readonly string[]): Promise<FaultPlan> =>
    actFor({ fault: spec.id, during: "plan" }, () =>
      planUnlessManaged(kind, names ? { ...zoned, select: { ...zoned.select, names: [...names] } } : zoned, {
        inventory: selectableBy(spec, kind, some, world.environment),
        rng: seeded(seedFor(seed, drawBy)),
        isAllowed: (target) => mayHit({ targets: [target] }, world.environment, some),
        world,
        lastsMs,
        isResponse,
        reportProcess: roles.reportProcess,
        probes,
        signal,
        clock,
        ...(waitToRetry ? { waitToRetry } : {}),
      }),
    );
  const unlessNothingIsLeft = (error: unknown): undefined => {
    if (!(error instanceof ExpectedError)) throw error;
  };
  const draw = async (names?: readonly string[]): Promise<FaultPlan> => {
    const drawn = await mentioningScope(kind, spec, inventory, () => planOn(inventory, names));
    const kept = notToChoose(spec, drawn, world.environment, inventory);
    if (kept.length === 0) return drawn;
    const redrawn = planOn(without(inventory, kept), names);
    // If nothing else is left, let the guard explain the refusal.
    return names ? redrawn : ((await redrawn.catch(unlessNothingIsLeft)) ?? drawn);
  };
  const drawAmong = (ids: readonly string[]) => draw(ids).catch(unlessNothingIsLeft);
  const first = relation && (await draw());
  const among =
    first && kind.selects.includes("names") ? await betterCandidates(zoned, first, inventory, relation) : planned;
  const better = among && (await drawAmong(among));
  const chosen = better ?? first ?? (await draw());
  // Faults that overlap stay with the pod that led when they were planned.
  const mayAim = kind.selects.includes("names") && (!spec.overlaps || relation !== undefined);
  const context = { world, inventory, clock, signal };
  const { plan, among: leaders } = await aimedAtLeader(zoned, chosen, context, mayAim ? drawAmong : undefined);
  const { sparesZone, hitsZone } = kind;
  const own = {
    ...withCondition(roles.annotate(await withTargetDamage(plan, context)), spec, kind, inventory),
    id: spec.id,
    kind: spec.kind,
    when: whenOf(spec, repeat),
    ...(better && { among }),
    ...(spec.overlaps && leaders && { among: leaders }),
    ...(sparesZone && { sparesZone }),
    ...(hitsZone && { hitsZone }),
  };
  if (!spec.rolling) return own;
  const undone =
    plan.undo === null || plan.maySurvive
      ? []
      : ["rolling only works with kinds that have no undo; use one fault per target"];
  const inMesh = spec.select?.mesh ? ["rolling doesn't work with select.mesh; use one fault per target"] : [];
  return { ...own, rolling: true, objections: [...plan.objections, ...undone, ...inMesh] };
}

/** So that no target is chosen twice. */
export function without(inventory: Inventory, targets: readonly Target[]): Inventory {
  const gone = new Set(targets.map((target) => target.id));
  const members = new Set(targets.flatMap(({ kind, etcdMember }) => (kind === "process" ? (etcdMember ?? []) : [])));
  const { kubernetes, etcd, machines } = inventory;
  return {
    ...inventory,
    instances: inventory.instances.filter((instance) => !gone.has(instance.id)),
    ...(targets.some((one) => isManaged(one) || one.external) && {
      managedHit: [...(inventory.managedHit ?? []), ...gone],
    }),
    ...(machines && { machines: machines.filter((machine) => !gone.has(machine.id)) }),
    ...(etcd &&
      members.size > 0 && {
        etcd: {
          ...etcd,
          members: etcd.members.map((member) =>
            members.has(member.id) ? { ...member, instanceId: undefined } : member,
          ),
        },
      }),
    ...(kubernetes && {
      kubernetes: {
        ...kubernetes,
        pods: kubernetes.pods.filter(({ uid }) => !gone.has(uid)),
        nodes: kubernetes.nodes.filter((node) => !gone.has(node.uid)),
      },
    }),
  };
}

function whenOf(spec: FaultSpec, repeat: FaultSpec["repeat"]): string {
  const at = `${formatDuration(spec.at ?? 0)}${spec.rolling ? ", one by one" : ""}`;
  if (typeof repeat === "number") return `${at}, ${count(repeat, "time")}`;
  if (repeat) return `${at}, repeatedly for ${formatDuration(repeat.for)}`;
  if (spec.after === undefined) return at;
  return spec.at === undefined ? `after ${spec.after}` : `${at} after ${spec.after}`;
}
