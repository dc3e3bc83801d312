import assert from "node:assert/strict";
import { createWall } from "../../../cli/watch/wall.ts";
import { JournalBuilder, answers, drill, instance } from "../../runner/journal-builder.ts";
import { simulatedClock } from "../../runner/simulated-clock.ts";
import { savedEntries } from "../../judged.ts";

type Now = Record<"title" | "place" | "coming" | "phase" | "headline" | "silent" | "now" | "stopSaid", string> & {
  clock: { runMs: number | null; zeroMs: number | null; ended: boolean };
  figure: { measured: string; of: string } | null;
  limit: { atMs: number; of: string } | null;
};
type Picture = Record<"slos" | "charts", string>;

const builder = (): JournalBuilder =>
  new JournalBuilder(drill({ slos: [{ name: "writes are back <soon>", probe: "writes", longestOutage: "5s" }] }))
    .observe("writes", answers(-5_000, 0))
    .fault(0, "zone", [instance(3)])
    .observe("writes", answers(20, 3_000, "b", { why: "<b>no leader</b>" }));

function wallOf(entries: JournalBuilder["entries"]) {
  const clock = simulatedClock();
  const wall = createWall(clock);
  wall.take({ entries, again: false });
  return {
    clock,
    wall,
    now: () => JSON.parse(wall.now()) as Now,
    picture: () => JSON.parse(wall.picture()!) as Picture,
  };
}

describe("what the live page shows", () => {
  it("is the phase, what is broken, what is not back, and which probes are bad, escaped", () => {
    const { now } = wallOf(builder().entries);
    const seen = now();
    assert.equal(seen.phase, "injecting");
    assert.equal(seen.place, "etcd-zone-plus-one · in lab · 20261123T102133Z-etcd-zone-plus-one-7f3a");
    assert.match(seen.now, /<b><bdi>zone<\/bdi><\/b> <em>for <i data-since="\d+"><\/i><\/em>/);
    assert.match(seen.now, /<bdi>peer-3<\/bdi><\/b> <span><bdi>hit<\/bdi>/);
    assert.match(seen.now, /0 of 1 good/);
    assert.match(seen.now, /bad: <bdi>&lt;b&gt;no leader&lt;\/b&gt;/);
  });

  it("shows a kill as over when all its targets are back", () => {
    const back = {
      facet: "member",
      subject: "peer-3",
      state: "up",
      notYet: 3_900,
      seen: 4_000,
      source: "etcd",
    } as const;
    const { now } = wallOf(builder().milestone(back).entries);
    assert.match(now().now, /nothing any more<\/p>\n<p class="faint">1 fault over or undone/);
    assert.match(now().now, /nothing: all have recovered/);
  });

  it("shows the verdict and its key figure full screen, but only at the end", () => {
    const before = wallOf(builder().entries);
    before.picture();
    assert.deepEqual([before.now().phase, before.now().headline, before.now().figure], ["injecting", "", null]);
    const { now, picture } = wallOf(builder().end(4_000, 5_000).entries);
    assert.equal(now().phase, "ended");
    picture();
    assert.match(now().phase, /^(held|broken|inconclusive)$/);
    assert.ok(now().headline.length > 10);
    assert.equal(now().figure!.of, "writes are back <soon>");
  });

  it("shows the next limit while something is bad, and what the run is waiting for", () => {
    const { now, picture } = wallOf(builder().entries);
    assert.equal(now().limit, null);
    picture();
    const { limit, now: markup } = now();
    assert.equal(limit!.of, "writes are back <soon>");
    assert.ok(limit!.atMs > 5_000 + now().clock.zeroMs! - 100 && limit!.atMs < 5_200 + now().clock.zeroMs!);
    assert.match(markup, /<bdi>peer-3<\/bdi><\/b> <span>next: <bdi>/);
  });

  it("counts from the first fault, and keeps counting between entries", async () => {
    const { clock, now } = wallOf(builder().entries);
    const first = now().clock;
    await clock.advance(2_000);
    assert.deepEqual([now().clock.zeroMs, now().clock.runMs! - first.runMs!], [first.zeroMs, 2_000]);
  });

  it("says which objectives are at risk and which are broken", () => {
    assert.match(wallOf(builder().entries).picture().slos, /at risk<\/span>\s*<b><bdi>writes are back &lt;soon&gt;/);
    const longer = builder().observe("writes", answers(3_000, 6_000, "b"));
    assert.match(wallOf(longer.entries).picture().slos, /broken<\/span>\s*<b><bdi>writes are back/);
    const before = new JournalBuilder().observe("writes", answers(-5_000, -100));
    assert.match(wallOf(before.entries).picture().slos, /(not known yet|fine so far)<\/span>/);
  });

  it("keeps an objective at risk after an outage that used half of its limit", () => {
    const after = (outageMs: number): string =>
      wallOf(
        new JournalBuilder(drill({ slos: [{ name: "writes go on", probe: "writes", longestOutage: "5s" }] }))
          .observe("writes", answers(-5_000, 0))
          .fault(0, "zone", [instance(3)])
          .observe("writes", [...answers(20, outageMs, "b"), ...answers(outageMs, 20_000)]).entries,
      ).picture().slos;
    assert.match(after(3_000), /at risk<\/span>/);
    assert.match(after(1_000), /fine so far<\/span>/);
  });

  it("draws the report's chart so far", () => {
    const { charts } = wallOf(builder().entries).picture();
    assert.match(charts, /aria-label="writes: \d+ good, \d+ bad, 0 unknown; /);
    assert.match(charts, /aria-label="phases: baseline from /);
  });

  it("warns when the journal goes silent before the run has ended", async () => {
    const { clock, now } = wallOf(builder().entries);
    assert.equal(now().silent, "");
    await clock.advance(11_000);
    assert.match(now().silent, /^Nothing new in the journal for 11 s/);
    const ended = wallOf(builder().end(4_000, 5_000).entries);
    await ended.clock.advance(60_000);
    assert.deepEqual([ended.now().silent, ended.now().phase, ended.now().clock.ended], ["", "ended", true]);
  });

  it("starts over when the journal does", () => {
    const { wall, now } = wallOf(builder().entries);
    wall.take({ entries: [], again: true });
    assert.deepEqual([now().phase, now().clock.runMs, wall.picture()], ["starting", null, undefined]);
  });

  it("can be drawn for every prefix of a real journal", () => {
    const entries = savedEntries("journals/node-loss.ndjson");
    for (let count = 1; count < entries.length; count += 40) {
      const { now, picture } = wallOf(entries.slice(0, count));
      assert.ok(now().title.length > 0 && picture().charts.includes("lanes"));
    }
  });
});
