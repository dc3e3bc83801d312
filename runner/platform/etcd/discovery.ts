import {
  BadSetting,
  exitCodes,
  ExpectedError,
  messageOf,
  Refused,
  type EtcdMember,
  type EtcdState,
} from "../../core/index.ts";
import { isSameAddress, isShared, parseAddresses } from "./addresses.ts";
import type { EtcdSelf } from "./data.ts";
import { EtcdFailure, failureOf, isCluster, otherCluster } from "./failure.ts";
import type { EtcdFleet, EtcdListed, EtcdMemberClient } from "./client.ts";
import type { Environment } from "../../environment/index.ts";

const dialTimeoutMs = 3000;
const memberTimeoutMs = 3000;
/** Only members that have just answered are asked for the list, so this is for busy machines. */
const listTimeoutMs = 8000;
/** Members that have already been silent this long aren't waited for: the guard runs again between injections. */
const silenceMs = 800;
/** etcd's own words, and gRPC's for the same. */
const noCredentials =
  /authentication failed|authentication is not enabled|permission denied|user name is empty|PERMISSION_DENIED|UNAUTHENTICATED/;

export const unlistedMember = "none of the endpoints in the environment file is this member";

interface WithEtcd {
  readonly environment: Environment;
  readonly etcd: () => Promise<EtcdFleet>;
}

export interface Asked {
  readonly client: EtcdMemberClient;
  readonly status: EtcdSelf | undefined;
  readonly silence: string | undefined;
  /** Whatever answers there isn't a member of the cluster. */
  readonly isStranger?: true;
}

/** The intended cluster, as reported by all of its members that answer. */
interface Membership {
  /** Hexadecimal; empty if no member reports it. */
  readonly clusterId: string;
  readonly listed: readonly EtcdListed[];
  /** All endpoints, in the order of the environment file, then those of members that a chore has added. */
  readonly asked: readonly Asked[];
}

export async function discoverEtcd(world: WithEtcd): Promise<EtcdState> {
  const membership = await askMembership(world);
  const { clusterId, listed } = membership;
  const asked = await Promise.all(membership.asked.map(withAlarms));
  const strangers = asked.flatMap(({ client, isStranger, silence }) =>
    isStranger
      ? [
          {
            endpoint: addressOf(client),
            why: silence!,
            inPlaceOf: listed.find((member) => isEndpointOf(member, client))?.id,
          },
        ]
      : [],
  );
  return {
    clusterId,
    members: listed.map((member) => describe(member, listed, asked)),
    ...(strangers.length > 0 && { strangers }),
  };
}

/** Asking for the alarms takes an entry in etcd's log, so it is only done if a member's status shows errors. */
async function withAlarms(one: Asked): Promise<Asked> {
  const { client, status } = one;
  if (!status?.hasErrors) return one;
  const alarms = await client.alarms(silenceMs).catch(failureOf);
  return alarms instanceof EtcdFailure ? one : { ...one, status: { ...status, alarms } };
}

/**
 * Asks every endpoint for its status, and those that answer for the member list. The first answer doesn't decide: a
 * member that lost its data may have come back as a separate cluster.
 *
 * @throws ExpectedError if no member returns the list, or the endpoints belong to other clusters
 */
export async function askMembership(world: WithEtcd): Promise<Membership> {
  const fleet = await world.etcd();
  await fleet.warm(dialTimeoutMs);
  const answers = await fleet.statuses(memberTimeoutMs, silenceMs);
  const others = answers.flatMap((answer) => (answer instanceof EtcdFailure ? (answer.clusterId ?? []) : []));
  if (others.length > 0 && others.length === answers.length)
    throw new Refused(
      [...new Set(others)].flatMap((etcdClusterId) => etcdRefusals(world.environment, { etcdClusterId })),
    );
  const heard = ofOneCluster(fleet.members.map((client, index) => askedOf(client, answers[index]!)));
  const answered = heard.filter(({ status }) => status !== undefined);
  if (answered.length === 0) refuseWithoutRoot(heard);
  const lists = await (answered.length > 0
    ? askForLists(answered, listTimeoutMs)
    : askForLists(heard, memberTimeoutMs));
  const listed = mostTold(lists);
  const apart = new Set(lists.flatMap((one) => (standsApart(one.listed, listed) ? [one.client] : [])));
  const asked = heard.map((one) =>
    apart.has(one.client)
      ? {
          ...one,
          status: undefined,
          silence: "answers for a cluster of its own, with other members",
          isStranger: true as const,
        }
      : one,
  );
  const joined = listed
    .filter(({ id }) => !asked.some(({ status }) => status?.memberId === id))
    .flatMap((member) => fleet.joined?.(member) ?? [])
    .map(async (client) => askedOf(client, await client.status(silenceMs).catch(failureOf)));
  if (joined.length > 0) asked.push(...(await Promise.all(joined)));
  return { clusterId: answered[0]?.status?.clusterId ?? "", listed, asked };
}

function askedOf(client: EtcdMemberClient, answer: EtcdSelf | EtcdFailure): Asked {
  if (!(answer instanceof EtcdFailure)) return { client, status: answer, silence: undefined };
  return {
    client,
    status: undefined,
    silence: answer.message,
    ...(answer.clusterId !== undefined && { isStranger: true }),
  };
}

/**
 * If the environment names no cluster yet, picks the one that most endpoints belong to; the others are strangers.
 *
 * @throws ExpectedError on a tie
 */
