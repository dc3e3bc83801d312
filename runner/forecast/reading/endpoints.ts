import { forEachConcurrently, type Instance } from "../../core/index.ts";
import {
  isAmong,
  type EventLog,
  type KeptTopics,
  type LoadBalancingClient,
  type RegisteredTarget,
  type TargetGroup,
  type World,
} from "../../platform/index.ts";
import type { SeenNode, SeenPod, SeenTargetGroup, Snapshot } from "../snapshot.ts";
import type { Attempt } from "./cluster.ts";

const askedAtOnce = 8;
const crossZone = "load_balancing.cross_zone.enabled";

interface Balanced extends Omit<SeenTargetGroup, "targets"> {
  readonly targetType: string;
  readonly targets?: readonly RegisteredTarget[];
}

/**
 * Reads the target groups that load balancers send to. Lambda targets have no machines, and a load balancer behind
 * another has its own target groups, so both are left out.
 */
export async function readBalancing(
  world: World,
  attempt: Attempt,
  signal: AbortSignal | undefined,
): Promise<Balanced[]> {
  if (!world.environment.aws) return [];
  const ask = <T>(read: (client: LoadBalancingClient) => Promise<T>, otherwise: T): Promise<T> =>
    attempt("balancers", async () => read(await world.loadBalancing()), otherwise);
  const groups = (await ask((client) => client.targetGroups(signal), [])).filter(
    ({ targetType, balancers }) => balancers.length > 0 && (targetType === "instance" || targetType === "ip"),
  );
  if (groups.length === 0) return [];
  const [balancers, targets, crossing] = await Promise.all([
    ask((client) => client.balancers(signal), []),
    ask(
      (client) => ofEach(groups, ({ arn }) => client.targets(arn, signal)),
      new Map<TargetGroup, RegisteredTarget[]>(),
    ),
    ask((client) => ofEach(groups, (group) => crossesZones(group, client, signal)), new Map<TargetGroup, boolean>()),
  ]);
  const byArn = new Map(balancers.map((balancer) => [balancer.arn, balancer]));
  return groups.map((group) => {
    const own = group.balancers.flatMap((arn) => byArn.get(arn) ?? []);
    const [registered, crosses] = [targets.get(group), crossing.get(group)];
    return {
      name: group.name,
      targetType: group.targetType,
      balancers: own.map(({ name }) => name),
      zones: [...new Set(own.flatMap(({ zones }) => zones))].sort(),
      ...(crosses === undefined ? {} : { crossZone: crosses }),
      ...(registered === undefined ? {} : { targets: registered }),
    };
  });
}

async function ofEach<T extends object, Answer>(
  all: readonly T[],
  ask: (one: T) => Promise<Answer>,
): Promise<Map<T, Answer>> {
  const answers = new Map<T, Answer>();
  const [failure] = await forEachConcurrently(all, askedAtOnce, async (one) => void answers.set(one, await ask(one)));
  if (failure !== undefined) throw failure instanceof Error ? failure : new Error(String(failure));
  return answers;
}

/** The target group decides, or defers to its load balancer; an Application Load Balancer always sends across zones. */
async function crossesZones(
  { arn, balancers: [balancer = ""] }: TargetGroup,
  client: LoadBalancingClient,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const own = (await client.attributes(arn, signal)).get(crossZone);
  if (own === "true" || own === "false") return own === "true";
  return (
    balancer.includes(":loadbalancer/app/") || (await client.attributes(balancer, signal)).get(crossZone) === "true"
  );
}

export function placed(groups: readonly Balanced[], find: Finder): SeenTargetGroup[] {
  return groups.map(({ targetType, targets, ...group }) => ({
    ...group,
    ...(targets && {
      // Draining targets no longer count.
      targets: targets
        .filter(({ state }) => state !== "draining")
        .map(({ id, state, zone }) => {
          const found = targetType === "instance" ? { on: id } : find([id]);
          const pod = found && "pod" in found ? found.pod : undefined;
          return {
            id,
            state,
            ...(found ? { on: found.on } : {}),
            ...(zone === undefined || zone === "all" ? {} : { zone }),
            ...(pod ? { workload: `${pod.namespace}/${pod.workload ?? `pod/${pod.name}`}` } : {}),
          };
        }),
    }),
  }));
}

interface Topics extends Pick<KeptTopics, "brokers"> {
  readonly topics: readonly (KeptTopics["topics"][number] | NonNullable<Snapshot["topics"]>[number])[];
}

