/**
 * What a proxy's counters say about the calls of its pod, as the application saw them. Calls to a pod's own address
 * are missed. So are, in Linkerd, the requests that a caller abandons under a ServiceProfile.
 */
import { callFailures, type Labels } from "../../core/index.ts";
import { seriesIn, type Series } from "./proxy-metrics.ts";

export interface Calls {
  ok: number;
  readonly failed: Record<string, number>;
  /** Sent minus answered. Linkerd has no other trace of a request that its caller gave up on. */
  pending: number;
}

const grpcCodes = (
  "OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED " +
  "RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED"
).split(" ");

const startTime = "process_start_time_seconds";

/** The series that {@link callsBetween} needs. */
export function outboundSeries(metrics: string): Series[] {
  return seriesIn(metrics, [
    startTime,
    "outbound_(?:http|grpc)_route_(?:request_statuses|backend_requests|backend_response_statuses)_total",
    "outbound_(?:tcp|tls)_route_(?:open|close)_total",
    "outbound_tcp_errors_total",
    "(?:route_)?response_total",
    "response_latency_ms_count",
    "istio_(?:requests|tcp_connections_closed)_total",
  ]).filter(({ labels }) => labels["direction"] !== "inbound" && labels["reporter"] !== "destination");
}

/**
 * The calls between two readings of a proxy, by Service, as `namespace/name`.
 *
 * @param services by cluster IP
 */
export function callsBetween(
  before: readonly Series[],
  after: readonly Series[],
  services: ReadonlyMap<string, string> = new Map(),
): Map<string, Calls> {
  const all = new Map<string, Calls>();
  const having = (pattern: RegExp) =>
    new Set(after.flatMap((one) => (pattern.test(one.name) && serviceOf(one.labels, services)) || []));
  const hasRoutes = after.some(({ name }) => name.endsWith("_statuses_total"));
  const withGrpcStatus = having(/^(outbound_grpc_route_request|route_response)_/);
  const withPending = hasRoutes ? having(/_backend_requests_total$/) : new Set();
  const opaque = having(/_route_close_total$/);

  for (const { name, labels, value } of increments(before, after)) {
    const service = serviceOf(labels, services);
    if (service === undefined) continue;
    const calls = all.get(service) ?? all.set(service, { ok: 0, failed: {}, pending: 0 }).get(service)!;
    const count = (failure: string | undefined): void => {
      if (failure === undefined) calls.ok += value;
      else calls.failed[failure] = (calls.failed[failure] ?? 0) + value;
    };
    /** For calls that another series has counted as good. */
    const recount = (failure: string | undefined): void => {
      calls.ok -= value;
      count(failure);
    };
    switch (name.replace(/^outbound_[a-z]+_route_/, "")) {
      // Both count after retries, and include the proxy's own errors. The second is for ServiceProfiles.
      case "request_statuses_total":
      case "route_response_total":
        count(linkerdFailure(labels));
        break;
      // It counts each attempt, but only it has the status of gRPC without a GRPCRoute, and old proxies have no other.
      case "response_total":
        if (labels["status_code"] && withPending.has(service)) calls.pending += value;
        if (withGrpcStatus.has(service)) break;
        if (!hasRoutes) count(linkerdFailure(labels));
        else if (labels["status_code"] === "200") recount(grpcFailure(labels["grpc_status"]));
        break;
      // A response that has begun and not ended is an open stream, which isn't waiting for an answer.
      case "response_latency_ms_count":
        if (labels["status_code"] && withPending.has(service)) calls.pending -= value;
        break;
      case "backend_requests_total":
        if (withPending.has(service)) calls.pending += value;
        break;
      case "backend_response_statuses_total":
        calls.pending -= value;
        break;
      case "open_total":
        calls.ok += value;
        break;
      case "close_total":
        if (labels["error"]) recount(callFailures.connection);
        break;
      case "outbound_tcp_errors_total":
        if (!opaque.has(service) && /^(failfast|loadshed)$/.test(labels["error"] ?? "")) count(callFailures.noRoute);
        break;
      case "istio_requests_total":
        count(istioFailure(labels));
        break;
      case "istio_tcp_connections_closed_total":
        count(labels["response_flags"] === "-" ? undefined : callFailures.connection);
    }
  }
  for (const [service, calls] of all) {
    calls.ok = Math.max(0, calls.ok);
    if (calls.ok === 0 && calls.pending === 0 && Object.keys(calls.failed).length === 0) all.delete(service);
  }
  return all;
}

/** A series starts again with its proxy, and when it was dropped for being idle. */
function increments(before: readonly Series[], after: readonly Series[]): Series[] {
  const earlier = new Map(before.map(({ id, value }) => [id, value]));
  if (earlier.get(startTime) !== after.find(({ id }) => id === startTime)?.value) earlier.clear();
  return after.flatMap((one) => {
    const was = earlier.get(one.id) ?? 0;
    const value = one.value < was ? one.value : one.value - was;
    return value > 0 ? [{ ...one, value }] : [];
  });
}

function serviceOf(labels: Labels, services: ReadonlyMap<string, string>): string | undefined {
  const { parent_kind, parent_namespace, parent_name, dst_namespace, dst_service, target_ip = "" } = labels;
  if (parent_kind === "Service") return `${parent_namespace}/${parent_name}`;
  if (dst_service) return `${dst_namespace}/${dst_service}`;
  const host = /([^.]+)\.([^.]+)\.svc\b/.exec(labels["dst"] ?? labels["destination_service"] ?? "");
  return host ? `${host[2]}/${host[1]}` : services.get(target_ip);
}

/** Its own `classification` is no help: that calls a 403 a success. */
function linkerdFailure({ http_status, status_code, grpc_status, error = "" }: Labels): string | undefined {
  const status = http_status ?? status_code;
  if (/fail.?fast/i.test(error)) return "504";
  if (/load.?shed/i.test(error)) return "503";
  if (/timeout/i.test(error)) return callFailures.timeout;
  // After a status, these two mean that the caller didn't read the body to its end.
  const isBroken = error !== "" && !(status && /^(UNKNOWN|CANCEL)$/.test(error));
  return httpFailure(status) ?? (isBroken ? callFailures.proxyError : grpcFailure(grpc_status));
}

function istioFailure({ response_code, grpc_response_status, response_flags = "" }: Labels): string | undefined {
  if (response_code === "0") return callFailures.noResponse;
  if (response_flags.split(",").includes("UT")) return callFailures.timeout;
  return httpFailure(response_code) ?? grpcFailure(grpc_response_status);
}

function httpFailure(status: string | undefined): string | undefined {
  return Number(status) >= 400 ? status : undefined;
}

/** @param status its number or its name */
function grpcFailure(status = ""): string | undefined {
  const name = grpcCodes[Number(status)] ?? status;
  return name === "OK" ? undefined : `gRPC ${name}`;
}
