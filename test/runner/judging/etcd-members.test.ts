import assert from "node:assert/strict";
import { operationLines } from "../../../reports/words/findings.ts";
import { EtcdHistory } from "../../../runner/consistency/etcd-history.ts";
import type { HistoryRecord } from "../../../runner/consistency/records.ts";
import type { Target } from "../../../runner/core/index.ts";
import { judge } from "../../judged.ts";
import { answers, drill, JournalBuilder } from "../journal-builder.ts";

const members = ["a", "b", "c"];
/** The history's clock starts this long before the first fault. */
const leadMs = 5_000;

/** Judges a run that kills b at 0 s, c at 4 s and a at 8 s. */
function judged(records: readonly HistoryRecord[]) {
  const probes = { history: { kind: "etcd-consistency", every: "1s", timeout: "2s" } };
  const journal = new JournalBuilder(
    drill({ probes, slos: [{ name: "consistent", probe: "history", consistent: true }] }),
  );
  for (const [index, name] of ["b", "c", "a"].entries()) {
    const target: Target = { kind: "member", id: name, name, zone: "", roles: ["etcd"], etcdMember: name };
    journal.fault(index * 4_000, `kill-${name}`, [target]);
  }
  journal.observe("history", answers(-5_000, 20_000));
  journal.add(19_000, "history", { probe: "history", file: "etcd-history.ndjson", lines: records.length + 1 });
  const { entries } = journal.end(9_000, 20_000);
  const startedAt = new Date(Date.parse(judge(entries).run.firstFaultAt!) - leadMs).toISOString();
  const history = new EtcdHistory({ members, startedAt });
  for (const record of records) history.add(record);
  history.close();
  const run = judge(entries, { recorded: new Map([["history", history]]) });
  return { cause: run.slos[0]!.cause, findings: run.consistency![0]!.findings };
}

const at = (seconds: number): number => leadMs + seconds * 1_000;

/** The hashes of a, b and c, one character each. */
const hashes = (seconds: number, all: string): HistoryRecord[] =>
  members.map((m, index) => ({ hash: all[index]!, m, t: at(seconds), at: 100 + seconds, compact: 0 }));

const put = (seconds: number, c: number, v: string, r: number): HistoryRecord => ({
  c,
  t: [at(seconds), at(seconds) + 10],
  op: "put",
  k: "k",
  v,
  r,
});

const event = (seconds: number, m: string, value: string, mod: number): HistoryRecord => ({
  watch: m,
  m,
  t: at(seconds),
  events: [["put", "k", value, mod, 2, mod - 1]],
});

describe("the cause of an inconsistent etcd", () => {
  const first = [...hashes(-1, "111"), ...hashes(2, "2x2")];
  const ofB = "member b diverged between -1.00 s and 2.00 s, after fault kill-b hit it";

  it("is the member that was outvoted, with the time and the fault, however long it stays wrong", () => {
    const { cause, findings } = judged([...first, ...hashes(6, "3y3"), ...hashes(10, "4z4")]);
    assert.equal(cause, ofB);
    assert.match(findings[4]!.says, /at revision 102; member b diverged between -1.00 s and 2.00 s$/);
  });

  it("names a second member if the first was repaired, and can vote again", () =>
    assert.equal(
      judged([...first, ...hashes(3, "333"), ...hashes(6, "44y")]).cause,
      `${ofB}; member c diverged between 3.00 s and 6.00 s, after fault kill-c hit it`,
    ));

  it("names both remaining members if nothing tells them apart", () =>
    assert.equal(
      judged([...first, ...hashes(6, "3yz"), ...hashes(10, "4vw")]).cause,
      `${ofB}; members a and c began to differ between 2.00 s and 6.00 s, after fault kill-c hit c (the evidence doesn't say which is wrong)`,
    ));

  it("names the one of them that applied a write twice", () => {
    const twice = [put(3, 0, "v", 2), event(3.1, "c", "v", 2), event(5, "c", "v", 3)];
    assert.equal(
      judged([...first, ...twice, ...hashes(6, "3yz")]).cause,
      `${ofB}; member c diverged between 2.00 s and 5.00 s, after fault kill-c hit it`,
    );
  });

  it("names the one of them whose revision went down", () =>
    assert.equal(
      judged([...first, put(3, 2, "v", 9), put(5, 2, "w", 7), ...hashes(6, "3yz")]).cause,
      `${ofB}; member c diverged between 2.00 s and 6.00 s, after fault kill-c hit it`,
    ));

  it("narrows the time down by the revisions that the members gave to writes", () => {
    const agreed = [put(3.5, 0, "v", 2), event(3.6, "b", "v", 2), event(3.6, "c", "v", 2)];
    const differed = [put(4.5, 0, "w", 3), event(4.6, "b", "w", 3), event(5, "c", "w", 8)];
    assert.equal(
      judged([...hashes(-1, "111"), ...agreed, ...differed, ...hashes(10, "22x")]).cause,
      "member c diverged between 3.50 s and 5.00 s, after fault kill-c hit it",
    );
  });

  it("goes by the last equal hash if only the hashes differ", () => {
    const agreed = [put(1, 0, "v", 2), event(1.1, "b", "v", 2), event(1.1, "c", "v", 2)];
    assert.equal(judged([...first, ...agreed]).cause, ofB);
  });

  it("waits for the third member's answer before it takes sides", () => {
    const differed = [put(1, 0, "v", 2), event(1.5, "b", "v", 7)];
    assert.equal(
      judged([...hashes(-1, "111"), ...differed, ...hashes(10, "2x2")]).cause,
      "member b diverged between -1.00 s and 1.50 s, after fault kill-b hit it",
    );
  });

  it("isn't a member that looks stale beside one whose hash was last checked before its answer", () => {
    const read = (seconds: number, c: number, r: number): HistoryRecord => ({
      c,
      t: [at(seconds), at(seconds) + 10],
      op: "get",
      k: "k",
      kv: null,
      r,
    });
    const { cause, findings } = judged([...hashes(-1, "111"), read(1, 1, 9), read(2, 0, 5)]);
    assert.deepEqual([findings[0]!.verdict, cause], ["broken", undefined]);
  });

  it("is a member that came back without a revision that it had acknowledged", () => {
    const down: HistoryRecord = { c: 1, t: [at(0.5), null], op: "put", k: "k", v: "x", is: "ambiguous" };
    const { cause, findings } = judged([put(-2, 1, "u", 2), put(-1, 1, "v", 3), down, put(2, 1, "w", 3)]);
    assert.equal(cause, "member b went back from revision 3 to 2, after fault kill-b hit it");
    assert.equal(
      findings[0]!.counterexample!.says,
      "member b went back from revision 3 to 2: it had acknowledged “put k = v at revision 3” (client 1), and later answered “put k = w at revision 3” (client 1)",
    );
    assert.deepEqual(operationLines(findings[0]!.counterexample!), [
      "  client 1 (b)  4000 … 4010  put k = v at revision 3",
      "  client 1 (b)  5500 …  put k = x, answer lost",
      "> client 1 (b)  7000 … 7010  put k = w at revision 3",
    ]);
  });
});
