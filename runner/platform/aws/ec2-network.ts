import type { NetworkAcl as SdkAcl, NetworkAclEntry } from "@aws-sdk/client-ec2";
import { allProtocols, isIpv6, type AclRule } from "./acl-rule.ts";
import { codeOf } from "./codes.ts";
import {
  onceEach,
  pagesOf,
  tagSpecification,
  tagsOf,
  type Ec2Connection,
  type FilterMap,
  type Tags,
} from "./ec2-connection.ts";

export interface Subnet {
  readonly id: string;
  readonly zone: string;
  readonly vpc: string;
  /** Its IPv4 and IPv6 ranges: some subnets have only one kind. */
  readonly cidrs: readonly string[];
  /** The number of free IPv4 addresses; omitted if not reported. */
  readonly freeAddresses?: number;
}

export interface NetworkAcl {
  readonly id: string;
  readonly vpc: string;
  readonly tags: Tags;
  /** Without the final deny rules that every ACL has. */
  readonly rules: readonly AclRule[];
  /** Whether its VPC has IPv6, in which case it also ends with an IPv6 rule. */
  readonly hasIpv6: boolean;
  readonly associations: readonly { readonly id: string; readonly subnet: string }[];
}

export interface SecurityGroup {
  readonly id: string;
  readonly name: string;
  readonly vpc: string;
  readonly tags: Tags;
}

export interface NetworkInterface {
  readonly id: string;
  readonly instance: string | undefined;
  readonly vpc: string;
  /** The ids of its security groups, sorted. */
  readonly groups: readonly string[];
  /**
   * Its owner in AWS's words, if a service created it: `ELB app/front/…`, `Interface for NAT Gateway nat-…`. Omitted if
   * not reported.
   */
  readonly description?: string;
}

/** The calls on networks. All throw as {@link Ec2Connection.call} does. */
export interface Ec2Network {
  /** The region that the endpoint reports for its zones; several, or none, only if something is wrong. */
  regions(signal?: AbortSignal): Promise<string[]>;
  /** The ids of zones by their names: `euw1-az3` is the same place in every account, `eu-west-1a` is not. */
  zoneIds(signal?: AbortSignal): Promise<Readonly<Record<string, string>>>;
  /** The addresses of the nodes that AWS runs for a load balancer, by its ARN, and the zones that they are in. */
  balancerAddresses(
    balancer: string,
    signal?: AbortSignal,
  ): Promise<{ readonly zone: string; readonly address: string }[]>;
  subnets(filters: FilterMap, signal?: AbortSignal): Promise<Subnet[]>;
  networkAcls(filters: FilterMap, signal?: AbortSignal): Promise<NetworkAcl[]>;
  /** A new ACL denies everything until it has rules. */
  createNetworkAcl(vpc: string, tags: Tags, signal?: AbortSignal): Promise<string>;
  addAclRule(acl: string, rule: AclRule, signal?: AbortSignal): Promise<void>;
  /** Puts the subnet of that association under another ACL. Returns the association's new id. */
  replaceAclAssociation(association: string, acl: string, signal?: AbortSignal): Promise<string>;
  deleteNetworkAcl(acl: string, signal?: AbortSignal): Promise<void>;
  securityGroups(filters: FilterMap, signal?: AbortSignal): Promise<SecurityGroup[]>;
  createSecurityGroup(
    group: { name: string; description: string; vpc: string; tags: Tags },
    signal?: AbortSignal,
  ): Promise<string>;
  /** Removes the rules that every new group has: allow all egress, over IPv6 too if the VPC has it. */
  revokeDefaultEgress(group: string, signal?: AbortSignal): Promise<void>;
  deleteSecurityGroup(group: string, signal?: AbortSignal): Promise<void>;
  /** @param withManaged also those that AWS manages and may hide, such as the nodes of EKS Auto Mode */
  networkInterfaces(filters: FilterMap, signal?: AbortSignal, withManaged?: true): Promise<NetworkInterface[]>;
  setInterfaceGroups(networkInterface: string, groups: readonly string[], signal?: AbortSignal): Promise<void>;
}

/** The maximum page size. */
const pageSize = 1000;
/** The rule at the end of every ACL. The IPv6 one comes after it. */
const lastRule = 32767;

