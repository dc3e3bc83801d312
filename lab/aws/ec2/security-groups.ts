import type { Cloud } from "../cloud.ts";
import { newId } from "../ids.ts";
import { ec2Filter, ec2Page, type Actions, type FilterTable } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { FlowRule, SecurityGroup, Vpc } from "../state.ts";
import { networkChanged } from "./enforcement.ts";
import { describeRule, isSameRule, openEgress, openRule, permissionViews, readFlowRules } from "./flow-rules.ts";
import { securityGroupNamed, vpcNamed, vpcsOf } from "./lookup.ts";
import { readTagSpecifications, tagSet } from "./tags.ts";

const mostRules = 60;

/** A new group lets nothing in, and everything out. */
export function addSecurityGroup(
  cloud: Cloud,
  vpc: Vpc,
  given: Pick<SecurityGroup, "name" | "description" | "tags">,
): SecurityGroup {
  const egress = openEgress(vpc.ipv6Cidr !== undefined);
  const group = { ...given, id: newId("sg"), sequence: cloud.nextSequence(), vpcId: vpc.id, ingress: [], egress };
  cloud.state.securityGroups.set(group.id, group);
  return group;
}

function checkName(cloud: Cloud, name: string, vpcId: string): void {
  if (name.startsWith("sg-")) {
    throw invalidParameterValue(
      `Value (${name}) for parameter GroupName is invalid. Group names may not be in the format sg-*.`,
    );
  }
  if (!/^[\w .\-:/()#,@[\]+=&;{}!$*]{1,255}$/.test(name)) {
    throw invalidParameterValue(
      `Value (${name}) for parameter GroupName is invalid. Character sets beyond ASCII are not supported.`,
    );
  }
  if ([...cloud.state.securityGroups.values()].some((group) => group.name === name && group.vpcId === vpcId)) {
    throw new AwsError("InvalidGroup.Duplicate", `The security group '${name}' already exists for VPC '${vpcId}'`);
  }
}

function isNeeded(cloud: Cloud, group: SecurityGroup): boolean {
  const { instances, interfaces, securityGroups } = cloud.state;
  const placed = [...instances.values()].filter(({ state }) => state !== "terminated");
  const isWorn = [...placed, ...interfaces.values()].some(({ securityGroupIds }) =>
    securityGroupIds.includes(group.id),
  );
  const isNamed = [...securityGroups.values()].some(
    (other) =>
      other !== group &&
      [...other.ingress, ...other.egress].some(({ peer }) => "groupId" in peer && peer.groupId === group.id),
  );
  return isWorn || isNamed;
}

const named = (cloud: Cloud, params: Params): SecurityGroup => securityGroupNamed(cloud, params.required("GroupId"));

function ruleLike(rules: readonly FlowRule[], wanted: FlowRule): FlowRule {
  const rule = rules.find((each) => isSameRule(each, wanted));
  if (rule !== undefined) return rule;
  throw new AwsError("InvalidPermission.NotFound", "The specified rule does not exist in this security group.");
}

const filters: FilterTable<SecurityGroup> = {
  "group-id": ({ id }) => [id],
  "group-name": ({ name }) => [name],
  "vpc-id": ({ vpcId }) => [vpcId],
};

const arnOf = (cloud: Cloud, group: SecurityGroup): string =>
  `arn:aws:ec2:${cloud.region}:${cloud.accountId}:security-group/${group.id}`;

function groupView(cloud: Cloud, group: SecurityGroup): XmlObject {
  return {
    ownerId: cloud.accountId,
    groupId: group.id,
    groupName: group.name,
    groupDescription: group.description,
    vpcId: group.vpcId,
    securityGroupArn: arnOf(cloud, group),
    ipPermissions: permissionViews(cloud, group.ingress),
    ipPermissionsEgress: permissionViews(cloud, group.egress),
    tagSet: tagSet(group.tags),
  };
}

export function defaultGroup(vpcId: string, ipv6: boolean): SecurityGroup {
  const id = newId("sg");
  return {
    id,
    sequence: 0,
    name: "default",
    description: "default VPC security group",
    vpcId,
    ingress: [openRule({ groupId: id })],
    egress: openEgress(ipv6),
    tags: new Map(),
  };
}

export const securityGroupActions: Actions = {
  CreateSecurityGroup: {
    parameters: ["GroupName", "GroupDescription", "VpcId", "TagSpecification"],
    run(cloud, params) {
      const name = params.required("GroupName");
      const description = params.required("GroupDescription");
      const vpc = vpcNamed(cloud, params.string("VpcId") ?? cloud.state.vpc.id);
      checkName(cloud, name, vpc.id);
      const tags = readTagSpecifications(params, "security-group");
      const group = addSecurityGroup(cloud, vpc, { name, description, tags });
      return { return: true, groupId: group.id, securityGroupArn: arnOf(cloud, group), tagSet: tagSet(tags) };
    },
  },

  DeleteSecurityGroup: {
    parameters: ["GroupId"],
    run(cloud, params) {
      const group = named(cloud, params);
      if (vpcsOf(cloud.state).some(({ defaultSecurityGroupId }) => defaultSecurityGroupId === group.id)) {
        throw new AwsError(
          "CannotDelete",
          `the specified group: "${group.id}" name: "${group.name}" cannot be deleted by a user`,
        );
      }
      if (isNeeded(cloud, group)) {
        throw new AwsError("DependencyViolation", `resource ${group.id} has a dependent object`);
      }
      cloud.state.securityGroups.delete(group.id);
      return { return: true, groupId: group.id };
    },
  },

  AuthorizeSecurityGroupIngress: {
    parameters: ["GroupId", "IpPermissions"],
    async run(cloud, params) {
      const group = named(cloud, params);
      const rules = readFlowRules(cloud, params);
      const known = group.ingress.find((each) => rules.some((rule) => isSameRule(each, rule)));
      if (known)
        throw new AwsError("InvalidPermission.Duplicate", `the specified rule ${describeRule(known)} already exists`);
      if (group.ingress.length + rules.length > mostRules)
        throw new AwsError(
          "RulesPerSecurityGroupLimitExceeded",
          "The maximum number of rules per security group has been reached.",
        );
      group.ingress = [...group.ingress, ...rules];
      await networkChanged(cloud);
      return { return: true };
    },
  },

  RevokeSecurityGroupEgress: {
    parameters: ["GroupId", "IpPermissions"],
    async run(cloud, params) {
      const group = named(cloud, params);
      const gone = readFlowRules(cloud, params).map((wanted) => ruleLike(group.egress, wanted));
      group.egress = group.egress.filter((rule) => !gone.includes(rule));
      await networkChanged(cloud);
      return { return: true };
    },
  },

  DescribeSecurityGroups: {
    parameters: ["GroupId", "Filter", "MaxResults", "NextToken"],
    run(cloud, params) {
      const wanted = params.strings("GroupId").map((id) => securityGroupNamed(cloud, id));
      const all = wanted.length > 0 ? wanted : [...cloud.state.securityGroups.values()];
      const page = ec2Page(
        params,
        all.filter(ec2Filter(params, filters, (group) => group.tags)).sort((a, b) => a.sequence - b.sequence),
        (group) => group.sequence,
      );
      return { securityGroupInfo: page.items.map((group) => groupView(cloud, group)), nextToken: page.nextToken };
    },
  },
};
