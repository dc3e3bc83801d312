import { quoted } from "../../scenarios/shell.ts";
import {
  count,
  exitCodes,
  ExpectedError,
  forEachConcurrently,
  listed,
  messageOf,
  realClock,
  shortName,
  type Instance,
  type Labels,
} from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { openMarkers, type TaggedResource, type Permissions } from "../kinds/index.ts";
import {
  awsCommand,
  chaosKinds,
  chaosResource,
  etcdctl,
  groupOf,
  isDenied,
  isNotServed,
  isPassing,
  kubectl,
  KubernetesFailure,
  onMachineByHand,
  reachedMachines,
  resources,
  restoringCommand,
  seesCluster,
  writtenRouteTypes,
  type Ec2Client,
  type Resource,
  type World,
} from "../platform/index.ts";
import { activeExperiments, experimentType } from "./experiments.ts";
import { listReadable, MayNotList, type Search } from "./list-readable.ts";
import { lookThroughAddOn, lookThroughRoutes } from "./optional-kinds.ts";
import { denial, denialOfMachine } from "./denied.ts";
import { rolelessInstances, type RolelessInstances } from "./roleless-instances.ts";
import {
  activeShifts,
  alarmKey,
  alarmsLeft,
  cancelShiftByHand,
  etcdAlarm,
  removeRuleByHand,
  ruleAt,
  rulesOfWebAcls,
  webAclRule,
  zonalShift,
} from "./untaggable.ts";
import { annotationOf, cameBack, noAnnotations, tagsOf } from "./ownership-annotations.ts";
import { ownershipTagKeys, ownershipOf, ownershipTagsAmong, ownershipTagsFor, type Mark } from "./ownership-tags.ts";

export interface SeenThing extends Omit<TaggedResource, "left"> {
  readonly mark: Mark;
  /** The keys of its ownership tags, as tags. */
  readonly keys: readonly string[];
  /** Only its tags are reported: it was deleted, or has just been created. */
  readonly onlyTags?: true;
  /** AWS may go on reporting it for a while after it was restored. */
  readonly isOnAws?: true;
  /** Why the environment protects it, for objects of Kubernetes. */
  readonly denied?: string | undefined;
}

interface Unseen {
  readonly what: string;
  readonly why: string;
  /** Whether looking again may help. */
  readonly passing: boolean;
  /** EC2, Auto Scaling or Kubernetes, as opposed to one machine or a service that few drills need. */
  readonly isMainApi?: true;
}

export interface SearchOptions {
  /** Leaves out the machines, so that none is logged in to. */
  readonly skipsMachines?: boolean;
}

export interface Look {
  readonly seen: readonly SeenThing[];
  readonly unseen: readonly Unseen[];
  /** The Kubernetes namespaces that these credentials may search; omitted if they may search all. */
  readonly only?: readonly string[];
  /** What a drill may have hit, but is left out on purpose; omitted if nothing. */
  readonly skipped?: readonly Pick<Unseen, "what" | "why">[];
  /** The parts that few drills use, and that these credentials may not list; omitted if there are none. */
  readonly forbidden?: readonly string[];
}

/** What may carry ownership tags in Kubernetes: everything that faults change, and what they could change one day. */
const kinds = ["nodes", "pods", "deployments", "statefulsets", "daemonsets", "networkpolicies"] as const;

/** The permissions needed to search everywhere. All are read-only. */
export const discoveryPermissions: Required<Pick<Permissions, "iam" | "rbac">> = {
  iam: ["autoscaling:DescribeAutoScalingGroups", "ec2:DescribeInstances", "ec2:DescribeTags"],
  rbac: kinds.map((kind) => ({
    apiGroups: [groupOf(resources[kind])],
    resources: [kind],
    verbs: ["list"],
    ...(kind === "nodes" ? { namespaced: false, topology: true } : { namespaced: true }),
  })),
};

const autoScalingGroup = "auto-scaling-group";

/**
 * Searches the whole platform for ownership tags, from any run. Parts that can't be searched are reported, and the rest
 * is searched anyway.
 *
 * @param sameCluster throws if this isn't the cluster named in the environment file; called before anything is listed
 * @throws the ExpectedError of `sameCluster`, if it is a refusal
 */
