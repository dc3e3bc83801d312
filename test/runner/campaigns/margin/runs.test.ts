import assert from "node:assert/strict";
import { createStatements } from "../../../../lab/specimen/services/statements.ts";
import { marginPage } from "../../../../reports/margin/page.ts";
import { marginText } from "../../../../reports/margin/text.ts";
import { brokenRuns, marginInWords } from "../../../../reports/words/margin.ts";
import type { Question } from "../../../../runner/campaigns/index.ts";
import { watchBeyond } from "../../../../runner/campaigns/margin/beyond.ts";
import { concludeMargin, runMargin, type MarginInput } from "../../../../runner/campaigns/margin/margin.ts";
import { parseRange, valuesIn } from "../../../../runner/campaigns/margin/range.ts";
import { trialOf } from "../../../../runner/campaigns/margin/trial.ts";
import type { Clock } from "../../../../runner/core/clock.ts";
import type { JudgedRun } from "../../../../runner/judging/judged-run.ts";
import type { HttpClient } from "../../../../runner/platform/http/client.ts";
import http from "../../../../runner/probes/services/http/http.ts";
import type { Scenario, Slo } from "../../../../scenarios/schema.ts";
import { judge } from "../../../judged.ts";
import { runDrill, Service } from "../../engine.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { fakeHost, inCampaign } from "../fake-host.ts";

/** Makes what answers the requests of one run. */
type Server = (isFaulted: () => boolean, clock: Clock) => () => Promise<boolean>;

const downWhileFaulted: Server = (isFaulted) => async () => !isFaulted();
const downForGood: Server = (isFaulted) => {
  let isDown = false;
  return async () => !(isDown ||= isFaulted());
};
/** It answers 20 requests a second, and its clients try three times: above 6.7/s, its queue never drains. */
const retryStorm: Server = (isFaulted, clock) => {
  const readAccount = async (): Promise<boolean> => (await clock.sleep(isFaulted() ? 800 : 0), true);
  const order = createStatements({ now: () => clock.now(), sleep: (ms) => clock.sleep(ms), readAccount });
  return () => order("acc_1", false);
};

interface Drill {
  readonly rate?: number;
  readonly forMs?: number;
  readonly slo?: Partial<Slo>;
  readonly interruptAtMs?: number;
}

/** One run of a margin, by the real engine in simulated time. */
async function ran(server: Server, { rate = 10, forMs = 3_000, slo, interruptAtMs }: Drill = {}): Promise<JudgedRun> {
  const service = new Service();
  const request = http.schema.parse({ url: "http://shop/" });
  const drill: Partial<Scenario> = {
    probes: { requests: { ...request, kind: "http", rate, every: 1_000, timeout: 2_000 } },
    baseline: { for: 2_000, within: 10_000 },
    faults: [{ id: "f", kind: "stop", at: 0, for: forMs }],
    slos: [
      { name: "it works", probe: "requests", ...(slo ?? { recoversWithin: 10_000, outageUntilUndo: "expected" }) },
    ],
    recovery: { timeout: 20_000, stableFor: 2_000 },
  };
  const { entries } = await runDrill(service, drill, {
    probes: { http },
    environment: { traffic: { hosts: ["shop"], maxRate: "100/s", maxRequests: 1e6 } },
    world(clock) {
      const ask = server(() => service.broken.size > 0, clock);
      const sender: HttpClient["sender"] = () => ({
        send: (tell) => (void ask().then((isOk) => tell(isOk ? "ok" : "5xx")), () => {}),
        close() {},
      });
      return { http: async () => ({ requester: () => assert.fail("nothing is read back"), sender }) };
    },
    beyond: (scenario, clock) => watchBeyond(scenario, true, clock),
    during(clock, interrupt) {
      if (interruptAtMs) clock.schedule(clock.now() + interruptAtMs, () => interrupt.abort());
    },
  });
  return judge(entries);
}

