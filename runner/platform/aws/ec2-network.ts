import type {
  IpPermission,
  NetworkAcl as SdkAcl,
  NetworkAclEntry,
  Route,
  RouteTable as SdkRouteTable,
  Subnet as SdkSubnet,
} from "@aws-sdk/client-ec2";
import { allProtocols, isIpv6, type AclRule } from "./api.ts";
import type { Ec2Connection, FilterMap, Tags } from "./ec2-connection.ts";
import { ignoring, tagList, tagsOf } from "./sdk.ts";

export interface Subnet {
  readonly id: string;
  readonly zone: string;
  readonly vpc: string;
  /** The account that owns it, which in a shared VPC may be another one. */
  readonly owner?: string;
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
  readonly subnet?: string;
  readonly zone?: string;
  readonly address?: string;
  /** The ids of its security groups, sorted. */
  readonly groups: readonly string[];
  /**
   * Its owner in AWS's words, if a service created it: `ELB app/front/…`, `Interface for NAT Gateway nat-…`. Omitted if
   * not reported.
   */
  readonly description?: string;
  /** The account that owns it, which in a shared VPC may be another one. */
  readonly account?: string;
  /** Who created it for that account: `amazon-rds`, or the id of a service's account. */
  readonly requester?: string;
  /** Such as `nat_gateway`; omitted for an ordinary one. */
  readonly type?: string;
  readonly tags?: Tags;
  /** Nothing uses it. */
  readonly isDetached?: true;
}

export interface GroupRules {
  readonly id: string;
  readonly name: string;
  /** Each as one line, in canonical form: `in tcp 5432 from 10.0.0.0/16`. */
  readonly rules: readonly string[];
}

export interface RouteTable {
  readonly id: string;
  readonly vpc: string;
  /** It applies to all subnets that have none of their own. */
  readonly isMain: boolean;
  readonly subnets: readonly string[];
  readonly routes: Readonly<Record<string, string>>;
}

/** The rule at the end of every ACL. The IPv6 one comes after it. */
const lastRule = 32767;

