import assert from "node:assert/strict";
import { chartsMarkup } from "../../reports/wall/wall.ts";
import type { Entry, RawObservation } from "../../runner/journal/index.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { judge } from "../judged.ts";
import { unpack } from "../released/stored-runs.ts";
import { answers, drill, instance, JournalBuilder } from "../runner/journal-builder.ts";
import { tempFolder, textAt } from "../scratch.ts";
import { checked } from "./invariants.ts";

const stored = (name: string): Entry[] => parseJournal(textAt(unpack(name, tempFolder()), "journal.ndjson"), name);

/** A run whose probe is good, except for these answers in the first second. */
function runWith(kind: string, first: readonly RawObservation[], slo: object = { longestOutage: "5s" }): JudgedRun {
  const probes = { p: { kind, every: "20ms", timeout: "2s" } };
  const { entries } = new JournalBuilder(drill({ probes, slos: [{ name: "it goes on", probe: "p", ...slo }] }))
    .fault(0, "zone", [instance(3)])
    .observe("p", [...answers(-5_000, 0), ...first, ...answers(1_000, 10_000)])
    .end(1_000, 10_000);
  return checked(judge(entries));
}

const waiting = (fromMs: number): RawObservation[] => answers(fromMs, 1_000).map(([start]) => [start, 1_000, "g"]);

describe("a probe's lane, in the report and on the live page", () => {
  it("is not green while checks wait for the end of an outage", () => {
    const run = runWith("etcd-write", [...answers(0, 100, "b"), ...waiting(100)]);
    assert.deepEqual(
      run.probes[0]!.streams[0]!.segments.map(({ fromMs, value, late }) => `${late ? "late" : value} ${fromMs}`),
      ["good -5000", "bad 0", "late 100", "good 1000"],
    );
    assert.match(chartsMarkup(run).text, /class="outage".*class="block late"/s);
  });

  it("has a stall, not an outage bar, under “no bad answer”", () => {
    const run = runWith("etcd-quorum", waiting(0), { always: true });
    const chart = chartsMarkup(run).text;
    assert.equal(run.slos[0]!.margin, "no bad answer");
    assert.match(chart, />stalled for /);
    assert.doesNotMatch(chart, /class="outage"/);
  });
});

describe("a headline that says that everything is back", () => {
  it("counts the outage of a probe without an SLO", () => {
    const probe = { kind: "etcd-write", every: "20ms", timeout: "1s" };
    const slos = [{ name: "it goes on", probe: "judged", longestOutage: "5s" }];
    const downFor = (ms: number) => [...answers(-5_000, 0), ...answers(0, ms, "b"), ...answers(ms, 20_000)];
    const { entries } = new JournalBuilder(drill({ probes: { judged: probe, other: probe }, slos }))
      .fault(0, "zone")
      .observe("judged", downFor(1_000))
      .observe("other", downFor(7_000))
      .end(1_000, 20_000);
    assert.match(checked(judge(entries)).verdict.summary, /Within 7\.1 s/);
  });

  it("doesn't stand above “gone for good” in an interrupted run", () => {
    const { entries } = new JournalBuilder()
      .fault(0, "zone", [{ ...instance(3), group: undefined, etcdMember: undefined }])
      .observe("writes", answers(-5_000, 10_000))
      .end(1_000, 10_000, "interrupted", "Ctrl-C");
    assert.match(checked(judge(entries)).verdict.summary, /nothing to undo; machine peer-3 is gone for good/);
  });
});

describe("the headline of a run with too few good requests", () => {
  const summaryOf = (downMs: number) => {
    const probes = { p: { kind: "http", every: "20ms", timeout: "2s" } };
    const { entries } = new JournalBuilder(drill({ probes, slos: [{ name: "up", probe: "p", availability: "99%" }] }))
      .fault(0, "zone", [instance(3)])
      .observe("p", [...answers(-5_000, 0), ...answers(0, downMs, "b"), ...answers(downMs, 20_000)])
      .end(1_000, 20_000);
    return checked(judge(entries)).verdict.summary;
  };

  it("says how long their outage lasted", () => {
    assert.match(summaryOf(12_000), /99% should have\. Requests failed for 12 s in a row\./);
  });
});

