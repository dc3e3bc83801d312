import type { Cloud } from "../cloud.ts";
import { pageOf, type Actions } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import { balancerAt, groupAt, pairs, sendersTo, setAttributes } from "./lookup.ts";
import type { Target, TargetGroup } from "./state.ts";

function groupView(cloud: Cloud, { arn, name, port, vpcId, targetType, check }: TargetGroup): XmlObject {
  return {
    TargetGroupArn: arn,
    TargetGroupName: name,
    Protocol: "HTTP",
    Port: port,
    VpcId: vpcId,
    HealthCheckProtocol: "HTTP",
    HealthCheckPort: "traffic-port",
    HealthCheckEnabled: true,
    HealthCheckIntervalSeconds: check.intervalSeconds,
    HealthCheckTimeoutSeconds: check.timeoutSeconds,
    HealthyThresholdCount: check.healthyThreshold,
    UnhealthyThresholdCount: check.unhealthyThreshold,
    HealthCheckPath: check.path,
    Matcher: { HttpCode: check.codes },
    LoadBalancerArns: [...new Set(sendersTo(cloud, arn).map(({ balancerArn }) => balancerArn))],
    TargetType: targetType,
    ProtocolVersion: "HTTP1",
    IpAddressType: "ipv4",
  };
}

export const targetGroupActions: Actions = {
  DescribeTargetGroups: {
    parameters: ["LoadBalancerArn", "TargetGroupArns", "Names", "PageSize", "Marker"],
    run(cloud, params) {
      const all = [...cloud.state.balancing.groups.values()];
      const [arns, names, of] = [
        params.strings("TargetGroupArns"),
        params.strings("Names"),
        params.string("LoadBalancerArn"),
      ];
      if (names.some((name) => !all.some((one) => one.name === name)))
        throw new AwsError("TargetGroupNotFound", "One or more target groups not found");
      const balancer = of === undefined ? undefined : balancerAt(cloud, of).arn;
      const named =
        arns.length > 0
          ? arns.map((arn) => groupAt(cloud, arn))
          : all.filter(({ name }) => names.length === 0 || names.includes(name));
      const found = named.filter(
        ({ arn }) =>
          balancer === undefined || sendersTo(cloud, arn).some(({ balancerArn }) => balancerArn === balancer),
      );
      const page = pageOf(
        found.sort((a, b) => (a.arn < b.arn ? -1 : 1)),
        ({ arn }) => arn,
        params.integer("PageSize", { min: 1, max: 400 }) ?? 400,
        params.string("Marker"),
      );
      return { TargetGroups: page.items.map((one) => groupView(cloud, one)), NextMarker: page.nextToken };
    },
  },

  DescribeTargetGroupAttributes: {
    parameters: ["TargetGroupArn"],
    run: (cloud, params) => ({ Attributes: pairs(groupAt(cloud, params.required("TargetGroupArn")).attributes) }),
  },

  ModifyTargetGroupAttributes: {
    parameters: ["TargetGroupArn", "Attributes"],
    run: (cloud, params) => ({
      Attributes: setAttributes(groupAt(cloud, params.required("TargetGroupArn")).attributes, params),
    }),
  },
};

interface Named {
  readonly id: string;
  readonly port: number;
}

const keyOf = ({ id, port }: Named): string => `${id}:${port}`;

function namedIn(params: Params, group: TargetGroup): Named[] {
  return params.list("Targets").map((target) => ({
    id: target.required("Id"),
    port: target.integer("Port", { min: 1, max: 65_535 }) ?? group.port,
  }));
}

function placeOf({ state }: Cloud, { id }: Named): { readonly address: string; readonly zone: string } {
  // All subnets of the lab are a /24.
  const subnet = [...state.subnets.values()].find(
    ({ cidr }) => cidr !== undefined && id.split(".").slice(0, 3).join(".") === cidr.split(".").slice(0, 3).join("."),
  );
  if (subnet) return { address: id, zone: subnet.zone };
  throw new AwsError("InvalidTarget", `The IP address '${id}' is not within the VPC`);
}

function healthView({ targetType }: TargetGroup, { id, port, zone, state, reason, description }: Target): XmlObject {
  return {
    Target: { Id: id, Port: port, AvailabilityZone: targetType === "ip" ? zone : undefined },
    HealthCheckPort: port,
    TargetHealth: { State: state, Reason: reason, Description: description },
  };
}

export const targetActions: Actions = {
  RegisterTargets: {
    parameters: ["TargetGroupArn", "Targets"],
    run(cloud, params) {
      const group = groupAt(cloud, params.required("TargetGroupArn"));
      params.requireList("Targets");
      const targets = namedIn(params, group).map((named): Target => ({
        ...named,
        ...placeOf(cloud, named),
        state: "initial",
        reason: "Elb.RegistrationInProgress",
        description: "Target registration is in progress",
        goneAtMs: undefined,
      }));
      for (const target of targets) {
        const before = group.targets.get(keyOf(target));
        // An existing target is unchanged; a draining one is registered again.
        if (before === undefined || before.state === "draining") group.targets.set(keyOf(target), target);
      }
      return {};
    },
  },

  DeregisterTargets: {
    parameters: ["TargetGroupArn", "Targets"],
    run(cloud, params) {
      const group = groupAt(cloud, params.required("TargetGroupArn"));
      params.requireList("Targets");
      const delayMs = Number(group.attributes.get("deregistration_delay.timeout_seconds")) * 1_000;
      for (const named of namedIn(params, group)) {
        const target = group.targets.get(keyOf(named));
        if (!target || target.state === "draining") continue;
        Object.assign(target, {
          state: "draining",
          reason: "Target.DeregistrationInProgress",
          description: "Target deregistration is in progress",
          goneAtMs: Date.now() + delayMs,
        });
      }
      return {};
    },
  },

  DescribeTargetHealth: {
    parameters: ["TargetGroupArn"],
    run(cloud, params) {
      const group = groupAt(cloud, params.required("TargetGroupArn"));
      return { TargetHealthDescriptions: [...group.targets.values()].map((target) => healthView(group, target)) };
    },
  },
};
