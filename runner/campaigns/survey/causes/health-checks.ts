/**
 * Readiness probes that miss a pod that hangs, and liveness probes that restart a healthy one. A fix may add a probe,
 * make one quicker, or turn a TCP probe into a request on the same port. It never takes away anything that is checked.
 */
import { probePortOf } from "../../../kubernetes-model/index.ts";
import { containerOn, containersOf, type V1Container, type V1Probe } from "../../../platform/index.ts";
import type { Cause } from "./cause.ts";
import type { Configuration, PodEvent, Server } from "./configuration.ts";
import { containerFix, noFix, replaceHandler, type ContainerChange } from "./fix.ts";
import { failuresFrom, propagationMs, type FailedWindow, type Timeline } from "./timeline.ts";

/** The most forgiving first. */
const timings = [
  { periodSeconds: 2, failureThreshold: 3 },
  { periodSeconds: 2, failureThreshold: 2 },
  { periodSeconds: 1, failureThreshold: 2 },
];
const requestTimeoutsSeconds = [2, 1];
/** Five minutes, after which the kubelet restarts the container. */
const startupTiming = { periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 150 };

/** The longest that a probe takes to give up on a process that hangs. Its checks don't overlap. */
export function detectionMs({ periodSeconds = 10, timeoutSeconds = 1, failureThreshold = 3 }: V1Probe): number {
  return (periodSeconds + (failureThreshold - 1) * Math.max(periodSeconds, timeoutSeconds) + timeoutSeconds) * 1000;
}

/** Never slower than the old probe, and never with a shorter timeout, which a healthy pod might miss. */
function timingWithin(limitMs: number, old: V1Probe | undefined): V1Probe | undefined {
  const { periodSeconds = 10, timeoutSeconds: oldTimeout = 1, failureThreshold = 3 } = old ?? {};
  const maxMs = Math.min(limitMs - propagationMs, old ? detectionMs(old) : Infinity);
  return (!old || old.tcpSocket ? requestTimeoutsSeconds : [oldTimeout])
    .flatMap((timeout) =>
      timings.map((timing) => ({
        periodSeconds: Math.min(timing.periodSeconds, periodSeconds),
        timeoutSeconds: Math.max(timeout, oldTimeout),
        failureThreshold: Math.min(timing.failureThreshold, failureThreshold),
      })),
    )
    .find((timing) => detectionMs(timing) <= maxMs);
}

function failuresOfHang({ failures, injectedMs, fault }: Timeline, server: Server | undefined): FailedWindow[] {
  // A frozen process still accepts connections. Its callers fail whenever they use one, so with pauses.
  if (server?.isPlainTcp) return failures.filter(({ fromMs }) => fromMs < fault.toMs - fault.fromMs);
  // Readiness only steers new connections.
  const onNew = failures.filter(({ via }) => via === undefined);
  return failuresFrom(injectedMs, onNew);
}

export function readinessCauses(configuration: Configuration, timeline: Timeline): Cause[] {
  const { injectedMs, unreadyMs, limitMs } = timeline;
  const { server, template } = configuration;
  const untilMs = failuresOfHang(timeline, server).at(-1)?.toMs ?? 0;
  const forMs = Math.round(untilMs - injectedMs);
  if (!server || limitMs === undefined || forMs <= 0 || untilMs < limitMs - propagationMs) return [];
  // The probe had done its part, so something else kept the requests failing.
  if (untilMs > unreadyMs + propagationMs) return [];

  const container =
    [server.container, ...containersOf(template)].find((one) => probePortOf(one.readinessProbe, one) === server.port) ??
    server.container;
  const { name, readinessProbe: probe } = container;
  const { isPlainTcp } = server;
  const hang = { container: name, forMs, ...(isPlainTcp && { isPlainTcp }) };
  // No probe moves the connections that a caller's pool already has.
  const fixOf = (change?: ContainerChange) => (isPlainTcp ? noFix : containerFix(configuration, container, change));
  const blind = (kind: "none" | "tcp" | "other"): Cause[] => {
    const probed = { ...server, container };
    const fix = fixOf(readinessChange(probed, healthCheckOf(probed) ?? server.request, limitMs));
    return [{ code: "no-readiness", ...hang, probe: kind, fix }];
  };
  if (!probe || probe.tcpSocket) return blind(probe ? "tcp" : "none");

  const detectsMs = detectionMs(probe);
  const asksServer = probePortOf(probe, container) === server.port;
  if (forMs > detectsMs + propagationMs) return asksServer || Number.isFinite(unreadyMs) ? [] : blind("other");
  if (detectsMs + propagationMs <= limitMs) return [];
  const timing = timingWithin(limitMs, probe);
  // A probe that asks something else, and never failed, may not fail at any pace.
  const port = probePortOf(probe, container);
  const asksProcess = port !== undefined && containerOn(port, template)?.name === server.container.name;
  const mayFail = asksProcess || Number.isFinite(unreadyMs);
  const fix = fixOf(timing && mayFail ? { container: { readinessProbe: timing } } : undefined);
  return [{ code: "slow-readiness", ...hang, detectsMs, fix }];
}

