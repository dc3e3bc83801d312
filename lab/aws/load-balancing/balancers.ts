import { randomInt } from "node:crypto";
import type { Cloud } from "../cloud.ts";
import { takeAddress } from "../ec2/addresses.ts";
import { newId } from "../ids.ts";
import { pageOf, type Action, type Actions } from "../protocol/action.ts";
import { AwsError, validationError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Subnet } from "../state.ts";
import { balancerAt, checkName, groupAt, newArn, pairs, readTags, setAttributes } from "./lookup.ts";
import type { Listener, LoadBalancer } from "./state.ts";

/**
 * The attributes of an application load balancer that the lab uses. It always sends to all zones; a target group may
 * differ.
 */
const usualAttributes = {
  "load_balancing.cross_zone.enabled": "true",
  "zonal_shift.config.enabled": "false",
};

/** @throws as AWS does: it needs at least two zones, and one subnet in each */
function subnetsIn({ state }: Cloud, params: Params): Subnet[] {
  const ids = [...params.strings("Subnets"), ...params.list("SubnetMappings").map((one) => one.required("SubnetId"))];
  const subnets = ids.map((id) => {
    const subnet = state.subnets.get(id);
    if (subnet) return subnet;
    throw new AwsError("SubnetNotFound", `The subnet ID '${id}' does not exist`);
  });
  if (new Set(subnets.map(({ zone }) => zone)).size < subnets.length)
    throw new AwsError(
      "InvalidConfigurationRequest",
      "A load balancer cannot be attached to multiple subnets in the same Availability Zone",
    );
  if (subnets.length < 2)
    throw validationError("At least two subnets in two different Availability Zones must be specified");
  return subnets;
}

const nodeIn = (cloud: Cloud, subnet: Subnet): LoadBalancer["nodes"][number] => ({
  id: newId("eni"),
  subnetId: subnet.id,
  zone: subnet.zone,
  address: takeAddress(cloud.state, subnet),
});

const createLoadBalancer: Action = {
  parameters: ["Name", "Subnets", "SubnetMappings", "Scheme", "Tags", "Type", "IpAddressType"],
  accepted: ["SecurityGroups"],
  run(cloud, params) {
    const name = checkName(params.required("Name"), "load balancer");
    const type = params.string("Type") ?? "application";
    if (type !== "application" || (params.string("IpAddressType") ?? "ipv4") !== "ipv4")
      throw new AwsError("InvalidConfigurationRequest", "The lab has application load balancers with IPv4 alone");
    const subnets = subnetsIn(cloud, params);
    const { balancers } = cloud.state.balancing;
    const same = [...balancers.values()].find((one) => one.name === name);
    if (same) {
      if (
        same.nodes
          .map(({ subnetId }) => subnetId)
          .sort()
          .join() ===
        subnets
          .map(({ id }) => id)
          .sort()
          .join()
      )
        return { LoadBalancers: [balancerView(cloud, same)] };
      throw new AwsError(
        "DuplicateLoadBalancerName",
        `A load balancer with the same name '${name}' exists, but with different settings`,
      );
    }
    const scheme = params.string("Scheme") === "internal" ? "internal" : "internet-facing";
    const balancer: LoadBalancer = {
      arn: newArn(cloud, `loadbalancer/app/${name}`),
      name,
      dnsName: `${scheme === "internal" ? "internal-" : ""}${name}-${randomInt(1e8, 1e9)}.${cloud.region}.elb.amazonaws.com`,
      createdAt: new Date(),
      scheme,
      vpcId: cloud.state.vpc.id,
      securityGroupIds: params.strings("SecurityGroups"),
      nodes: [],
      attributes: new Map(Object.entries(usualAttributes)),
      tags: readTags(params),
    };
    balancer.nodes = subnets.map((subnet) => nodeIn(cloud, subnet));
    balancers.set(balancer.arn, balancer);
    return { LoadBalancers: [balancerView(cloud, balancer)] };
  },
};

