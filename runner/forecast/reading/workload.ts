import type { V1DaemonSet, V1Deployment, V1PodSpec, V1ReplicaSet, V1StatefulSet } from "../../platform/index.ts";
import { usualProxyPort } from "../mesh.ts";
import type { Snapshot } from "../snapshot.ts";

type SeenWorkload = Snapshot["workloads"][number];
type Raw = V1Deployment | V1StatefulSet | V1ReplicaSet | V1DaemonSet;

/** A workload, as described by its pod template. */
export function workloadOf(kind: string, { metadata, spec, status }: Raw): SeenWorkload {
  const wants =
    status && "desiredNumberScheduled" in status
      ? status.desiredNumberScheduled
      : ((spec as V1Deployment["spec"])?.replicas ?? (kind === "daemonset" ? 0 : 1));
  const strategy =
    kind === "daemonset" ? (spec as V1DaemonSet["spec"])?.updateStrategy?.rollingUpdate?.maxUnavailable : undefined;
  return {
    ref: `${kind}/${metadata?.name ?? ""}`,
    namespace: metadata?.namespace ?? "",
    wants,
    ...traitsOf(spec?.template?.spec),
    ...(kind === "daemonset" ? portsOf(spec?.template?.spec) : sendingOf(spec?.template?.spec)),
    ...(strategy === undefined ? {} : { maxUnavailable: String(strategy) }),
  };
}

function traitsOf(spec: V1PodSpec | undefined): Pick<SeenWorkload, "checked" | "asksItsNode" | "hostPort"> {
  const containers = spec?.containers ?? [];
  return {
    checked: containers.some(({ readinessProbe }) => readinessProbe !== undefined),
    asksItsNode: containers.some(({ env = [] }) =>
      env.some(({ valueFrom }) => valueFrom?.fieldRef?.fieldPath === "status.hostIP"),
    ),
    hostPort: containers.some(({ ports = [] }) => ports.some(({ hostPort }) => hostPort !== undefined)),
  };
}

/** The usual names of admin and monitoring ports. */
const forOperators = /admin|metric|prom|health|stat|debug/i;

/** Where a daemon listens. */
function portsOf(spec: V1PodSpec | undefined): Pick<SeenWorkload, "hostPorts" | "bringsIn"> {
  const ports = (spec?.containers ?? []).flatMap(({ ports: own = [] }) => own);
  const hostPorts = ports.flatMap(({ hostPort }) => hostPort ?? []);
  if (hostPorts.length === 0) return {};
  return {
    hostPorts,
    ...(ports.some(({ hostPort, name = "" }) => hostPort === undefined && !forOperators.test(name))
      ? { bringsIn: true }
      : {}),
  };
}

/** The fields that give a pod the address of its node. */
const ofNode = new Set(["status.hostIP", "spec.nodeName"]);

/**
 * How pods send through a proxy on their node: `http_proxy=$(NODE_IP):4140`, the usual port in any other setting, or a
 * transparent redirect.
 */
function sendingOf(spec: V1PodSpec | undefined): Pick<SeenWorkload, "proxyPort" | "redirected"> {
  const containers = spec?.containers ?? [];
  const proxyPort = containers.flatMap(({ env = [], args = [], command = [] }) => {
    const node = new Set(
      env.flatMap(({ name, valueFrom }) => (ofNode.has(valueFrom?.fieldRef?.fieldPath ?? "") ? [name] : [])),
    );
    if (node.size === 0) return [];
    return [...env, ...[...args, ...command].map((value) => ({ name: "", value }))].flatMap(({ name, value = "" }) => {
      const [, variable = "", port] = /\$\(([^)]+)\)\]?:(\d+)/.exec(value) ?? [];
      return node.has(variable) && (/_proxy$/i.test(name) || Number(port) === usualProxyPort) ? [Number(port)] : [];
    });
  })[0];
  const mayRedirect = [...containers, ...(spec?.initContainers ?? [])].some(
    ({ securityContext }) =>
      securityContext?.privileged === true || securityContext?.capabilities?.add?.includes("NET_ADMIN"),
  );
  return {
    ...(proxyPort === undefined ? {} : { proxyPort }),
    ...(spec?.hostNetwork === true || mayRedirect ? { redirected: true } : {}),
  };
}
