import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import type { Action, Actions } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import { ec2Filter } from "../protocol/filters.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Subnet, Vpc } from "../state.ts";
import { tagSet } from "./tags.ts";
import { vpcNamed, vpcsOf } from "./vpc-lookup.ts";

const describeVpcs: Action = {
  parameters: ["VpcId", "Filter", "MaxResults", "NextToken"],
  run(cloud, params) {
    const ids = params.strings("VpcId");
    const asked = ids.length > 0 ? ids.map((id) => vpcNamed(cloud, id)) : vpcsOf(cloud.state);
    const matches = ec2Filter<Vpc>(
      params,
      {
        "vpc-id": (each) => [each.id],
        cidr: (each) => [each.cidr],
        state: () => ["available"],
        "is-default": () => ["false"],
        "owner-id": () => [cloud.accountId],
      },
      (each) => each.tags,
    );
    return {
      vpcSet: asked.filter(matches).map((each) => ({
        vpcId: each.id,
        ownerId: cloud.accountId,
        state: "available",
        cidrBlock: each.cidr,
        ipv6CidrBlockAssociationSet: ipv6Blocks(each),
        isDefault: false,
        instanceTenancy: "default",
        tagSet: tagSet(each.tags),
      })),
    };
  },
};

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
const describeRouteTables: Action = {
  parameters: ["RouteTableId", "Filter", "MaxResults", "NextToken"],
  run(cloud, params) {
    const idOf = ({ id }: Vpc): string => id.replace("vpc-", "rtb-");
    const all = vpcsOf(cloud.state);
    const asked = params.strings("RouteTableId").map((id) => {
      checkId("rtb", id);
      const vpc = all.find((each) => idOf(each) === id);
      if (vpc === undefined)
        throw new AwsError("InvalidRouteTableID.NotFound", `The routeTable ID '${id}' does not exist`);
      return vpc;
    });
    const matches = ec2Filter<Vpc>(params, {
      "route-table-id": (each) => [idOf(each)],
      "vpc-id": (each) => [each.id],
      "association.main": () => ["true"],
      "owner-id": () => [cloud.accountId],
    });
    const local = { gatewayId: "local", state: "active", origin: "CreateRouteTable" };
    return {
      routeTableSet: (asked.length > 0 ? asked : all).filter(matches).map((each) => ({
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

const describeVpcPeeringConnections: Action = {
  parameters: ["VpcPeeringConnectionId", "Filter", "MaxResults", "NextToken"],
  run(cloud, params) {
    const { vpc, peers } = cloud.state;
    const idOf = (peer: Vpc): string => peeringOf(cloud, vpc, peer);
    const asked = params.strings("VpcPeeringConnectionId").map((id) => {
      checkId("pcx", id);
      const peer = peers.find((each) => idOf(each) === id);
      if (peer === undefined)
        throw new AwsError(
          "InvalidVpcPeeringConnectionID.NotFound",
          `The vpcPeeringConnection ID '${id}' does not exist`,
        );
      return peer;
    });
    const matches = ec2Filter<Vpc>(params, {
      "vpc-peering-connection-id": (each) => [idOf(each)],
      "requester-vpc-info.vpc-id": () => [vpc.id],
      "accepter-vpc-info.vpc-id": (each) => [each.id],
      "status-code": () => ["active"],
    });
    const side = ({ id, cidr }: Vpc): XmlObject => ({
      vpcId: id,
      ownerId: cloud.accountId,
      region: cloud.region,
      cidrBlock: cidr,
      cidrBlockSet: [{ cidrBlock: cidr }],
    });
    return {
      vpcPeeringConnectionSet: (asked.length > 0 ? asked : peers).filter(matches).map((each) => ({
        vpcPeeringConnectionId: idOf(each),
        requesterVpcInfo: side(vpc),
        accepterVpcInfo: side(each),
        status: { code: "active", message: "Active" },
        tagSet: [],
      })),
    };
  },
};

export const vpcActions: Actions = {
  DescribeVpcs: describeVpcs,
  DescribeRouteTables: describeRouteTables,
  DescribeVpcPeeringConnections: describeVpcPeeringConnections,
};
