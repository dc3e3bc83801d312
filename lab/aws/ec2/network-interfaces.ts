import type { Cloud } from "../cloud.ts";
import { checkId } from "../ids.ts";
import { ec2Filter, ec2Page, type Actions, type FilterTable } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { FurtherInterface, Instance } from "../state.ts";
import { addressesOf, freeAddressCount, ipv6AddressOf, noFreeAddress, takeAddress } from "./addresses.ts";
import { holdGroups, networkChanged } from "./enforcement.ts";
import { subnetNamed } from "./launch.ts";
import { checkGroups } from "./lookup.ts";

const interfacesOf = (cloud: Cloud): Instance[] =>
  [...cloud.state.instances.values()].filter((instance) => instance.state !== "terminated");

function interfaceNamed(cloud: Cloud, id: string): Instance {
  const all = interfacesOf(cloud).map((instance) => ({ id: instance.interfaceId, instance }));
  return checkThere(id, all).instance;
}

function checkThere<T extends { readonly id: string }>(id: string, all: readonly T[]): T {
  checkId("eni", id);
  const found = all.find((one) => one.id === id);
  if (found) return found;
  throw new AwsError("InvalidNetworkInterfaceID.NotFound", `The networkInterface ID '${id}' does not exist`);
}

/** Resolves once the new groups apply to new connections. */
async function changeGroups(cloud: Cloud, instance: Instance, groupIds: readonly string[]): Promise<void> {
  if (groupIds.length === 0) {
    throw new AwsError("InvalidParameterCombination", "You must specify at least one security group");
  }
  const groups = checkGroups(cloud, groupIds, cloud.state.subnets.get(instance.subnetId));
  const age = (ids: readonly string[]): number =>
    Math.max(...ids.map((id) => cloud.state.securityGroups.get(id)?.sequence ?? 0));
  // A restore is a change to groups that are older than the current ones.
  const isBack = age(groups) < age(instance.securityGroupIds);
  if (isBack && cloud.sabotage.isOn("groups-stay")) holdGroups(cloud, instance);
  instance.securityGroupIds = groups;
  await networkChanged(cloud);
}

/** An instance's interface, or one that an AWS service created. */
interface Listed {
  readonly id: string;
  readonly zone: string;
  readonly subnetId: string;
  readonly vpcId: string;
  readonly securityGroupIds: readonly string[];
  readonly description: string;
  readonly attachment?: { readonly id: string; readonly instanceId: string } | undefined;
  readonly isOfService?: true;
  readonly view: XmlObject;
}

const filters: FilterTable<Listed> = {
  "attachment.instance-id": ({ attachment }) => [attachment?.instanceId],
  "availability-zone": ({ zone }) => [zone],
  description: ({ description }) => [description],
  "group-id": ({ securityGroupIds }) => securityGroupIds,
  "network-interface-id": ({ id }) => [id],
  "subnet-id": ({ subnetId }) => [subnetId],
};

function allInterfaces(cloud: Cloud): Listed[] {
  const firsts = interfacesOf(cloud).map((instance): Listed => {
    const { interfaceId: id, interfaceAttachmentId, zone, subnetId, vpcId, securityGroupIds } = instance;
    return {
      id,
      zone,
      subnetId,
      vpcId,
      securityGroupIds,
      description: "",
      attachment: { id: interfaceAttachmentId, instanceId: instance.id },
      view: interfaceView(cloud, instance),
    };
  });
  const further = [...cloud.state.interfaces.values()].map((one): Listed => ({
    ...one,
    view: furtherView(cloud, one),
  }));
  return [...firsts, ...further, ...balancerInterfaces(cloud)];
}

