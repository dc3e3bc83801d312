import type { Environment } from "./environment.ts";

/** Where others can read a run's report; null where the environment names no such place. */
export function reportUrl({ reportUrl: base }: Environment, run: string): string | null {
  return base === undefined
    ? null
    : new URL(`${encodeURIComponent(run)}/report.html`, base.endsWith("/") ? base : `${base}/`).href;
}
