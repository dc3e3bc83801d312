import type { Cloud } from "../cloud.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { FurtherInterface, Instance } from "../state.ts";

/** An instance's secondary interfaces, in device order. */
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
    groupSet: securityGroupIds.map((groupId) => ({
      groupId,
      groupName: cloud.state.securityGroups.get(groupId)?.name,
    })),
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
