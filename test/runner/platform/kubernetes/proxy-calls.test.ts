import assert from "node:assert/strict";
import { callsBetween, outboundSeries } from "../../../../runner/platform/index.ts";
import { textAt } from "../../../scratch.ts";

/** Counters that the proxy of Linkerd edge-26.8.3 printed, with shorter names for the namespace and its Services. */
const printed = textAt(import.meta.dirname, "linkerd-proxy.prom");
const between = (before: string, after: string) => callsBetween(outboundSeries(before), outboundSeries(after));

describe("the calls that a proxy has counted", () => {
  const cases: [string, string, number, Record<string, number>, number?][] = [
    ["a 403, and a request that was given up", "plain", 1, { 403: 1 }, 1],
    ["a closed port", "closed", 0, { 502: 1 }],
    ["a Service without endpoints", "empty", 0, { 504: 2 }],
    ["a route's timeout", "timeout", 0, { timeout: 1 }],
    ["a 500 that was retried", "retried", 1, {}],
    ["gRPC without a route", "grpc", 1, { "gRPC UNAVAILABLE": 1 }],
    ["gRPC with a route", "grpc-route", 1, { "gRPC UNAVAILABLE": 1 }],
    ["a 403 and a retried 500 under a ServiceProfile", "profile", 1, { 403: 1 }],
    ["a ServiceProfile without endpoints", "profile-empty", 0, { "proxy error": 1 }],
    ["opaque TCP without endpoints", "opaque", 0, { "connection error": 1 }],
  ];
  for (const [what, service, ok, failed, pending = 0] of cases)
    it(`are what the application saw, for ${what}`, () =>
      assert.deepEqual(between("", printed).get(`shop/${service}`), { ok, failed, pending }));

  it("start again when the proxy has restarted, even with the same figures", () => {
    assert.equal(between(printed, printed).size, 0);
    assert.deepEqual(between(printed.replace(/(start_time_seconds) .*/, "$1 1"), printed), between("", printed));
  });

  it("don't take an open stream for an unanswered request", () => {
    const streaming = printed.replaceAll(/^(response_total|\w+_statuses_total).*"grpc".*\n/gm, "");
    assert.equal(between("", streaming).get("shop/grpc"), undefined);
  });

  it("are those of the source in Istio, also after a series was reset", () => {
    const series = (reporter: string, code: number, n: number) =>
      `istio_requests_total{reporter="${reporter}",destination_service="web.shop.svc.cluster.local",response_code="${code}"} ${n}\n`;
    const before = series("source", 200, 5) + series("source", 503, 9);
    const after =
      series("source", 200, 8) + series("source", 503, 2) + series("source", 0, 1) + series("destination", 500, 7);
    assert.deepEqual(between(before, after).get("shop/web"), {
      ok: 3,
      failed: { 503: 2, "no response": 1 },
      pending: 0,
    });
  });
});
