import type {
  Counterexample,
  Divergence,
  Finding,
  FindingBasis,
  NamedOperation,
  Violation,
} from "../../runner/consistency/index.ts";
import { count, listedInProse } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { JudgedCounterexample, JudgedFinding, JudgedRun } from "../../runner/judging/index.ts";
import { aside, because, clauses, firstClauses, was } from "./sentences.ts";
import type { Table } from "../tables/table.ts";

/** Adds the words to a consistency finding. */
export function findingInWords({ counterexample, otherCounterexamples, ...finding }: Finding): JudgedFinding {
  return {
    ...finding,
    says: clauses(
      basisInWords(finding.basis),
      finding.diverged && firstClauses(divergenceLines(finding.diverged, finding.firstFaultMs)),
    ),
    ...(counterexample && { counterexample: counterexampleInWords(counterexample) }),
    ...(otherCounterexamples && { otherCounterexamples: otherCounterexamples.map(counterexampleInWords) }),
  };
}

function counterexampleInWords(counterexample: Counterexample): JudgedCounterexample {
  return {
    says: violationInWords(counterexample.violation),
    ...(counterexample.blamed && { blames: blameInWords(counterexample.blamed) }),
    ...counterexample,
  };
}

interface PrecedingFault {
  readonly fault: string;
  readonly hit: readonly string[];
}

type Divergences = readonly (Divergence & { readonly after?: PrecedingFault | undefined })[];

/**
 * Such as `member b diverged between 12.1 s and 14.3 s, after fault crash hit it`.
 *
 * @param firstFaultMs the times are given from then on, like all times of a run; without it, as in the history
 */
export function divergenceLines(all: Divergences, firstFaultMs = 0): string[] {
  const at = (ms: number): string => `${((ms - firstFaultMs) / 1000).toFixed(2)} s`;
  return all.map(({ members, agreedMs, differedMs, after }) => {
    const who =
      members.length === 1 ? `member ${members[0]} diverged` : `members ${listedInProse(members)} began to differ`;
    const when = agreedMs === undefined ? `by ${at(differedMs)}` : `between ${at(agreedMs)} and ${at(differedMs)}`;
    const doubt = members.length > 1 ? " (the evidence doesn't say which is wrong)" : "";
    return `${who} ${when}${after ? faultBefore(after, members) : ""}${doubt}`;
  });
}

export function faultBefore({ fault, hit }: PrecedingFault, members: readonly string[]): string {
  const isOwn = hit.length === 1 && members.length === 1 && hit[0] === members[0];
  return `, after fault ${fault}${hit.length === 0 ? "" : ` hit ${isOwn ? "it" : listedInProse(hit)}`}`;
}

export function blameInWords({ member, answer }: NonNullable<Counterexample["blamed"]>): string {
  return `member ${member} gave a stale answer: ${answer}`;
}

