import type { Kinds } from "../../../runner/kinds/index.ts";
import { verdictText } from "../../verdict-text.ts";
import { runCell, type Cell } from "./cell.ts";
import { doubtByDesign, problemOf } from "./expectations.ts";
import { failures, type Failure } from "./failures.ts";
import type { Row } from "./rows.ts";

/** What is kept of a cell. */
export interface Result {
  readonly row: Row;
  readonly failure: Failure | undefined;
  readonly doubtByDesign?: string | undefined;
  /** Undefined if the cell is right. */
  readonly problem: string | undefined;
  /** The verdict and the story, or the refusal. */
  readonly details: readonly string[];
}

function resultOf(cell: Cell): Result {
  const {
    row,
    failure,
    run: { verdict },
    story,
  } = cell;
  return {
    row,
    failure,
    doubtByDesign: doubtByDesign(cell),
    problem: problemOf(cell),
    details: [`${verdict.value}: ${verdictText(verdict)}`, ...story],
  };
}

function refusal(row: Row, failure: Failure | undefined, why: string): Result {
  return { row, failure, problem: "it is refused", details: [why] };
}

/** The same fault on two targets, one after the other; undefined unless it is a kill that picks its targets. */
function rolling({ row, steps }: Cell): Row | undefined {
  const select = row.fault["select"] as { readonly pick?: number } | undefined;
  // A platform has only one workload of the shape.
  const isOnlyOne = steps.some(({ plan }) => plan.targets.some(({ kind }) => kind === "workload"));
  if (steps.some(({ plan }) => plan.undo) || select?.pick !== 1 || isOnlyOne) return undefined;
  const { for: _for, ...fault } = row.fault;
  return { ...row, name: `rolling ${row.name}`, fault: { ...fault, rolling: true, select: { ...select, pick: 2 } } };
}

/**
 * Runs a row on the platform that recovers, then under each failure that can follow from what it did there.
 * @returns nothing if the kind refuses such targets, as a fault of DaemonSets does with other pods
 */
export async function runRow(row: Row, kinds: Kinds, seed: number): Promise<Result[]> {
  const healthy = await runCell(row, undefined, kinds, seed);
  if ("refused" in healthy) {
    const { like } = row.shape;
    const shouldRun =
      row.fault["rolling"] ??
      (like && !("refused" in (await runCell({ ...row, shape: like }, undefined, kinds, seed))));
    return shouldRun ? [refusal(row, undefined, healthy.refused)] : [];
  }
  const results = [resultOf(healthy)];
  for (const failure of failures.filter((one) => one.canFollow(healthy.harm, row.shape))) {
    const cell = await runCell(row, failure, kinds, seed);
    results.push("refused" in cell ? refusal(row, failure, cell.refused) : resultOf(cell));
  }
  const next = rolling(healthy);
  return next ? [...results, ...(await runRow(next, kinds, seed))] : results;
}