/** The application's own health check on that port. It is cheaper than a real request, and needs no dependency. */
function healthCheckOf({ container, port, health }: Server): V1Probe | undefined {
  const { httpGet, grpc } =
    [container.livenessProbe, container.startupProbe].find(
      (probe) => probePortOf(probe, container) === port && !probe?.tcpSocket,
    ) ?? {};
  // Headers may hold a secret, which must not get into a report.
  return httpGet && !httpGet.httpHeaders ? { httpGet } : grpc ? { grpc } : health;
}

function needsOf({ request, health }: Server, handler: V1Probe): Pick<ContainerChange, "needs"> {
  return handler === request || handler === health ? { needs: ["independent-path"] } : {};
}

function readinessChange(
  server: Server,
  handler: V1Probe | undefined,
  limitMs = Infinity,
): ContainerChange | undefined {
  const { container, port } = server;
  const old = container.readinessProbe;
  const isCovered = !old || (old.tcpSocket && probePortOf(old, container) === port);
  const timing = timingWithin(limitMs, old);
  if (!handler || !isCovered || !timing) return undefined;
  return { container: { readinessProbe: { ...replaceHandler(old, handler), ...timing } }, ...needsOf(server, handler) };
}

function startupChange(server: Server, handler: V1Probe | undefined): ContainerChange | undefined {
  if (!handler || server.container.startupProbe) return undefined;
  return { container: { startupProbe: { ...handler, ...startupTiming } }, ...needsOf(server, handler) };
}

/**
 * Keeps a new pod out of its Service for longer.
 *
 * @param until its port is open, its process answers there, or it serves the cell's very request
 */
export function startChange(server: Server, until: "listens" | "answers" | "serves"): ContainerChange | undefined {
  const { request, port } = server;
  // As a readiness probe, a real request would take all pods out of the Service whenever a dependency fails.
  if (until === "serves") return startupChange(server, request) ?? readinessChange(server, request);
  const handler = healthCheckOf(server) ?? request ?? (until === "listens" ? { tcpSocket: { port } } : undefined);
  return readinessChange(server, handler) ?? startupChange(server, handler);
}

/** Only the kubelet's word counts: a container that crashes without its dependency restarts too. */
export function livenessCauses(dependency: string, configuration: Configuration, timeline: Timeline): Cause[] {
  return containersOf(configuration.template).flatMap((container): Cause[] => {
    const { name, livenessProbe: probe } = container;
    const restarts = eventsDuring(configuration, timeline, timeline.hit, container)
      .filter(({ reason, message = "" }) => reason === "Killing" && message.includes("failed liveness probe"))
      // A repeated event also counts what happened before this run.
      .reduce((sum, { firstTimestamp, count = 1 }) => sum + (isDuring(firstTimestamp, timeline) ? count : 1), 0);
    if (!probe || restarts === 0) return [];
    // Only the application can offer a check that needs no dependency, and still notices a deadlock.
    return [{ code: "liveness-needs-dependency", container: name, dependency, restarts, fix: noFix }];
  });
}

/** What kubelets reported about a container of these pods while the fault lasted. */
export function eventsDuring(
  { events }: Configuration,
  timeline: Timeline,
  pods: readonly string[],
  container: V1Container,
): PodEvent[] {
  return events.filter(
    ({ involvedObject: { name = "", fieldPath = "" }, firstTimestamp, lastTimestamp }) =>
      pods.includes(name) &&
      fieldPath.endsWith(`{${container.name}}`) &&
      [firstTimestamp, lastTimestamp].some((at) => isDuring(at, timeline)),
  );
}

/** Events have whole seconds, and a check that began during the fault may fail just after it. */
function isDuring(timestamp: string | undefined, { fault }: Timeline): boolean {
  const atMs = Date.parse(timestamp ?? "");
  return atMs >= fault.fromMs - 1000 && atMs <= fault.toMs + 3000;
}
