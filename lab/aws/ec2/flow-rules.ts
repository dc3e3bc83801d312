import type { Cloud } from "../cloud.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { FlowRule } from "../state.ts";
import { checkCidr, checkIpv6Cidr } from "./addresses.ts";
import { securityGroupNamed } from "./lookup.ts";

const protocolNames: Readonly<Record<string, string>> = {
  all: "-1",
  "6": "tcp",
  "17": "udp",
  "1": "icmp",
  "58": "icmpv6",
};

export function readFlowRules(cloud: Cloud, params: Params): FlowRule[] {
  const permissions = params.list("IpPermissions");
  if (permissions.length === 0) {
    throw new AwsError("MissingParameter", "Either 'ipPermissions' or 'securityGroupRuleIds' should be provided.");
  }
  return permissions.flatMap((permission) => readPermission(cloud, permission));
}

function readPermission(cloud: Cloud, permission: Params): FlowRule[] {
  const ranges = permission.list("IpRanges").map((range) => {
    const cidr = range.required("CidrIp");
    return readRule(permission, { cidr }, range.string("Description"));
  });
  const ipv6Ranges = permission.list("Ipv6Ranges").map((range) => {
    const ipv6Cidr = range.required("CidrIpv6");
    return readRule(permission, { ipv6Cidr }, range.string("Description"));
  });
  const groups = permission.list("Groups").map((pair) => {
    const group = securityGroupNamed(cloud, pair.required("GroupId"));
    return readRule(permission, { groupId: group.id }, pair.string("Description"));
  });
  return [...ranges, ...ipv6Ranges, ...groups];
}

function readRule(params: Params, peer: FlowRule["peer"], description: string | undefined): FlowRule {
  if ("cidr" in peer) checkCidr(peer.cidr, "cidrIp");
  if ("ipv6Cidr" in peer) checkIpv6Cidr(peer.ipv6Cidr, "cidrIpv6");
  const asked = params.required("IpProtocol").toLowerCase();
  const protocol = protocolNames[asked] ?? asked;
  if (!/^(-1|tcp|udp|icmp|icmpv6|\d{1,3})$/.test(protocol) || Number(protocol) > 255) {
    throw invalidParameterValue(`Invalid value '${asked}' for IP protocol. Unknown protocol.`);
  }
  const base = { protocol, peer, description };
  if (protocol === "-1") return { ...base, from: undefined, to: undefined };
  const from = params.integer("FromPort", { min: -1, max: 65_535 });
  const to = params.integer("ToPort", { min: -1, max: 65_535 });
  if (protocol === "icmp" || protocol === "icmpv6") return { ...base, from: from ?? -1, to: to ?? -1 };
  if (protocol !== "tcp" && protocol !== "udp") return { ...base, from: undefined, to: undefined };
  if (from === undefined || to === undefined) {
    throw invalidParameterValue("Invalid value 'Must specify both from and to ports with TCP/UDP.' for portRange.");
  }
  if (from > to) throw invalidParameterValue(`Invalid TCP/UDP port range (${from}:${to})`);
  return { ...base, from, to };
}

/** Two rules are the same when they allow the same traffic; the description doesn't count. */
export function isSameRule(a: FlowRule, b: FlowRule): boolean {
  return keyOf(a) === keyOf(b) && JSON.stringify(a.peer) === JSON.stringify(b.peer);
}

const keyOf = ({ protocol, from, to }: FlowRule): string => `${protocol} ${from ?? ""} ${to ?? ""}`;

export function describeRule({ protocol, from, to, peer }: FlowRule): string {
  const whom = "cidr" in peer ? peer.cidr : "ipv6Cidr" in peer ? peer.ipv6Cidr : peer.groupId;
  const ports = from === undefined ? "" : `, from port: ${from}, to port: ${to}`;
  return `"peer: ${whom}, ${protocol === "-1" ? "ALL" : protocol.toUpperCase()}${ports}, ALLOW"`;
}

/** Rules as DescribeSecurityGroups shows them: those of the same protocol and ports together. */
export function permissionViews(cloud: Cloud, rules: readonly FlowRule[]): XmlObject[] {
  return [...Map.groupBy(rules, keyOf).values()].map((alike) => ({
    ipProtocol: alike[0]!.protocol,
    fromPort: alike[0]!.from,
    toPort: alike[0]!.to,
    groups: alike.flatMap(({ peer, description }) =>
      "groupId" in peer ? [{ userId: cloud.accountId, groupId: peer.groupId, description }] : [],
    ),
    ipRanges: alike.flatMap(({ peer, description }) => ("cidr" in peer ? [{ cidrIp: peer.cidr, description }] : [])),
    ipv6Ranges: alike.flatMap(({ peer, description }) =>
      "ipv6Cidr" in peer ? [{ cidrIpv6: peer.ipv6Cidr, description }] : [],
    ),
    prefixListIds: [],
  }));
}

/** A new group lets everything out, over IPv6 as well where its VPC has that. */
export const openEgress = (ipv6: boolean): FlowRule[] => [
  openRule({ cidr: "0.0.0.0/0" }),
  ...(ipv6 ? [openRule({ ipv6Cidr: "::/0" })] : []),
];

export function openRule(peer: FlowRule["peer"]): FlowRule {
  return { protocol: "-1", from: undefined, to: undefined, peer, description: undefined };
}
