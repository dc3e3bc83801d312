import assert from "node:assert/strict";
import { convert, obstacleTo } from "../../../cli/import/import.ts";
import { drillText } from "../../../cli/import/drill-text.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import type { Scenario } from "../../../scenarios/schema.ts";

export const vocabulary = await loadKinds();

export interface Imported {
  readonly drills: readonly Scenario[];
  readonly left: readonly string[];
  readonly reasons: readonly string[];
  readonly differences: readonly string[];
}

/** Imports a file: its drills, loaded as by `firedrill validate`, and what was left out, with and without reasons. */
export function imported(file: string | object): Imported {
  const { experiments } = convert(typeof file === "string" ? file : JSON.stringify(file), "given.yaml");
  const drills = experiments
    .filter((one) => obstacleTo(one) === undefined)
    .map((one) => loadScenario(drillText(one, vocabulary), { file: "drill.yaml", vocabulary }));
  const notes = experiments.flatMap(({ source }) => source.notes());
  const left = notes.filter(({ fate }) => fate === "left" || fate === "invalid");
  return {
    drills,
    left: left.map(({ line, path }) => `${line} ${path}`),
    reasons: left.map(({ why }) => why),
    differences: notes.filter(({ fate }) => fate === "differs").map(({ path, why }) => `${path}: ${why}`),
  };
}

/** Each fault's kind, selection and time. */
export const faultsOf = ({ faults }: Scenario): unknown[] =>
  faults.map(({ kind, select, at = 0, for: lasts }) => [kind, select, at, ...(lasts === undefined ? [] : [lasts])]);

/** The fault that a single step becomes, without its name, or why it was left out. */
export function only({ drills, reasons }: Imported): unknown {
  if (drills.length === 0) return reasons[0];
  const { id: _id, ...fault } = drills[0]!.faults[0]!;
  return fault;
}

export const assertLeftOut = (why: unknown, says: RegExp): void => assert.match(why as string, says);
