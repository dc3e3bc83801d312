import type { Clock, Plan } from "../core/index.ts";
import type { HitTarget, Kinds } from "../kinds/index.ts";

interface LostZonesInput {
  readonly plan: Pick<Plan, "faults" | "skipped">;
  readonly kinds: Pick<Kinds, "faults">;
  readonly clock: Clock;
  hit(): readonly HitTarget[];
}

/** For `ProbeContext.lostZones`. A zone is lost from its first machine being hit until the undo begins. */
export function followLostZones({ plan, kinds, clock, hit }: LostZonesInput): () => readonly string[] {
  const faults = plan.faults.filter(({ kind }) => kinds.faults[kind]?.hitsZone);
  const ids = new Set(faults.flatMap(({ targets }) => targets.map(({ id }) => id)));
  const outages = plan.skipped?.flatMap(({ outage }) => outage ?? []) ?? [];
  if (ids.size + outages.length === 0) return () => [];
  return () => {
    const all = hit();
    const down = all.filter(({ id, undoingMs, restoredMs }) => ids.has(id) && (undoingMs ?? restoredMs) === undefined);
    const assumed = outages.filter(({ zone, forMs }) =>
      all.some((one) => one.zone === zone && clock.now() < (one.sentMs ?? -Infinity) + forMs),
    );
    return [...new Set([...down, ...assumed].map(({ zone }) => zone))].filter(Boolean);
  };
}
