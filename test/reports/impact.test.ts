import assert from "node:assert/strict";
import { chartsMarkup } from "../../reports/wall/wall.ts";
import type { Entry, RawObservation } from "../../runner/journal/index.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { judge } from "../judged.ts";
import { unpack } from "../released/stored-runs.ts";
import { answers, drill, instance, JournalBuilder } from "../runner/journal-builder.ts";
import { tempFolder, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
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

const impactOf = ({ verdict }: JudgedRun): string => verdict.fields!.impact!.join("\n");
const recoveryOf = ({ verdict }: JudgedRun): string => verdict.fields!.recovery!.join("\n");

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

describe("a verdict that says that everything has recovered", () => {
  it("counts the outage of a probe without an SLO", () => {
    const probe = { kind: "etcd-write", every: "20ms", timeout: "1s" };
    const slos = [{ name: "it goes on", probe: "judged", longestOutage: "5s" }];
    const downFor = (ms: number) => [...answers(-5_000, 0), ...answers(0, ms, "b"), ...answers(ms, 20_000)];
    const { entries } = new JournalBuilder(drill({ probes: { judged: probe, other: probe }, slos }))
      .fault(0, "zone", [])
      .observe("judged", downFor(1_000))
      .observe("other", downFor(7_000))
      .end(1_000, 20_000);
    assert.match(recoveryOf(checked(judge(entries))), /^everything had recovered 7\.1 s after/);
  });

  it("doesn't stand above “gone for good” in an interrupted run", () => {
    const { entries } = new JournalBuilder()
      .fault(0, "zone", [{ ...instance(3), group: undefined, etcdMember: undefined }])
      .observe("writes", answers(-5_000, 10_000))
      .end(1_000, 10_000, "interrupted", "Ctrl-C");
    assert.match(recoveryOf(checked(judge(entries))), /^peer-3 is gone for good.*\nno outage was seen/);
  });
});

describe("the verdict of a run with too few good requests", () => {
  const verdictOf = (downMs: number) => {
    const probes = { p: { kind: "http", every: "20ms", timeout: "2s" } };
    const { entries } = new JournalBuilder(drill({ probes, slos: [{ name: "up", probe: "p", availability: "99%" }] }))
      .fault(0, "zone", [instance(3)])
      .observe("p", [...answers(-5_000, 0), ...answers(0, downMs, "b"), ...answers(downMs, 20_000)])
      .end(1_000, 20_000);
    return verdictText(checked(judge(entries)).verdict);
  };

  it("says how long their outage lasted", () => {
    assert.match(verdictOf(12_000), /\(99% required\)\.\n.*\nImpact: .* requests failed; the outage lasted 12 s\n/);
  });
});

describe("what a verdict says that users noticed", () => {
  it("is no failure if there only was a gap in the data", () => {
    assert.match(
      verdictText(runWith("http", []).verdict),
      /^Held: No request failed\..*\nNot tested: outages of up to 1\.1 s, which could have been missed \(probe p\)/s,
    );
  });

  it("has the failed requests of each probe", () => {
    const probe = { kind: "http", every: "20ms", timeout: "1s" };
    const slos = ["requests", "entry-pay"].map((name) => ({ name, probe: name, always: true }));
    const downFor = (ms: number) => [...answers(-5_000, 0), ...answers(0, ms, "b"), ...answers(ms, 10_000)];
    const impactWith = (entryMs: number): string => {
      const { entries } = new JournalBuilder(drill({ probes: { requests: probe, "entry-pay": probe }, slos }))
        .fault(0, "zone", [instance(3)])
        .observe("requests", downFor(80))
        .observe("entry-pay", downFor(entryMs))
        .end(1_000, 10_000);
      return impactOf(checked(judge(entries)));
    };
    assert.match(
      impactWith(200),
      /^probe entry-pay: 10 of 750 requests failed.*\nprobe requests: 4 of 750 requests failed/,
    );
    assert.match(impactWith(0), /^probe requests: 4 of 750 requests failed.*\nprobe entry-pay: no request failed/);
  });

  it("is a stall if answers were only late", () => {
    assert.match(runWith("kube-api", waiting(0)).verdict.headline, /^Held: The API stalled for 1 s,/);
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
    assert.match(impactOf(run), /^no etcd write failed \(\d+ succeeded\)$/);
    assert.match(run.verdict.fields!.notTested!.join(), /outages of up to \d+ ms/);
  });

  it("isn't given as one outage if there were several, however short", () => {
    const failingAt = (...times: number[]): string => {
      const checks = answers(0, 1_000).flatMap((check): RawObservation[] => {
        if (times.includes(check[0])) return [[check[0], check[0] + 200, "b"]];
        return times.some((ms) => check[0] > ms && check[0] < ms + 200) ? [] : [check];
      });
      return impactOf(runWith("etcd-write", checks));
    };
    assert.match(failingAt(100, 700), /writes failed; the longest of 2 outages lasted at most \d+ ms/);
    assert.match(failingAt(100), /writes failed; the outage lasted at most \d+ ms/);
  });

  it("isn't given as all that there was if late answers could hide more", () => {
    const checks: RawObservation[] = [...answers(0, 100, "b"), ...answers(100, 800), ...waiting(800).slice(0, 2)];
    const run = runWith("etcd-write", checks);
    assert.deepEqual(
      run.probes[0]!.streams[0]!.outages.map(({ length }) => length.min > 0),
      [true, false],
    );
    assert.match(verdictText(run.verdict), /the outage lasted about 100 ms\n.*Not tested: outages of up to 2\d0 ms/s);
  });

  it("doesn't put scattered failures into an outage", () => {
    const blip = [...answers(0, 100), ...answers(100, 120, "b"), ...answers(120, 600)];
    const run = runWith("http", [...blip, ...answers(600, 1_000, "b")]);
    assert.equal(run.probes[0]!.streams[0]!.outages.length, 1);
    assert.match(impactOf(run), /^21 of \d+ requests failed; the longest outage lasted (about )?\d+ ms/);
  });

  it("only counts scattered failures if no outage is certain", () => {
    const blip = [...answers(0, 100), ...answers(100, 120, "b"), ...answers(120, 600)];
    const run = runWith("http", [...blip, [600, 601, "b"]]);
    assert.deepEqual(
      run.probes[0]!.streams[0]!.outages.map(({ length }) => length.min),
      [0],
    );
    assert.match(impactOf(run), /^2 of \d+ requests failed$/);
  });

  it("has how long requests failed, besides how many", () => {
    assert.match(
      impactOf(judge(stored("outage-ended-by-undo"))),
      /16 of 42 requests failed; the outage lasted about [\d.]+ s/,
    );
  });

  it("is over no sooner than its longest outage", () => {
    const run = judge(stored("zones-split"));
    assert.match(
      impactOf(run),
      /^probe members: .* lasted about 16 s; it was seen only from eu-west-1c and eu-west-1b$/m,
    );
    assert.match(recoveryOf(run), /^everything had recovered 17 s after/);
    assert.match(impactOf(run), /^probe writes: no etcd write failed/m);
  });

  it("names the observers of each probe's outage apart", () => {
    const withElection = (row: RawObservation): RawObservation =>
      row[0] > 19_000 && row[0] < 21_000 ? [row[0], row[1], "b", "no leader"] : row;
    const entries = stored("zones-split").map((entry) =>
      entry.type === "observations" && entry.probe === "writes"
        ? { ...entry, raw: entry.raw.map(withElection) }
        : entry,
    );
    const lines = checked(judge(entries)).verdict.fields!.impact!;
    assert.match(lines[0]!, /^probe members: .* seen only from/);
    assert.match(lines[1]!, /^probe writes: \d+ of \d+ etcd writes failed; the outage lasted [^;]*$/);
  });
});
