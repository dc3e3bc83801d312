import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import { AwsError } from "../protocol/errors.ts";
import type { SecurityGroup, State, Subnet, Vpc } from "../state.ts";

export const vpcsOf = ({ vpc, peers }: Pick<State, "vpc" | "peers">): readonly Vpc[] => [vpc, ...peers];

export const vpcOf = ({ state }: Cloud, { vpcId }: { readonly vpcId: string }): Vpc =>
  vpcsOf(state).find(({ id }) => id === vpcId)!;

export function vpcNamed(cloud: Cloud, id: string): Vpc {
  checkId("vpc", id);
  const found = vpcsOf(cloud.state).find((vpc) => vpc.id === id);
  if (found === undefined) throw new AwsError("InvalidVpcID.NotFound", `The vpc ID '${id}' does not exist`);
  return found;
}

const mostGroups = 5;

export function securityGroupNamed(cloud: Cloud, id: string): SecurityGroup {
  checkId("sg", id);
  const group = cloud.state.securityGroups.get(id);
  if (group) return group;
  throw new AwsError("InvalidGroup.NotFound", `The security group '${id}' does not exist`);
}

/** Returns the ids if they are valid for an interface, in `subnet` if one is given. */
export function checkGroups(cloud: Cloud, ids: readonly string[], subnet?: Subnet): readonly string[] {
  if (ids.length > mostGroups) {
    throw new AwsError(
      "SecurityGroupsPerInterfaceLimitExceeded",
      `The maximum number of security groups per interface (${mostGroups}) has been reached.`,
    );
  }
  for (const id of ids) {
    const { vpcId } = securityGroupNamed(cloud, id);
    if (subnet !== undefined && vpcId !== subnet.vpcId) {
      throw new AwsError(
        "InvalidParameter",
        `Security group ${id} and subnet ${subnet.id} belong to different networks.`,
      );
    }
  }
  return [...new Set(ids)];
}
