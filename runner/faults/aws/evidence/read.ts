/** Asks the sources that a plan chose: during the fault for its effect, and afterwards whether the machines are back. */
import { messageOf, withDeadline, type FaultPlan } from "../../../core/index.ts";
import type { EffectCheck, MissingTarget, ObserveContext } from "../../../kinds/index.ts";
import { observeStates } from "../instances/termination.ts";
import { evidenceSchema } from "./choose.ts";
import { readConnections } from "./connections.ts";
import { readNodes } from "./nodes.ts";
import type { Reading } from "./source.ts";
import { readTargetHealth } from "./target-health.ts";

/** Less than a check as a whole may take, so that one silent source doesn't hide the others. */
const readDeadlineMs = 8_000;

/** A machine that no source covers is judged by the others, which were hit the same way. */
export async function observeEvidence(plan: FaultPlan, context: ObserveContext): Promise<EffectCheck[]> {
  const { effect, covered } = evidenceSchema.parse(plan.before);
  const { readings, failures } = await readAll(plan, context);
  // Asked last: a machine that has been terminated is silent too.
  const ended = (await observeStates(plan.targets, context)).filter(({ took }) => took);
  const checks = plan.targets
    .filter(({ id }) => covered.includes(id) && !ended.some((one) => one.id === id))
    .map(({ id, name }): EffectCheck => {
      const own = readings.filter((one) => one.id === id);
      const reading = own.find(({ isHit }) => isHit) ?? own[0];
      if (!reading)
        return { id, took: false, inForce: true, says: `${name} can't be checked: ${messageOf(failures[0])}` };
      const says = `${name} ${reading.says}`;
      if (!reading.isHit)
        return { id, took: false, inForce: failures.length > 0 || own.some(({ isHit }) => isHit === undefined), says };
      return effect === "isolated"
        ? { id, took: true, partly: true, says: `${says}, but open connections may have survived` }
        : { id, took: true, says };
    });
  const areAllHit = checks.length > 0 && checks.every(({ took }) => took) && effect !== "rebooted";
  return plan.targets.map(
    ({ id, name }) =>
      checks.find((one) => one.id === id) ?? {
        id,
        took: areAllHit,
        inForce: true,
        says: `${ended.find((one) => one.id === id)?.says ?? `${name} can't be checked`}${areAllHit ? "; the others were hit" : ""}`,
      },
  );
}

/** EC2 reports them as running throughout, so what answered before has to answer again, unless it was replaced. */
export async function stillSilent(plan: FaultPlan, context: ObserveContext): Promise<MissingTarget[]> {
  const { covered = [] } = evidenceSchema.safeParse(plan.before).data ?? {};
  const targets = plan.targets.filter(({ id }) => covered.includes(id));
  if (targets.length === 0) return [];
  const states = await observeStates(targets, context);
  const running = targets.filter(({ id }) => states.some((one) => one.id === id && !one.took));
  if (running.length === 0) return [];
  const { readings, failures } = await readAll(plan, context);
  if (failures.length > 0) throw failures[0];
  return running.flatMap(({ id, name }) =>
    readings.flatMap((one) => (one.id === id && !one.isUp ? [{ id, says: `${name} ${one.says}` }] : [])),
  );
}

async function readAll(
  { before }: FaultPlan,
  { world, clock, signal: stop }: ObserveContext,
): Promise<{ readonly readings: Reading[]; readonly failures: unknown[] }> {
  const { effect, baselines } = evidenceSchema.parse(before);
  const read = (baseline: (typeof baselines)[number], signal: AbortSignal): Promise<Reading[]> => {
    const context = { effect, world, signal };
    if (baseline.source === "connections") return readConnections(baseline, context);
    return baseline.source === "nodes" ? readNodes(baseline, context) : readTargetHealth(baseline, context);
  };
  const results = await Promise.allSettled(
    baselines.map((one) => withDeadline(clock, readDeadlineMs, one.source, (signal) => read(one, signal), stop)),
  );
  stop.throwIfAborted();
  return {
    readings: results.flatMap((one) => (one.status === "fulfilled" ? one.value : [])),
    failures: results.flatMap((one): unknown[] => (one.status === "rejected" ? [one.reason] : [])),
  };
}
