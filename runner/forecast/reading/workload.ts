import { podNeedsOf, replicaCountsOf } from "../../kubernetes-model/index.ts";
import {
  ownershipOf,
  replicaSetRef,
  type V1DaemonSet,
  type V1Deployment,
  type V1PodSpec,
  type V1ReplicaSet,
  type V1StatefulSet,
} from "../../platform/index.ts";
import { usualProxyPort } from "../mesh.ts";
import type { SeenWorkload } from "../snapshot.ts";
import { specOf } from "./workload-spec.ts";

export type RawWorkload = V1Deployment | V1StatefulSet | V1ReplicaSet | V1DaemonSet;

export function workloadOf(kind: string, raw: RawWorkload): SeenWorkload {
  const { metadata, spec } = raw;
  const { desired: wants } = replicaCountsOf(kind, raw);
  const strategy =
    kind === "daemonset" ? (spec as V1DaemonSet["spec"])?.updateStrategy?.rollingUpdate?.maxUnavailable : undefined;
  const ref = kind === "replicaset" ? replicaSetRef({ metadata, spec }) : `${kind}/${metadata?.name ?? ""}`;
  const owner = ownershipOf(metadata, ref).owners?.at(-1);
  return {
    ref,
    ...(owner !== undefined && { owner }),
    namespace: metadata?.namespace ?? "",
    wants,
    ...traitsOf(spec?.template?.spec),
    ...(kind === "daemonset" ? portsOf(spec?.template?.spec) : sendingOf(spec?.template?.spec)),
    ...(strategy === undefined ? {} : { maxUnavailable: String(strategy) }),
    spec: { ...specOf(kind, metadata, spec), needs: podNeedsOf(spec?.template ?? {}) },
  };
}

/** The ReplicaSets of a Rollout are one workload, with the settings of the largest. */
export function acrossReleases(workloads: readonly SeenWorkload[]): SeenWorkload[] {
  return [...Map.groupBy(workloads, ({ namespace, ref }) => `${namespace} ${ref}`).values()].map((parts) => ({
    ...parts.toSorted((a, b) => b.wants - a.wants)[0]!,
    wants: parts.reduce((sum, { wants }) => sum + wants, 0),
  }));
}

function traitsOf(spec: V1PodSpec | undefined): Pick<SeenWorkload, "checked" | "preStop" | "asksItsNode" | "hostPort"> {
  const containers = spec?.containers ?? [];
  return {
    checked: containers.some(({ readinessProbe }) => readinessProbe !== undefined),
    preStop: containers.some(({ lifecycle }) => lifecycle?.preStop !== undefined),
    asksItsNode: containers.some(({ env = [] }) =>
      env.some(({ valueFrom }) => valueFrom?.fieldRef?.fieldPath === "status.hostIP"),
    ),
    hostPort: containers.some(({ ports = [] }) => ports.some(({ hostPort }) => hostPort !== undefined)),
  };
}

/** The usual names of admin and monitoring ports. */
const forOperators = /admin|metric|prom|health|stat|debug/i;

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
