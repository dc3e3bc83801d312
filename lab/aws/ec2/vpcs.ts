import type { Cloud } from "../cloud.ts";
import type { Action } from "../protocol/action.ts";
import { ec2Filter } from "../protocol/filters.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Subnet, Vpc } from "../state.ts";
import { tagSet } from "./tags.ts";
import { vpcsOf } from "./vpc-lookup.ts";

/** A network's IPv6 block, if it has one. */
export function ipv6Blocks({ id, ipv6Cidr }: Vpc | Subnet): XmlObject[] {
  if (ipv6Cidr === undefined) return [];
  return [
    {
      associationId: id.replace("-", "-cidr-assoc-"),
      ipv6CidrBlock: ipv6Cidr,
      ipv6CidrBlockState: { state: "associated" },
    },
  ];
}

/** The VPCs that are reached from this one: the first from all others, and all others from the first. */
const neighboursOf = ({ state }: Cloud, vpc: Vpc): readonly Vpc[] =>
  vpc.id === state.vpc.id ? state.peers : [state.vpc];

/** A VPC is peered with the first at most once, so the connection has its number. */
const peeringOf = (cloud: Cloud, one: Vpc, other: Vpc): string =>
  (one.id === cloud.state.vpc.id ? other : one).id.replace("vpc-", "pcx-");

/**
 * The one route table of each VPC, which all of its subnets have: to all that is in the VPC, and to those that it is
 * peered with.
 */
export const describeRouteTables: Action = {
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
};