describe("a run of a margin", () => {
  const undoneWithin: readonly (readonly [Partial<Slo>, fromMs: number, toMs: number])[] = [
    [{ always: true }, 0, 2_500],
    [{ longestOutage: 5_000 }, 5_000, 7_500],
    // The first 6 s of a minute could still be all that fails.
    [{ availability: 0.9 }, 6_000, 9_000],
  ];
  for (const [slo, fromMs, toMs] of undoneWithin) {
    it(`undoes a fault of a minute as soon as ${JSON.stringify(slo)} is lost, and sees the recovery`, async () => {
      const judged = await ran(downWhileFaulted, { forMs: 60_000, slo });
      const { verified, atMs } = judged.faults[0]!.undone!;
      assert.ok(verified && atMs > fromMs && atMs < toMs, `undone after ${atMs} ms`);
      const { result, after, brokenSlos } = trialOf(judged, 1, false);
      assert.deepEqual([result, after, brokenSlos], ["broken", "recovers", ["it works"]]);
    });
  }

  it("lets a fault last whose first failures are outweighed later", async () => {
    const brieflyDown: Server = (isFaulted) => {
      let failed = 0;
      return async () => !isFaulted() || (failed += 1) > 10;
    };
    const { verdict, faults } = await ran(brieflyDown, { forMs: 13_000, slo: { availability: 0.9 } });
    assert.ok(verdict.value === "held" && faults[0]!.undone!.atMs >= 13_000, verdict.headline);
  });

  it("lowers the load of what stays down, without a pause, until it comes back", async () => {
    const sentMs: number[] = [];
    const witnessed: Server = (isFaulted, clock) => {
      const ask = retryStorm(isFaulted, clock);
      return () => (sentMs.push(clock.now()), ask());
    };
    const { result, after, backAt, answered } = trialOf(await ran(witnessed, { rate: 8 }), 8, true);
    assert.deepEqual([result, after, backAt], ["broken", "stays-down", 0.5]);
    assert.deepEqual([answered[0]!.before, answered[0]!.after], [1, 0]);
    const gapsMs = sentMs.slice(1).map((ms, index) => Math.round(ms - sentMs[index]!));
    assert.deepEqual([gapsMs[0], gapsMs.at(-1), Math.max(...gapsMs)], [125, 250, 250]);
  });

  it("counts a load that is too much without a fault as broken, but only after a healthy run", async () => {
    const judged = await ran(retryStorm, { rate: 40 });
    assert.deepEqual(
      [true, false].map((wasHealthy) => trialOf(judged, 40, wasHealthy).result),
      ["broken", "inconclusive"],
    );
  });
});

