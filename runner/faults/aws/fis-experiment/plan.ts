/** Turns the resolved targets of a template into a plan that the guard can check. */
import { formatDuration } from "../../../../scenarios/duration.ts";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import {
  distinctLosses,
  lostDisks,
  advice,
  listed,
  managedTarget,
  NothingSelected,
  shortName,
  type Draw,
  type FaultPlan,
  type Instance,
  type Inventory,
  type Target,
} from "../../../core/index.ts";
import {
  matchInstances,
  requireInstances,
  targetOf,
  type PlanContext,
  type PrepareContext,
} from "../../../kinds/index.ts";
import { isHealthy } from "../../../planning/index.ts";
import type { FisTemplate } from "../../../platform/index.ts";
import { alreadyTagged, waitOutStaleTags } from "../../../undoing/index.ts";
import { saysOfKeys } from "../../undo-records.ts";
import { planRestarts } from "../evidence/verification.ts";
import { isReplaced, lostByStopping, stoppedEntry } from "../instances/stopped-instances.ts";
import { isInScope } from "../managed-services/managed.ts";
import { podsIn, subnetBystanders } from "../subnets/subnet-bystanders.ts";
import { lostByRebalancing } from "../groups/rebalancing.ts";
import { volumesLostToo } from "../instances/data-volumes.ts";
import { fewNames, protectedOnes, termination } from "../instances/termination.ts";
import { breaks, lasts, onlyStopsAndReboots, scopes, stepsOf, whyRefused, type ResourceClass } from "./actions.ts";
import { baselineOf } from "./effects.ts";
import { beginsWithinMs, candidateTags, type ExperimentState, type PlannedStep } from "./experiment.ts";
import { resolveTargets, type Resolution, type ResolvedStep } from "./resolve.ts";
import type { Resource } from "./resources.ts";

export interface FisSettings {
  readonly template: string;
  readonly allow?: readonly ResourceClass[];
}
type Spec = FaultSpec & FisSettings;

const unique = <T extends { readonly id: string }>(all: readonly T[]): T[] => [
  ...new Map(all.map((one) => [one.id, one])).values(),
];
const resourcesOf = (steps: readonly ResolvedStep[], hits?: ResourceClass): Resource[] =>
  unique(steps.flatMap((step) => (step.hits === (hits ?? step.hits) ? step.resources : [])));
const machinesOf = (steps: readonly ResolvedStep[]) =>
  unique(resourcesOf(steps).flatMap(({ machines = [] }) => machines));

