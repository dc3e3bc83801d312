/** A fault must be over before the platform is harmed in a way that it can't recover from by itself. */
import { formatDuration } from "../../scenarios/duration.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { injectDeadlineMs, maxExtensionMs, slotsOf, time, type PlannedFault, type Tolerance } from "../core/index.ts";
import { maxFaultDurationMs, type Environment } from "../environment/index.ts";
import { undoMs, type Kinds } from "../kinds/index.ts";

/** A watchdog notices within seconds that its run has died, and then has to connect to the platform. */
const takeoverMs = 30_000;

/** Gives each fault that has a tolerance its {@link PlannedFault.longestMs}. */
export function withLongestTimes(
  faults: readonly PlannedFault[],
  scenario: Scenario,
  environment: Environment,
  kinds: Kinds,
): readonly PlannedFault[] {
  if (!faults.some(({ tolerance }) => tolerance)) return faults;
  // As if each had a `for`, so that the one which a refusal advises is accepted.
  const timed = scenario.faults.map((spec) => ({ ...spec, for: maxFaultDurationMs(spec, scenario, environment) }));
  const slots = slotsOf({ ...scenario, faults: timed }, { faults });
  return faults.map((fault) => {
    const { id, kind, tolerance, undo, waitsMs = 0 } = fault;
    const slot = slots.find(({ spec }) => spec.id === id);
    if (!tolerance || !undo || !slot) return fault;
    // The platform may not catch up between two faults that take the same thing away.
    const same = slots.filter((other) => other.fault.tolerance?.why === tolerance.why);
    const earlierMs = slot.startMs - Math.min(...same.map(({ startMs }) => startMs));
    const inForceMs = slot.spec.for! + maxExtensionMs(id, slots);
    const undoingMs = takeoverMs + (scenario.recovery.undoTimeout ?? undoMs(kinds.faults[kind], undo));
    return {
      ...fault,
      longestMs: earlierMs + injectDeadlineMs + waitsMs + inForceMs + undoingMs + tolerance.resumesMs,
    };
  });
}

/** `fault identity could last up to 9 min, and the platform tolerates 7 h: …`; undefined if it has no tolerance. */
export function toleranceInWords({ id, tolerance, longestMs }: PlannedFault): string | undefined {
  if (!tolerance || longestMs === undefined) return undefined;
  const joint = longestMs > tolerance.maxMs ? "but the platform only tolerates" : "and the platform tolerates";
  return `fault ${id} could last ${time(longestMs, "up")} if its injection and undo are slow, ${joint} ${time(tolerance.maxMs, "down")}: ${tolerance.why}`;
}

/**
 * Why a fault could last too long, and what to set.
 *
 * @param drill with all its faults, as its parameters refer to them by position
 */
export function whyNotTolerated(fault: PlannedFault, drill: Scenario, environment: Environment): string | undefined {
  const { id, tolerance, longestMs = 0 } = fault;
  if (!tolerance || longestMs <= tolerance.maxMs) return undefined;
  const index = drill.faults.findIndex((spec) => spec.id === id);
  const forMs = maxFaultDurationMs(drill.faults[index], drill, environment) - (longestMs - tolerance.maxMs);
  const most = formatDuration(Math.max(0, Math.floor(forMs / 1_000) * 1_000));
  const [parameter] =
    Object.entries(drill.parameters).find(([, { usedAt }]) => usedAt.includes(`faults[${index}].for`)) ?? [];
  const shorten = parameter === undefined ? `give the fault "for: ${most}"` : `use --set ${parameter}=${most}`;
  const remedy =
    forMs >= 1_000 ? `${shorten} or less` : `even the shortest fault is too long, so ${raise(tolerance, longestMs)}`;
  return `${toleranceInWords(fault)}; ${remedy}`;
}

function raise({ maxMs, setting: { name, valueMs } }: Tolerance, neededMs: number): string {
  if (maxMs === 0) return "run it on another platform";
  return `raise ${name} to at least ${Math.ceil((valueMs * neededMs) / maxMs / 60_000)}m`;
}
