import { isDeepStrictEqual } from "node:util";
import { asRefusals, messageOf, Refused, withDeadline, type Plan, type PlannedFault } from "../core/index.ts";
import { actFor } from "../platform/index.ts";
import { machinesAmong } from "../undoing/index.ts";
import type { InjectionInput } from "./injection.ts";
import { Stop } from "./record.ts";
import { argumentsFor } from "../kinds/index.ts";

const preflightDeadlineMs = 30_000;
/** A fault on many groups needs longer, as its calls are paced. */
const maxExtraMs = 120_000;

type PreflightInput = InjectionInput & { readonly plan: Plan };

/**
 * Runs the preflight of every fault and response, while no fault has been injected yet.
 *
 * @throws Stop if any is refused, with the reasons of all; or what the platform answered
 */
export async function preflightFaults(input: PreflightInput): Promise<void> {
  const { plan, words, stopping } = input;
  const refusals: string[] = [];
  for (const fault of [...plan.faults, ...(plan.responses ?? [])]) {
    try {
      await preflightFault(fault, input, stopping);
    } catch (error) {
      stopping.throwIfAborted();
      // Not about a run: a refusal.
      if (!(error instanceof Refused))
        throw new Error(`fault ${fault.id} could not be checked: ${messageOf(error)}`, { cause: error });
      refusals.push(...error.reasons);
    }
  }
  if (refusals.length > 0) throw new Stop("failed", { code: "refused", why: refusals.join("; ") }, words);
}

/** Whether a fault that has just been planned again has other things to undo than those that were tried. */
export function needsNewPreflight(fault: PlannedFault, { faults, responses = [] }: Plan): boolean {
  const tried = [...faults, ...responses].find(({ id }) => id === fault.id);
  return fault.undo !== null && !isDeepStrictEqual(fault.undo, tried?.undo);
}

/** @throws Refused, or what the platform answered */
export async function preflightFault(
  fault: PlannedFault,
  input: Pick<PreflightInput, "plan" | "kinds" | "world" | "clock" | "run"> & Partial<Pick<PreflightInput, "journal">>,
  stop?: AbortSignal,
): Promise<void> {
  const { plan, kinds, world, clock, run, journal } = input;
  const kind = kinds.faults[fault.kind]!;
  if (!kind.preflight) return;
  const hitMachines = [...plan.faults, fault].flatMap((one) => machinesAmong(one, clock.wall()));
  const note = (text: string): void => journal?.append("note", { text });
  const context = { world, clock, run, kind: fault.kind, aws: { hitMachines }, note };
  await withDeadline(
    clock,
    preflightDeadlineMs + Math.min(fault.waitsMs ?? 0, maxExtraMs),
    `preflight of ${fault.id}`,
    (signal) =>
      actFor({ fault: fault.id, during: "plan" }, () =>
        kind.preflight!(...argumentsFor(kind, fault, { ...context, signal })),
      ),
    stop,
  ).catch((error: unknown) => {
    throw error instanceof Refused
      ? new Refused(asRefusals("objection", error.reasons, { kind: "fault", id: fault.id }))
      : error;
  });
}
