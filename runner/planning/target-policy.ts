import { observersNeed } from "../../scenarios/observers.ts";
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import {
  advice,
  commandLines,
  isManaged,
  listed,
  matchesPatterns,
  parseRef,
  workOfCommand,
  type Cluster,
  type FaultPlan,
  type Inventory,
  type PlannedFault,
  type Pod,
  type Target,
} from "../core/index.ts";
import { withCandidates, type Environment } from "../environment/index.ts";
import {
  conditionalFor,
  machinesIn,
  podTarget,
  requirementsOf,
  serviceAskedBy,
  targetOf,
  type Kinds,
  type Permissions,
} from "../kinds/index.ts";
import { awsCommand, batchesOf, kubectl, type Needs } from "../platform/index.ts";
import { denial } from "../undoing/index.ts";
import { indexPods, ownerKeyOf } from "../targets/index.ts";
import { affectedBy, podThing, type AffectedResource } from "./affected-resources.ts";
import { isExtra } from "./allowed-namespaces.ts";
import { isAvailable, mostDown, workloadSums } from "./blast-radius.ts";
import { mayHitMachines } from "./host-needs.ts";
import { managedPolicyRefusals } from "./managed-guard.ts";
import { podLimitOf } from "./workload-limits.ts";

type TargetPolicy = Pick<Environment, "optIn" | "deny" | "name">;

/** Whether the pods on machines have to be known before one of these may be hit. */
export function asksForPods({
  optIn,
  deny,
  kubernetes,
  healthChecks = {},
}: Pick<Environment, "optIn" | "deny" | "kubernetes" | "healthChecks">): boolean {
  const checksPods = Object.values(healthChecks).some(({ among }) => among.namespace !== undefined);
  return kubernetes !== undefined && (deny !== undefined || optIn?.labels !== undefined || checksPods);
}

/** What a fault touches that this environment doesn't allow, or that can't be checked. */
export function targetPolicyRefusals(
  fault: PlannedFault,
  environment: Environment,
  inventory: Inventory,
  who = `fault ${fault.id} would hit`,
  { withCommands = true, namesAllPods = true } = {},
): string[] {
  // Limits on what drills may hit don't apply to what the user's own command does.
  if (fault.kind === workOfCommand.kind && fault.targets.length === 0) return [];
  const { optIn, deny } = environment;
  const { things, opaque, managed } = affectedBy(fault, inventory, environment);
  const ofManaged = managedPolicyRefusals(managed, environment, who);
  // Nobody knows what is behind a URL, so traffic.hosts is its opt-in.
  if ((!optIn && !deny) || (fault.surge && !fault.loadedPods)) return ofManaged;
  if (things.length === 0 && !fault.targets.some(isManaged))
    return [
      `fault ${fault.id} does not report what it would hit, but environment ${environment.name} restricts what may be hit`,
    ];
  const bad = new Map<string, Named[]>();
  const add = (reason: string | undefined, thing: Named): void => {
    if (reason !== undefined) bad.set(reason, [...(bad.get(reason) ?? []), thing]);
  };
  for (const thing of things) {
    if (thing.hasUnknownOwner) add(whyOwnerMatters(environment), thing);
    else for (const why of [whyDenied, whyOptInUnknown]) add(why(thing, environment), thing);
  }
  if (asksForPods(environment))
    for (const machine of opaque) add(whyPodsUnknown(inventory), { kind: "instance", says: machine });
  const unmarked = Map.groupBy(
    things.filter((thing) => lacksOptIn(thing, environment)),
    marksOf,
  );
  for (const [what, those] of unmarked) {
    const asked = Object.entries(optIn![what]!)
      .map(([key, value]) => `${key}: ${value}`)
      .join(", ");
    const commands = withCommands ? optInCommands(those, environment, inventory) : [];
    const reason = `without the opt-in that environment ${environment.name} asks for (optIn.${what} ${asked}); select those that have it, or opt these in${commands.length === 0 ? "" : `:${commandLines(...commands)}`}`;
    for (const thing of those) add(reason, thing);
  }
  return [...bad].map(([reason, what]) => `${who} ${namesOf(what, namesAllPods)}, ${reason}`).concat(ofManaged);
}

