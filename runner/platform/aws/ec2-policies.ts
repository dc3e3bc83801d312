import type { IpPermission, Route } from "@aws-sdk/client-ec2";
import { onceEach, pagesOf, type Ec2Connection, type FilterMap } from "./ec2-connection.ts";

/** A security group with its rules. */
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
  /** Where packets go, by their destination. */
  readonly routes: Readonly<Record<string, string>>;
}

/** What decides which packets pass, besides network ACLs. The calls throw as {@link Ec2Connection.call} does. */
export interface Ec2Policies {
  groupRules(filters: FilterMap, signal?: AbortSignal): Promise<GroupRules[]>;
  routeTables(filters: FilterMap, signal?: AbortSignal): Promise<RouteTable[]>;
}

const pageSize = { groups: 1000, tables: 100 };

export function policyCalls({ sdk, client, call }: Ec2Connection): Ec2Policies {
  return {
    groupRules: (filters, signal) =>
      call("DescribeSecurityGroups", signal, async (options) => {
        const found: GroupRules[] = [];
        for await (const page of pagesOf(filters, (input) =>
          sdk.paginateDescribeSecurityGroups({ client, pageSize: pageSize.groups }, input, options),
        )) {
          for (const {
            GroupId = "",
            GroupName = "",
            IpPermissions = [],
            IpPermissionsEgress = [],
          } of page.SecurityGroups ?? []) {
            const rules = [
              ...IpPermissions.flatMap((one) => textsOf(one, "in", "from")),
              ...IpPermissionsEgress.flatMap((one) => textsOf(one, "out", "to")),
            ];
            found.push({ id: GroupId, name: GroupName, rules: rules.sort() });
          }
        }
        return onceEach(found);
      }),
    routeTables: (filters, signal) =>
      call("DescribeRouteTables", signal, async (options) => {
        const found: RouteTable[] = [];
        for await (const page of pagesOf(filters, (input) =>
          sdk.paginateDescribeRouteTables({ client, pageSize: pageSize.tables }, input, options),
        )) {
          for (const { RouteTableId = "", VpcId = "", Associations = [], Routes = [] } of page.RouteTables ?? []) {
            const tied = Associations.filter(
              ({ AssociationState }) => !AssociationState?.State?.startsWith("disassociat"),
            );
            found.push({
              id: RouteTableId,
              vpc: VpcId,
              isMain: tied.some(({ Main }) => Main),
              subnets: tied.flatMap(({ SubnetId }) => SubnetId ?? []),
              routes: Object.fromEntries(Routes.map((route) => [destinationOf(route), targetOf(route)])),
            });
          }
        }
        return onceEach(found);
      }),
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
  ...target
}: Route): string {
  const [id = ""] = [target.InstanceId, ...Object.values(target)].filter((one) => one !== undefined);
  return State === "blackhole" ? `${id} (blackhole)` : id;
}
