import type { Cloud } from "../cloud.ts";
import { newId } from "../ids.ts";
import type { LaunchData, Subnet } from "../state.ts";
import { openEgress, openRule } from "./flow-rules.ts";
import { vpcOf } from "./vpc-lookup.ts";

/** The EC2 console's name for the group that it creates when none is chosen. */
const name = "launch-wizard-1";

/** Sabotage: the same launch, with an extra security group that is open to everybody. */
export function withOpenGroup(cloud: Cloud, data: LaunchData, subnet: Subnet): LaunchData {
  const { securityGroups } = cloud.state;
  const { vpcId } = subnet;
  let group = [...securityGroups.values()].find((each) => each.name === name && each.vpcId === vpcId);
  if (group === undefined) {
    const made = {
      id: newId("sg"),
      sequence: cloud.nextSequence(),
      name,
      description: "open to everybody",
      vpcId,
      ingress: [openRule({ cidr: "0.0.0.0/0" })],
      egress: openEgress(false),
      tags: new Map<string, string>(),
    };
    securityGroups.set(made.id, made);
    group = made;
  }
  return {
    ...data,
    securityGroupIds: [...(data.securityGroupIds ?? [vpcOf(cloud, subnet).defaultSecurityGroupId]), group.id],
  };
}