export function networkCalls({ sdk, send, describe }: Ec2Connection) {
  const zones = async (signal: AbortSignal | undefined) =>
    (await send(new sdk.DescribeAvailabilityZonesCommand({}), signal)).AvailabilityZones ?? [];
  return {
    /** The region that the endpoint reports for its zones; several, or none, only if something is wrong. */
    async regions(signal?: AbortSignal): Promise<string[]> {
      return [...new Set((await zones(signal)).map(({ RegionName = "" }) => RegionName))];
    },
    /** The ids of zones by their names: `euw1-az3` is the same place in every account, `eu-west-1a` is not. */
    async zoneIds(signal?: AbortSignal): Promise<Readonly<Record<string, string>>> {
      return Object.fromEntries((await zones(signal)).map(({ ZoneName = "", ZoneId = "" }) => [ZoneName, ZoneId]));
    },
    /** The addresses of the nodes that AWS runs for a load balancer, with their zones. */
    balancerAddresses(
      arn: string,
      signal?: AbortSignal,
    ): Promise<{ readonly zone: string; readonly address: string }[]> {
      // No load balancer call returns them, but their interfaces' descriptions name the owner.
      const filters = { description: [`ELB ${arn.split(":loadbalancer/")[1] ?? arn}`] };
      return describe(sdk.DescribeNetworkInterfacesCommand, { filters, signal }, ({ NetworkInterfaces = [] }) =>
        NetworkInterfaces.flatMap(({ AvailabilityZone: zone = "", PrivateIpAddresses = [], Ipv6Addresses = [] }) =>
          [
            ...PrivateIpAddresses.flatMap((one) => [one.PrivateIpAddress, one.Association?.PublicIp]),
            ...Ipv6Addresses.map(({ Ipv6Address }) => Ipv6Address),
          ].flatMap((address) => (address ? [{ zone, address }] : [])),
        ),
      );
    },
    subnets: (filters: FilterMap, signal?: AbortSignal): Promise<Subnet[]> =>
      describe(sdk.DescribeSubnetsCommand, { filters, signal }, ({ Subnets = [] }) => Subnets.map(toSubnet)),
    routeTables: (filters: FilterMap, signal?: AbortSignal): Promise<RouteTable[]> =>
      describe(
        sdk.DescribeRouteTablesCommand,
        { filters, signal, input: { MaxResults: 100 } },
        ({ RouteTables = [] }) => RouteTables.map(toRouteTable),
      ),

    networkAcls: (filters: FilterMap, signal?: AbortSignal): Promise<NetworkAcl[]> =>
      describe(sdk.DescribeNetworkAclsCommand, { filters, signal }, ({ NetworkAcls = [] }) => NetworkAcls.map(toAcl)),
    /** A new ACL denies everything until it has rules. */
    async createNetworkAcl(VpcId: string, tags: Tags, signal?: AbortSignal): Promise<string> {
      const TagSpecifications = [{ ResourceType: "network-acl" as const, Tags: tagList(tags) }];
      const { NetworkAcl } = await send(new sdk.CreateNetworkAclCommand({ VpcId, TagSpecifications }), signal);
      return NetworkAcl?.NetworkAclId ?? "";
    },
    async addAclRule(NetworkAclId: string, rule: AclRule, signal?: AbortSignal) {
      await send(new sdk.CreateNetworkAclEntryCommand({ NetworkAclId, ...toEntry(rule) }), signal);
    },
    /** Puts the subnet of that association under another ACL. Returns the association's new id. */
    async replaceAclAssociation(AssociationId: string, NetworkAclId: string, signal?: AbortSignal): Promise<string> {
      const command = new sdk.ReplaceNetworkAclAssociationCommand({ AssociationId, NetworkAclId });
      return (await send(command, signal)).NewAssociationId ?? "";
    },
    async deleteNetworkAcl(NetworkAclId: string, signal?: AbortSignal) {
      await send(new sdk.DeleteNetworkAclCommand({ NetworkAclId }), signal);
    },

    securityGroups: (filters: FilterMap, signal?: AbortSignal): Promise<SecurityGroup[]> =>
      describe(sdk.DescribeSecurityGroupsCommand, { filters, signal }, ({ SecurityGroups = [] }) =>
        SecurityGroups.map(({ GroupId = "", GroupName = "", VpcId = "", Tags }) => ({
          id: GroupId,
          name: GroupName,
          vpc: VpcId,
          tags: tagsOf(Tags),
        })),
      ),
    groupRules: (filters: FilterMap, signal?: AbortSignal): Promise<GroupRules[]> =>
      describe(sdk.DescribeSecurityGroupsCommand, { filters, signal }, ({ SecurityGroups = [] }) =>
        SecurityGroups.map(({ GroupId = "", GroupName = "", IpPermissions = [], IpPermissionsEgress = [] }) => ({
          id: GroupId,
          name: GroupName,
          rules: [
            ...IpPermissions.flatMap((one) => textsOf(one, "in", "from")),
            ...IpPermissionsEgress.flatMap((one) => textsOf(one, "out", "to")),
          ].sort(),
        })),
      ),
    async createSecurityGroup(
      { name, description, vpc, tags }: { name: string; description: string; vpc: string; tags: Tags },
      signal?: AbortSignal,
    ): Promise<string> {
      const TagSpecifications = [{ ResourceType: "security-group" as const, Tags: tagList(tags) }];
      const input = { GroupName: name, Description: description, VpcId: vpc, TagSpecifications };
      return (await send(new sdk.CreateSecurityGroupCommand(input), signal)).GroupId ?? "";
    },
    /** Removes the rules that every new group has: allow all egress, over IPv6 too if the VPC has it. */
    async revokeDefaultEgress(GroupId: string, signal?: AbortSignal) {
      for (const everybody of [{ IpRanges: [{ CidrIp: "0.0.0.0/0" }] }, { Ipv6Ranges: [{ CidrIpv6: "::/0" }] }]) {
        const input = { GroupId, IpPermissions: [{ IpProtocol: allProtocols, ...everybody }] };
        await ignoring("InvalidPermission.NotFound", send(new sdk.RevokeSecurityGroupEgressCommand(input), signal));
      }
    },
    async deleteSecurityGroup(GroupId: string, signal?: AbortSignal) {
      await send(new sdk.DeleteSecurityGroupCommand({ GroupId }), signal);
    },

    /** @param withManaged also those that AWS manages and may hide, such as the nodes of EKS Auto Mode */
    networkInterfaces: (filters: FilterMap, signal?: AbortSignal, withManaged?: true): Promise<NetworkInterface[]> =>
      describe(
        sdk.DescribeNetworkInterfacesCommand,
        { filters, signal, input: { IncludeManagedResources: withManaged } },
        ({ NetworkInterfaces = [] }) =>
          NetworkInterfaces.map(({ NetworkInterfaceId = "", Attachment, VpcId = "", Groups = [], ...owner }) => {
            const groups = Groups.map(({ GroupId = "" }) => GroupId).sort();
            const description = owner.Description || owner.RequesterId;
            return {
              id: NetworkInterfaceId,
              instance: Attachment?.InstanceId,
              vpc: VpcId,
              groups,
              ...(owner.SubnetId && { subnet: owner.SubnetId }),
              ...(owner.AvailabilityZone && { zone: owner.AvailabilityZone }),
              ...(owner.PrivateIpAddress && { address: owner.PrivateIpAddress }),
              ...(description && { description }),
              ...(owner.OwnerId && { account: owner.OwnerId }),
              ...(owner.RequesterId && { requester: owner.RequesterId }),
              ...(owner.InterfaceType && owner.InterfaceType !== "interface" && { type: owner.InterfaceType }),
              ...(owner.TagSet?.length ? { tags: tagsOf(owner.TagSet) } : {}),
              ...(owner.Status === "available" && !owner.RequesterManaged && { isDetached: true as const }),
            };
          }),
      ),
    async setInterfaceGroups(NetworkInterfaceId: string, groups: readonly string[], signal?: AbortSignal) {
      await send(new sdk.ModifyNetworkInterfaceAttributeCommand({ NetworkInterfaceId, Groups: [...groups] }), signal);
    },
  };
}

