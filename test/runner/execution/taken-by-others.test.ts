import assert from "node:assert/strict";
import { ExpectedError } from "../../../runner/core/errors.ts";
import { takenByOthers } from "../../../runner/execution/taken-by-others.ts";
import type { Milestone } from "../../../runner/journal/entries.ts";
import { defineProbe } from "../../../runner/kinds/probe.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service, serviceKinds } from "../engine.ts";
import { answers, drill, JournalBuilder } from "../journal-builder.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { verdictText } from "../../verdict-text.ts";

const terminated = (id: string, notYet: number | null, seen: number): Milestone => ({
  facet: "instance",
  subject: "peer-1",
  state: "terminated",
  detail: { id },
  notYet,
  seen,
  source: "ec2",
});

const records = { openRemoved: (_fault: string, { id }: { id: string }) => ({ id, requires: [] }) };

describe("what others remove while firedrill measures", () => {
  const inventory = samplePlatform();
  const measuring = drill({ faults: [], observe: "1h" });

  it("is recorded once, when it goes, and its recovery is in the report", () => {
    const journal = new JournalBuilder(measuring).add(0, "fault.intent", {
      fault: "others",
      kind: "observe",
      says: "others work",
      sum: "",
      targets: [],
      undo: null,
    });
    const taken = takenByOthers({
      records,
      scenario: measuring,
      inventory,
      environment: sampleEnvironment(),
      journal: { append: (type, body) => void journal.add(2_000, type, body as never) },
    })!;
    const [first] = taken.followed;
    const runAt = (atMs: number): number => atMs + 6_000;
    taken.saw(terminated(first!.id, null, runAt(1_000)));
    taken.saw(terminated("i-unknown", runAt(1_000), runAt(1_500)));
    for (let time = 0; time < 2; time += 1) taken.saw(terminated(first!.id, runAt(1_000), runAt(1_500)));
    journal.observe("writes", answers(-5_000, 10_000)).add(9_000, "fault.injected", { fault: "others" });
    const back = { fault: "others", id: first!.id, absent: [], seen: runAt(9_500) };
    journal.add(9_500, "targets.checked", { checks: [back] });
    const run = judge(journal.end(9_000, 10_000).entries);
    assert.equal(journal.entries.filter(({ type }) => type === "others.took").length, 1);
    assert.deepEqual(
      run.waterfall.map(({ target }) => target),
      [first!.name],
    );
    assert.deepEqual(run.waterfall[0]!.steps[0]!.at, { min: 1_000, max: 1_500 });
    assert.match(verdictText(run.verdict), new RegExp(`${first!.name}.* was removed meanwhile`));
  });

  it("is not recorded if the drill has faults of its own", () => {
    assert.equal(
      takenByOthers({
        records,
        scenario: drill(),
        inventory,
        environment: sampleEnvironment(),
        journal: { append: () => {} },
      }),
      undefined,
    );
  });
});

const observing = { faults: [], observe: 3_600_000, slos: [{ name: "s", probe: "p", longestOutage: 10_000 }] };

