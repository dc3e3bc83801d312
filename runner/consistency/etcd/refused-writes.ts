import { outcomes, steps, type EtcdHistory } from "../etcd-history.ts";
import type { Counterexample, NamedOperation, ShownOperation } from "../facts.ts";
import { short } from "../records.ts";
import { named, shown } from "./shown.ts";

/**
 * The first refused write whose value a read or a watch showed. If only some members applied it, their revisions differ
 * from then on, and all other contradictions are its consequences.
 */
export function findRefusedWrite(history: EtcdHistory): Counterexample | undefined {
  const refused = refusedValues(history);
  if (refused.size === 0) return undefined;
  let first: Sighting | undefined;
  for (const sighting of sightings(history, refused))
    if (!first || history.call.data[sighting.write]! < history.call.data[first.write]!) first = sighting;
  if (!first) return undefined;
  const { write, witness, operation } = first;
  return {
    violation: { code: "refused-write", write: named(history, write), witness },
    operations: [shown(history, write), operation],
    stuckAtMs: operation.returnMs,
  };
}

interface Sighting {
  readonly write: number;
  readonly witness: NamedOperation;
  readonly operation: ShownOperation;
}

/** The values that only failed operations put, each with such an operation. */
function refusedValues(history: EtcdHistory): Map<string, number> {
  const refused = new Map<string, number>();
  const isWritten = new Uint8Array(history.values.texts.length);
  for (const failed of [false, true]) {
    for (let item = 0; item < history.length; item += 1) {
      if ((history.outcome.data[item] === outcomes.failed) !== failed) continue;
      for (let step = history.stepFrom.data[item]!; step < history.stepFrom.data[item + 1]!; step += 1) {
        if (history.stepKind.data[step] !== steps.put) continue;
        const value = history.stepValue.data[step]!;
        if (!failed) isWritten[value] = 1;
        else if (isWritten[value] === 0) refused.set(history.values.texts[value]!, item);
      }
    }
  }
  return refused;
}

function* sightings(history: EtcdHistory, refused: ReadonlyMap<string, number>): Generator<Sighting> {
  for (let item = 0; item < history.length; item += 1) {
    const rowTo = history.rowFrom.data[history.stepFrom.data[item + 1]!]!;
    for (let row = history.rowFrom.data[history.stepFrom.data[item]!]!; row < rowTo; row += 1) {
      const write = refused.get(history.values.texts[history.rowValue.data[row]!]!);
      if (write === undefined) continue;
      const key = history.rowKey.data[row]!;
      yield { write, witness: named(history, item, key), operation: shown(history, item, true, key) };
    }
  }
  for (const { watch, m, t, events = [] } of history.watches) {
    for (const event of events) {
      const write = event[0] === "put" ? refused.get(event[2]) : undefined;
      if (event[0] !== "put" || write === undefined) continue;
      const text = `event on ${m}: put ${event[1]} = ${short(event[2])} at revision ${event[3]}`;
      const operation = { client: watch, callMs: t, returnMs: t, text, impossible: true, line: 0 };
      yield { write, witness: { text, client: watch, line: 0 }, operation };
    }
  }
}