type Named = Pick<AffectedResource, "kind" | "says">;

function namesOf(things: readonly Named[], namesAllPods: boolean): string {
  const named = things.filter(({ kind }, index) => namesAllPods || index === 0 || kind !== "pod");
  const names = named.map(({ says }) => says);
  return listed(names, 3) + (named.length < things.length ? " and more pods" : "");
}

export const emptyFault: PlannedFault = {
  id: "",
  kind: "",
  when: "",
  says: "",
  undo: null,
  objections: [],
  targets: [],
};

/** Whether the environment's `optIn` and `deny` allow a fault that hits only this. */
export function mayHit(hit: Partial<PlannedFault>, environment: Environment, inventory: Inventory): boolean {
  return (
    targetPolicyRefusals({ ...emptyFault, ...hit }, environment, inventory, "", { withCommands: false }).length === 0
  );
}

/** The commands that opt a fault's targets in; empty if they already are, or no command can do it. */
export function optInCommandsFor(fault: PlannedFault, environment: Environment, inventory: Inventory): string[] {
  const { things } = affectedBy(fault, inventory, environment);
  return optInCommands(
    things.filter((thing) => lacksOptIn(thing, environment)),
    environment,
    inventory,
  );
}

export function whyPodsUnknown({ kubernetes }: Inventory): string {
  return kubernetes && !kubernetes.namespaced
    ? "and the pods running there are unknown, as no node has that name or address; if it is a node, list it under machines with the node's name or InternalIP, and otherwise use an environment file without kubernetes"
    : "and the pods running there are unknown; try again when the Kubernetes API answers";
}

function whyOwnerMatters({ optIn, deny, name }: TargetPolicy): string | undefined {
  if (!optIn && !deny?.names && !deny?.tags) return undefined;
  return `whose owner can't be seen, while environment ${name} ${optIn ? "asks for an opt-in" : "denies some names or tags"}; choose other subnets with the fault's "subnets", or cut off single machines with network-cut`;
}

/** The entry of the environment's `deny` that matches a pod, in words; undefined if none does. */
export function denialOfPod(environment: TargetPolicy, pod: Pod, cluster: Cluster): string | undefined {
  return denialOf(podThing(undefined, pod, cluster), environment);
}

function denialOf(thing: AffectedResource, environment: TargetPolicy): string | undefined {
  const { names, namespace, marks } = thing;
  return denial(environment, {
    names,
    namespace,
    ...(marksOf(thing) === "tags" ? { tags: marks } : { labels: markSources(thing) }),
  });
}

function isNamespaced({ kind }: AffectedResource): boolean {
  return kind === "pod" || kind === "workload";
}

function markSources(thing: AffectedResource): AffectedResource["marks"][] {
  const { marks, namespaceLabels, ownerLabels = [] } = thing;
  return isNamespaced(thing) ? [marks, namespaceLabels, ...ownerLabels] : [marks];
}

function whyDenied(thing: AffectedResource, environment: TargetPolicy): string | undefined {
  const { deny } = environment;
  if (!deny) return undefined;
  const { names, namespace } = thing;
  const what = marksOf(thing);
  const denied = denialOf(thing, environment);
  if (denied !== undefined) return `${denied}; select others`;
  if (deny.names && names.length === 0) return unknown("whose name is", "deny.names");
  if (isNamespaced(thing) && deny.namespaces && namespace === undefined)
    return unknown("whose namespace is", "deny.namespaces");
  return deny[what] && markSources(thing).includes(undefined)
    ? unknown(`whose ${what} are`, `deny.${what}`)
    : undefined;
}

/** A role is opted in by the environment file, and a volume or subnet by the machines that use it. */
const optedInElsewhere: readonly AffectedResource["kind"][] = ["role", "volume", "subnet"];

