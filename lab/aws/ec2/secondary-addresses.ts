import type { Cloud } from "../cloud.ts";
import type { Action, Actions } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Instance } from "../state.ts";
import { addressesOf, freeAddressCount, noFreeAddress, takeAddress } from "./addresses.ts";
import { networkChanged } from "./enforcement.ts";
import { subnetNamed } from "./launch.ts";
import { interfaceNamed } from "./network-interfaces.ts";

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

const assignPrivateIpAddresses: Action = {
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
};

const unassignPrivateIpAddresses: Action = {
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
};

/** Rules first, then routes: no packet finds an address that nobody guards yet. */
async function follow(cloud: Cloud, instance: Instance): Promise<void> {
  await networkChanged(cloud);
  await cloud.hypervisor.routeAddresses(instance.id, instance.secondaryAddresses);
}

export const secondaryAddressActions: Actions = {
  AssignPrivateIpAddresses: assignPrivateIpAddresses,
  UnassignPrivateIpAddresses: unassignPrivateIpAddresses,
};
