import assert from "node:assert/strict";
import prometheus from "../../../../runner/probes/monitoring/prometheus/prometheus.ts";
import { selectorsOf } from "../../../../runner/probes/monitoring/prometheus/promql.ts";
import { judge } from "../../../judged.ts";
import { runDrill, Service } from "../../engine.ts";
import { monitoredBy } from "./sample-monitoring.ts";

describe("probe prometheus", () => {
  let zones: Record<string, number>;
  let extra: object;
  beforeEach(() => void ([zones, extra] = [{ a: 1, b: 1 }, {}]));
  const service = monitoredBy(
    prometheus,
    (url) => ({ prometheus: { url } }),
    () => {
      const result = Object.entries(zones).map(([zone, value]) => ({ metric: { zone }, value: [0, String(value)] }));
      return [200, { status: "success", data: { resultType: "vector", result }, ...extra }];
    },
  );
  const up = { query: "min by (zone) (up)", is: "== 1" };

  it("is bad if one series is, even beside NaN", async () => {
    zones = { a: NaN, b: 0 };
    assert.equal((await (await service.open(up)).ask()).why, "1 of 2 values are not == 1");
  });

  it("is unknown while a series has vanished and none has replaced it, unless the drill allows that", async () => {
    const [strict, lenient] = [await service.open(up), await service.open({ ...up, missingSeries: "ignore" })];
    for (const probe of [strict, lenient]) probe.endBaseline();
    zones = { b: 1 };
    assert.deepEqual(await strict.ask(), { value: "unknown", why: 'no data for {zone="a"}' });
    assert.equal((await lenient.ask()).value, "good");
    zones = { b: 1, c: 1 };
    assert.equal((await strict.ask()).value, "good");
  });

  it("takes a partial response as proof of a bad series, but not of health or of a low total", async () => {
    const [each, total] = [await service.open(up), await service.open({ query: "sum(up)", is: ">= 3" })];
    extra = { warnings: ["PromQL info: metric might not be a counter"] };
    assert.equal((await each.ask()).value, "good");
    extra = { warnings: ["store a is down"] };
    assert.deepEqual(await each.ask(), {
      value: "unknown",
      why: "partial response",
      detail: { warning: "store a is down" },
    });
    [zones, extra] = [{ b: 0 }, { isPartial: true }];
    assert.deepEqual([(await each.ask()).value, (await total.ask()).value], ["bad", "unknown"]);
  });

  it("warns of what it has to assume", async () => {
    assert.match((await service.caveats(up)).join(), /^assumes a scrape interval of 1m; set delay/);
    assert.deepEqual(await service.caveats({ ...up, delay: "20s" }), []);
    assert.match(
      (await service.caveats({ ...up, query: "avg_over_time(job:up:min[1h])" })).join(),
      /of a rule.*range of 1h/,
    );
  });

  for (const [query, ...found] of [
    ["vector(1e3) > bool Inf # up[5m]"],
    ['sum by (le) (rate(a{path=~"[5m]}"}[1m30s])) / on (x) group_left (y) b', 'a{path=~"[5m]}"} 90 0', "b 0 0"],
    ["max_over_time((rate(a[1m]) or b)[5m:10s] offset 1m)", "a 360 60", "b 300 60"],
    ['sum({job="a"}) without (pod) / c:d offset 1h', '{job="a"} 0 0', "c:d 0 3600"],
  ]) {
    it(`finds how far back ${query} reads`, () => {
      assert.deepEqual(
        selectorsOf(query!).map((one) => `${one.text} ${one.rangeMs / 1_000} ${one.offsetMs / 1_000}`),
        found,
      );
    });
  }

  /** A fault of 3 s and a recovery timeout of 10 s, with scrapes every 30 s. */
  async function drill(query: string, showsAfterMs: number) {
    const platform = new Service();
    let hitMs = Infinity;
    const { entries } = await runDrill(
      platform,
      {
        probes: { p: { kind: "prometheus", query, is: "== 0", every: 1_000 } },
        baseline: { for: 1_000, within: 60_000 },
        faults: [{ id: "f", kind: "stop", at: 0, for: 3_000 }],
        slos: [
          { name: "no errors", probe: "p", always: true },
          { name: "brief", probe: "p", longestOutage: 60_000 },
        ],
        recovery: { timeout: 10_000, stableFor: 3_000 },
      },
      {
        probes: { prometheus: { ...prometheus, needs: [] } as never },
        world: (clock) =>
          ({
            prometheus: async () => ({
              sampleIntervalMs: async () => 30_000,
              freshness: async () => ({ fresh: 1, stale: 0 }),
              async query() {
                if (platform.broken.size > 0) hitMs = Math.min(hitMs, clock.now());
                return { samples: [{ labels: "", value: Number(clock.now() > hitMs + showsAfterMs) }] };
              },
            }),
          }) as never,
      },
    );
    return judge(entries).verdict;
  }

  it("waits for the next scrape, and for the range of its query", async () => {
    assert.equal((await drill("errors", 35_000)).value, "broken");
    assert.equal((await drill("rate(errors[5m])", 300_000)).value, "broken");
  });

  it("holds on a healthy platform though it lags by more than the recovery timeout", async () => {
    assert.equal((await drill("rate(errors[5m])", Infinity)).value, "held");
  });

  it("says beside a held verdict that the fault was shorter than the scrape interval", async () => {
    const verdict = await drill("errors", Infinity);
    assert.equal(verdict.value, "held");
    assert.match(JSON.stringify(verdict), /gets a sample every 30s, so fault f can fall between two samples/);
  });
});