export async function findTaggedResources(
  world: World,
  sameCluster: () => Promise<void>,
  { skipsMachines = false }: SearchOptions = {},
): Promise<Look> {
  const { aws, commands, etcd, kubernetes, plugins, reach } = world.environment;
  // etcd goes first: loading the other clients keeps this process busy for longer than etcd's timeout.
  const inEtcd = etcd ? [await part("etcd alarms", () => seenInEtcd(world))] : [];
  const looks = await Promise.all([
    ...(aws
      ? [
          part("EC2", () => seenInEc2(world)).then(asMainApi),
          part("Auto Scaling Groups", () => seenInAutoScaling(world)).then(asMainApi),
          part("web ACLs", () => seenAmong(webAclRule, rulesOfWebAcls(world))),
          part("zonal shifts", () => seenAmong(zonalShift, activeShifts(world))),
          ...(aws.fis ? [part("AWS FIS", () => seenAmong(experimentType, activeExperiments(world)))] : []),
        ].map((look) => look.then(asOnAws))
      : []),
    ...(kubernetes ? [seenInKubernetes(world, sameCluster).then(asMainApi)] : []),
    ...(reach && !skipsMachines ? [part("machines", () => seenOnMachines(world))] : []),
    ...(commands ? [part("commands started on this machine", () => begunHere(world))] : []),
    ...(plugins ? [part("faults of plugins on this machine", () => injectedByPlugins(world))] : []),
  ]);
  return together([...looks, ...inEtcd]);
}

function asMainApi(look: Look): Look {
  return { ...look, unseen: look.unseen.map((one) => ({ ...one, isMainApi: true })) };
}

function asOnAws(look: Look): Look {
  return { ...look, seen: look.seen.map((one) => ({ ...one, isOnAws: true })) };
}

function together(looks: readonly Look[]): Look {
  const only = new Set(looks.flatMap((look) => look.only ?? []));
  const skipped = looks.flatMap((look) => look.skipped ?? []);
  const forbidden = looks.flatMap((look) => look.forbidden ?? []);
  return {
    seen: looks.flatMap(({ seen }) => seen),
    unseen: looks.flatMap(({ unseen }) => unseen),
    ...(only.size > 0 ? { only: [...only].sort() } : {}),
    ...(skipped.length > 0 && { skipped }),
    ...(forbidden.length > 0 && { forbidden }),
  };
}

async function part(what: string, look: () => Promise<SeenThing[] | Omit<Look, "unseen">>): Promise<Look> {
  try {
    const found = await look();
    return { unseen: [], ...(Array.isArray(found) ? { seen: found } : found) };
  } catch (error) {
    if (error instanceof ExpectedError && error.exitCode === exitCodes.refused) throw error;
    if (error instanceof MayNotList) return { seen: [], unseen: [], forbidden: [what] };
    return { seen: [], unseen: [{ what, why: messageOf(error), passing: isTransient(error) }] };
  }
}

function isTransient(error: unknown): boolean {
  if (error instanceof KubernetesFailure) return isPassing(error);
  if (error instanceof ExpectedError && error.exitCode === exitCodes.badInput) return false;
  return !isDenied(error) && !isNotServed(error);
}

function seenAs(thing: Omit<TaggedResource, "left">, tags: Readonly<Record<string, string>>): SeenThing[] {
  const mark = ownershipOf(tags);
  return mark ? [{ ...thing, mark, keys: Object.keys(ownershipTagsAmong(tags)) }] : [];
}

const gone: readonly string[] = ["shutting-down", "terminated"];

async function seenInEc2(world: World): Promise<SeenThing[]> {
  const ec2 = await world.ec2();
  const seen = (await ec2.tagged(["firedrill:*"])).flatMap(({ id, type, tags }) =>
    seenAs({ type, id, name: id }, tags),
  );
  // EC2 remembers a dead machine's tags for an hour; there is nothing to undo on it.
  const machines = await ec2.instances({ ids: seen.flatMap(({ type, id }) => (type === "instance" ? [id] : [])) });
  const alive = new Set(machines.flatMap(({ id, state }) => (gone.includes(state) ? [] : [id])));
  const there = await thereInEc2(ec2, seen);
  return seen
    .filter(({ type, id }) => type !== "instance" || alive.has(id))
    .map((thing) => ((there.get(thing.type)?.has(thing.id) ?? true) ? thing : { ...thing, onlyTags: true as const }));
}

/**
 * The ids that still exist, by type, for volumes and resources that faults create. Tags of deleted resources linger for
 * a while.
 */
