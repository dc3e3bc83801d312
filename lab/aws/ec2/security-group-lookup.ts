import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import { AwsError } from "../protocol/errors.ts";
import type { SecurityGroup, Subnet } from "../state.ts";

/** The most groups that one network interface can have. */
const mostGroups = 5;

/** Throws `InvalidGroup.NotFound` and `InvalidGroupId.Malformed`. */
export function securityGroupNamed(cloud: Cloud, id: string): SecurityGroup {
  checkId("sg", id);
  const group = cloud.state.securityGroups.get(id);
  if (group) return group;
  throw new AwsError("InvalidGroup.NotFound", `The security group '${id}' does not exist`);
}

/** The ids as they are, when they can be the groups of an interface, in that subnet where one is given. */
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
