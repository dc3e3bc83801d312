// Runs are uploaded when their command is done: by then no undo, lock or time limit can be waiting for the store.
import type { Environment } from "../../runner/environment/index.ts";

export interface Upload {
  readonly environment: Environment;
  readonly out: string;
  /** Also completes the records of lost runs, and notifies. */
  readonly completesLost: boolean;
}

export const queued = new Map<string, Upload>();
export const recovered = new Set<string>();

/**
 * Has the environment's runs in `out` uploaded, including any that an earlier command left behind.
 *
 * @param deadRun one that is known to be over, although its journal has no end
 */
export function queueUpload(environment: Environment, out: string, deadRun?: string): void {
  queue({ environment, out, completesLost: true });
  if (deadRun !== undefined) recovered.add(deadRun);
}

/** The same for a command that only reads runs. */
export function queueBacklog(environment: Environment, out: string): void {
  queue({ environment, out, completesLost: false });
}

function queue(upload: Upload): void {
  if (upload.environment.store !== undefined) queued.set(`${upload.environment.name} ${upload.out}`, upload);
}
