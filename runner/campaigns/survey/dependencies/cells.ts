/** The cells that take a dependency away: one measures requests, the other restarts a pod. */
import { formatDuration, parseDuration } from "../../../../scenarios/duration.ts";
import { count } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { mostDown, podLimitOf } from "../../../planning/index.ts";
import { containersOf, defaultContainerOf, isProxyContainer, type V1Pod } from "../../../platform/index.ts";
import { requestParameters } from "../planning/endpoint.ts";
import { maxOwnRate } from "../planning/entry-urls.ts";
import { limitReason, type DraftCell } from "../planning/row.ts";
import { runOverheadMs, startMs } from "../planning/timing.ts";
import type { GroupService, SkipReason, WorkloadService } from "../result.ts";
import type { Found } from "./find.ts";
import { detectionMs } from "../causes/health-checks.ts";

/** As in the drills. */
const defaults = { timeoutMs: 8_000, perSecond: 20 };
/** For some requests to time out, or the kubelet to act. */
const marginMs = 2_000;
/** Circuit breakers commonly stay open for a minute. */
const recoveryMs = 70_000;

function destinationOf({ to }: Found): DraftCell["set"] {
  return { dependency: to.service, host: to.host, cidr: to.cidr, "dependency-port": to.port };
}

export function lossCell(
  service: WorkloadService | GroupService,
  dependency: Found,
  pod: V1Pod | undefined,
  environment: Environment,
): DraftCell {
  const { settings, replicas, measures } = service;
  const timeoutMs = parseDuration(settings["timeout"] ?? "") ?? defaults.timeoutMs;
  const awayMs = Math.max(defaults.timeoutMs, timeoutMs, probesFailMs(pod)) + marginMs;
  const maxRate = maxOwnRate(environment);
  const common = {
    ...destinationOf(dependency),
    ...requestParameters(service),
    timeout: settings["timeout"],
    rate: settings["rate"] ?? (maxRate < defaults.perSecond ? `${Math.floor(maxRate * 60)}/m` : undefined),
    "away-for": formatDuration(awayMs),
    "served-again-within": formatDuration(awayMs + (parseDuration(settings["recovers-within"] ?? "") ?? recoveryMs)),
    // That a dependency is hard is a finding, not a failure.
    availability: "0%",
  };
  const cell = {
    failure: `without-${dependency.name}` as const,
    losesDependency: { name: dependency.name, when: "running" as const },
    estimatedMs: runOverheadMs + awayMs,
    obstacle: measures === "requests" ? overLimits(service, environment) : ({ code: "needs-requests" } as const),
  };
  if (service.kind === "group") {
    const set = { "auto-scaling-group": service.name, machines: replicas, url: settings["url"], ...common };
    return { ...cell, drill: "host-dependency-loss", set };
  }
  const { namespace, workload, endpoint } = service;
  const asked = { service: endpoint?.service };
  // Even if a container restarts, the cell has to say how requests fare without the dependency, and afterwards.
  return { ...cell, drill: "dependency-loss", set: { namespace, workload, ...asked, ...common }, undoEarly: false };
}

/** Fewer replicas won't do: readiness checks and retries would route around them, and make a hard dependency look soft. */
function overLimits(service: WorkloadService | GroupService, environment: Environment): SkipReason | undefined {
  const { kind, replicas } = service;
  const { name, limits } = environment;
  const [noun, total, share, whole] =
    kind === "group"
      ? (["machine", "instances", "groupPercent", "100%"] as const)
      : (["pod", "pods", "podsOfWorkload", "all"] as const);
  const limit = kind === "group" ? limits.groupPercent : podLimitOf(environment, { ...service, ref: service.workload });
  if (limit === undefined || mostDown(limit, replicas) >= replicas)
    return limitReason(environment, total, replicas, count(replicas, noun));
  // Not about a run: a refusal.
  const detail = `all ${noun}s of a service lose a dependency together; to allow that, change limits.${share} from ${limits[share]} to ${whole} in environment ${name}`;
  return { code: "over-limits", detail, limit: share };
}

