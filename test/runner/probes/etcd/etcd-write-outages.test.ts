import assert from "node:assert/strict";
import * as fc from "fast-check";
import { ascending, quantile, seeded } from "../../../../runner/core/index.ts";
import { startStream } from "../../../../runner/execution/ask-repeatedly.ts";
import { letterOf } from "../../../../runner/journal/entries.ts";
import type { Outages } from "../../../../runner/judging/outages.ts";
import { emptyStream, probesOf, readObservation } from "../../../../runner/judging/stream-history.ts";
import etcdWrite from "../../../../runner/probes/etcd/etcd-write/etcd-write.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { failingEtcd, type FailingEtcd } from "./failing-etcd.ts";
import { sampleContext } from "../aws/sample-fleet.ts";

interface Life {
  readonly etcd: FailingEtcd;
  readonly everyMs: number;
  /** How long to wait for a member before trying the next, if the drill sets it. */
  readonly hedge: number | undefined;
  readonly stall: { readonly atMs: number; readonly forMs: number } | undefined;
  readonly seed: number;
}

const timeoutMs = 1_000;
const usual = { legMs: 0.3, commitMs: 1, slowShare: 0.02 };
const share = fc.double({ min: 0, max: 1, noNaN: true });

const lives: fc.Arbitrary<Life> = fc
  .record({
    members: fc.constantFrom(1, 3, 5, 9),
    everyMs: fc.constantFrom(10, 20, 50, 100),
    hedge: fc.constantFrom(undefined, undefined, undefined, 200),
    beginsAt: share,
    lasts: share,
    writes: fc.constantFrom("wait", "are refused", "are lost"),
    down: fc.record({
      share,
      earlier: fc.constantFrom(0, 0, 150, 300),
      later: share,
      how: fc.constantFrom("killed", "cut off"),
    }),
    legMs: fc.double({ min: 0.05, max: 2, noNaN: true }),
    commitMs: fc.double({ min: 0.2, max: 3, noNaN: true }),
    slowShare: fc.constantFrom(0, 0.02, 0.1),
    stall: fc.option(fc.record({ at: share, forMs: fc.double({ min: 1, max: 150, noNaN: true }) }), { nil: undefined }),
    seed: fc.nat(),
  })
  .map(({ members, everyMs, hedge, beginsAt, lasts, writes, down, stall, seed, ...speed }) => {
    const fromMs = 60 * everyMs + beginsAt * 100;
    const toMs = fromMs + 30 + lasts ** 2 * 1_500;
    return {
      etcd: {
        members,
        outage: { fromMs, toMs, writes },
        down: {
          members: Math.round((down.share * (members - 1)) / 2),
          fromMs: fromMs - down.earlier,
          toMs: toMs + 1_000 * down.later,
          how: down.how,
        },
        ...speed,
      },
      everyMs,
      hedge,
      stall: stall && { atMs: fromMs - 200 + stall.at * (toMs - fromMs + 400), forMs: stall.forMs },
      seed,
    };
  });

/** Runs the probe, the engine and the judge, from checks to outages. */
async function watch({ etcd, everyMs, hedge, stall, seed }: Life): Promise<Outages> {
  const clock = simulatedClock(0);
  const rng = seeded(seed);
  const context = sampleContext(clock, { fleet: failingEtcd(etcd, clock, rng), timeoutMs });
  const probe = await clock.until(etcdWrite.open({ kind: "etcd-write", via: "any", hedge }, context));
  const read = emptyStream();
  const running = startStream({
    stream: probe.streams[0]!,
    everyMs,
    timeoutMs,
    clock,
    startAtMs: everyMs * rng.next(),
    blind: () => {},
    record: (start, end, { value, why = "", detail = {} }) =>
      readObservation([start, end, letterOf[value], why, detail], 0, read),
  });
  if (stall) {
    await clock.advance(stall.atMs);
    clock.standStill(stall.forMs);
  }
  await clock.advance(etcd.down.toMs + 1_500 - clock.now());
  await clock.until(running.stop());
  const scenario = { slos: [], probes: { writes: { kind: "etcd-write", every: everyMs, timeout: timeoutMs } } };
  const [judged] = probesOf(
    { scenario, environment: {} } as unknown as Parameters<typeof probesOf>[0],
    new Map([["writes", new Map([["writes", read]])]]),
  );
  return judged!.streams[0]!;
}

describe("an etcd outage, from the write probe to the judge", () => {
  it("is always within its interval, whichever members are down and however the harness stalls", async () => {
    await fc.assert(
      fc.property(lives, async (life) => {
        const { fromMs, toMs } = life.etcd.outage!;
        const { outages, silences } = await watch(life);
        const found = outages.filter(({ start, end }) => start.min < toMs && end!.max > fromMs);
        const told = JSON.stringify({ life, outages }, null, 1);
        assert.ok(
          outages.every((one) => found.includes(one) || one.length.min === 0),
          `invented: ${told}`,
        );
        assert.ok(found.length <= 1, `in pieces: ${told}`);
        for (const { start, end, length } of found) {
          assert.ok(start.min <= fromMs && fromMs <= start.max, `start: ${told}`);
          assert.ok(end!.min <= toMs && toMs <= end!.max, `end: ${told}`);
          assert.ok(length.min <= toMs - fromMs && toMs - fromMs <= length.max, `length: ${told}`);
        }
        // An outage too short to tell from a slow answer must at least not count as good time.
        const isShort = toMs - fromMs <= 2 * life.everyMs;
        assert.ok(
          found.length === 1 || isShort || silences.some(({ from, to }) => from <= fromMs && toMs <= to),
          `missed: ${told}`,
        );
      }),
      { numRuns: 300 },
    );
  });

  it("is measured to within three checks with nine members", async () => {
    const widths: number[] = [];
    for (let seed = 0; seed < 60; seed += 1) {
      const { next } = seeded(seed);
      const fromMs = 1_500 + 20 * next();
      const toMs = fromMs + 300 + 1_200 * next();
      const etcd: FailingEtcd = {
        members: 9,
        outage: { fromMs, toMs, writes: "wait" },
        down: { members: 1 + (seed % 4), fromMs, toMs: toMs + 500, how: seed % 2 === 0 ? "killed" : "cut off" },
        ...usual,
      };
      const { outages } = await watch({ etcd, everyMs: 20, hedge: undefined, stall: undefined, seed });
      assert.equal(outages.length, 1);
      widths.push(outages[0]!.length.max - outages[0]!.length.min);
    }
    const median = quantile(widths.sort(ascending), 0.5)!;
    assert.ok(median <= 60, `${median.toFixed(1)} ms`);
  });
});
