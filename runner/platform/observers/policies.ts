/** Which NetworkPolicy would keep an observer from a Service. Where that can't be told, none is named. */
import type { Labels } from "../../core/index.ts";
import {
  allowancesOf,
  allowsPort,
  mayAllowPeer,
  policyIsolates,
  type PolicyType,
} from "../../kubernetes-model/index.ts";
import type { V1NetworkPolicy } from "../kubernetes/index.ts";
import { observerLabels } from "../machines/index.ts";
import { observerPort } from "./way.ts";

/** The pods behind one port of a Service. */
export interface Destination {
  readonly namespace: string;
  readonly name: string;
  readonly podLabels: Labels | undefined;
  readonly targetPort: number;
  readonly targetName: string | undefined;
}

interface Side {
  readonly namespace: string;
  readonly labels: Labels;
}

const labelled = `pods labelled app.kubernetes.io/component=${observerLabels["app.kubernetes.io/component"]}`;
const namesOf = (policies: readonly V1NetworkPolicy[]): string =>
  `NetworkPolicy ${policies.map(({ metadata }) => metadata?.name).join(", ")}`;

/**
 * @param policies of both namespaces
 * @param tunnelPort where a mesh sends the packets instead
 * @returns the reason and the remedy
 */
export function blockedRequests(
  policies: readonly V1NetworkPolicy[],
  namespace: string,
  to: Destination,
  tunnelPort?: number,
): string | undefined {
  if (!to.podLabels) return undefined;
  const observer = { namespace, labels: observerLabels };
  const server = { namespace: to.namespace, labels: to.podLabels };
  const ports = [to.targetPort, to.targetName, tunnelPort];
  const inward = denying(policies, "Ingress", server, observer, ports);
  if (inward.length > 0)
    return `${namesOf(inward)} keeps observers from Service ${to.name}; allow ingress on port ${to.targetPort} from ${labelled} in namespace ${namespace}`;
  const outward = denying(policies, "Egress", observer, server, ports);
  if (outward.length > 0)
    return `${namesOf(outward)} keeps observers from Service ${to.name}; allow ${labelled} egress to DNS and to port ${to.targetPort}`;
  return undefined;
}

/** For an observer that runs but doesn't answer. */
export function unreachableRemedy(namespace: string): string {
  return `if namespace ${namespace} has a NetworkPolicy or a mesh policy, allow ingress on port ${observerPort} from the API server to ${labelled}`;
}

/** The policies that isolate `own`, unless one of them may admit `other`. */
function denying(
  policies: readonly V1NetworkPolicy[],
  direction: PolicyType,
  own: Side,
  other: Side,
  asked: readonly (number | string | undefined)[],
): V1NetworkPolicy[] {
  const isolating = policies.filter(
    ({ metadata, spec }) => metadata?.namespace === own.namespace && policyIsolates(spec, direction, own.labels),
  );
  const isAllowed = isolating
    .flatMap(({ spec }) => allowancesOf(spec, direction))
    .some((one) => allowsPort(one, asked) && mayAllowPeer(one, own.namespace, other));
  return isAllowed ? [] : isolating;
}