/** Until the kubelet has acted on every probe that might call the dependency. */
function probesFailMs(pod: V1Pod | undefined): number {
  const timesMs = containersOf(pod?.spec)
    .filter(({ name }) => !isProxyContainer(name))
    .flatMap(({ livenessProbe, readinessProbe }) => [livenessProbe, readinessProbe])
    .map((probe) => (probe && !probe.tcpSocket ? detectionMs(probe) : 0));
  return Math.max(0, ...timesMs);
}

/** An application may try a dependency for this long, and then start without it. */
const startTimeoutMs = 5_000;
const maxStartMs = 60_000;
/** A start is timed from when the restart and the cut have been seen, and a connection that is cut has to time out. */
const restartSeenMs = 8_000;
/** The kubelet delays a container's second restart by this, and doubles it each time, until it has run for a while. */
const backOff = { firstMs: 10_000, maxMs: 300_000, resetAfterMs: 600_000 };

/** How long a restarted pod may take to get ready; undefined without a readiness probe, which alone would show that. */
export function startAllowanceMs(pods: readonly V1Pod[]): number | undefined {
  const [first] = pods;
  const container = first?.spec?.containers.find(({ name }) => name === defaultContainerOf(first));
  if (!container?.readinessProbe) return undefined;
  // Too long for a pod that has been unready since, which errs towards "unknown".
  const tookMs = pods.map(({ status }) => {
    const ready = status?.conditions?.find(({ type }) => type === "ContainersReady")?.lastTransitionTime;
    const started = status?.containerStatuses?.find(({ name }) => name === container.name)?.state?.running?.startedAt;
    return ready && started ? new Date(ready).getTime() - new Date(started).getTime() : maxStartMs;
  });
  return Math.max(startMs(first!.spec, undefined), Math.min(...tookMs)) + startTimeoutMs;
}

/**
 * How often the pod that a start cell picks may have been restarted by then. Each cell picks the least restarted one.
 *
 * @param pods some of the replicas; the others are taken to be like the best of them
 * @param earlier how many start cells of the service come before it
 */
export function restartsBefore(pods: readonly V1Pod[], replicas: number, earlier: number, wallMs: number): number {
  const known = pods.map((pod) => {
    const status = pod.status?.containerStatuses?.find(({ name }) => name === defaultContainerOf(pod));
    const ranMs = wallMs - new Date(status?.state?.running?.startedAt ?? wallMs).getTime();
    return ranMs > backOff.resetAfterMs ? 0 : (status?.restartCount ?? 0);
  });
  const counts = Array.from({ length: replicas }, (_, index) => known[index] ?? Math.min(...known));
  // A liveness probe restarts the pod that the survey freezes.
  const frozen = pods[0]?.spec?.containers.some(({ livenessProbe }) => livenessProbe) ? 1 : 0;
  for (let restart = 0; restart < earlier + frozen; restart++) counts[counts.indexOf(Math.min(...counts))]! += 1;
  return Math.min(...counts);
}

/** @param restarts see {@link restartsBefore} */
export function startCell(
  { namespace, workload, replicas }: WorkloadService,
  dependency: Found,
  allowanceMs: number,
  restarts: number,
): DraftCell {
  const backOffMs = restarts === 0 ? 0 : Math.min(backOff.maxMs, 1.5 * backOff.firstMs * 2 ** (restarts - 1));
  const awayMs = backOffMs + Math.min(allowanceMs, maxStartMs) + restartSeenMs + marginMs;
  return {
    failure: `starting-without-${dependency.name}`,
    losesDependency: { name: dependency.name, when: "starting" },
    drill: "dependency-loss-at-start",
    set: {
      namespace,
      workload,
      ...destinationOf(dependency),
      "away-for": formatDuration(awayMs),
      "recovers-within": formatDuration(awayMs + backOff.maxMs + maxStartMs),
      "max-down": replicas === 1 ? "all" : undefined,
    },
    estimatedMs: runOverheadMs / 2 + awayMs,
  };
}
