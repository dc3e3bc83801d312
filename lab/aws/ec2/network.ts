import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import type { Action, Actions } from "../protocol/action.ts";
import { ec2Filter } from "../protocol/filters.ts";
import { ec2Page } from "../protocol/pages.ts";
import type { Subnet } from "../state.ts";
import { freeAddressCount } from "./addresses.ts";
import { subnetNamed } from "./launch.ts";
import { tagSet } from "./tags.ts";
import { describeRouteTables, ipv6Blocks } from "./vpcs.ts";

const describeSubnets: Action = {
  parameters: ["SubnetId", "Filter", "MaxResults", "NextToken"],
  run(cloud, params) {
    const ids = params.strings("SubnetId");
    for (const id of ids) checkId("subnet", id);
    const all = ids.length > 0 ? ids.map((id) => subnetNamed(cloud, id)) : [...cloud.state.subnets.values()];
    const matches = ec2Filter<Subnet>(
      params,
      {
        "availability-zone": (each) => [each.zone],
        "ipv6-native": (each) => [String(each.cidr === undefined)],
        "subnet-id": (each) => [each.id],
        "vpc-id": (each) => [each.vpcId],
      },
      (each) => each.tags,
    );
    const page = ec2Page(params, all.filter(matches), (each) => each.cidr ?? each.ipv6Cidr!);
    return {
      subnetSet: page.items.map((each) => ({
        subnetId: each.id,
        subnetArn: `arn:aws:ec2:${cloud.region}:${cloud.accountId}:subnet/${each.id}`,
        state: "available",
        ownerId: cloud.accountId,
        vpcId: each.vpcId,
        cidrBlock: each.cidr,
        ipv6CidrBlockAssociationSet: ipv6Blocks(each),
        ipv6Native: each.cidr === undefined,
        assignIpv6AddressOnCreation: each.ipv6Cidr !== undefined,
        availableIpAddressCount: freeAddressCount(cloud.state, each),
        availabilityZone: each.zone,
        availabilityZoneId: each.zoneId,
        defaultForAz: false,
        mapPublicIpOnLaunch: false,
        tagSet: tagSet(each.tags),
      })),
      nextToken: page.nextToken,
    };
  },
};

const describeAvailabilityZones: Action = {
  parameters: [],
  run(cloud) {
    return {
      availabilityZoneInfo: zonesOf(cloud).map((each) => ({
        zoneName: each.zone,
        zoneState: "available",
        regionName: cloud.region,
        zoneId: each.zoneId,
        zoneType: "availability-zone",
        groupName: cloud.region,
        networkBorderGroup: cloud.region,
        optInStatus: "opt-in-not-required",
        messageSet: [],
      })),
    };
  },
};

/** One subnet for each zone stands for the zone. */
function zonesOf(cloud: Cloud): Subnet[] {
  return [...new Map([...cloud.state.subnets.values()].map((subnet) => [subnet.zone, subnet])).values()];
}

export const networkActions: Actions = {
  DescribeSubnets: describeSubnets,
  DescribeRouteTables: describeRouteTables,
  DescribeAvailabilityZones: describeAvailabilityZones,
};
