import { randomBytes } from "node:crypto";

/** What the name of a run says: when it began, and its drill; undefined for one that was named by hand. */
export function partsOfRunName(name: string): { readonly stamp: string; readonly drill: string } | undefined {
  const [, stamp, drill] = /^(\d{8}T\d{6}Z)-(.+)-[0-9a-f]{4}$/.exec(name) ?? [];
  return stamp === undefined || drill === undefined ? undefined : { stamp, drill };
}

/** A run's start time as it begins its name, so that names sort chronologically. */
export function runStamp(wallMs: number): string {
  return new Date(wallMs).toISOString().replaceAll(/[-:]|\.\d+/g, "");
}

/** A unique name for a run of a drill; names sort chronologically. */
export function runId(drill: string, wallMs: number): string {
  return `${runStamp(wallMs)}-${drill}-${randomBytes(2).toString("hex")}`;
}

/** Whether a text is one that {@link runId} could have made. */
export function isRunId(text: string): boolean {
  return /^\d{8}T\d{6}Z-[a-z][a-z0-9-]*-[0-9a-f]{4}$/.test(text);
}
