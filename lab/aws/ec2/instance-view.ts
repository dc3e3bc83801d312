import type { Cloud } from "../cloud.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Instance, InstanceState } from "../state.ts";
import { ipv6AddressOf } from "./addresses.ts";
import { furtherInterfacesOf, furtherView } from "./further-interface-view.ts";
import { groupSet, interfaceView } from "./network-interfaces.ts";
import { tagSet } from "./tags.ts";

const stateCodes: Readonly<Record<InstanceState, number>> = {
  pending: 0,
  running: 16,
  "shutting-down": 32,
  terminated: 48,
  stopping: 64,
  stopped: 80,
};

export const stateView = (state: InstanceState): XmlObject => ({ code: stateCodes[state], name: state });

/** An instance as DescribeInstances and RunInstances show it. A terminated one has lost its place in the network. */
export function instanceView(cloud: Cloud, instance: Instance): XmlObject {
  const placed = instance.state !== "terminated";
  const dnsName = `ip-${instance.address.replaceAll(".", "-")}.${cloud.region}.compute.internal`;
  return {
    instanceId: instance.id,
    imageId: instance.imageId,
    instanceState: stateView(instance.state),
    privateDnsName: placed ? dnsName : "",
    dnsName: "",
    reason: instance.stateTransitionReason,
    amiLaunchIndex: instance.launchIndex,
    productCodes: [],
    instanceType: instance.instanceType,
    launchTime: instance.launchedAt,
    placement: { availabilityZone: instance.zone, groupName: "", tenancy: "default" },
    monitoring: { state: "disabled" },
    subnetId: placed ? instance.subnetId : undefined,
    vpcId: placed ? instance.vpcId : undefined,
    privateIpAddress: placed ? instance.address : undefined,
    ipv6Address: placed ? ipv6AddressOf(cloud.state, instance) : undefined,
    sourceDestCheck: placed ? true : undefined,
    groupSet: placed ? groupSet(cloud, instance) : [],
    stateReason: instance.state === "running" ? undefined : instance.stateReason && { ...instance.stateReason },
    iamInstanceProfile: instance.profileArn === undefined ? undefined : { arn: instance.profileArn },
    architecture: "x86_64",
    // Such an instance can be stopped. Its root disk is not a volume here: it begins empty each time.
    rootDeviceType: "ebs",
    rootDeviceName: "/dev/xvda",
    blockDeviceMapping: attachmentsOf(cloud, instance),
    virtualizationType: "hvm",
    tagSet: tagSet(instance.tags),
    hypervisor: "xen",
    networkInterfaceSet: placed
      ? [interfaceView(cloud, instance), ...furtherInterfacesOf(cloud, instance).map((one) => furtherView(cloud, one))]
      : [],
    ebsOptimized: false,
  };
}

/** The volumes of an instance as they appear in responses. */
function attachmentsOf(cloud: Cloud, instance: Instance): XmlObject[] {
  const devices: XmlObject[] = [];
  for (const { id, attachment } of cloud.state.volumes.values()) {
    if (attachment?.instanceId !== instance.id) continue;
    const {
      device: deviceName,
      state: status,
      attachedAt: attachTime,
      deleteOnTermination,
      card: ebsCardIndex = 0,
    } = attachment;
    devices.push({ deviceName, ebs: { volumeId: id, status, attachTime, deleteOnTermination, ebsCardIndex } });
  }
  return devices;
}
