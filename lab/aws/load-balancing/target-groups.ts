import type { Cloud } from "../cloud.ts";
import { pageOf, type Action, type Actions } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import { balancerAt, checkName, groupAt, newArn, pairs, readTags, sendersTo, setAttributes } from "./lookup.ts";
import type { HealthCheck, Target, TargetGroup } from "./state.ts";

const usualAttributes = {
  "deregistration_delay.timeout_seconds": "300",
  "load_balancing.cross_zone.enabled": "use_load_balancer_configuration",
};

const checkParameters = [
  "HealthCheckPath",
  "HealthCheckPort",
  "HealthCheckIntervalSeconds",
  "HealthCheckTimeoutSeconds",
  "HealthyThresholdCount",
  "UnhealthyThresholdCount",
  "Matcher",
];

function readCheck(params: Params): HealthCheck {
  const protocol = params.string("HealthCheckProtocol") ?? "HTTP";
  if (protocol !== "HTTP")
    throw new AwsError("InvalidConfigurationRequest", `The lab checks targets by HTTP, and not by ${protocol}`);
  const check = {
    path: params.string("HealthCheckPath") ?? "/",
    port: params.string("HealthCheckPort") ?? "traffic-port",
    intervalSeconds: params.integer("HealthCheckIntervalSeconds", { min: 5, max: 300 }) ?? 30,
    timeoutSeconds: params.integer("HealthCheckTimeoutSeconds", { min: 2, max: 120 }) ?? 5,
    healthyThreshold: params.integer("HealthyThresholdCount", { min: 2, max: 10 }) ?? 5,
    unhealthyThreshold: params.integer("UnhealthyThresholdCount", { min: 2, max: 10 }) ?? 2,
    codes: params.child("Matcher").string("HttpCode") ?? "200",
  };
  if (check.timeoutSeconds >= check.intervalSeconds)
    throw new AwsError("ValidationError", "Health check interval must be greater than the timeout.");
  return check;
}

const createTargetGroup: Action = {
  parameters: ["Name", "Protocol", "Port", "VpcId", "TargetType", "HealthCheckProtocol", "Tags", ...checkParameters],
  accepted: ["ProtocolVersion", "HealthCheckEnabled", "IpAddressType"],
  run(cloud, params) {
    const name = checkName(params.required("Name"), "target group");
    const targetType = params.string("TargetType") ?? "instance";
    if ((params.string("Protocol") ?? "HTTP") !== "HTTP" || (targetType !== "instance" && targetType !== "ip"))
      throw new AwsError(
        "InvalidConfigurationRequest",
        "The lab has target groups for HTTP, of instances or addresses",
      );
    const { groups } = cloud.state.balancing;
    if ([...groups.values()].some((one) => one.name === name))
      throw new AwsError(
        "DuplicateTargetGroupName",
        `A target group with the same name '${name}' exists, but with different settings`,
      );
    const group: TargetGroup = {
      arn: newArn(cloud, `targetgroup/${name}`),
      name,
      port: params.requiredInteger("Port", { min: 1, max: 65_535 }),
      vpcId: params.required("VpcId"),
      targetType,
      check: readCheck(params),
      attributes: new Map(Object.entries(usualAttributes)),
      targets: new Map(),
      tags: readTags(params),
    };
    groups.set(group.arn, group);
    return { TargetGroups: [groupView(cloud, group)] };
  },
};

const describeTargetGroups: Action = {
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
      ({ arn }) => balancer === undefined || sendersTo(cloud, arn).some(({ balancerArn }) => balancerArn === balancer),
    );
    const page = pageOf(
      found.sort((a, b) => (a.arn < b.arn ? -1 : 1)),
      ({ arn }) => arn,
      params.integer("PageSize", { min: 1, max: 400 }) ?? 400,
      params.string("Marker"),
    );
    return { TargetGroups: page.items.map((one) => groupView(cloud, one)), NextMarker: page.nextToken };
  },
};

const describeTargetGroupAttributes: Action = {
  parameters: ["TargetGroupArn"],
  run: (cloud, params) => ({ Attributes: pairs(groupAt(cloud, params.required("TargetGroupArn")).attributes) }),
};

const modifyTargetGroupAttributes: Action = {
  parameters: ["TargetGroupArn", "Attributes"],
  run: (cloud, params) => ({
    Attributes: setAttributes(groupAt(cloud, params.required("TargetGroupArn")).attributes, params),
  }),
};

function groupView(cloud: Cloud, { arn, name, port, vpcId, targetType, check }: TargetGroup): XmlObject {
  return {
    TargetGroupArn: arn,
    TargetGroupName: name,
    Protocol: "HTTP",
    Port: port,
    VpcId: vpcId,
    HealthCheckProtocol: "HTTP",
    HealthCheckPort: check.port,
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
  CreateTargetGroup: createTargetGroup,
  DescribeTargetGroups: describeTargetGroups,
  DescribeTargetGroupAttributes: describeTargetGroupAttributes,
  ModifyTargetGroupAttributes: modifyTargetGroupAttributes,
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

function placeOf(
  { state }: Cloud,
  { id }: Named,
  { targetType }: TargetGroup,
): { readonly address: string; readonly zone: string } {
  if (targetType === "instance") {
    const instance = state.instances.get(id);
    if (instance?.state === "running") return { address: instance.address, zone: instance.zone };
    throw new AwsError(
      "InvalidTarget",
      `The following targets are not in a running state and cannot be registered: '${id}'`,
    );
  }
  // All subnets of the lab are a /24.
  const subnet = [...state.subnets.values()].find(
    ({ cidr }) => cidr !== undefined && id.split(".").slice(0, 3).join(".") === cidr.split(".").slice(0, 3).join("."),
  );
  if (subnet) return { address: id, zone: subnet.zone };
  throw new AwsError("InvalidTarget", `The IP address '${id}' is not within the VPC`);
}

const registerTargets: Action = {
  parameters: ["TargetGroupArn", "Targets"],
  run(cloud, params) {
    const group = groupAt(cloud, params.required("TargetGroupArn"));
    params.requireList("Targets");
    const targets = namedIn(params, group).map((named): Target => ({
      ...named,
      ...placeOf(cloud, named, group),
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
};

const deregisterTargets: Action = {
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
};

const describeTargetHealth: Action = {
  parameters: ["TargetGroupArn", "Targets"],
  accepted: ["Include"],
  run(cloud, params) {
    const group = groupAt(cloud, params.required("TargetGroupArn"));
    const named = namedIn(params, group);
    const notRegistered = ({ id, port }: Named): XmlObject => ({
      Target: { Id: id, Port: port },
      TargetHealth: {
        State: "unused",
        Reason: "Target.NotRegistered",
        Description: "Target is not registered to the target group",
      },
    });
    const views =
      named.length === 0
        ? [...group.targets.values()].map((target) => healthView(group, target))
        : named.map((one) => {
            const target = group.targets.get(keyOf(one));
            return target ? healthView(group, target) : notRegistered(one);
          });
    return { TargetHealthDescriptions: views };
  },
};

function healthView(
  { targetType, check }: TargetGroup,
  { id, port, zone, state, reason, description }: Target,
): XmlObject {
  return {
    Target: { Id: id, Port: port, AvailabilityZone: targetType === "ip" ? zone : undefined },
    HealthCheckPort: check.port === "traffic-port" ? port : Number(check.port),
    TargetHealth: { State: state, Reason: reason, Description: description },
  };
}

export const targetActions: Actions = {
  RegisterTargets: registerTargets,
  DeregisterTargets: deregisterTargets,
  DescribeTargetHealth: describeTargetHealth,
};
