import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { annotations, stepSummary } from "../../reports/gate/github.ts";
import { gateJunit } from "../../reports/gate/junit.ts";
import { endedLine, gateText } from "../../reports/gate/text.ts";
import junit from "../../reports/junit.ts";
import type { GateResult } from "../../runner/campaigns/gate/result.ts";
import { endedRun, gateDrill, gateResult, judgedRun } from "../runner/campaigns/gate/sample-gate.ts";
import { tempFolder, put } from "../scratch.ts";
import { columnCounts, hostileTexts, invisible, runFullOf } from "./any-run.ts";
import { brokenRun, heldRun, requestsRun, sampleRuns } from "./sample-runs.ts";

function assertValid(documents: readonly string[]): void {
  const folder = tempFolder();
  const files = documents.map((document, index) => put(folder, `${index}.xml`, document));
  const { status, stderr } = spawnSync(
    "xmllint",
    ["--nonet", "--noout", "--schema", join(import.meta.dirname, "junit.xsd"), ...files],
    { encoding: "utf8" },
  );
  assert.equal(status, 0, stderr);
}

const leader = gateDrill("leader", {
  repeat: 2,
  place: { file: "suite.yaml", line: 7 },
  slos: brokenRun.slos.map((_, index) => ({ file: "drills/leader.yaml", line: 20 + index })),
});
const zone = gateDrill("zone", { title: "Lose a zone" });
const slower = {
  drill: "zone",
  slo: "writes are back",
  of: "recovery",
  nowMs: 4_200,
  beforeMs: 3_100,
  nowRuns: 10,
  beforeRuns: 10,
  by: 1_100,
  byPart: 0.35,
  interval: { min: 900, max: 1_300 },
  tolerated: 0.1,
  p: 0.0004,
  finding: "slower",
  more: null,
  slower: true,
} as const;
const grown = { drill: "zone", fault: "loss", step: "new instance running", byMs: 1_000 };
const everything: GateResult = gateResult({
  exitCode: 6,
  headline: "A human is needed: zone left the environment unhealthy",
  runs: [
    endedRun(leader, 1, { judged: brokenRun }),
    endedRun(leader, 0, { round: 2, judged: heldRun }),
    endedRun(zone, 3),
    endedRun(zone, 0, { judged: judgedRun(4_200) }),
  ],
  notRun: [{ drill: gateDrill("later"), round: 1, why: "zone left the environment unhealthy" }],
  notWhole: ["group peer-3 has 0 of 1 in service"],
  comparison: {
    baseline: "b.json",
    times: [slower, { ...slower, slo: "groups", byPart: 0.02, p: null, finding: "no slower", slower: false }],
    grown: [grown],
    missing: [{ drill: "leader", why: "the baseline does not have it" }],
  },
});

function fullOf(hostile: string): GateResult {
  const drill = {
    ...zone,
    id: hostile,
    title: hostile,
    place: { file: hostile, line: 1 },
    slos: [{ file: hostile, line: 2 }],
  };
  return {
    ...everything,
    headline: hostile,
    suite: hostile,
    runs: [
      endedRun(drill, 1, { judged: runFullOf(hostile, brokenRun), error: hostile }),
      endedRun(drill, 3, { error: hostile }),
    ],
    notRun: [{ drill, round: 1, why: hostile }],
    notWhole: [hostile],
    comparison: {
      baseline: hostile,
      times: [{ ...slower, drill: hostile, slo: hostile }],
      grown: [{ ...grown, drill: hostile, fault: hostile, step: hostile }],
      missing: [{ drill: hostile, why: hostile }],
    },
  };
}

