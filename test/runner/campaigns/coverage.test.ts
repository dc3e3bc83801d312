import assert from "node:assert/strict";
import { coveragePage, coverageText } from "../../../reports/past/coverage.ts";
import { proofLabel } from "../../../reports/words/coverage.ts";
import { coverageOf } from "../../../runner/campaigns/index.ts";
import type { Revision } from "../../../runner/core/index.ts";
import type { Hit, RunSummary } from "../../../runner/history/index.ts";
import { loadKinds } from "../../../runner/kinds/index.ts";
import { podKill } from "../history/stored-runs.ts";

const kinds = await loadKinds();
const hit = podKill(0).hits[0]!;
const broken = { verdict: "broken", exitCode: 1 } as const;
const hitting = (changes: Partial<Hit>, fault: object = {}) => ({
  hits: [{ ...hit, ...changes, fault: { ...hit.fault, ...fault } }],
});

function coverage(runs: readonly RunSummary[], now: Revision = {}) {
  const live = {
    services: ["web", "cart"].map((id) => ({ ...hit.service!, id, name: `deployment/${id}` })),
    revisions: { "deployment/web in shop": { ...hit.revision, ...now } },
    isGone: ({ name }: { name: string }) => name === "deployment/old",
  };
  return { ...coverageOf(runs, live, { environment: "small", kinds, nowMs: Date.UTC(2026, 0, 4, 12) }), warnings: [] };
}

const filled = (...args: Parameters<typeof coverage>): string =>
  coverage(...args)
    .services.flatMap(({ id, cells }) =>
      cells.flatMap(({ failure, last }) => (last ? `${id}/${failure} ${proofLabel(last)}` : [])),
    )
    .join();

describe("coverage", () => {
  it("shows what was never drilled, and what is gone", () => {
    const text = coverageText(coverage([podKill(1), podKill(2, {}, "old")]));
    assert.match(text, /^cart( +– never){5}\nweb( +– never){2} +✓ 3 d( +– never){2}$/m);
    assert.match(text, /no longer there: deployment\/old in shop/);
  });

  const changes: [string, Revision, string][] = [
    ["a new template", { "pod template": "v2" }, "✓ 3 d changed"],
    ["fewer replicas", { replicas: "1" }, "✓ 3 d changed"],
    ["more replicas", { replicas: "12" }, "✓ 3 d"],
    ["a part that can't be read", { "pod template": null }, "✓ 3 d *"],
  ];
  for (const [what, now, label] of changes)
    it(`says ${label} after ${what}`, () => assert.equal(filled([podKill(1)], now), `web/pod-killed ${label}`));

  const etcd = { service: { kind: "etcd", name: "etcd" } } as const;
  const alone: [string, Partial<RunSummary>, string][] = [
    ["a run without a revision", hitting({ revision: undefined }), "web/pod-killed ✓ 3 d *"],
    ["a run without requests", { judgesTraffic: false }, "web/pod-killed ○ 3 d"],
    ["a run that was not undone", { exitCode: 6 }, "web/pod-killed ? 3 d"],
    ["a graceful deletion", hitting({}, { graceSeconds: 30 }), "web/other ✓ 3 d"],
    ["a kind from a newer version", hitting({}, { kind: "pod-melt" }), "web/other ✓ 3 d"],
    ["one pod of a zone", hitting({}, { select: { zone: "a", pick: 1 } }), "web/pod-killed ✓ 3 d"],
    ["all pods of a zone", hitting({ targets: 2 }, { select: { zone: "a" } }), "web/zone-lost ✓ 3 d"],
    [
      "etcd's leader",
      hitting(etcd, { kind: "etcd-member-kill", select: { leader: true } }),
      "etcd/leader-lost ✓ 3 d *",
    ],
    ["a cancelled run", { verdict: "inconclusive", exitCode: 130 }, ""],
    ["a cancelled run that had broken", { ...broken, exitCode: 130 }, "web/pod-killed ✗ 3 d"],
    ["two faults", { hits: [hit, hit] }, "web/other ✓ 3 d"],
    ["a search for the margin", { ...broken, campaign: "20260101T000000Z-margin-abcd" }, ""],
  ];
  for (const [what, run, cell] of alone) it(`places ${what}`, () => assert.equal(filled([podKill(1, run)]), cell));

  const later: [string, Partial<RunSummary>, string][] = [
    ["a retest that held", {}, "✓"],
    ["a fix that changed the parameters", { asked: "new", ...hitting({ revision: { "pod template": "v2" } }) }, "✓"],
    ["a lucky repeat", { campaign: "gate-1" }, "✗"],
    ["a looser limit", { asked: "less" }, "✗"],
    ["a gentler drill", { drill: "gentle" }, "✗"],
    ["a run without a verdict", { verdict: "inconclusive", exitCode: 4 }, "✗"],
  ];
  for (const [what, run, sign] of later)
    it(`shows ${sign} for a broken cell after ${what}`, () =>
      assert.equal(filled([podKill(2, run), podKill(1, { ...broken, campaign: "gate-1" })]).split(" ")[1], sign));

  it("escapes names, and says on its page what is missing", () => {
    const shown = { ...coverage([podKill(1, broken, "<img>\u001b")]), incomplete: "the store is down" };
    assert.ok(!coverageText(shown).includes("\u001b"));
    assert.doesNotMatch(coveragePage(shown, new Map()), /<img/);
    assert.match(coveragePage(shown, new Map()), /role="alert">.*The store is down/);
  });
});
