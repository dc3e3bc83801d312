/** Asks the sources that a plan chose: during the fault for its effect, and afterwards whether the machines are back. */
import { messageOf, withDeadline } from "../../../core/index.ts";
import type { ActiveCheck, MissingTarget, ObserveContext } from "../../../kinds/index.ts";
import { checkStates } from "../instances/termination.ts";
import type { SourceEvidence } from "./choose.ts";
import { readConnections } from "./connections.ts";
import { readNodes } from "./nodes.ts";
import type { CheckContext, Reading } from "./source.ts";
import { readTargetHealth } from "./target-health.ts";

/** Less than a check as a whole may take, so that one silent source doesn't hide the others. */
const readDeadlineMs = 8_000;

/** A machine that no source covers is judged by the others, which were hit the same way. */
export async function checkSources(evidence: SourceEvidence, context: CheckContext): Promise<ActiveCheck[]> {
  const { effect, covered } = evidence;
  const { readings, failures } = await readAll(evidence, context);
  // Asked last: a machine that has been terminated is silent too.
  const ended = (await checkStates(context.targets, context)).filter(({ active }) => active);
  const checks = context.targets
    .filter(({ id }) => covered.includes(id) && !ended.some((one) => one.id === id))
    .map(({ id, name }): ActiveCheck => {
      const own = readings.filter((one) => one.id === id);
      const reading = own.find(({ isHit }) => isHit) ?? own[0];
      if (!reading)
        return { id, active: false, inForce: true, says: `${name} can't be checked: ${messageOf(failures[0])}` };
      const says = `${name} ${reading.says}`;
      if (!reading.isHit)
        return {
          id,
          active: false,
          inForce: failures.length > 0 || own.some(({ isHit }) => isHit === undefined),
          says,
        };
      return effect === "isolated"
        ? { id, active: true, partly: true, says: `${says}, but open connections may have survived` }
        : { id, active: true, says };
    });
  const areAllHit = checks.length > 0 && checks.every(({ active }) => active) && effect !== "rebooted";
  return context.targets.map(
    ({ id, name }) =>
      checks.find((one) => one.id === id) ?? {
        id,
        active: areAllHit,
        inForce: true,
        says: `${ended.find((one) => one.id === id)?.says ?? `${name} can't be checked`}${areAllHit ? "; the others were hit" : ""}`,
      },
  );
}

/** EC2 reports them as running throughout, so what answered before has to answer again, unless it was replaced. */
export async function findSilent(evidence: SourceEvidence, context: CheckContext): Promise<MissingTarget[]> {
  const targets = context.targets.filter(({ id }) => evidence.covered.includes(id));
  if (targets.length === 0) return [];
  const states = await checkStates(targets, context);
  const running = targets.filter(({ id }) => states.some((one) => one.id === id && !one.active));
  if (running.length === 0) return [];
  const { readings, failures } = await readAll(evidence, context);
  if (failures.length > 0) throw failures[0];
  return running.flatMap(({ id, name }) =>
    readings.flatMap((one) => (one.id === id && !one.isUp ? [{ id, says: `${name} ${one.says}` }] : [])),
  );
}

async function readAll(
  { effect, baselines }: SourceEvidence,
  { world, clock, signal: stop }: ObserveContext,
): Promise<{ readonly readings: Reading[]; readonly failures: unknown[] }> {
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
