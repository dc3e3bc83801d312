/** A sidecar's outbound counters, with the names and labels of the real proxies. */
import type { ServerResponse } from "node:http";
import { installation, type Destination } from "./model.ts";

const linkerd = installation().kind === "linkerd";
const counters = new Map<string, number>();

export function increment(name: string, labels: Record<string, string | number>): void {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}="${value}"`);
  const series = `${name}{${pairs.join(",")}}`;
  counters.set(series, (counters.get(series) ?? 0) + 1);
}

export function metricsText(): string {
  const head = linkerd
    ? ["# TYPE request_total counter", `process_start_time_seconds ${performance.timeOrigin / 1000}`]
    : ["# TYPE istio_requests_total counter"];
  return [...head, ...[...counters].map((entry) => entry.join(" ")), ""].join("\n");
}

export function countRequest(service: Destination, response: ServerResponse): void {
  const { namespace, name, port } = service;
  const host = `${name}.${namespace}.svc.cluster.local`;
  if (!linkerd) {
    response.on("close", () =>
      increment("istio_requests_total", {
        reporter: "source",
        destination_service: host,
        response_code: response.headersSent ? response.statusCode : 0,
        response_flags: response.headersSent ? "-" : "DC",
      }),
    );
    return;
  }
  const route = { parent_kind: "Service", parent_namespace: namespace, parent_name: name, parent_port: port };
  const endpoint = { direction: "outbound", authority: `${host}:${port}`, dst_namespace: namespace, dst_service: name };
  increment("outbound_http_route_backend_requests_total", route);
  increment("request_total", endpoint);
  response.on("close", () => {
    // A request that its caller gave up on gets no status.
    if (!response.headersSent) return;
    const { statusCode } = response;
    const isOwn = response.hasHeader("l5d-proxy-error") && statusCode !== 502 && statusCode !== 403;
    const result =
      isOwn && statusCode === 504 ? { http_status: "", error: "FAIL_FAST" } : { http_status: statusCode, error: "" };
    increment("outbound_http_route_request_statuses_total", { ...route, ...result });
    increment("outbound_http_route_backend_response_statuses_total", { ...route, ...result });
    const classification = statusCode < 500 ? "success" : "failure";
    if (isOwn) return;
    increment("response_latency_ms_count", { ...endpoint, status_code: statusCode });
    increment("response_total", { ...endpoint, status_code: statusCode, classification });
  });
}
