import { exitCodes, mostSevere, seeded } from "../../core/index.ts";
import type { Campaign } from "../engine/campaign.ts";
import type { DrillCall, Outcome, Policy, Reporter } from "../engine/contract.ts";
import type { Comparison, GateDrill, PlannedRun } from "./result.ts";

interface GateInput extends Policy {
  readonly calls: ReadonlyMap<GateDrill, DrillCall>;
  /** The targets of all runs are drawn from it. */
  readonly seed: number;
  /** How long an environment may take to be healthy again after a drill. */
  readonly healthyWithinMs: number;
  readonly reporters: readonly Reporter<PlannedRun>[];
  /** Drills that follow, each chosen once the one before has ended. With this, no two drills run at the same time. */
  readonly following?: AsyncIterable<{ readonly drill: GateDrill; readonly call: DrillCall }>;
}

export interface GateOutcome extends Outcome<PlannedRun> {
  readonly notRun: readonly PlannedRun[];
}

/** Runs the drills of a gate or a survey in rounds. */
export async function runGate(campaign: Campaign, input: GateInput): Promise<GateOutcome> {
  const { calls, healthyWithinMs, reporters, following } = input;
  const rng = seeded(input.seed);
  // A retry keeps its seed: it must not draw an easier target, nor shift those of later runs.
  const requestOf = (item: PlannedRun, call: DrillCall) => {
    const { id: label, name } = item.drill;
    return { ...call, seed: Math.floor(rng.next() * 2 ** 32), item, label, name, healthyWithinMs };
  };
  const requests = roundsOf([...calls.keys()]).map((item) => requestOf(item, calls.get(item.drill)!));
  async function* inTurn(rest: NonNullable<typeof following>) {
    yield* requests;
    for await (const { drill, call } of rest) yield requestOf({ drill, round: 1 }, call);
  }
  const source = following ? { runs: () => inTurn(following) } : { mayBegin, runs: () => requests.values() };
  const outcome = await campaign.run({ ...input, ...source }, reporters);
  const notRun = requests.flatMap(({ item }) =>
    outcome.runs.some(({ drill, round }) => drill === item.drill && round === item.round) ? [] : item,
  );
  return { ...outcome, notRun };
}

/**
 * Runs go in rounds, so that drift over time affects every drill alike. Within a round they go as listed, subject to
 * `after`.
 */
export function roundsOf(drills: readonly GateDrill[]): PlannedRun[] {
  const inOrder = ordered(drills);
  const rounds = Math.max(0, ...drills.map(({ repeat }) => repeat));
  return Array.from({ length: rounds }, (_, index) => index + 1).flatMap((round) =>
    inOrder.filter(({ repeat }) => repeat >= round).map((drill) => ({ drill, round })),
  );
}

/** In listed order, but after the drills in `after`; any of those that aren't in the list are ignored. */
function ordered(drills: readonly GateDrill[]): GateDrill[] {
  const result: GateDrill[] = [];
  const place = (drill: GateDrill): void => {
    if (result.includes(drill)) return;
    for (const other of drills) if (drill.after.includes(other.id)) place(other);
    result.push(drill);
  };
  for (const drill of drills) place(drill);
  return result;
}

/** Whether the next run may begin now; runs never overtake each other. */
export function mayBegin({ drill, round }: PlannedRun, running: readonly PlannedRun[]): boolean {
  return running.every(
    (other) =>
      other.drill.environment !== drill.environment &&
      (drill.beside.includes(other.drill.id) || other.drill.beside.includes(drill.id)) &&
      !(drill.after.includes(other.drill.id) && other.round === round),
  );
}

export interface Conclusion {
  readonly exitCode: number;
  /** It had a baseline, but nothing could be compared with it. */
  readonly sawNothing: boolean;
}

/** A gate's result: the worst of its drills, the comparison with the baseline, and how it ended. */
export function conclude(outcome: GateOutcome, comparison: Comparison | null): Conclusion {
  const slower = comparison?.times.filter((time) => time.slower) ?? [];
  // A gate that should have compared, but couldn't compare anything, has checked nothing.
  const sawNothing =
    comparison !== null &&
    outcome.exitCode === exitCodes.held &&
    outcome.runs.some(({ drill }) => !comparison.missing.some((one) => one.drill === drill.id && one.waived)) &&
    comparison.times.every(({ finding }) => finding === "too few runs");
  const hasOmission =
    outcome.exitCode === exitCodes.held &&
    (comparison?.missing.some(({ fails }) => fails) ||
      comparison?.times.some(({ finding }) => finding === "too few runs"));
  const exitCode = mostSevere([
    outcome.exitCode,
    ...(slower.length > 0 ? [exitCodes.broken] : []),
    ...(sawNothing || hasOmission ? [exitCodes.inconclusive] : []),
  ]);
  return { exitCode, sawNothing };
}
