import assert from "node:assert/strict";
import { cellDescription } from "../../../../reports/words/survey.ts";
import { cellOfRun } from "../../../../runner/campaigns/survey/outcome.ts";
import type { JudgedRun } from "../../../../runner/judging/index.ts";
import { sampleRuns } from "../../../reports/sample-runs.ts";

const held = Object.values(sampleRuns).find(({ verdict, faults }) => verdict.exitCode === 0 && faults.length > 0)!;

/** Apache exits 6 s after its pod was told to stop. */
function evicted(statuses: Record<number, number>, phpExitMs: number) {
  const change = (state: string, seen: number, container = "") =>
    ({
      facet: "pod",
      subject: "blog-1",
      state,
      seen,
      notYet: seen,
      source: "kubernetes",
      detail: { uid: "1", container, exitCode: 0 },
    }) as const;
  const probe = held.probes[0]!;
  const stream = { ...probe.streams[0]!, good: 100, bad: 0, requests: { statuses, slices: [] } };
  const judged = {
    ...held,
    probes: [{ ...probe, name: "kept", streams: [stream] }],
    milestones: [change("terminating", 0), change("exited", phpExitMs, "php"), change("exited", 6_000, "apache")],
  } as unknown as JudgedRun;
  const cell = { id: "blog/evicted", service: "blog", failure: "evicted", estimatedMs: 0 } as const;
  return cellOfRun(cell, { run: "run", exitCode: 0, tookMs: 0, error: "", judged });
}

describe("an eviction whose run held", () => {
  it("is inconclusive if the pod's health check failed, and a container had exited early", () => {
    const cell = evicted({ 200: 99, 503: 1 }, 200);
    assert.equal(cell.state, "inconclusive");
    assert.match(cellDescription(cell), /container php had exited/);
  });

  it("holds if the pod drains with all its containers, or doesn't need the one that exited", () => {
    assert.deepEqual([evicted({ 200: 99, 503: 1 }, 6_000).state, evicted({ 200: 100 }, 200).state], ["held", "held"]);
  });
});
