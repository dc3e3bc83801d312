import type { Role } from "../../runner/planning/index.ts";
import type { EmitInput } from "./schedule.ts";

/** What is written for a cluster. */
export interface KubernetesInput extends EmitInput {
  readonly namespace: string;
  readonly image: string;
  /** What the drills need, as `rolesFor` makes them. */
  readonly roles: readonly Role[];
  /** Zones that the drills name: the pod of the harness is put elsewhere. */
  readonly zonesHit: readonly string[];
}

/** The service account of the harness and of its watchdog. */
export const accountName = "firedrill";

/** A key can't contain a slash: the volume restores each file's path. */
export function configKey(path: string): string {
  return path.replaceAll("/", "__");
}