describe("JUnit files", () => {
  it("match the common schema, for any run or gate, whatever their texts @linux", () => {
    const runs = [
      ...Object.values(sampleRuns),
      ...hostileTexts.map((text) => runFullOf(text)),
      ...hostileTexts.map((text) => runFullOf(text, requestsRun)),
    ];
    assertValid([
      ...runs.map((run) => junit.render(run)),
      gateJunit(everything),
      gateJunit(gateResult()),
      ...hostileTexts.map((text) => gateJunit(fullOf(text))),
    ]);
  });

  it("are rejected by that schema if malformed @linux", () => {
    assert.throws(() => assertValid([junit.render(heldRun).replace('hostname="localhost" ', "")]), /hostname/);
    assert.throws(() => assertValid([junit.render(heldRun).replace("</testsuites>", "")]), /parser error/);
  });

  it("have a test case per SLO: broken is a failure, inconclusive an error", () => {
    const text = junit.render(sampleRuns["aborted"]!);
    assert.match(text, /tests="3" failures="1" errors="2"/);
    assert.match(
      text,
      /<testcase name="writes are back within 5 s" classname="zone-partition" time="[\d.]+">\s+<failure message="longest outage at most 5 s: at least 60.0 s \(over by 55 s at least\)" type="broken">/,
    );
    assert.match(text, /<error [^>]*type="inconclusive"/);
    assert.match(text, /<property name="seed" value="\d+"\/>/);
    assert.doesNotMatch(junit.render(heldRun), /<failure|<error/);
  });

  it("of a gate have a suite per run, with unrun drills skipped and slowdowns as failures", () => {
    const text = gateJunit(everything);
    assert.deepEqual(
      [...text.matchAll(/<testsuite name="([^"]+)"/g)].map((match) => match[1]),
      ["leader (1 of 2)", "leader (2 of 2)", "zone", "zone", "later", "gate before-a-change"],
    );
    assert.match(text, /<skipped message="not run: zone left the environment unhealthy"\/>/);
    assert.match(text, /<failure message="4.2 s, was 3.1 s: slower by 1.1 s \(900 ms to 1.3 s\)" type="slower">/);
    assert.match(text, /<failure message="group peer-3 has 0 of 1 in service" type="not whole">/);
    assert.match(text, /<error message="the last it said" type="refused"\/>/);
  });

  it("of a gate skip the environment's health unless it was checked", () => {
    const healthCase = (state: "healthy" | "unknown", ...unchecked: string[]) =>
      gateJunit({ ...everything, notWhole: [], health: { state, unchecked } }).split("is left healthy")[1]!;
    assert.match(healthCase("healthy"), /^[^>]*\/>/);
    assert.match(
      healthCase("unknown", "web-2"),
      /^[^>]*>\s*<skipped message="the environment.+s health is unknown: web-2"/,
    );
    assert.match(healthCase("unknown"), /^[^>]*>\s*<skipped message="[^"]*no check of it after the last run/);
  });
});

describe("a gate on the terminal", () => {
  it("has a line for each run as it ends", () => {
    assert.equal(
      endedLine(endedRun(leader, 0, { round: 2, judged: heldRun }), 2, 4),
      `✓ held  leader 2/2  1 s, 2 of 4  ${heldRun.verdict.summary}`,
    );
    assert.match(endedLine(endedRun(zone, 3), 3, 4), /^\? refused {2}zone {2}1 s, 3 of 4 {2}the last it said$/);
    assert.match(
      endedLine(
        endedRun(leader, 1, { judged: { ...brokenRun, verdict: { ...brokenRun.verdict, exitCode: 1 } } }),
        1,
        4,
      ),
      /^✗ broken {2}leader 1\/2 {2}1 s, 1 of 4 {2}\S/,
    );
  });

  it("ends with a table, the comparison, and the verdict last", () => {
    const lines = gateText(everything).trimEnd().split("\n");
    assert.match(lines[0]!, /^drill +runs +took +why$/);
    assert.match(
      lines.find((line) => line.startsWith("leader"))!,
      /✗ 1 broken, ✓ 1 held/,
    );
    assert.match(
      lines.find((line) => line.startsWith("later"))!,
      /– 1 not run/,
    );
    assert.ok(
      lines.some((line) =>
        /^✗ {2}zone {2}writes are back \(recovery\) {2}4.2 s, was 3.1 s: slower by 1.1 s \(900 ms to 1.3 s\)$/.test(
          line,
        ),
      ),
      lines.join("\n"),
    );
    assert.ok(lines.includes("? leader is not compared: the baseline does not have it"));
    assert.ok(lines.includes("  group peer-3 has 0 of 1 in service"));
    assert.ok(lines.includes("later: not run, as zone left the environment unhealthy"));
    assert.equal(lines.at(-1), "✗ A human is needed: zone left the environment unhealthy (exit 6)");
  });

  it("shows no invisible or bidirectional character", () => {
    for (const hostile of hostileTexts)
      assert.doesNotMatch(gateText(fullOf(hostile)) + stepSummary(fullOf(hostile)), invisible);
  });
});