/** Whatever goes down with an opted-in target is covered by it, except pods if labels are required. */
function needsOptIn({ kind, because, isDeclared }: AffectedResource, { optIn }: TargetPolicy): boolean {
  return (
    optIn !== undefined &&
    !optedInElsewhere.includes(kind) &&
    !isDeclared &&
    (because === undefined || (kind === "pod" && because === "instance" && optIn.labels !== undefined))
  );
}

function whyOptInUnknown(thing: AffectedResource, environment: TargetPolicy): string | undefined {
  if (!needsOptIn(thing, environment)) return undefined;
  const what = marksOf(thing);
  if (!environment.optIn![what])
    return `and environment ${environment.name} asks for an opt-in that only ${what === "tags" ? "Kubernetes labels" : "AWS tags"} can give; add optIn.${what}`;
  return thing.marks === undefined && !isMarked(thing, environment)
    ? unknown(`whose ${what} are`, `optIn.${what}`)
    : undefined;
}

function lacksOptIn(thing: AffectedResource, environment: TargetPolicy): boolean {
  return (
    needsOptIn(thing, environment) &&
    environment.optIn![marksOf(thing)] !== undefined &&
    thing.marks !== undefined &&
    !isMarked(thing, environment)
  );
}

function isMarked(
  { kind, marks, namespaceLabels, ownerLabels = [] }: AffectedResource,
  { optIn }: TargetPolicy,
): boolean {
  const asked = optIn![marksOf({ kind })]!;
  return [marks, namespaceLabels, ...ownerLabels].some((own) => own !== undefined && matchesPatterns(own, asked));
}

const marksOf = (thing: Pick<AffectedResource, "kind">): "tags" | "labels" => (hasTags(thing) ? "tags" : "labels");

function unknown(what: string, asksFor: string): string {
  return `${what} not known, and the environment file depends on it (${asksFor}); look again: ${advice("plan")}`;
}

/** Everything else has labels. */
export function hasTags({ kind }: Pick<AffectedResource, "kind">): boolean {
  return [
    "instance",
    "process",
    "member",
    "group",
    "eks-cluster",
    "load-balancer",
    "interface",
    ...optedInElsewhere,
  ].includes(kind);
}

/**
 * The namespaces whose pods a drill may hit: those the environment lists, plus those the drill adds and the environment
 * lets it add. Undefined: all.
 */
export function allowedNamespaces(
  environment: Pick<Environment, "kubernetes"> | undefined,
  { namespaces: added = [] }: Pick<Scenario["limits"], "namespaces"> = {},
): readonly string[] | undefined {
  const { namespaces, extraNamespaces = [] } = environment?.kubernetes ?? {};
  if (!namespaces?.length) return undefined;
  return [...new Set([...namespaces, ...added.filter((name) => isExtra(name, extraNamespaces))])];
}

export function podsSeenBy({ rbac = [] }: Permissions): "some" | "all" | "none" {
  const lists = rbac.filter(({ resources, verbs }) => resources.includes("pods") && verbs.includes("list"));
  return lists.length === 0 ? "none" : lists.every(({ namespaced }) => namespaced) ? "some" : "all";
}

/**
 * The namespaces whose pods and workloads have to be known before this drill may break anything.
 *
 * @returns undefined for the whole cluster: a machine or node may run pods from any namespace.
 */
