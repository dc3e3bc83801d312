import { isDeepStrictEqual } from "node:util";
import { messageOf, overlapsOf, Refused, slotsOf, withDeadline, type Plan, type PlannedFault } from "../core/index.ts";
import type { FaultPreflightContext } from "../kinds/index.ts";
import { actFor } from "../platform/index.ts";
import { machinesAmong } from "../undoing/index.ts";
import type { InjectionInput } from "./injection.ts";
import { Stop } from "./record.ts";

const preflightDeadlineMs = 30_000;
/** A fault on many groups needs longer, as its calls are paced. */
const maxExtraMs = 120_000;

type PreflightInput = InjectionInput & { readonly plan: Plan };

/**
 * Runs the preflight of every fault and response, while nothing is broken yet.
 *
 * @throws Stop if any is refused, with the reasons of all; or what the platform answered
 */
export async function preflightFaults(input: PreflightInput): Promise<void> {
  const { scenario, plan, words, stopping } = input;
  const slots = slotsOf(scenario, plan);
  const claimed = new Map<string, readonly string[]>();
  const refusals: string[] = [];
  for (const fault of [...plan.faults, ...(plan.responses ?? [])]) {
    const slot = slots.find((one) => one.fault === fault);
    const claim = (ids: readonly string[]): void => {
      claimed.set(fault.id, [...(claimed.get(fault.id) ?? []), ...ids]);
      for (const { other } of slot ? overlapsOf(slot, slots) : []) {
        const shared = claimed.get(other.spec.id)?.find((id) => ids.includes(id));
        if (shared !== undefined)
          throw new Refused([
            // Not about a run: a refusal.
            `fault ${other.spec.id} changes ${shared} at the same time; let one begin after the other has ended, or select something else`,
          ]);
      }
    };
    try {
      await preflight(fault, input, claim, stopping);
    } catch (error) {
      stopping.throwIfAborted();
      // Not about a run: a refusal.
      if (!(error instanceof Refused))
        throw new Error(`fault ${fault.id} could not be checked: ${messageOf(error)}`, { cause: error });
      refusals.push(...error.reasons.map((reason) => `fault ${fault.id}: ${reason}`));
    }
  }
  if (refusals.length > 0) throw new Stop("failed", { code: "refused", why: refusals.join("; ") }, words);
}

/** For a fault that has just been planned again, and may have other things to undo than those that were tried. */
export async function preflightIfChanged(
  fault: PlannedFault,
  input: PreflightInput,
  claim: FaultPreflightContext["claim"],
  signal: AbortSignal,
): Promise<void> {
  const tried = [...input.plan.faults, ...(input.plan.responses ?? [])].find(({ id }) => id === fault.id);
  if (!fault.undo || isDeepStrictEqual(fault.undo, tried?.undo)) return;
  await preflight(fault, input, claim, signal).catch((error: unknown) => {
    throw error instanceof Refused ? new Refused(error.reasons.map((reason) => `fault ${fault.id}: ${reason}`)) : error;
  });
}

async function preflight(
  fault: PlannedFault,
  { plan, kinds, world, clock, run, journal }: PreflightInput,
  claim: FaultPreflightContext["claim"],
  stop: AbortSignal,
): Promise<void> {
  const kind = kinds.faults[fault.kind]!;
  if (!kind.preflight) return;
  const hitMachines = [...plan.faults, fault].flatMap((one) => machinesAmong(one, clock.wall()));
  const note = (text: string): void => journal.append("note", { text });
  const context = { world, clock, run, kind: fault.kind, hitMachines, claim, note };
  await withDeadline(
    clock,
    preflightDeadlineMs + Math.min(fault.waitsMs ?? 0, maxExtraMs),
    `preflight of ${fault.id}`,
    (signal) => actFor({ fault: fault.id, during: "plan" }, () => kind.preflight!(fault, { ...context, signal })),
    stop,
  );
}
