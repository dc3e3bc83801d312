import type { Cloud } from "../cloud.ts";
import { checkId, newId } from "../ids.ts";
import { ec2Filter, ec2Page, type Actions, type FilterTable } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { AclAssociation, NetworkAcl, Vpc } from "../state.ts";
import { entryParameters, entryViews, openEntries, readEntry, readEntryKey, type EntryKey } from "./acl-entries.ts";
import { holdBorder, networkChanged } from "./enforcement.ts";
import { readTagSpecifications, tagSet } from "./tags.ts";
import { vpcNamed, vpcOf } from "./lookup.ts";

/**
 * The quota of 20 in each direction is for IPv4 and IPv6 together, and counts the closing rules: one, and another one
 * for IPv6.
 */
const mostEntries = (cloud: Cloud, acl: NetworkAcl): number => (hasIpv6(vpcOf(cloud, acl)) ? 18 : 19);

function aclNamed(cloud: Cloud, id: string): NetworkAcl {
  checkId("acl", id);
  const acl = cloud.state.networkAcls.get(id);
  if (acl === undefined) throw new AwsError("InvalidNetworkAclID.NotFound", `The networkAcl ID '${id}' does not exist`);
  return acl;
}

const hasIpv6 = ({ ipv6Cidr }: Vpc): boolean => ipv6Cidr !== undefined;

const associationsOf = (cloud: Cloud, acl: NetworkAcl): AclAssociation[] =>
  [...cloud.state.aclAssociations.values()].filter((association) => association.aclId === acl.id);

const isSame = (a: EntryKey, b: EntryKey): boolean => a.ruleNumber === b.ruleNumber && a.egress === b.egress;

function checkEntry(acl: NetworkAcl, key: EntryKey): void {
  if (acl.entries.some((each) => isSame(each, key))) return;
  throw new AwsError(
    "InvalidNetworkAclEntry.NotFound",
    `no ${key.egress ? "egress" : "ingress"} entry with number ${key.ruleNumber}`,
  );
}

function filtersOf(cloud: Cloud): FilterTable<NetworkAcl> {
  return {
    "association.subnet-id": (acl) => associationsOf(cloud, acl).map((each) => each.subnetId),
    default: (acl) => [String(acl.isDefault)],
    "vpc-id": (acl) => [acl.vpcId],
  };
}

function aclView(cloud: Cloud, acl: NetworkAcl): XmlObject {
  return {
    networkAclId: acl.id,
    vpcId: acl.vpcId,
    default: acl.isDefault,
    entrySet: entryViews(acl, hasIpv6(vpcOf(cloud, acl))),
    associationSet: associationsOf(cloud, acl).map(({ id, aclId, subnetId }) => ({
      networkAclAssociationId: id,
      networkAclId: aclId,
      subnetId,
    })),
    tagSet: tagSet(acl.tags),
    ownerId: cloud.accountId,
  };
}

export function defaultAcl(
  vpc: Vpc,
  subnetIds: Iterable<string>,
): { readonly acl: NetworkAcl; readonly associations: Map<string, AclAssociation> } {
  const acl: NetworkAcl = {
    id: newId("acl"),
    sequence: 0,
    vpcId: vpc.id,
    isDefault: true,
    entries: openEntries(hasIpv6(vpc)),
    tags: new Map(),
  };
  const associations = [...subnetIds].map((subnetId) => ({ id: newId("aclassoc"), subnetId, aclId: acl.id }));
  return { acl, associations: new Map(associations.map((each) => [each.subnetId, each])) };
}