export function namespacesHit(
  {
    faults,
    limits,
    probes,
    respond = [],
  }: Pick<Scenario, "faults" | "limits" | "respond"> & Partial<Pick<Scenario, "probes">>,
  kinds: Kinds,
  environment: Environment,
): Needs["namespaces"] {
  const ofResponses = respond.flatMap((spec) => conditionalFor(kinds.faults[spec.kind], spec));
  const affectsNodes = ofResponses.some(({ rbac }) => rbac?.some(({ resources }) => resources.includes("nodes")));
  if (affectsNodes && asksForPods(environment)) return undefined;
  const places = new Set<string>();
  for (const { kind, select: written, probe } of faults) {
    if (kind === workOfCommand.kind && !observersNeed(Object.values(probes ?? {})).machines) continue;
    if (kinds.faults[kind]?.raisesLoad) {
      const service = serviceAskedBy(probes![String(probe)]!);
      if (service) places.add(service.namespace);
      continue;
    }
    const select = withCandidates(written, environment);
    const seen = podsSeenBy(requirementsOf(kinds.faults[kind], select).permissions);
    const takesNodes = asksForPods(environment) || mayHitMachines({ kind, select }, kinds);
    if (seen === "all" || (seen === "none" && takesNodes)) return undefined;
    if (seen === "none") continue;
    const where = select?.namespace === undefined ? allowedNamespaces(environment, limits) : [select.namespace];
    if (!where) return undefined;
    for (const name of where) places.add(name);
  }
  // The parts of a mesh may be in any namespace.
  return faults.some(({ select }) => select?.mesh) ? "readable" : [...places].sort();
}

/**
 * Random targets (`pick: 1`) are chosen among those that the environment allows, and among pods that aren't the last of
 * their workload: any other draw would be refused, or do more harm.
 *
 * @param plan as drawn from all candidates
 * @returns the candidates to exclude from the draw; empty if the plan is allowed, or nothing was left to chance
 */
export function notToChoose(
  { select }: FaultSpec,
  { targets, bystanders, sparesHosts }: FaultPlan,
  environment: Environment,
  inventory: Inventory,
): Target[] {
  // Drawing again from fewer pods would hide some of those that are cut off.
  if (select?.mesh && bystanders) return [];
  const allowed = select?.namespace === undefined ? environment.kubernetes?.namespaces : undefined;
  const cluster = inventory.kubernetes;
  // The answer is the same for all ready pods of a workload, which may have thousands.
  const lastOnes = new Map<string, boolean>();
  const isLast = (target: Target): boolean => {
    if (!cluster) return false;
    const pod = indexPods(cluster).byUid.get(target.id);
    const key = pod ? `${ownerKeyOf(pod)} ${isAvailable(pod, cluster)}` : target.id;
    const known =
      lastOnes.get(key) ??
      workloadSums([target], cluster).some(
        (sum) => sum.down + sum.taken > mostDown(podLimitOf(environment, sum), sum.desired),
      );
    lastOnes.set(key, known);
    return known;
  };
  const isKept = (target: Target): boolean => {
    const isElsewhere = target.namespace !== undefined && allowed?.includes(target.namespace) === false;
    return (
      isElsewhere ||
      isLast(target) ||
      !mayHit({ targets: [target], ...(sparesHosts && { sparesHosts }) }, environment, inventory)
    );
  };
  // Targets that go down with something else, such as a node's pods, were not drawn.
  const [kind, ...others] = new Set(targets.map((target) => target.kind));
  if (typeof select?.pick !== "number" || others.length > 0 || !targets.some(isKept)) return [];
  if (kind === "pod") return (inventory.kubernetes?.pods ?? []).map(podTarget).filter(isKept);
  if (kind === "instance" || kind === "process")
    return machinesIn(inventory)
      .instances.map((instance) => ({ ...targetOf(instance, inventory), kind, machine: instance.id }))
      .filter(isKept);
  return [];
}

/**
 * The commands that opt these targets in. They label a pod's whole namespace and tag all similar machines, since the
 * next plan may draw a different target. Empty if the opt-in is a pattern, whose value is ambiguous.
 */