describe("a gate on GitHub", () => {
  it("annotates the broken SLO's line in its drill, or else the suite's line", () => {
    const lines = annotations(everything);
    const index = brokenRun.slos.findIndex(({ verdict }) => verdict === "broken");
    const place = lines.find((line) => line.startsWith(`::error file=drills/leader.yaml,line=${20 + index},`));
    assert.match(place ?? "", /title=leader%3A [^:]+::broken: .*, measured: /);
    assert.ok(lines.includes("::error file=suite.yaml,line=3,title=zone::refused: the last it said"), lines.join("\n"));
    assert.ok(
      lines.some((line) =>
        line.includes(
          "::slower than the baseline: 4.2 s, was 3.1 s: slower by 1.1 s (900 ms to 1.3 s); the step that grew most: new instance running after loss, by 1 s",
        ),
      ),
    );
    assert.ok(lines.some((line) => line.startsWith("::error title=The environment is not healthy::group peer-3")));
  });

  it("annotates repeated runs once, and within GitHub's limit", () => {
    const runs = Array.from({ length: 30 }, (_, index) => endedRun(leader, 1, { round: index, judged: brokenRun }));
    const lines = annotations({ ...everything, runs, comparison: null, notWhole: [] });
    assert.equal(lines.length, brokenRun.slos.filter(({ verdict }) => verdict !== "held").length);
    assert.ok(annotations({ ...everything, notWhole: Array.from({ length: 50 }, String) }).length <= 10);
  });

  it("lets no text out of its command", () => {
    for (const hostile of [...hostileTexts, "::set-env name=x::y", "%0A::error::x"]) {
      for (const line of annotations(fullOf(hostile))) assert.match(line, /^::(?:error|warning) [^\r\n]*$/);
      // The only line breaks are ours, before the indented lines of the fields.
      assert.ok(annotations(fullOf(hostile)).every((line) => !/%0A(?! {2})/.test(line)));
    }
  });

  it("links to each report if the environment says where reports are published", () => {
    const judged = {
      ...heldRun,
      run: { ...heldRun.run, reportUrl: `https://reports.example.com/firedrill(1)/${heldRun.run.id}/report.html` },
    };
    const text = stepSummary(gateResult({ runs: [endedRun(zone, 0, { judged }), endedRun(zone, 3)] }));
    assert.match(
      text,
      new RegExp(
        `\\| \\[report\\]\\(https://reports\\.example\\.com/firedrill%281%29/${heldRun.run.id}/report\\.html\\) \\|`,
      ),
    );
  });

  it("has a step summary, whose tables no text can break", () => {
    const text = stepSummary(everything);
    assert.match(text, /^## ✗ A human is needed: zone left the environment unhealthy\n/);
    assert.match(text, /\| – not run \| later \| 1 \|/);
    assert.match(text, /\| ✗ slower \| zone \| writes are back \\\(recovery\\\) \|/);
    for (const hostile of hostileTexts) {
      const summary = stepSummary(fullOf(hostile));
      assert.deepEqual(columnCounts(summary), [4, 6]);
      assert.doesNotMatch(summary, /<(?!\/?code>)[a-z/!]/i);
    }
  });
});