describe("a margin", () => {
  const range = parseRange("rate=2/s..20/s");
  const question: Question = {
    margin: "m",
    drill: "storm",
    title: "Slow <b>down</b>",
    environment: "staging",
    command: "firedrill margin storm",
    startedAt: "2026-01-02T03:04:05Z",
    range,
    loads: ["requests"],
    allowed: { upTo: range.to, refusals: [] },
    peak: 2,
    proposal: { holdsUpTo: 10, breaksFrom: 12, basis: { code: "earlier", margin: "the last one" } },
  };

  async function margin(
    run: (rate: number) => Promise<JudgedRun>,
    { peak = 2, ...more }: Partial<MarginInput> & { peak?: number } = {},
  ) {
    const clock = simulatedClock();
    const input: MarginInput = {
      call: { drill: "storm", name: "storm", set: [] },
      values: valuesIn(range),
      isLoad: true,
      proposal: question.proposal,
      earlier: [],
      mostRuns: 12,
      withinMs: undefined,
      healthyWithinMs: 60_000,
      seed: 1,
      reporter: {},
      save() {},
      async launch({ item }) {
        await clock.advance(60_000);
        const judged = await run(item.value);
        return { exitCode: judged.verdict.exitCode, judged, error: "" };
      },
      ...more,
    };
    const driven = await inCampaign(fakeHost(clock), (campaign) => runMargin(campaign, input));
    return marginInWords(concludeMargin({ ...question, peak }, driven, 0));
  }
  const holds = (): Promise<JudgedRun> => ran(downWhileFaulted, { rate: 2 });

  it("finds the edge of a retry storm, tells its two kinds apart, and shows them on a page", async () => {
    const found = await margin((rate) => ran(retryStorm, { rate }));
    // To be back within 10 s it has to work off 30 attempts for each request a second, and does 15 + 7 × 20 by then.
    const edge = (15 + 7 * 20) / 30;
    assert.ok(found.holdsUpTo! < edge && edge < found.breaksFrom! && found.exitCode === 0, found.headline);
    assert.match(found.headline, /^Holds up to [\d.]+\/s \(2\.\d times .*\), breaks from [\d.]+\/s\.$/);
    assert.match(
      found.beyond!,
      /it breaks, and recovers once the fault is over\. At [\d.]+\/s, it stays down after the fault is over, and recovers /,
    );
    assert.match(found.forecast, /^Predicted: it holds up to 10\/s, breaks from 12\/s .* That was too high\.$/);
    assert.match(
      found.capacity!,
      /2\.\d times today's peak of 2\/s.* stays down .* in environment staging on 2026-01-02/,
    );
    assert.match(found.gaveOut!, /^At [\d.]+\/s, probe requests failed first\.$/);
    assert.ok(marginText(found, undefined).includes(`${found.gaveOut}\n${brokenRuns(found)[0]!.says}\n  Impact `));
    const page = marginPage(found);
    assert.equal(page.match(/<dl class="fields">/g)?.length, found.trials.length + 1);
    const points = found.trials.reduce((sum, { isOverloaded }) => sum + (isOverloaded ? 1 : 3), 0);
    assert.equal(page.match(/<a href="\.\.\/run-1\/report\.html"><title>/g)?.length, points);
    assert.ok(page.includes("Slow &lt;b&gt;down") && !/NaN|undefined|null/.test(page));
  });

  it("says what its runs don't prove if they were qualified passes", async () => {
    const found = await margin(async () => {
      const run = await holds();
      return { ...run, verdict: { ...run.verdict, qualifications: [{ code: "no-requests" }] } };
    });
    for (const text of [found.headline, found.capacity!])
      assert.match(text, /In runs that held, no requests were measured/);
    const page = marginPage(found);
    assert.ok(
      page.includes("hero margin qualified") && page.includes("holds (no requests)") && !page.includes('"badge held"'),
    );
  });

  it("fails when today's peak is beyond the edge", async () => {
    const found = await margin((rate) => (rate > 5 ? ran(downWhileFaulted, { slo: { always: true } }) : holds()), {
      peak: 9,
    });
    assert.deepEqual([found.finding, found.exitCode], ["edge", 1]);
  });

  it("ends with exit code 6, and what is known, when something stays down without any load", async () => {
    const found = await margin((rate) => (rate > 5 ? ran(downForGood) : holds()));
    const { exitCode, trials, ending, headline } = found;
    assert.match(marginPage(found), /role="alert"><h2>The environment is not healthy</);
    assert.deepEqual([exitCode, trials.map(({ result }) => result)], [6, ["held", "broken"]]);
    assert.match(ending!, /^A human is needed: after the run at 10\/s, the platform stays down even without any load/);
    assert.match(headline, /The edge was not found; so far it .*breaks from/);
  });

  it("keeps to its budgets, which count earlier runs", async () => {
    const first = await margin(holds, { withinMs: 90_000 });
    assert.deepEqual([first.trials.length, first.stopped.code, first.exitCode], [2, "out-of-time", 4]);
    const rest = await margin(holds, { earlier: first.trials, mostRuns: 3 });
    assert.deepEqual([rest.trials.map(({ value }) => value), rest.stopped.code], [[2, 10, 12], "out-of-runs"]);
  });

  it("ends when a run is stopped, also while its load is being lowered", async () => {
    const { trials, exitCode } = await margin(() => ran(downForGood, { interruptAtMs: 60_000 }));
    assert.deepEqual([trials.length, trials[0]!.after, exitCode], [1, "stays-down", 130]);
  });
});
