import type { FaultTarget, OwnTarget } from "../plugin.ts";

export interface ContractOptions {
  /** The fault's own keys, as in a drill. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** The name or id of the target to break. The others are only read, and there has to be at least one. */
  readonly target: string;
  /** The machines or pods, for a fault that doesn't list targets itself. */
  readonly targets?: readonly (OwnTarget & Pick<FaultTarget, "namespace">)[];
  /**
   * Reads all that the fault might change on a target, without the plugin's code, as plain data or a promise of it.
   * Leave out what changes by itself, such as counters.
   */
  snapshot(target: FaultTarget): unknown;
  /** How long an injection or an undo may take to show; by default the plugin's `timeouts`, or 10 s. */
  readonly withinMs?: number;
}
