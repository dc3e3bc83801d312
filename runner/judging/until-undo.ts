import type { FaultHistory, History } from "./run-history.ts";

/** When the undo began; infinite for a fault that the platform has to heal. */
export function undoBeganMs(
  { id, injectedMs, undoRecord, undone }: FaultHistory,
  { started: { scenario }, phases }: History,
): number {
  if (undoRecord === null || injectedMs === null) return Infinity;
  const lastsMs = scenario.faults.find((spec) => spec.id === id)?.for ?? Infinity;
  const stopped = phases.find(({ phase, fromMs }) => phase === "undo" && fromMs > injectedMs)?.fromMs ?? Infinity;
  return Math.min(injectedMs + lastsMs, stopped, undone?.atMs ?? Infinity);
}
