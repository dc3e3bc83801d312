// How long an environment lets a fault last.
import { formatDuration } from "../../scenarios/duration.ts";
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import type { Environment } from "./environment.ts";

const minuteMs = 60_000;

/** Without a limit, `for: 10h` in place of `10m` would leave a platform broken for a working day. */
const defaultMinutes = 60;

/** How long a fault with an undo may last: its `for`, or else `recovery.timeout`, capped by `maxFaultMinutes`. */
export function maxFaultDurationMs(
  spec: (Pick<FaultSpec, "for" | "minDuration"> & { readonly maxDuration?: number }) | undefined,
  { recovery }: Pick<Scenario, "recovery">,
  { maxFaultMinutes = defaultMinutes }: Pick<Environment, "maxFaultMinutes">,
): number {
  const wantedMs = spec?.for ?? Math.max(spec?.minDuration ?? 0, spec?.maxDuration ?? recovery.timeout);
  return Math.min(wantedMs, maxFaultMinutes * minuteMs);
}

/**
 * Why a fault or a response may not last this long, in words that follow "would"; undefined if it may.
 *
 * @param key the drill's key that asks for this duration
 */
export function whyTooLong(
  lastsMs: number | undefined,
  key: string,
  { name, maxFaultMinutes = defaultMinutes }: Pick<Environment, "name" | "maxFaultMinutes">,
): string | undefined {
  if (lastsMs === undefined || lastsMs <= maxFaultMinutes * minuteMs) return undefined;
  return `last ${formatDuration(lastsMs)}, but environment ${name} allows ${maxFaultMinutes} min (maxFaultMinutes); give it a shorter "${key}", or set maxFaultMinutes: ${Math.ceil(lastsMs / minuteMs)} there`;
}
