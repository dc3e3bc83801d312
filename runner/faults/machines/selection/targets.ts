import type { FaultSpec } from "../../../../scenarios/schema.ts";
import {
  byName,
  ExpectedError,
  messageOf,
  nodeOfMachine,
  shortName,
  type EtcdMember,
  type Instance,
  type Inventory,
  type Target,
} from "../../../core/index.ts";
import {
  machinesIn,
  membersAstray,
  matchMachines,
  matchMembers,
  matchPods,
  pickFrom,
  podTarget,
  requireTargets,
  targetOf,
  type PlanContext,
} from "../../../kinds/index.ts";
import {
  hostsOf,
  listedMachines,
  ownAddresses,
  parseAddresses,
  printsNetworkId,
  usesPorts,
  type MachineRef,
  markingErrors,
  withErrors,
} from "../../../platform/index.ts";
import { findsMembers, nameTheProcess, verifiesMember } from "./etcd-processes.ts";
import { footprintOf, readTree, type Footprint, type ProcessTree } from "./process-tree.ts";
import { findsProcesses, processText, tellsProcesses, type ProcessRef } from "./processes.ts";
import { refOfMachine } from "../../undo-records.ts";

/** A machine, or processes on one, that a fault hits, and what the check has found there. */
export interface Looked {
  readonly target: string;
  readonly machine: MachineRef;
  readonly process?: ProcessRef | undefined;
  readonly refused: readonly string[];
  /** The PID, start time and name of each process, as one string. */
  readonly processes: readonly string[];
  /** The cgroups of those processes, which show the pods and tasks that they belong to. */
  readonly cgroups: readonly string[];
  readonly footprint: Footprint;
  /** What else the script printed, one `fact: <name> <value>` per line. */
  readonly facts: Readonly<Record<string, string>>;
  /** For a whole machine: the other machines that are the same computer, and so are hit too. */
  readonly also: readonly Instance[];
  /** firedrill runs on it, under whatever name or address it was reached. */
  readonly isOwnMachine?: boolean;
}

interface Candidate {
  readonly instance: Instance;
  readonly zone: string;
  readonly member?: EtcdMember;
  readonly process?: ProcessRef | undefined;
}

export interface Chosen {
  readonly drawn: readonly Target[];
  /** Everything that is hit, including other machines in the environment that are the same computer. */
  readonly targets: readonly Target[];
  /** Each computer once, unless processes are hit. */
  readonly places: readonly Looked[];
}

/**
 * Picks the machines that match a selection, or processes on them, and checks each.
 *
 * @param of for a fault on processes: those that the drill names; undefined for the selected etcd members
 * @param check a script that changes nothing, and prints `refused: …` if the fault is not possible, and
 *   `collateral: <pid>` for each process that it would take down too
 * @throws ExpectedError when the selection matches nothing, or a machine can't be reached
 */
