import type { Cloud } from "../cloud.ts";
import type { Action, Actions } from "../protocol/action.ts";
import { AwsError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import { groupAt } from "./lookup.ts";
import type { Target, TargetGroup } from "./state.ts";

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

/** Where a target is. @throws `InvalidTarget` when it is nowhere in the VPC */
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