export const networkAclActions: Actions = {
  CreateNetworkAcl: {
    parameters: ["VpcId", "TagSpecification"],
    accepted: ["ClientToken"],
    run(cloud, params) {
      const { id: vpcId } = vpcNamed(cloud, params.required("VpcId"));
      const acl: NetworkAcl = {
        id: newId("acl"),
        sequence: cloud.nextSequence(),
        vpcId,
        isDefault: false,
        entries: [],
        tags: readTagSpecifications(params, "network-acl"),
      };
      cloud.state.networkAcls.set(acl.id, acl);
      return { networkAcl: aclView(cloud, acl), clientToken: params.string("ClientToken") };
    },
  },

  DeleteNetworkAcl: {
    parameters: ["NetworkAclId"],
    run(cloud, params) {
      const acl = aclNamed(cloud, params.required("NetworkAclId"));
      if (acl.isDefault) throw invalidParameterValue(`cannot delete default network ACL ${acl.id}`);
      if (associationsOf(cloud, acl).length > 0) {
        throw new AwsError("DependencyViolation", `The networkAcl '${acl.id}' has dependencies and cannot be deleted.`);
      }
      cloud.state.networkAcls.delete(acl.id);
      return { return: true };
    },
  },

  CreateNetworkAclEntry: {
    parameters: entryParameters,
    async run(cloud, params) {
      const acl = aclNamed(cloud, params.required("NetworkAclId"));
      const entry = readEntry(params);
      if (acl.entries.some((each) => isSame(each, entry))) {
        throw new AwsError(
          "NetworkAclEntryAlreadyExists",
          `The network acl entry identified by ${entry.ruleNumber} already exists.`,
        );
      }
      if (acl.entries.filter(({ egress }) => egress === entry.egress).length >= mostEntries(cloud, acl)) {
        throw new AwsError("NetworkAclEntryLimitExceeded", `The limit of entries in ${acl.id} has been reached.`);
      }
      acl.entries = [...acl.entries, entry];
      await networkChanged(cloud);
      return { return: true };
    },
  },

  DeleteNetworkAclEntry: {
    parameters: ["NetworkAclId", "RuleNumber", "Egress"],
    async run(cloud, params) {
      const acl = aclNamed(cloud, params.required("NetworkAclId"));
      const key = readEntryKey(params);
      checkEntry(acl, key);
      acl.entries = acl.entries.filter((each) => !isSame(each, key));
      await networkChanged(cloud);
      return { return: true };
    },
  },

  /** The new association is made in the old one's place, in one step: a subnet is never without an ACL. */
  ReplaceNetworkAclAssociation: {
    parameters: ["AssociationId", "NetworkAclId"],
    async run(cloud, params) {
      const associationId = params.required("AssociationId");
      checkId("aclassoc", associationId);
      const old = [...cloud.state.aclAssociations.values()].find((each) => each.id === associationId);
      if (old === undefined) {
        throw new AwsError("InvalidAssociationID.NotFound", `The association ID '${associationId}' does not exist`);
      }
      const acl = aclNamed(cloud, params.required("NetworkAclId"));
      const before = cloud.state.networkAcls.get(old.aclId)!;
      if (acl.vpcId !== before.vpcId)
        throw new AwsError(
          "InvalidParameterValue",
          `Network ACL ${acl.id} and subnet ${old.subnetId} belong to different networks.`,
        );
      // A restore is a change to an ACL that is older than the current one.
      if (cloud.sabotage.isOn("acl-stays") && acl.sequence < before.sequence) holdBorder(cloud, old.subnetId, before);
      const association: AclAssociation = { id: newId("aclassoc"), subnetId: old.subnetId, aclId: acl.id };
      cloud.state.aclAssociations.set(old.subnetId, association);
      await networkChanged(cloud);
      return { newAssociationId: association.id };
    },
  },

  DescribeNetworkAcls: {
    parameters: ["NetworkAclId", "Filter", "MaxResults", "NextToken"],
    run(cloud, params) {
      const ids = [...new Set(params.strings("NetworkAclId"))];
      const all = ids.length > 0 ? ids.map((id) => aclNamed(cloud, id)) : [...cloud.state.networkAcls.values()];
      const page = ec2Page(
        params,
        all.filter(ec2Filter(params, filtersOf(cloud), (acl) => acl.tags)),
        (acl) => acl.sequence,
      );
      return { networkAclSet: page.items.map((acl) => aclView(cloud, acl)), nextToken: page.nextToken };
    },
  },
};
