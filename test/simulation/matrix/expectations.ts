import { contradictionsIn } from "../../reports/invariants.ts";
import { isSpare } from "../fleet.ts";
import type { Cell } from "./cell.ts";
import type { Shortfall } from "./witness.ts";

const lacks = ({ pods, machines, managed }: Shortfall): boolean => pods + machines + managed > 0;

/** The doubt that an unrelated probe must leave, however well the platform recovers. */
export function doubtByDesign(cell: Cell): string | undefined {
  const { steps, run, row } = cell;
  const { fault, shape } = row;
  if (losesQuorumForGood(cell)) return "left-missing";
  // Nothing keeps the controller of an unknown pool from refilling a zone that has no power.
  if (fault.kind === "zone-power-loss" && fault["machines"] !== "stop" && shape.platform.fleet?.keptBy === "pool")
    return "ended-by-others";
  if (steps.some(({ needsProbe }) => needsProbe)) return "unnoticed";
  return run.responses ? "idle-responses" : undefined;
}

/** What the shape has no controller for, and so may lose for good on the best of platforms. */
function unreplaced({
  row: {
    shape: { platform },
  },
}: Cell): "pods" | "machines" | undefined {
  if (platform.fleet?.keptBy === "nothing") return "machines";
  return platform.cluster?.application?.owners.length === 0 ? "pods" : undefined;
}

function lacksReplaceable(cell: Cell, shortfall: Shortfall): boolean {
  return (["pods", "machines", "managed"] as const).some(
    (of) => shortfall[of] > (of === unreplaced(cell) ? cell.forGood[of] : 0),
  );
}

/** Why the cell isn't what it is called, so that its verdict would prove nothing. */
function vacuous(cell: Cell): string | undefined {
  const {
    steps: [first],
    failure,
    atEnd,
    forGood,
  } = cell;
  if (!first?.isInjected) return "the fault was not injected";
  if (!cell.run.responses && lacks(first.before)) return "something was missing before the fault";
  const { targets } = first.plan;
  if (targets.length > 0 && targets.every(({ id, machine = id }) => isSpare(machine)))
    return "it only hit machines that weren't serving";
  if (!failure) return lacksReplaceable(cell, forGood) ? "the platform did not recover" : undefined;
  // The recovery that follows the run is allowed to undo.
  const left = failure.leaves === "changes" ? atEnd : forGood;
  return left[failure.leaves] === 0 ? "the platform recovered after all" : undefined;
}

/** Nothing replaces these machines, and two of etcd's three are a majority. */
function losesQuorumForGood(cell: Cell): boolean {
  return (
    cell.row.shape.platform.fleet?.role === "etcd" && unreplaced(cell) === "machines" && cell.forGood.machines >= 2
  );
}

function wrongAfterRecovery(cell: Cell): string | undefined {
  const { run, steps, row, atEnd, forGood } = cell;
  const { value, doubts = [], fields } = run.verdict;
  const isQuorumLost = losesQuorumForGood(cell);
  if (isQuorumLost && !fields?.recovery?.some((line) => line.includes("etcd has no leader")))
    return "the verdict hides the lost quorum";
  const doubt = doubtByDesign(cell);
  if (doubt === undefined && value !== "held") return "it is not held";
  if (
    doubt !== undefined &&
    (value !== "inconclusive" || [...new Set(doubts.map(({ code }) => code))].join() !== doubt)
  )
    return `it is not inconclusive for the one doubt ${doubt}`;
  if (lacksReplaceable(cell, atEnd)) return "the run ended before everything was back";
  if (row.fault["rolling"] && steps.length < 2) return "it stopped after the first step";
  if (lacks(forGood) && value === "held") {
    if (!run.notes.some(({ fact }) => fact?.code === "warning" && fact.text.includes("will not wait for")))
      return "the plan did not announce the loss";
    const recovery = fields?.recovery?.join("\n") ?? "";
    if (!recovery.includes("gone for good") || recovery.includes("everything had")) return "the verdict hides the loss";
  }
  const states = run.targets.map(({ state }) => state);
  if (states.includes("not-proven") !== isQuorumLost)
    return isQuorumLost ? "no target is recorded as not proven" : "a target is back, but recorded as not proven";
  return states.includes("gone-for-good") === (lacks(forGood) || cell.lostSpare)
    ? undefined
    : "the record is wrong about what is gone for good";
}

function wrongAfterFailure({ run, failure }: Cell): string | undefined {
  if (run.verdict.value === "held") return "it is held";
  if (failure!.leaves === "changes")
    return run.verdict.basis?.code === "not-undone" ? undefined : "the undo passed for done";
  return run.targets.some(({ state }) => state === "not-proven") ? undefined : "no target is recorded as not proven";
}

function wrongStep(cell: Cell): string | undefined {
  const isEarly = cell.steps.slice(1).some(({ before }) => lacksReplaceable(cell, before));
  return isEarly ? "the next step began before the last target was back" : undefined;
}

/** The first thing that is wrong with a cell, if any. */
export function problemOf(cell: Cell): string | undefined {
  return (
    vacuous(cell) ??
    wrongStep(cell) ??
    (cell.failure ? wrongAfterFailure(cell) : wrongAfterRecovery(cell)) ??
    contradictionsIn(cell.run)[0]
  );
}
