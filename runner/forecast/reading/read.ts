import { exitCodes, ExpectedError, messageOf, type Clock } from "../../core/index.ts";
import { isHealthy } from "../../planning/index.ts";
import {
  etcdCertificates,
  hostsOf,
  isAmong,
  isForbidden,
  isPassing,
  managedReadActions,
  pauseAfter,
  takeInventory,
  visibleNamespaces,
  withInstances,
  type SeenCertificate,
  type World,
} from "../../platform/index.ts";
import { emptySnapshot, type Part, type SeenNode, type SeenPod, type Snapshot } from "../snapshot.ts";
import { finderIn, placed, readBalancing, readTopics, withBrokers, withMachines } from "./endpoints.ts";
import { readCluster, type Attempt, type ClusterParts } from "./cluster.ts";
import { readMachines } from "./machines.ts";
import { readDataStores } from "./managed.ts";

const clusterWide: readonly Part[] = ["nodes", "volumes", "webhooks"];
const readings = 3;
const pauseMs = 1_000;

/**
 * Reads everything that a forecast needs, and changes nothing. Parts that these credentials may not read, or that don't
 * answer, are noted with the reason, and the rest is still read. If the result is inconsistent because something
 * changed midway, it is read again.
 *
 * @throws ExpectedError when nothing at all could be read
 */
export async function readPlatform(world: World, clock: Clock, signal?: AbortSignal): Promise<Snapshot> {
  for (let reading = 1; ; reading += 1) {
    const snapshot = await readOnce(world, clock, signal);
    const torn = whatDoesNotFit(snapshot);
    if (torn === undefined) return snapshot;
    if (reading === readings)
      return { ...snapshot, unread: { ...snapshot.unread, nodes: snapshot.unread.nodes ?? torn } };
    await clock.sleep(pauseMs, signal);
  }
}

async function readOnce(world: World, clock: Clock, signal: AbortSignal | undefined): Promise<Snapshot> {
  const { environment } = world;
  const unread: Partial<Record<Part, string>> = {};
  const failures: ExpectedError[] = [];
  let read = 0;
  const attempt: Attempt = async (part, ask, otherwise, tries = readings) => {
    try {
      const answer = await ask();
      read += 1;
      return answer;
    } catch (error) {
      signal?.throwIfAborted();
      if (!(error instanceof ExpectedError)) throw error;
      if (tries > 1 && isPassing(error)) {
        await clock.sleep(pauseAfter(error, pauseMs), signal);
        return attempt(part, ask, otherwise, tries - 1);
      }
      failures.push(error);
      // A team with its own namespace expects this, and can't grant itself more.
      const isExpected = isForbidden(error) && clusterWide.includes(part) && (await visibleNamespaces(world));
      unread[part] ??= isExpected ? "that needs rights in the whole cluster" : messageOf(error);
      return otherwise;
    }
  };
  const seenAt = new Date(clock.wall()).toISOString();
  const podAt = new Map<string, SeenPod>();
  const readKubernetes = async (): Promise<ClusterParts> =>
    readCluster({
      connection: (await world.kubernetes()).connection,
      allowed: environment.kubernetes?.namespaces,
      attempt,
      podAt: environment.aws || environment.events ? podAt : undefined,
      nowMs: clock.wall(),
      signal,
    });
  const [machines, etcd, cluster, balancing, topics] = await Promise.all([
    readMachines(world, attempt, signal),
    // Independent of the rest of the platform, which may be the part that can't be read.
    environment.etcd
      ? attempt(
          "etcd",
          async () =>
            takeInventory(
              {
                ...world,
                environment: {
                  ...environment,
                  aws: undefined,
                  kubernetes: undefined,
                  machines: undefined,
                  reach: undefined,
                },
              },
              { kubernetes: false },
              signal,
            ),
          undefined,
        )
      : undefined,
    environment.kubernetes ? readKubernetes() : undefined,
    readBalancing(world, attempt, signal),
    readTopics(world, attempt),
  ]);
  if (read === 0 && failures.length > 0)
    throw new ExpectedError(
      `nothing in ${environment.name} could be read: ${messageOf(failures[0])}`,
      failures[0]!.exitCode,
      { cause: failures[0] },
    );
  if (read === 0 && machines.machines.length === 0)
    throw new ExpectedError(
      `environment ${environment.name} has nothing to read; add an aws, etcd or kubernetes section`,
      exitCodes.badInput,
    );
  const members =
    etcd?.etcd &&
    withInstances(etcd.etcd.members, machines.instances).map((member, _, members) => ({
      id: member.id,
      name: member.name,
      learner: member.learner,
      healthy: isHealthy(member, etcd),
      ...(member.silence === undefined ? {} : { silence: member.silence }),
      on: member.instanceId ?? placeOf(hostsOf(member, members), member.name, cluster?.nodes ?? []),
      ...(member.status ? { version: member.status.version, dbSizeBytes: member.status.dbSizeBytes } : {}),
      ...(member.status?.quotaBytes !== undefined && { quotaBytes: member.status.quotaBytes }),
      alarms: (etcd.etcd?.members.flatMap(({ status }) => status?.alarms ?? []) ?? [])
        .filter(({ memberId }) => memberId === member.id)
        .map(({ name }) => name)
        .filter((name, index, all) => all.indexOf(name) === index),
    }));
  const { instances, ...ofMachines } = machines;
  const nodes = withMachines(cluster?.nodes ?? [], instances);
  const find = finderIn({ nodes, pods: cluster?.pods ?? [], instances, podAt });
  // Last, because certificates alone don't count as having read the platform.
  const certificates = await readCertificates(world, clock, attempt, signal);
  return {
    ...emptySnapshot,
    environment: environment.name,
    seenAt,
    unread,
    ...ofMachines,
    ...(members ? { etcd: { members } } : {}),
    webhooks: [],
    meshes: [],
    ...cluster,
    nodes,
    targetGroups: placed(balancing, find),
    ...withBrokers(topics, find),
    certificates,
    ...(await readDataStores(world, attempt, signal)),
  };
}

