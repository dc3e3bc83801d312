import type { Action, Actions } from "../protocol/action.ts";
import type { Cloud } from "../cloud.ts";
import { AwsError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import { balancerAt, groupAt, listenerAt, newArn, readTags } from "./lookup.ts";
import type { Listener } from "./state.ts";

const ports = { min: 1, max: 65_535 };

/** The one default action of a listener: to a target group, or a fixed response. */
function readAction(cloud: Cloud, params: Params): Listener["action"] {
  params.requireList("DefaultActions");
  const [action, ...more] = params.list("DefaultActions");
  const type = action!.required("Type");
  if (more.length > 0 || !["forward", "fixed-response"].includes(type))
    throw new AwsError("InvalidLoadBalancerAction", "The lab has listeners with one action, forward or fixed-response");
  if (type === "fixed-response") {
    const config = action!.child("FixedResponseConfig");
    return {
      status: Number(config.required("StatusCode")),
      contentType: config.string("ContentType") ?? "text/plain",
      body: config.string("MessageBody") ?? "",
    };
  }
  const [weighted, ...others] = action!.child("ForwardConfig").list("TargetGroups");
  if (others.length > 0)
    throw new AwsError("InvalidLoadBalancerAction", "The lab has listeners that forward to one target group");
  return { group: groupAt(cloud, action!.string("TargetGroupArn") ?? weighted?.string("TargetGroupArn") ?? "").arn };
}

function checkProtocol(params: Params): void {
  if ((params.string("Protocol") ?? "HTTP") !== "HTTP")
    throw new AwsError("UnsupportedProtocol", "The lab has listeners for HTTP alone");
}

const createListener: Action = {
  parameters: ["LoadBalancerArn", "Protocol", "Port", "DefaultActions", "Tags"],
  run(cloud, params) {
    const balancer = balancerAt(cloud, params.required("LoadBalancerArn"));
    checkProtocol(params);
    const port = params.requiredInteger("Port", ports);
    const { listeners } = cloud.state.balancing;
    if ([...listeners.values()].some((one) => one.balancerArn === balancer.arn && one.port === port))
      throw new AwsError("DuplicateListener", "A listener already exists on this port for this load balancer");
    const listener: Listener = {
      arn: newArn(cloud, `listener/${balancer.arn.split(":loadbalancer/")[1]}`),
      balancerArn: balancer.arn,
      port,
      action: readAction(cloud, params),
      tags: readTags(params),
    };
    listeners.set(listener.arn, listener);
    return { Listeners: [listenerView(listener)] };
  },
};

const describeListeners: Action = {
  parameters: ["LoadBalancerArn", "ListenerArns", "PageSize", "Marker"],
  run(cloud, params) {
    const arns = params.strings("ListenerArns");
    const of = arns.length > 0 ? undefined : balancerAt(cloud, params.required("LoadBalancerArn")).arn;
    const found =
      of === undefined
        ? arns.map((arn) => listenerAt(cloud, arn))
        : [...cloud.state.balancing.listeners.values()].filter(({ balancerArn }) => balancerArn === of);
    return { Listeners: found.map(listenerView) };
  },
};

const modifyListener: Action = {
  parameters: ["ListenerArn", "Protocol", "Port", "DefaultActions"],
  run(cloud, params) {
    const listener = listenerAt(cloud, params.required("ListenerArn"));
    checkProtocol(params);
    const port = params.integer("Port", ports) ?? listener.port;
    const action = params.has("DefaultActions") ? readAction(cloud, params) : listener.action;
    Object.assign(listener, { port, action });
    return { Listeners: [listenerView(listener)] };
  },
};

const deleteListener: Action = {
  parameters: ["ListenerArn"],
  run(cloud, params) {
    cloud.state.balancing.listeners.delete(listenerAt(cloud, params.required("ListenerArn")).arn);
    return {};
  },
};

function listenerView({ arn, balancerArn, port, action }: Listener): XmlObject {
  const view =
    "group" in action
      ? {
          Type: "forward",
          TargetGroupArn: action.group,
          ForwardConfig: { TargetGroups: [{ TargetGroupArn: action.group, Weight: 1 }] },
        }
      : {
          Type: "fixed-response",
          FixedResponseConfig: {
            StatusCode: String(action.status),
            ContentType: action.contentType,
            MessageBody: action.body,
          },
        };
  return { ListenerArn: arn, LoadBalancerArn: balancerArn, Port: port, Protocol: "HTTP", DefaultActions: [view] };
}

export const listenerActions: Actions = {
  CreateListener: createListener,
  DescribeListeners: describeListeners,
  ModifyListener: modifyListener,
  DeleteListener: deleteListener,
};