async function thereInEc2(ec2: Ec2Client, seen: readonly SeenThing[]): Promise<Map<string, ReadonlySet<string>>> {
  const marked = { "tag-key": [ownershipTagKeys.run] };
  const types = new Set(seen.map(({ type }) => type));
  const looks = {
    "security-group": () => ec2.securityGroups(marked),
    "network-acl": () => ec2.networkAcls(marked),
    "launch-template": () => ec2.launchTemplates(marked),
    volume: async () =>
      (await ec2.volumes({ ids: seen.flatMap(({ type, id }) => (type === "volume" ? [id] : [])) })).filter(
        ({ state }) => !["deleting", "deleted"].includes(state),
      ),
  };
  const there = new Map<string, ReadonlySet<string>>();
  for (const [type, look] of Object.entries(looks)) {
    if (!types.has(type)) continue;
    try {
      there.set(type, new Set((await look()).map(({ id }) => id)));
    } catch (error) {
      // In that case all are assumed to exist.
      if (!isDenied(error)) throw error;
    }
  }
  return there;
}

async function seenInAutoScaling(world: World): Promise<SeenThing[]> {
  const groups = await (await world.autoScaling()).groups();
  return groups.flatMap(({ name, tags }) => seenAs({ type: autoScalingGroup, id: name, name }, tags));
}

async function seenAmong(
  type: string,
  listing: Promise<readonly { id: string; name?: string; tags: Labels }[]>,
): Promise<SeenThing[]> {
  return (await listing).flatMap(({ id, name = id, tags }) => seenAs({ type, id, name }, tags));
}

/** An alarm that has lost its ownership tags is still recognized by its id, and a human needs to know about it. */
async function seenInEtcd(world: World): Promise<SeenThing[]> {
  const unmarked = { mark: { run: "", drill: "", fault: "", note: undefined }, keys: [] };
  return (await alarmsLeft(world)).flatMap(({ id, tags }) => {
    const thing = { type: etcdAlarm, id, name: id };
    const marked = seenAs(thing, tags);
    return marked.length > 0 ? marked : [{ ...thing, ...unmarked }];
  });
}

const machine = "machine";
const machinesAtOnce = 100;

/** Changes that machines revert by themselves when their time is up. Machines that are denied aren't contacted. */
async function seenOnMachines(world: World): Promise<Look> {
  const client = await world.machines();
  const reached = (await reachedMachines(world)).filter((one) => !denialOfMachine(world.environment, one));
  let roleless: RolelessInstances = {};
  const listing = await part("instances without a role", async () => {
    roleless = await rolelessInstances(world);
    return [];
  });
  const { optedIn = [], strangers = [] } = roleless;
  const allowed = [...reached, ...optedIn];
  const lookAt = (one: (typeof allowed)[number]) =>
    part(`${machine} ${one.name}`, async () =>
      (await client.marks(one)).flatMap(({ key, tags }) =>
        seenAs({ type: machine, id: one.id, name: one.name, address: one.address }, tags).map((seen) => ({
          ...seen,
          keys: [key],
        })),
      ),
    );
  const looks = new Map<object, Look>();
  const search = async (one: (typeof allowed)[number]) => void looks.set(one, await lookAt(one));
  const failures = await forEachConcurrently(allowed, machinesAtOnce, search);
  if (failures.length > 0) throw failures[0];
  return together([
    ...allowed.map((one) => looks.get(one)!),
    listing,
    { seen: [], unseen: [], skipped: asSkipped(strangers) },
  ]);
}

function asSkipped(strangers: readonly Instance[]): NonNullable<Look["skipped"]> {
  if (strangers.length === 0) return [];
  const names = strangers.map(({ name }) => shortName(name));
  const why =
    "a sweep only logs in to those that have a role or have opted in; if a drill hit one, give it a role or the tag chaos: allowed, and sweep again";
  return [{ what: `${count(names.length, "instance")} without a role (${listed(names, 10)})`, why }];
}

const command = "command";

/** Only a command's undo knows what it changed; this machine just records that it was started. */
async function begunHere(world: World): Promise<SeenThing[]> {
  return (await (await world.commands()).marks()).flatMap(({ path, tags }) =>
    seenAs({ type: command, id: path, name: path }, tags),
  );
}

async function injectedByPlugins(world: World): Promise<SeenThing[]> {
  return (await openMarkers(world)).flatMap(({ path, record, run, sinceMs, description: { name: kind } }) => {
    const context = { world, run, kind, clock: { ...realClock, wall: () => sinceMs } };
    const tags = ownershipTagsFor(String(record["fault"]), Number(record["lastsMs"]), record, context);
    return seenAs({ type: "plugin", id: path, name: path }, tags);
  });
}

