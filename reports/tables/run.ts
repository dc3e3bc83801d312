// The tables of what firedrill did in a run, and of what followed.
import { entryOf } from "../../runner/core/fault-step.ts";
import { listed } from "../../runner/core/counts.ts";
import type { JudgedFault, JudgedRun } from "../../runner/judging/index.ts";
import { withKeyRepeats } from "../data/repeats.ts";
import { callOf, purposeOf } from "../words/events.ts";
import { omittedRepeats, targetsInWords } from "../words/faults.ts";
import { criticalPath, inForceInWords, recoveryName, recoveryTime, stepName, unseenWay } from "../words/recoveries.ts";
import { clauses } from "../words/sentences.ts";
import { moment, outageLength } from "../words/times.ts";
import { plainWords } from "../words/verdicts.ts";
import type { Table } from "./table.ts";
import { certainOutages } from "../data/outages.ts";
import { outputOf } from "../data/command-output.ts";
import { undoneInWords } from "../words/undone.ts";

/** For a run that measures a command instead of injecting faults. */
export function outagesTable(run: JudgedRun): Table {
  const rows = (run.measured ? outagesByStep(run) : []).map(({ atMs, stream, lasted, why, after = "" }) => ({
    from: moment(atMs),
    "what was down": stream,
    for: lasted,
    reason: why,
    "after the output": after,
  }));
  return { title: "Outages", rows, code: ["what was down", "after the output"], filesOnly: ["reason"] };
}

export function faultsTable(run: JudgedRun): Table {
  const { faults, measured, plan } = withKeyRepeats(run);
  const rows = (measured ? [] : faults).map((fault) => {
    const alsoHit = entryOf(fault, plan?.faults)?.alsoHit ?? [];
    const targets = clauses(targetsInWords(fault), alsoHit.length > 0 && `also ${listed(alsoHit, 10)}`);
    return { when: injectedAt(fault), fault: fault.id, kind: fault.kind, targets, ...undoOf(fault), quorum: fault.sum };
  });
  return { title: "Faults", rows, notes: omittedRepeats(run), code: ["fault", "kind"], filesOnly: ["undo", "quorum"] };
}

export function responsesTable({ responses }: JudgedRun): Table {
  const rows = (responses?.given ?? []).map((one) => ({
    when: injectedAt(one),
    response: one.id,
    kind: one.kind,
    effect: one.error === null ? inForceInWords(one) : "",
    ...undoOf(one),
  }));
  const notes = responses?.leftOut ? [plainWords.noResponses] : [];
  return { title: "Responses", rows, notes, code: ["response", "kind"], filesOnly: ["undo"] };
}

function injectedAt({ injectedMs }: JudgedFault): string {
  return injectedMs === null ? "not injected" : moment(injectedMs);
}

function undoOf({ error, open, undone }: JudgedFault): { state: string; undo: string } {
  const ended = undone && `${undoneInWords(undone, "NOT verified as undone")} at ${moment(undone.atMs)}`;
  return {
    state: clauses(error !== null && `failed: ${error}`, open ? "NOT UNDONE" : ended),
    undo: clauses(open && ended, undone?.said),
  };
}

export function recoveriesTable(run: JudgedRun): Table {
  const rows = withKeyRepeats(run).waterfall.map((recovery) => {
    const check = recovery.steps.find(({ remark }) => remark?.code === "absent");
    const unseen = recovery.steps
      .filter((step) => step.at === null && step !== check && step.step !== "SLO met")
      .map(({ step }) => stepName(step));
    return {
      target: recoveryName(recovery),
      zone: recovery.zone,
      fault: recovery.fault,
      recovery: recoveryTime(recovery) ?? unseenWay(recovery),
      "slowest step": (unseen.length === 0 && !check && criticalPath(recovery)) || "",
      "steps not seen": unseen.length > 0 ? listed(unseen, 3) : "",
      missing: check?.note ?? "",
    };
  });
  return { title: "Recovery of each target", rows, code: ["fault"], filesOnly: ["fault"] };
}

export function changesTable({ changes = [] }: JudgedRun): Table {
  const rows = changes.map((change) => ({
    when: moment(change.atMs),
    call: callOf(change),
    on: change.target,
    for: purposeOf(change),
    "request id in the audit log": change.requestId ?? "",
    outcome: change.outcome,
  }));
  return { title: "Calls that changed something", rows, code: ["call", "request id in the audit log"] };
}

interface OutageInStep {
  readonly atMs: number;
  readonly stream: string;
  readonly lasted: string;
  readonly why: string;
  /** The command's latest line of output, if any. */
  readonly after: string | undefined;
}

/** The certain outages in order, each with the step of the command in which it began. */
export function outagesByStep(run: JudgedRun): readonly OutageInStep[] {
  // A table's border or a row of dots names no step.
  const output = outputOf(run).filter(({ text }) => /[\p{L}\p{N}]/u.test(text));
  const endMs = run.measured?.toMs ?? Infinity;
  const lastSaid = (atMs: number): string | undefined =>
    output.length > 0 && atMs > endMs ? "the end of the command" : output.findLast((line) => line.atMs <= atMs)?.text;
  return run.probes
    .flatMap(({ streams }) =>
      streams.flatMap(({ name: stream, outages }) => certainOutages(outages).map((outage) => ({ stream, outage }))),
    )
    .filter(({ outage }) => outage.start.max >= 0)
    .map(({ stream, outage }) => ({
      atMs: outage.start.max,
      stream,
      lasted: outageLength(outage),
      why: outage.why,
      after: lastSaid(outage.start.max),
    }))
    .sort((a, b) => a.atMs - b.atMs);
}