/** Reads which brokers hold the topics that drills may use; all topics if the environment lists none. */
export async function readTopics(world: World, attempt: Attempt): Promise<Topics> {
  const { events } = world.environment;
  const none: Topics = { topics: [], brokers: [] };
  if (!events) return none;
  const read = async (): Promise<Topics> => {
    const log = await world.events();
    const kept = await log.kept(events.topics);
    // A NATS stream elects its own leader.
    return events.kafka ? withQuorum(kept, await log.quorum()) : kept;
  };
  return attempt("topics", read, none);
}

function withQuorum({ topics, brokers }: KeptTopics, quorum: Awaited<ReturnType<EventLog["quorum"]>>): Topics {
  const voters = "voters" in quorum ? quorum.voters : [];
  const own = {
    kind: "quorum" as const,
    name: "controllers",
    copies: voters.length,
    needs: Math.floor(voters.length / 2) + 1,
    inSync: [voters.filter(({ inSync }) => inSync).map(({ name }) => name)],
    ...("unknown" in quorum && { silence: quorum.unknown }),
  };
  const dedicated = voters.filter(({ name }) => !brokers.some((one) => one.name === name));
  return { topics: [...topics, own], brokers: [...brokers, ...dedicated] };
}

export function withBrokers({ topics, brokers }: Topics, find: Finder): Required<Pick<Snapshot, "topics" | "brokers">> {
  const sharing = Map.groupBy(brokers, ({ hosts: [host = ""] }) => host);
  return {
    topics: topics.map(({ inSync, ...topic }) => ({ ...topic, inSync: inSync.map((names) => [...names]) })),
    brokers: brokers.map(({ name, hosts, rack }) => {
      const found = find(hosts);
      // With a proxy or tunnel in front of several brokers, they may be on any machines behind it.
      const on = found?.on ?? (sharing.get(hosts[0] ?? "")!.length > 1 ? undefined : hosts[0]);
      return {
        name,
        ...(on === undefined ? {} : { on }),
        ...(rack === undefined ? {} : { zone: rack }),
        ...(found?.pod ? { pod: `${found.pod.namespace}/${found.pod.name}` } : {}),
      };
    }),
  };
}

/** Where something runs: a machine id or node name, and the pod if it is one. */
interface Whereabouts {
  readonly on: string;
  readonly pod?: SeenPod;
}

/** Locates something that is only known by names and addresses. */
type Finder = (hosts: readonly string[]) => Whereabouts | undefined;

interface Known extends Pick<Snapshot, "nodes" | "pods"> {
  readonly instances: readonly Instance[];
  readonly podAt: ReadonlyMap<string, SeenPod>;
}

export function finderIn({ nodes, pods, instances, podAt }: Known): Finder {
  const byName = Map.groupBy(pods, ({ name }) => name);
  const find = (host: string): Whereabouts | undefined => {
    const pod = podAt.get(host) ?? podCalled(host, byName);
    if (pod?.node !== undefined) return { on: pod.node, pod };
    const on =
      nodes.find(({ name, address }) => name === host || address === host)?.name ??
      instances.find((one) => one.name === host || isAmong([host], one))?.id;
    return on === undefined ? undefined : { on };
  };
  return (hosts) => hosts.map(find).find(Boolean);
}

/** Adds each node's machine. If the cluster doesn't name it, it is matched by address or by a unique name. */
export function withMachines(nodes: readonly SeenNode[], instances: readonly Instance[]): SeenNode[] {
  const byAddress = new Map(
    instances.flatMap(({ id, address, addresses = [] }) => [address, ...addresses].map((one) => [one, id] as const)),
  );
  const byName = Map.groupBy(instances, ({ name }) => name);
  return nodes.map((node) => {
    const [called, ...others] = byName.get(node.name) ?? [];
    const machine =
      node.machine ??
      (node.address === undefined ? undefined : byAddress.get(node.address)) ??
      (others.length === 0 ? called?.id : undefined);
    return machine === undefined ? node : { ...node, machine };
  });
}

/** `nats-0`, or `nats-0.nats.events.svc`, which includes its namespace. Undefined if several pods have that name. */
function podCalled(host: string, byName: ReadonlyMap<string, readonly SeenPod[]>): SeenPod | undefined {
  const [name = "", ...others] = host.split(".");
  const called = (byName.get(name) ?? []).filter(({ namespace }) => others.length === 0 || others.includes(namespace));
  return called.length === 1 ? called[0] : undefined;
}