export function networkCalls({ sdk, client, call }: Ec2Connection): Ec2Network {
  return {
    regions: (signal) =>
      call("DescribeAvailabilityZones", signal, async (options) => {
        const { AvailabilityZones = [] } = await client.send(new sdk.DescribeAvailabilityZonesCommand({}), options);
        return [...new Set(AvailabilityZones.map(({ RegionName = "" }) => RegionName))];
      }),
    zoneIds: (signal) =>
      call("DescribeAvailabilityZones", signal, async (options) => {
        const { AvailabilityZones = [] } = await client.send(new sdk.DescribeAvailabilityZonesCommand({}), options);
        return Object.fromEntries(AvailabilityZones.map(({ ZoneName = "", ZoneId = "" }) => [ZoneName, ZoneId]));
      }),
    balancerAddresses: (balancer, signal) =>
      call("DescribeNetworkInterfaces", signal, async (options) => {
        const found: { zone: string; address: string }[] = [];
        // No load balancer call returns them, but their interfaces' descriptions name the owner.
        const filters = { description: [`ELB ${balancer.split(":loadbalancer/")[1] ?? balancer}`] };
        for await (const page of pagesOf(filters, (input) =>
          sdk.paginateDescribeNetworkInterfaces({ client, pageSize }, input, options),
        )) {
          for (const {
            AvailabilityZone: zone = "",
            PrivateIpAddresses = [],
            Ipv6Addresses = [],
          } of page.NetworkInterfaces ?? []) {
            const addresses = [
              ...PrivateIpAddresses.flatMap(({ PrivateIpAddress, Association }) => [
                PrivateIpAddress,
                Association?.PublicIp,
              ]),
              ...Ipv6Addresses.map(({ Ipv6Address }) => Ipv6Address),
            ];
            found.push(...addresses.flatMap((address) => (address ? [{ zone, address }] : [])));
          }
        }
        return found;
      }),
    subnets: (filters, signal) =>
      call("DescribeSubnets", signal, async (options) => {
        const found: Subnet[] = [];
        for await (const page of pagesOf(filters, (input) =>
          sdk.paginateDescribeSubnets({ client, pageSize }, input, options),
        )) {
          for (const {
            SubnetId = "",
            AvailabilityZone = "",
            VpcId = "",
            CidrBlock,
            AvailableIpAddressCount,
            Ipv6CidrBlockAssociationSet = [],
          } of page.Subnets ?? []) {
            const ipv6 = Ipv6CidrBlockAssociationSet.filter(
              ({ Ipv6CidrBlockState }) => Ipv6CidrBlockState?.State !== "disassociated",
            );
            const cidrs = [CidrBlock, ...ipv6.map(({ Ipv6CidrBlock }) => Ipv6CidrBlock)].flatMap((cidr) => cidr || []);
            // An IPv6-only subnet has no IPv4 addresses, and needs none.
            found.push({
              id: SubnetId,
              zone: AvailabilityZone,
              vpc: VpcId,
              cidrs,
              ...(CidrBlock && AvailableIpAddressCount !== undefined ? { freeAddresses: AvailableIpAddressCount } : {}),
            });
          }
        }
        return onceEach(found);
      }),
    networkAcls: (filters, signal) =>
      call("DescribeNetworkAcls", signal, async (options) => {
        const found: NetworkAcl[] = [];
        for await (const page of pagesOf(filters, (input) =>
          sdk.paginateDescribeNetworkAcls({ client, pageSize }, input, options),
        )) {
          found.push(...(page.NetworkAcls ?? []).map(toAcl));
        }
        return onceEach(found);
      }),
    createNetworkAcl: (vpc, tags, signal) =>
      call("CreateNetworkAcl", signal, async (options) => {
        const input = { VpcId: vpc, TagSpecifications: tagSpecification("network-acl", tags) };
        const { NetworkAcl } = await client.send(new sdk.CreateNetworkAclCommand(input), options);
        return NetworkAcl?.NetworkAclId ?? "";
      }),
    addAclRule: (acl, rule, signal) =>
      call("CreateNetworkAclEntry", signal, async (options) => {
        await client.send(new sdk.CreateNetworkAclEntryCommand({ NetworkAclId: acl, ...toEntry(rule) }), options);
      }),
    replaceAclAssociation: (association, acl, signal) =>
      call("ReplaceNetworkAclAssociation", signal, async (options) => {
        const input = { AssociationId: association, NetworkAclId: acl };
        return (await client.send(new sdk.ReplaceNetworkAclAssociationCommand(input), options)).NewAssociationId ?? "";
      }),
    deleteNetworkAcl: (acl, signal) =>
      call("DeleteNetworkAcl", signal, async (options) => {
        await client.send(new sdk.DeleteNetworkAclCommand({ NetworkAclId: acl }), options);
      }),
    securityGroups: (filters, signal) =>
      call("DescribeSecurityGroups", signal, async (options) => {
        const found: SecurityGroup[] = [];
        for await (const page of pagesOf(filters, (input) =>
          sdk.paginateDescribeSecurityGroups({ client, pageSize }, input, options),
        )) {
          for (const { GroupId = "", GroupName = "", VpcId = "", Tags } of page.SecurityGroups ?? []) {
            found.push({ id: GroupId, name: GroupName, vpc: VpcId, tags: tagsOf(Tags) });
          }
        }
        return onceEach(found);
      }),
    createSecurityGroup: ({ name, description, vpc, tags }, signal) =>
      call("CreateSecurityGroup", signal, async (options) => {
        const TagSpecifications = tagSpecification("security-group", tags);
        const input = { GroupName: name, Description: description, VpcId: vpc, TagSpecifications };
        return (await client.send(new sdk.CreateSecurityGroupCommand(input), options)).GroupId ?? "";
      }),
    revokeDefaultEgress: (group, signal) =>
      call("RevokeSecurityGroupEgress", signal, async (options) => {
        for (const everybody of [{ IpRanges: [{ CidrIp: "0.0.0.0/0" }] }, { Ipv6Ranges: [{ CidrIpv6: "::/0" }] }]) {
          try {
            await client.send(
              new sdk.RevokeSecurityGroupEgressCommand({
                GroupId: group,
                IpPermissions: [{ IpProtocol: allProtocols, ...everybody }],
              }),
              options,
            );
          } catch (error) {
            // A VPC without IPv6 gives no such rule.
            if (codeOf(error) !== "InvalidPermission.NotFound") throw error;
          }
        }
      }),
    deleteSecurityGroup: (group, signal) =>
      call("DeleteSecurityGroup", signal, async (options) => {
        await client.send(new sdk.DeleteSecurityGroupCommand({ GroupId: group }), options);
      }),
    networkInterfaces: (filters, signal, IncludeManagedResources) =>
      call("DescribeNetworkInterfaces", signal, async (options) => {
        const found: NetworkInterface[] = [];
        for await (const page of pagesOf(filters, (input) =>
          sdk.paginateDescribeNetworkInterfaces({ client, pageSize }, { ...input, IncludeManagedResources }, options),
        )) {
          for (const {
            NetworkInterfaceId = "",
            Attachment,
            VpcId = "",
            Groups = [],
            Description,
            RequesterId,
          } of page.NetworkInterfaces ?? []) {
            const groups = Groups.map(({ GroupId = "" }) => GroupId).sort();
            const description = Description || RequesterId;
            found.push({
              id: NetworkInterfaceId,
              instance: Attachment?.InstanceId,
              vpc: VpcId,
              groups,
              ...(description && { description }),
            });
          }
        }
        return onceEach(found);
      }),
    setInterfaceGroups: (networkInterface, groups, signal) =>
      call("ModifyNetworkInterfaceAttribute", signal, async (options) => {
        const input = { NetworkInterfaceId: networkInterface, Groups: [...groups] };
        await client.send(new sdk.ModifyNetworkInterfaceAttributeCommand(input), options);
      }),
  };
}

