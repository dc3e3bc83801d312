/** All links within a set of objects, and whether each one holds. */
import { objectAddress, type LinkedObject } from "./linked-object.ts";
import { policyIsolates } from "./policies.ts";
import { routeReachesPort } from "./routes.ts";
import { serviceSelects, targetPortOf } from "./services.ts";

export interface Link {
  /**
   * A Service `selects` a workload, a workload `uses` a claim, ConfigMap, Secret or service account, an autoscaler
   * `scales` a workload, a policy `isolates` one, and a route or webhook `routes` to a Service.
   */
  readonly type: "selects" | "uses" | "scales" | "isolates" | "routes";
  /** Addresses: `Service shop/web`. */
  readonly from: string;
  readonly to: string;
  /** The object that `to` names, whether or not it exists. */
  readonly target: Pick<LinkedObject, "kind" | "namespace">;
  /** The Service's port (`80/TCP` in `selects`), the key, the requested resource, or the direction of traffic. */
  readonly part?: string | undefined;
  /** For `selects`, the pods' port and its protocol. */
  readonly targetPort?: number | undefined;
  readonly protocol?: string;
  readonly optional?: boolean | undefined;
  /** `no-object`: `to` is not in the set. `no-part`: it lacks the key or request, or shows no sign of the port. */
  readonly problem?: "no-object" | "no-part" | undefined;
}

export const servicePortId = ({ port, protocol }: { port: number; protocol: string }): string => `${port}/${protocol}`;

/** Kubernetes puts these into every namespace. */
const isBuiltIn = ({ kind, name }: LinkedObject): boolean =>
  (kind === "ConfigMap" && name === "kube-root-ca.crt") || (kind === "ServiceAccount" && name === "default");

export function linksAmong(objects: readonly LinkedObject[]): Link[] {
  const made = objects.flatMap(({ namespace, makesSecret: name }) =>
    name ? [{ kind: "Secret", namespace, name }] : [],
  );
  const byAddress = new Map<string, LinkedObject>([...objects, ...made].map((one) => [objectAddress(one), one]));
  const workloadsIn = Map.groupBy(
    objects.filter(({ pods }) => pods),
    ({ namespace }) => namespace,
  );
  return objects.flatMap((object) => [
    ...linksByName(object, byAddress),
    ...(object.service || object.policy
      ? (workloadsIn.get(object.namespace) ?? []).flatMap((workload) => linksByLabels(object, workload))
      : []),
  ]);
}

function* linksByName(object: LinkedObject, byAddress: ReadonlyMap<string, LinkedObject>): Generator<Link> {
  const { namespace, uses = [], backends = [], scales } = object;
  const link = (
    type: Link["type"],
    target: LinkedObject,
    part: string | undefined,
    has: (found: LinkedObject) => boolean,
  ): Link => {
    const to = objectAddress(target);
    const found = byAddress.get(to) ?? (isBuiltIn(target) ? target : undefined);
    const problem = found ? (has(found) ? undefined : "no-part") : "no-object";
    return { type, from: objectAddress(object), to, target, part, problem };
  };
  for (const { kind, name, key, optional } of uses)
    yield {
      ...link("uses", { kind, namespace, name }, key, ({ keys }) => !key || !keys || keys.includes(key)),
      optional,
    };
  for (const { port, ...service } of backends)
    yield link(
      "routes",
      { kind: "Service", ...service },
      port?.toString(),
      ({ service: { ports = [] } = {} }) => ports.length === 0 || ports.some((one) => routeReachesPort(port, one)),
    );
  if (!scales) return;
  const target = { kind: scales.kind, namespace, name: scales.name };
  yield link("scales", target, undefined, () => true);
  for (const { name, container } of scales.requests)
    yield link("scales", target, name, ({ pods: { containers = [] } = {} }) => {
      const measured = containers.filter((one) => one.name === (container ?? one.name));
      return (
        containers.length === 0 || (measured.length > 0 && measured.every(({ requests }) => requests.includes(name)))
      );
    });
}

function linksByLabels(object: LinkedObject, workload: LinkedObject): Link[] {
  const { service, policy } = object;
  const { labels, ports } = workload.pods!;
  const ends = () => ({ from: objectAddress(object), to: objectAddress(workload), target: workload });
  if (policy)
    return (["Ingress", "Egress"] as const)
      .filter((part) => policyIsolates(policy, part, labels))
      .map((part) => ({ type: "isolates", ...ends(), part }));
  if (!service || !serviceSelects(service, labels)) return [];
  if (service.ports.length === 0) return [{ type: "selects", ...ends() }];
  return service.ports.map((port) => {
    const own = ports.filter(({ protocol }) => protocol === port.protocol);
    const targetPort = targetPortOf(port, own);
    const problem = own.some(({ containerPort }) => containerPort === targetPort) ? undefined : "no-part";
    return { type: "selects", ...ends(), part: servicePortId(port), targetPort, protocol: port.protocol, problem };
  });
}
