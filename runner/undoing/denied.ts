import {
  matchesPattern,
  matchesPatterns,
  shortName,
  type Instance,
  type Labels,
  type Target,
  type UndoRecord,
} from "../core/index.ts";
import { eachValue, type Environment } from "../environment/index.ts";
import {
  allMachines,
  listedMachines,
  reachedAmong,
  resources,
  withRoles,
  type MachineRef,
  type World,
} from "../platform/index.ts";

interface Deniable {
  readonly names?: readonly string[];
  readonly namespace?: string | undefined;
  readonly tags?: Labels | undefined;
  /** Its own, and those of its namespace. */
  readonly labels?: readonly (Labels | undefined)[];
}

/** The entry of the environment's `deny` that matches, in words; undefined if none does. */
export function denial(
  { deny = {}, name }: Pick<Environment, "deny" | "name">,
  { names = [], namespace, tags, labels = [] }: Deniable,
): string | undefined {
  const byName = (what: "names" | "namespaces", own: readonly string[]): string[] =>
    (deny[what] ?? []).filter((one) => own.some((text) => matchesPattern(text, one))).map((one) => `${what}: ${one}`);
  const byMarks = (what: "tags" | "labels", marks: Labels | undefined): string[] =>
    Object.entries(deny[what] ?? {}).flatMap(([key, values]) =>
      [values]
        .flat()
        .flatMap((value) => (marks && matchesPatterns(marks, { [key]: value }) ? `${what} ${key}: ${value}` : [])),
    );
  const [rule] = [
    ...byName("names", names),
    ...byName("namespaces", namespace === undefined ? [] : [namespace]),
    ...byMarks("tags", tags),
    ...labels.flatMap((marks) => byMarks("labels", marks)),
  ];
  return rule && `which environment ${name} denies (deny.${rule})`;
}

/** A database, cache or task is also denied through its members and owners. */
export function denialOfManaged(environment: Environment, { name, tags, managed }: Target): string | undefined {
  return [{ name, tags }, ...(managed ? [{ name: managed.arn, tags }, ...managed.related] : [])]
    .map((one) => denial(environment, { names: [one.name], tags: one.tags }))
    .find(Boolean);
}

export function denialOfMachine(
  environment: Environment,
  { id, name, tags }: MachineRef & { readonly tags?: Labels },
): string | undefined {
  return denial(environment, { names: [id, name, shortName(name)], tags });
}

/**
 * Returns a check for the instances and groups in an undo record, which whoever can write tags may have put there: it
 * names the first one that the environment denies.
 */
export async function deniedOnAws(world: World): Promise<(record: UndoRecord) => string | undefined> {
  const { environment } = world;
  const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
  const [instances, groups] = await Promise.all([ec2.instances(), autoScaling.groups()]);
  return (record) => {
    const found: string[] = [];
    eachValue(record, (value, path) => {
      const isGroup = path[0] === "groups" && path[2] === "name";
      const one = isGroup ? groups.find(({ name }) => name === value) : instances.find(({ id }) => id === value);
      const why = one && denialOfMachine(environment, { id: one.name, ...one });
      if (why) found.push(`${shortName(one.name)}, ${why}`);
    });
    return found[0];
  };
}

/**
 * Why an undo must not reach the machines or pods that its journal names: the environment denies one, or doesn't know
 * it under that id, name and address.
 *
 * @param isOwn whether this user started the run here. Then no API is asked: it may be down, or have lost the target.
 */
export async function whyNotToReach(
  targets: readonly MachineRef[],
  world: World,
  isOwn: boolean,
): Promise<string | undefined> {
  const { environment } = world;
  if (targets.length === 0) return undefined;
  const machines = isOwn ? listedMachines(environment) : await knownMachines(world);
  const isWholeList = !isOwn || (!environment.aws && !environment.kubernetes);
  for (const target of targets) {
    const { id, name, address } = target;
    const says = [...new Set([name, id, address ?? name])].join(" / ");
    const same = machines.find((one) => one.id === id && one.name === name && (address ?? one.address) === one.address);
    const alike = same
      ? [same]
      : machines.filter((one) =>
          [one.id, one.name, one.address ?? one.name].some((word) => [id, name, address].includes(word)),
        );
    const denied = [target, ...alike].map((one) => denialOfMachine(environment, one)).find(Boolean);
    if (denied) return `${says}, ${denied}`;
    if (same || !isWholeList) continue;
    const pod = address === undefined ? await podOf(target, world) : undefined;
    const why = pod ? denial(environment, pod) : `which environment ${environment.name} doesn't know`;
    if (why) return `${says}, ${why}`;
  }
  return undefined;
}

/** Stopped ones too: an undo may be what starts them. */
async function knownMachines(world: World): Promise<Instance[]> {
  const { environment } = world;
  const instances = environment.aws ? withRoles(await (await world.ec2()).instances(), [], world).instances : [];
  const machines = allMachines(world, instances);
  return [...machines, ...(await reachedAmong(machines, world))];
}

/** Only commands are given pods. */
async function podOf({ id, name }: MachineRef, world: World): Promise<Deniable | undefined> {
  const { kubernetes } = world.environment;
  if (!kubernetes) return undefined;
  const client = await world.kubernetes();
  for (const where of kubernetes.namespaces?.map((namespace) => ({ namespace })) ?? [{}]) {
    const [pod] = await client.all(resources.pods, where, ({ metadata: { uid, name: own, namespace, labels } = {} }) =>
      uid === id && own === name ? { names: [name], namespace, labels: [labels] } : undefined,
    );
    if (pod) return pod;
  }
  return undefined;
}