function ofOneCluster(asked: readonly Asked[]): readonly Asked[] {
  const clusters = [
    ...Map.groupBy(
      asked.filter(({ status }) => status !== undefined),
      ({ status }) => status!.clusterId,
    ),
  ].sort(([, a], [, b]) => b.length - a.length);
  const [first, second] = clusters;
  if (!first || !second) return asked;
  if (first[1].length === second[1].length) {
    const whose = clusters.map(
      ([id, members]) => `${members.map(({ client }) => addressOf(client)).join(", ")} of etcd cluster ${id}`,
    );
    throw new ExpectedError(
      `the endpoints belong to different clusters: ${whose.join("; ")}; list the endpoints of just one`,
    );
  }
  return asked.map((one) =>
    one.status === undefined || one.status.clusterId === first[0]
      ? one
      : {
          client: one.client,
          status: undefined,
          silence: otherCluster(one.status.clusterId).message,
          isStranger: true,
        },
  );
}

interface Told {
  readonly client: EtcdMemberClient;
  readonly listed: readonly EtcdListed[];
}

/** The list that most members report; on a tie the longer one, since an isolated member knows only itself. */
function mostTold(lists: readonly Told[]): readonly EtcdListed[] {
  const same = Map.groupBy(lists, ({ listed }) =>
    listed
      .map(({ id }) => id)
      .sort()
      .join(" "),
  );
  const [first] = [...same.values()].sort((a, b) => b.length - a.length || b[0]!.listed.length - a[0]!.listed.length);
  return first?.[0]?.listed ?? [];
}

/**
 * Members change one at a time, so a list that is merely stale still has most of them. A member forced into a new
 * cluster keeps the old id.
 */
function standsApart(own: readonly EtcdListed[], listed: readonly EtcdListed[]): boolean {
  const ids = new Set(own.map(({ id }) => id));
  return listed.filter(({ id }) => ids.has(id)).length <= listed.length / 2;
}

/** Some versions only give their status to root. The user has to fix that, so it isn't retried. */
function refuseWithoutRoot(asked: readonly Asked[]): void {
  const denied = asked.find(
    ({ silence }) => silence !== undefined && /permission denied|user name not found/.test(silence),
  );
  if (!denied) return;
  throw new BadSetting(
    `etcd at ${addressOf(denied.client)} gives its status only to users with the root role (${denied.silence})`,
    "check etcd.username, or without one the name in etcd.tls.cert; from etcd 3.5.32 and 3.6.12 on, any user may read it",
  );
}

async function askForLists(asked: readonly Asked[], timeoutMs: number): Promise<Told[]> {
  const answers = await Promise.allSettled(
    asked.map(async ({ client }) => ({ client, listed: await client.members(timeoutMs) })),
  );
  const lists = answers.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : []));
  // A member that is still starting may return an empty list.
  const filled = lists.filter(({ listed }) => listed.length > 0);
  if (lists.length > 0) return filled.length > 0 ? filled : lists;
  const reasons = [
    ...new Set(answers.flatMap((answer) => (answer.status === "rejected" ? [messageOf(answer.reason)] : []))),
  ];
  const hosts = asked.map(({ client }) => addressOf(client)).join(", ");
  // The user has to fix that, so it isn't retried.
  if (reasons.every((reason) => noCredentials.test(reason))) {
    throw new BadSetting(
      `etcd refuses our credentials at ${hosts} (${reasons.join("; ")})`,
      "check etcd.username and etcd.password",
    );
  }
  throw new BadSetting(
    `no etcd member answers at ${hosts} (${reasons.join("; ")})`,
    "check etcd.endpoints",
    exitCodes.inconclusive,
  );
}

function describe(member: EtcdListed, listed: readonly EtcdListed[], asked: readonly Asked[]): EtcdMember {
  // Prefer the id that the member itself reports: members may all advertise the same client address.
  const answered = asked.filter(({ status }) => status?.memberId === member.id);
  // A load balancer may have answered as this member too.
  const direct = answered.filter(({ client }) => !isShared(client, listed));
  const own =
    direct.find(({ client }) => isEndpointOf(member, client)) ??
    direct[0] ??
    answered[0] ??
    asked.find(({ client, status }) => !status && isEndpointOf(member, client));
  return {
    ...member,
    ...(own?.status ? { endpoint: own.client.host, endpointPort: own.client.port } : {}),
    status: own?.status,
    silence: own ? whyOf(own) : unlistedMember,
    instanceId: undefined,
  };
}

/** A stranger is identified by its address. */
function whyOf({ client, silence, isStranger }: Asked): string | undefined {
  return isStranger ? `${addressOf(client)} ${silence}` : silence;
}

function addressOf({ host, port }: EtcdMemberClient): string {
  return `${host}:${port}`;
}

export function isEndpointOf(member: EtcdListed, client: EtcdMemberClient): boolean {
  return parseAddresses(member.clientUrls).some((address) => isSameAddress(address, client));
}

/** Why this is not the etcd cluster that the environment file names; empty when it is, or it names none. */
export function etcdRefusals(
  { etcd }: Environment,
  { etcdClusterId }: { readonly etcdClusterId: string | undefined },
): string[] {
  if (!etcd || isCluster(etcd.clusterId, etcdClusterId)) return [];
  return [
    `the endpoints are those of etcd cluster ${etcdClusterId || "(unknown)"}, but the environment file names ${etcd.clusterId}; check etcd.endpoints`,
  ];
}
