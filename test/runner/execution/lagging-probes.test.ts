import assert from "node:assert/strict";
import { judge } from "../../judged.ts";
import cloudwatch from "../../../runner/probes/monitoring/cloudwatch/cloudwatch.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { runDrill, Service } from "../engine.ts";

const minuteMs = 60_000;
/** For an alarm with one period of a minute, whose data takes two minutes to arrive. */
const mostLagMs = 4 * minuteMs;

/**
 * A fault of `forMs`, watched by an alarm.
 *
 * @param lagsMs how late the alarm fires and clears; null if it never fires
 */
async function drill(
  forMs: number,
  lagsMs: readonly [fires: number, clears: number] | null,
  overrides: Partial<Scenario>,
) {
  const service = new Service();
  const ran = await runDrill(
    service,
    {
      probes: { p: { kind: "cloudwatch", alarm: "errors", every: 10_000 } },
      baseline: { for: 1_000, within: minuteMs },
      faults: [{ id: "f", kind: "stop", at: 0, for: forMs }],
      recovery: { timeout: 10 * minuteMs, stableFor: 1_000 },
      ...overrides,
    },
    {
      probes: { cloudwatch: { ...cloudwatch, permissions: { iam: [] } } as never },
      world(clock) {
        let brokenMs = Infinity;
        service.broken.add = function (this: Set<string>, id) {
          brokenMs = clock.now();
          return Set.prototype.add.call(this, id);
        };
        const fires = (): boolean =>
          lagsMs !== null && clock.now() >= brokenMs + lagsMs[0] && clock.now() < brokenMs + forMs + lagsMs[1];
        const alarms = async () => [
          { name: "errors", state: fires() ? "ALARM" : "OK", window: { periodMs: minuteMs, periods: 1, slides: true } },
        ];
        return { cloudWatch: async () => ({ alarms }) } as never;
      },
    },
  );
  return { ...ran, log: service.log, slos: judge(ran.entries).slos };
}

const slos = (...forms: object[]) => ({
  slos: forms.map((form, index) => ({ name: `s${index}`, probe: "p", ...form })),
});

describe("a run with a lagging probe", () => {
  it("is still running when the alarm fires, long after a short fault was undone", async () => {
    const {
      slos: [always],
    } = await drill(20_000, [230_000, 240_000], {});
    assert.equal(always!.verdict, "broken");
  });

  it("holds if the alarm never fires, except for outages too short to show", async () => {
    const found = await drill(
      20_000,
      null,
      slos({ always: true }, { longestOutage: 5 * minuteMs }, { longestOutage: minuteMs }),
    );
    assert.deepEqual(
      found.slos.map(({ verdict }) => verdict),
      ["held", "held", "inconclusive"],
    );
    assert.match(found.slos[2]!.reason, /p lags by up to 4\smin; measure it with a probe that has no lag/);
  });

  it("is stopped by the alarm, and undoes the fault", async () => {
    const { outcome, log, of } = await drill(30 * minuteMs, [minuteMs, 0], { abort: [{ probe: "p", badFor: 1 }] });
    assert.deepEqual([outcome, log], ["aborted", ["inject f", "undo f"]]);
    assert.match(of("abort")[0]!.reason, /^checks failed \(probe p: alarm errors is firing\)$/);
  });

  for (const lagsMs of [
    [0, 0],
    [0, mostLagMs],
    [mostLagMs, 0],
    [mostLagMs, mostLagMs],
  ] as const) {
    it(`has the true times within its error bars when the alarm fires ${lagsMs[0]} ms and clears ${lagsMs[1]} ms late`, async () => {
      const forMs = 5 * minuteMs;
      const [tight, loose] = [forMs - 1_000, forMs + 1_000];
      const found = await drill(
        forMs,
        lagsMs,
        slos(
          { longestOutage: tight },
          { recoversWithin: tight },
          { longestOutage: loose },
          { recoversWithin: loose },
          { always: true, during: "recovery" },
          { recoversWithin: forMs + mostLagMs + minuteMs, outageUntilUndo: "expected" },
        ),
      );
      for (const { times } of found.slos.slice(0, 4))
        assert.ok(times![0]!.length.min <= forMs && forMs <= times![0]!.length.max, JSON.stringify(times));
      const verdicts = found.slos.map(({ verdict }) => verdict);
      assert.ok(!verdicts.slice(0, 2).includes("held") && !verdicts.slice(2).includes("broken"), verdicts.join());
      assert.equal(verdicts.at(-1), "held");
    });
  }

  it("doesn't hold an SLO for the fault phase when the alarm reports it only later", async () => {
    const {
      slos: [during],
    } = await drill(20_000, [2 * minuteMs, 3 * minuteMs], slos({ always: true, during: "fault" }));
    assert.equal(during!.verdict, "inconclusive");
  });

  it("waits out a lag that is longer than its recovery timeout", async () => {
    const found = await drill(1_000, null, { recovery: { timeout: minuteMs, stableFor: 1_000 } });
    assert.equal(judge(found.entries).verdict.value, "held");
  });
});
