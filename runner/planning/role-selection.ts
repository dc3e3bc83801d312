/** Turns roles that are looked up into names, so that no kind of fault has to know about them. */
import { placesOf } from "../../scenarios/observers.ts";
import { actsOf, type FaultSpec, type Scenario } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import {
  ExpectedError,
  listed,
  NothingSelected,
  shortName,
  type FaultPlan,
  type Inventory,
  type Plan,
  type Target,
} from "../core/index.ts";
import { lookupOf, wallsOf, type Environment } from "../environment/index.ts";
import {
  candidatesIn,
  describeSelect,
  findHolder,
  requireLookup,
  selectsPods,
  wasHit,
  type Fault,
  type Kinds,
  type PlanContext,
  type SeenProcess,
} from "../kinds/index.ts";
import { listedMachines } from "../platform/index.ts";
import { doubtsAbout } from "./role-process.ts";

type Spec = FaultSpec & { readonly peers?: Select | undefined; readonly process?: { readonly port?: number } };

/** What came before a fault. */
export interface Earlier {
  /** Including what earlier faults hit, which may still hold a role. */
  readonly inventory: Inventory;
  /** During a run: what they have hit. */
  readonly hit?: readonly Target[];
  /** In a plan: what will have been hit by then. */
  readonly planned?: readonly Target[];
}

interface Resolved {
  readonly spec: Spec;
  /** To plan it on. */
  readonly inventory: Inventory;
  readonly reportProcess: PlanContext["reportProcess"];
  /** Adds who holds the role, and any doubt that the right process is hit. */
  annotate(plan: FaultPlan): FaultPlan;
}

/** @throws ExpectedError if a drill uses a role that is looked up where it would not be */
export function requireUsableRoles(scenario: Scenario, kinds: Kinds, environment: Environment): void {
  for (const spec of actsOf(scenario) as Spec[])
    for (const select of [spec.select, spec.peers]) {
      const problem = select && whyUnusable(select, spec.kind, kinds.faults[spec.kind], environment);
      if (problem) throw ExpectedError.ofFault(spec.id, problem);
    }
  for (const { id, failover, select } of scenario.faults)
    if (failover === "required" && !lookupOf(select?.role, environment))
      throw ExpectedError.ofFault(id, "failover: required needs select.role, with a role from roleLookups");
  for (const [name, spec] of Object.entries({ ...scenario.probes, ...wallsOf(environment).probes })) {
    const observers = placesOf(spec).map((place) => (place as { machines?: Select }).machines);
    for (const select of [spec.select, (spec as { to?: Select }).to, ...observers])
      if (lookupOf(select?.role, environment)) {
        const reason = `only faults can select the role ${select!.role!}, as it moves; select its candidates, or watch it with a role-holders probe`;
        throw ExpectedError.ofProbe(name, reason);
      }
  }
}

function whyUnusable(select: Select, name: string, kind: Fault | undefined, environment: Environment) {
  const role = select.notRole ?? select.role;
  const lookup = lookupOf(role, environment);
  if (!lookup || !kind) return undefined;
  if (select.notRole && lookupOf(select.role, environment)) return "give either role or notRole";
  if (!kind.selects.includes("notRole"))
    return `${name} doesn't hit single machines or pods, so it can't select the role ${role!}; give a fixed role or tags`;
  if (lookup.among.namespace === undefined ? meansPods(select, kind) : !kind.selects.includes("owner"))
    return `the role ${role!} is held by a ${lookup.among.namespace ? "pod, but this fault hits machines" : "machine, but this fault hits pods"}`;
  if (typeof select.zone === "object" || typeof select.notZone === "object")
    return `a zone can't be drawn for the role ${role!}, as it moves; name the zone, or leave it out`;
  return undefined;
}

function meansPods(select: Select, { selects }: Fault): boolean {
  return selects.includes("owner") && (!selects.includes("tags") || selectsPods(select) || select.node !== undefined);
}

/**
 * A fault whose `select` and `peers` name the present holder of their role, or the other candidates.
 *
 * @throws Refused unless the role has exactly one holder
 */