describe("a drill without faults", () => {
  let service: Service;
  /** The service is down for a while, as if someone were working on it. */
  const breakFor = (
    clock: { now(): number; schedule(atMs: number, task: () => void): unknown },
    atMs: number,
    forMs: number,
  ): void => {
    clock.schedule(clock.now() + atMs, () => service.broken.add("others"));
    clock.schedule(clock.now() + atMs + forMs, () => service.broken.delete("others"));
  };
  beforeEach(() => {
    service = new Service();
  });

  it("measures for its duration, breaks nothing, and reports outages", async () => {
    const { outcome, entries } = await runDrill(service, observing, {
      during: (clock) => breakFor(clock, 1_800_000, 4_000),
    });
    assert.equal(outcome, "finished");
    assert.deepEqual(service.log, ["close"]);
    const run = judge(entries);
    assert.equal(run.verdict.exitCode, 0);
    assert.ok(run.run.endMs >= 3_600_000, `${run.run.endMs} ms`);
    const { min, max } = run.slos[0]!.times![0]!.length;
    assert.ok(min <= 4_000 && max >= 4_000 && max - min < 500, `${min} to ${max} ms`);
    assert.deepEqual(
      { ...run.measured, toMs: 0 },
      {
        of: "others",
        says: "firedrill injects no fault, and will measure for 1 h while others work",
        fromMs: 0,
        toMs: 0,
      },
    );
    assert.match(
      verdictText(run.verdict),
      /^Held: .*the platform was watched for .*probe p: 40 of \d+ checks failed; the outage lasted 4 s/s,
    );
  });

  it("reports a missed objective", async () => {
    const { entries } = await runDrill(service, observing, { during: (clock) => breakFor(clock, 60_000, 20_000) });
    assert.equal(judge(entries).verdict.exitCode, 1);
  });

  for (const [what, atMs, forMs, exitCode, headline] of [
    ["over the limit is inconclusive", 500, 12_000, 4, /an outage came before the measurement began/],
    [
      "within the limit is mentioned",
      500,
      3_000,
      0,
      /Not tested: an outage of 3(\.\d)? s before the measurement began/,
    ],
    [
      "from its first check on is mentioned",
      0,
      12_000,
      0,
      /Not tested: an outage of 12 s before the measurement began/,
    ],
  ] as const)
    it(`says so if an outage is over before it measures: one ${what}`, async () => {
      if (atMs === 0) service.broken.add("others");
      const { entries } = await runDrill(
        service,
        { ...observing, baseline: { for: 1_000, within: 30_000 } },
        { during: (clock) => breakFor(clock, atMs, forMs) },
      );
      const { verdict } = judge(entries);
      assert.equal(verdict.exitCode, exitCode);
      assert.match(verdictText(verdict), headline);
    });

  for (const [slo, exitCode] of [
    [{ always: true }, 0],
    [{ availability: 0.99 }, 0],
    [{ longestOutage: 300 }, 4],
  ] as const)
    it(`exits with ${exitCode} for ${JSON.stringify(slo)} if answers were only late before it measures`, async () => {
      const stalling = defineProbe({
        ...serviceKinds(service).probes["ping"]!,
        async open(_spec, { name, clock }) {
          const [fromMs, toMs] = [clock.now() + 200, clock.now() + 800];
          const check = async () => {
            await clock.sleep(clock.now() >= fromMs && clock.now() < toMs ? toMs - clock.now() : 1);
            return { value: "good" } as const;
          };
          return { streams: [{ name, check }], close: async () => {} };
        },
      });
      const { entries } = await runDrill(
        service,
        {
          faults: [],
          observe: 25_000,
          probes: { p: { kind: "ping", every: 50, timeout: 5_000 } },
          baseline: { for: 1_000, within: 30_000 },
          slos: [{ name: "s", probe: "p", ...slo }],
        },
        { probes: { ping: stalling } },
      );
      const { verdict } = judge(entries);
      assert.equal(verdict.exitCode, exitCode, verdictText(verdict));
    });

  for (const [what, brokenMs, exitCode] of [
    ["all is good", 10_000, 0],
    ["something is down, which nobody knows the length of", 60_000, 4],
    ["something was down for too long already", 75_000, 1],
  ] as const) {
    it(`is ended by hand at any time, with a verdict, when ${what}`, async () => {
      const { outcome, entries, of } = await runDrill(service, observing, {
        during(clock, interrupt) {
          breakFor(clock, exitCode === 1 ? 50_000 : brokenMs, exitCode === 0 ? 2_000 : 3_600_000);
          clock.schedule(clock.now() + (exitCode === 4 ? 65_000 : 75_000), () =>
            interrupt.abort(new ExpectedError("interrupted by SIGINT")),
          );
        },
      });
      assert.equal(outcome, "finished");
      assert.match(
        of("run.ended")[0]!.reason,
        exitCode === 0 ? /SIGINT.*with every probe good/ : /SIGINT.*still failing \(probe p reported “broken”\)/,
      );
      assert.equal(judge(entries).verdict.exitCode, exitCode);
    });
  }

  it("has measured nothing if stopped before the platform is steady", async () => {
    const { entries } = await runDrill(service, observing, {
      during: (clock, interrupt) =>
        void clock.schedule(clock.now() + 300, () => interrupt.abort(new ExpectedError("interrupted by SIGINT"))),
    });
    const { exitCode, ...told } = judge(entries).verdict;
    assert.equal(exitCode, 130);
    assert.match(verdictText(told), /^Fault: nothing was measured$/m);
  });

  it("measures the rest if something is already down, and doesn't blame the change for it", async () => {
    const short = defineProbe({
      ...serviceKinds(service).probes["ping"]!,
      open: async (_, { name }) => ({
        streams: [{ name, check: async () => ({ value: "bad", why: "1 of 2 is ready" }) }],
        close: async () => {},
      }),
    });
    const drill = {
      ...observing,
      probes: { p: { kind: "ping" }, pods: { kind: "short" } },
      slos: [...observing.slos, { name: "pods", probe: "pods", longestOutage: 600_000 }],
    };
    const { outcome, entries } = await runDrill(service, drill, {
      probes: { short },
      during: (clock) => breakFor(clock, 1_800_000, 4_000),
    });
    assert.equal(outcome, "finished");
    const run = judge(entries);
    assert.deepEqual(
      run.slos.map(({ verdict }) => verdict),
      ["held", "inconclusive"],
    );
    assert.equal(
      run.slos[1]!.reason,
      "checks were already failing when the measurement began (probe pods: 1 of 2 is ready); run the drill again once the service is healthy",
    );
    assert.ok(run.run.endMs < 4_000_000, "nobody waits for what was never there");
  });

  it("may run where faults are forbidden, and sends no load there", async () => {
    const environment = {
      protected: true,
      timeZone: "UTC",
      blackouts: [{ from: "1970-01-01", to: "2100-01-01", why: "always" }],
    };
    assert.equal((await runDrill(service, observing, { environment })).outcome, "finished");
  });
});
