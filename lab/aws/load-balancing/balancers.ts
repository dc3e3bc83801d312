import type { Cloud } from "../cloud.ts";
import { pageOf, type Actions } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import type { XmlObject } from "../protocol/xml.ts";
import { balancerAt, pairs, setAttributes } from "./lookup.ts";
import type { LoadBalancer } from "./state.ts";

function balancerView(cloud: Cloud, { arn, name, dnsName, vpcId, nodes }: LoadBalancer): XmlObject {
  return {
    LoadBalancerArn: arn,
    DNSName: dnsName,

    LoadBalancerName: name,
    Scheme: "internet-facing",
    VpcId: vpcId,
    State: { Code: nodes.every(({ id }) => cloud.balancers.healthOf(id) !== undefined) ? "active" : "provisioning" },
    Type: "application",
    AvailabilityZones: nodes.map(({ zone, subnetId }) => ({ ZoneName: zone, SubnetId: subnetId })),

    IpAddressType: "ipv4",
  };
}

export const balancerActions: Actions = {
  DescribeLoadBalancers: {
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
  },

  DescribeLoadBalancerAttributes: {
    parameters: ["LoadBalancerArn"],
    run: (cloud, params) => ({ Attributes: pairs(balancerAt(cloud, params.required("LoadBalancerArn")).attributes) }),
  },

  ModifyLoadBalancerAttributes: {
    parameters: ["LoadBalancerArn", "Attributes"],
    run(cloud, params) {
      const { attributes } = balancerAt(cloud, params.required("LoadBalancerArn"));
      const crossing = params
        .list("Attributes")
        .find((one) => one.string("Key") === "load_balancing.cross_zone.enabled");
      if (crossing && crossing.string("Value") !== "true")
        throw new AwsError(
          "InvalidConfigurationRequest",
          "Cross-zone load balancing cannot be disabled on an application load balancer; set it on its target groups",
        );
      return { Attributes: setAttributes(attributes, params) };
    },
  },
};