export async function choosePlaces(
  spec: FaultSpec,
  { inventory, rng, world, reportProcess }: PlanContext,
  of: { readonly process?: ProcessRef | undefined } | undefined,
  check: (process: ProcessRef | undefined) => string,
): Promise<Chosen> {
  const machines = machinesIn(inventory);
  const { names, ...select } = spec.select ?? {};
  const byMember = of !== undefined && of.process === undefined;
  if (byMember && (inventory.etcd?.members.length ?? 0) === 0)
    throw ExpectedError.ofFault(
      spec.id,
      "say which process to hit, such as process: { port: 2379 }; the default is the etcd members, and there are none",
    );
  const all: Candidate[] = byMember
    ? matchMembers(machines, select).map(({ member, instance, zone }) => ({
        member,
        instance,
        zone,
        process: at(instance, { port: portOf(member, machines) }),
      }))
    : matchMachines(machines, select).map((instance) => ({
        instance,
        zone: instance.zone,
        process: of?.process && at(instance, of.process),
      }));
  // A whole machine that is selected by its node also counts as that node.
  const nodeOf = ({ instance, process }: Candidate) =>
    select.node === undefined || process ? undefined : nodeOfMachine(instance, inventory.kubernetes?.nodes ?? []);
  const isNamed = (one: Candidate): boolean => {
    const { name: host, id } = one.instance;
    const own = [host, shortName(host), id, idOf(one), one.member?.name, nodeOf(one)?.uid];
    return names === undefined || names.some((name) => own.includes(name));
  };
  const picked = pickFrom(all.filter(isNamed), select.pick ?? "all", rng);
  const astray = byMember ? membersAstray(inventory) : undefined;
  if (astray !== undefined) throw ExpectedError.ofFault(spec.id, astray);
  requireTargets(picked, spec.select, spec.id, byMember ? "etcd member on a reachable machine" : "machine", inventory);
  const client = await world.machines();
  const known = [
    ...new Map(
      [...listedMachines(world.environment), ...machines.instances].map((instance) => [instance.id, instance]),
    ).values(),
  ];
  const { networkId, hostBootId } = world.ownHost ?? {};
  const ownIds = [networkId, hostBootId && `${hostBootId} host`];
  const looks = await Promise.all(
    picked.map(async (one): Promise<{ readonly place: Looked; readonly target: Target }> => {
      const { id } = one.instance;
      const machine = refOfMachine(one.instance);
      const there =
        one.process && !one.member
          ? (machines.etcd?.members ?? []).filter(
              ({ instanceId }) => instanceId === id || (client.isOneMachine && instanceId !== undefined),
            )
          : [];
      const addressOf = (member: EtcdMember): Instance =>
        known.find((instance) => instance.id === member.instanceId) ?? one.instance;
      const script = [
        requiresLinux,
        tellsItself,
        identifiesMembers(one, machines),
        ...there.flatMap((member) =>
          parseAddresses(member.peerUrls).map(({ port }) => tellsProcesses(member.id, at(addressOf(member), { port }))),
        ),
        // Last, since it may exit early.
        check(one.process),
      ].join("\n");
      const { output } = await client.run(machine, markingErrors(script)).catch((error: unknown) => {
        throw ExpectedError.ofFault(spec.id, messageOf(error), undefined, { cause: error });
      });
      const said = (what: string): string[] =>
        [...output.matchAll(new RegExp(`^${what}: (.*)$`, "gm"))].map(([, text]) => text!);
      const processes = said("process");
      const tree = readTree(output);
      const listeners = said("is");
      const collateral = said("collateral").filter((pid) => !processes.some((own) => own.startsWith(`${pid} `)));
      const isHit = (member: EtcdMember): boolean =>
        said("member").includes(member.id) || collateral.some((pid) => listeners.includes(`${member.id} ${pid}`));
      const members = one.member ? [one.member] : (machines.etcd?.members ?? []).filter(isHit);
      const others = there.filter((member) => !members.includes(member));
      const refused = [
        ...said("refused").map((why) => withErrors(why, output)),
        ...severalMembers(members),
        ...forwardsFor(others, processes, listeners),
      ];
      const facts = Object.fromEntries(
        said("fact").map((fact) => [fact.split(" ", 1)[0]!, fact.slice(fact.indexOf(" ") + 1)]),
      );
      const node = nodeOf(one);
      const own = said("own");
      const also = one.process
        ? []
        : known.filter((other) => other.id !== id && (client.isOneMachine || isCalled(other, own)));
      const target = targetAt(one, members[0], tree, processes.length, machines);
      const footprint = footprintOf(tree);
      const [oldest] = tree.processes.values();
      if (reportProcess && one.process && oldest) {
        const all = await client.run(machine, markingErrors(findsProcesses({ name: oldest.name })));
        const siblingPorts = footprintOf(readTree(all.output)).ports.filter((port) => !footprint.ports.includes(port));
        reportProcess({ name: target.name, ports: footprint.ports, siblingPorts });
      }
      return {
        place: {
          target: idOf(one),
          machine,
          ...(one.process && { process: one.process }),
          refused,
          processes,
          cgroups: said("cgroup"),
          footprint,
          facts,
          also,
          isOwnMachine: !client.isOneMachine && own.some((line) => ownIds.includes(line)),
        },
        target: { ...target, ...(node && { node: node.name }) },
      };
    }),
  );
  const hit = new Map<string, Target>();
  const places = looks.flatMap(({ place, target }) => {
    if (hit.has(target.id)) return [];
    for (const each of [
      target,
      ...place.also.map((instance): Target => ({ ...targetOf(instance, machines), survives: true })),
    ])
      hit.set(each.id, each);
    return [place];
  });
  return { drawn: looks.map(({ target }) => target), targets: [...hit.values()], places };
}

const requiresLinux = `[ -d /proc/sys ] || { echo 'refused: it has no /proc, and this fault needs Linux; a command fault works on any system'; exit 0; }`;

/** Prints the boot id, which containers share with their host, but only on the host: in the kernel's initial namespaces. */
const tellsIfHost = `if [ "$(readlink /proc/self/ns/pid)" = 'pid:[4026531836]' ] && [ /proc/self/ns/net -ef /proc/1/ns/net ]; then echo "own: $(cat /proc/sys/kernel/random/boot_id) host"; fi`;

/** Prints the name and the addresses of a computer. */
const tellsItself = `sed 's/^/own: /' /proc/sys/kernel/hostname
echo "own: ${printsNetworkId}"
${tellsIfHost}
ip -o addr 2>/dev/null | sed -n 's/.* inet6\\{0,1\\} \\([0-9a-f.:]*\\).*/own: \\1/p'`;

/**
 * Whether a machine is the computer with these names and addresses. Loopback is ignored, since every computer has it.
 */
function isCalled({ name, address = name, addresses = [] }: Instance, own: readonly string[]): boolean {
  return [address, ...addresses].some((one) => own.includes(one) && !/^(127\.|::1$|localhost$)/.test(one));
}