/** AWS's own machines have interfaces, too: only their descriptions tell whose they are. */
function balancerInterfaces({ state, accountId }: Cloud): Listed[] {
  return [...state.balancing.balancers.values()].flatMap(({ arn, nodes }) => {
    const description = `ELB ${arn.split(":loadbalancer/")[1]}`;
    return nodes.map(({ id, zone, subnetId, address }): Listed => ({
      id,
      zone,
      subnetId,
      vpcId: state.vpc.id,
      securityGroupIds: [],
      description,
      isOfService: true,
      view: {
        networkInterfaceId: id,
        subnetId,
        vpcId: state.vpc.id,
        description,
        ownerId: accountId,
        requesterId: "amazon-elb",
        status: "in-use",
        privateIpAddress: address,
        privateIpAddressesSet: [{ privateIpAddress: address, primary: true }],
        groupSet: [],
        interfaceType: "interface",
      },
    }));
  });
}

export function groupSet(cloud: Cloud, { securityGroupIds }: Pick<Instance, "securityGroupIds">): XmlObject[] {
  return securityGroupIds.map((groupId) => ({ groupId, groupName: cloud.state.securityGroups.get(groupId)?.name }));
}

export function interfaceView(cloud: Cloud, instance: Instance): XmlObject {
  const ipv6Address = ipv6AddressOf(cloud.state, instance);
  const dnsName = (address: string): string => `ip-${address.replaceAll(".", "-")}.${cloud.region}.compute.internal`;
  return {
    networkInterfaceId: instance.interfaceId,
    subnetId: instance.subnetId,
    vpcId: instance.vpcId,
    description: "",
    ownerId: cloud.accountId,
    status: "in-use",
    privateIpAddress: instance.address,
    privateDnsName: dnsName(instance.address),
    sourceDestCheck: true,
    groupSet: groupSet(cloud, instance),
    attachment: {
      attachmentId: instance.interfaceAttachmentId,
      instanceId: instance.id,
      instanceOwnerId: cloud.accountId,
      deviceIndex: 0,
      status: "attached",
      attachTime: instance.launchedAt,
      deleteOnTermination: true,
    },
    privateIpAddressesSet: addressesOf(instance).map((address, index) => ({
      privateIpAddress: address,
      privateDnsName: dnsName(address),
      primary: index === 0,
    })),
    ipv6AddressesSet: ipv6Address === undefined ? [] : [{ ipv6Address, isPrimaryIpv6: false }],
    interfaceType: "interface",
  };
}

export const networkInterfaceActions: Actions = {
  DescribeNetworkInterfaces: {
    parameters: ["NetworkInterfaceId", "Filter", "MaxResults", "NextToken"],
    accepted: ["IncludeManagedResources"],
    run(cloud, params) {
      const ids = [...new Set(params.strings("NetworkInterfaceId"))];
      const all = allInterfaces(cloud);
      for (const id of ids) checkThere(id, all);
      const page = ec2Page(
        params,
        all
          .filter(({ id }) => ids.length === 0 || ids.includes(id))
          .filter(ec2Filter(params, filters, () => new Map()))
          .sort((a, b) => (a.id < b.id ? -1 : 1)),
        ({ id }) => id,
      );
      return {
        networkInterfaceSet: page.items.map(({ view, zone, isOfService = false }) => ({
          ...view,
          availabilityZone: zone,
          requesterManaged: isOfService,
          tagSet: [],
        })),
        nextToken: page.nextToken,
      };
    },
  },

  ModifyNetworkInterfaceAttribute: {
    parameters: ["NetworkInterfaceId", "SecurityGroupId"],
    async run(cloud, params) {
      const id = params.required("NetworkInterfaceId");
      const groups = params.strings("SecurityGroupId");
      const further = cloud.state.interfaces.get(id);
      if (further)
        cloud.state.interfaces.set(id, {
          ...further,
          securityGroupIds: checkGroups(cloud, groups, cloud.state.subnets.get(further.subnetId)),
        });
      else await changeGroups(cloud, interfaceNamed(cloud, id), groups);
      return { return: true };
    },
  },
};

export const furtherInterfacesOf = ({ state }: Cloud, { id, state: is }: Instance): FurtherInterface[] =>
  is === "terminated"
    ? []
    : [...state.interfaces.values()]
        .filter(({ attachment }) => attachment?.instanceId === id)
        .sort((a, b) => a.attachment!.deviceIndex - b.attachment!.deviceIndex);

