// The order in which the steps of rolling and repeating faults are injected.
import type { FaultSpec } from "../../scenarios/schema.ts";
import {
  formatStepId,
  repeatStep,
  rollingSteps,
  seeded,
  seedFor,
  type Clock,
  type FaultStep,
  type Plan,
  type PlannedFault,
} from "../core/index.ts";

/** A step as a fault of its own, which is planned and guarded when its turn comes. */
export interface Step {
  readonly spec: FaultSpec;
  readonly step: FaultStep;
}

/** Waits until the platform has recovered from all steps so far, and throws if it doesn't. */
type Recover = () => Promise<void>;

/** One step for each target of a rolling fault, with a recovery between every two. */
export async function* stepsOfRolling(spec: FaultSpec, fault: PlannedFault, recover: Recover): AsyncGenerator<Step> {
  const { rolling: _rolling, ...once } = spec;
  for (const [index, { id, name, namespace }] of rollingSteps(fault).entries()) {
    if (index > 0) await recover();
    // A command takes machines, unless it is given a namespace.
    const select = { names: [id], ...(fault.maySurvive && namespace !== undefined && { namespace }) };
    yield stepOf({ ...once, select }, { fault: spec.id, label: name });
  }
}

/**
 * The repeats of all faults that repeat, with a recovery between every two. They go in rounds: each fault that is due
 * has one turn in a round, in an order that is drawn from the seed.
 *
 * @throws the signal's reason
 */
export async function* stepsOfRepeats(
  specs: readonly FaultSpec[],
  { plan, seed, clock }: { readonly plan: Plan; readonly seed: number; readonly clock: Clock },
  recover: Recover,
  signal: AbortSignal,
): AsyncGenerator<Step> {
  const rng = seeded(seedFor(seed, "the order of repeats"));
  const startMs = clock.now();
  const all = specs.map(({ repeat: _repeat, ...spec }) => {
    const { maxTimes, forMs = Infinity } = plan.faults.find(({ id }) => id === spec.id)!.repeat!;
    const fromMs = startMs + (spec.at ?? 0);
    return { spec, maxTimes, fromMs, untilMs: fromMs + forMs, times: 0 };
  });
  // Each gets its first turn however late, or a drill could hold without one of its faults.
  const hasTurnsLeft = ({ times, maxTimes, untilMs }: (typeof all)[number]): boolean =>
    times === 0 || (times < maxTimes && clock.now() < untilMs);
  for (let left = all; left.length > 0; left = left.filter(hasTurnsLeft)) {
    const nextMs = Math.max(clock.now(), Math.min(...left.map(({ fromMs }) => fromMs)));
    await clock.sleep(nextMs - clock.now(), signal);
    const due = left.filter(({ fromMs }) => fromMs <= nextMs);
    for (const fault of rng.sample(due, due.length)) {
      if (!hasTurnsLeft(fault)) continue;
      fault.times += 1;
      yield stepOf(fault.spec, repeatStep(fault.spec.id, fault.times));
      // The run itself waits for the recovery from the last one.
      if (all.some(hasTurnsLeft)) await recover();
    }
  }
}

function stepOf(once: FaultSpec, step: FaultStep): Step {
  return { spec: { ...once, id: formatStepId(step) }, step };
}