/** @throws NothingSelected */
export async function prepareExperiment(
  spec: Spec,
  template: FisTemplate,
  context: PrepareContext,
): Promise<ExperimentState> {
  const { world, lastsMs } = context;
  const start = `start an AWS FIS experiment from ${spec.template}`;
  const record = { template: spec.template, instances: [], marks: {}, own: [] };
  const refusals = [...whyRefused(template), ...notAllowed(spec, template)];
  // Without `allow`, the permissions to resolve its targets may be missing.
  if (refusals.length > 0) {
    context.plan({ says: start, objections: refusals });
    return { ...record, actions: {}, steps: [], stops: [], isExact: false };
  }

  const { marked, ...resolution } = await waitOutStaleTags(context, async () => {
    const now = await resolveTargets(template, world);
    const flaws = resourcesOf(now.steps).flatMap(({ name, flaw }) =>
      flaw ? `the template may choose ${name}, ${flaw}` : [],
    );
    const tagged = machinesOf(now.steps).flatMap(({ name, tags }) => alreadyTagged(shortName(name), tags) ?? []);
    return { ...now, marked: [...flaws, ...tagged] };
  });
  const { steps, skipped } = resolution;
  const isBasic = onlyStopsAndReboots([...steps, ...skipped]);
  if (!steps.some(breaks) && resolution.objections.length === 0) {
    const reason = `the targets of template ${spec.template} match ${isBasic ? "no instance" : "nothing"}`;
    throw NothingSelected.ofFault(spec.id, reason);
  }

  const machines = await planMachines(spec, steps, context);
  const network = await planSubnets(steps, machines.targets, context);
  // A database is down until it has failed over, not until the undo.
  const managed = unique(steps.flatMap(({ resources }) => resources.flatMap((one) => one.managed ?? [])))
    .map(managedTarget)
    .map(({ silenced: _silenced, ...target }) => target);
  const planned = await Promise.all(
    steps.map(async (step): Promise<PlannedStep> => ({
      ...step,
      baseline: await baselineOf(step, world),
      resources: step.resources.map(({ id, name, machines: own = [], managed: shards = [] }) => ({
        id,
        name,
        targets: [...own, ...shards, ...(network.pods.get(id) ?? [])].map((one) => one.id),
      })),
    })),
  );
  const subnets = resourcesOf(steps, "subnets").map(({ id, attributes }) => ({
    id,
    original: String(attributes["NetworkAclId"] ?? ""),
  }));
  const skips = skipped.map(({ action }) => action).join(", ");
  const { evidence, ...verification } = machines.restarts;
  const refilling = refillingGroups(steps, context.inventory);
  const rebalancing = await lostByRebalancing(refilling, zonesWithoutLaunches(steps), context);
  context.plan({
    ...verification,
    damage: distinctLosses([...machines.damage, ...rebalancing.damage]),
    ...network.plan,
    targets: [...machines.targets, ...unique([...network.pods.values()].flat()), ...managed],
    draws: [...new Map(planned.map((step) => [step.by, drawOf(step)])).values()],
    ...(!isBasic && { ...guardedResources(steps), refills: refilling.map(({ name }) => name) }),
    says: [
      `${start}: ${describeSteps(steps, isBasic)} (undone by stopping it, which can't be tested in advance${machines.saysOfUndo})${machines.saysOfLosses}`,
      ...(network.plan.alsoHit ? [`also in these subnets and cut off: ${network.plan.alsoHit.join(", ")}`] : []),
      ...(skips === "" ? [] : [`nothing matches the targets of ${skips}`]),
    ].join("; "),
    ...(!steps.some(lasts) && { undoOnlyCleansUp: true as const }),
    waitsMs: beginsWithinMs,
    // An action may begin long after the first.
    hasFixedEnd: true,
    effectWithinMs: lastsMs,
    objections: [
      ...resolution.objections,
      ...emptyTargets(resolution, template),
      ...(isBasic ? [] : [...wrongDuration(spec, steps), ...wrongZones(spec, steps), ...notSweepable(steps, context)]),
      ...outsideScope(steps, context),
      ...machines.objections,
      ...rebalancing.objections,
      ...network.objections,
      ...(marked.length > 0
        ? marked
        : machinesOf(steps).flatMap((machine) => candidateTags.noRoom(machine, record, context))),
    ],
  });
  return {
    ...record,
    instances: machines.toUndo,
    ...(subnets.length > 0 && { subnets }),
    actions: template.actions,
    steps: planned,
    stops: machines.stops,
    isExact: !isBasic,
    evidence,
  };
}

function notAllowed({ allow = [] }: Spec, template: FisTemplate): string[] {
  const steps = stepsOf(template).filter(({ hits }) => hits !== "instances" && !allow.includes(hits));
  if (steps.length === 0) return [];
  const all = new Set([...allow, ...steps.map(({ hits }) => hits)]);
  return [
    `the template also hits ${steps.map(({ hits, action }) => `${hits} (action ${action})`).join(", ")}; if that is intended, give the fault allow: [${[...all].join(", ")}], and see ${advice("permissions")}`,
  ];
}

/** Machines outside the scope are refused because no `select` matches them. */
function outsideScope(steps: readonly ResolvedStep[], { inventory: { scope, groups }, world }: PlanContext): string[] {
  if (scope === undefined) return [];
  const outside = [
    ...resourcesOf(steps).filter(({ managed = [] }) => managed.some((one) => !isInScope(one, world.environment))),
    ...resourcesOf(steps, "groups").filter(({ id }) => !groups.some((one) => one.name === id && !one.isOutOfScope)),
  ];
  return outside.length === 0
    ? []
    : [
        `the template may choose ${fewNames(outside)}, outside aws.scope (${scope}); change the template, or widen the scope`,
      ];
}