export function basisInWords(basis: FindingBasis): string {
  switch (basis.code) {
    case "linearizable": {
      const { operations, keys, ordered, open = 0 } = basis;
      return `linearizable: ${ordered === undefined ? "" : `${ordered} of `}${count(operations, "operation")} on ${count(keys, "key")}${open === 0 ? "" : `, and ${open} more that got no answer and left no trace`}`;
    }
    case "not-linearizable":
      return `not linearizable${basis.key === undefined ? "" : `: key ${JSON.stringify(basis.key)}`}`;
    case "durable":
      return `no acknowledged etcd write was lost on ${count(basis.keys, "key")}`;
    case "write-lost":
      return `an acknowledged etcd write to key ${basis.key} was lost`;
    case "not-read":
      return `${basis.keys === 1 ? `key ${basis.key}` : `${basis.keys} keys, such as ${basis.key},`} ${was(basis.keys)} not read after the last write`;
    case "leases-kept":
      return `no lease expired early (${count(basis.leases, "lease")}, ${count(basis.reads, "read")} of keys that were gone)`;
    case "lease-expired":
      return `lease ${basis.lease} expired early`;
    case "members-agree":
      return `the members held the same data at ${count(basis.revisions, "revision")}`;
    case "members-differ":
      return violationInWords(basis);
    case "no-hashes":
      return "no two members reported a hash for the same revision";
    case "serializable":
      return `none of ${count(basis.reads, "serializable read")} went back in time or showed a state that never existed`;
    case "went-back":
      return "a member went back in time";
    case "never-existed":
      return "a serializable read showed a state that never existed";
    case "not-comparable":
      return basis.hasOrder
        ? "the reads can't be compared with the writes"
        : "there is no order of the writes to compare the reads with";
    case "watches-agree":
      return `${count(basis.watches, "watch", "watches")} reported ${count(basis.revisions, "revision")}, all matching, in order and without duplicates`;
    case "watch-wrong":
      return "the watches don't match what was written";
    case "watch-blind":
      return `the watches on ${basis.member} reported only ${basis.seen} of ${count(basis.changes, "change")}, which is too few to judge`;
    case "no-watch":
      return "no watch was recorded";
    case "nothing-to-check":
      return "nothing to check";
    case "out-of-budget":
      return `${basis.of} ran out before ${basis.reading ? "the history was read" : "all orders were tried"}${(basis.keys ?? 0) > 1 ? ` (${basis.keys} keys)` : ""}`;
    case "unknown-revision":
      return "a comparison depends on the revision of a write that got no answer";
    case "same-value":
      return `two writes that got no answer put ${JSON.stringify(basis.value)} to ${JSON.stringify(basis.key)}, so it is unknown which of them was read`;
    case "no-history":
      return `there is no history to check${because(basis.why)}`;
  }
}

/** Seen in Debian 12's 3.4.23, and fixed in these versions. */
const knownBug = "etcd before 3.4.34 and 3.5.16 loses a deletion at exactly the revision it was compacted to";

export function violationInWords(found: Violation): string {
  switch (found.code) {
    case "revision-order":
      return `${named(found.earlier)} had returned before ${named(found.later)} was called, yet the later one has ${found.isRead ? "a lower" : "no higher"} revision`;
    case "revision-lost":
      return `member ${found.member} went back from revision ${found.from} to ${found.to}: it had ${found.write ? `acknowledged ${named(found.write)}` : `answered ${named(found.earlier)}`}, and later answered ${named(found.later)}`;
    case "same-revision":
      return `${named(found.first)} and ${named(found.second)} both created revision ${found.revision}, so one of them was lost`;
    case "conflict":
      return clauses(
        `${named(found.operation)} ${conflictOf(found)}`,
        found.open > 0 && `the ${count(found.open, "operation")} on this key that got no answer can't explain it`,
      );
    case "refused-write":
      return `${named(found.write)} must have had no effect, but ${named(found.witness)} shows its value`;
    case "write-lost":
      return `${named(found.write)} was acknowledged, but ${named(found.read)} found ${{ nothing: "nothing, though nobody can have deleted the key", older: "an older value", other: "something else at that revision" }[found.found]}`;
    case "lease-expired":
      return `lease ${found.lease} was valid until at least ${found.untilMs} ms after ${named(found.renewal)}, but its key ${found.key} was gone by ${found.goneMs} ms: ${named(found.read)}`;
    case "members-differ":
      return `${found.first === found.second ? `member ${found.first} held different data at two times` : `members ${listedInProse([found.first, found.second])} hold different data`} at revision ${found.revision}`;
    case "went-back":
      return `member ${found.member} went back in time: ${named(found.earlier)} had returned before ${named(found.later)} was called`;
    case "watch-order":
      return `watch ${found.watch} reported “${found.event}” at revision ${found.revision} ${found.after === undefined ? "twice" : `after revision ${found.after}`}`;
    case "watch-early":
      return `watch ${found.watch} was opened from revision ${found.from}, but reported “${found.event}” at revision ${found.revision}`;
    case "watch-progress":
      return `watch ${found.watch} announced progress up to revision ${found.progress} before it had reported “${found.event}” at revision ${found.revision}`;
    case "watches-differ":
      return `at revision ${found.revision}, watch ${found.other} reported “${found.otherEvent}”, but watch ${found.watch} “${found.event}”`;
    case "watch-skipped":
      return clauses(
        `watch ${found.watch} skipped revision ${found.revision}: ${named(found.skipped)}`,
        found.isKnown && knownBug,
      );
    case "watch-invented":
      return `watch ${found.watch} reported “${found.event}” at revision ${found.revision}, ${found.write ? `but that revision is ${named(found.write)}` : "which nobody did"}`;
    case "watch-partial":
      return `the watches reported only part of revision ${found.revision}: “${found.missing}” is missing from ${named(found.write)}`;
    case "contradiction":
      return `${onKey(found.key)}${named(found.answer)} ${contradictionOf(found)}`;
    case "no-order": {
      const wrong =
        found.operations === 1
          ? `nothing explains ${named(found.answer)}`
          : `no order of these ${found.operations} operations explains their answers: ${named(found.answer)} fits nowhere`;
      return `${onKey(found.key)}${found.since ? `after ${named(found.since)}, ` : ""}${wrong}`;
    }
  }
}

