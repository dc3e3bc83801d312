import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import fc from "fast-check";
import page from "../../reports/html.ts";
import { parseDuration } from "../../scenarios/duration.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { judge as factsOf } from "../../runner/judging/judge.ts";
import { judge } from "../judged.ts";
import { answers, instance, JournalBuilder } from "../runner/journal-builder.ts";
import { verdictJournals } from "./verdict-journals.ts";

describe("headlines", () => {
  it("are unchanged for every kind of verdict (UPDATE_GOLDEN=1 rewrites them)", () => {
    const file = new URL("./golden/headlines.txt", import.meta.url);
    const text = Object.entries(verdictJournals)
      .map(([name, entries]) => `${name}\n    ${judge(entries).verdict.headline}\n`)
      .join("");
    if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(file, text);
    assert.equal(text, readFileSync(file, "utf8"));
  });

  it("say what was hit and what users noticed, whatever the probes and SLOs are called", () => {
    const entries = verdictJournals["held: nobody noticed"];
    const renamed = JSON.parse(
      JSON.stringify(entries).replaceAll('"served"', '"x"').replaceAll("customers are served", "y"),
    ) as typeof entries;
    for (const journal of [entries, renamed])
      assert.equal(
        judge(journal).verdict.summary,
        "1 of 6 pods of web was killed and replaced within 2.3 s. No request failed.",
      );
  });

  it("name what is still down, and why", () => {
    assert.equal(
      judge(verdictJournals["broken: no recovery"]).verdict.summary,
      "4 of 9 members were still down 3 min after the fault: peer-4, peer-7, peer-8, peer-9. No replacement for peer-4, peer-7, peer-8 and peer-9 was seen in EC2.",
    );
  });

  it("have a tile that doesn't count another zone's target as part of the lost zone", () => {
    const blastRadius = { instances: 2, zonesLost: ["eu-west-1b"], etcdMembersDown: 2 };
    const spared = [{ zone: "eu-west-1b", resources: [], unknown: [] }];
    for (const zone of ["eu-west-1b", "eu-west-1c"]) {
      const { entries } = new JournalBuilder()
        .add(-20, "plan", { plan: { faults: [], blastRadius, quorum: null, zones: {}, spared } })
        .fault(0, "zone", [instance(1, "eu-west-1b"), instance(2, zone)])
        .observe("writes", answers(-5_800, 5_000))
        .end(1_000, 5_000);
      assert.match(page.render(judge(entries)), zone === "eu-west-1b" ? />all of </ : />including all of </);
    }
  });

  it("say within by the upper end of the error bar", () => {
    const seenLate = verdictJournals["held: nobody noticed"].map((entry) =>
      entry.type === "milestone" && entry.state === "ready" ? { ...entry, seen: entry.seen + 2_000 } : entry,
    );
    assert.match(judge(seenLate).verdict.summary, /replaced within 4\.3 s\./);
  });

  it("never round a bound the wrong way", () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 80_000_000 }), (ms) => {
        assert.ok(parseDuration(roughTime(ms, "up"))! >= ms && parseDuration(roughTime(ms, "down"))! <= ms);
      }),
    );
  });
});

describe("the facts behind a headline", () => {
  const expected = {
    "held: a short outage": ["held", "outage", "longest-outage"],
    "broken: no recovery": ["slo", "no-recovery", "not-recovered"],
    "broken: too few good answers": ["slo", "share", "measured"],
    "inconclusive: no data": ["slo", "nothing", "no-data"],
    "inconclusive: the fault hit nothing": ["doubts", "no-outage", "steady"],
    "inconclusive: no steady baseline": ["no-baseline", "nothing", "no-fault"],
    "not undone": ["not-undone", "no-outage", "unwatched"],
  } as const;
  for (const [name, codes] of Object.entries(expected)) {
    it(`are codes and figures: ${name}`, () => {
      const {
        verdict,
        slos: [slo],
      } = factsOf(verdictJournals[name as keyof typeof expected]);
      assert.deepEqual([verdict.basis.code, slo!.measure.code, slo!.basis.code], codes);
      assert.ok(!("headline" in verdict) && !("reason" in slo!));
    });
  }
});
