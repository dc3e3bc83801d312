import { maxFaultDurationMs } from "../environment/index.ts";
import { conditionOf } from "../kinds/index.ts";
import { spareEtcdRate } from "../planning/index.ts";
import type { Plan } from "../core/index.ts";
import type { Injection, InjectionInput } from "./injection.ts";
import { noteFact } from "./record.ts";

const lookEveryMs = 50;

/**
 * Keeps a fault in force until the condition in its `until` holds or its time is over, and undoes it. Then it records
 * whether the condition had its consequence.
 *
 * @throws the signal's reason
 */
export async function undoAtCondition(
  injection: Injection,
  undo: () => Promise<void>,
  input: InjectionInput & { readonly plan: Plan },
  signal: AbortSignal,
): Promise<void> {
  const { scenario, world, clock, kinds, plan } = input;
  const { spec, kind, inForce, strikes } = injection;
  const timeUp = new AbortController();
  const limit = AbortSignal.any([signal, timeUp.signal]);
  const endMs = inForce!.fromMs + maxFaultDurationMs(spec, scenario, world.environment);
  const cancel = clock.schedule(endMs, () => timeUp.abort());
  try {
    while (injection.effect?.isLooking() && !limit.aborted) await clock.sleep(lookEveryMs, signal);
    const waiting = plan.faults.filter(({ moment }) => moment?.key === "until").length;
    const rate = spareEtcdRate(scenario, kinds, plan, world.environment) / waiting;
    const context = { world, clock, targets: strikes.hit(), spareEtcdRate: rate };
    const confirm = await conditionOf(spec, kind)!.wait(context, limit);
    signal.throwIfAborted();
    await undo();
    noteFact(input, { code: "moment", fault: spec.id, ...(await confirm(signal)) });
  } finally {
    cancel();
  }
}
