import type { V1Container, V1PodSpec, V1Probe } from "@kubernetes/client-node";
import type { PodQuestion } from "../../core/index.ts";

/** The minimum timeout, in milliseconds. */
const leastMs = 1_000;

/** There may be ten thousand pods but hardly more distinct checks than workloads, so equal ones are shared. */
const known = new Map<string, PodQuestion>();

/** How a pod can be checked: like its readiness probe, or else by connecting to its first port. */
export function questionOf(spec: V1PodSpec | undefined): PodQuestion | undefined {
  const containers = spec?.containers ?? [];
  const [checked] = containers.flatMap((container) => checkOf(container) ?? []);
  const open = containers.flatMap(({ ports = [] }) => ports).find(({ protocol = "TCP" }) => protocol === "TCP");
  const question = checked ?? (open && { port: open.containerPort, timeoutMs: leastMs });
  if (!question) return undefined;
  const key = JSON.stringify(question);
  const same = known.get(key) ?? question;
  known.set(key, same);
  return same;
}

function checkOf({ readinessProbe, ports = [] }: V1Container): PodQuestion | undefined {
  const { httpGet, tcpSocket, grpc, timeoutSeconds = 1 } = readinessProbe ?? {};
  const asked = httpGet?.port ?? tcpSocket?.port ?? grpc?.port;
  if (asked === undefined) return undefined;
  const port = ports.find(({ name }) => name === asked)?.containerPort ?? Number(asked);
  if (!Number.isInteger(port)) return undefined;
  const timeoutMs = Math.max(leastMs, timeoutSeconds * 1_000);
  if (!httpGet) return { port, timeoutMs };
  const host = httpGet.httpHeaders?.find(({ name }) => name.toLowerCase() === "host")?.value;
  return {
    port,
    http: { isTls: httpGet.scheme === "HTTPS", path: httpGet.path || "/", ...(host === undefined ? {} : { host }) },
    timeoutMs,
  };
}

/**
 * How long a pod may fail its readiness check before its kubelet says that it isn't ready, in milliseconds; 0 without
 * one.
 */
export function noticedMs(spec: V1PodSpec | undefined): number {
  return Math.max(
    0,
    ...(spec?.containers ?? []).flatMap(({ readinessProbe }) => (readinessProbe ? [timeOf(readinessProbe)] : [])),
  );
}

function timeOf({ failureThreshold = 3, periodSeconds = 10, timeoutSeconds = 1 }: V1Probe): number {
  return (failureThreshold * periodSeconds + timeoutSeconds) * 1_000;
}