describe("what a headline says that users noticed", () => {
  it("is no failure if there only was a gap in the data", () => {
    assert.match(
      runWith("http", []).verdict.summary,
      /No request failed, but an outage of up to 1\.1 s could have been/,
    );
  });

  it("adds up the failed requests of several probes, as a survey's table does", () => {
    const probe = { kind: "http", every: "20ms", timeout: "1s" };
    const slos = ["requests", "entry-pay"].map((name) => ({ name, probe: name, always: true }));
    const downFor = (ms: number) => [...answers(-5_000, 0), ...answers(0, ms, "b"), ...answers(ms, 10_000)];
    const summaryWith = (entryMs: number): string => {
      const { entries } = new JournalBuilder(drill({ probes: { requests: probe, "entry-pay": probe }, slos }))
        .fault(0, "zone", [instance(3)])
        .observe("requests", downFor(80))
        .observe("entry-pay", downFor(entryMs))
        .end(1_000, 10_000);
      return checked(judge(entries)).verdict.summary;
    };
    assert.match(summaryWith(200), /In all, 14 requests failed: 4 of probe requests, 10 of probe entry-pay\./);
    assert.doesNotMatch(summaryWith(0), /In all/);
  });

  it("is a stall if answers were only late", () => {
    assert.match(runWith("kube-api", waiting(0)).verdict.headline, /^Held: .* The API stalled for 1[^,]*\./);
    assert.match(
      runWith("etcd-write", waiting(0), { longestOutage: "500ms" }).verdict.headline,
      /^Broken: etcd writes stalled/,
    );
  });

  it("is no certain stall if the late answers don't prove one", () => {
    const run = runWith("etcd-write", [...answers(0, 800), ...waiting(800).slice(0, 2)]);
    assert.deepEqual(
      run.probes[0]!.streams[0]!.outages.map(({ length }) => length.min),
      [0],
    );
    assert.match(run.verdict.summary, /etcd writes stalled for \d+ ms at most, if at all\./);
  });

  it("isn't given as one outage if there were several, however short", () => {
    const failingAt = (...times: number[]): string => {
      const checks = answers(0, 1_000).flatMap((check): RawObservation[] => {
        if (times.includes(check[0])) return [[check[0], check[0] + 200, "b"]];
        return times.some((ms) => check[0] > ms && check[0] < ms + 200) ? [] : [check];
      });
      return runWith("etcd-write", checks).verdict.summary;
    };
    assert.match(failingAt(100, 700), /writes failed for up to \d+ ms at a time/);
    assert.match(failingAt(100), /writes failed for \d+ ms at most/);
  });

  it("isn't given as all that there was if late answers could hide more", () => {
    const checks: RawObservation[] = [...answers(0, 200, "b"), ...answers(200, 800), ...waiting(800).slice(0, 2)];
    const run = runWith("etcd-write", checks);
    assert.deepEqual(
      run.probes[0]!.streams[0]!.outages.map(({ length }) => length.min > 0),
      [true, false],
    );
    assert.match(run.verdict.summary, /writes failed for up to \d+ ms at a time/);
  });

  it("doesn't put scattered failures into an outage", () => {
    const blip = [...answers(0, 100), ...answers(100, 120, "b"), ...answers(120, 600)];
    const run = runWith("http", [...blip, ...answers(600, 1_000, "b")]);
    assert.equal(run.probes[0]!.streams[0]!.outages.length, 1);
    assert.match(run.verdict.summary, /21 of \d+ requests failed, some in an outage of \d+ ms/);
  });

  it("only counts scattered failures if no outage is certain", () => {
    const blip = [...answers(0, 100), ...answers(100, 120, "b"), ...answers(120, 600)];
    const run = runWith("http", [...blip, [600, 601, "b"]]);
    assert.deepEqual(
      run.probes[0]!.streams[0]!.outages.map(({ length }) => length.min),
      [0],
    );
    assert.match(run.verdict.summary, / 2 of \d+ requests failed\./);
  });

  it("has how long requests failed, besides how many", () => {
    assert.match(
      judge(stored("outage-ended-by-undo")).verdict.summary,
      /16 of 42 requests failed, in an outage of [\d.]+ s/,
    );
  });

  it("is over no sooner than its longest outage", () => {
    const { summary } = judge(stored("zones-split")).verdict;
    assert.match(summary, /for up to 18 s\. eu-west-1a noticed nothing\..* Within 18 s/);
    assert.doesNotMatch(summary, /No etcd write failed/);
  });

  it("is not “nothing” for a zone that saw an outage with another probe", () => {
    const withElection = (row: RawObservation): RawObservation =>
      row[0] > 19_000 && row[0] < 21_000 ? [row[0], row[1], "b", "no leader"] : row;
    const entries = stored("zones-split").map((entry) =>
      entry.type === "observations" && entry.probe === "writes"
        ? { ...entry, raw: entry.raw.map(withElection) }
        : entry,
    );
    const { summary } = checked(judge(entries)).verdict;
    assert.match(summary, /All 3 zones couldn't write to etcd for up to 2\.\d s\. eu-west-1c couldn't/);
    assert.doesNotMatch(summary, /noticed nothing/);
  });
});