async function seenInKubernetes(world: World, sameCluster: () => Promise<void>): Promise<Look> {
  let searched: readonly (typeof kinds)[number][] = kinds;
  const which = await part("Kubernetes", async () => {
    await sameCluster();
    const { connection } = await world.kubernetes();
    // With rights in some namespaces only, no node can have been marked, and `only` says where the search ended.
    if ((await connection.limitedTo?.()) && !(await seesCluster(connection)))
      searched = kinds.filter((kind) => kind !== "nodes");
    return [];
  });
  if (which.unseen.length > 0) return which;
  const search: Search = { metadataOnly: true };
  const look = async (resource: Resource): Promise<Omit<Look, "unseen">> => {
    // Marks in an earlier list are read again: their run may have ended since.
    const { podLists } = (await world.kubernetes()).connection;
    const unmarked = resource === resources.pods ? podLists?.without(Object.keys(noAnnotations)) : undefined;
    const { found, ...where } = await listReadable(
      world,
      resource,
      ({ metadata: { uid = "", name = "", namespace, annotations, labels } = {} }) => {
        const seen = cameBack({ annotations, labels })
          ? []
          : seenAs({ type: resource.name, id: uid, name, namespace }, tagsOf(annotations));
        // `deny` protects policies and the objects of Chaos Mesh only by their namespace.
        const isTarget = /^(nodes|nodepools|pods|deployments|rollouts|\w+sets)$/.test(resource.name);
        const names = [name, `${resource.name.slice(0, -1)}/${name}`];
        return (
          seen[0] && {
            ...seen[0],
            denied: denial(world.environment, { namespace, ...(isTarget && { names, labels: [labels] }) }),
          }
        );
      },
      search,
      unmarked,
    );
    return { seen: found, ...where };
  };
  const looks = searched.map((kind) => part(`Kubernetes ${kind}`, () => look(resources[kind])));
  looks.push(part("mesh routes", () => lookThroughRoutes(look)));
  if (world.environment.aws) looks.push(part("node pools", () => lookThroughAddOn([resources.nodepools], look)));
  looks.push(part("Argo Rollouts", () => lookThroughAddOn([resources.rollouts], look)));
  return together(
    await Promise.all([
      ...looks,
      part("Chaos Mesh objects", () => lookThroughAddOn(chaosKinds.map(chaosResource), look)),
    ]),
  );
}

/** Its display name. */
export function nameOf({ type, name, namespace }: Pick<SeenThing, "type" | "name" | "namespace">): string {
  return `${type} ${namespace === undefined ? "" : `${namespace}/`}${name}`;
}

/** The command to remove the ownership tags by hand, once everything is fixed. */
export function untagByHand({ type, id, name, namespace, keys }: SeenThing, environment: Environment): string {
  if (type === machine)
    return keys.map((key) => onMachineByHand(environment, { id, name }, restoringCommand(key))).join("\n");
  if (type === command || type === "plugin") return `rm ${quoted(id)}`;
  if (type === etcdAlarm)
    return etcdctl(environment, ...(keys.length > 0 ? ["del", alarmKey(environment, id)] : ["alarm", "disarm"]));
  if (type === experimentType) return awsCommand(environment, "fis", "stop-experiment", "--id", id);
  if (type === zonalShift) return cancelShiftByHand(environment, id);
  if (type === webAclRule) return removeRuleByHand(environment, ruleAt(id).acl, ruleAt(id).rule);
  const optional = [resources.jobs, resources.rollouts, ...chaosKinds.map(chaosResource)].map((one) => one.name);
  if ([...kinds, ...optional, resources.nodepools.name, ...writtenRouteTypes].includes(type)) {
    return kubectl(
      environment,
      ...(namespace === undefined ? [] : ["-n", namespace]),
      "annotate",
      type,
      name,
      ...keys.map((key) => `${annotationOf(key)}-`),
    );
  }
  if (type === autoScalingGroup) {
    const tags = keys.map((key) => `ResourceId=${id},ResourceType=${autoScalingGroup},Key=${key}`);
    return awsCommand(environment, "autoscaling", "delete-tags", "--tags", ...tags);
  }
  return awsCommand(environment, "ec2", "delete-tags", "--resources", id, "--tags", ...keys.map((key) => `Key=${key}`));
}
