import { idInDrill } from "../../runner/core/fault-step.ts";
import type { JudgedFault, JudgedRun } from "../../runner/judging/index.ts";

/** When a fault was in force: others or the platform may have ended it before its undo. A kill takes no time. */
export function faultSpan(run: JudgedRun, fault: JudgedFault): { fromMs: number; toMs: number } {
  const { id, intentMs, injectedMs, healedWithinMs, tookMs, effect, undone, open } = fault;
  const atMs = injectedMs ?? intentMs;
  // A chore does its work during its injection, so that is part of its time.
  const choreEndMs = Math.max(atMs, effect?.at?.max ?? 0);
  const fromMs = tookMs === undefined ? atMs : choreEndMs - tookMs;
  if (open) return { fromMs, toMs: run.run.endMs };
  const planned = run.plan?.faults.find((one) => one.id === idInDrill(fault));
  if (!undone || planned?.undoOnlyCleansUp) return { fromMs, toMs: tookMs === undefined ? atMs : choreEndMs };
  const hitsMs = run.waterfall
    .filter((recovery) => recovery.fault === id)
    .flatMap(({ steps }) => steps.find(({ step }) => step === "fault")?.at?.min ?? []);
  const firstHitMs = hitsMs.length > 0 ? Math.min(...hitsMs) : atMs;
  const ends = [
    undone.atMs,
    effect?.over?.at.max,
    healedWithinMs === undefined ? undefined : firstHitMs + healedWithinMs,
  ].filter((endMs) => endMs !== undefined);
  return { fromMs, toMs: Math.max(fromMs, Math.min(...ends)) };
}
