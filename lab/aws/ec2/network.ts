import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import { ec2Filter, ec2Page, type Actions } from "../protocol/action.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Subnet, Vpc } from "../state.ts";
import { freeAddressCount } from "./addresses.ts";
import { subnetNamed } from "./launch.ts";
import { tagSet } from "./tags.ts";
import { vpcsOf } from "./lookup.ts";

function ipv6Blocks({ id, ipv6Cidr }: Vpc | Subnet): XmlObject[] {
  if (ipv6Cidr === undefined) return [];
  return [
    {
      associationId: id.replace("-", "-cidr-assoc-"),
      ipv6CidrBlock: ipv6Cidr,
      ipv6CidrBlockState: { state: "associated" },
    },
  ];
}

const neighboursOf = ({ state }: Cloud, vpc: Vpc): readonly Vpc[] =>
  vpc.id === state.vpc.id ? state.peers : [state.vpc];

/** A VPC is peered with the first at most once, so the connection has its number. */
const peeringOf = (cloud: Cloud, one: Vpc, other: Vpc): string =>
  (one.id === cloud.state.vpc.id ? other : one).id.replace("vpc-", "pcx-");

/** One subnet for each zone stands for the zone. */
function zonesOf(cloud: Cloud): Subnet[] {
  return [...new Map([...cloud.state.subnets.values()].map((subnet) => [subnet.zone, subnet])).values()];
}

export const networkActions: Actions = {
  DescribeSubnets: {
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
  },

  /** Each VPC has one route table, for itself and its peers. */
  DescribeRouteTables: {
    parameters: ["Filter", "MaxResults", "NextToken"],
    run(cloud, params) {
      const idOf = ({ id }: Vpc): string => id.replace("vpc-", "rtb-");
      const matches = ec2Filter<Vpc>(params, {
        "vpc-id": (each) => [each.id],
      });
      const local = { gatewayId: "local", state: "active", origin: "CreateRouteTable" };
      return {
        routeTableSet: vpcsOf(cloud.state)
          .filter(matches)
          .map((each) => ({
            routeTableId: idOf(each),
            vpcId: each.id,
            ownerId: cloud.accountId,
            routeSet: [
              { destinationCidrBlock: each.cidr, ...local },
              ...(each.ipv6Cidr === undefined ? [] : [{ destinationIpv6CidrBlock: each.ipv6Cidr, ...local }]),
              ...neighboursOf(cloud, each).map((other) => ({
                destinationCidrBlock: other.cidr,
                vpcPeeringConnectionId: peeringOf(cloud, each, other),
                state: "active",
                origin: "CreateRoute",
              })),
            ],
            associationSet: [
              {
                routeTableAssociationId: each.id.replace("vpc-", "rtbassoc-"),
                routeTableId: idOf(each),
                main: true,
                associationState: { state: "associated" },
              },
            ],
            propagatingVgwSet: [],
            tagSet: [],
          })),
      };
    },
  },

  DescribeAvailabilityZones: {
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
  },
};
