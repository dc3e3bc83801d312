import { randomBytes } from "node:crypto";
import type { Cloud } from "../cloud.ts";
import { AwsError, validationError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { Xml } from "../protocol/xml.ts";
import type { Attributes, Listener, LoadBalancer, TargetGroup } from "./state.ts";

export const newArn = ({ region, accountId }: Cloud, path: string): string =>
  `arn:aws:elasticloadbalancing:${region}:${accountId}:${path}/${randomBytes(8).toString("hex")}`;

export function balancerAt({ state }: Cloud, arn: string): LoadBalancer {
  const found = state.balancing.balancers.get(arn);
  if (found) return found;
  throw new AwsError("LoadBalancerNotFound", `Load balancer '${arn}' not found`);
}

export function groupAt({ state }: Cloud, arn: string): TargetGroup {
  const found = state.balancing.groups.get(arn);
  if (found) return found;
  throw new AwsError("TargetGroupNotFound", "One or more target groups not found");
}

export const sendersTo = ({ state }: Cloud, group: string): Listener[] =>
  [...state.balancing.listeners.values()].filter((listener) => listener.group === group);

export const readTags = (params: Params): Map<string, string> =>
  new Map(params.list("Tags").map((tag) => [tag.required("Key"), tag.string("Value") ?? ""]));

export const pairs = (values: ReadonlyMap<string, string>): Xml => [...values].map(([Key, Value]) => ({ Key, Value }));

/** All or nothing: an unknown key is a `ValidationError`. */
export function setAttributes(attributes: Attributes, params: Params): Xml {
  params.requireList("Attributes");
  const wanted = params
    .list("Attributes")
    .map((one): [string, string] => [one.required("Key"), one.string("Value") ?? ""]);
  const unknown = wanted.find(([key]) => !attributes.has(key));
  if (unknown) throw validationError(`The attribute key '${unknown[0]}' is not recognized`);
  for (const [key, value] of wanted) attributes.set(key, value);
  return pairs(attributes);
}
