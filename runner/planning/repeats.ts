/** What a plan says about faults that repeat: how often, among which targets, and how they count towards limits. */
import { repeatOf, type FaultSpec, type Scenario } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import {
  ExpectedError,
  isKill,
  type FaultPlan,
  type Inventory,
  type PlannedFault,
  type Target,
} from "../core/index.ts";
import { lookupOf, type Environment } from "../environment/index.ts";
import type { Fault } from "../kinds/index.ts";
import { allHarmed, goesDown, harmOf, largestDraw } from "./harm.ts";

/** A repeat is taken to last at least this long, so that a time gives a finite number even without `stableFor`. */
const minRepeatMs = 1_000;

interface RepeatInput {
  readonly spec: FaultSpec;
  readonly kind: Fault;
  readonly scenario: Scenario;
  readonly environment: Environment;
  /** Plans a fault that is injected once. */
  planOnce(spec: FaultSpec): Promise<PlannedFault>;
}

/**
 * Adds {@link PlannedFault.repeat} to the plan of a fault's first repeat, with the objections to repeating it. The plan
 * of any other fault is returned as it is.
 */
export async function withRepeats(first: PlannedFault, input: RepeatInput): Promise<PlannedFault> {
  const { repeat: _repeat, ...once } = input.spec;
  const repeat = repeatOf(input.spec, input.kind);
  if (repeat === undefined) return first;
  const plans = [first];
  for (const select of widerSelections(once.select, input))
    try {
      plans.push(await input.planOnce({ ...once, select }));
    } catch (error) {
      // With fewer candidates, an approved plan only permits less.
      if (!(error instanceof ExpectedError)) throw error;
    }
  const candidates = new Map(plans.flatMap(({ targets }) => targets).map((target) => [target.id, target]));
  const repeatMs = Math.max(minRepeatMs, input.scenario.recovery.stableFor);
  return {
    ...first,
    repeat: {
      ...(typeof repeat === "number"
        ? { maxTimes: repeat }
        : { maxTimes: Math.ceil(repeat.for / repeatMs), forMs: repeat.for }),
      candidates: [...candidates.values()],
      scope: [...new Set(plans.flatMap(scopeOf))].sort(),
    },
    objections: [...first.objections, ...objectionsTo(first, input.spec)],
  };
}

/** Selections that together match all that this one may pick, whoever leads or holds a role by then. */
function widerSelections(select: Select = {}, { kind, environment }: RepeatInput): Select[] {
  const { pick, leader, follower, role, notRole, ...rest } = select;
  const all = { ...rest, ...(kind.selects.includes("pick") && { pick: "all" as const }) };
  const moving = notRole ?? (lookupOf(role, environment) ? role : undefined);
  const roles = moving === undefined ? [{ ...all, ...(role && { role }) }] : [{ role: moving }, { notRole: moving }];
  const leaders = (leader ?? follower) === undefined ? [{}] : [{ leader: true }, { leader: false }];
  if (roles.length * leaders.length === 1 && (pick ?? "all") === "all") return [];
  return roles.flatMap((one) => leaders.map((other) => ({ ...all, ...one, ...other })));
}

function objectionsTo(fault: FaultPlan, spec: FaultSpec): string[] {
  return [
    ...(isKill(fault) || (spec.for ?? spec.until) !== undefined
      ? []
      : ['each repeat is undone before the next one begins; say when with "for"']),
    ...(fault.surge ? ["repeat doesn't work with a surge, as what has scaled out stays so; use one fault"] : []),
    ...(fault.tolerance
      ? [`repeat doesn't work with it, as the platform may not catch up in between: ${fault.tolerance.why}`]
      : []),
  ];
}

/**
 * Names all that a fault acts on, for comparison with {@link Repeats.scope}. What can be replaced goes by its owner,
 * because a later repeat may pick the replacement.
 */
export function scopeOf({ targets, groups = [], subnets = [], resources = [] }: FaultPlan): string[] {
  return [
    ...targets.map((target) => `${target.kind} ${ownerOf(target) ?? target.id}`),
    ...groups.map((name) => `group ${name}`),
    ...subnets.map((id) => `subnet ${id}`),
    ...resources.map(({ kind, id }) => `${kind} ${id}`),
  ];
}

function ownerOf({ kind, name, namespace, workload, group, pool, managed }: Target): string | undefined {
  if (kind === "pod") return workload && `${namespace}/${workload}`;
  if (kind === "task") return managed?.service && `${managed.service.cluster}/${managed.service.name}`;
  if (kind === "instance") return group ?? pool;
  // An etcd member that is replaced keeps its name.
  return kind === "member" ? name : undefined;
}

/** What still counts towards the limits once the platform has recovered from a repeat: the targets that it destroyed. */
export function lastingDamage(fault: PlannedFault): PlannedFault {
  const { draws: _draws, bystanders: _bystanders, ...rest } = fault;
  return { ...rest, targets: largestDraw(fault).filter(isDestroyed), isOver: true };
}

/** A database or a cache fails over, and stays what it was. */
function isDestroyed({ kind, survives }: Target): boolean {
  return !survives && kind !== "database" && kind !== "cache";
}

/** The faults that may be in force together, and what others may have destroyed by then. */
interface Turn {
  readonly faults: readonly PlannedFault[];
  readonly hit: readonly PlannedFault[];
}

/**
 * The worst moments of a plan: for each fault that repeats, one of its repeats as the last of all, together with the
 * faults that don't repeat. A plan without repeats has one such moment.
 */
export function worstTurns(faults: readonly PlannedFault[], inventory: Inventory): Turn[] {
  const repeating = faults.filter(({ repeat }) => repeat);
  if (repeating.length === 0) return [{ faults, hit: [] }];
  return repeating.map((last) => ({
    faults: faults.filter((fault) => !fault.repeat || fault === last),
    hit: repeating.map((fault) => damageOfRepeats(fault, fault.repeat!.maxTimes - Number(fault === last), inventory)),
  }));
}

/** Each repeat destroys targets of its own, with all that runs on them, so each gets copies that match nothing real. */
function damageOfRepeats(fault: PlannedFault, times: number, inventory: Inventory): PlannedFault {
  const once = lastingDamage(fault);
  const destroyed = allHarmed(harmOf(once, inventory)).filter(goesDown);
  const targets = destroyed.flatMap(({ kind, id, zone, roles, node, takes }) =>
    Array.from({ length: times }, (_, index): Target => {
      const copyOf = (name: string): string => `${fault.id}/${index}/${name}`;
      const isNode = kind !== "pod" && node !== undefined;
      return { kind, id: copyOf(id), name: copyOf(id), zone, roles, takes, node: isNode ? copyOf(node) : undefined };
    }),
  );
  return { ...once, targets };
}
