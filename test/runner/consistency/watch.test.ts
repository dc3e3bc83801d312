import assert from "node:assert/strict";
import { findingInWords } from "../../../reports/words/findings.ts";
import { counterexamplesOf } from "../../../reports/data/counterexamples.ts";
import { EtcdHistory } from "../../../runner/consistency/etcd-history.ts";
import { judgeWatches } from "../../../runner/consistency/etcd/watch.ts";
import type { HistoryRecord } from "../../../runner/consistency/records.ts";
import type { WatchEvent } from "../../../runner/platform/etcd/data.ts";

const from = (first: number, last: number): number[] => Array.from({ length: last - first + 1 }, (_, n) => first + n);
const isDeletion = (revision: number): boolean => revision % 10 === 0;

/** Judges watches against a client of `m0` that creates a revision every 100 ms, from revision 2 on. */
function judged(lastRevision: number, ...watches: readonly HistoryRecord[][]) {
  const history = new EtcdHistory({ members: ["m0"] });
  for (const r of from(2, lastRevision)) {
    const common = { c: 0, t: [100 * r, 100 * r + 1], k: "a", r } as const;
    history.add(isDeletion(r) ? { ...common, op: "delete", deleted: 1 } : { ...common, op: "put", v: `v${r}` });
  }
  for (const record of watches.flat()) history.add(record);
  history.close();
  const finding = findingInWords(judgeWatches(history));
  return { ...finding, found: counterexamplesOf(finding).map(({ says }) => says) };
}

/** A number stands for the event of that revision. */
type Message = number | { from: number } | { r: number } | { compacted: number };

function watch(name: string, m: string, messages: readonly Message[]): HistoryRecord[] {
  const eventAt = (r: number): WatchEvent => (isDeletion(r) ? ["delete", "a", r] : ["put", "a", `v${r}`, r, 0, 0]);
  return messages.map((message, t) => ({
    watch: name,
    m,
    t,
    ...(typeof message === "number" ? { events: [eventAt(message)] } : message),
  }));
}

describe("the watch check", () => {
  it("holds for watches from old, future and compacted revisions, with progress notifications", () => {
    const { verdict } = judged(
      12,
      watch("old", "m0", [{ from: 8 }, 8, 9, { r: 9 }, 10, 11, 12, { r: 15 }]),
      watch("future", "m0", [{ from: 11 }, { r: 5 }, 11]),
      watch("never", "m0", [{ from: 1000 }, { r: 12 }]),
      watch("gone", "m0", [{ from: 2 }, { compacted: 7 }]),
    );
    assert.equal(verdict, "held");
  });

  it("gives one counterexample for each kind of violation", () => {
    const { verdict, found } = judged(
      30,
      watch("hasty", "m0", [{ from: 2 }, { r: 4 }, 2, 3, 4]),
      watch("repeating", "m0", [{ from: 2 }, 2, 3, 2, 3, 4]),
      watch("early", "m0", [{ from: 50 }, 7, 8]),
      watch("gap", "m0", [{ from: 2 }, 2, 6]),
      watch("second gap", "m0", [{ from: 2 }, 2, 7]),
      watch("deletion", "m0", [{ from: 20 }, 21]),
    );
    assert.equal(verdict, "broken");
    assert.deepEqual(found, [
      "watch hasty announced progress up to revision 4 before it had reported “put a = v2” at revision 2",
      "watch repeating reported “put a = v2” at revision 2 twice",
      "watch early was opened from revision 50, but reported “put a = v7” at revision 7",
      "watch gap skipped revision 3: “put a = v3 at revision 3” (client 0)",
      "watch deletion skipped revision 20: “delete a (1 deleted) at revision 20” (client 0); etcd before 3.4.34 and 3.5.16 loses a deletion at exactly the revision it was compacted to",
    ]);
  });

  it("blames a compaction only for a gap of exactly the deletion at its revision", () => {
    const compaction: HistoryRecord[] = [{ c: 0, t: [0, 1], op: "compact", at: 20, r: 30 }];
    const isKnown = (messages: Message[]): boolean =>
      /etcd before/.test(judged(30, compaction, watch("w", "m0", messages)).found.join());
    assert.equal(isKnown([{ from: 19 }, 19, 21]), true);
    assert.equal(isKnown([{ from: 9 }, 9, 11]), false);
    assert.equal(isKnown([{ from: 20 }, 25]), false);
  });

  describe("of a watch that saw a small part of the changes", () => {
    const whole = watch("whole", "m1", [{ from: 2 }, ...from(2, 1000)]);

    it("is undecided if it was compacted again and again", () => {
      const resumed = from(1, 49).flatMap((n): Message[] => [{ compacted: 20 * n }, { from: 20 * n }, 20 * n]);
      const { verdict, says } = judged(1000, whole, watch("w", "m0", [{ from: 2 }, ...resumed]));
      assert.equal(verdict, "unknown");
      assert.equal(says, "the watches on m0 reported only 49 of 979 changes, which is too few to judge");
    });

    it("is undecided if it fell silent while its member answered", () => {
      assert.equal(judged(1000, whole, watch("w", "m0", [{ from: 2 }, 2, 3])).verdict, "unknown");
    });

    it("holds if its member was lost for good", () => {
      assert.equal(judged(1000, whole, watch("w", "m2", [{ from: 2 }, 2, 3])).verdict, "held");
    });

    it("holds after one long outage, but only if another member saw enough", () => {
      const away = watch("w", "m0", [{ from: 2 }, 2, { compacted: 950 }, { from: 950 }, ...from(950, 1000)]);
      assert.equal(judged(1000, whole, away).verdict, "held");
      assert.equal(judged(1000, away).verdict, "unknown");
    });
  });

  it("judges many watches with long gaps, without visiting each missed revision", () => {
    const watches = from(1, 30_000).map((n) => watch(`w${n}`, "m0", [{ from: 2 }, 2, 99_999]));
    assert.equal(judged(100_000, watches.flat()).found.length, 1);
  });
});