const describeLoadBalancers: Action = {
  parameters: ["LoadBalancerArns", "Names", "PageSize", "Marker"],
  run(cloud, params) {
    const all = [...cloud.state.balancing.balancers.values()];
    const [arns, names] = [params.strings("LoadBalancerArns"), params.strings("Names")];
    const missing = names.find((name) => !all.some((one) => one.name === name));
    if (missing !== undefined) throw new AwsError("LoadBalancerNotFound", `Load balancers '[${missing}]' not found`);
    const named =
      arns.length > 0
        ? arns.map((arn) => balancerAt(cloud, arn))
        : all.filter(({ name }) => names.length === 0 || names.includes(name));
    const page = pageOf(
      named.sort((a, b) => (a.arn < b.arn ? -1 : 1)),
      ({ arn }) => arn,
      params.integer("PageSize", { min: 1, max: 400 }) ?? 400,
      params.string("Marker"),
    );
    return { LoadBalancers: page.items.map((one) => balancerView(cloud, one)), NextMarker: page.nextToken };
  },
};

const describeLoadBalancerAttributes: Action = {
  parameters: ["LoadBalancerArn"],
  run: (cloud, params) => ({ Attributes: pairs(balancerAt(cloud, params.required("LoadBalancerArn")).attributes) }),
};

const modifyLoadBalancerAttributes: Action = {
  parameters: ["LoadBalancerArn", "Attributes"],
  run(cloud, params) {
    const { attributes } = balancerAt(cloud, params.required("LoadBalancerArn"));
    const crossing = params.list("Attributes").find((one) => one.string("Key") === "load_balancing.cross_zone.enabled");
    if (crossing && crossing.string("Value") !== "true")
      throw new AwsError(
        "InvalidConfigurationRequest",
        "Cross-zone load balancing cannot be disabled on an application load balancer; set it on its target groups",
      );
    return { Attributes: setAttributes(attributes, params) };
  },
};

const zonesOf = ({ nodes }: LoadBalancer): XmlObject[] =>
  nodes.map(({ zone, subnetId }) => ({ ZoneName: zone, SubnetId: subnetId, LoadBalancerAddresses: [] }));

function balancerView(cloud: Cloud, balancer: LoadBalancer): XmlObject {
  const { arn, name, dnsName, createdAt, scheme, vpcId, securityGroupIds, nodes } = balancer;
  return {
    LoadBalancerArn: arn,
    DNSName: dnsName,
    CanonicalHostedZoneId: "Z32O12XQLNTSW2",
    CreatedTime: createdAt,
    LoadBalancerName: name,
    Scheme: scheme,
    VpcId: vpcId,
    State: { Code: nodes.every(({ id }) => cloud.balancers.healthOf(id) !== undefined) ? "active" : "provisioning" },
    Type: "application",
    AvailabilityZones: zonesOf(balancer),
    SecurityGroups: securityGroupIds,
    IpAddressType: "ipv4",
  };
}

const createListener: Action = {
  parameters: ["LoadBalancerArn", "Protocol", "Port", "DefaultActions"],
  run(cloud, params) {
    const balancer = balancerAt(cloud, params.required("LoadBalancerArn"));
    params.requireList("DefaultActions");
    const [action, ...more] = params.list("DefaultActions");
    if ((params.string("Protocol") ?? "HTTP") !== "HTTP" || more.length > 0 || action!.required("Type") !== "forward")
      throw new AwsError("InvalidLoadBalancerAction", "The lab's listeners only forward HTTP, to one target group");
    const port = params.requiredInteger("Port", { min: 1, max: 65_535 });
    const { listeners } = cloud.state.balancing;
    if ([...listeners.values()].some((one) => one.balancerArn === balancer.arn && one.port === port))
      throw new AwsError("DuplicateListener", "A listener already exists on this port for this load balancer");
    const listener: Listener = {
      arn: newArn(cloud, `listener/${balancer.arn.split(":loadbalancer/")[1]}`),
      balancerArn: balancer.arn,
      port,
      group: groupAt(cloud, action!.required("TargetGroupArn")).arn,
    };
    listeners.set(listener.arn, listener);
    return { Listeners: [{ ListenerArn: listener.arn, LoadBalancerArn: balancer.arn, Port: port, Protocol: "HTTP" }] };
  },
};

export const balancerActions: Actions = {
  CreateLoadBalancer: createLoadBalancer,
  DescribeLoadBalancers: describeLoadBalancers,
  DescribeLoadBalancerAttributes: describeLoadBalancerAttributes,
  ModifyLoadBalancerAttributes: modifyLoadBalancerAttributes,
  CreateListener: createListener,
};
