import { byName, count, messageOf } from "../../../core/index.ts";
import {
  askMembership,
  isEndpointOf,
  type EtcdListed,
  type EtcdMemberClient,
  type World,
} from "../../../platform/index.ts";

export const requestTimeoutMs = 2_000;

export interface MemberState extends EtcdListed {
  readonly client: EtcdMemberClient | undefined;
  /** Why it is not a voter that has caught up, as a phrase that follows its name. */
  readonly problem: string | undefined;
}

export interface ClusterState {
  /** Undefined if no member answers, or only those of a foreign cluster do. */
  readonly clusterId: string | undefined;
  readonly members: readonly MemberState[];
  /** All of it in words, for somebody who has to repair the cluster. */
  readonly says: string;
}

/** Asks every member. Never throws: a cluster that is down is a state too. */
export async function readCluster(world: World): Promise<ClusterState> {
  try {
    const { clusterId, listed, asked } = await askMembership(world);
    const leaders = asked.flatMap(({ status }) => (status && status.leader === status.memberId ? status.memberId : []));
    const stateOf = async (member: EtcdListed): Promise<MemberState> => {
      const own = asked.find(({ status }) => status?.memberId === member.id);
      const problem = async (): Promise<string | undefined> => {
        // A member gets its name when it first starts.
        if (member.name === "") return `was added as a ${member.learner ? "learner" : "voter"}, but has not started`;
        if (member.learner) return "is a learner, without a vote";
        if (!own)
          return `does not answer (${asked.find(({ client }) => isEndpointOf(member, client))?.silence ?? "no endpoint leads to it"})`;
        if (leaders.length !== 1 || own.status?.leader !== leaders[0]) return "has no common leader with the others";
        // A member only serves a linearizable read once it has applied all that was committed.
        return own.client.keys(`${world.environment.etcd?.prefix ?? ""}none`, requestTimeoutMs).then(
          () => undefined,
          (error: unknown) => `serves no reads (${messageOf(error)})`,
        );
      };
      return { ...member, client: own?.client, problem: await problem() };
    };
    const members = await Promise.all(listed.toSorted(byName).map(stateOf));
    const voters = members.filter(({ learner }) => !learner).length;
    const each = members.map((member) => `${labelOf(member)} ${member.problem ?? "is healthy"}`);
    const says = `etcd has ${count(voters, "voter")}, and quorum needs ${Math.floor(voters / 2) + 1}: ${each.join(", ")}`;
    return { clusterId, members, says };
  } catch (error) {
    return { clusterId: undefined, members: [], says: messageOf(error) };
  }
}

/** `m2 (8e9e05c52164694d)` */
export function labelOf({ name, id, peerUrls }: Pick<EtcdListed, "name" | "id" | "peerUrls">): string {
  return `${name || peerUrls?.[0] || "a member"} (${id})`;
}

/** Whether it has exactly this many voters, all of which have caught up. */
export function hasHealthyVoters({ members }: ClusterState, wanted: number): boolean {
  const voters = members.filter(({ learner }) => !learner);
  return voters.length === wanted && voters.every(({ problem }) => problem === undefined);
}
