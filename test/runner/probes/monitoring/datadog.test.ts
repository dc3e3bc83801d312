import assert from "node:assert/strict";
import datadog from "../../../../runner/probes/monitoring/datadog/datadog.ts";
import { minuteMs, monitoredBy, type Reply } from "./sample-monitoring.ts";

describe("probe datadog", () => {
  const cpu = {
    type: "metric alert",
    query: "avg(last_5m):avg:system.cpu.user{*} > 90",
    overall_state: "OK",
    options: { evaluation_delay: null },
  };
  let monitors: Record<string, object>;
  /** For each scope, by how many minutes ago. */
  let series: Record<string, Record<number, number | null>>;
  let instead: Reply | undefined;
  beforeEach(() => {
    monitors = { 1: cpu };
    series = {};
    instead = undefined;
  });

  /** Follows the API reference. */
  const service = monitoredBy(
    datadog,
    (url) => ({ datadog: { url, apiKey: "the-api-key", appKey: "the-app-key" } }),
    ({ line, headers }) => {
      if (headers["dd-api-key"] !== "the-api-key" || headers["dd-application-key"] !== "the-app-key")
        return [403, { errors: ["Forbidden"] }];
      if (instead) return instead;
      const { pathname, searchParams } = new URL(line.split(" ")[1]!, "http://localhost");
      if (pathname !== "/api/v1/query") {
        const monitor = monitors[pathname.replace("/api/v1/monitor/", "")];
        return monitor ? [200, monitor] : [404, { errors: ["Monitor not found"] }];
      }
      const isAsked = ([atMs]: (number | null)[]): boolean =>
        atMs! >= 1_000 * Number(searchParams.get("from")) && atMs! <= 1_000 * Number(searchParams.get("to"));
      return [
        200,
        {
          status: "ok",
          series: Object.entries(series).map(([scope, points]) => ({
            scope,
            pointlist: Object.entries(points)
              .map(([ago, value]) => [minuteMs - 60_000 * Number(ago), value])
              .filter(isAsked),
          })),
        },
      ];
    },
  );
  const query = { query: "avg:shop.latency{env:staging} by {host}", is: "< 1" };

  it("is good or bad only if the monitor says so", async () => {
    const [usual, strict] = [await service.open({ monitor: 1 }), await service.open({ monitor: 1, warn: "bad" })];
    for (const [state, ...values] of [
      ["OK", "good", "good"],
      ["Warn", "good", "bad"],
      ["Alert", "bad", "bad"],
      ...["No Data", "Unknown", "Skipped", "Ignored"].map((one) => [one, "unknown", "unknown"]),
    ]) {
      monitors = { 1: { ...cpu, overall_state: state } };
      assert.deepEqual([(await usual.ask()).value, (await strict.ask()).value], values, state);
    }
    monitors = { 1: { ...cpu, draft_status: "draft" } };
    assert.deepEqual(await usual.ask(), { value: "unknown", why: "monitor 1 is in the state Draft" });
  });

  for (const [what, definition, delay, minutes] of [
    ["a metric", {}, undefined, 1 + 5 + 1],
    ["a metric of a cloud", { query: "sum(last_10m):sum:aws.elb.httpcode_elb_5xx{*} > 1" }, undefined, 20 + 10 + 1],
    ["delayed data", { options: { evaluation_delay: 900 } }, undefined, 15 + 5 + 1],
    ["logs of a day", { query: 'logs("status:error").index("*").rollup("count").last("1d") > 1' }, "0s", 24 * 60 + 10],
    ["other monitors", { type: "composite", query: "1 && !1" }, "2m", 2 + 5 + 1],
    ["a service check", { query: '"http.can_connect".over("*").last(2).count_by_status()' }, "3m", 3],
  ] as const) {
    it(`knows the lag of a monitor on ${what}`, async () => {
      monitors[2] = { ...cpu, ...definition };
      assert.equal((await service.open({ monitor: 2, delay })).delayMinutes, minutes);
    });
  }

  it("compares every point of every series in the last complete period", async () => {
    const { ask, delayMinutes } = await service.open(query);
    assert.equal(delayMinutes, 3);
    series = { "host:a": { 1: 9, 2: 0.5, 3: 9 }, "host:b": { 2: null } };
    assert.deepEqual(await ask(), { value: "good", detail: { value: 0.5 } });
    series["host:b"] = { 2: 4, 1.5: 0 };
    assert.deepEqual(await ask(), { value: "bad", why: "a value is not < 1", detail: { value: 4, labels: "host:b" } });
    series = { "host:a": { 1: 0, 2: null, 3: 0 } };
    assert.deepEqual(await ask(), { value: "unknown", why: "no data" });
    assert.equal((await service.open({ ...query, query: "sum:shop.errors{*}.rollup(sum, 300)" })).delayMinutes, 11);
  });

  it("is unknown while Datadog is down, and waits for its rate limit to reset", async () => {
    const { ask } = await service.open({ monitor: 1 });
    for (const [reply, why] of [
      [[503, ""], "HTTP 503"],
      [[200, {}], "the response is not from Datadog"],
      [[429, {}, { "x-ratelimit-reset": "600" }], "its rate limit is used up"],
    ] as const) {
      instead = reply;
      assert.deepEqual(await ask(), { value: "unknown", why: `Datadog can't be queried: ${why}` });
    }
    instead = undefined;
    const asked = service.requests().length;
    assert.deepEqual([(await ask()).value, service.requests().length], ["unknown", asked]);
    service.wait(600_000);
    assert.equal((await ask()).value, "good");
  });

  it("rejects an unworkable spec before anything is broken", async () => {
    const rejects = (spec: Record<string, unknown>, message: RegExp, exitCode = 2) =>
      assert.rejects(service.open(spec), { exitCode, message });
    await rejects({ monitor: 7 }, /^probe mine: Datadog rejects monitor 7: Monitor not found$/);
    for (const spec of [{}, { query: "q" }, { monitor: 1, ...query }])
      await rejects(spec, /give either monitor, or query and is/);
    monitors[2] = { ...cpu, options: { scheduling_options: { custom_schedule: {} } } };
    await rejects({ monitor: 2 }, /set delay/);
    instead = [200, { status: "error", error: "Error parsing query", series: [] }];
    await rejects(query, /Datadog rejects avg:shop.*: Error parsing query$/);
    instead = [403, { errors: ["Forbidden"] }];
    await rejects(query, /check datadog\.apiKey, that datadog\.appKey has the scope timeseries_query/);
    instead = [503, ""];
    await rejects({ monitor: 1 }, /Datadog can't be queried: HTTP 503/, 4);
  });

  it("doesn't let one live series stand in for one that has stopped", async () => {
    series = { "host:a": { 2: 0 }, "host:b": { 2: 0 } };
    const { ask, endBaseline } = await service.open({ ...query, every: 60_000 });
    endBaseline();
    series["host:b"] = { 3: 0 };
    assert.deepEqual(await ask(), { value: "unknown", why: "no data for host:b" });
  });

  it("warns of a monitor that can stay OK without data, also in a composite", async () => {
    monitors = {
      1: { ...cpu, options: { on_missing_data: "default" } },
      2: { ...cpu, options: { on_missing_data: "show_no_data" } },
      3: { ...cpu, type: "composite", query: "1 || 2" },
    };
    assert.deepEqual(await service.caveats({ monitor: 3 }), [
      "relies on monitor 1, which can stay OK without data (on_missing_data: default)",
    ]);
  });
});
