import { newId } from "../ids.ts";
import type { Actions } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { FurtherInterface, Instance } from "../state.ts";
import { instancesNamed } from "./describe-instances.ts";
import { furtherInterfacesOf, furtherView } from "./network-interfaces.ts";
import { subnetNamed } from "./launch.ts";
import { checkGroups, vpcOf } from "./lookup.ts";

export const furtherInterfaceActions: Actions = {
  AttachNetworkInterface: {
    parameters: ["NetworkInterfaceId", "InstanceId", "DeviceIndex"],
    run(cloud, params) {
      const one = cloud.state.interfaces.get(params.required("NetworkInterfaceId"));
      if (!one)
        throw new AwsError(
          "InvalidNetworkInterfaceID.NotFound",
          `The networkInterface ID '${params.string("NetworkInterfaceId")}' does not exist`,
        );
      const [instance] = instancesNamed(cloud, [params.required("InstanceId")]) as [Instance];
      const deviceIndex = params.requiredInteger("DeviceIndex");
      if (one.attachment) throw new AwsError("InvalidNetworkInterface.InUse", `Interface: [${one.id}] in use.`);
      if (one.zone !== instance.zone)
        throw new AwsError(
          "InvalidParameterCombination",
          "You may not attach a network interface to an instance if they are not in the same availability zone",
        );
      if (
        deviceIndex === 0 ||
        furtherInterfacesOf(cloud, instance).some(({ attachment }) => attachment?.deviceIndex === deviceIndex)
      ) {
        throw invalidParameterValue(
          `Instance '${instance.id}' already has an interface attached at device index '${deviceIndex}'.`,
        );
      }
      const attachment = { id: newId("eni-attach"), instanceId: instance.id, deviceIndex };
      cloud.state.interfaces.set(one.id, { ...one, attachment });
      return { attachmentId: attachment.id, networkCardIndex: 0 };
    },
  },

  /**
   * The lab's machines have one IPv4 interface: a secondary one can only be in an IPv6-only subnet, and carries no
   * packets.
   */
  CreateNetworkInterface: {
    parameters: ["SubnetId", "SecurityGroupId", "Description"],
    accepted: ["ClientToken"],
    run(cloud, params) {
      const subnet = subnetNamed(cloud, params.required("SubnetId"));
      if (subnet.cidr !== undefined)
        throw invalidParameterValue(
          `the lab only has extra interfaces in IPv6-only subnets, and ${subnet.id} has IPv4`,
        );
      const groups = params.strings("SecurityGroupId");
      const sequence = cloud.nextSequence();
      const made: FurtherInterface = {
        id: newId("eni"),
        sequence,
        subnetId: subnet.id,
        vpcId: subnet.vpcId,
        zone: subnet.zone,
        address: subnet.ipv6Cidr!.replace("/64", sequence.toString(16)),
        description: params.string("Description") ?? "",
        securityGroupIds: checkGroups(
          cloud,
          groups.length > 0 ? groups : [vpcOf(cloud, subnet).defaultSecurityGroupId],
          subnet,
        ),
        attachment: undefined,
      };
      cloud.state.interfaces.set(made.id, made);
      return { networkInterface: furtherView(cloud, made) };
    },
  },
};