export function furtherView(
  cloud: Cloud,
  { id, subnetId, vpcId, address, description, securityGroupIds, attachment }: FurtherInterface,
): XmlObject {
  return {
    networkInterfaceId: id,
    subnetId,
    vpcId,
    description,
    ownerId: cloud.accountId,
    status: attachment ? "in-use" : "available",
    sourceDestCheck: true,
    groupSet: groupSet(cloud, { securityGroupIds }),
    attachment: attachment && {
      attachmentId: attachment.id,
      instanceId: attachment.instanceId,
      instanceOwnerId: cloud.accountId,
      deviceIndex: attachment.deviceIndex,
      status: "attached",
      deleteOnTermination: false,
    },
    privateIpAddressesSet: [],
    ipv6AddressesSet: [{ ipv6Address: address, isPrimaryIpv6: false }],
    interfaceType: "interface",
  };
}

/**
 * How many addresses one interface can have, the primary one included: EC2's figures for the types that the lab uses.
 */
const addressLimits: Readonly<Record<string, number>> = {
  "t3.medium": 6,
  "t3.large": 12,
  "m4.large": 10,
  "m4.xlarge": 15,
  "m4.2xlarge": 15,
  "m4.4xlarge": 30,
  "m5.large": 10,
  "m5.xlarge": 15,
  "m5.4xlarge": 30,
};
const usualLimit = 10;

/** Rules first, then routes, so that no packet reaches an unguarded address. */
async function follow(cloud: Cloud, instance: Instance): Promise<void> {
  await networkChanged(cloud);
  await cloud.hypervisor.routeAddresses(instance.id, instance.secondaryAddresses);
}

export const secondaryAddressActions: Actions = {
  AssignPrivateIpAddresses: {
    parameters: ["NetworkInterfaceId", "SecondaryPrivateIpAddressCount"],
    async run(cloud, params) {
      const instance = interfaceNamed(cloud, params.required("NetworkInterfaceId"));
      const count = params.requiredInteger("SecondaryPrivateIpAddressCount", { min: 1 });
      if (addressesOf(instance).length + count > (addressLimits[instance.instanceType] ?? usualLimit))
        throw new AwsError("PrivateIpAddressLimitExceeded", "Number of private addresses will exceed limit.");
      const subnet = subnetNamed(cloud, instance.subnetId);
      // All or nothing.
      if (freeAddressCount(cloud.state, subnet) < count) throw noFreeAddress(subnet);
      const assigned = Array.from({ length: count }, () => takeAddress(cloud.state, subnet));
      instance.secondaryAddresses = [...instance.secondaryAddresses, ...assigned];
      await follow(cloud, instance);
      return {
        networkInterfaceId: instance.interfaceId,
        assignedPrivateIpAddressesSet: assigned.map((privateIpAddress) => ({ privateIpAddress })),
        assignedIpv4PrefixSet: [],
        return: true,
      };
    },
  },

  UnassignPrivateIpAddresses: {
    parameters: ["NetworkInterfaceId", "PrivateIpAddress"],
    async run(cloud, params) {
      const instance = interfaceNamed(cloud, params.required("NetworkInterfaceId"));
      params.requireList("PrivateIpAddress");
      const addresses = params.strings("PrivateIpAddress");
      if (addresses.includes(instance.address)) {
        throw invalidParameterValue(`Primary IP address ${instance.address} cannot be unassigned`);
      }
      if (!addresses.every((address) => instance.secondaryAddresses.includes(address))) {
        throw invalidParameterValue(
          `Some of the specified addresses are not assigned to interface ${instance.interfaceId}`,
        );
      }
      instance.secondaryAddresses = instance.secondaryAddresses.filter((address) => !addresses.includes(address));
      await follow(cloud, instance);
      return { return: true };
    },
  },
};