function toAcl({ NetworkAclId = "", VpcId = "", Tags, Entries = [], Associations = [] }: SdkAcl): NetworkAcl {
  return {
    id: NetworkAclId,
    vpc: VpcId,
    tags: tagsOf(Tags),
    rules: Entries.filter(({ RuleNumber = 0 }) => RuleNumber < lastRule).map(toRule),
    hasIpv6: Entries.some(({ RuleNumber = 0 }) => RuleNumber > lastRule),
    associations: Associations.map(({ NetworkAclAssociationId = "", SubnetId = "" }) => ({
      id: NetworkAclAssociationId,
      subnet: SubnetId,
    })),
  };
}

function toRule({
  RuleNumber = 0,
  Egress = false,
  RuleAction,
  CidrBlock,
  Ipv6CidrBlock,
  Protocol = allProtocols,
  PortRange,
  IcmpTypeCode,
}: NetworkAclEntry): AclRule {
  const only = {
    ...(Protocol === allProtocols ? {} : { Protocol }),
    ...(PortRange && { PortRange }),
    ...(IcmpTypeCode && { IcmpTypeCode }),
  };
  return {
    number: RuleNumber,
    egress: Egress,
    action: RuleAction === "allow" ? "allow" : "deny",
    cidr: CidrBlock ?? Ipv6CidrBlock ?? "",
    ...(Object.keys(only).length > 0 ? { only } : {}),
  };
}

function toEntry({ number, egress, action, cidr, only }: AclRule) {
  return {
    RuleNumber: number,
    Egress: egress,
    RuleAction: action,
    ...(isIpv6(cidr) ? { Ipv6CidrBlock: cidr } : { CidrBlock: cidr }),
    Protocol: allProtocols,
    ...only,
  };
}
