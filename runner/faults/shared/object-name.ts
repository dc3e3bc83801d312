import { createHash } from "node:crypto";
import type { FaultContext } from "../../kinds/index.ts";

/**
 * The name of the objects that a fault creates. It is deterministic, so the undo finds an object even if the create
 * call was never answered.
 */
export function objectName(fault: string, { run }: Pick<FaultContext, "run">): string {
  return `firedrill-${createHash("sha256").update(`${run.id}\n${fault}`).digest("hex").slice(0, 16)}`;
}
