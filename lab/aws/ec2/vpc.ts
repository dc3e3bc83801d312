import { newId } from "../ids.ts";
import type { SecurityGroup, State, Subnet, Vpc } from "../state.ts";
import { beforeFirstHost } from "./addresses.ts";
import { defaultAcl } from "./network-acls.ts";
import { defaultGroup } from "./security-groups.ts";

type Network = Pick<State, "vpc" | "peers" | "subnets" | "networkAcls" | "aclAssociations" | "securityGroups">;

export interface PeerVpc {
  readonly name: string;
  readonly cidr: string;
  readonly subnets: readonly { readonly zone: string; readonly cidr: string }[];
}

/** From the range that is reserved for documentation. */
const ipv6Prefix = "2001:db8:0:c8";

/**
 * The lab's VPC with a subnet in each of three zones, and its peers.
 *
 * @param ipv6 adds IPv6 to the first VPC, and an IPv6-only subnet to its first zone
 */
export function createNetwork(region: string, ipv6: boolean, peers: readonly PeerVpc[] = []): Network {
  const { vpc, group } = createVpc("lab", "10.200.0.0/16", ipv6 ? `${ipv6Prefix}00::/56` : undefined);
  const subnets = ["a", "b", "c"].map((letter, index): Subnet => ({
    id: newId("subnet"),
    zone: `${region}${letter}`,
    zoneId: `${shortRegion(region)}-az${index + 1}`,
    vpcId: vpc.id,
    cidr: `10.200.${index + 1}.0/24`,
    ipv6Cidr: ipv6 ? `${ipv6Prefix}0${index + 1}::/64` : undefined,
    tags: new Map([["Name", `lab-${region}${letter}`]]),
    lastHost: beforeFirstHost,
  }));
  if (ipv6) {
    const tags = new Map([["Name", `lab-${region}a-ipv6`]]);
    subnets.push({ ...subnets[0]!, id: newId("subnet"), cidr: undefined, ipv6Cidr: `${ipv6Prefix}ff::/64`, tags });
  }
  const others = peers.map(({ name, cidr, subnets: its }) => {
    const made = createVpc(name, cidr, undefined);
    for (const { zone, cidr: part } of its) {
      const inZone = subnets.find((subnet) => subnet.zone === zone)!;
      subnets.push({
        ...inZone,
        id: newId("subnet"),
        vpcId: made.vpc.id,
        cidr: part,
        ipv6Cidr: undefined,
        tags: new Map([["Name", name]]),
      });
    }
    return made;
  });
  const acls = [vpc, ...others.map((other) => other.vpc)].map((each) =>
    defaultAcl(
      each,
      subnets.flatMap(({ id, vpcId }) => (vpcId === each.id ? [id] : [])),
    ),
  );
  return {
    vpc,
    peers: others.map((other) => other.vpc),
    subnets: new Map(subnets.map((subnet) => [subnet.id, subnet])),
    networkAcls: new Map(acls.map(({ acl }) => [acl.id, acl])),
    aclAssociations: new Map(acls.flatMap(({ associations }) => [...associations])),
    securityGroups: new Map([group, ...others.map((other) => other.group)].map((each) => [each.id, each])),
  };
}

function createVpc(
  name: string,
  cidr: string,
  ipv6Cidr: string | undefined,
): { readonly vpc: Vpc; readonly group: SecurityGroup } {
  const id = newId("vpc");
  const group = defaultGroup(id, ipv6Cidr !== undefined);
  return { vpc: { id, cidr, ipv6Cidr, defaultSecurityGroupId: group.id, tags: new Map([["Name", name]]) }, group };
}

/** `eu-west-1` is `euw1` in the ids of zones. */
function shortRegion(region: string): string {
  const [area = "", direction = "", number = ""] = region.split("-");
  return `${area}${direction.slice(0, 1)}${number}`;
}