async function planMachines(spec: Spec, steps: readonly ResolvedStep[], { inventory, world, lastsMs }: PlanContext) {
  const there = machinesOf(steps);
  const selected = matchInstances(inventory, spec.select ?? {});
  if (there.length > 0) requireInstances(selected, spec, inventory);
  const known = there.length === 0 ? [] : matchInstances(inventory, { names: there.map(({ id }) => id) });
  const hitBy = (isMeant: (step: ResolvedStep) => boolean): Instance[] => {
    const ids = new Set(machinesOf(steps.filter(isMeant)).map(({ id }) => id));
    return known.filter(({ id }) => ids.has(id));
  };
  const stopped = hitBy(({ verb }) => verb === "stop");
  const rebooted = hitBy(({ verb }) => verb === "reboot").filter((one) => !stopped.includes(one));
  const interrupted = hitBy(({ verb }) => verb === "interrupt");
  // What is silenced counts as down from the injection until the undo.
  const cutOff = hitBy((step) => isPartition(step) && step.startMs === 0 && step.durationMs >= lastsMs);
  const replaced = stopped.filter((one) => isReplaced(one, inventory));
  const lost = new Set([...replaced, ...interrupted]);
  const fateOf = (one: Instance): Pick<Target, "survives" | "silenced" | "isCutOff"> => {
    if (lost.has(one)) return {};
    if (stopped.includes(one) || rebooted.includes(one)) return { survives: true, silenced: true };
    return cutOff.includes(one) ? { survives: true, silenced: true, isCutOff: true } : { survives: true };
  };
  const targets = worstFirst(known, inventory).map((one): Target => ({ ...targetOf(one, inventory), ...fateOf(one) }));
  const restarting = targets.filter(({ id }) => rebooted.some((one) => one.id === id));
  const stops = stopped.map(({ id }) => id).sort();
  const unselected = there.filter(
    ({ id, state }) => ["pending", "running"].includes(state) && !selected.some((one) => one.id === id),
  );
  return {
    targets,
    stops,
    damage: lostDisks([...lost], stopped),
    restarts: restarting.length > 0 ? await planRestarts(restarting, inventory, world) : {},
    toUndo: known.map((one) => stoppedEntry(one, lost.has(one))),
    saysOfUndo:
      (stopped.length + rebooted.length === 0 ? "" : ", and starting the instances again") +
      (replaced.length === 0
        ? ""
        : ` if they still exist; Auto Scaling treats a stopped instance as dead and replaces ${fewNames(replaced)}`),
    saysOfLosses:
      (stops.length === 0 ? "" : lostByStopping) +
      saysOfKeys(inventory.volumes.filter(({ attachment }) => stops.includes(attachment?.instanceId ?? ""))) +
      (interrupted.length === 0 ? "" : "; a Spot interruption cannot be withdrawn"),
    objections: [
      ...(unselected.length > 0
        ? [
            `the template may choose ${fewNames(unselected)}, which select does not match or this drill has already hit; change the template or select`,
          ]
        : []),
      ...(await protectedOnes(stopped, ["disableApiStop"], world)),
      ...(await termination.objections(interrupted, world)),
      ...volumesLostToo(replaced, world.environment),
    ],
  };
}

/** Instances that host healthy etcd voters come first. */
function worstFirst(instances: readonly Instance[], inventory: Inventory): Instance[] {
  const voters = new Set(
    inventory.etcd?.members.flatMap((member) => (isHealthy(member, inventory) ? (member.instanceId ?? []) : [])),
  );
  return [...instances].sort((a, b) => Number(voters.has(b.id)) - Number(voters.has(a.id)));
}

function isPartition({ parameters: { scope } }: ResolvedStep): boolean {
  return scope === "all" || scope === "availability-zone";
}

/** What is in the subnets besides their machines. */
async function planSubnets(steps: readonly ResolvedStep[], machines: readonly Target[], context: PlanContext) {
  const subnets = resourcesOf(steps, "subnets").map(({ subnet }) => subnet!);
  const pods = new Map(
    subnets.map((subnet) => [
      subnet.id,
      podsIn([subnet], machines, context.inventory).map((pod): Target => ({ ...pod, survives: true })),
    ]),
  );
  const others = await Promise.all(
    [...Map.groupBy(subnets, ({ zone }) => zone)].map(([zone, some]) =>
      subnetBystanders(
        some.map(({ id }) => id),
        zone,
        context,
      ),
    ),
  );
  const alsoHit = others.flatMap(({ names }) => names);
  const partitions = steps.filter(isPartition);
  const plan: Partial<FaultPlan> = {
    ...(subnets.length > 0 && {
      bystanders: [...[...pods.values()].flat(), ...others.flatMap(({ bystanders }) => bystanders)],
    }),
    ...(alsoHit.length > 0 && { alsoHit }),
    ...(partitions.length > 0 && {
      hitsZone: true,
      subnets: resourcesOf(partitions.filter(({ count, resources }) => count === resources.length)).map(({ id }) => id),
    }),
  };
  return { pods, plan, objections: others.flatMap(({ objections }) => objections) };
}

/** The worst case: FIS chooses the resources that take the most with them. */
function drawOf({ by, resources, count }: PlannedStep): Draw {
  const sizes = resources.map(({ targets }) => targets.length).sort((a, b) => b - a);
  const of = [...new Set(resources.flatMap(({ targets }) => targets))];
  const largest = sizes.slice(0, count).reduce((sum, size) => sum + size, 0);
  return { by, of, most: Math.min(of.length, largest) };
}