function optInCommands(things: readonly AffectedResource[], environment: Environment, inventory: Inventory): string[] {
  const { tags = {}, labels = {} } = environment.optIn ?? {};
  if ([...Object.values(tags), ...Object.values(labels)].some((value) => value.includes("*"))) return [];
  const marks = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  const label = (what: string, names: readonly (string | undefined)[]): string[] =>
    names.length === 0 ? [] : [kubectl(environment, "label", what, ...unique(names), ...marks)];
  const of = (...kinds: readonly AffectedResource["kind"][]): AffectedResource[] =>
    things.filter(({ kind }) => kinds.includes(kind));
  const byNamespace = Map.groupBy(of("pod", "workload"), ({ namespace }) => namespace);
  return [
    ...awsCommands(things.filter(hasTags), tags, environment, inventory),
    ...(inventory.kubernetes?.namespaced
      ? [...byNamespace].map(([namespace = "", some]) => {
          const objects = unique(some.flatMap((thing) => objectsToLabel(thing, inventory.kubernetes!)));
          return kubectl(environment, "-n", namespace, "label", ...objects, ...marks);
        })
      : label("namespace", [...byNamespace.keys()])),
    ...label(
      "node",
      of("node").map(({ names: [name] }) => name),
    ),
  ];
}

/** For those who may not label the Namespace: the workload or, if that can't be read, all its pods. */
function objectsToLabel(
  { names, namespace }: AffectedResource,
  { workloads, pods, customResources = [] }: Cluster,
): string[] {
  const isOwner = (one: { namespace: string; ref: string }): boolean =>
    one.namespace === namespace && names.includes(one.ref);
  // An operator would remove the label from what it has created.
  const custom = customResources.find(isOwner);
  if (custom) return [`${custom.resource}/${parseRef(custom.ref).name}`];
  const workload = workloads.find(isOwner);
  if (workload && workload.kind !== "rollout") return [`${workload.kind}/${workload.name}`];
  return pods
    .filter((pod) => pod.namespace === namespace && names.includes(pod.workload ?? pod.uid))
    .map(({ name }) => `pod/${name}`);
}

function awsCommands(
  things: readonly AffectedResource[],
  tags: Readonly<Record<string, string>>,
  environment: Environment,
  inventory: Inventory,
): string[] {
  if (!environment.aws) return [];
  const command = (...words: readonly string[]): string => awsCommand(environment, ...words);
  // In this syntax, a comma ends an unquoted string.
  const part = (text: string): string => (/[,"'[\]{}]/.test(text) ? JSON.stringify(text) : text);
  const pairs = Object.entries(tags).map(([key, value]) => `Key=${part(key)},Value=${part(value)}`);
  const hit = inventory.instances.filter(({ id }) => things.some(({ names }) => names.includes(id)));
  const alike = inventory.instances.filter(
    (one) =>
      one.state === "running" &&
      hit.some(
        ({ group, roles }) =>
          (group !== undefined && one.group === group) || one.roles.some((role) => roles.includes(role)),
      ),
  );
  // Sorted, so that the command is the same whichever of these machines a plan draws.
  const groups = unique(
    [...hit, ...alike]
      .map(({ group }) => group)
      .concat(things.filter(({ kind }) => kind === "group").map(({ names: [name] }) => name)),
  ).toSorted();
  const resources = unique([
    ...[...hit, ...alike].map(({ id }) => id),
    ...things.filter(({ kind }) => kind === "interface").map(({ names: [id] }) => id),
  ]).toSorted();
  const balancers = things.filter(({ kind }) => kind === "load-balancer").map(({ names }) => names[1]!);
  const groupTags = groups.flatMap((group) =>
    pairs.map((pair) => `ResourceId=${part(group)},ResourceType=auto-scaling-group,${pair},PropagateAtLaunch=true`),
  );
  return [
    ...batchesOf("autoscaling tags", groupTags).map((some) =>
      command("autoscaling", "create-or-update-tags", "--tags", ...some),
    ),
    ...batchesOf("ec2 resources to tag", resources).map((some) =>
      command("ec2", "create-tags", "--resources", ...some, "--tags", ...pairs),
    ),
    ...things
      .filter(({ kind }) => kind === "eks-cluster")
      .map(({ names }) => command("eks", "tag-resource", "--resource-arn", names[1]!, "--tags", JSON.stringify(tags))),
    ...balancers.map((arn) => command("elbv2", "add-tags", "--resource-arns", arn, "--tags", ...pairs)),
  ];
}

function unique(names: readonly (string | undefined)[]): string[] {
  return [...new Set(names)].filter((name) => name !== undefined);
}