function targetAt(
  one: Candidate,
  member: EtcdMember | undefined,
  { processes }: ProcessTree,
  selected: number,
  machines: Inventory,
): Target {
  const whole = targetOf(one.instance, machines);
  if (!one.process) return { ...whole, survives: true };
  const { unit, container, port } = one.process;
  const [oldest] = processes.values();
  const name = (unit ?? container) === undefined && oldest ? oldest.name : processText(one.process);
  // Compare addresses: a member that was hit no longer has a machine when the next fault is planned.
  const isAlone =
    member === undefined ||
    machines.etcd!.members.every(
      (other) => other.id === member.id || hostOf(other, machines) !== hostOf(member, machines),
    );
  const { host: _host, etcdMember: _member, etcdHost: _etcdHost, ...rest } = whole;
  return {
    ...rest,
    kind: "process",
    name: `${name}${isAlone ? "" : ` ${member.name || `:${portOf(member, machines)}`}`} on ${whole.name}`,
    id: idOf(one),
    machine: one.instance.id,
    ...(port !== undefined && { port }),
    etcdMember: member?.id,
    ...(member && { etcdName: shortName(member.endpoint ?? whole.name) }),
    ...(unit !== undefined && { unit }),
    ...(selected > 1 && { processes: selected }),
    survives: true,
  };
}

const at = ({ address }: Instance, process: ProcessRef): ProcessRef =>
  process.port === undefined || address === undefined ? process : { ...process, address };

function idOf({ instance, process }: Candidate): string {
  return process ? `${instance.id}/${processText(process)}` : instance.id;
}

/** The port by which a member's process is found. */
function portOf(member: EtcdMember, { etcd }: Inventory): number {
  return [...ownAddresses(member, etcd!.members), ...parseAddresses(member.peerUrls)][0]?.port ?? 2379;
}

function hostOf(member: EtcdMember, { etcd }: Inventory): string | undefined {
  return ownAddresses(member, etcd!.members)[0]?.host ?? hostsOf(member, etcd!.members)[0];
}

function identifiesMembers({ member, process }: Candidate, { etcd }: Inventory): string {
  if (!process || !etcd) return "";
  return member ? verifiesMember(process, etcd, member) : findsMembers(process, etcd);
}

/**
 * What forwards a member's peer port takes the member down with it, which no limit would count.
 *
 * @param members those on the machine that are not among the processes
 * @param processes the PID, start time and name of each
 * @param listeners member ids, each with a PID that listens on its peer port
 */
function forwardsFor(
  members: readonly EtcdMember[],
  processes: readonly string[],
  listeners: readonly string[],
): string[] {
  return members.flatMap(({ id, name }) =>
    processes
      .map((process) => process.split(" "))
      .filter(([pid]) => listeners.includes(`${id} ${pid}`))
      .map(
        ([pid, , ...program]) =>
          `${program.join(" ")} (${pid}) listens on the peer port of etcd member ${name || id}, but is not that member; ${nameTheProcess}, or cut the port with network-cut`,
      ),
  );
}

/** The limits count each target as one member. */
function severalMembers(members: readonly EtcdMember[]): string[] {
  if (members.length < 2) return [];
  return [
    `these processes are ${members.length} etcd members (${members
      .map(({ name, id }) => name || id)
      .sort()
      .join(", ")}): remove "process" and select members by name`,
  ];
}

/** `peer-3`, `etcd on peer-3, etcd on peer-4`, `m1 (the same computer as m2, m3)` */
export function placeNames({ targets, places }: Chosen): string {
  return places
    .map(
      ({ target, also, processes }) =>
        `${targets.find(({ id }) => id === target)!.name}${processes.length > 1 ? ` with its ${processes.length} processes` : ""}${also.length === 0 ? "" : ` (the same computer as ${machineNames(also)})`}`,
    )
    .join(", ");
}

/** A machine on which only these ports are hit. It stands for an etcd member only if that member uses one of them. */
export function limitedToPorts(target: Target, ports: readonly number[], { etcd }: Inventory): Target {
  const affected = etcd?.members.filter((one) => one.instanceId === target.id && usesPorts(one, etcd.members, ports));
  if (affected?.some(({ id }) => id === target.etcdMember)) return { ...target, ports };
  const { etcdHost: _etcdHost, etcdName: _etcdName, ...machine } = target;
  return { ...machine, etcdMember: affected?.sort(byName)[0]?.id, ports };
}

/** The pods on the machines that were selected by their nodes. Static pods count as part of the machine. */
export function podsOnNodes(targets: readonly Target[], { kubernetes }: Inventory): Target[] {
  const pods = targets.flatMap(({ node }) => (node && kubernetes ? matchPods(kubernetes, { node }) : []));
  return pods
    .filter(({ mirror }) => !mirror)
    .map((pod) => ({ ...podTarget(pod), roles: ["pods"], survives: true, isCutOff: true }));
}

/** For `FaultPlan.ports`. */
export function portsByTarget(places: readonly Looked[]): Record<string, readonly number[]> {
  return Object.fromEntries(places.map(({ target, footprint }) => [target, footprint.ports]));
}

export function machineNames(machines: readonly Instance[]): string {
  return machines.map(({ name }) => shortName(name)).join(", ");
}

export function refusalsOf(places: readonly Looked[]): string[] {
  return places.flatMap(({ machine, refused }) => refused.map((why) => `${shortName(machine.name)}: ${why}`));
}