function toSubnet({
  CidrBlock,
  AvailableIpAddressCount: free,
  Ipv6CidrBlockAssociationSet = [],
  ...subnet
}: SdkSubnet): Subnet {
  const ipv6 = Ipv6CidrBlockAssociationSet.filter((one) => one.Ipv6CidrBlockState?.State !== "disassociated");
  return {
    id: subnet.SubnetId ?? "",
    zone: subnet.AvailabilityZone ?? "",
    vpc: subnet.VpcId ?? "",
    ...(subnet.OwnerId && { owner: subnet.OwnerId }),
    cidrs: [CidrBlock, ...ipv6.map(({ Ipv6CidrBlock }) => Ipv6CidrBlock)].flatMap((cidr) => cidr || []),
    // An IPv6-only subnet has no IPv4 addresses, and needs none.
    ...(CidrBlock && free !== undefined ? { freeAddresses: free } : {}),
  };
}

function toRouteTable({ RouteTableId = "", VpcId = "", Associations = [], Routes = [] }: SdkRouteTable): RouteTable {
  const tied = Associations.filter(({ AssociationState }) => !AssociationState?.State?.startsWith("disassociat"));
  return {
    id: RouteTableId,
    vpc: VpcId,
    isMain: tied.some(({ Main }) => Main),
    subnets: tied.flatMap(({ SubnetId }) => SubnetId ?? []),
    routes: Object.fromEntries(Routes.map((route) => [destinationOf(route), targetOf(route)])),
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

/** EC2 merges rules that differ only in their peers; splitting them makes them comparable. */
function textsOf(
  {
    IpProtocol = "-1",
    FromPort,
    ToPort,
    IpRanges = [],
    Ipv6Ranges = [],
    UserIdGroupPairs = [],
    PrefixListIds = [],
  }: IpPermission,
  way: "in" | "out",
  side: "from" | "to",
): string[] {
  const peers = [
    ...IpRanges.map(({ CidrIp }) => CidrIp),
    ...Ipv6Ranges.map(({ CidrIpv6 }) => CidrIpv6),
    ...UserIdGroupPairs.map(({ GroupId }) => GroupId),
    ...PrefixListIds.map(({ PrefixListId }) => PrefixListId),
  ];
  const ports =
    FromPort === undefined || FromPort === -1 ? "" : ` ${FromPort === ToPort ? FromPort : `${FromPort}-${ToPort}`}`;
  return peers.map((peer) => `${way} ${IpProtocol === "-1" ? "all" : IpProtocol}${ports} ${side} ${peer ?? ""}`);
}

const destinationOf = ({ DestinationCidrBlock, DestinationIpv6CidrBlock, DestinationPrefixListId }: Route): string =>
  DestinationCidrBlock ?? DestinationIpv6CidrBlock ?? DestinationPrefixListId ?? "";

/** A route whose target is gone is reported as `blackhole`. */
function targetOf({
  State,
  DestinationCidrBlock: _4,
  DestinationIpv6CidrBlock: _6,
  DestinationPrefixListId: _list,
  Origin: _origin,
  InstanceOwnerId: _owner,
  IgwFirewall: _firewall,
  ...target
}: Route): string {
  const [id = ""] = [target.InstanceId, ...Object.values(target)].filter((one) => one !== undefined);
  return State === "blackhole" ? `${id} (blackhole)` : id;
}