export async function resolveRoles(
  spec: Spec,
  kind: Fault,
  context: Pick<PlanContext, "world" | "inventory" | "clock" | "signal">,
  { inventory, hit, planned = [] }: Earlier = context,
): Promise<Resolved> {
  const { environment } = context.world;
  const who = { kind: "fault", id: spec.id } as const;
  // Both ends of a network fault go by the same answers.
  const found = new Map<string, Awaited<ReturnType<typeof lookUp>>>();
  const remarks: string[] = [];

  async function lookUp(role: string) {
    const candidates = candidatesIn(requireLookup(who, role, environment), inventory, environment);
    const { holder, others, port } = await findHolder(who, role, candidates, { ...context, hit });
    // After a failover it hits one more, which the limits have to allow before anything is broken.
    const mayMove = role === spec.select?.role && !spec.overlaps && wasHit(holder, planned);
    const next = mayMove ? others.find((one) => !wasHit(one, planned)) : undefined;
    remarks.push(
      next
        ? `${shortName(next.name)} stands for whoever is the ${role} by then`
        : `${shortName(holder.name)}${port === undefined ? "" : `:${port}`} is the ${role} now`,
    );
    return next
      ? { holder: next, others: candidates.filter((one) => one !== next), isStandIn: true }
      : { holder, others, port };
  }

  async function resolve(select: Select): Promise<Select> {
    const { role: given, notRole, ...rest } = select;
    const fixed = lookupOf(given, environment) ? undefined : given;
    const role = notRole ?? (fixed === undefined ? given : undefined);
    const namespace = lookupOf(role, environment)?.among.namespace;
    // Pods have no fixed roles, and ignoring one would select them all.
    if (fixed !== undefined && (namespace || meansPods(select, kind) || isUnknown(fixed, environment)))
      requireLookup(who, fixed, environment);
    if (role === undefined) return select;
    if (!found.has(role)) found.set(role, await lookUp(role));
    const { holder, others } = found.get(role)!;
    const names = (notRole === undefined ? [holder] : others)
      .filter(({ id, name }) => rest.names?.some((one) => [id, name, shortName(name)].includes(one)) ?? true)
      .map(({ id }) => id);
    if (names.length === 0)
      throw NothingSelected.ofFault(spec.id, `${describeSelect(select)} matches nothing; ${remarks.join("; ")}`);
    return { ...(namespace && { namespace }), ...(fixed && { role: fixed }), ...rest, names };
  }

  const select = spec.select && (await resolve(spec.select));
  const peers = spec.peers && (await resolve(spec.peers));
  const { role = "" } = spec.select ?? {};
  const { holder, port, isStandIn } = found.get(role) ?? {};
  const lookup = lookupOf(role, environment)!;
  // Any of the lookup's ports stands for the one that holds the role now.
  const isMeant = port !== undefined && lookup.ports!.includes(spec.process?.port ?? 0);
  const seen = new Map<string, SeenProcess>();
  return {
    spec: { ...spec, ...(select && { select }), ...(peers && { peers }), ...(isMeant && { process: { port } }) },
    inventory: holder ? inventory : context.inventory,
    reportProcess: holder && !isStandIn ? (one) => void seen.set(one.name, one) : undefined,
    annotate(plan) {
      const doubts = [...seen.values()].map((one) => doubtsAbout(one, { role, lookup, port }, environment));
      const caveats = doubts.flatMap((one) => one.caveats);
      return {
        ...plan,
        says: [plan.says, ...remarks].join("; "),
        targets: plan.targets.map((one) => ((one.machine ?? one.id) === holder?.id ? { ...one, holds: role } : one)),
        objections: [...plan.objections, ...doubts.flatMap((one) => one.objections)],
        ...(caveats.length > 0 && { caveats: [...(plan.caveats ?? []), ...caveats] }),
      };
    },
  };
}

/** Where roles are looked up, one that is defined nowhere is probably a misspelling of those. */
function isUnknown(role: string, environment: Environment): boolean {
  const { roleLookups, roles } = environment;
  return !!roleLookups && !(role in roles) && !listedMachines(environment).some((one) => one.roles.includes(role));
}

/** The targets of the faults that begin before this one, as far as the drill's text shows. */
export function targetsBefore({ at = 0, after }: FaultSpec, { faults }: Scenario, planned: Plan["faults"]): Target[] {
  const isEarlier = (id: string): boolean => after !== undefined || (faults.find((one) => one.id === id)?.at ?? 0) < at;
  return planned.flatMap(({ id, targets }) => (isEarlier(id) ? targets : []));
}

/** Other software has a "leader" too, such as Patroni, but `leader` and `follower` are always etcd's. */
export function leaderWarnings({ faults }: Scenario, plan: Plan): string[] {
  return faults.flatMap(({ id, select = {} }) => {
    const key = (["leader", "follower"] as const).find((one) => select[one] !== undefined);
    const { targets = [] } = plan.faults.find((fault) => fault.id === id) ?? {};
    const names = targets.flatMap(({ kind, etcdMember, name }) => (kind === "process" && !etcdMember ? name : []));
    return key && names.length > 0
      ? `fault ${id} hits ${listed(names, 3)}, but ${key}: ${select[key]!} goes by etcd's leader; for the leader of anything else, select a role from roleLookups in the environment file`
      : [];
  });
}