function conflictOf({ kind, key, shows, neverWritten, lastWrite }: Extract<Violation, { code: "conflict" }>): string {
  const expected = lastWrite ? `the last change to ${key} was ${named(lastWrite)}` : `${key} didn't exist`;
  switch (kind) {
    case "row":
      return `shows ${key} = ${shows}${neverWritten ? ", a value that no successful write put there" : ""}, but ${expected}`;
    case "absent":
      return `shows no ${key}, but ${expected}`;
    case "outside":
      return `shows ${key}, which it didn't ask for`;
    case "count":
      return `deleted the wrong number of keys: ${expected}`;
    case "compare":
      return `got the wrong result for “${shows}”: ${expected}`;
    case "lease":
      return `revoked the lease, but ${key} still exists: ${expected}`;
    case "no effect":
      return `was seen to take effect, but changes nothing at that point: ${expected}`;
    case "lease ended":
      return "used a lease that had already ended";
    case "future":
      return `is about revision ${shows}, which didn't exist yet`;
  }
}

function contradictionOf({ rule, other }: Extract<Violation, { code: "contradiction" }>): string {
  if (!other) return "found a value that nobody had written";
  switch (rule) {
    case "missing":
      return `lacks the earlier ${named(other)}, and nobody overwrote the value in between`;
    case "diverged":
      return `contradicts ${named(other)}, though only appends came in between`;
    case "unchanged":
      return `found another value, but ${named(other)} had returned before it, and nobody changed the value since`;
    case "stale":
    case "never written":
      return `found a stale value: ${named(other)} had returned before it, and nothing restored the old value since`;
  }
}

/** Such as `“put a = x at revision 2” (client 0, line 3)`. */
function named({ text, client, line }: NamedOperation): string {
  return `“${text}”${aside([client !== undefined && `client ${client}`, line > 0 && `line ${line}`].filter(Boolean).join(", "))}`;
}

function onKey(key: string): string {
  return key === "" ? "" : `key ${JSON.stringify(key)}: `;
}

/** One line per operation of a counterexample. */
export function operationLines({ operations }: JudgedCounterexample): readonly string[] {
  return operations.map(({ client, callMs, returnMs, text, impossible, line }) => {
    const when = returnMs === null ? `${callMs} …` : `${callMs} … ${returnMs}`;
    return `${impossible ? ">" : " "} client ${client}  ${when}  ${text}${line > 0 ? `  (line ${line})` : ""}`;
  });
}

/** The findings in each probe's history, and what recording it cost the cluster. */
export function consistencyTable({ consistency = [] }: JudgedRun): Table {
  const rows = consistency.map(({ probe, findings, cost }) => ({
    probe,
    result:
      clauses(...findings.map(({ check, verdict, says }) => verdict !== "held" && `${check} ${verdict}: ${says}`)) ||
      `${count(findings.length, "check")} held`,
    operations: cost ? `${cost.ok} ok, ${cost.failed} failed, ${cost.ambiguous} unanswered` : "",
    rate: cost ? `${cost.operationsPerSecond}/s (${cost.writesPerSecond} writes/s)` : "",
    "p50 / p99": cost?.latency ? `${time(cost.latency.p50)} / ${time(cost.latency.p99)}` : "",
    "write p50 before / while recording": cost?.writes
      ? `${time(cost.writes.aloneMs)} / ${time(cost.writes.besideMs)}`
      : "",
  }));
  return { title: "Consistency", rows, code: ["probe"] };
}