/** The node that a member is on, or its host as etcd names it. */
function placeOf(hosts: readonly string[], name: string, nodes: readonly SeenNode[]): string {
  return nodes.find(({ address }) => isAmong(hosts, { address }))?.name ?? hosts[0] ?? name;
}

/**
 * Describes a reference to something missing from the snapshot, although both parts were read; undefined if it is
 * consistent.
 */
function whatDoesNotFit({ nodes, pods, unread }: Snapshot): string | undefined {
  if (unread.nodes !== undefined) return undefined;
  const names = new Set(nodes.map(({ name }) => name));
  const lost = pods.find(({ node }) => node !== undefined && !names.has(node));
  return (
    lost &&
    `they changed while being read: pod ${lost.namespace}/${lost.name} is on node ${lost.node}, which was not listed`
  );
}

async function readCertificates(
  world: World,
  clock: Clock,
  attempt: Attempt,
  signal: AbortSignal | undefined,
): Promise<SeenCertificate[]> {
  const { etcd, kubernetes } = world.environment;
  const seen = await Promise.all([
    kubernetes
      ? attempt("certificates", async () => (await world.kubernetes()).connection.certificates({ signal }), [])
      : [],
    etcd
      ? attempt("certificates", async () => etcdCertificates(etcd, { dns: await world.dns(), clock }, signal), [])
      : [],
  ]);
  return seen.flat();
}

/** What a forecast needs to read on AWS. If some of it is denied, the rest is still reported. */
export const forecastRights = {
  iam: [
    "ec2:DescribeInstances",
    "ec2:DescribeLaunchTemplates",
    "ec2:DescribeSubnets",
    "autoscaling:DescribeAutoScalingGroups",
    "elasticloadbalancing:DescribeTargetGroups",
    "elasticloadbalancing:DescribeTargetHealth",
    "elasticloadbalancing:DescribeLoadBalancers",
    "elasticloadbalancing:DescribeTargetGroupAttributes",
    "elasticloadbalancing:DescribeLoadBalancerAttributes",
    ...managedReadActions.rds,
    ...managedReadActions.elasticache,
  ],
} as const;