function guardedResources(steps: readonly ResolvedStep[]): Pick<FaultPlan, "groups" | "resources"> {
  const kinds = { roles: "role", volumes: "volume", subnets: "subnet", "load-balancers": "load-balancer" } as const;
  return {
    groups: resourcesOf(steps, "groups").map(({ id }) => id),
    resources: Object.entries(kinds).flatMap(([hits, kind]) =>
      resourcesOf(steps, hits as ResourceClass).map(({ id, name, tags }) => ({
        kind,
        id,
        name: kind === "volume" ? (tags["Name"] ?? id) : name,
        tags,
      })),
    ),
  };
}

/** Those that keep a zone with capacity. */
function refillingGroups(steps: readonly ResolvedStep[], { groups }: Inventory): Inventory["groups"] {
  const denied = zonesWithoutLaunches(steps);
  const names = new Set(resourcesOf(steps, "groups").map(({ id }) => id));
  return groups.filter(({ name, zones }) => names.has(name) && zones.some((zone) => !denied.includes(zone)));
}

function zonesWithoutLaunches(steps: readonly ResolvedStep[]): string[] {
  return steps.flatMap(({ hits, zones }) => (hits === "groups" ? zones : []));
}

function describeSteps(steps: readonly ResolvedStep[], isBasic: boolean): string {
  return steps
    .map(({ verb, hits, resources, count, zones, parameters, startMs, durationMs }) => {
      const what = `${verb} ${count < resources.length ? `${count} of ` : ""}${listed(resources.map(({ name }) => name).sort(), 3)}`;
      if (isBasic) return what;
      return [
        startMs > 0 && `after ${formatDuration(startMs)}`,
        what,
        zones.length > 0 && `${hits === "load-balancers" ? "away from" : "in"} ${zones.join(" and ")}`,
        hits === "subnets" && `from ${scopes.get(parameters["scope"])}`,
        durationMs > 0 &&
          (verb === "interrupt"
            ? `with a notice of ${formatDuration(durationMs)}`
            : `for ${formatDuration(durationMs)}`),
      ]
        .filter(Boolean)
        .join(" ");
    })
    .join(isBasic ? ", then " : "; ");
}

function emptyTargets({ skipped }: Resolution, { experimentOptions }: FisTemplate): string[] {
  if (experimentOptions?.emptyTargetResolutionMode === "skip") return [];
  return skipped.map(
    ({ by, action }) =>
      `target ${by} of action ${action} matches nothing, so AWS FIS would fail the experiment; change it, or set emptyTargetResolutionMode to skip`,
  );
}

/** FIS's reference lets a Spot Instance run on for this long after the time of its interruption. */
const spotNoticeMs = 2 * 60_000;

/** Every action has to be reached, and firedrill has to end the last one: an end by FIS would look like a recovery. */
function wrongDuration({ for: lastsMs }: Spec, steps: readonly ResolvedStep[]): string[] {
  if (lastsMs === undefined)
    return ['the experiment could be stopped before its actions have had their time; give the fault a "for"'];
  const lasting = `the fault lasts ${formatDuration(lastsMs)}`;
  const unreached = steps.flatMap(({ action, verb, startMs, durationMs }) => {
    const hitsMs = verb === "interrupt" ? startMs + durationMs + spotNoticeMs : startMs;
    return hitsMs < lastsMs
      ? []
      : `${lasting}, but action ${action} may only take effect after ${formatDuration(hitsMs)}; give it a longer "for", or change the template`;
  });
  const ends = steps
    .filter((step) => lasts(step) && breaks(step))
    .map(({ startMs, durationMs }) => startMs + (durationMs || Infinity));
  const endMs = Math.max(...ends);
  return ends.length === 0 || lastsMs < endMs
    ? unreached
    : [
        ...unreached,
        `${lasting}, but AWS FIS ends the last action after ${formatDuration(endMs)}, which would pass for a recovery; give it a shorter "for", or change the template`,
      ];
}

function wrongZones({ select }: Spec, steps: readonly ResolvedStep[]): string[] {
  const { zone: only, notZone } = select ?? {};
  return steps.flatMap(({ action, zones, resources }) =>
    [...new Set([...zones, ...resources.flatMap(({ subnet }) => subnet?.zone ?? [])])]
      .filter((zone) => zone === notZone || (typeof only === "string" && zone !== only))
      .map((zone) => `action ${action} hits ${zone}, which select does not match; change the template or select`),
  );
}

/** It may hit no machine that could carry its tags, or outlive those that it hits. */
function notSweepable(steps: readonly ResolvedStep[], { world }: PlanContext): string[] {
  return world.environment.aws?.fis || !steps.some(lasts)
    ? []
    : [
        "if its journal is lost, only AWS FIS may know of this experiment; add aws.fis: {} to the environment file, so that status and a sweep look there",
      ];
}
